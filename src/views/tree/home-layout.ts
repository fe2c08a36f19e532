/** Shares the rows of the home view among its panes. No height follows the cursor or the length of a log. Pure. */
import { FRAME } from '../parts/panes.tsx';

/** With fewer rows, a pane says too little. */
const MIN_ROWS = 4;
const CURVES_MIN_ROWS = 6;
/** Fits the heading and three nodes. */
const FIRST_ROWS = 6;
/** What a usual tree, or the top of a page, takes. */
export const TOP_ROWS = 14;

/** The `free` rows below the tree, in a body of `rows`. A tree that unfolds takes from the curves, so the log stays. */
export const lowerRows = (rows: number, free: number, hasCurves: boolean, hasLog: boolean) => {
  const log = hasLog ? Math.max(MIN_ROWS, Math.floor((rows - TOP_ROWS) / 2)) : 0;
  const curves = hasCurves && free - log >= CURVES_MIN_ROWS ? free - log : 0;
  return { curves, log: hasLog && free >= MIN_ROWS ? free - curves : 0 };
};

/**
 * Shares at most `free` rows evenly among lists of so many lines. An empty one gets nothing, and where space is
 * short, neither do the last. `isFilled`: the first also gets the rows that none needs.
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
    rows = rows.map((has, at) => (has > 0 && has < (lines[at] ?? 0) + FRAME ? has + take(1) : has));
  return rows.map((has) => (has > 0 && isFilled ? has + take(left) : has));
};
