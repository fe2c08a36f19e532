/** Reads the error of a timer job's failed run, where the logs of failing units do not cover that run. */

import { bestErrorMessage } from '../../logs/deciding-line.ts';
import { recordsOf } from '../../logs/records.ts';
import type { JobFacts } from '../../model/job-schema.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { logLinesOf } from '../journal/journal-line.ts';
import { queryJournal } from '../journal/journal-query.ts';

const LAST_LINES = 20;
const MAX_JOBS = 8;

/** The error of each run that has been read, by its invocation id; undefined if its log has none. */
export type RunErrors = Map<string, string | undefined>;

const failedRunOf = ({ runs }: JobFacts) =>
  runs.find(({ outcome }) => outcome !== 'running' && outcome !== 'skipped');

/** Adds its error to the last run of each job, if that has failed in an earlier boot, or its unit is not watched. */
export const withRunErrors = async (
  { shell, snapshot, units }: CollectorRun,
  jobs: readonly JobFacts[],
  errors: RunErrors,
): Promise<readonly JobFacts[]> => {
  const failures = jobs.flatMap((job) => {
    const { invocation, boot, outcome } = failedRunOf(job) ?? {};
    const { unit = '' } = job.timer ?? {};
    const isCovered = boot === snapshot?.bootId?.replaceAll('-', '') && units.includes(unit);
    return outcome !== 'failed' || invocation === undefined || isCovered || job.isPackaged
      ? []
      : { unit, invocation };
  });
  for (const known of errors.keys())
    if (failures.every(({ invocation }) => invocation !== known)) errors.delete(known);
  const unread = failures.slice(0, MAX_JOBS).filter(({ invocation }) => !errors.has(invocation));
  await Promise.all(
    unread.map(async ({ unit, invocation }) => {
      const records = await queryJournal(shell, {
        invocations: [invocation],
        lines: LAST_LINES,
        isShared: true,
      });
      const lines = logLinesOf(records ?? [], [unit]).filter(({ from }) => from === 'unit');
      if (records !== undefined) errors.set(invocation, bestErrorMessage(recordsOf(lines)));
    }),
  );
  return jobs.map((job) => ({
    ...job,
    runs: job.runs.map((run) => {
      const error = errors.get(run.invocation ?? '');
      return error === undefined ? run : { ...run, error };
    }),
  }));
};
