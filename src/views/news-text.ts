/** Formats the entries of the list of what is new, for the pane, `status` and reports. Pure. */

import type { NewsEntry } from '../history/news-entry.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { plural } from '../model/text/phrases.ts';
import { clip, width, wrapTo } from './text.ts';

/** The greatest widths of the columns before the text. */
const MAX_COLUMNS = { nodes: 12, source: 16 };
/** Below this width, a long text takes the room of its count. */
const COUNTS_FROM_COLUMNS = 100;
const GAP = 2;

export type NewsRow = {
  readonly entry: NewsEntry;
  readonly time: string;
  readonly nodes: string;
  readonly source: string;
  readonly text: string;
  readonly count: string;
};

const nodesText = ({ nodes }: NewsEntry): string => {
  const names = nodeRanges(nodes);
  return nodes.length > 1 && width(names) > MAX_COLUMNS.nodes ? plural(nodes.length, 'node') : names;
};

/** The cells of the entries, unclipped. */
export const newsRows = (
  entries: readonly NewsEntry[],
  timeText: (atMs: number) => string,
): readonly NewsRow[] =>
  entries.map((entry) => ({
    entry,
    time: timeText(entry.atMs),
    nodes: nodesText(entry),
    source: entry.source,
    text: entry.text,
    count: entry.count > 1 ? `${entry.count} times` : '',
  }));

/** The cells of a row for an output without colours or a limit of its width. */
export const plainCells = ({ time, nodes, source, text, count }: NewsRow): readonly string[] => [
  time,
  nodes,
  source,
  count ? `${text} (${count})` : text,
];

const CHANGED = ' changed';

/** A list of files keeps its verb, without which it would say nothing. */
const clipText = (text: string, columns: number): string =>
  text.endsWith(CHANGED)
    ? `${clip(text.slice(0, -CHANGED.length), columns - CHANGED.length)}${CHANGED}`
    : clip(text, columns);

/** Clips the cells so that each row fits into `columns`. The entry `wrapped` goes on in a second row instead. */
export const fitNewsRows = (
  rows: readonly NewsRow[],
  columns: number,
  wrapped?: NewsEntry,
): readonly NewsRow[] => {
  const narrowed = rows.map((row) => ({
    ...row,
    nodes: clip(row.nodes, MAX_COLUMNS.nodes),
    source: clip(row.source, MAX_COLUMNS.source),
  }));
  const columnsOf = (name: 'time' | 'nodes' | 'source'): number => {
    const widest = Math.max(0, ...narrowed.map((row) => width(row[name])));
    return widest && widest + GAP;
  };
  const textColumns = columns - columnsOf('time') - columnsOf('nodes') - columnsOf('source');
  return narrowed.flatMap((cells): readonly NewsRow[] => {
    const hasCount =
      columns >= COUNTS_FROM_COLUMNS || width(cells.text) + GAP + width(cells.count) <= textColumns;
    const row = hasCount ? cells : { ...cells, count: '' };
    const freeColumns = textColumns - (row.count ? width(row.count) + GAP : 0);
    const [first = '', second] = row.entry === wrapped ? wrapTo(row.text, freeColumns, 2) : [];
    if (second === undefined) return [{ ...row, text: clipText(row.text, freeColumns) }];
    return [
      { ...row, text: first, count: '' },
      { ...row, time: '', nodes: '', source: '', text: second },
    ];
  });
};
