/** Divides the rows of a view between its list and the pane below. Pure. */

import { isRepeatingLine } from '../../history/news-entry.ts';
import { newsOf } from '../news.ts';
import { type AppState, isOneHost, topFrame } from '../state.ts';
import { hasNewsOfProblem } from './tabs.ts';

/** The least useful heights: a bar with three rows below it, and a list that says why it is empty. */
const PANE_MIN_ROWS = 4;
const LIST_MIN_ROWS = 4;
/** A list gets this many rows before the pane gets any, unless the pane matters more than usual. */
const LIST_FIRST_ROWS = 20;

/** The share of the height that a long list gets. */
const LIST_SHARE = { usual: 0.65, besideImportantPane: 0.6 };

/**
 * Whether the operator has chosen a tab, or the pane has the evidence of a problem whose cause the header cannot name.
 * A dialog needs the rows itself.
 */
export const isPaneImportant = (state: AppState): boolean => {
  const { ui, cluster } = state;
  const needsEvidence = cluster.headline.causeLabel !== 'cause' && hasNewsOfProblem(state);
  return (ui.dialog ?? ui.palette) === undefined && (topFrame(ui).tab !== undefined || needsEvidence);
};

/** The height of the pane with its bar, in a view of `rows` whose list needs `listRows`; 0 if there is no room. */
export const paneRowsOf = (rows: number, listRows: number, isImportant: boolean): number => {
  const maxListHeight = isImportant
    ? Math.floor(rows * LIST_SHARE.besideImportantPane)
    : Math.max(LIST_FIRST_ROWS, Math.ceil(rows * LIST_SHARE.usual));
  const paneRows = rows - Math.max(LIST_MIN_ROWS, Math.min(listRows, maxListHeight));
  return paneRows >= PANE_MIN_ROWS && rows < Infinity ? paneRows : 0;
};

/** From this height on, the pane of the units view takes `UNITS_PANE_SHARE` of the rows. */
const UNITS_PANE_FROM_ROWS = 12;
const UNITS_PANE_SHARE = 0.3;

/** The height of the pane below the units, with its bar; 0 if there is no room, or the height is unlimited. */
export const unitsPaneRowsOf = (rows: number): number =>
  rows >= UNITS_PANE_FROM_ROWS && rows < Infinity ? Math.floor(rows * UNITS_PANE_SHARE) : 0;

/** On one host the units are the first screen, which must show a new line that goes on, even without a problem. */
const hasRepeatingNews = (state: AppState): boolean =>
  isOneHost(state) && newsOf(state).some(({ event }) => isRepeatingLine(event));

/** Whether the pane below the units has the list of what is new, which gives way to the log of a selected unit. */
export const showsNewsBelowUnits = (state: AppState): boolean =>
  topFrame(state.ui).anchor === undefined &&
  state.ui.filter.text === '' &&
  (hasNewsOfProblem(state) || hasRepeatingNews(state));
