/** Reads a moment on the command line, in the notations of systemd.time(7), or as a duration before now. */

import { parseClock } from './clock-time.ts';
import { type TimeZone, zonedTime } from './time-zone.ts';

/**
 * Maps the current time to the moment, both in ms since the epoch. A time of day is its last occurrence, or that of
 * today if the last one is before `afterMs`.
 */
export type PastTime = (nowMs: number, afterMs?: number) => number;

const DAY_MS = 86_400_000;

/** The names of systemd's units of time, and their lengths. */
const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(?:msec|ms)$/u, 1],
  [/^(?:seconds?|sec|s)$/u, 1000],
  [/^(?:minutes?|min|m)$/u, 60_000],
  [/^(?:hours?|hr|h)$/u, 3_600_000],
  [/^(?:days?|d)$/u, DAY_MS],
  [/^(?:weeks?|w)$/u, 7 * DAY_MS],
  [/^(?:months?|M)$/u, 30.4375 * DAY_MS],
  [/^(?:years?|y)$/u, 365.25 * DAY_MS],
];

/** "1h30m" or "2 days 3 hours", in ms; NaN for any other text. */
const parseSpan = (text: string): number => {
  const parts = [...text.matchAll(/(\d{1,12}(?:\.\d{1,9})?) ?([a-zM]{1,7}) ?/guy)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) return Number.NaN;
  const unitMs = (name = ''): number => UNITS.find(([names]) => names.test(name))?.[1] ?? Number.NaN;
  return Math.round(parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * unitMs(unit), 0));
};

const parseRelative = (text: string): PastTime | undefined => {
  const [, seconds] = /^@(\d{1,11}(?:\.\d{1,9})?)$/u.exec(text) ?? [];
  if (seconds !== undefined) return () => Math.round(Number(seconds) * 1000);
  const spanMs = text === 'now' ? 0 : parseSpan(text.replace(/^[+-]| (?:ago|left)$/u, ''));
  const sign = /^\+| left$/u.test(text) ? 1 : -1;
  return Number.isNaN(spanMs) ? undefined : (nowMs) => Math.max(0, nowMs + sign * spanMs);
};

const DAY_NAMES = ['yesterday', 'today', 'tomorrow'];
/** An optional weekday, day, time of day and zone. */
const MOMENT =
  /^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]{0,6} )?(?<day>(?:\d\d)?\d\d-\d\d?-\d\d?|yesterday|today|tomorrow)?[T ]?(?:(?<clock>\d\d?:\d\d(?::\d\d)?)(?<fraction>\.\d{1,9})?)? ?(?<zone>Z|UTC|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?$/iu;

/** Returns the local time zone at a moment. Temporal's own answer would be UTC for a TZ without a name, such as EST5. */
type LocalZone = (nowMs: number) => TimeZone;

/** Temporal's name for a zone, such as `Europe/Berlin` or `-05:00`. */
const zoneId = (zone: TimeZone): string => {
  if (typeof zone === 'string') return zone.replace(/^Z$/iu, 'UTC');
  const distance = new Temporal.PlainTime().add({ minutes: Math.abs(Math.trunc(zone)) });
  return `${zone < 0 ? '-' : '+'}${distance.toString({ smallestUnit: 'minute' })}`;
};

/** Undefined for a day that does not exist, such as the 31st of June. */
const parseDay = (text: string): Temporal.PlainDate | undefined => {
  const [year = 0, month = 0, date = 0] = text.split('-').map(Number);
  try {
    return new Temporal.PlainDate(year < 100 ? 2000 + year : year, month, date);
  } catch {
    return undefined;
  }
};

const parseAbsolute = (text: string, localZone: LocalZone): PastTime | undefined => {
  const { day: dayText, clock, fraction = 0, zone } = MOMENT.exec(text)?.groups ?? {};
  const clockMs = clock === undefined ? 0 : parseClock(clock);
  if (clockMs === undefined || (dayText ?? clock) === undefined) return undefined;
  const plainTime = new Temporal.PlainTime().add({
    milliseconds: clockMs + Math.floor(Number(fraction) * 1000),
  });
  const zoneAt = (nowMs: number): string => zoneId(zone ?? localZone(nowMs));
  const momentOn = (day: Temporal.PlainDate, nowMs: number): number =>
    day.toZonedDateTime({ plainTime, timeZone: zoneAt(nowMs) }).epochMilliseconds;
  const near = (nowMs: number, days: number): number =>
    momentOn(zonedTime(nowMs, zoneAt(nowMs)).toPlainDate().add({ days }), nowMs);
  if (dayText === undefined)
    return (nowMs, afterMs = -Infinity) =>
      near(nowMs, near(nowMs, 0) > nowMs && near(nowMs, -1) >= afterMs ? -1 : 0);
  const nameIndex = DAY_NAMES.indexOf(dayText.toLowerCase());
  if (nameIndex >= 0) return (nowMs) => near(nowMs, nameIndex - 1);
  const day = parseDay(dayText);
  return day && ((nowMs) => momentOn(day, nowMs));
};

/** Parses `2h`, `-2h`, `2 hours ago`, `today`, `09:41`, `2026-11-23 09:41 UTC` or `@SECONDS`; undefined for other text. */
export const parsePastTime = (text: string, localZone: LocalZone): PastTime | undefined =>
  parseRelative(text) ?? parseAbsolute(text, localZone);
