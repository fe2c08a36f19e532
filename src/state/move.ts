/**
 * Moves the cursor, scrolls pages, and folds, unfolds or sorts rows. A view's anchor is the row on which the operator
 * has put the cursor. Without an anchor, the view chooses the row. A frame is the entry of a view on the view stack.
 */

import { sentenceList } from '../model/text/phrases.ts';
import { mainServices } from '../model/topology/graph.ts';
import { slowestNodeRowId } from './boot.ts';
import { HOST_FIGURES, hostFigures, instanceFiguresOf, UNIT_FIGURES } from './figures.ts';
import { scrollLogs } from './logs/reduce.ts';
import { type Outcome, withTopView, withUi } from './outcome.ts';
import { rowIds, selectedGroup, selectedRow, selectedUnit, treeRowsOf } from './rows.ts';
import { cursorIndex, parentOf, scrollToShow } from './selection.ts';
import { type AppState, type Figure, isPage, topFrame, type Ui, type ViewState } from './state.ts';
import { withFold } from './tree-folding.ts';

export const pageStep = (state: AppState): number => Math.max(1, state.ui.bodyRows - 2);

export const moveCursor = (state: AppState, delta: number): AppState => {
  const frame = topFrame(state.ui);
  if (frame.view === 'logs') return scrollLogs(state, delta);
  if (isPage(frame.view)) {
    const scroll = Math.min(Math.max(frame.scroll + delta, 0), state.ui.pageLines);
    return withUi(withTopView(state, { scroll }), { isMoving: true });
  }
  const ids = rowIds(state, frame);
  const index = Math.min(Math.max(ids.indexOf(selectedRow(state) ?? '') + delta, 0), ids.length - 1);
  // In these views the pane does not name its row, so it must follow the cursor without delay.
  const isMoving = frame.view !== 'steps' && frame.view !== 'first-boot';
  return withUi(selectIndex(state, ids, index), { isMoving });
};

/** Moves to the first row. Except in the tree and the boot view, the cursor stays on top when rows are added. */
export const moveToFirstRow = (state: AppState): AppState => {
  const frame = topFrame(state.ui);
  if (frame.view === 'logs') return scrollLogs(state, -Infinity);
  const ids = rowIds(state, frame);
  const scrolledToTop = withTopView(state, { anchor: undefined, scroll: 0 });
  // Without an anchor, the cursor would follow the cause in the tree, and the slowest node in the boot view.
  return frame.view === 'tree' || frame.view === 'first-boot'
    ? selectIndex(scrolledToTop, ids, cursorIndex(ids, undefined))
    : scrolledToTop;
};

/** Puts the cursor on row `index` of the current view and scrolls it into view. */
const selectIndex = (state: AppState, ids: readonly string[], index: number): AppState => {
  const id = ids[index];
  if (id === undefined) return state;
  const frame = topFrame(state.ui);
  const scroll = scrollToShow(frame.scroll, index, state.ui.bodyRows, ids.length);
  return withTopView(state, { anchor: { id, index }, scroll });
};

/** Puts the cursor on the row with this id; without such a row it stays where it is. */
export const selectId = (state: AppState, id: string | undefined): AppState => {
  const ids = rowIds(state, topFrame(state.ui));
  return id === undefined ? state : selectIndex(state, ids, ids.indexOf(id));
};

/** True if the current view moves a cursor without an anchor by itself, to the row that needs attention. */
const hasAutomaticCursor = (state: AppState): boolean => {
  const { view } = topFrame(state.ui);
  if (view === 'first-boot') return slowestNodeRowId(state) !== undefined;
  return view === 'units' || (view === 'tree' && state.cluster.causes.length > 0);
};

/** True if a key has opened a page, a dialog or the palette, changed the marks, or folded a row of the boot view. */
const wasRowUsed = (before: Ui, after: Ui): boolean => {
  const isPageOpen = after.stack.some(({ view }) => isPage(view) && view !== 'help');
  const isInputOpen = (after.dialog ?? after.palette) !== undefined;
  const isBootRowToggled =
    topFrame(before).view === 'first-boot' &&
    (after.unfolded !== before.unfolded || after.bootNode !== before.bootNode);
  return isPageOpen || isInputOpen || after.marks !== before.marks || isBootRowToggled;
};

/**
 * Stops the cursor from following the cause, or the slowest node of a boot, once the operator has used its row.
 * Otherwise the cursor would leave that row when it recovers, and the next key would act on another service or node.
 */
