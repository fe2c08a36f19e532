/** Renders the lines below the view: the lower rule, or a status text in its place, and the footer. */
import type { Command } from '../store/events.ts';
import type { AppState } from '../store/state.ts';
import { configLine } from './config-lines.ts';
import { keyHint } from './empty.ts';
import { footerLine } from './footer.ts';
import type { Frame } from './layout.ts';
import { jobLines } from './old-job.ts';
import { clipLine, type Line, lineWidth, type Segment, spacer, span } from './paint.ts';
import type { Theme } from './theme.ts';

/** Keys that a new user needs, each with a long and a short text. */
const HINT: readonly (readonly [Command, string, string])[] = [
  ['help', ' shows all keys', ' help'],
  ['palette', ' finds anything by name', ' palette'],
  ['open', ' opens a row', ' opens a row'],
];

const joined = (parts: readonly Line[], between: Segment): Line =>
  parts.filter((part) => part.length > 0).flatMap((part, index) => (index === 0 ? part : [between, ...part]));

/** The hint for new users, extended by a rule in a full frame. Empty if the configuration removed the keys. */
const hintLine = (state: AppState, { columns, kind }: Frame, theme: Theme): Line => {
  if (!state.ui.hint) return [];
  const say = (how: 1 | 2): readonly Line[] =>
    HINT.map(([command, ...words]) => keyHint(state, command, words[how - 1] ?? '', theme, 'plain'));
  const long = joined(say(1), span(', '));
  const short = joined(say(2), spacer(2));
  if (long.length === 0) return [];
  if (kind !== 'full') return [spacer(1), ...short];
  const rule = (count: number): Segment => span(theme.symbols.rule.repeat(Math.max(0, count)), 'faint');
  const greeting: Line = [rule(1), spacer(1), span('To begin: ', 'strong'), ...long, spacer(1)];
  const line = lineWidth(greeting) < columns ? greeting : [rule(1), spacer(1), ...short, spacer(1)];
  return [...line, rule(columns - lineWidth(line))];
};

/** While the past is shown: how it is now, and the key that leads there. Part of a rule in a full frame. */
const presentLine = (state: AppState, { columns, kind }: Frame, theme: Theme): readonly Line[] => {
  const { now } = state;
  if (now === undefined) return [];
  const rule = (count: number): Segment => span(theme.symbols.rule.repeat(Math.max(0, count)), 'faint');
  const isFull = kind === 'full';
  const way = keyHint(state, 'now', ' returns', theme);
  const right: Line = [spacer(1), ...way, spacer(1), ...(isFull ? [rule(1)] : [])];
  const left: Line = [
    ...(isFull ? [rule(1)] : []),
    spacer(1),
    span('now ', 'faint'),
    span(theme.glyph(now.verdict), now.verdict),
    spacer(1),
    span(now.sentence, now.verdict === 'ok' ? 'plain' : 'strong'),
    spacer(1),
  ];
  const space = columns - lineWidth(right);
  const shown = clipLine(left, space);
  const rest = space - lineWidth(shown);
  return [[...shown, isFull ? rule(rest) : spacer(rest), ...right]];
};

/**
 * Reports on actions and on the configuration. If there is nothing to report, shows the hint for new users until the
 * first key, then the lower rule; a compact frame has neither here.
 */
export const bottomLines = (state: AppState, frame: Frame, theme: Theme): readonly Line[] => {
  const { columns } = frame;
  const isFull = frame.kind === 'full';
  const lines = [
    ...configLine(state, columns, theme),
    ...jobLines(state, columns, isFull, theme),
    ...presentLine(state, frame, theme),
  ];
  if (lines.length > 0) return lines;
  if (!isFull) return [];
  const hint = hintLine(state, frame, theme);
  return hint.length > 0 ? [hint] : [[span(theme.symbols.rule.repeat(columns), 'faint')]];
};

/** The keys. In a compact frame, the hint for new users takes this line until the first key. */
export const lastLine = (state: AppState, frame: Frame, theme: Theme): Line => {
  const isFree = frame.kind === 'compact' && state.ui.notice === undefined;
  const hint = isFree ? hintLine(state, frame, theme) : [];
  return hint.length > 0 ? hint : footerLine(state, frame.columns, theme);
};
