/**
 * Parses what script.ts prints of cron's log. Debian's cron and cronie both log `(USER) CMD (COMMAND)` at each start.
 * Only Debian's logs an exit status, and only that of a failure, with the option `-L 4`. Times are by the node's clock,
 * and texts are not sanitised. Pure.
 */

import type { JobRun } from '../../model/job-schema.ts';
import { CLD_EXITED, CLD_KILLED, isRunning } from '../../model/unit-state.ts';
import type { Lines } from '../collect/parts.ts';
import { blocksIn, pairsIn } from '../systemd/properties.ts';
import { type LoggedRefusal, newestRefusals, parseRefusal } from './refusal-lines.ts';

export type CronDaemon = {
  readonly unit: string;
  readonly isRunning: boolean;
  /** When it started; 0 if that is not known. */
  readonly startedMs: number;
  readonly logsStarts: boolean;
  readonly logsFailures: boolean;
};

/** The bits of the option `-L` of Debian's cron. */
const LOG_LEVEL = { starts: 1, failures: 4 };

/** Parses the properties of cron's possible units, and the processes of cron; undefined if there is neither. */
export const parseDaemon = (properties: Lines, processes: Lines): CronDaemon | undefined => {
  const units = blocksIn(properties).map((lines) => Object.fromEntries(pairsIn(lines)));
  const unit =
    units.find(({ ActiveState = '' }) => isRunning({ active: ActiveState })) ??
    units.find(({ LoadState }) => LoadState !== undefined && LoadState !== 'not-found');
  if (unit === undefined && processes.length === 0) return undefined;
  const commandLine = processes.find((line) => line.startsWith(`${unit?.MainPID} `)) ?? '';
  const level = Number(/ -[flnNP]{0,4}L ?(\d{1,2})\b/u.exec(commandLine)?.[1] ?? LOG_LEVEL.starts);
  return {
    unit: /^cron(?:d|ie)?\.service$/u.exec(unit?.Id ?? '')?.[0] ?? 'cron.service',
    isRunning: unit ? isRunning({ active: unit.ActiveState ?? '' }) : true,
    startedMs: Date.parse(unit?.InactiveExitTimestamp ?? '') || 0,
    logsStarts: (level & LOG_LEVEL.starts) !== 0,
    logsFailures: (level & LOG_LEVEL.failures) !== 0,
  };
};

const KEY_CHARS = 300;

/** Identifies a job both in a crontab and in the log, where cron escapes tabs and the bytes outside ASCII. */
export const jobKey = (user: string, command: string): string =>
  `${user} ${command.replace(/\\[23][0-7]{2}|\^I|[^!-~]|\\/gu, '').slice(0, KEY_CHARS)}`;

export type LoggedJob = { readonly user: string; readonly command: string; readonly runs: readonly JobRun[] };

/** A complaint about a crontab. `source` is its path, or `crontabOf` an account. */
type LoggedRejection = { readonly source: string; readonly why: string; readonly atMs: number };

export type CronLog = {
  /** By `jobKey`. */
  readonly jobs: ReadonlyMap<string, LoggedJob>;
  /** The most specific complaint about a file comes first. */
  readonly rejections: readonly LoggedRejection[];
  /** The last refusal to start a job, for each account. */
  readonly refusals: readonly LoggedRefusal[];
  /** The log has lines that are not about a run, such as those of a start of the daemon or a changed crontab. */
  readonly hasRemarks?: boolean;
  /** By account: when its crontab was last replaced or deleted. */
  readonly edits: ReadonlyMap<string, number>;
  /** The time of the oldest line that shows that the journal stores cron's ordinary lines. */
  readonly fromMs: number | undefined;
};

export const crontabOf = (account: string): string => `crontab of ${account}`;

/** Converts the names by which cron calls a crontab: a path, an account, or `*system*` with the name of a file. */
const sourceOf = (name: string): string => {
  if (name.startsWith('*system*'))
    return name === '*system*' ? '/etc/crontab' : `/etc/cron.d/${name.slice(8)}`;
  return name.startsWith('/etc/') ? name : crontabOf(name.replace(/^.*[/ ]/u, ''));
};

