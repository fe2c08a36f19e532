/** Turns a journal record into a sanitised log line of a watched unit. An invalid record gives no line. Pure. */

import { isAboutRequest, levelOf } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import { type JournalRecord, numberOf, parseRecord } from '../../logs/journal-record.ts';
import { INFO, type LogEntry, TEXT_CHARS } from '../../logs/log-types.ts';
import { exceptionIn } from '../../logs/records.ts';
import type { LogLine } from '../../model/observation.ts';
import { sanitiseForViewing, sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import { type UnitSet, userUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';

/** The fields that are requested; journalctl always adds cursor, times and boot id. */
export const JOURNAL_FIELDS = [
  'MESSAGE',
  'PRIORITY',
  '_PID',
  '_UID',
  '_SYSTEMD_UNIT',
  '_SYSTEMD_USER_UNIT',
  '_SYSTEMD_INVOCATION_ID',
  'UNIT',
  'USER_UNIT',
  'INVOCATION_ID',
  'USER_INVOCATION_ID',
  'OBJECT_SYSTEMD_UNIT',
  'COREDUMP_UNIT',
  'JOB_ID',
  'JOB_RESULT',
  'CONTAINER_NAME',
] as const;

export type JournalEntry = LogEntry & {
  /** Unique identifier of the entry; empty when it had none. */
  readonly cursor: string;
  /** Set when systemd reports with this entry how a job of the unit ended. */
  readonly job?: { readonly id: number; readonly result: string };
};

/** The maximum length of a line's text in the log view. */
export const VIEW_CHARS = 2000;
const ID_CHARS = 64;
const CURSOR_CHARS = 256;
/** Colour codes are removed, because a placeholder would split the words that the operator searches for. */
const COLOUR = /\x1b\[[0-9;]*[mK]/gu;
/** journalctl writes null for a field of more than 4096 bytes. */
const TOO_LONG = '(a line too long to be sent)';
const UNIT_FIELD = /"(_SYSTEMD_|OBJECT_SYSTEMD_|COREDUMP_)?(USER_)?UNIT":"((?:[^"\\]|\\.){1,255})"/gu;

type Fields = JournalRecord['fields'];

const isByte = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= 255;

/**
 * The text of a field. journalctl writes a string, an array of bytes if it is not UTF-8, null if it is too long, or an
 * array of these if the field occurs several times.
 */
const textOf = (value: unknown): string | undefined => {
  if (typeof value === 'string') return value;
  if (value === null) return TOO_LONG;
  if (!Array.isArray(value)) return undefined;
  const parts: readonly unknown[] = value;
  if (parts.length > 0 && parts.every(isByte)) return new TextDecoder().decode(Uint8Array.from(parts));
  // journalctl nests arrays only this deep.
  const texts = parts.map((part) => (Array.isArray(part) && !part.every(isByte) ? undefined : textOf(part)));
  return texts.some((part) => part === undefined) ? undefined : texts.join(' ');
};

/** A short field that must be a single string. */
const shortString = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' && value.length <= ID_CHARS * 4 ? value : undefined;

const isFromSystemd = (fields: Fields): boolean =>
  fields._PID === '1' || fields._SYSTEMD_UNIT === 'init.scope';

/**
 * Determines which unit an entry belongs to, who wrote it, and the field with its invocation id. Fields with a leading
 * underscore are set by journald and cannot be forged. Other fields count only if systemd wrote them or, for core dumps
 * and the messages of helpers about a unit, if root did. The first candidate that names one of the `units` wins.
 */
const ownerOf = (fields: Fields, units: UnitSet) => {
  const asUserUnit = (name: unknown) => typeof name === 'string' && userUnit(name);
  const isFromRoot = fields._UID === '0';
  // journalctl returns the user units of the ssh account only.
  const isFromUserManager = fields._SYSTEMD_USER_UNIT === 'init.scope';
  // Only a search accepts lines without a unit. A self-chosen name gets parentheses, so it cannot pass for the kernel.
  const writer =
    fields._TRANSPORT === 'kernel' ? 'kernel' : `(${shortString(fields.SYSLOG_IDENTIFIER) ?? '?'})`;
  const candidates: readonly { unit: unknown; from: LogLine['from']; invocation?: unknown }[] = [
    { unit: isFromSystemd(fields) && fields.UNIT, from: 'systemd', invocation: fields.INVOCATION_ID },
    isFromUserManager
      ? { unit: asUserUnit(fields.USER_UNIT), from: 'systemd', invocation: fields.USER_INVOCATION_ID }
      : {
          unit: asUserUnit(fields._SYSTEMD_USER_UNIT),
          from: 'unit',
          invocation: fields._SYSTEMD_INVOCATION_ID,
        },
    { unit: fields._SYSTEMD_UNIT, from: 'unit', invocation: fields._SYSTEMD_INVOCATION_ID },
    { unit: isFromRoot && fields.OBJECT_SYSTEMD_UNIT, from: 'systemd' },
    { unit: isFromRoot && fields.COREDUMP_UNIT, from: 'systemd' },
    { unit: writer, from: 'unit' },
  ];
  for (const { unit, from, invocation } of candidates)
    if (typeof unit === 'string' && units.has(unit))
      return { unit, from, invocation: shortString(invocation) };
  return undefined;
};

