/** Keeps the few runs of a job that its row needs. Pure. */

import type { JobRun } from '../../model/job-schema.ts';

const RECENT_RUNS = 3;

/**
 * Adds a reading to the known runs; all lists are newest first. A reading covers the time from `sinceMs` on. The result
 * has the latest runs, the last success and the last failure.
 */
export const withNewRuns = (
  known: readonly JobRun[] = [],
  read: readonly JobRun[] = [],
  sinceMs = 0,
): readonly JobRun[] => {
  const runs = [...read, ...known.filter(({ atMs }) => atMs < sinceMs)];
  const isLatestOfItsKind = (run: JobRun): boolean =>
    runs.find(({ outcome }) => outcome === run.outcome) === run;
  return runs.filter((run, index) => index < RECENT_RUNS || isLatestOfItsKind(run));
};
