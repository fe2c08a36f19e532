/** Brings the cause of a new outage under the cursor of the tree, so that the footer's keys apply to it. Pure. */

import { isWorse } from '../diagnose/health/rollup.ts';
import type { Verdict } from '../model/cluster.ts';
import { isProblemVerdict } from '../model/lookup.ts';
import { localRunningRollouts } from './actions.ts';
import { withUi } from './outcome.ts';
import { keepSelection } from './palette.ts';
import { headerState } from './progress-banner.ts';
import { type AppState, treeFrame, type ViewState } from './state.ts';
import { filteredView } from './view-stack.ts';

/** For this long after a key, the operator may be about to act on the selected row, ms. */
const IN_USE_MS = 5000;

const headerVerdict = (state: AppState): Verdict => headerState(state).cluster.headline.verdict;

const hasWorsened = (before: Verdict, after: Verdict): boolean =>
  isProblemVerdict(after) && (!isProblemVerdict(before) || isWorse(after, before));

/** An operator who watches an action expects the cursor to be on its target afterwards. */
const isCursorInUse = (state: AppState): boolean => {
  const { dialog, palette, commandLine, isTerminalHandedOver, lastInputMs = -Infinity } = state.ui;
  return (
    (dialog ?? palette ?? commandLine) !== undefined ||
    isTerminalHandedOver ||
    state.nowMs - lastInputMs < IN_USE_MS ||
    localRunningRollouts(state).length > 0
  );
};

/** Clears the tree's filter, and leaves the cursor on its row. */
const withoutTreeFilter = (state: AppState): AppState => {
  const { stack, filter, savedFilters } = state.ui;
  const isOnScreen = filteredView(stack) === 'tree';
  if (!(isOnScreen ? filter.text : savedFilters.get('tree'))) return state;
  if (!isOnScreen) return withUi(state, { savedFilters: new Map(savedFilters).set('tree', '') });
  return keepSelection(state, withUi(state, { filter: { text: '', editing: false } }));
};

/** Without an anchor, the cursor follows the cause, even one that is found later. */
const withoutTreeAnchor = (state: AppState): AppState => {
  if (treeFrame(state.ui).anchor === undefined) return state;
  const release = (frame: ViewState): ViewState =>
    frame.view === 'tree' ? { ...frame, anchor: undefined, scroll: 0 } : frame;
  const [home, ...upperViews] = state.ui.stack;
  return withUi(state, { stack: [release(home), ...upperViews.map(release)] });
};

/**
 * If the header has become worse from `before` to `after`, clears the tree's filter and lets its cursor go to the cause.
 * The cursor stays while it is in use, and nothing changes while the filter is being typed or the screen is paused.
 */
export const followNewOutage = (before: AppState, after: AppState): AppState => {
  if (after.pausedData !== undefined || after.ui.filter.editing) return after;
  if (!hasWorsened(headerVerdict(before), headerVerdict(after))) return after;
  const unfiltered = withoutTreeFilter(after);
  return isCursorInUse(after) ? unfiltered : withoutTreeAnchor(unfiltered);
};
