/**
 * Keeps the figures of services and nodes for the curves of the last ten minutes, hour and day. Each of these spans is
 * divided into slots, which count from the console's start, and a slot has the peaks of its time. Pure.
 */

import { trafficByService } from '../diagnose/signals/requests.ts';
import type { ServiceName } from '../model/topology.ts';
import { aggregateFigures, hostFigures, instanceFiguresOf, measuredFigures, pathFigures } from './figures.ts';
import { withUi } from './outcome.ts';
import {
  type AppState,
  displayedData,
  type Figures,
  type ResourceId,
  type Sample,
  type Samples,
  type TimedSample,
  type Trends,
} from './state.ts';

/** The sampling interval, which equals the refresh interval of a node's figures. */
export const SAMPLE_MS = 10_000;
/** A healthy cluster redraws its curves only once in this many samples, because movement costs bytes and distracts. */
const SAMPLES_PER_REDRAW = 6;
/** The shortest span grows with its samples, beginning with this many. */
const LEAST_SLOTS = 6;

/** The spans in the order in which their key switches between them. */
export const SPANS = [
  { name: '10 min', slotMs: SAMPLE_MS, slots: 60 },
  { name: 'hour', slotMs: 60_000, slots: 60 },
  { name: 'day', slotMs: 600_000, slots: 144 },
] as const;
export type Span = (typeof SPANS)[number];

export const spanMs = ({ slotMs, slots }: Span): number => slotMs * slots;

/** The key of a path's figures in a sample. */
export const pathTrendId = (service: ServiceName, path: string): ResourceId => `path:${service} ${path}`;

/** Returns the figures of the state's own cluster, even if the screen is paused. */
export const takeSample = (anyState: AppState): Sample => {
  const state = { ...anyState, pausedData: undefined };
  const { cluster } = state;
  const figures = instanceFiguresOf(state);
  const sample = new Map<ResourceId, Figures>();
  for (const [name, { instances }] of cluster.services)
    sample.set(`service:${name}`, aggregateFigures(instances.flatMap((id) => figures.get(id) ?? [])));
  for (const name of cluster.nodes.keys()) sample.set(`node:${name}`, hostFigures(state, name));
  for (const [service, traffic] of trafficByService(cluster)) {
    const pathsOfAllInstances = traffic.flatMap(({ paths = [] }) => paths);
    for (const [path, pathTraffic] of Map.groupBy(pathsOfAllInstances, ({ path }) => path))
      sample.set(pathTrendId(service, path), aggregateFigures(pathTraffic.map(pathFigures)));
  }
  return sample;
};

const peakFigures = (one: Figures, other: Figures): Figures => {
  const peaks: Partial<Record<keyof Figures, number | undefined>> = { ...one };
  for (const [name, value] of Object.entries(other) as [keyof Figures, number | undefined][])
    if (value !== undefined) peaks[name] = Math.max(value, peaks[name] ?? 0);
  return peaks;
};

const peakSample = (one: Sample | undefined, other: Sample): Sample => {
  if (one === undefined) return other;
  const peaks = new Map(one);
  for (const [id, figures] of other) peaks.set(id, peakFigures(one.get(id) ?? {}, figures));
  return peaks;
};

const NO_TRENDS: Trends = { slot: -1, spans: SPANS.map(() => new Map()), drawn: [], measured: new Set() };

const slotAt = ({ facts }: AppState, atMs: number, { slotMs }: Span): number =>
  Math.floor((atMs - facts.startedAtMs) / slotMs);

/** Adds the samples to the slots that they overlap, and drops the slots that have left their span. */
const spansWith = (state: AppState, { spans }: Trends, samples: readonly TimedSample[]): Trends['spans'] =>
  SPANS.map((span, index) => {
    const newest = slotAt(state, state.nowMs, span);
    const oldest = newest - span.slots + 1;
    const slots = new Map([...(spans[index] ?? [])].filter(([slot]) => slot >= oldest && slot <= newest));
    for (const { fromMs, toMs, figures } of samples) {
      const last = Math.min(newest, slotAt(state, Math.max(fromMs, toMs - 1), span));
      for (let slot = Math.max(oldest, slotAt(state, fromMs, span)); slot <= last; slot += 1)
        slots.set(slot, peakSample(slots.get(slot), figures));
    }
    return slots;
  });

