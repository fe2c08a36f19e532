/** Computes how many rows and columns each part of the screen gets. Pure, and the same for every renderer. */

import type { BodySize } from '../../state/state.ts';

export type Size = { readonly columns: number; readonly rows: number };

/** The space that a component has. `compact`: the whole terminal is small, and views leave out their headings. */
export type Viewport = Size & { readonly compact: boolean };

/** A smaller terminal shows only the verdict. */
export const MIN_COLUMNS = 40;
export const MIN_ROWS = 15;
/** From this height on, a narrow frame has space for the effect on users and for the cause. */
const TALL_ROWS = 24;
/** From this width on, the selected row's page is beside the tree. */
const PANE_FROM_COLUMNS = 120;

export type Frame = Size & {
  readonly kind: 'tiny' | 'compact' | 'full';
  readonly headerRows: number;
  /** Rows between the header's rule and the footer. */
  readonly bodyRows: number;
  /** Rows of the body that scroll. In a full frame, the first row of the body is the column heading. */
  readonly listRows: number;
};

/** From this height on, the header has a row more for evidence. */
const TALLER_ROWS = 32;

/**
 * The frame for a terminal. The header's height depends on nothing else, so that no event moves the rows below it. A
 * full frame has a rule above and below the body, a compact one only above.
 */
export const frameFor = ({ columns, rows }: Size, isOneHost = false): Frame => {
  if (columns < MIN_COLUMNS || rows < MIN_ROWS) {
    return { kind: 'tiny', columns, rows, headerRows: rows, bodyRows: 0, listRows: 0 };
  }
  const kind = columns < 60 || rows < 20 ? 'compact' : 'full';
  const headerRows =
    kind === 'compact' && rows < TALL_ROWS ? 4 : (rows < TALLER_ROWS ? 6 : 7) - Number(isOneHost);
  const bodyRows = rows - headerRows - (kind === 'compact' ? 2 : 3);
  return {
    kind,
    columns,
    rows,
    headerRows,
    bodyRows,
    listRows: kind === 'compact' ? bodyRows : bodyRows - 1,
  };
};

/** From this size on, unhealthy services unfold by themselves. */
const ROOMY = { columns: 140, rows: 45 } as const;

/** What the state has to know of the frame. */
export const bodySizeOf = ({ kind, columns, rows, listRows }: Frame): BodySize => ({
  bodyRows: listRows,
  compact: kind !== 'full',
  roomy: columns >= ROOMY.columns && rows >= ROOMY.rows,
});

/** From so many rows of a list on, there is room for frames and panes. */
export const PANES_FROM_ROWS = 20;

/** Columns of the panes at the right, with their frames; 0 if there are none. */
export const paneColumns = (columns: number): number =>
  columns < PANE_FROM_COLUMNS ? 0 : Math.min(80, Math.floor((columns - PANE_FROM_COLUMNS) * 0.3) + 44);
