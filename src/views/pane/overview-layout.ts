/** Decides how much of the pane the overview of a quiet day gets, and divides that between its two lists. Pure. */

import type { Size } from '../../hooks/screen/layout.ts';
import { dueItemsOf } from '../../state/due.ts';
import { newsOf } from '../../state/news.ts';
import { hasOverview, NEWS_TAB, openTabOf } from '../../state/pane/tabs.ts';
import { type AppState, topFrame } from '../../state/state.ts';
import { width } from '../text.ts';

/** The sizes include the titles, of which a single due item has none. A list without entries has no rows. */
export type OverviewLayout = {
  readonly rows: number;
  readonly isSideBySide: boolean;
  readonly due: Size;
  readonly news: Size;
};

/** Beside a shorter list of what is due, the news would lose columns to empty rows. */
const SIDE_BY_SIDE_FROM = { columns: 110, dueItems: 3 };
/** The list of what is due takes at most this share of the columns. */
const DUE_SHARE = 0.5;
/** Its margins, and the gaps between its three columns. */
const DUE_GAPS = 6;
/** The overview takes at most this share of the rows of a pane that has a tab, too. */
const OVERVIEW_SHARE = 1 / 3;
/** The tab below the overview needs this many rows, and the overview this many beside it. */
const MIN_ROWS = { tab: 7, overview: 3 };

/** The rows that the overview may take of a pane of `rows`. It takes all of a low pane, until a row is selected. */
const maxRowsOf = (state: AppState, rows: number): number => {
  const isOpen = openTabOf(state) === NEWS_TAB;
  if (topFrame(state.ui).tab === openTabOf(state)) return isOpen ? rows : 0;
  const sharedRows = Math.min(rows - MIN_ROWS.tab, Math.ceil(rows * OVERVIEW_SHARE));
  if (sharedRows >= MIN_ROWS.overview) return sharedRows;
  return isOpen ? rows : 0;
};

const dueColumnsOf = (state: AppState): number =>
  (['kind', 'subject', 'text'] as const).reduce(
    (sum, name) => sum + Math.max(...dueItemsOf(state).map((item) => width(item[name]))),
    DUE_GAPS,
  );

/** Returns undefined unless the day is quiet, and there is something to list and room for it. */
export const overviewLayoutOf = (state: AppState, { columns, rows }: Size): OverviewLayout | undefined => {
  if (!hasOverview(state)) return undefined;
  const [dueCount, newsCount] = [dueItemsOf(state).length, newsOf(state).length];
  const dueRows = dueCount > 1 ? dueCount + 1 : dueCount;
  const newsRows = newsCount && newsCount + 1;
  const maxRows = maxRowsOf(state, rows);
  if (maxRows === 0 || dueRows + newsRows === 0) return undefined;
  if (columns >= SIDE_BY_SIDE_FROM.columns && dueCount >= SIDE_BY_SIDE_FROM.dueItems && newsRows > 0) {
    const height = Math.min(maxRows, Math.max(dueRows, newsRows));
    const dueColumns = Math.min(dueColumnsOf(state), Math.floor(columns * DUE_SHARE));
    const due = { columns: dueColumns, rows: height };
    return {
      rows: height,
      isSideBySide: true,
      due,
      news: { columns: columns - dueColumns - 1, rows: height },
    };
  }
  const dueHeight = Math.min(dueRows, Math.max(2, maxRows - newsRows, Math.floor(maxRows / 2)));
  // A title without a row below it says nothing.
  const newsHeight = maxRows - dueHeight < 2 ? 0 : Math.min(newsRows, maxRows - dueHeight);
  const [due, news] = [
    { columns, rows: dueHeight },
    { columns, rows: newsHeight },
  ];
  return { rows: dueHeight + newsHeight, isSideBySide: false, due, news };
};