export const pinCursorIfUsed = (before: AppState, { state, effects }: Outcome): AppState => {
  const { view } = topFrame(before.ui);
  if (!hasAutomaticCursor(before)) return state;
  const { stack } = state.ui;
  const frame = stack.find((viewState) => viewState.view === view);
  if (frame === undefined || frame.anchor !== undefined) return state;
  if (effects.length === 0 && !wasRowUsed(before.ui, state.ui)) return state;
  const { anchor } = topFrame(selectId(before, selectedRow(before)).ui);
  const withAnchor = (viewState: ViewState): ViewState =>
    viewState === frame ? { ...viewState, anchor } : viewState;
  const [home, ...upperViews] = stack;
  return withUi(state, { stack: [withAnchor(home), ...upperViews.map(withAnchor)] });
};

const withFolded = (state: AppState, id: string, isOpen: boolean): AppState =>
  withUi(selectId(state, id), { unfolded: withFold(state.ui.unfolded, id, isOpen) });

/** Folds or unfolds the selected row. If a tree row is in that state already, moves to its parent or first child. */
export const foldSelectedRow = (state: AppState, isOpen: boolean): AppState => {
  const unit = selectedUnit(state);
  if (unit !== undefined) return withFolded(state, unit.parent ?? unit.id, isOpen);
  const rows = treeRowsOf(state);
  const index = rows.findIndex((row) => row.id === selectedRow(state));
  const row = rows[index];
  const nextRow = rows[index + 1];
  if (row === undefined) return state;
  if (row.foldable && row.folded === isOpen) return withFolded(state, row.id, isOpen);
  if (isOpen) return nextRow !== undefined && nextRow.depth > row.depth ? selectId(state, nextRow.id) : state;
  const ancestorId = rows.slice(0, index).findLast((other) => other.depth < row.depth)?.id;
  return selectId(state, parentOf(row.id) ?? ancestorId);
};

/** False on a row of the tree that has nothing below it, or is already unfolded. */
export const canUnfold = (state: AppState): boolean => {
  if (selectedUnit(state) !== undefined) return true;
  const selected = selectedRow(state);
  return treeRowsOf(state).some(({ id, foldable, folded }) => id === selected && foldable && folded);
};

/**
 * Moves the cell cursor of the nodes view: first comes the node itself, then its services in the topology's order. A
 * group has no cells: it unfolds and folds, as in the tree.
 */
export const moveColumn = (state: AppState, delta: number): AppState => {
  const group = selectedGroup(state);
  if (group !== undefined) return withFolded(state, group.id, delta > 0);
  const frame = topFrame(state.ui);
  // The column `undefined` is the node itself.
  const columns = [undefined, ...mainServices(state.topology).map((service) => service.name)];
  const columnIndex = Math.min(Math.max(columns.indexOf(frame.column) + delta, 0), columns.length - 1);
  return withTopView(state, { column: columns[columnIndex] });
};

/**
 * Sorts the tree or the nodes by their next column. A column without any figure is skipped with a notice. After the
 * last column, the default order returns.
 */
export const sortByNext = (state: AppState): Outcome => {
  const frame = topFrame(state.ui);
  const isTree = frame.view === 'tree';
  const order: readonly Figure[] = isTree ? UNIT_FIGURES : HOST_FIGURES;
  const rowFigures = isTree
    ? [...instanceFiguresOf(state).values()]
    : state.inventory.nodes.map(({ name }) => hostFigures(state, name));
  const remainingColumns = frame.sort === undefined ? order : order.slice(order.indexOf(frame.sort) + 1);
  const sort = remainingColumns.find((name) => rowFigures.some((figures) => figures[name] !== undefined));
  const skippedColumns =
    sort === undefined ? remainingColumns : remainingColumns.slice(0, remainingColumns.indexOf(sort));
  const sortedState = withTopView(state, { sort, anchor: undefined, column: undefined, scroll: 0 });
  return {
    // The cursor stays with its row when the order changes, so that a key never acts on another one.
    state:
      sort === undefined
        ? sortedState
        : selectId(sortedState, rowIds(sortedState, topFrame(sortedState.ui))[0]),
    effects: [],
    ...(skippedColumns.length > 0 && { notice: `no figures for ${sentenceList(skippedColumns, 'or')}` }),
  };
};
