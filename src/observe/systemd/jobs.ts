/** Parses the output of `systemctl list-jobs`, from systemd 239 on. Pure: other text gives no jobs. */
import type { QueuedJob } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';

/** A boot has a few hundred jobs; more than this is not a real queue. */
const JOBS_KEPT = 1000;
const JOB = /^ *(\d{1,10}) +(\S{1,255}\.[a-z]+) +([a-z-]{1,32}) +(waiting|running) *$/u;
const COUNT = /^(\d{1,10}) jobs? listed\.$/u;
const NONE = /^No jobs (?:running|listed)\.$/u;

/**
 * The jobs in systemd's order. Undefined when there is no answer or the number of jobs differs from the count in its
 * last line. If that line is missing (`--no-legend`), the listed jobs are taken as complete.
 */
export const parseJobs = (lines: readonly string[]): readonly QueuedJob[] | undefined => {
  const jobs: QueuedJob[] = [];
  let stated: number | undefined;
  for (const line of lines) {
    const [, id, unit, type, state] = JOB.exec(line) ?? [];
    if (id !== undefined && unit !== undefined && type !== undefined && jobs.length < JOBS_KEPT) {
      const isRunning = state === 'running';
      const name = sanitiseLine(unit, 256);
      jobs.push({ id: Number(id), unit: name, type, state: isRunning ? 'running' : 'waiting' });
    }
    const count = COUNT.exec(line)?.[1];
    if (count !== undefined) stated = Number(count);
    else if (NONE.test(line)) stated = 0;
  }
  if (stated === undefined) return jobs.length > 0 ? jobs : undefined;
  return stated === jobs.length ? jobs : undefined;
};
