/** Sums up each scheduled job over its nodes, for the tree, the pane and `status`. Pure. */

import { worst } from '../diagnose/health/rollup.ts';
import { type JobState, jobsOf } from '../diagnose/signals/jobs.ts';
import type { Cluster, Verdict } from '../model/cluster.ts';
import type { JobRun } from '../model/job-schema.ts';
import { oncePerCluster } from '../model/lookup.ts';
import { formatAge } from '../model/text/durations.ts';
import type { ServiceName } from '../model/topology.ts';

export const JOBS_HEADING_ID = 'jobs:all';

export type JobSummary = {
  /** The id of the job's row, unless it has that of its `service`. */
  readonly id: string;
  readonly name: string;
  readonly service: ServiceName | undefined;
  readonly verdict: Verdict;
  /** One for each node that has the job. */
  readonly copies: readonly JobState[];
  /** The copy that the row describes: the worst, or else the one that has last run. */
  readonly shown: JobState;
  /** The job is one of the distribution's, and has no problem. */
  readonly isFolded: boolean;
};

const lastWorkMs = ({ runs }: JobState): number =>
  runs.find(({ outcome }) => outcome !== 'skipped')?.atMs ?? 0;

const summaryOf = (key: string, copies: readonly JobState[]): JobSummary | [] => {
  const verdict = worst(copies.map((copy) => copy.verdict));
  const [shown] = copies
    .filter((copy) => copy.verdict === verdict)
    .toSorted((a, b) => lastWorkMs(b) - lastWorkMs(a));
  if (shown === undefined) return [];
  const service = copies.find(({ instance }) => instance)?.instance?.service;
  const isFolded = copies.every(({ isSystem, problem }) => isSystem && problem === undefined);
  return { id: `job:${key}`, name: service ?? shown.name, service, verdict, copies, shown, isFolded };
};

/** All jobs in the order of their names. */
export const jobSummariesOf = oncePerCluster((cluster: Cluster): readonly JobSummary[] =>
  [...jobsOf(cluster)]
    .flatMap(([key, copies]) => summaryOf(key, copies))
    .toSorted((a, b) => a.name.localeCompare(b.name)),
);

export const jobWithId = (cluster: Cluster, id: string | undefined): JobSummary | undefined =>
  id?.startsWith('job:') ? jobSummariesOf(cluster).find((job) => job.id === id) : undefined;

/** "ok", "ran", "failed", "overdue" and so on. Only a run with a known exit status is "ok". */
export const jobWord = ({ verdict, problem, runs: [last] }: JobState): string => {
  if (problem !== undefined) return problem.kind;
  if (verdict !== 'ok') return verdict;
  // A failure that is no problem is usually the false test with which a line of a crontab begins.
  return last?.outcome === 'failed' ? 'ran' : (last?.outcome ?? 'idle');
};

/** The reason for a problem, or the condition that has skipped the last run; usually empty. */
export const jobReason = ({ problem, runs: [last] }: JobState): string =>
  problem?.why ?? (last?.condition === undefined ? '' : `${last.condition} is not met`);

export const lastSuccessOf = ({ runs }: JobState): JobRun | undefined =>
  runs.find(({ outcome }) => outcome === 'ok');

/** Seconds would change with every frame. */
const agoText = (run: JobRun | undefined, nowMs: number): string | undefined =>
  run && `${nowMs - run.atMs < 60_000 ? '<1 min' : formatAge(nowMs - run.atMs)} ago`;

/** The texts of a job's columns. A dash stands for a time that the log does not have. */
export const jobCells = (job: JobState, nowMs: number) => ({
  schedule: job.schedule || 'not known',
  lastRun: agoText(job.runs[0], nowMs) ?? '-',
  lastSuccess: agoText(lastSuccessOf(job), nowMs) ?? '-',
});

/** The row as one line, for the filter, the clipboard and a screen reader. */
export const jobText = ({ name, shown }: JobSummary, nowMs: number): string => {
  const { schedule, lastRun, lastSuccess } = jobCells(shown, nowMs);
  const state = [`${name}@${shown.node}`, jobWord(shown), jobReason(shown)].filter(Boolean).join(' ');
  return `${state}, ${shown.cron ? 'cron' : 'timer'} job, ${schedule}, last run ${lastRun}, last success ${lastSuccess}`;
};
