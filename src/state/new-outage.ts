/** Brings the cause of a new outage under the cursor of the tree, so that the footer's keys apply to it. Pure. */

import { isWorse } from '../diagnose/health/rollup.ts';
import type { Verdict } from '../model/cluster.ts';
import { isProblemVerdict } from '../model/lookup.ts';
import { localRunningRollouts } from './actions.ts';
import { selectId } from './move.ts';
import { withUi } from './outcome.ts';
import { headerState } from './progress-banner.ts';
import { selectedRow } from './rows.ts';
import { type AppState, isPage, topFrame, treeFrame, type ViewState } from './state.ts';
import { filteredView } from './view-stack.ts';

/** For this long after a key, the operator may be about to act on the selected row, ms. */
const IN_USE_MS = 5000;

const headerVerdict = (state: AppState): Verdict => headerState(state).cluster.headline.verdict;

const hasWorsened = (before: Verdict, after: Verdict): boolean =>
  isProblemVerdict(after) && (!isProblemVerdict(before) || isWorse(after, before));

/** Whether a dialog, an input, a page or marks depend on the selected row. */
const isRowInUse = (state: AppState): boolean => {
  const { dialog, palette, commandLine, filter, marks, stack, isTerminalHandedOver } = state.ui;
  return (
    (dialog ?? palette ?? commandLine) !== undefined ||
    filter.editing ||
    isTerminalHandedOver ||
    marks.size > 0 ||
    stack.some(({ view }) => isPage(view) && view !== 'help')
  );
};

const withTreeFrame = (state: AppState, change: Partial<ViewState>): AppState => {
  const update = (frame: ViewState): ViewState => (frame.view === 'tree' ? { ...frame, ...change } : frame);
  const [home, ...upperViews] = state.ui.stack;
  return withUi(state, { stack: [update(home), ...upperViews.map(update)] });
};

/** Anchors the tree's cursor to the row that it was on, because without an anchor it would follow the cause. */
const withPinnedCursor = (before: AppState, after: AppState): AppState => {
  const frame = treeFrame(before.ui);
  if (frame.view !== 'tree' || frame.anchor !== undefined || filteredView(before.ui.stack) !== 'tree')
    return after;
  const onTree = withUi(before, { stack: [frame] });
  return withTreeFrame(after, { anchor: topFrame(selectId(onTree, selectedRow(onTree)).ui).anchor });
};

const withoutTreeFilter = (state: AppState): AppState => {
  const { stack, filter, savedFilters } = state.ui;
  const isOnScreen = filteredView(stack) === 'tree';
  if (!(isOnScreen ? filter.text : savedFilters.get('tree'))) return state;
  return withUi(
    state,
    isOnScreen
      ? { filter: { text: '', editing: false } }
      : { savedFilters: new Map(savedFilters).set('tree', '') },
  );
};

/**
 * If the header has become worse from `before` to `after`, clears the tree's filter and its anchor, so that the cursor
 * follows the cause, even one that is found later. Both decide what a key acts on, so they stay while they are in use.
 */
export const followNewOutage = (before: AppState, after: AppState): AppState => {
  if (after.pausedData !== undefined || !hasWorsened(headerVerdict(before), headerVerdict(after)))
    return after;
  if (isRowInUse(after)) return withPinnedCursor(before, after);
  const hasRecentInput = after.nowMs - (after.ui.lastInputMs ?? -Infinity) < IN_USE_MS;
  if (hasRecentInput || localRunningRollouts(after).length > 0) return after;
  const unfiltered = withoutTreeFilter(after);
  return treeFrame(after.ui).anchor
    ? withTreeFrame(unfiltered, { anchor: undefined, scroll: 0 })
    : unfiltered;
};
