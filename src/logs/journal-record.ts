/** Parses the output of `journalctl -o json` into records with valid times. All other fields stay untrusted. Pure. */
import { isJsonObject, parseJson } from '../model/json.ts';
import type { EntryTime } from './log-types.ts';

/** One entry of a journal. `atMs` is `atUs` in whole milliseconds. */
export type JournalRecord = EntryTime & {
  readonly atMs: number;
  readonly fields: Readonly<Record<string, unknown>>;
};

/** The end of the year 9999. */
const MAX_US = 253_402_300_799_000_000;

/** The value of a numeric field, which journalctl writes as a string; undefined if it is invalid or above `max`. */
export const numberOf = (value: unknown, max: number): number | undefined =>
  typeof value === 'string' && /^\d{1,18}$/u.test(value) && Number(value) <= max ? Number(value) : undefined;

/** Parses one line. Undefined if the line is no JSON object, or has no time. */
export const parseRecord = (line: string): JournalRecord | undefined => {
  // A login script may have printed text without a line end before the first entry.
  const fields = parseJson(line.slice(Math.max(0, line.indexOf('{"'))));
  if (!isJsonObject(fields)) return undefined;
  const atUs = numberOf(fields.__REALTIME_TIMESTAMP, MAX_US);
  const monotonicUs = numberOf(fields.__MONOTONIC_TIMESTAMP, MAX_US);
  const { _BOOT_ID: id } = fields;
  const boot = typeof id === 'string' && /^[0-9a-f]{32}$/u.test(id) ? id : undefined;
  return atUs === undefined ? undefined : { fields, atUs, atMs: Math.floor(atUs / 1000), monotonicUs, boot };
};

/** Parses a whole output, in its order. Invalid lines are skipped. */
export const parseRecords = (stdout: string): readonly JournalRecord[] =>
  stdout.split('\n').flatMap((line) => (line.includes('{') && parseRecord(line)) || []);
