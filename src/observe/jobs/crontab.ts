/** Parses the lines of crontabs, and computes when a job was due. See crontab(5). Texts are not sanitised. Pure. */

import { posix } from 'node:path';
import { Cron } from 'croner';
import { tryRead } from '../../lib/try-read.ts';
import type { Lines } from '../collect/parts.ts';
import { crontabOf } from './cron-log.ts';

export type CrontabEntry = {
  /** The path of a system crontab, or `crontabOf` an account. */
  readonly source: string;
  readonly schedule: string;
  readonly user: string;
  /** Without the text for its standard input. */
  readonly command: string;
  /** The log cannot show whether it was started on time, as cronie does not log it, or shifts its times. */
  readonly isUntimed: boolean;
};

const FIELD = String.raw`[\w*,/~-]{1,200}`;
/** cronie does not log the job of a line that begins with `-`. */
const ENTRY = new RegExp(String.raw`^\s*(-?)(@[a-z]{1,10}|(?:${FIELD}\s+){4}${FIELD})\s+(.+)$`, 'u');
const SHIFTS_TIMES = /^\s*(?:CRON_TZ|RANDOM_DELAY)\b/u;
const LINE_CHARS = 2000;

/** Parses one crontab. The lines of a system crontab name the user; that of an account is parsed with its `owner`. */
export const parseCrontab = (source: string, lines: Lines, owner?: string): readonly CrontabEntry[] => {
  const isShifted = lines.some((line) => SHIFTS_TIMES.test(line));
  return lines.flatMap((line): CrontabEntry | [] => {
    const [, dash, schedule, rest = ''] = ENTRY.exec(line.slice(0, LINE_CHARS)) ?? [];
    const [, user = owner, text = rest] = (owner === undefined && /^(\S+)\s+(\S.*)$/su.exec(rest)) || [];
    if (schedule === undefined || user === undefined) return [];
    // The first unescaped % ends the command. `-n` tells cronie to mail only failures.
    const [command = ''] = text.replace(/^-n\s+/u, '').split(/(?<!\\)%/u, 1);
    return {
      source,
      schedule: schedule.replace(/\s+/gu, ' '),
      user,
      command: command.replaceAll('\\%', '%').trim(),
      isUntimed: isShifted || dash === '-',
    };
  });
};

/** The account whose crontab this file is; undefined for a system crontab. Only root can read such a file. */
const ownerOf = (path: string): string | undefined =>
  /^\/var\/spool\/cron\/(?:crontabs\/)?(.+)$/u.exec(path)?.[1];

/** Parses lines of the form `PATH:LINE`. */
export const parseCrontabs = (lines: Lines): readonly CrontabEntry[] => {
  const byPath = Map.groupBy(lines, (line) => line.slice(0, Math.max(0, line.indexOf(':'))));
  return [...byPath].flatMap(([path, group]) => {
    const owner = ownerOf(path);
    const texts = group.map((line) => line.slice(path.length + 1));
    return path.startsWith('/') ? parseCrontab(owner ? crontabOf(owner) : path, texts, owner) : [];
  });
};

const FIELD_LIMITS = [
  ['minute', 59],
  ['hour', 23],
  ['day-of-month', 31],
  ['month', 12],
  ['day-of-week', 7],
] as const;

/** The complaint of every cron about a number that is too large, such as "bad hour"; usually undefined. */
export const rangeErrorOf = (schedule: string): string | undefined => {
  const fields = schedule.split(' ');
  const [name] =
    FIELD_LIMITS.find(([, max], index) =>
      fields[index]?.match(/(?<![/\d])\d+/gu)?.some((number) => Number(number) > max),
    ) ?? [];
  return name && `bad ${name}`;
};

/**
 * The last two times of the schedule before `beforeMs`, the newest first. The list is empty for `@reboot`, and for a
 * syntax that only some crons have. `zoneMs` is the node's offset from UTC.
 */
