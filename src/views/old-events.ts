/** Renders the events view: every change of a verdict, and what operators did, newest first. */

import { isFromJournal } from '../core/journals/model.ts';
import type { ClusterEvent } from '../core/model/cluster.ts';
import { isAct } from '../core/report/act-events.ts';
import { formatAge, formatClock } from '../core/text/durations.ts';
import { eventSubject } from '../store/rows.ts';
import { type AppState, shown } from '../store/state.ts';
import { field, type Line, spacer, span } from './paint.ts';
import type { Viewport } from './renderer.ts';
import type { Theme } from './theme.ts';

type Columns = {
  readonly age: number;
  readonly subject: number;
  /** Width of the change, which is a mark and a word, or two words. */
  readonly change: number;
  readonly inWords: boolean;
};

/** From this width on, both verdicts of a change are words. */
const WORDS_FROM_COLUMNS = 100;
/** Fits "lightningstor@node03". */
const SUBJECT_COLUMNS = 21;

const columnsFor = (viewport: Viewport, theme: Theme): Columns => {
  const change = 1 + theme.symbols.arrow.length + 1 + 1 + 9;
  if (viewport.compact) return { age: 0, subject: 19, change: 0, inWords: false };
  return viewport.columns >= WORDS_FROM_COLUMNS
    ? { age: 7, subject: 26, change: 22, inWords: true }
    : { age: 7, subject: SUBJECT_COLUMNS, change, inWords: false };
};

/** The new verdict, and the old one if it differs. If they are equal, only the reason has changed. */
const changePart = (event: ClusterEvent, columns: Columns, theme: Theme): Line => {
  const { from, to } = event;
  const { arrow } = theme.symbols;
  const isNew = from !== undefined && from !== to;
  const { glyph } = theme;
  if (isAct(event)) {
    const mark = span(theme.symbols.into, 'key');
    return columns.change === 0
      ? [mark, spacer(1)]
      : [mark, spacer(1), field(event.act.verb, columns.change - 2, 'key')];
  }
  if (columns.change === 0) return [span(glyph(to), to), spacer(1)];
  // A journal tells of units, and nobody judged the service then.
  if (isFromJournal(event)) {
    const indent = columns.inWords ? 0 : 1 + arrow.length;
    return [spacer(indent), field(glyph(to), columns.change - indent, to)];
  }
  if (columns.inWords) {
    const words = isNew ? `${from} ${arrow} ${to}` : to;
    return [span(glyph(to), to), spacer(1), field(words, columns.change - 2, to)];
  }
  const before = isNew ? [span(glyph(from), from), span(arrow, 'faint')] : [spacer(1 + arrow.length)];
  return [...before, span(glyph(to), to), spacer(1), field(to, 9, to)];
};

/** What changed after the shown moment of the past has a plus. */
const ageText = (ageMs: number): string => (ageMs < 0 ? `+${formatAge(-ageMs)}` : formatAge(ageMs));

const eventLine = (
  state: AppState,
  event: ClusterEvent,
  columns: Columns,
  isSelected: boolean,
  theme: Theme,
): Line => [
  span(isSelected ? theme.symbols.cursor : ' ', 'key'),
  field(formatClock(event.atMs, state.utcOffsetMinutes), 8, 'faint'),
  field(columns.age > 0 ? ageText(shown(state).nowMs - event.atMs) : '', columns.age, 'faint', 'right'),
  spacer(columns.change === 0 ? 1 : 2),
  ...(columns.change === 0 ? changePart(event, columns, theme) : []),
  field(eventSubject(event), columns.subject - 1, isSelected ? 'cursor' : 'plain'),
  spacer(1),
  ...(columns.change === 0 ? [] : changePart(event, columns, theme)),
  ...(columns.change === 0 && isAct(event) ? [span(event.act.verb, 'key'), spacer(1)] : []),
  span(event.reason, columns.change > 0 ? 'plain' : event.to),
];

/** Leaves out first results: from unknown to healthy is no event worth reporting. */
const isWorthALine = ({ from, to }: ClusterEvent): boolean =>
  from !== undefined && !(from === 'unknown' && (to === 'ok' || to === 'unknown'));

/** The newest events worth reporting, for a space beside another view: without a cursor and without ages. */
export const recentLines = (state: AppState, viewport: Viewport, theme: Theme): readonly Line[] => {
  const columns = { ...columnsFor(viewport, theme), age: 0 };
  return shown(state)
    .events.filter(isWorthALine)
    .slice(0, viewport.rows)
    .map((event) => eventLine(state, event, columns, false, theme));
};
