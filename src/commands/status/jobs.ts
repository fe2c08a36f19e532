/** Formats the scheduled jobs for `plasmatop status`, as a table and as JSON. Pure. */

import type { JobState } from '../../diagnose/signals/jobs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { alignColumns } from '../../model/text/columns.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import {
  type JobSummary,
  jobCells,
  jobReason,
  jobSummariesOf,
  jobWord,
  lastSuccessOf,
} from '../../state/job-summaries.ts';

/** The copies of a job share a row if they have the same state. It shows the times of the one that has last run. */
const rowsOf = ({ name, copies }: JobSummary, nowMs: number): readonly string[][] =>
  [...Map.groupBy(copies, (job) => `${jobWord(job)} ${jobReason(job)}`).values()].flatMap((group) =>
    group
      .toSorted((a, b) => (b.runs[0]?.atMs ?? 0) - (a.runs[0]?.atMs ?? 0))
      .slice(0, 1)
      .map((job) => {
        const { schedule, lastRun, lastSuccess } = jobCells(job, nowMs);
        const nodes = nodeRanges(group.map(({ node }) => node));
        return [name, jobWord(job), schedule, lastRun, lastSuccess, nodes, jobReason(job) || '-'];
      }),
  );

/** An empty line and the table of jobs; nothing if all jobs are the distribution's, and have no problem. */
export const jobTable = (cluster: Cluster): readonly string[] => {
  const jobs = jobSummariesOf(cluster).filter(({ isFolded }) => !isFolded);
  if (jobs.length === 0) return [];
  const headings = ['JOB', 'STATE', 'SCHEDULE', 'LAST RUN', 'LAST SUCCESS', 'NODES', 'REASON'];
  return ['', ...alignColumns([headings, ...jobs.flatMap((job) => rowsOf(job, cluster.atMs))])];
};

const jobJson = (name: string, job: JobState) => {
  const { cron, problem, runs } = job;
  return {
    name,
    ...pick(job, 'node', 'verdict', 'schedule', 'source', 'isSystem'),
    scheduler: cron ? ('cron' as const) : ('timer' as const),
    unit: job.timer?.unit,
    user: cron?.user,
    command: cron?.command,
    outputFile: cron?.output?.path,
    problem: problem && { kind: problem.kind, reason: problem.why },
    lastRun: runs[0] && pick(runs[0], 'atMs', 'outcome'),
    lastSuccessMs: lastSuccessOf(job)?.atMs,
  };
};

/** One entry for each job on each node. */
export const jobsJson = (cluster: Cluster) =>
  jobSummariesOf(cluster).flatMap(({ name, copies }) => copies.map((job) => jobJson(name, job)));