export const lastDueTimes = (schedule: string, beforeMs: number, zoneMs: number): readonly number[] => {
  const [, , dayOfMonth = '', , dayOfWeek = ''] = schedule.split(' ');
  // cron requires both kinds of day to match if either begins with a star, and otherwise only one.
  const domAndDow = dayOfMonth.startsWith('*') || dayOfWeek.startsWith('*');
  const dates = tryRead(() =>
    new Cron(schedule, { utcOffset: 0, domAndDow }).previousRuns(2, new Date(beforeMs + zoneMs)),
  );
  return dates.ok ? dates.value.map((date) => date.getTime() - zoneMs) : [];
};

/** A path without variables, except for the home at its beginning. */
const PATH = String.raw`(?:(?:~|\$HOME|\$\{HOME\})(?=[/\s;&]))?[\w./@+-]{0,200}`;
/** A redirection of the standard output or error. */
const REDIRECTION = new RegExp(
  String.raw`(?<![<>\d])([12&]?)>>?\s{0,20}["']?(?=[\w./~$])(${PATH})["']?(?=$|[\s;&|)])(\s{0,20}2>&1)?`,
  'gu',
);
const TEE = new RegExp(String.raw`\|\s{0,20}tee\s{1,20}(?:-a\s{1,20})?(${PATH})\s{0,20}$`, 'u');
const LOG_NAME = /\/logs?\/|\.(?:log|err|out)$/u;
const HOME = /^(?:~|\$HOME|\$\{HOME\})/u;
const LEADING_CD = new RegExp(String.raw`^cd\s{1,20}["']?(${PATH})["']?\s{0,20}(?:&&|;|\|\|)`, 'u');
const ANY_CD = /(?:^|[\s;&|({'"])(?:cd|pushd)\s/u;

/** The absolute form of a path; undefined if it depends on a folder that is not known. */
const resolved = (path: string, folder: string | undefined, home: string | undefined): string | undefined => {
  if (path.startsWith('/')) return path;
  const base = HOME.test(path) ? home : folder;
  return base && posix.join(base, path.replace(HOME, ''));
};

/** The folder in which the command works. cron starts it in the home. */
const folderOf = (command: string, home: string | undefined): string | undefined => {
  if (ANY_CD.test(command.replace(LEADING_CD, ''))) return undefined;
  return resolved(LEADING_CD.exec(command)?.[1] ?? '', home, home);
};

/** The file that takes the messages of a command. The standard output alone may be data, such as a dump. */
export const outputPathOf = (command: string, home?: string): string | undefined => {
  const folder = folderOf(command, home);
  const files = [...command.matchAll(REDIRECTION)].flatMap(([, stream, target = '', andErrors]) => {
    const path = resolved(target, folder, home);
    const hasErrors = stream === '2' || stream === '&' || andErrors !== undefined;
    return path === undefined || /^\/(?:dev|proc)\//u.test(path) ? [] : { path, hasErrors };
  });
  const file =
    files.findLast(({ hasErrors }) => hasErrors) ?? files.findLast(({ path }) => LOG_NAME.test(path));
  const teeTarget = TEE.exec(command)?.[1];
  return file?.path ?? (teeTarget ? resolved(teeTarget, folder, home) : undefined);
};

const GUARD =
  /^(?:test|\[\[?|command -v|which|pgrep|pidof|mountpoint|systemctl (?:-q |--quiet )?is-active)\s[^;]*&&/u;
/** This test only asks whether the program is installed, so it is true whenever the job is meant to run. */
const INSTALLATION_GUARD = /^(?:test|\[) -x \S+(?: \])? &&/u;

/**
 * Whether the command runs only if a test succeeds, as in `[ $(date +%u) = 7 ] && backup`. The crontab of a package
 * stays when the package is removed, so there any test counts.
 */
export const isGuarded = (command: string, isPackaged = false): boolean =>
  GUARD.test(command) && (isPackaged || !INSTALLATION_GUARD.test(command));
