/**
 * Finds the errors that a timer's job has logged in runs that systemd takes for a success, as when a pipe hides an exit
 * status. The journal is read once after each such run, and is judged like the output file of a cron job.
 */

import { redactLogLine } from '../../logs/file-lines.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { messageOf } from '../../logs/message.ts';
import type { JobFacts, JobRun } from '../../model/job-schema.ts';
import type { LogLine } from '../../model/observation.ts';
import type { NodeShell } from '../collect/shell.ts';
import { newestOfEach, queryJournal } from '../journal/journal-query.ts';
import type { RunErrors } from './failed-runs.ts';
import { errorOfRun } from './run-error.ts';

const MAX_LINES = 200;
const MAX_JOBS = 20;

const successesOf = ({ runs }: JobFacts): readonly string[] =>
  runs.flatMap(({ outcome, invocation }) => (outcome === 'ok' && invocation) || []);

/** `previous` is the error of the run before. It still counts when the lines no longer reach back to a good run. */
const errorOfInvocation = (lines: readonly LogLine[], invocation: string, previous: string | undefined) => {
  const isOfRun = (line: LogLine): boolean => line.invocation === invocation;
  const own = lines.filter(isOfRun);
  if (own[0] === undefined) return undefined;
  const untilEnd = lines.slice(0, lines.findLastIndex(isOfRun) + 1);
  const messages = own.map((line) => messageOf(redactLogLine(line).text));
  return (
    errorOfRun(untilEnd, { startMs: own[0].atMs, isOk: true }) ??
    messages.find((text) => previous !== undefined && templateOf(text) === templateOf(previous))
  );
};

const readErrors = async (shell: NodeShell, jobs: readonly JobFacts[], errors: RunErrors): Promise<void> => {
  const entries = await newestOfEach(
    (units) => queryJournal(shell, { units, lines: MAX_LINES, isShared: true }),
    jobs.flatMap(({ timer }) => timer?.unit ?? []),
    MAX_LINES,
  );
  if (entries === undefined) return;
  for (const job of jobs) {
    const lines = entries.flatMap(({ line }) =>
      line.unit === job.timer?.unit && line.from === 'unit' ? line : [],
    );
    let previous: string | undefined;
    for (const invocation of successesOf(job).toReversed()) {
      if (!errors.has(invocation)) errors.set(invocation, errorOfInvocation(lines, invocation, previous));
      previous = errors.get(invocation);
    }
  }
};

/** Turns each successful run that has logged an error into one that merely `ran`, with that error. */
export const withHiddenErrors = async (
  shell: NodeShell,
  jobs: readonly JobFacts[],
  errors: RunErrors,
): Promise<readonly JobFacts[]> => {
  const ownJobs = jobs.filter(({ isPackaged }) => !isPackaged).slice(0, MAX_JOBS);
  for (const old of new Set(errors.keys()).difference(new Set(ownJobs.flatMap(successesOf))))
    errors.delete(old);
  const due = ownJobs.filter((job) => successesOf(job).some((invocation) => !errors.has(invocation)));
  if (due.length > 0) await readErrors(shell, due, errors);
  const judged = (run: JobRun): JobRun => {
    const error = run.outcome === 'ok' ? errors.get(run.invocation ?? '') : undefined;
    return error === undefined ? run : { ...run, outcome: 'ran', error };
  };
  return jobs.map((job) => ({ ...job, runs: job.runs.map(judged) }));
};
