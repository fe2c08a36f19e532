/** Turns one frame into the next with as few bytes as possible: over ssh, each one counts. Pure. */
import {
  type StyledChar,
  styledCharsFromTokens,
  styledCharsToString,
  tokenize,
} from '@alcalzone/ansi-tokenize';
import { isNarrow } from '../../views/narrow.ts';

const place = (row: number, column: number): string => `\u001b[${row + 1};${column + 1}H`;
const placeInRow = (column: number): string => `\u001b[${column + 1}G`;
const ERASE_REST = '\u001b[K';
const ERASE_ALL = '\u001b[H\u001b[J';

/** So many unchanged cells between two changed ones are sent again, because a jump of the cursor takes as many bytes. */
const GAP = 5;

/** The codes that end an underline, inverse text and a background: a blank shows nothing else. */
const SEEN_ON_BLANKS = new Set(['\u001b[24m', '\u001b[27m', '\u001b[49m']);

const lookOf = (cell: StyledChar | undefined): string =>
  cell === undefined ||
  (cell.value === ' ' && !cell.styles.some(({ endCode }) => SEEN_ON_BLANKS.has(endCode)))
    ? ' '
    : cell.styles.reduce((look, { code }) => look + code, cell.value);

/** From which cell to which something has changed. */
const changedRuns = (
  before: readonly StyledChar[],
  after: readonly StyledChar[],
): readonly (readonly [number, number])[] => {
  const runs: [number, number][] = [];
  for (let at = 0; at < Math.max(before.length, after.length); at += 1) {
    if (lookOf(before[at]) === lookOf(after[at])) continue;
    const last = runs.at(-1);
    if (last !== undefined && at - last[1] < GAP) last[1] = at + 1;
    else runs.push([at, at + 1]);
  }
  return runs;
};

const changedRow = (row: number, before: string, after: string): string => {
  if (before === after) return '';
  if (before === '') return `${place(row, 0)}${after}`;
  const [old, now] = [styledCharsFromTokens(tokenize(before)), styledCharsFromTokens(tokenize(after))];
  // Terminals disagree on the width of some characters: after one of them, no cell of the row is where it should be.
  if (![...old, ...now].every(({ value }) => isNarrow(value))) return `${place(row, 0)}${ERASE_REST}${after}`;
  return changedRuns(old, now)
    .map(([from, to], index) => {
      const move = index === 0 ? place(row, from) : placeInRow(from);
      return `${move}${styledCharsToString(now.slice(from, to))}${to > now.length ? ERASE_REST : ''}`;
    })
    .join('');
};

/**
 * What to write to a terminal that shows the rows `before`, so that it shows the rows `after`; empty if both look the
 * same. Without `before`, it may show anything. Each row ends the styles that it begins, as Ink's rows do.
 */
export const changedCells = (before: readonly string[] | undefined, after: readonly string[]): string => {
  const rows = Array.from({ length: Math.max(after.length, before?.length ?? 0) }, (_, row) =>
    changedRow(row, before?.[row] ?? '', after[row] ?? ''),
  );
  return `${before === undefined ? ERASE_ALL : ''}${rows.join('')}`;
};
