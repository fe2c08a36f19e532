/** Names what is measured of a host, and gives its present value and its curve as text. */
import { minuteOf, sampleOf } from '../diagnose/facts/host-samples.ts';
import type { Theme } from '../hooks/screen/theme.ts';
import type { HostHistory, HostSample } from '../model/host.ts';
import type { NodeName } from '../model/inventory.ts';
import { freshHost } from '../state/figures.ts';
import type { AppState } from '../state/state.ts';
import { hourCurve } from './sparkline.ts';

type Measure = {
  readonly key: Exclude<keyof HostSample, 'minute'>;
  readonly title: string;
  /** For a narrow column. */
  readonly short: string;
  readonly text: (value: number) => string;
  /** The scale never ends below this. */
  readonly top: number;
};

const percent = (value: number): string => `${value} %`;
export const MEASURES: readonly Measure[] = [
  { key: 'load', title: 'load', short: 'load', text: (value) => value.toFixed(2), top: 1 },
  { key: 'memory', title: 'memory used', short: 'memory', text: percent, top: 100 },
  { key: 'disk', title: 'disk used', short: 'disk', text: percent, top: 100 },
];

type HostNow = Partial<Record<Measure['key'], string>>;

/** What the host needs at present, in words; empty if it has not answered lately. */
export const hostNow = (state: AppState, node: NodeName): HostNow => {
  const host = freshHost(state, node)?.now;
  if (host === undefined) return {};
  const sample = sampleOf(host);
  return Object.fromEntries(
    MEASURES.flatMap(({ key, text }) => {
      const value = sample[key];
      return value === undefined ? [] : [[key, text(value)]];
    }),
  );
};

type Drawn = { readonly curve: string; readonly highest: string };

/** Undefined if nothing is known of the whole hour. */
export const drawHour = (
  { hour }: HostHistory,
  { key, text, top }: Measure,
  columns: number,
  nowMs: number,
  theme: Theme,
): Drawn | undefined => {
  const values = hour.flatMap((sample) => sample[key] ?? []);
  if (values.length === 0) return undefined;
  const highest = Math.max(...values);
  // The present minute has no sample before its first answer.
  const minute = Math.max(hour.at(-1)?.minute ?? 0, minuteOf(nowMs) - 1);
  const scale = { minute, top: Math.max(top, highest) };
  return { curve: hourCurve(hour, key, columns, scale, theme), highest: text(highest) };
};
