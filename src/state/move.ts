/** Moves the cursor, scrolls pages, and folds, unfolds or sorts rows. */

import { sentenceList } from '../model/text/durations.ts';
import { mainServices } from '../model/topology/graph.ts';
import { holderRow } from './boot.ts';
import { HOST_FIGURES, hostFigures, instanceFiguresOf, UNIT_FIGURES } from './figures.ts';
import { scrollLogs } from './logs/reduce.ts';
import { type Outcome, withTop, withUi } from './outcome.ts';
import { rowIds, selectedGroup, selectedRow, selectedUnit, treeRowsOf } from './rows.ts';
import { follow, locate, parentOf } from './selection.ts';
import { type AppState, type Figure, isPage, topFrame, type ViewState } from './state.ts';
import { withFold } from './unfolded.ts';

export const pageStep = (state: AppState): number => Math.max(1, state.ui.bodyRows - 2);

export const move = (state: AppState, by: number): AppState => {
  const frame = topFrame(state.ui);
  if (frame.view === 'logs') return scrollLogs(state, by);
  if (isPage(frame.view)) {
    const scroll = Math.min(Math.max(frame.scroll + by, 0), state.ui.pageLines);
    return withUi(withTop(state, { scroll }), { isMoving: true });
  }
  const ids = rowIds(state, frame);
  const index = Math.min(Math.max(ids.indexOf(selectedRow(state) ?? '') + by, 0), ids.length - 1);
  // In these views the pane does not name its row, so it must follow the cursor without delay.
  const isMoving = frame.view !== 'steps' && frame.view !== 'first-boot';
  return withUi(select(state, ids, index), { isMoving });
};

/** Moves to the first row. Except in the tree and the boot view, the cursor stays on top when rows are added. */
export const toFirst = (state: AppState): AppState => {
  const frame = topFrame(state.ui);
  if (frame.view === 'logs') return scrollLogs(state, -Infinity);
  const ids = rowIds(state, frame);
  const top = withTop(state, { anchor: undefined, scroll: 0 });
  // Without an anchor, the cursor would follow the cause in the tree, and the slowest node in the boot view.
  return frame.view === 'tree' || frame.view === 'first-boot'
    ? select(top, ids, locate(ids, undefined))
    : top;
};

/** Puts the cursor on row `index` of the current view and scrolls it into view. */
const select = (state: AppState, ids: readonly string[], index: number): AppState => {
  const id = ids[index];
  if (id === undefined) return state;
  const frame = topFrame(state.ui);
  const scroll = follow(frame.scroll, index, state.ui.bodyRows, ids.length);
  return withTop(state, { anchor: { id, index }, scroll });
};

/** Puts the cursor on the row with this id; without such a row it stays where it is. */
export const selectId = (state: AppState, id: string | undefined): AppState => {
  const ids = rowIds(state, topFrame(state.ui));
  return id === undefined ? state : select(state, ids, ids.indexOf(id));
};

/**
 * Stops the cursor from following the cause, or the slowest node of a boot, once the operator has used its row.
 * Otherwise the cursor would leave that row when it recovers, and the next key would act on another service or node.
 */
export const pinned = (before: AppState, { state, effects }: Outcome): AppState => {
  const { view } = topFrame(before.ui);
  const isBoot = view === 'first-boot' && holderRow(before) !== undefined;
  if (!isBoot && view !== 'units' && (view !== 'tree' || before.cluster.causes.length === 0)) return state;
  const { stack, dialog, palette, marks, unfolded, bootNode } = state.ui;
  const frame = stack.find((one) => one.view === view);
  if (frame === undefined || frame.anchor !== undefined) return state;
  const isOpened = stack.some((one) => isPage(one.view) && one.view !== 'help');
  const isChanged =
    marks !== before.ui.marks ||
    (isBoot && (unfolded !== before.ui.unfolded || bootNode !== before.ui.bootNode));
  if (effects.length === 0 && !isOpened && (dialog ?? palette) === undefined && !isChanged) return state;
  const { anchor } = topFrame(selectId(before, selectedRow(before)).ui);
  const pin = (one: ViewState): ViewState => (one === frame ? { ...one, anchor } : one);
  const [home, ...above] = stack;
  return withUi(state, { stack: [pin(home), ...above.map(pin)] });
};

const withFolded = (state: AppState, id: string, isOpen: boolean): AppState =>
  withUi(selectId(state, id), { unfolded: withFold(state.ui.unfolded, id, isOpen) });

/** Folds or unfolds the selected row. If a tree row is in that state already, moves to its parent or first child. */
export const fold = (state: AppState, isOpen: boolean): AppState => {
  const unit = selectedUnit(state);
  if (unit !== undefined) return withFolded(state, unit.parent ?? unit.id, isOpen);
  const rows = treeRowsOf(state);
  const index = rows.findIndex((row) => row.id === selectedRow(state));
  const [row, below] = [rows[index], rows[index + 1]];
  if (row === undefined) return state;
  if (row.foldable && row.folded === isOpen) return withFolded(state, row.id, isOpen);
  if (isOpen) return below !== undefined && below.depth > row.depth ? selectId(state, below.id) : state;
  const above = rows.slice(0, index).findLast((other) => other.depth < row.depth)?.id;
  return selectId(state, parentOf(row.id) ?? above);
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
export const moveColumn = (state: AppState, by: number): AppState => {
  const group = selectedGroup(state);
  if (group !== undefined) return withFolded(state, group.id, by > 0);
  const frame = topFrame(state.ui);
  const columns = [undefined, ...mainServices(state.topology).map((service) => service.name)];
  const at = Math.min(Math.max(columns.indexOf(frame.column) + by, 0), columns.length - 1);
  return withTop(state, { column: columns[at] });
};

/**
 * Sorts the tree or the nodes by their next column. A column without any figure is skipped with a notice. After the
 * last column, the default order returns.
 */
export const sortByNext = (state: AppState): Outcome => {
  const frame = topFrame(state.ui);
  const isTree = frame.view === 'tree';
  const order: readonly Figure[] = isTree ? UNIT_FIGURES : HOST_FIGURES;
  const all = isTree
    ? [...instanceFiguresOf(state).values()]
    : state.inventory.nodes.map(({ name }) => hostFigures(state, name));
  const remaining = frame.sort === undefined ? order : order.slice(order.indexOf(frame.sort) + 1);
  const sort = remaining.find((name) => all.some((figures) => figures[name] !== undefined));
  const skipped = sort === undefined ? remaining : remaining.slice(0, remaining.indexOf(sort));
  const sorted = withTop(state, { sort, anchor: undefined, column: undefined, scroll: 0 });
  return {
    // The cursor stays with its row when the order changes, so that a key never acts on another one.
    state: sort === undefined ? sorted : selectId(sorted, rowIds(sorted, topFrame(sorted.ui))[0]),
    effects: [],
    ...(skipped.length > 0 && { notice: `no figures for ${sentenceList(skipped, 'or')}` }),
  };
};
