/** Finds the accounts whose jobs cron still refuses to start. Times are by the node's clock. Pure. */

import type { CronRefusal, JobFacts } from '../../model/job-schema.ts';
import type { CronReading } from './cron-jobs.ts';
import type { LoggedRefusal } from './refusal-lines.ts';

/** The jobs of one minute start within this time, ms. */
const SAME_MINUTE_MS = 30_000;
/** If cron logs no starts, a refusal counts only for this long, because no line will show its repair, ms. */
const UNCONFIRMED_MS = 120_000;

const concerns = ({ account, sparesEtc }: LoggedRefusal, { cron, source }: JobFacts): boolean =>
  cron?.user === account && !(sparesEtc && source?.startsWith('/etc/'));

const hasStartedSince = (
  refusal: LoggedRefusal,
  jobs: readonly JobFacts[],
  { log }: CronReading,
): boolean => {
  const { account, atMs, sparesEtc } = refusal;
  // The log also has the runs of jobs that have been removed since.
  const candidates = sparesEtc
    ? jobs.filter((job) => concerns(refusal, job))
    : [...log.jobs.values()].filter(({ user }) => account === undefined || user === account);
  const afterMs = account === undefined ? atMs + SAME_MINUTE_MS : atMs;
  return candidates.some(({ runs }) => (runs[0]?.atMs ?? 0) > afterMs);
};

const stands = (refusal: LoggedRefusal, jobs: readonly JobFacts[], reading: CronReading): boolean => {
  const { account = '', atMs, isAtLoad } = refusal;
  const { daemon, changes, log, readMs } = reading;
  if (hasStartedSince(refusal, jobs, reading)) return false;
  const hasChanged = (prefix: string): boolean =>
    [...changes].some(([path, changedMs]) => path.startsWith(prefix) && changedMs > atMs);
  const own = jobs.filter((job) => concerns(refusal, job));
  if (isAtLoad) {
    // A copy such as `root.bak` is meant to be ignored. cron complains again whenever it loads the folder.
    const isCopy = /[.~]/u.test(account) && own.length === 0;
    return !isCopy && atMs >= (daemon?.startedMs ?? 0) && !hasChanged('/var/spool/');
  }
  if (daemon?.logsStarts === false) return readMs - atMs < UNCONFIRMED_MS;
  if (own.some(({ source }) => source !== undefined)) return true;
  // The refused job may have been removed. If it has not, cron will refuse it again.
  return (log.edits.get(account) ?? 0) <= atMs && (own.length > 0 || !hasChanged('/'));
};

/** The refusals after which no job of the account has started, and the jobs with a mark on those that they concern. */
export const withRefusals = (jobs: readonly JobFacts[], reading: CronReading) => {
  const standing = reading.log.refusals.filter((refusal) => stands(refusal, jobs, reading));
  return {
    refusals: standing.map(({ isAtLoad, sparesEtc, ...refusal }): CronRefusal => refusal),
    jobs: jobs.map(
      (job): JobFacts =>
        job.cron && standing.some((refusal) => concerns(refusal, job))
          ? { ...job, cron: { ...job.cron, isRefused: true } }
          : job,
    ),
  };
};
