/** Joins the entries of a node's crontabs with the runs in cron's log. Times are by the node's clock. Pure. */

import type { CrontabRejection, JobFacts } from '../../model/job-schema.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import type { Lines } from '../collect/parts.ts';
import { redactCronCommand } from './cron-command.ts';
import { type CronDaemon, type CronLog, jobKey, type LoggedJob } from './cron-log.ts';
import { type CrontabEntry, isGuarded, lastDueTimes, outputPathOf, rangeErrorOf } from './crontab.ts';

export type CronReading = {
  readonly daemon: CronDaemon | undefined;
  readonly entries: readonly CrontabEntry[];
  /** By path: the last change of each crontab, and of their folders. */
  readonly changes: ReadonlyMap<string, number>;
  readonly packagedPaths: readonly string[];
  /** By account: the home of root, and that of the account that reads. */
  readonly homes: ReadonlyMap<string, string>;
  readonly log: CronLog;
  /** The `jobKey` of each entry that earlier readings had. */
  readonly formerKeys: readonly string[];
  /** When both the crontabs and the log were last read, and the node's offset from UTC, ms. */
  readonly readMs: number;
  readonly zoneMs: number;
};

const NAME_CHARS = 40;
const TEXT_CHARS = 200;
const MAX_JOBS = 200;

/** Parses lines of the form `SECONDS PATH`. */
export const parseChanges = (lines: Lines): ReadonlyMap<string, number> =>
  new Map(
    lines.flatMap((line) => {
      const [, seconds, path] = /^(\d{1,11}) (\/.*)$/u.exec(line) ?? [];
      return path === undefined ? [] : [[path, Number(seconds) * 1000] as const];
    }),
  );

const latestChange = ({ changes }: CronReading, prefix: string): number =>
  Math.max(0, ...[...changes].flatMap(([path, atMs]) => (path.startsWith(prefix) ? atMs : [])));

/** When a crontab last changed; undefined if it is gone. For that of an account, only its folder may be looked at. */
const changeOf = (reading: CronReading, source: string): number | undefined =>
  source.startsWith('/') ? reading.changes.get(source) : latestChange(reading, '/var/spool/');

/** Debian's cron ignores names with a dot. Such a copy is usually meant to be ignored, unless it has one of these ends. */
const MISNAMED = /^\/etc\/cron\.d\/.*\.(?:sh|cron|crontab|tab|conf|job)$/u;
const hasDot = (source: string): boolean => /^\/etc\/cron\.d\/.*\./u.test(source);

/** The crontabs of RPM packages, whose database is too slow to ask. */
const RPM_CRONTAB = /^\/etc\/cron\.d\/(?:0hourly|dailyjobs|raid-check|sysstat)$/u;
const RUNS_SYSTEM_FOLDER = /\brun-parts .{0,200}\/etc\/cron\.(?:hourly|daily|weekly|monthly|yearly)\b/u;

const isPackaged = ({ source, command }: CrontabEntry, { packagedPaths }: CronReading): boolean =>
  packagedPaths.includes(source) ||
  RPM_CRONTAB.test(source) ||
  (source === '/etc/crontab' && RUNS_SYSTEM_FOLDER.test(command));

