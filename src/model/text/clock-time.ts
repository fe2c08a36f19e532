/** Reads times of day, and finds them in a span of time. */

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** "3:10", "03:10" or "03:10:30" as ms since midnight; undefined for any other text. */
export const parseClock = (text: string): number | undefined => {
  const [, hours, minutes, seconds = '0'] = /^(\d{1,2}):(\d\d)(?::(\d\d))?$/u.exec(text) ?? [];
  const [h, m, s] = [Number(hours), Number(minutes), Number(seconds)];
  return h < 24 && m < 60 && s < 60 ? (h * 60 + m) * MINUTE_MS + s * 1000 : undefined;
};

type Span = { readonly fromMs: number; readonly toMs: number };

/** When it was last that time of day within the span; undefined if it never was. */
export const lastTimeOfDay = (
  ofDayMs: number,
  { fromMs, toMs }: Span,
  utcOffsetMinutes: number,
): number | undefined => {
  const offsetMs = utcOffsetMinutes * MINUTE_MS;
  const midnightMs = Math.floor((toMs + offsetMs) / DAY_MS) * DAY_MS - offsetMs;
  const todayMs = midnightMs + ofDayMs;
  const atMs = todayMs > toMs ? todayMs - DAY_MS : todayMs;
  return atMs < fromMs ? undefined : atMs;
};
