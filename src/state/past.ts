/** Builds the separate state in which a live console shows the past, while the live state keeps updating. Pure. */

import type { ClusterEvent } from '../model/cluster.ts';
import { pick } from '../model/collections.ts';
import { localRunningRollouts } from './actions.ts';
import { withUi } from './outcome.ts';
import { eventRowId } from './rows.ts';
import { type AppState, displayedData, frameOf, type LiveStatus, type Ui, type ViewState } from './state.ts';

/** Returns the present status, which the screen reports while the past is shown. */
export const liveStatusOf = (state: AppState): LiveStatus => {
  const { verdict, headline } = state.cluster;
  return { verdict, sentence: headline.sentence, running: localRunningRollouts(state) };
};

/** Puts the cursor of the events view on this event, wherever the view is. */
const withEventsCursorAt = ({ stack, remembered }: Ui, event: ClusterEvent | undefined, index: number) => {
  const anchor = event && { id: eventRowId(event), index };
  const withAnchor = (frame: ViewState): ViewState =>
    frame.view === 'events' ? { ...frame, anchor, scroll: 0 } : frame;
  const [home, ...upperViews] = stack;
  return {
    stack: [withAnchor(home), ...upperViews.map(withAnchor)] as const,
    remembered: new Map(remembered).set('events', withAnchor(frameOf('events'))),
  };
};

/** Adds the events after the shown moment, and puts the cursor of the events view on the last event before them. */
export const withLaterEvents = (state: AppState, laterEvents: readonly ClusterEvent[]): AppState =>
  withUi(
    { ...state, laterEvents },
    withEventsCursorAt(state.ui, displayedData(state).events[0], laterEvents.length),
  );

/** Returns the view settings that carry over between the present and the past. */
const viewSettingsOf = (ui: Ui): Partial<Ui> => ({
  ...pick(ui, 'unfolded', 'bootNode', 'helpInFull', 'treeMode', 'filter', 'savedFilters', 'history'),
  // The present may return while the operator types. The palette stays open, so letters do not act as keys.
  palette: ui.palette,
});

/** Creates the read-only state for the past. It is a copy of the present until the first `moment` event. */
export const createPastState = (state: AppState): AppState => ({
  ...state,
  ...displayedData(state),
  mode: { ...state.mode, readOnly: true, source: 'past' },
  rollouts: [],
  unitLog: undefined,
  activities: undefined,
  unitLists: new Map(),
  config: undefined,
  pausedData: undefined,
  earlierIncident: undefined,
  // A recorded moment has the events of its own console, and no graphs.
  earlierEvents: undefined,
  trends: undefined,
  interrupted: undefined,
  liveStatus: liveStatusOf(state),
  ui: { ...state.ui, marks: new Set(), notice: undefined },
});

/** Applies the views, cursors and filters of `ui` to the state. */
export const withViewSettings = (state: AppState, ui: Ui): AppState =>
  // The past and the present have different events, so the cursor of the events view is reset.
  withUi(state, { ...viewSettingsOf(ui), ...withEventsCursorAt(ui, undefined, 0) });
