/** Lays out the list of what is new for a pane of a given size. Pure. */

import { isLogLine, type NewsEntry } from '../../history/news-entry.ts';
import { topNews } from '../../history/what-is-new.ts';
import type { Size } from '../../hooks/screen/layout.ts';
import { newsOf } from '../../state/news.ts';
import { hasNewsOfProblem, hasOverview } from '../../state/pane/tabs.ts';
import { type AppState, isOneHost } from '../../state/state.ts';
import { logTime } from '../log-format.ts';
import { fitNewsRows, type NewsRow, newsRows } from '../news-text.ts';

/** A lower pane needs all its rows for entries. */
const HINT_FROM_ROWS = 12;
const MARGIN_COLUMNS = 2;

/** From this height on, the most important error gets a second row if it needs one, because its reason comes last. */
const SECOND_ROW_FROM_ROWS = 6;

/** Actions and incidents have no nodes and long texts, so a narrower overview has no column for nodes. */
const NODE_COLUMN_FROM = 100;

const prefixed = ({ nodes, text }: NewsRow): string => (nodes === '' ? text : `${nodes}: ${text}`);

const withoutNodeColumn = (row: NewsRow): NewsRow => ({
  ...row,
  nodes: '',
  ...(row.source === '' ? { source: row.nodes } : { text: prefixed(row) }),
});

export const newsPaneOf = (state: AppState, { columns, rows }: Size) => {
  const ranked = newsOf(state);
  // The overview has the hint in its title.
  const hasHint = !hasOverview(state) && (rows >= HINT_FROM_ROWS || ranked.length < rows);
  const entryRows = rows - Number(hasHint);
  const rowsFor = (count: number, wrapped?: NewsEntry): readonly NewsRow[] => {
    const cells = newsRows(topNews(ranked, count), (atMs) => logTime(state, { atMs })).map((row) => {
      if (isOneHost(state)) return { ...row, nodes: '' };
      return hasOverview(state) && columns < NODE_COLUMN_FROM ? withoutNodeColumn(row) : row;
    });
    return fitNewsRows(cells, columns - MARGIN_COLUMNS, wrapped);
  };
  const mayWrap = hasNewsOfProblem(state) && (rows >= SECOND_ROW_FROM_ROWS || ranked.length < entryRows);
  const error = ranked
    .slice(0, entryRows - 1)
    .find((entry) => mayWrap && entry.severity === 'error' && isLogLine(entry));
  const allRows = rowsFor(entryRows, error);
  const shownRows = allRows.length > entryRows ? rowsFor(entryRows - 1, error) : allRows;
  return {
    rows: shownRows,
    omittedCount: ranked.length - new Set(shownRows.map(({ entry }) => entry)).size,
    hasHint,
  };
};
