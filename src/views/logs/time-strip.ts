/** Places the errors and the matches of a log on a strip of time, together with the lines on the screen. Pure. */

import { isMatch } from '../../logs/filter-rows.ts';
import { ERROR, type LogRow } from '../../logs/log-types.ts';
import { shownLine } from '../../logs/shown-line.ts';

/** `page`: the time of the lines on the screen. */
export type StripCell = 'empty' | 'page' | 'error' | 'match';

export type TimeStrip = {
  readonly fromMs: number;
  readonly toMs: number;
  readonly errorCount: number;
  readonly matchCount: number;
  /** Divides the time into this many cells. `page` has the rows on the screen. */
  readonly cells: (columns: number, page: readonly LogRow[]) => readonly StripCell[];
};

/** The rows are sorted by this time, which allows for the clocks of the nodes. */
const timeOf = ({ keyUs }: LogRow): number => keyUs / 1000;

/** Returns undefined if the log has neither an error nor a match. */
export const timeStripOf = (rows: readonly LogRow[], search: string): TimeStrip | undefined => {
  const [first, last] = [rows[0], rows.at(-1)];
  const errors = rows.filter((row) => row.kind === 'line' && shownLine(row.line).severity <= ERROR);
  const matches = rows.filter((row) => isMatch(row, search));
  if (first === undefined || last === undefined || errors.length + matches.length === 0) return undefined;
  const [fromMs, toMs] = [timeOf(first), timeOf(last)];
  const cells = (columns: number, page: readonly LogRow[]): readonly StripCell[] => {
    const columnOf = (row: LogRow): number =>
      Math.min(columns - 1, Math.floor(((timeOf(row) - fromMs) / (toMs - fromMs || 1)) * columns));
    const strip = Array.from({ length: columns }, (): StripCell => 'empty');
    strip.fill('page', columnOf(page[0] ?? last), columnOf(page.at(-1) ?? last) + 1);
    // Where both are, the rarer kind is shown.
    const kinds = [
      ['error', errors],
      ['match', matches],
    ] as const;
    for (const [cell, marked] of kinds.toSorted(([, one], [, other]) => other.length - one.length))
      for (const row of marked) strip[columnOf(row)] = cell;
    return strip;
  };
  return { fromMs, toMs, errorCount: errors.length, matchCount: matches.length, cells };
};
