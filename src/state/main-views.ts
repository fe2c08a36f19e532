/** Lists the views that have a tab. Their keys, commands and help come from here. */

type MainViewSpec = {
  readonly title: string;
  /** A sentence for the help and the docs. */
  readonly help: string;
  /** The view has no rows and no cursor: the keys scroll it. */
  readonly scrolls?: true;
};

const TABLE = {
  tree: { title: 'tree', help: 'Open the home view: levels, services and what is wrong with them.' },
  nodes: { title: 'nodes', help: 'Open the nodes: every service on every node, and the ssh connections.' },
  events: {
    title: 'events',
    help: 'Open the events: every change of a status and every action, newest first.',
  },
  actions: { title: 'actions', help: 'Open the actions: those sent from this console, and how they ended.' },
  'first-boot': {
    title: 'first boot',
    help: 'Open the first boot: the progress of each node, what it waits for, and when it will be ready.',
  },
  impact: {
    title: 'impact',
    help: 'Open the impact: which functions users have, why others fail, and where a request stops.',
    scrolls: true,
  },
  units: {
    title: 'units',
    help: 'Open the units: all units and timers of all nodes, watched or not, the failed ones first.',
  },
} satisfies Record<string, MainViewSpec>;

export type MainView = keyof typeof TABLE;

export const MAIN_VIEW_SPECS: Readonly<Record<MainView, MainViewSpec>> = TABLE;

/** In the order of their keys, from `1` on. The command of each is `view-tree`, `view-nodes` and so on. */
export const MAIN_VIEWS = Object.keys(TABLE) as readonly MainView[];
