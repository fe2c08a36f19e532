/** Draws past values as a strip of marks: higher is more, and a failed poll has a mark of its own. */
import { MINUTES_KEPT } from '../diagnose/facts/host-samples.ts';
import type { Theme } from '../hooks/screen/theme.ts';
import type { Sample } from '../model/cluster.ts';
import type { HostSample } from '../model/host.ts';

/** The scale never ends below this: differences between such short latencies are irrelevant. */
const FLOOR_MS = 20;

const markOf = (value: number, top: number, { symbols: { spark } }: Theme): string =>
  spark[Math.min(spark.length - 1, Math.floor((value / top) * (spark.length - 1)))] ?? '';

/** The last `columns` polls, oldest first, padded on the left so that the newest is always at the right edge. */
export const sparkline = (history: readonly Sample[], columns: number, theme: Theme): string => {
  const recent = history.slice(-Math.max(0, columns));
  const top = Math.max(FLOOR_MS, ...recent.filter((sample) => sample.ok).map((sample) => sample.totalMs));
  const marks = recent.map((sample) =>
    sample.ok ? markOf(sample.totalMs, top, theme) : theme.symbols.sparkFailure,
  );
  return marks.join('').padStart(columns);
};

/** The widest curve in at most `columns` columns: each of its marks stands for the same number of minutes. */
export const hourColumns = (columns: number): number =>
  [60, 30, 20, 15, 12, 10, 6, 5].find((fitting) => fitting <= columns) ?? 0;

type Scale = {
  /** The minute at the right edge. */
  readonly minute: number;
  /** The value of the highest mark. */
  readonly top: number;
};

/**
 * The last hour of one value, with the highest value of the minutes of each mark. Where nothing is known it is blank.
 * The marks begin at full minutes, so that they only move on, and do not change their heights.
 */
export const hourCurve = (
  hour: readonly HostSample[],
  key: Exclude<keyof HostSample, 'minute'>,
  columns: number,
  { minute, top }: Scale,
  theme: Theme,
): string => {
  const each = MINUTES_KEPT / columns;
  const first = Math.floor(minute / each) - columns + 1;
  const highest = new Map<number, number>();
  for (const sample of hour) {
    const value = sample[key];
    const at = Math.floor(sample.minute / each) - first;
    if (value !== undefined) highest.set(at, Math.max(value, highest.get(at) ?? value));
  }
  const marks = Array.from({ length: columns }, (_, at) => {
    const value = highest.get(at);
    return value === undefined ? ' ' : markOf(value, top, theme);
  });
  return marks.join('');
};
