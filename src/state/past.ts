/** Lets a live console show the past: a state of its own, beside the one that goes on. Pure. */

import type { ClusterEvent } from '../model/cluster.ts';
import { pick } from '../model/pick.ts';
import { ownRunningRollouts } from './actions.ts';
import { withUi } from './outcome.ts';
import { eventRowId } from './rows.ts';
import { type AppState, frameOf, type Present, shown, type Ui, type ViewState } from './state.ts';

/** Returns the present status, which the screen reports while the past is shown. */
export const presentOf = (state: AppState): Present => {
  const { verdict, headline } = state.cluster;
  return { verdict, sentence: headline.sentence, running: ownRunningRollouts(state) };
};

/** Puts the cursor of the events view on this event, wherever the view is. */
const withEventsAt = ({ stack, remembered }: Ui, event: ClusterEvent | undefined, index: number) => {
  const anchor = event && { id: eventRowId(event), index };
  const at = (frame: ViewState): ViewState =>
    frame.view === 'events' ? { ...frame, anchor, scroll: 0 } : frame;
  const [first, ...rest] = stack;
  return {
    stack: [at(first), ...rest.map(at)] as const,
    remembered: new Map(remembered).set('events', at(frameOf('events'))),
  };
};

/** The state with what changed after the shown moment. The cursor stays at this moment, between before and after. */
export const withLater = (state: AppState, later: readonly ClusterEvent[]): AppState =>
  withUi({ ...state, later }, withEventsAt(state.ui, shown(state).events[0], later.length));

/** How the operator looks at the cluster: this stays the same on the way into the past and back. */
const viewOf = (ui: Ui): Partial<Ui> => ({
  ...pick(ui, 'unfolded', 'bootNode', 'helpInFull', 'treeMode', 'filter', 'otherFilter'),
  // Now may come by itself while the operator types: the letters must not become keys.
  palette: ui.palette,
});

/** A state for moments of the past. Until the first one comes, it is a copy of now. */
export const pastOf = (state: AppState): AppState => ({
  ...state,
  ...shown(state),
  mode: { ...state.mode, readOnly: true, source: 'past' },
  rollouts: [],
  unitLog: undefined,
  activities: undefined,
  unitLists: new Map(),
  config: undefined,
  held: undefined,
  earlier: undefined,
  now: presentOf(state),
  ui: { ...state.ui, marks: new Set(), notice: undefined },
});

/** The state, seen as in `ui`. */
export const lookAs = (state: AppState, ui: Ui): AppState =>
  // The past has other events than now.
  withUi(state, { ...viewOf(ui), ...withEventsAt(ui, undefined, 0) });
