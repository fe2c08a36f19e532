/** Formats durations, times and dates for display. */
import { LAST_MS, type TimeZone, wallMs } from './time-zone.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** How long ago or how long: `0 s`, `42 s`, `3 min`, `5 h`, `12 d`. Negative counts as 0. */
export const formatAge = (ms: number): string => {
  const value = Math.max(0, ms);
  if (value < MINUTE) return `${Math.floor(value / SECOND)} s`;
  if (value < HOUR) return `${Math.floor(value / MINUTE)} min`;
  if (value < 2 * DAY) return `${Math.floor(value / HOUR)} h`;
  return `${Math.floor(value / DAY)} d`;
};

/** The age rounded as `formatAge` shows it, so that two ages that read the same are equal. */
export const displayedAgeMs = (ms: number): number => {
  const value = Math.max(0, ms);
  const unit = value < MINUTE ? SECOND : value < HOUR ? MINUTE : value < 2 * DAY ? HOUR : DAY;
  return Math.floor(value / unit) * unit;
};

/** An elapsed time: `0:07`, `12:30`, `1:02:03`. Negative counts as 0. */
export const formatElapsed = (ms: number): string => {
  const total = Math.floor(Math.max(0, ms) / SECOND);
  const seconds = String(total % 60).padStart(2, '0');
  const minutes = Math.floor(total / 60) % 60;
  const hours = Math.floor(total / 3600);
  return hours > 0 ? `${hours}:${String(minutes).padStart(2, '0')}:${seconds}` : `${minutes}:${seconds}`;
};

/** How long something took, to the nearest second: `0:14`. */
export const formatTook = (ms: number): string => formatElapsed(Math.round(ms / SECOND) * SECOND);

/** An elapsed time with the expected one, if known: `0:07 of about 0:15`, and beyond it `0:40 (expected 0:15)`. */
export const formatProgress = (elapsedMs: number, expectedMs = 0): string => {
  const elapsed = formatElapsed(elapsedMs);
  const expected = formatTook(expectedMs);
  if (expectedMs === 0) return elapsed;
  return elapsedMs < expectedMs + SECOND
    ? `${elapsed} of about ${expected}`
    : `${elapsed} (expected ${expected})`;
};

/** A latency: `<1 ms`, `4 ms`, `812 ms`, `1.4 s`. */
export const formatLatency = (ms: number): string => {
  if (ms < 0.5) return '<1 ms';
  if (ms < 999.5) return `${Math.round(ms)} ms`;
  return `${(ms / 1000).toFixed(1)} s`;
};

/** The latency rounded as `formatLatency` shows it. */
export const displayedLatencyMs = (ms: number): number =>
  ms < 999.5 ? Math.round(ms) : Number((ms / 1000).toFixed(1)) * 1000;

/** A configured duration, shown exactly: `100 ms`, `1.5 s`, `10 s`. */
export const formatSpan = (ms: number): string =>
  ms < 1000 ? `${ms} ms` : `${Number((ms / 1000).toFixed(3))} s`;

/** A damaged recording may contain any time, and must still be displayed. */
const isoTime = (atMs: number): string => new Date(Math.max(-LAST_MS, Math.min(LAST_MS, atMs))).toISOString();

/** Time of day: `14:02:31`. */
export const formatClock = (atMs: number, zone: TimeZone): string =>
  isoTime(wallMs(atMs, zone)).slice(11, 19);

/** `2026-11-23 14:02:31` */
export const formatDateTime = (atMs: number, zone: TimeZone): string =>
  isoTime(wallMs(atMs, zone)).slice(0, 19).replace('T', ' ');

/** `UTC`, `UTC+5:30`; `offsetMinutes`: minutes east. */
export const formatZone = (offsetMinutes: number): string => {
  if (offsetMinutes === 0) return 'UTC';
  const minutes = Math.abs(offsetMinutes);
  const rest = minutes % 60 === 0 ? '' : `:${String(minutes % 60).padStart(2, '0')}`;
  return `UTC${offsetMinutes < 0 ? '-' : '+'}${Math.floor(minutes / 60)}${rest}`;
};

/** `2026-11-23`, in UTC. */
export const formatDate = (atMs: number): string => isoTime(atMs).slice(0, 10);

/** "14:02:31", or "20 Nov 14:02:31" if that is not the day of `nowMs`. */
export const formatTimeOfDay = (atMs: number, nowMs: number, zone: TimeZone): string => {
  const dayOf = (ms: number): string => new Date(wallMs(ms, zone)).toUTCString().slice(5, 16);
  const clock = formatClock(atMs, zone);
  return dayOf(atMs) === dayOf(nowMs) ? clock : `${dayOf(atMs).slice(0, 6)} ${clock}`;
};
