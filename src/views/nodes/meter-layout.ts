/** Chooses how the home screen shows the nodes in the space that the tree leaves. Pure. */

import type { Size } from '../../hooks/screen/layout.ts';
import { hasNodeMeters } from '../../state/node-meters.ts';
import type { AppState } from '../../state/state.ts';
import { width } from '../text.ts';

/**
 * `rows`: a row of bars for each node. `grid`: a short cell for each node, with `cellsPerRow` in a row. `line`: only the
 * highest figures, within the rule. `rows` is the height with that rule.
 */
export type MeterLayout = {
  readonly kind: 'rows' | 'grid' | 'line';
  readonly rows: number;
  readonly nameColumns: number;
  readonly cellsPerRow: number;
};

/** More nodes than this get a grid. */
const NODES_WITH_ROWS_MAX = 8;
const NAME_MAX = 18;
/** The widths of a figure in the grid, as in " ▅ 61", of the uptime, and of the gap before the next cell. */
export const GRID = { figure: 6, uptime: 7, gap: 2 };
/** The verdict's mark and the blank after it. */
const MARK_COLUMNS = 2;
/** The rule and the headings. */
const GRID_HEAD_ROWS = 2;
/** The pane keeps this many rows beside the meters, and this many beside their single line. */
const PANE_ROWS = { besideMeters: 8, besideLine: 5 };

/** The layout for a space of this size, which the meters share with the pane; undefined if they get none of it. */
export const meterLayoutOf = (
  state: AppState,
  { columns, rows: freeRows }: Size,
): MeterLayout | undefined => {
  if (!hasNodeMeters(state) || freeRows <= PANE_ROWS.besideLine) return undefined;
  const { nodes } = state.inventory;
  const nameColumns = Math.min(NAME_MAX, Math.max(width('NODE'), ...nodes.map(({ name }) => width(name))));
  const cellColumns = MARK_COLUMNS + nameColumns + 3 * GRID.figure + GRID.uptime + GRID.gap;
  const cellsPerRow = Math.max(1, Math.floor((columns - 1 + GRID.gap) / cellColumns));
  const common = { nameColumns, cellsPerRow };
  const maxRows = Math.min(freeRows - PANE_ROWS.besideMeters, Math.floor(freeRows / 2));
  if (nodes.length <= NODES_WITH_ROWS_MAX && nodes.length < maxRows)
    return { kind: 'rows', rows: nodes.length + 1, ...common };
  if (maxRows <= GRID_HEAD_ROWS) return { kind: 'line', rows: 1, ...common };
  const gridRows = GRID_HEAD_ROWS + Math.ceil(nodes.length / cellsPerRow);
  return { kind: 'grid', rows: Math.min(maxRows, gridRows), ...common };
};

/** The number of nodes that a grid has room for. */
export const gridCapacity = ({ rows, cellsPerRow }: MeterLayout): number =>
  (rows - GRID_HEAD_ROWS) * cellsPerRow;
