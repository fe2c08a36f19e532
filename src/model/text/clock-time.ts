/** Reads durations and times of day, as people write them. */
import { offsetAt, type TimeZone, wallMs } from './time-zone.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: MINUTE_MS,
  min: MINUTE_MS,
  h: 60 * MINUTE_MS,
  d: DAY_MS,
  w: 7 * DAY_MS,
};

/** How a duration is written, in files and on the command line: `500ms`, `1.5s`, `1h30m`, `7d`. */
export const DURATION = /^(?:\d+(?:\.\d+)?\s*(?:ms|s|min|m|h|d|w))+$/u;

/** A duration in ms; undefined for any other text. */
export const parseDuration = (text: string): number | undefined => {
  if (!DURATION.test(text)) return undefined;
  const parts = [...text.matchAll(/([\d.]+)\s*([a-z]+)/guy)];
  return Math.round(
    parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_MS[unit] ?? 0), 0),
  );
};

/** "3:10", "03:10" or "03:10:30" as ms since midnight; undefined for any other text. */
export const parseClock = (text: string): number | undefined => {
  const [, hours, minutes, seconds = '0'] = /^(\d{1,2}):(\d\d)(?::(\d\d))?$/u.exec(text) ?? [];
  const h = Number(hours);
  const m = Number(minutes);
  const s = Number(seconds);
  return h < 24 && m < 60 && s < 60 ? (h * 60 + m) * MINUTE_MS + s * 1000 : undefined;
};

type Span = { readonly fromMs: number; readonly toMs: number };

/** The last occurrence of a time of day (ms since midnight) within the span; undefined if there is none. */
export const lastTimeOfDay = (
  timeOfDayMs: number,
  { fromMs, toMs }: Span,
  zone: TimeZone,
): number | undefined => {
  const todayMs = Math.floor(wallMs(toMs, zone) / DAY_MS) * DAY_MS + timeOfDayMs;
  // On a daylight saving change, a time of day occurs twice, or not at all.
  const offsets = [toMs, toMs - DAY_MS].map((atMs) => offsetAt(atMs, zone) * MINUTE_MS);
  const occurrences = [todayMs, todayMs - DAY_MS]
    .flatMap((localMs) => offsets.map((ms) => localMs - ms).filter((atMs) => wallMs(atMs, zone) === localMs))
    .filter((atMs) => atMs >= fromMs && atMs <= toMs);
  return occurrences.length === 0 ? undefined : Math.max(...occurrences);
};