/** The messages of Debian's cron and of cronie, the most specific first. */
const REJECTIONS = [
  /^Error: (?<why>[^;]{1,60}); while reading (?<name>.+)$/u,
  /^\(CRON\) (?<why>bad [a-z -]{1,20}|missing newline before EOF|too many [a-z ]{1,30}) \((?<name>\S+)\)$/u,
  /^\(\S+\) (?<why>(?:WRONG|BAD|INSECURE|NOT|NUMBER OF) [A-Z >1]{1,30}?)(?: \([^()]+\))? \((?<name>\S+)\)$/u,
  /^\((?<name>\S+)\) ERROR \((?<why>[^,]{1,80}), this crontab file will be ignored\)$/u,
];

type Line = { readonly kind: string; readonly atMs: number; readonly pid: string; readonly text: string };

const LINE = /^([a-z]+) (\d{9,11}\.\d{1,6}) (\d{1,10}) (.*)$/u;
const START = /^\((\S{1,64})\) CMD \((.*?)\)?$/u;
const STATUS = /(?:exit status (\d{1,3})|signal (\d{1,2}))\b/u;

const parseLine = (line: string): Line | [] => {
  const [, kind, seconds, pid = '', text = ''] = LINE.exec(line.slice(0, 2000)) ?? [];
  return kind === undefined ? [] : { kind, atMs: Math.floor(Number(seconds) * 1000), pid, text };
};

const endOf = (text: string): JobRun['end'] => {
  const [, status, signal] = STATUS.exec(text) ?? [];
  if (status !== undefined)
    return { result: 'exit-code', exitCode: Number(status), execMainCode: CLD_EXITED };
  return { result: 'signal', exitCode: Number(signal ?? 0), execMainCode: CLD_KILLED };
};

/** `next` is the line after the start, which is its failure if it has one. */
const runOf = (
  start: Line,
  next: Line | undefined,
  nowMs: number,
  daemon: CronDaemon | undefined,
): JobRun => {
  const { atMs, kind } = start;
  if (next?.kind === 'failure') return { atMs, outcome: 'failed', end: endOf(next.text) };
  // An earlier daemon may have had other options, and its process ids belong to other programs by now.
  if (atMs < (daemon?.startedMs ?? 0)) return { atMs, outcome: 'ran' };
  // A run that began during the reading may be missing from the list of processes.
  if (kind === 'alive' || atMs >= nowMs) return { atMs, outcome: 'running' };
  return { atMs, outcome: daemon?.logsFailures ? 'ok' : 'ran' };
};

export const parseCronLog = (texts: Lines, nowMs: number, daemon: CronDaemon | undefined): CronLog => {
  const lines = texts.flatMap(parseLine);
  const jobs = new Map<string, LoggedJob>();
  for (const [index, line] of lines.entries()) {
    const [, user, command = ''] =
      ((line.kind === 'start' || line.kind === 'alive') && START.exec(line.text)) || [];
    if (user === undefined) continue;
    const key = jobKey(user, command);
    const runs = [...(jobs.get(key)?.runs ?? []), runOf(line, lines[index + 1], nowMs, daemon)];
    jobs.set(key, { user, command: command.trim(), runs });
  }
  const { other = [], refusal = [], edit = [], oldest = [] } = Object.groupBy(lines, ({ kind }) => kind);
  const rejections = REJECTIONS.flatMap((pattern) =>
    other.flatMap(({ text, atMs }): LoggedRejection | [] => {
      const { name, why = '' } = pattern.exec(text)?.groups ?? {};
      return name === undefined
        ? []
        : { source: sourceOf(name), why: why.toLowerCase().replace('eof', 'EOF'), atMs };
    }),
  );
  const refusals = [...refusal, ...other.filter(({ text }) => text.startsWith('('))]
    .flatMap(({ text, atMs }) => parseRefusal(text, atMs))
    .toSorted((a, b) => b.atMs - a.atMs);
  // The lines are newest first, and the last entry for a key wins.
  const edits = edit.toReversed().flatMap(({ text, atMs }) => {
    const account = /\((\S{1,255})\)$/u.exec(text)?.[1];
    return account === undefined ? [] : [[account, atMs] as const];
  });
  return {
    jobs,
    rejections,
    refusals: newestRefusals(refusals),
    edits: new Map(edits),
    hasRemarks: other.length + edit.length + refusals.length > 0,
    fromMs: oldest[0]?.atMs,
  };
};