/** These commands only prepare the work, or run the program that follows them. */
const PREPARATION = /^(?:cd|test|\[|command|which|sleep|\.|source|export|umask|pgrep|pidof|mountpoint)$/u;
const WRAPPER =
  /^(?:sudo|env|exec|nice|ionice|nohup|timeout|flock|chronic|(?:ba|da|z)?sh|python3?|php|perl|ruby|node)$/u;

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** The name of the program that does the work of a redacted command. */
const programOf = (command: string): string => {
  const programs = command.split(/[;&|]+/u).flatMap((part) => {
    const words = part.split(/[\s{}()'"]+/u).filter((word) => /^[\w./[][\w./+-]*$/u.test(word));
    const [first = '', ...others] = words.map(baseName);
    if (first === '' || PREPARATION.test(first)) return [];
    if (first === 'run-parts') return others.at(-1) ?? first;
    return [first, ...others].find((word) => !WRAPPER.test(word) && !/^\d|\.lock$/u.test(word)) ?? first;
  });
  return programs[0] ?? 'command';
};

/** cron starts a job within seconds, but reads a changed crontab only once a minute, ms. */
const START_DELAY_MS = 90_000;
const MINUTE_MS = 60_000;

/** The last time at which the entry was due, if the log should have its start and does not. */
const missedTimeOf = (entry: CrontabEntry, lastStartMs: number, reading: CronReading): number | undefined => {
  const { daemon, log, readMs, zoneMs } = reading;
  if (entry.isUntimed || !daemon?.isRunning || !daemon.logsStarts || log.fromMs === undefined)
    return undefined;
  const [dueMs, previousDueMs] = lastDueTimes(entry.schedule, readMs - START_DELAY_MS, zoneMs);
  if (dueMs === undefined || previousDueMs === undefined) return undefined;
  const expectedFromMs =
    Math.max(log.fromMs, daemon.startedMs, changeOf(reading, entry.source) ?? readMs) + MINUTE_MS;
  // Any start since the previous time counts, because summer time or a changed time zone shifts the runs.
  return dueMs > expectedFromMs && lastStartMs < previousDueMs + MINUTE_MS ? dueMs : undefined;
};

type FromCrontab = { readonly missedMs?: number | undefined; readonly isPackaged?: boolean };

const jobOf = (
  { user, command: rawCommand, runs }: LoggedJob,
  { homes }: CronReading,
  fromCrontab: FromCrontab = {},
): JobFacts => {
  const { missedMs } = fromCrontab;
  const command = sanitiseMessage(redactCronCommand(rawCommand), TEXT_CHARS);
  const path = outputPathOf(rawCommand, homes.get(user));
  return {
    name: sanitiseLine(programOf(command), NAME_CHARS),
    runs,
    ...(fromCrontab.isPackaged && { isPackaged: true }),
    cron: {
      user: sanitiseLine(user, NAME_CHARS),
      command,
      ...(isGuarded(rawCommand, fromCrontab.isPackaged) && { isGuarded: true }),
      ...(missedMs !== undefined && { missedMs }),
      ...(path !== undefined && { output: { path } }),
    },
  };
};

const jobOfEntry = (entry: CrontabEntry, reading: CronReading): JobFacts | [] => {
  const { source, schedule } = entry;
  const { runs = [] } = reading.log.jobs.get(jobKey(entry.user, entry.command)) ?? {};
  if (hasDot(source) && !MISNAMED.test(source) && !hasRunSinceChange(entry, reading)) return [];
  const missedMs = missedTimeOf(entry, runs[0]?.atMs ?? 0, reading);
  const job = jobOf({ ...entry, runs }, reading, { missedMs, isPackaged: isPackaged(entry, reading) });
  const isAloneInFile = reading.entries.every((other) => other === entry || other.source !== source);
  return {
    ...job,
    ...(source.startsWith('/etc/cron.d/') &&
      isAloneInFile && { name: sanitiseLine(baseName(source), NAME_CHARS) }),
    source: sanitiseLine(source, TEXT_CHARS),
    schedule: sanitiseLine(schedule, TEXT_CHARS),
  };
};

/** Whether the log proves that cron reads this entry, and not merely its copy in another file. */
const hasRunSinceChange = (entry: CrontabEntry, reading: CronReading): boolean => {
  const key = jobKey(entry.user, entry.command);
  const hasCopy = reading.entries.some(
    (other) => !hasDot(other.source) && jobKey(other.user, other.command) === key,
  );
  const lastStartMs = reading.log.jobs.get(key)?.runs[0]?.atMs ?? 0;
  return !hasCopy && lastStartMs > (changeOf(reading, entry.source) ?? 0) + 1000;
};

/** A job has stopped if it has not run for this many of its intervals. A job of workdays rests for three. */
const SILENT_INTERVALS = 4;

const hasStopped = ({ runs }: LoggedJob, { readMs }: CronReading): boolean => {
  const [last, ...earlier] = runs.map(({ atMs }) => atMs);
  const intervals = earlier.slice(0, 2).map((atMs, index) => (runs[index]?.atMs ?? 0) - atMs);
  return (
    last !== undefined && intervals.length > 0 && readMs - last > SILENT_INTERVALS * Math.max(...intervals)
  );
};

/** Whether the folder of the accounts' crontabs is as Debian's package has installed it, together with its parent. */
const isSpoolUnused = ({ changes }: CronReading): boolean =>
  (changes.get('/var/spool/cron/crontabs') ?? Infinity) <= (changes.get('/var/spool/cron') ?? 0) + 1000;

/** Whether the crontab has no job left, or has the name or another version of this job. */
const mayHaveHeld = (path: string, { user, command }: LoggedJob, { entries }: CronReading): boolean => {
  if (path.startsWith('/var/spool/')) return baseName(path) === user;
  const program = programOf(redactCronCommand(command));
  const held = entries.filter(({ source }) => source === path);
  return (
    (held.length === 0 && path.startsWith('/etc/cron.d/')) ||
    baseName(path) === program ||
    held.some((entry) => entry.user === user && programOf(redactCronCommand(entry.command)) === program)
  );
};

/** Whether a job that only the log knows has been removed from its crontab since its last run. */
const isRemoved = (key: string, job: LoggedJob, reading: CronReading): boolean => {
  const lastMs = job.runs[0]?.atMs ?? 0;
  if ((reading.log.edits.get(job.user) ?? 0) > lastMs) return true;
  // A change is dated to the second, so the run must be later by that much.
  const changed = [...reading.changes].flatMap(([path, atMs]) => (atMs + 1000 >= lastMs ? path : []));
  if (changed.length === 0) return false;
  return (
    reading.formerKeys.includes(key) ||
    isSpoolUnused(reading) ||
    hasStopped(job, reading) ||
    changed.some((path) => mayHaveHeld(path, job, reading))
  );
};

/** The jobs in the crontabs, and those that only the log knows. */
export const cronJobsOf = (reading: CronReading): readonly JobFacts[] => {
  const keys = new Set(reading.entries.map(({ user, command }) => jobKey(user, command)));
  // The order tells jobs apart whose masked commands are equal, so it must not depend on the log.
  const logged = [...reading.log.jobs].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const loggedOnly = logged.flatMap(([key, job]) =>
    keys.has(key) || isRemoved(key, job, reading) ? [] : jobOf(job, reading),
  );
  return [
    ...reading.entries.slice(0, MAX_JOBS).flatMap((entry) => jobOfEntry(entry, reading)),
    ...loggedOnly,
  ].slice(0, MAX_JOBS);
};

/** One complaint for each crontab that the running daemon has rejected, and that has not changed since. */
export const rejectionsOf = (reading: CronReading): readonly CrontabRejection[] => {
  const logged = reading.log.rejections.filter(
    ({ source, atMs }) =>
      atMs >= Math.max(reading.daemon?.startedMs ?? 0, changeOf(reading, source) ?? Infinity),
  );
  // cron complains only when it loads a file, which may be longer ago than the journal reaches.
  const evident = reading.entries.flatMap(({ source, schedule }) => {
    const why = hasDot(source) ? undefined : rangeErrorOf(schedule);
    return why === undefined ? [] : { source, why };
  });
  return [...Map.groupBy([...logged, ...evident], ({ source }) => source)].map(([source, [first]]) => ({
    source: sanitiseLine(source, TEXT_CHARS),
    why: sanitiseLine(first?.why ?? '', TEXT_CHARS),
    atMs: changeOf(reading, source) ?? reading.readMs,
  }));
};