/** Lays the slots out up to the present. Only the shortest span leaves out the empty ones at its beginning. */
const drawnOf = (state: AppState, spans: Trends['spans']): Trends['drawn'] =>
  SPANS.map((span, index) => {
    const slots = spans[index] ?? new Map<number, Sample>();
    const newest = slotAt(state, state.nowMs, span);
    const length = index > 0 ? span.slots : Math.max(LEAST_SLOTS, newest - Math.min(...slots.keys()) + 1);
    const samples = Array.from({ length }, (_, at) => slots.get(newest - length + 1 + at));
    const fromMs = state.facts.startedAtMs + (newest - length + 1) * span.slotMs;
    return { samples, fromMs, slotMs: span.slotMs };
  });

/** Adds a sample if a new slot has begun. */
export const withTrends = (state: AppState): AppState => {
  const { cluster, nowMs, trends = NO_TRENDS } = state;
  const slot = slotAt(state, nowMs, SPANS[0]);
  // The first slot takes every update, while the first poll results are still arriving.
  if (slot === trends.slot && slot !== 0) return state;
  // A clock that steps back a little must not erase the curves.
  if (slot < trends.slot && slot > trends.slot - SAMPLES_PER_REDRAW) return state;
  const spans = spansWith(state, trends, [{ fromMs: nowMs, toMs: nowMs, figures: takeSample(state) }]);
  const isSameMinute = Math.floor(slot / SAMPLES_PER_REDRAW) === Math.floor(trends.slot / SAMPLES_PER_REDRAW);
  const skipsRedraw = cluster.verdict === 'ok' && isSameMinute && slot >= SAMPLES_PER_REDRAW;
  const drawn = skipsRedraw ? trends.drawn : drawnOf(state, spans);
  const measured = measuredFigures({ ...state, pausedData: undefined });
  return { ...state, trends: { slot, spans, drawn, measured } };
};

/** Adds samples from before the console's start. */
export const withPastSamples = (state: AppState, samples: readonly TimedSample[]): AppState => {
  const { trends = NO_TRENDS } = state;
  const spans = spansWith(state, trends, samples);
  return { ...state, trends: { ...trends, spans, drawn: drawnOf(state, spans) } };
};

/** The span that the operator has chosen for the graphs. The small curves in rows always have the shortest. */
export const graphSpanOf = ({ ui }: AppState): Span => SPANS[ui.graphSpan ?? 0] ?? SPANS[0];

export const withNextGraphSpan = (state: AppState): AppState =>
  withUi(state, { graphSpan: (SPANS.indexOf(graphSpanOf(state)) + 1) % SPANS.length });

export const drawnSpan = (state: AppState, span: Span = SPANS[0]): Trends['drawn'][number] | undefined =>
  displayedData(state).trends?.drawn[SPANS.indexOf(span)];

/** The time that a span's curves cover: "last 3 min", "last hour". */
export const spanText = (state: AppState, span: Span = SPANS[0]): string => {
  const minutes = Math.round(((drawnSpan(state, span)?.samples.length ?? 0) * span.slotMs) / 60_000);
  return `last ${span === SPANS[0] ? `${minutes} min` : span.name}`;
};

export const drawnSamples = (state: AppState): Samples | undefined => drawnSpan(state)?.samples;

/** Returns the combined usage of these services or nodes, oldest first. */
export const trendOf = (samples: Samples | undefined, ids: readonly ResourceId[]): readonly Figures[] =>
  (samples ?? []).map((sample) => aggregateFigures(ids.flatMap((id) => sample?.get(id) ?? [])));
