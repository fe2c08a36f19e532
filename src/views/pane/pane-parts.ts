/** Divides the pane among the open tab, the list of what is new, and further tabs for which there is room. Pure. */

import type { Size } from '../../hooks/screen/layout.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { newsOf } from '../../state/news.ts';
import { paneScopeOf } from '../../state/pane/scope.ts';
import {
  hasNewsOfProblem,
  hasOverview,
  NEWS_TAB,
  openTabOf,
  paneTabsOf,
  scopeTabOf,
} from '../../state/pane/tabs.ts';
import { type AppState, type PaneTab, topFrame } from '../../state/state.ts';

/** A tab and its height with its title. */
export type PanePart = { readonly tab: PaneTab; readonly rows: number };

/** The parts of one column of the pane, from top to bottom. */
type Parts = readonly PanePart[];

type PaneColumn = { readonly columns: number; readonly parts: Parts };

/** From this width on, the pane has two columns. */
const TWO_COLUMNS_FROM = 164;
/** With this width, the tables of the selected row have all their columns. */
const SCOPE_MIN_COLUMNS = 100;
/** A part is useful from this height on; graphs need more. */
const PART_MIN_ROWS = { usual: 4, graphs: 7 };
/** From this height on, the list of what is new leaves at least half of the pane, unless it explains a problem, to the selected row. */
const SHARED_FROM_ROWS = 12;
/** From this height on, short details leave half of their column to the errors or the log. */
const DETAILS_SHARE_FROM_ROWS = 24;

const firstOffered = (state: AppState, candidates: readonly PaneTab[], shownTab: PaneTab) =>
  candidates.find((tab) => tab !== shownTab && paneTabsOf(state).includes(tab));

/** The column of the selected row. Only the details of a whole service are short. */
const scopeColumn = (state: AppState, tab: PaneTab, rows: number): Parts => {
  const isShort = tab === 'details' && parseResourceRef(paneScopeOf(state).subject)?.kind === 'service';
  const below = isShort && rows >= DETAILS_SHARE_FROM_ROWS && firstOffered(state, ['errors', 'log'], tab);
  if (!below) return [{ tab, rows }];
  const upperRows = Math.floor(rows / 2);
  return [
    { tab, rows: upperRows },
    { tab: below, rows: rows - upperRows },
  ];
};

/** The list of what is new in at most `maxRows`, and `below` in the rest if that is enough for it. */
const newsAbove = (state: AppState, below: PaneTab | undefined, rows: number, maxRows: number): Parts => {
  // The list also needs a row for its title, and one for its hint.
  const newsRows = Math.min(maxRows, newsOf(state).length + 2);
  if (below === undefined || rows - newsRows < PART_MIN_ROWS[below === 'graphs' ? below : 'usual'])
    return [{ tab: NEWS_TAB, rows }];
  return [
    { tab: NEWS_TAB, rows: newsRows },
    { tab: below, rows: rows - newsRows },
  ];
};

/** On a quiet day, the overview above the pane has the list of what is new. */
const hasNewsPart = (state: AppState): boolean => paneTabsOf(state).includes(NEWS_TAB) && !hasOverview(state);

const singleColumn = (state: AppState, open: PaneTab, rows: number): Parts => {
  const isChosen = topFrame(state.ui).tab === open;
  const canShare = hasNewsPart(state) && rows >= SHARED_FROM_ROWS && !isChosen;
  const maxNewsRows = canShare && !hasNewsOfProblem(state) ? Math.floor(rows / 2) : rows;
  if (open === NEWS_TAB) return newsAbove(state, scopeTabOf(state), rows, maxNewsRows);
  const shared = canShare ? newsAbove(state, open, rows, maxNewsRows) : [];
  return shared.length > 1 ? shared : [{ tab: open, rows }];
};

/** The one or two columns of a pane of this size; none if it has no tab. Below an overview, it has only the selected row's tabs. */
export const paneColumnsOf = (state: AppState, { columns, rows }: Size): readonly PaneColumn[] => {
  const open = openTabOf(state);
  if (open === undefined) return [];
  const scopeTab = open === NEWS_TAB ? scopeTabOf(state) : open;
  if (hasOverview(state) && (open === NEWS_TAB || open === 'graphs'))
    return scopeTab === undefined ? [] : [{ columns, parts: [{ tab: scopeTab, rows }] }];
  if (columns < TWO_COLUMNS_FROM || scopeTab === undefined)
    return [{ columns, parts: singleColumn(state, open, rows) }];
  const main = scopeColumn(state, scopeTab, rows);
  const hasGraphs = scopeTab === 'details' && paneScopeOf(state).wholeNodes.length > 0;
  const furtherTab = firstOffered(state, hasGraphs ? ['log'] : ['details', 'graphs', 'log'], scopeTab);
  const otherTab = main.some(({ tab }) => tab === furtherTab) ? undefined : furtherTab;
  const hasNews = hasNewsPart(state);
  if (!hasNews && otherTab === undefined) return [{ columns, parts: main }];
  const scope = { columns: Math.max(SCOPE_MIN_COLUMNS, Math.floor(columns / 2)), parts: main };
  const otherColumns = columns - scope.columns - 1;
  return otherTab === undefined || hasNews
    ? [{ columns: otherColumns, parts: newsAbove(state, otherTab, rows, rows) }, scope]
    : [scope, { columns: otherColumns, parts: [{ tab: otherTab, rows }] }];
};
