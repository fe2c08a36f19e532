/** Selects the rows of the confirmation that fit on the screen: always the exact command, the rest page by page. */
import { plural } from '../../model/text/durations.ts';
import { type Entry, inReadingOrder, isAskedFor } from './entry.ts';

export type EntryPage = {
  readonly rows: readonly Entry[];
  /** The last row of the page, which names the key for the next one; empty if there is no such row. */
  readonly more: string;
  /** Number of hidden rows, if `more` does not report them. */
  readonly unsaid: number;
};

/** An entry that goes on at the next page stays at the end of this one. */
const firstPage = (ordered: readonly Entry[], size: number): readonly Entry[] => {
  const rows = ordered.slice(0, size);
  const cutAt = ordered[size]?.label === '' ? rows.findLastIndex(({ label }) => label !== '') : size;
  return [...inReadingOrder(rows.slice(0, cutAt)), ...rows.slice(cutAt)];
};

/**
 * One page of at most `space` rows; page numbers wrap around. `rows` are entries of one row each, the most important
 * first. `key` turns to the next page.
 */
export const cutTo = (rows: readonly Entry[], space: number, page: number, key: string): EntryPage => {
  if (rows.length <= space) return { rows: inReadingOrder(rows), more: '', unsaid: 0 };
  // Why it is refused matters more than a command that cannot run.
  const commands = rows[0]?.label === 'refused' ? [] : rows.filter(isAskedFor);
  const usual = Math.max(1, space - 1);
  const isWhole = rows.slice(0, usual).filter(isAskedFor).length >= commands.length;
  const ordered = isWhole ? rows : [...commands, ...rows.filter((row) => !isAskedFor(row))];
  // No row announces further pages if the commands alone fill the first page, or if there is only one row.
  const first = commands.length === space ? space : usual;
  const starts = [0];
  for (let at = first; at < ordered.length; at += usual) starts.push(at);
  const from = starts.at(page % starts.length) ?? 0;
  const size = from === 0 ? first : usual;
  const shown = from === 0 ? firstPage(ordered, size) : ordered.slice(from, from + size);
  if (size === space) return { rows: shown, more: '', unsaid: rows.length - shown.length };
  const left = ordered.length - from - size;
  const more = left > 0 ? `${plural(left, 'more line')}: ${key}` : `end: ${key} shows the start`;
  return { rows: shown, more, unsaid: 0 };
};
