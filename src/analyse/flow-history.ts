/**
 * Compares each flow of a node with its own past. A flow is all connections between one unit and one server port. Long
 * polls, subscriptions and large pools are always there, so only what exceeds the usual level is reported. A history is
 * changed in place, and has no I/O and no clock.
 */

import { pick } from '../model/collections.ts';
import type { Suspicion } from '../model/focus.ts';
import { isUnusual, NEW_NORMAL_MS } from './baseline.ts';
import type { FlowReading } from './flows.ts';

/** The usual levels are learned during this much time without a sign of slowness, ms. */
const LEARNING_MS = 30_000;
/** A usual level that is not approached for this long is forgotten, so that a nightly job hides no later hang, ms. */
const FORGET_MS = 600_000;
/** An episode outlasts its last measurement by this long, because workers that time out together leave a gap, ms. */
const HOLD_MS = 15_000;
/** The same for a wait while clients suffer. With little traffic, few readings catch a request in progress, ms. */
const INCIDENT_HOLD_MS = 90_000;
const MAX_FLOWS = 500;
const MAX_IDS = 200;

/** The number of connections of a flow, their longest duration, and the ids of their requests. */
type Level = { readonly count: number; readonly ms: number; readonly ids: ReadonlySet<string> };

/** Consecutive readings in which a flow was above its usual level. Times are by our clock, ms. */
export type Episode = Omit<FlowReading, 'samples' | 'mayBeIdle'> &
  Level & {
    /** The longest duration among the readings in which the flow was definitely not idle. */
    readonly definiteMs: number;
    readonly sinceMs: number;
    readonly lastMs: number;
    readonly readings: number;
  };

export type FlowHistory = {
  /** The usual level of each flow, and when a reading last approached it. Both maps are keyed by `keyOf`. */
  readonly usual: Map<string, Level & { readonly seenMs: number }>;
  readonly episodes: Map<string, Episode>;
  learningSinceMs?: number;
  hasBaseline: boolean;
};

export const newFlowHistory = (): FlowHistory => ({
  usual: new Map(),
  episodes: new Map(),
  hasBaseline: false,
});

const keyOf = ({ kind, unit, host, port }: FlowReading): string => `${kind} ${unit} ${host} ${port}`;

const longestMs = (samples: FlowReading['samples']): number =>
  samples.reduce((maxMs, { ms }) => Math.max(maxMs, ms), 0);

const raiseLevel = (level: Level | undefined, samples: FlowReading['samples']): Level => ({
  count: Math.max(level?.count ?? 0, samples.length),
  ms: Math.max(level?.ms ?? 0, longestMs(samples)),
  ids: new Set([...(level?.ids ?? []), ...samples.map(({ id }) => id)].slice(-MAX_IDS)),
});

const exceeds = ({ kind, samples }: FlowReading, usual: Level): boolean => {
  if (kind === 'incoming' || kind === 'outgoing') return isUnusual(samples.length, usual.count);
  const isLonger = isUnusual(longestMs(samples), usual.ms);
  return isLonger || (kind !== 'slow-path' && samples.length > usual.count);
};

/**
 * Whether the measurement is within its usual level. Also updates that level, because a request that was already open
 * when the level was learned only grows older.
 */
const isUsual = ({ usual }: FlowHistory, measurement: FlowReading, nowMs: number): boolean => {
  const level = usual.get(keyOf(measurement));
  if (level === undefined) return false;
  const knownSamples = measurement.samples.filter(({ id }) => level.ids.has(id));
  const updatedLevel = raiseLevel(level, knownSamples);
  const isApproached = measurement.samples.length >= level.count / 2;
  usual.set(keyOf(measurement), { ...updatedLevel, seenMs: isApproached ? nowMs : level.seenMs });
  return !exceeds(measurement, updatedLevel);
};

const extendEpisode = (
  previous: Episode | undefined,
  { samples, mayBeIdle, ...flow }: FlowReading,
  nowMs: number,
): Episode => ({
  ...flow,
  count: samples.length,
  // A reading may catch a slow request at its very beginning, so the longest wait of the episode counts.
  ...pick(raiseLevel(previous, samples), 'ms', 'ids'),
  definiteMs: Math.max(previous?.definiteMs ?? 0, mayBeIdle ? 0 : longestMs(samples)),
  sinceMs: previous?.sinceMs ?? nowMs,
  lastMs: nowMs,
  readings: (previous?.readings ?? 0) + 1,
});

/** Returns whether this reading belongs to the baseline. What was learned just before a fault showed is discarded. */
const continueLearning = (history: FlowHistory, isSuspect: boolean, nowMs: number): boolean => {
  if (history.hasBaseline) return false;
  if (isSuspect) {
    if (history.learningSinceMs !== undefined) history.usual.clear();
    history.learningSinceMs = undefined;
    return false;
  }
  history.learningSinceMs ??= nowMs;
  history.hasBaseline = nowMs - history.learningSinceMs >= LEARNING_MS;
  return true;
};

/** Adds one reading, and returns the present episodes. `suspicion` is what the diagnosis knows about the node. */
export const addReading = (
  history: FlowHistory,
  measurements: readonly FlowReading[],
  suspicion: Suspicion,
  nowMs: number,
): readonly Episode[] => {
  const { usual, episodes } = history;
  const isLearning = continueLearning(history, suspicion !== 'none', nowMs);
  for (const [key, { kind, lastMs }] of episodes) {
    const holdMs = suspicion === 'harmful' && kind === 'wait' ? INCIDENT_HOLD_MS : HOLD_MS;
    if (Math.abs(nowMs - lastMs) > holdMs) episodes.delete(key);
  }
  for (const [key, { seenMs }] of usual) if (nowMs - seenMs > FORGET_MS) usual.delete(key);
  const largestFirst = measurements.toSorted((a, b) => b.samples.length - a.samples.length);
  for (const measurement of largestFirst.slice(0, MAX_FLOWS)) {
    if (!isLearning && isUsual(history, measurement, nowMs)) continue;
    const key = keyOf(measurement);
    const episode = extendEpisode(episodes.get(key), measurement, nowMs);
    episodes.set(key, episode);
    const isNewNormal = suspicion !== 'harmful' && nowMs - episode.sinceMs > NEW_NORMAL_MS.harmlessWait;
    if (isLearning || isNewNormal)
      usual.set(key, { ...raiseLevel(usual.get(key), measurement.samples), seenMs: nowMs });
  }
  if (isLearning && history.hasBaseline) episodes.clear();
  for (const key of [...usual.keys()].slice(0, -MAX_FLOWS)) usual.delete(key);
  return [...episodes.values()];
};

export const hasRecentEpisode = ({ episodes }: FlowHistory, nowMs: number): boolean =>
  [...episodes.values()].some(({ lastMs }) => nowMs - lastMs <= HOLD_MS);
