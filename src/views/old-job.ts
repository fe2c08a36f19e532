/** Reports the newest action at the bottom of the screen: its progress, then its outcome until acknowledged. */
import { actionName } from '../core/actions/action-name.ts';
import { operationName, operationText, progressText } from '../core/actions/rollout-text.ts';
import type { Verdict } from '../core/model/cluster.ts';
import { formatElapsed } from '../core/text/durations.ts';
import { openEntries } from '../store/jobs.ts';
import { type AppState, type Entry, topFrame } from '../store/state.ts';
import { keyHint } from './empty.ts';
import { clipLine, type Line, lineWidth, type Segment, spacer, span } from './paint.ts';
import { wrap } from './text.ts';
import type { Theme, Tone } from './theme.ts';
import { jobTone, jobVerdict, operationTone, operationVerdict } from './verdict-words.ts';

/** What the lines say about an action or a rollout. */
type JobSummary = {
  readonly verdict: Verdict;
  readonly tone: Tone;
  readonly name: string;
  readonly progress: string;
  readonly words: string;
  readonly isEnded: boolean;
};

const elapsed = (startedAtMs: number, expectedMs: number, nowMs: number): string =>
  `  ${formatElapsed(nowMs - startedAtMs)}${expectedMs === 0 ? '' : ` of about ${formatElapsed(expectedMs)}`}`;

const summaryOf = (entry: Entry, nowMs: number): JobSummary => {
  if (entry.kind === 'job') {
    const { job } = entry;
    const isEnded = job.outcome !== undefined;
    return {
      verdict: jobVerdict(job),
      tone: jobTone(job),
      name: actionName(job.plan),
      progress:
        isEnded || job.phase === 'waiting' ? '' : elapsed(job.startedAtMs, job.plan.expectedMs, nowMs),
      // The command itself is not repeated: it was in the confirmed dialog, and is in the jobs view.
      words: job.phase === 'running' ? 'command running' : job.words,
      isEnded,
    };
  }
  const { operation } = entry;
  return {
    verdict: operationVerdict(operation),
    tone: operationTone(operation),
    name: operationName(operation.plan),
    progress: `  ${progressText(operation)}`,
    words: operationText(operation),
    isEnded: operation.endedAtMs !== undefined,
  };
};

const hint = (state: AppState, { isEnded }: JobSummary, others: number, theme: Theme): Line => {
  const isEnd = isEnded && state.ui.stack.length === 1;
  const more = others === 0 ? '' : `+${others} more  `;
  return [
    spacer(1),
    span(more, 'faint'),
    ...(isEnd ? keyHint(state, 'back', ' dismisses  ', theme) : []),
    ...keyHint(state, 'view-jobs', ' jobs', theme),
    spacer(1),
  ];
};

/** Most lines of text here; the jobs view has all of it. A small terminal has fewer lines. */
const WORDS_MAX_LINES = 3;
const WORDS_MAX_LINES_SMALL = 2;

const wordLines = ({ words: all, tone }: JobSummary, columns: number, isRule: boolean): readonly Line[] =>
  wrap(all, columns - 4)
    .slice(0, isRule ? WORDS_MAX_LINES : WORDS_MAX_LINES_SMALL)
    .map((words): Line => [spacer(3), span(words, tone)]);

/**
 * Empty if there is nothing to report, and in the jobs view, which has all of it. `isRule`: the first line is part of a
 * rule, which fills the rest of it. The text gets lines of its own if it does not fit beside the action.
 */
export const jobLines = (
  state: AppState,
  columns: number,
  isRule: boolean,
  theme: Theme,
): readonly Line[] => {
  const [entry, ...others] = openEntries(state);
  if (entry === undefined || topFrame(state.ui).view === 'jobs') return [];
  const job = summaryOf(entry, state.nowMs);
  const { verdict } = job;
  const rule = (count: number): Segment => span(theme.symbols.rule.repeat(Math.max(0, count)), 'faint');
  const what: Line = [
    ...(isRule ? [rule(1)] : []),
    spacer(1),
    span(theme.glyph(verdict), verdict),
    spacer(1),
    span(job.name, 'strong'),
    span(job.progress),
  ];
  const words: Line = [spacer(2), span(job.words, job.tone)];
  const right = isRule ? [...hint(state, job, others.length, theme), rule(1)] : [];
  const space = columns - lineWidth(right);
  const fits = lineWidth(what) + lineWidth(words) <= space;
  const left = clipLine(fits ? [...what, ...words] : what, space);
  const rest = space - lineWidth(left);
  const filled = isRule && rest > 1 ? [spacer(1), rule(rest - 1)] : [spacer(rest)];
  return [[...left, ...filled, ...right], ...(fits ? [] : wordLines(job, columns, isRule))];
};