/** A query string, or the client's address with which HAProxy begins a line. */
const MAY_NAME_CLIENT = /\?[\w.%-]{1,40}=|^[\da-f.:]{7,45}:\d{1,5} \[/u;

const MAX_JOB_ID = 0xffff_ffff;

const endedJobOf = (fields: Fields): JournalEntry['job'] => {
  const id = numberOf(fields.JOB_ID, MAX_JOB_ID);
  const result = shortString(fields.JOB_RESULT);
  if (!isFromSystemd(fields) || id === undefined || result === undefined) return undefined;
  return { id, result: sanitiseLine(result, ID_CHARS) };
};

/**
 * Converts a record to a sanitised entry. Undefined if the record belongs to none of these units, or has no text. The
 * text is cut to `textChars`. The value `VIEW_CHARS` selects the log view, which keeps stack traces and client details.
 */
export const entryOf = (
  record: JournalRecord,
  units: UnitSet,
  textChars = TEXT_CHARS,
): JournalEntry | undefined => {
  const { fields, atMs, ...time } = record;
  const isForLogView = textChars === VIEW_CHARS;
  const owner = ownerOf(fields, units);
  const fullText = (owner && textOf(fields.MESSAGE)?.replace(COLOUR, '')) ?? '';
  // An entry may hold a whole stack trace, whose exception the cut would remove.
  const text = isForLogView
    ? sanitiseForViewing(fullText, textChars)
    : sanitiseMessage(exceptionIn(fullText) || fullText, textChars);
  if (!owner || !text) return undefined;
  const { unit, from } = owner;
  const invocation = owner.invocation && sanitiseLine(owner.invocation, ID_CHARS);
  const cursor = fields.__CURSOR;
  const job = from === 'systemd' ? endedJobOf(fields) : undefined;
  // podman and Docker give every line on stderr the priority of an error.
  const priority = (fields.CONTAINER_NAME ? levelOf(text) : numberOf(fields.PRIORITY, 7)) ?? INFO;
  const monotonicTime = from === 'systemd' &&
    time.monotonicUs && { monotonicMs: Math.floor(time.monotonicUs / 1000) };
  const line = { unit, atMs, priority, text, from, ...(invocation && { invocation }), ...monotonicTime };
  // Client details are removed from all lines that may be recorded. The lines of the log view never are.
  const hidesClient = !isForLogView && (isAboutRequest(text) || MAY_NAME_CLIENT.test(text));
  return {
    ...time,
    line: hidesClient ? redactLogLine(line) : line,
    cursor: typeof cursor === 'string' && cursor.length <= CURSOR_CHARS ? cursor : '',
    ...(job && { job }),
  };
};

export const entriesOf = (records: readonly JournalRecord[], units: UnitSet, textChars?: number) =>
  records.flatMap((record) => entryOf(record, units, textChars) ?? []);

/** Converts records, which are newest first, to the lines of these units, oldest first. */
export const logLinesOf = (records: readonly JournalRecord[], units: readonly UnitName[]): LogLine[] =>
  entriesOf(records.toReversed(), new Set(units)).map(({ line }) => line);

/** Applies `entryOf` to one line of `journalctl -o json`. */
export const parseJournalLine = (line: string, units: UnitSet, textChars?: number) => {
  const record = parseRecord(line);
  return record && entryOf(record, units, textChars);
};

/**
 * Finds the unit of a line without parsing the JSON, so that a flood of lines can be dropped cheaply. Quotes inside a
 * JSON string are escaped, so a message cannot imitate a field.
 */
export const unitOfRawLine = (text: string, units: UnitSet): UnitName | undefined => {
  let firstMatch: UnitName | undefined;
  for (const [, prefix, userPrefix, name = ''] of text.matchAll(UNIT_FIELD)) {
    // JSON escapes the backslash: `foo\x2dbar.service` appears with two.
    const unescapedName = name.replaceAll('\\\\', '\\');
    const unit = userPrefix === undefined ? unescapedName : userUnit(unescapedName);
    if (!units.has(unit)) continue;
    // Only this field cannot be forged. It has precedence so that a flood from one unit cannot displace lines of
    // another.
    if (prefix === '_SYSTEMD_') return unit;
    firstMatch ??= unit;
  }
  return firstMatch;
};
