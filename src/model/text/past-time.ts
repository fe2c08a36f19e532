/** Reads a moment on the command line, in the notations of systemd.time(7), or as a duration before now. */

import { parseClock } from './clock-time.ts';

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
  /^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]{0,6} )?(?<day>(?:\d\d)?\d\d-\d\d?-\d\d?|yesterday|today|tomorrow)?[T ]?(?:(?<clock>\d\d?:\d\d(?::\d\d)?)(?<fraction>\.\d{1,9})?)? ?(?<zone>Z|UTC|[+-]\d\d(?::?\d\d)?)?$/iu;

type Day = readonly [year: number, month: number, date: number];

/** Converts between moments and days: in local time, or at an offset such as +01:00. */
const calendarOf = (zone: string | undefined) => {
  const [, sign = '+', hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/u.exec(zone ?? '') ?? [];
  const offsetMs = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return {
    dayOf: (atMs: number, laterDays: number): Day => {
      const date = new Date(atMs + offsetMs);
      return zone === undefined
        ? [date.getFullYear(), date.getMonth(), date.getDate() + laterDays]
        : [date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate() + laterDays];
    },
    momentOf: (day: Day, ofDayMs: number): number =>
      zone === undefined
        ? new Date(...day, 0, 0, 0, ofDayMs).getTime()
        : Date.UTC(...day) + ofDayMs - offsetMs,
  };
};

/** Undefined for a day that does not exist, such as the 31st of June. */
const parseDay = (text: string): Day | undefined => {
  const [year = 0, month = 0, date = 0] = text.split('-').map(Number);
  const day = [year < 100 ? 2000 + year : year, month - 1, date] as const;
  return new Date(Date.UTC(...day)).getUTCMonth() === month - 1 ? day : undefined;
};

const parseAbsolute = (text: string): PastTime | undefined => {
  const { day: dayText, clock, fraction = 0, zone } = MOMENT.exec(text)?.groups ?? {};
  const clockMs = clock === undefined ? 0 : parseClock(clock);
  if (clockMs === undefined || (dayText ?? clock) === undefined) return undefined;
  const ofDayMs = clockMs + Math.floor(Number(fraction) * 1000);
  const { dayOf, momentOf } = calendarOf(zone);
  const near = (atMs: number, laterDays: number): number => momentOf(dayOf(atMs, laterDays), ofDayMs);
  if (dayText === undefined)
    return (nowMs, afterMs = -Infinity) =>
      near(nowMs, near(nowMs, 0) > nowMs && near(nowMs, -1) >= afterMs ? -1 : 0);
  const nameIndex = DAY_NAMES.indexOf(dayText.toLowerCase());
  if (nameIndex >= 0) return (nowMs) => near(nowMs, nameIndex - 1);
  const day = parseDay(dayText);
  return day && (() => momentOf(day, ofDayMs));
};

/** Parses `2h`, `-2h`, `2 hours ago`, `today`, `09:41`, `2026-11-23 09:41 UTC` or `@SECONDS`; undefined for other text. */
export const parsePastTime = (text: string): PastTime | undefined =>
  parseRelative(text) ?? parseAbsolute(text);
