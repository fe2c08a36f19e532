/** Samples the figures of services and nodes for the curves of the last 15 minutes. Pure. */

import { trafficByService } from '../diagnose/signals/requests.ts';
import type { ServiceName } from '../model/topology.ts';
import { aggregateFigures, hostFigures, instanceFiguresOf, measuredFigures, pathFigures } from './figures.ts';
import type { Trends } from './state.ts';
import { type AppState, displayedData, type Figures, type ResourceId, type Samples } from './state.ts';

/** The sampling interval, which equals the refresh interval of a node's figures. */
export const SAMPLE_MS = 10_000;
/** The greatest length of a curve's time axis, in samples. */
export const SAMPLES_KEPT = 90;
/** A healthy cluster redraws its curves only once in this many samples, because movement costs bytes and distracts. */
const SAMPLES_PER_REDRAW = 6;

/** The key of a path's figures in a sample. */
export const pathTrendId = (service: ServiceName, path: string): ResourceId => `path:${service} ${path}`;

const takeSample = (state: AppState): ReadonlyMap<ResourceId, Figures> => {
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

/** The trends at the console's start. `past` has the samples from before it, which only the demo knows. */
export const initialTrends = (past: Samples = []): Trends => ({
  slot: -1,
  samples: past,
  drawn: past,
  measured: new Set(),
});

/** The samples that precede the one of `slot`. */
const samplesBefore = ({ slot: newest, samples }: Trends, slot: number): Samples => {
  if (slot === newest) return samples.slice(0, -1);
  // If the clock was set back, the curves begin anew.
  if (slot < newest) return [];
  const missedSlots = samples.length === 0 ? 0 : Math.min(SAMPLES_KEPT, slot - newest - 1);
  return [...samples, ...new Array<undefined>(missedSlots)];
};

/** Adds a sample if a new slot has begun. Slots are the sampling intervals, numbered from the console's start. */
export const withTrends = (state: AppState): AppState => {
  const { cluster, facts, nowMs, trends = initialTrends() } = state;
  const slot = Math.floor((nowMs - facts.startedAtMs) / SAMPLE_MS);
  // The first sample is replaced on every update, while the first poll results are still arriving.
  if (slot === trends.slot && slot !== 0) return state;
  // A clock that steps back a little must not erase the curves.
  if (slot < trends.slot && slot > trends.slot - SAMPLES_PER_REDRAW) return state;
  const liveState = { ...state, pausedData: undefined };
  const samples = [...samplesBefore(trends, slot), takeSample(liveState)].slice(-SAMPLES_KEPT);
  const isSameMinute = Math.floor(slot / SAMPLES_PER_REDRAW) === Math.floor(trends.slot / SAMPLES_PER_REDRAW);
  const skipsRedraw = cluster.verdict === 'ok' && isSameMinute && slot >= SAMPLES_PER_REDRAW;
  return {
    ...state,
    trends: {
      slot,
      samples,
      drawn: skipsRedraw ? trends.drawn : samples,
      measured: measuredFigures(liveState),
    },
  };
};

export const drawnSamples = (state: AppState): Samples | undefined => displayedData(state).trends?.drawn;

/** Returns the combined usage of these services or nodes, oldest first. */
export const trendOf = (samples: Samples | undefined, ids: readonly ResourceId[]): readonly Figures[] =>
  (samples ?? []).map((sample) => aggregateFigures(ids.flatMap((id) => sample?.get(id) ?? [])));
