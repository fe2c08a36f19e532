/** Computes the size of each part of the screen. The layout is designed for 80x24; a smaller terminal clips it. */

export type Size = { readonly columns: number; readonly rows: number };

/** A smaller terminal shows only the verdict. */
export const MIN_COLUMNS = 40;
export const MIN_ROWS = 15;
/** From this width on, the selected row's page is beside the tree. */
const PANE_FROM_COLUMNS = 120;
/** The tabs, the rule below the view, the footer, and the view's column headings. */
const ROWS_AROUND_LIST = 4;

export type Frame = Size & {
  readonly isTooSmall: boolean;
  readonly headerRows: number;
  /** Rows of the view that scroll. */
  readonly listRows: number;
};

/** The frame for a terminal. The header's height depends on nothing else, so that no event moves the rows below it. */
export const frameFor = ({ columns, rows }: Size, isOneHost = false): Frame => {
  const headerRows = rows < 20 ? 4 : (rows < 32 ? 6 : 7) - Number(isOneHost);
  const listRows = Math.max(0, rows - headerRows - ROWS_AROUND_LIST);
  return { columns, rows, isTooSmall: columns < MIN_COLUMNS || rows < MIN_ROWS, headerRows, listRows };
};

/** From this list height on, there is room for borders and panes. */
export const PANES_FROM_ROWS = 20;

/** Columns of the panes at the right, with their frames; 0 if there are none. */
export const paneColumns = (columns: number): number =>
  columns < PANE_FROM_COLUMNS ? 0 : Math.min(80, Math.floor((columns - PANE_FROM_COLUMNS) * 0.3) + 44);
