/** Manages the views: how they open and close, and where the cursor was in each. */

import { isBootOver } from '../model/unit-state.ts';
import { acknowledgeAllResults, acknowledgeSelectedResult, openRollouts, rolloutRowId } from './actions.ts';
import { bootToggleChange } from './boot.ts';
import { moveColumn, selectId } from './move.ts';
import { pushView, withoutTop, withTopView, withUi } from './outcome.ts';
import { selectedGroup, selectedRollout, selectedRow, selectedSubject } from './rows.ts';
import {
  type AppState,
  type DisplayedData,
  displayedData,
  frameOf,
  isPage,
  topFrame,
  type Ui,
  type ViewId,
} from './state.ts';

/** Opens the page of the selected row, or toggles the row if it is a group of nodes. */
export const openSelectedRow = (state: AppState): AppState => {
  const rollout = selectedRollout(state);
  if (rollout !== undefined) {
    const { customCommand } = rollout.plan;
    const hasOutput = customCommand !== undefined && customCommand === state.remotePage?.request.adHocCommand;
    return pushView(state, frameOf(hasOutput ? 'remote-page' : 'action', selectedRow(state)));
  }
  const group = selectedGroup(state);
  if (group !== undefined) return moveColumn(state, group.isFolded ? 1 : -1);
  const subject = selectedSubject(state);
  return subject === undefined ? state : pushView(state, frameOf('detail', subject));
};

/** Folds or unfolds the selected node of the first-boot view, or opens the page of a service or boot step. */
export const toggleBootRow = (state: AppState): AppState => {
  const change = bootToggleChange(state, selectedRow(state));
  return change === undefined ? openSelectedRow(state) : withUi(state, change);
};

/** Opens the help at its card of keys, or closes it. */
export const toggleHelp = (state: AppState): AppState =>
  topFrame(state.ui).view === 'help'
    ? stepBack(state)
    : pushView(withUi(state, { helpInFull: false }), frameOf('help'));

/** Restores the default order of the view on the screen. */
export const resetSort = (state: AppState): AppState =>
  topFrame(state.ui).sort === undefined
    ? state
    : withTopView(state, { sort: undefined, anchor: undefined, scroll: 0 });

/**
 * Goes one step back by closing the top view. On the home view, it does the first of these that applies: acknowledge
 * ended actions, clear the marks, clear the filter, or reset the order.
 */
export const stepBack = (before: AppState): AppState => {
  const [, ...upperViews] = before.ui.stack;
  const topView = upperViews.at(-1);
  const state = topView === undefined ? acknowledgeAllResults(before) : acknowledgeSelectedResult(before);
  // On one host, the tree is not the home view.
  const isFilteredTree = topView?.view === 'tree' && state.ui.filter.text !== '';
  if (topView !== undefined && !isFilteredTree) return withStack(state, withoutTop(state.ui));
  if (state !== before) return state;
  if (state.ui.marks.size > 0) return withUi(state, { marks: new Set() });
  if (state.ui.filter.text !== '') return withUi(state, { filter: { text: '', editing: false } });
  return resetSort(state);
};

const rememberedViews = (ui: Ui): Ui['remembered'] => {
  const frames = new Map(ui.remembered);
  for (const frame of ui.stack) {
    if (!isPage(frame.view)) frames.set(frame.view, frame);
  }
  return frames;
};

/** The view whose filter is in `ui.filter`: the top one, or the one below the open pages. */
export const filteredView = (stack: Ui['stack']): ViewId =>
  (stack.findLast(({ view }) => !isPage(view)) ?? stack[0]).view;

/** Replaces the stack. Each view has its own filter, so that a filter never hides rows where nobody has typed it. */
const withStack = (state: AppState, stack: Ui['stack']): AppState => {
  const { ui } = state;
  const [from, to] = [filteredView(ui.stack), filteredView(stack)];
  const savedFilters = new Map(ui.savedFilters).set(from, ui.filter.text);
  const filter = { text: savedFilters.get(to) ?? '', editing: false };
  const filters = from !== to && { filter, savedFilters };
  return withUi(state, { stack, remembered: rememberedViews(ui), pageLines: 0, ...filters });
};

/** Switches to a view, with the cursor where it was last. Closes all other views except the home view. */
export const showView = (before: AppState, view: ViewId): AppState => {
  const state = acknowledgeSelectedResult(before);
  const home = state.ui.stack[0];
  const frame = rememberedViews(state.ui).get(view) ?? frameOf(view);
  return withStack(state, view === home.view ? [home] : [home, frame]);
};

/** Opens the events at the action that runs, or whose end is unread, if there is one. */
export const showEvents = (state: AppState): AppState => {
  const opened = showView(state, 'events');
  const [rollout] = openRollouts(opened);
  return rollout === undefined ? opened : selectId(opened, rolloutRowId(rollout));
};

/** True if a node is booting or has an unfinished first-boot step, other than one that waits for a failed unit. */
export const hasUnfinishedBoot = ({ facts, cluster }: DisplayedData): boolean =>
  [...facts.units.values()].some((snapshot) => !isBootOver(snapshot)) ||
  [...cluster.nodes.values()].some(({ steps }) => steps.some(({ state }) => state !== 'held'));

/** True if the first-boot view has steps or a boot to show. An open view keeps its tab when the boot ends. */
export const hasBootToShow = (state: AppState): boolean =>
  state.topology.firstBoot.steps.length > 0 ||
  hasUnfinishedBoot(displayedData(state)) ||
  state.ui.stack.some(({ view }) => view === 'first-boot');
