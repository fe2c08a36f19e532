/** Lists the views that have a tab. Their keys, commands and help come from here. */

/** `help` is a sentence for the help and the docs. */
export const MAIN_VIEW_SPECS = {
  tree: { title: 'tree', help: 'Open the tree: the services, and what is wrong with them.' },
  nodes: {
    title: 'nodes',
    synonyms: ['hosts'],
    help: 'Open the nodes: every service on every node, and the connections.',
  },
  units: {
    title: 'units',
    synonyms: ['top', 'timers', 'list-units'],
    help: 'Open the units: all units and timers of all nodes, watched or not, the failed ones first.',
  },
  events: {
    title: 'events',
    synonyms: ['history', 'changes'],
    help: 'Open the events: every change of a status and every action, newest first.',
  },
  'first-boot': {
    title: 'boot',
    help: 'Open the boot: the progress of each node, what it waits for, and when it will be ready.',
  },
} as const;

export type MainView = keyof typeof MAIN_VIEW_SPECS;

/** The views in the order of their keys, from `1` on. Their commands are `view-tree`, `view-nodes` and so on. */
export const MAIN_VIEWS = Object.keys(MAIN_VIEW_SPECS) as readonly MainView[];
