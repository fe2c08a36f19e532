/** Sums up an action or a rollout, so that both are shown alike. */

import { operationName, operationText, progressText } from '../../act/plan/rollout-text.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Job } from '../../model/action.ts';
import { actionName } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { Operation } from '../../model/rollout.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { openEntries } from '../../state/jobs.ts';
import { type AppState, type Entry, topFrame } from '../../state/state.ts';
import { jobTone, jobVerdict, operationTone, operationVerdict } from '../verdict-words.ts';

export type JobSummary = {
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
