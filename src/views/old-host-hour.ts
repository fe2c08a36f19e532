/** Shows how hosts did in the last hour: a curve, the present value and the highest one of each thing that is measured. */
import { minuteOf, sampleOf } from '../core/facts/host-samples.ts';
import type { HostReadings, HostSample } from '../core/model/host.ts';
import type { NodeName } from '../core/model/inventory.ts';
import { type AppState, shown } from '../store/state.ts';
import { labelledLine, section, valueColumns } from './old-detail/page.ts';
import { field, type Line, spacer, span } from './paint.ts';
import { hourColumns, hourCurve } from './sparkline.ts';
import { width } from './text.ts';
import type { Theme } from './theme.ts';

/** An older answer says nothing about the present. */
export const FRESH_MS = 60_000;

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
const MEASURES: readonly Measure[] = [
  { key: 'load', title: 'load', short: 'load', text: (value) => value.toFixed(2), top: 1 },
  { key: 'memory', title: 'memory used', short: 'memory', text: percent, top: 100 },
  { key: 'disk', title: 'disk used', short: 'disk', text: percent, top: 100 },
];

export type HostNow = Partial<Record<Measure['key'], string>>;

/** What the host needs at present, in words; empty if it has not answered lately. */
export const hostNow = (state: AppState, node: NodeName): HostNow => {
  const { facts, nowMs } = shown(state);
  const host = facts.hosts.get(node)?.now;
  if (host === undefined || nowMs - host.atMs > FRESH_MS) return {};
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
const draw = (
  { hour }: HostReadings,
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

const VALUE_COLUMNS = 6;
/** Fits ", highest 12.34". */
const HIGHEST_COLUMNS = 15;

/** A section of a node's page, with a line for each curve. */
export const hourSection = (
  state: AppState,
  node: NodeName,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const { facts, nowMs } = shown(state);
  const readings = facts.hosts.get(node);
  if (readings === undefined) return [];
  const now = hostNow(state, node);
  const space = hourColumns(valueColumns(columns) - VALUE_COLUMNS - HIGHEST_COLUMNS);
  const lines = MEASURES.flatMap((measure): Line[] => {
    const drawn = draw(readings, measure, Math.max(1, space), nowMs, theme);
    if (drawn === undefined) return [];
    const value = now[measure.key] ?? theme.symbols.none;
    return [
      labelledLine(measure.title, [
        span(space === 0 ? '' : drawn.curve, 'faint'),
        field(value, VALUE_COLUMNS, 'plain', 'right'),
        span(`, highest ${drawn.highest}`, 'faint'),
      ]),
    ];
  });
  return lines.length === 0 ? [] : [...section('Last hour'), ...lines];
};

const GAP = 2;
const NAME_MAX = 18;

/** A table with a line for each node. */
export const hourTable = (
  state: AppState,
  nodes: readonly NodeName[],
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const { facts, nowMs } = shown(state);
  const name = Math.min(NAME_MAX, Math.max('LAST HOUR'.length, ...nodes.map(width)));
  const cell = Math.floor((columns - 1 - name) / MEASURES.length) - GAP;
  const curve = hourColumns(cell - 2 * VALUE_COLUMNS);
  if (curve === 0) return [];
  const heading: Line = [
    spacer(1),
    field('LAST HOUR', name, 'column'),
    ...MEASURES.flatMap(
      ({ title, short }): Line => [
        spacer(GAP),
        field((title.length <= curve ? title : short).toUpperCase(), curve, 'column'),
        field('NOW', VALUE_COLUMNS, 'column', 'right'),
        field('MAX', VALUE_COLUMNS, 'column', 'right'),
      ],
    ),
  ];
  const lines = nodes.map((node): Line => {
    const readings = facts.hosts.get(node);
    const now = hostNow(state, node);
    return [
      spacer(1),
      field(node, name),
      ...MEASURES.flatMap((measure): Line => {
        const drawn = readings && draw(readings, measure, curve, nowMs, theme);
        return [
          spacer(GAP),
          field(drawn?.curve ?? '', curve, 'faint'),
          field(now[measure.key] ?? theme.symbols.none, VALUE_COLUMNS, 'plain', 'right'),
          field(drawn?.highest ?? theme.symbols.none, VALUE_COLUMNS, 'faint', 'right'),
        ];
      }),
    ];
  });
  return [heading, ...lines];
};
