/** Sums up actions and rollouts alike, lists them with the rows that each takes, and chooses the visible ones. */
import { operationName, operationText, progressText } from '../../act/plan/rollout-text.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Job } from '../../model/action.ts';
import { actionName } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { Operation } from '../../model/rollout.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { jobEntries, openEntries, type QueueRow, queueRowsOf } from '../../state/jobs.ts';
import { entryRowId, selectedRow } from '../../state/rows.ts';
import { type AppState, type Entry, type ResourceId, topFrame } from '../../state/state.ts';
import { jobTone, jobVerdict, operationTone, operationVerdict } from '../verdict-words.ts';

type JobSummary = {
  readonly verdict: Verdict;
  readonly name: string;
  /** "0:24 of about 0:30", or the count of a rollout's steps. Empty while an action waits, and after its end. */
  readonly progress: string;
  /** What it does now, or how it ended. */
  readonly words: string;
  /** Of the words. */
  readonly tone: Tone;
  readonly startedAtMs: number;
  readonly endedAtMs: number | undefined;
  readonly isEnded: boolean;
};

const jobProgress = ({ outcome, phase, startedAtMs, plan }: Job, nowMs: number): string => {
  if (outcome !== undefined || phase === 'waiting') return '';
  const about = plan.expectedMs === 0 ? '' : ` of about ${formatElapsed(plan.expectedMs)}`;
  return `${formatElapsed(nowMs - startedAtMs)}${about}`;
};

const summarizeJob = (job: Job, nowMs: number): JobSummary => ({
  verdict: jobVerdict(job),
  name: actionName(job.plan),
  progress: jobProgress(job, nowMs),
  words: job.words,
  tone: jobTone(job),
  startedAtMs: job.startedAtMs,
  endedAtMs: job.endedAtMs,
  isEnded: job.outcome !== undefined,
});

const summarizeRollout = (operation: Operation): JobSummary => ({
  verdict: operationVerdict(operation),
  name: operationName(operation.plan),
  // The words of one that is done say how many.
  progress: operation.state === 'done' ? '' : progressText(operation),
  words: operationText(operation),
  tone: operationTone(operation),
  startedAtMs: operation.startedAtMs,
  endedAtMs: operation.endedAtMs,
  isEnded: operation.endedAtMs !== undefined,
});

export const summarize = (entry: Entry, nowMs: number): JobSummary =>
  entry.kind === 'job' ? summarizeJob(entry.job, nowMs) : summarizeRollout(entry.operation);

/** False if no action runs and every outcome is acknowledged, and in the jobs view, which has all of it. */
export const hasJobStatus = (state: AppState): boolean =>
  openEntries(state).length > 0 && topFrame(state.ui).view !== 'jobs';

export type JobItem = { readonly id: ResourceId; readonly height: number } & (
  | { readonly kind: 'entry'; readonly entry: Entry; readonly unfolded: Operation | undefined }
  | { readonly kind: 'queued'; readonly queued: QueueRow; readonly hasHeading: boolean }
);

/** A blank row and a title. */
export const HEADING_ROWS = 2;

/** Below this width, an outcome has a row of its own. */
const ONE_ROW_FROM_COLUMNS = 110;

export const rowsPerAction = (columns: number): 1 | 2 => (columns >= ONE_ROW_FROM_COLUMNS ? 1 : 2);

/** A rollout shows its steps while it runs or is selected. */
const unfoldedRollout = (state: AppState, entry: Entry): Operation | undefined =>
  entry.kind !== 'job' &&
  (entry.operation.endedAtMs === undefined || entryRowId(entry) === selectedRow(state))
    ? entry.operation
    : undefined;

/** The actions and rollouts of this console, then the jobs that systemd has queued on the nodes. */
export const jobItems = (state: AppState, columns: number): readonly JobItem[] => [
  ...jobEntries(state).map((entry): JobItem => {
    const unfolded = unfoldedRollout(state, entry);
    const height = rowsPerAction(columns) + (unfolded?.steps.length ?? 0);
    return { kind: 'entry', id: entryRowId(entry), entry, unfolded, height };
  }),
  ...queueRowsOf(state).map((queued, index): JobItem => {
    const hasHeading = index === 0;
    return { kind: 'queued', id: queued.id, queued, hasHeading, height: hasHeading ? HEADING_ROWS + 1 : 1 };
  }),
];

export const totalHeight = (items: readonly JobItem[]): number =>
  items.reduce((sum, { height }) => sum + height, 0);

/** The items that fill `rows`, from as near the top as leaves the selected one whole. The last one may not fit. */
export const visibleItems = (
  items: readonly JobItem[],
  selected: ResourceId | undefined,
  rows: number,
): readonly JobItem[] => {
  let end =
    Math.max(
      0,
      items.findIndex(({ id }) => id === selected),
    ) + 1;
  let start = end - 1;
  while (start > 0 && totalHeight(items.slice(start - 1, end)) <= rows) start -= 1;
  while (end < items.length && totalHeight(items.slice(start, end)) < rows) end += 1;
  return items.slice(start, end);
};

/** The brief text is enough for a step of a rollout; the full one may also report a change of leader. */
export const stepSummary = (job: Job | undefined): string => {
  if (job === undefined) return 'begins';
  return job.phase === 'running' ? 'command running' : (job.brief ?? job.words);
};
