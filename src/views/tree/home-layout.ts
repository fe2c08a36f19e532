/** Shares the rows of the home view among its panes. No height follows the cursor or the length of a log. Pure. */
import { FRAME } from '../parts/panes.tsx';

/** The minimum height of a useful pane. */
const MIN_ROWS = 4;
const CURVES_MIN_ROWS = 6;
/** Fits the heading and three nodes. */
const FIRST_ROWS = 6;
/** The height of a typical tree, or of the top of a page. */
export const TOP_ROWS = 14;

/** Divides the `free` rows below the tree between curves and log. When the tree unfolds, the curves shrink first. */
export const lowerRows = (rows: number, free: number, hasCurves: boolean, hasLog: boolean) => {
  const log = hasLog ? Math.max(MIN_ROWS, Math.floor((rows - TOP_ROWS) / 2)) : 0;
  const curves = hasCurves && free - log >= CURVES_MIN_ROWS ? free - log : 0;
  return { curves, log: hasLog && free >= MIN_ROWS ? free - curves : 0 };
};

/**
 * Divides at most `free` rows evenly among lists, whose lengths are in `lines`. An empty list gets no rows, and nor do
 * the last lists if space is short. With `isFilled`, the first visible list also gets the unused rows.
 */
export const listRows = (free: number, lines: readonly number[], isFilled: boolean): readonly number[] => {
  let left = free;
  const take = (wanted: number): number => {
    if (wanted > left) return 0;
    left -= wanted;
    return wanted;
  };
  let rows = lines.map((count, at) => count && take(Math.min(at ? MIN_ROWS : FIRST_ROWS, count + FRAME)));
  for (let round = 0; round < free; round += 1)
    rows = rows.map((size, at) => (size > 0 && size < (lines[at] ?? 0) + FRAME ? size + take(1) : size));
  return rows.map((size) => (size > 0 && isFilled ? size + take(left) : size));
};
