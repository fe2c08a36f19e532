/** Samples the figures of services and nodes for the curves of the last 15 minutes. Pure. */
import { hostFigures, instanceFiguresOf, together } from './figures.ts';
import { type AppState, type Figures, type ResourceId, type Samples, shown } from './state.ts';

/** The sampling interval, which equals the refresh interval of a node's figures. */
export const SAMPLE_MS = 10_000;
/** The length of every curve's time axis, in samples. */
export const SAMPLES_KEPT = 90;
/** A healthy cluster redraws its curves only once in this many samples, because movement costs bytes and distracts. */
const STILL_SAMPLES = 6;

export const withTrends = (state: AppState): AppState => {
  const { cluster, facts, nowMs, trends = { slot: 0, samples: [], drawn: [] } } = state;
  const slot = Math.floor((nowMs - facts.startedAtMs) / SAMPLE_MS);
  // The first sample is replaced on every update, while the first answers are still arriving.
  if (slot === trends.slot && slot !== 0) return state;
  // A clock that steps back a little must not erase the curves.
  if (slot < trends.slot && slot > trends.slot - STILL_SAMPLES) return state;
  const live = { ...state, held: undefined };
  const figures = instanceFiguresOf(live);
  const sample = new Map<ResourceId, Figures>();
  for (const [name, { instances }] of cluster.services)
    sample.set(`service:${name}`, together(instances.flatMap((id) => figures.get(id) ?? [])));
  for (const name of cluster.nodes.keys()) sample.set(`node:${name}`, hostFigures(live, name));
  const gap = Array.from({ length: Math.min(SAMPLES_KEPT, slot - trends.slot - 1) }, () => undefined);
  // If the clock was set back further, the curves begin anew.
  const samples = [...(slot > trends.slot ? trends.samples : []), ...gap, sample].slice(-SAMPLES_KEPT);
  const isSameMinute = Math.floor(slot / STILL_SAMPLES) === Math.floor(trends.slot / STILL_SAMPLES);
  const isStill = cluster.verdict === 'ok' && isSameMinute && samples.length > STILL_SAMPLES / 2;
  return { ...state, trends: { slot, samples, drawn: isStill ? trends.drawn : samples } };
};

export const drawnSamples = (state: AppState): Samples | undefined => shown(state).trends?.drawn;

/** Returns the combined usage of these services or nodes, oldest first. */
export const trendOf = (samples: Samples | undefined, ids: readonly ResourceId[]): readonly Figures[] =>
  (samples ?? []).map((sample) => together(ids.flatMap((id) => sample?.get(id) ?? [])));
