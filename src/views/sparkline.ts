/** Draws time series with block characters: one-line sparklines of poll latencies, and area charts of any height. */

import type { Size } from '../hooks/screen/layout.ts';
import type { Theme } from '../hooks/screen/theme.ts';
import type { CheckSample } from '../model/cluster-schema.ts';
import type { Figures } from '../state/state.ts';
import type { GRAPHED_FIGURES } from './tree/columns.ts';

/** The scale never ends below this: differences between such short latencies are irrelevant. */
const MIN_SCALE_MS = 20;

/** The last `columns` polls, oldest first, padded on the left so that the newest is always at the right edge. */
export const sparkline = (history: readonly CheckSample[], columns: number, theme: Theme): string => {
  const recentPolls = history.slice(-Math.max(0, columns));
  const top = Math.max(
    MIN_SCALE_MS,
    ...recentPolls.filter((sample) => sample.ok).map((sample) => sample.totalMs),
  );
  const { spark, sparkFailure } = theme.symbols;
  const markOf = (ms: number): string => spark[Math.floor((ms / top) * (spark.length - 1))] ?? '';
  const marks = recentPolls.map(({ ok, totalMs }) => (ok ? markOf(totalMs) : sparkFailure));
  return marks.join('').padStart(columns);
};

export type Series = {
  /** At equal steps of time, oldest first; undefined where nothing is known. */
  readonly values: readonly (number | undefined)[];
  /** The value at the upper edge. The lower edge is 0. */
  readonly top: number;
};

export const peakOf = (values: Series['values']): number | undefined => {
  const knownValues = values.filter((value) => value !== undefined);
  return knownValues.length === 0 ? undefined : Math.max(...knownValues);
};

/** The next of 1, 2, 5, 10, 20 and so on. A scale that ends there is easy to read, and seldom changes. */
const roundedUp = (value: number): number => {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 5].find((factor) => factor * power >= value) ?? 10);
};

/** A scale ends at least this many times above the peak. */
const HEADROOM = 1.2;
const MEMORY_HEADROOM = 1.4;

/** Scales a figure so that an idle service does not look busy, and a steady one does not seem to be at a limit. */
export const serviceSeries = (trend: readonly Figures[], name: (typeof GRAPHED_FIGURES)[number]): Series => {
  const values = trend.map((figures) => figures[name]);
  const peak = peakOf(values) ?? 0;
  const scaleTops = {
    memory: 2 ** Math.ceil(Math.log2(MEMORY_HEADROOM * peak)),
    cpu: roundedUp(Math.max(2, HEADROOM * peak)),
    latency: roundedUp(Math.max(MIN_SCALE_MS, HEADROOM * peak)),
    p95: roundedUp(Math.max(MIN_SCALE_MS, HEADROOM * peak)),
    requests: roundedUp(Math.max(1, HEADROOM * peak)),
    errors: roundedUp(Math.max(0.1, peak)),
  };
  return { values, top: scaleTops[name] };
};

/** Draws a curve as lines of text. Each column shows the peak of its values, or the `axis` mark if it has none. */
export const curve = ({ values, top }: Series, { columns, rows }: Size, theme: Theme, axis = ' '): string => {
  const { area } = theme.symbols;
  const startOf = (column: number): number => Math.floor((column * values.length) / columns);
  // `area` has the symbols from the lowest to a full cell, so each row adds `area.length` levels of height.
  const heights = Array.from({ length: columns }, (_, column) => {
    const value = peakOf(values.slice(startOf(column), Math.max(startOf(column) + 1, startOf(column + 1))));
    return value === undefined ? 0 : Math.max(1, Math.round((value / top) * rows * area.length));
  });
  const symbolAt = (height: number, rowsBelow: number): string => {
    const levelsInRow = Math.min(area.length, height - rowsBelow * area.length);
    const emptySymbol = rowsBelow === 0 ? axis : ' ';
    return area[levelsInRow - 1] ?? emptySymbol;
  };
  const line = (rowsBelow: number): string => heights.map((height) => symbolAt(height, rowsBelow)).join('');
  return Array.from({ length: rows }, (_, row) => line(rows - 1 - row)).join('\n');
};
