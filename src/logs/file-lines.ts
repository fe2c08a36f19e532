/** Turns the lines of a log file into entries like those of the journal, and removes what identifies a client. Pure. */

import type { LogLine } from '../model/observation.ts';
import { sanitiseForViewing, sanitiseLine, sanitiseMessage } from '../model/text/sanitise.ts';
import type { UnitName } from '../model/topology.ts';
import { levelOf } from './error-line.ts';
import { INFO, type LogEntry, TEXT_CHARS } from './log-types.ts';

/** `writtenMs`: the last write, on the node's wall clock. `zone`: the node's offset from UTC, such as `+0100`. */
export type LineOrigin = Readonly<{ path: string; unit: UnitName; writtenMs: number; zone: string }>;

/** Captures a date (ISO 8601, PHP and access logs, or syslog and Apache), the time, its fraction, year and zone. */
const TIME =
  /\[?(\d{4}[-/]\d\d[-/]\d\d|\d\d?[-/ ][A-Z][a-z]{2}[-/ ]\d{4}|(?:[A-Z][a-z]{2} ){1,2} ?\d\d?)[T :](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?(?: (\d{4})(?:(?=\])| :))?(?: ?(Z|UTC|[+-]\d\d:?\d\d)\b| [A-Z]{2,3}T\b)?\]?/u;
const EPOCH = /(?:^|"(?:time|ts|timestamp)": ?)(1\d{9})\.?(\d{3})?/u;
/** The offsets of all time zones are multiples of this. */
const QUARTER_HOUR_MS = 900_000;
const ZONE_TOLERANCE_MS = 2000;
const MAX_MESSAGE_CHARS = 2000;

/** The time in a line, ms; NaN if it has none. */
const timeIn = (text: string, { writtenMs, zone }: LineOrigin): number => {
  const [, date, time, fraction = 0, year, lineZone = zone] = TIME.exec(text.slice(0, 200)) ?? [];
  const [, seconds, ms = 0] = EPOCH.exec(text) ?? [];
  if (date === undefined) return Number(seconds) * 1000 + Number(ms);
  const day = /\d{4}/u.test(date) ? date : `${date} ${year ?? new Date(writtenMs).getUTCFullYear()}`;
  return Date.parse(`${day} ${time} ${lineZone}`) + Math.floor(Number(`0.${fraction}`) * 1000);
};

type EntryOptions = {
  /** The last line is the last one of the file. */
  readonly isEnd?: boolean;
  /** The lines are only viewed, so less of them is masked. */
  readonly isForViewer?: boolean;
};

/** The entries of these lines, oldest first. */
export const fileEntries = (
  file: LineOrigin,
  texts: readonly string[],
  { isEnd = true, isForViewer = false }: EntryOptions = {},
): LogEntry[] => {
  const sanitise = isForViewer ? sanitiseForViewing : sanitiseMessage;
  const times = texts.map((text) => timeIn(text, file));
  const lastDatedIndex = times.findLastIndex(Number.isFinite);
  // A program may log in another zone than the node's without saying so. The time of the last write reveals that.
  const offsetMs = file.writtenMs - (times[lastDatedIndex] ?? 0);
  const zoneMs = Math.round(offsetMs / QUARTER_HOUR_MS) * QUARTER_HOUR_MS;
  const shiftMs = isEnd && Math.abs(offsetMs - zoneMs) < ZONE_TOLERANCE_MS ? zoneMs : 0;
  let datedMs = times.find(Number.isFinite) ?? 0;
  return texts.flatMap((raw, index): LogEntry | [] => {
    // An undated line gets the time of the line before it, or that of the last write if no dated line follows.
    datedMs = times[index] || datedMs;
    const atMs = Math.floor(Math.min(file.writtenMs, index > lastDatedIndex ? Infinity : datedMs + shiftMs));
    const withoutColours = raw.replace(/\x1b\[[0-9;]*[mK]/gu, '');
    // The views show the time in a column of its own.
    const text = sanitise(
      withoutColours.search(TIME) === 0 ? withoutColours.replace(TIME, '') : withoutColours,
      MAX_MESSAGE_CHARS,
    );
    const line = { unit: file.unit, atMs, priority: levelOf(text) ?? INFO, text, file: file.path };
    const isBinary = /[\x00-\x06\x0e-\x1a]/u.test(raw);
    return text === '' || isBinary ? [] : { atUs: atMs * 1000, line: { ...line, from: 'unit' } };
  });
};

const QUERY = /(?<=\/[^\s"?]{0,200}\?|"(?:query|query_string|args)": ?")[^\s"]+/gu;
/** A database logs the statement that has failed, with the data of a user in its literals. */
const STATEMENT = /\b(?:STATEMENT|DETAIL|QUERY): {2}|\b(?:statement|execute \S{1,64}): /u;
const LITERAL = /'[^']{0,2000}'|(?<==)\([^)]{0,2000}\)/gu;
/** An IP address, with the word before it if that says whether it is the address of a client or of a server. */
const ADDRESS =
  /(?:(^|(?:client|remote|rhost|\brip|forwarded|"ip)[\w-]{0,9}\W{1,4})|(\b(?:to|at|on|upstream|server)\W{1,4}(?:\w{1,9}:\/\/)?)|)(?<![\w.]|\w\/)((?:\d{1,3}\.){3}\d{1,3}|[23f][\da-f]{3}(?::[\da-f]{0,4}){2,7})/giu;
const PRIVATE = /^(?:0|10|127|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.|^f/iu;

/** Shortens the line, and masks query strings, SQL literals and client addresses. Server and private addresses stay. */
export const redactLogLine = (line: LogLine): LogLine => {
  const maskAddress = (match: string, client?: string, server?: string, address = ''): string =>
    client === undefined && (server || PRIVATE.test(address)) ? match : `${client ?? ''}<address>`;
  return {
    ...line,
    text: sanitiseLine(
      line.text
        .replace(QUERY, '***')
        .replace(LITERAL, (literal) => (STATEMENT.test(line.text) ? '***' : literal))
        .replace(ADDRESS, maskAddress),
      TEXT_CHARS,
    ),
  };
};

/** A quoted value, which a cut line leaves open, or the command of a cron job. */
const VALUE = /(?<!\p{L})'[^']{0,2000}'?|"[^"]{0,2000}"?|<[^>]{1,2000}>?|(?<=\bCMD )\(.{0,2000}/gu;
/** A word, a host name such as `node03` or a small number, with its punctuation. */
const PLAIN_WORD =
  /^[([]?(?:[\p{L}_'-]{1,32}(?:\d{1,2}|\(s\))?|\d{1,4}(?:\.\d{1,3})?%?|\*{3})[)\].,:;!?]{0,3}$/u;
const SETTING_NAME = /^[\w.-]{1,32}=/u;

/**
 * Reduces the message of an ordinary line to its plain words and small numbers. All else may identify a person or be a
 * secret, and is masked.
 */
export const withoutValues = (text: string): string =>
  text
    .replace(VALUE, '***')
    .replace(/\S+/gu, (word) => (PLAIN_WORD.test(word) ? word : `${SETTING_NAME.exec(word) ?? ''}***`));

/** The path without the date or number of a rotation, which is the same for all generations of a log. */
export const unrotatedPath = (path: string): string =>
  path.replace(/[._-]?\d{4}-?\d\d-?\d\d[\d_]*|(?:\.\d{1,3})?(?:\.(?:[gx]z|bz2|zst))?$/gu, '');
