import type { NextStep } from '../core/next-steps/model.ts';
import { formatElapsed } from '../core/text/durations.ts';
import { nextStepsOf } from '../store/next-steps.ts';
import type { AppState } from '../store/state.ts';
import { keyHint } from './empty.ts';
import { field, type Line, lineWidth, spacer, span, spread } from './paint.ts';
import type { Viewport } from './renderer.ts';
import { width } from './text.ts';
import type { Theme } from './theme.ts';

const WORDS_MAX = 44;
const TIME_COLUMNS = 7;
/** Below this width, a line has no space for the number of instances that the step repairs. */
const CLEARS_FROM_COLUMNS = 48;

const wordsColumns = (steps: readonly NextStep[], columns: number, most: number): number =>
  Math.min(most, Math.max(...steps.map(({ words }) => width(words))), columns);

const timeText = ({ action, expectedMs }: NextStep): string => {
  if (action === undefined) return 'by hand';
  return expectedMs === undefined || expectedMs === 0 ? '' : formatElapsed(expectedMs);
};

/** "fixes 7": the number of instances that the step repairs. */
const clearsText = ({ clears }: NextStep): string => (clears === 0 ? '' : `fixes ${clears}`);

type Columns = { readonly number: number; readonly words: number; readonly clears: number };

const columnsOf = (steps: readonly NextStep[], columns: number, most = WORDS_MAX): Columns => {
  const number = String(steps.length).length;
  const clears =
    columns < CLEARS_FROM_COLUMNS ? 0 : Math.max(6, ...steps.map((step) => clearsText(step).length));
  const rest = columns - 1 - number - 1 - 1 - TIME_COLUMNS - 2 - clears - 1;
  return { number, clears, words: wordsColumns(steps, Math.max(10, rest), most) };
};

const stepParts = (
  step: NextStep,
  index: number,
  columns: Columns,
  tone: 'plain' | 'cursor' = 'plain',
): Line => [
  field(String(index + 1), columns.number, 'faint', 'right'),
  spacer(1),
  field(step.words, columns.words, tone),
  spacer(1),
  field(timeText(step), TIME_COLUMNS, step.action === undefined ? 'faint' : 'plain', 'right'),
  spacer(2),
  field(clearsText(step), columns.clears),
];

/**
 * The first steps, in at most `rows` lines. Steps that are only a last resort are left to the page, which marks them as
 * such.
 */
export const nextLines = (
  state: AppState,
  viewport: Viewport,
  rows: number,
  theme: Theme,
): readonly Line[] => {
  const steps = nextStepsOf(state);
  const visible = steps.filter(({ lastResort }) => !lastResort).slice(0, Math.max(0, rows));
  if (visible.length === 0) return [];
  const label = 'NEXT  ';
  // The other columns and the key at the end take about 45; no reason follows here as on the page.
  const most = Math.max(WORDS_MAX, viewport.columns - 45);
  const columns = columnsOf(visible, viewport.columns - label.length - 1, most);
  return visible.map((step, index) => {
    const lead: Line = [spacer(1), span(index === 0 ? label : ' '.repeat(label.length), 'column')];
    // What to do comes before how long it takes, and before the key to the page, which the line of views names as well.
    const isCut = width(step.words) > columns.words;
    const parts: Line = isCut
      ? [...stepParts(step, index, columns).slice(0, 2), span(step.words)]
      : stepParts(step, index, columns);
    const line = [...lead, ...parts];
    if (index > 0) return line;
    const hints =
      steps.length > visible.length
        ? steps.length === 2
          ? [': both steps ', ': both ']
          : [`: all ${steps.length} steps `, `: all ${steps.length} `]
        : [': details '];
    const ends = hints.map((hint) => keyHint(state, 'next-steps', hint, theme));
    const end = ends.find((one) => lineWidth(line) + lineWidth(one) < viewport.columns);
    const least = isCut ? [] : (ends.at(-1) ?? []);
    return spread(line, end ?? least, viewport.columns);
  });
};
