/** Chooses the rows of a log that fill the view. A page is built from the bottom up, from the newest line. */

import { evictedRowCount } from '../../logs/buffer.ts';
import { type LogRow, VIEW_LINES } from '../../logs/log-types.ts';
import { shownLine } from '../../logs/shown-line.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { LogLine } from '../../model/observation.ts';
import { type TimeZone, wallMs } from '../../model/text/time-zone.ts';
import { bottomRowIndex, type LogsState, logRows } from '../../state/logs/state.ts';
import { clip, width, wrap } from '../text.ts';

const NODE_MAX_COLUMNS = 12;
const UNIT_MAX_COLUMNS = 22;
const TEXT_MIN_COLUMNS = 8;
/** From this width on, times have milliseconds. */
const MILLIS_FROM_COLUMNS = 100;

/** `Mon 2026-11-23`, in the operator's time zone. */
export const dayOf = (atMs: number, timeZone: TimeZone): string => {
  const date = new Date(wallMs(atMs, timeZone));
  return `${date.toUTCString().slice(0, 3)} ${date.toISOString().slice(0, 10)}`;
};

/** The format that all rows of a log share. Its values can be compared shallowly, so that rows can be memoised. */
export type LogFormat = {
  readonly timeZone: TimeZone;
  readonly hasMillis: boolean;
  /** 0 if there is only one node. */
  readonly nodeWidth: number;
  /** 0 if there is only one unit. */
  readonly unitWidth: number;
  readonly textWidth: number;
  readonly isRaw: boolean;
};

/** Returns the width of a column of names; 0 if there is only one name, which then needs no column. */
const columnWidth = (names: readonly string[], max: number): number =>
  names.length < 2 ? 0 : Math.min(max, Math.max(...names.map(width)));

const CURSOR_COLUMNS = 1;

/** Adds the gap after a column, unless the column is absent. */
const withGap = (columns: number): number => (columns === 0 ? 0 : columns + 1);

export const logFormat = (logs: LogsState, columns: number, timeZone: TimeZone): LogFormat => {
  // A search always names the unit, even if all matches are of one unit. The empty name forces the column.
  const names =
    logs.mode === 'search'
      ? ['', ...logs.buffer.rows.map((row) => (row.kind === 'line' ? row.line.unit : ''))]
      : logs.subject.parts.flatMap((part) => part.units);
  const units = [...new Set(names)].map(unitLabel);
  const hasMillis = columns >= MILLIS_FROM_COLUMNS;
  const nodeWidth = columnWidth([...logs.sources.keys()], NODE_MAX_COLUMNS);
  const unitWidth = columnWidth(units, UNIT_MAX_COLUMNS);
  const timeWidth = (hasMillis ? 'hh:mm:ss.mmm' : 'hh:mm:ss').length;
  const prefixColumns = CURSOR_COLUMNS + withGap(timeWidth) + withGap(nodeWidth) + withGap(unitWidth);
  const textWidth = Math.max(TEXT_MIN_COLUMNS, columns - prefixColumns);
  return { timeZone, hasMillis, nodeWidth, unitWidth, textWidth, isRaw: logs.isRaw };
};

/** A line's text, cut or wrapped. Ink could do that, but paging must know the heights of rows that are not drawn. */
export const fittedText = (line: LogLine, { textWidth, isRaw }: LogFormat): readonly string[] => {
  const { label, text } = shownLine(line);
  return isRaw ? wrap(line.text, textWidth) : [clip(`${label}${text}`, textWidth)];
};

type PageRow = {
  readonly row: LogRow;
  /** The divider above the row: the date of a new day, or `OLDER_LINES`. */
  readonly heading: string | undefined;
};

/** Stands above the first row if the log has more. */
export const OLDER_LINES = 'older lines are not shown';

const hasOlderLines = ({ mode, pausedBuffer, buffer }: LogsState): boolean => {
  if (mode === 'search') return false;
  const shown = pausedBuffer ?? buffer;
  const journalRows = shown.rows.filter((row) => row.kind === 'line' && row.line.file === undefined);
  const byNode = [...Map.groupBy(journalRows, ({ node }) => node).values()];
  return evictedRowCount(shown) > 0 || byNode.some(({ length }) => length >= VIEW_LINES);
};

const headingAt = (logs: LogsState, index: number, { timeZone }: LogFormat): string | undefined => {
  if (index === 0) return hasOlderLines(logs) ? OLDER_LINES : undefined;
  const [previousRow, row] = logRows(logs).slice(index - 1, index + 1);
  if (previousRow?.kind !== 'line' || row?.kind !== 'line') return undefined;
  const day = dayOf(row.line.atMs, timeZone);
  return day === dayOf(previousRow.line.atMs, timeZone) ? undefined : day;
};

/** The rows from `index` on, upwards or downwards, until they fill `space`. The last one may not fit. */
const collectRows = (logs: LogsState, format: LogFormat, index: number, direction: 1 | -1, space: number) => {
  const allRows = logRows(logs);
  const rows: PageRow[] = [];
  let free = space;
  for (let rowIndex = index; free > 0; rowIndex += direction) {
    const row = allRows[rowIndex];
    if (row === undefined) break;
    const heading = headingAt(logs, rowIndex, format);
    const textRows = row.kind === 'line' && format.isRaw ? fittedText(row.line, format).length : 1;
    rows.push({ row, heading });
    free -= heading === undefined ? textRows : textRows + 1;
  }
  return { rows, free };
};

type LogPage = {
  readonly rows: readonly PageRow[];
  /** How much of the first row's height lies above the view. */
  readonly overhang: number;
};

/** The rows up to the last visible one. At the start of the log, the rows after it fill the rest. */
export const logPage = (logs: LogsState, format: LogFormat, height: number): LogPage => {
  const endIndex = bottomRowIndex(logs);
  const above = collectRows(logs, format, endIndex - 1, -1, height);
  const below = collectRows(logs, format, endIndex, 1, above.free);
  return { rows: [...above.rows.toReversed(), ...below.rows], overhang: Math.max(0, -above.free) };
};

/** The number of whole rows on the first page: scrolling up stops there. */
export const firstPageLength = (logs: LogsState, format: LogFormat, height: number): number => {
  const { rows, free } = collectRows(logs, format, 0, 1, height);
  // If the log is shorter than a page, the exact number does not matter.
  if (free > 0) return height;
  return free === 0 ? rows.length : Math.max(1, rows.length - 1);
};
