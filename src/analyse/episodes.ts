/**
 * Finds unusual episodes of events. A bounded histogram records when the events of one kind occurred, and the rate of
 * the current episode is compared with that of the past. All times are in ms on one clock.
 */

import { isUnusual, NEW_NORMAL_MS } from './baseline.ts';

export type Span = { readonly fromMs: number; readonly toMs: number };

export type Bin = Span & { readonly count: number };

/** Since when the source is known, and the spans since then that were not read. */
export type Coverage = { readonly fromMs: number; readonly unread: readonly Span[] };

/** Events that follow each other without a long pause. */
export type Episode = Bin & {
  readonly perMinute: number;
  /** The episode has ended after a silence of this length. */
  readonly silenceMs: number;
  /** False if the past is too short to show that the rate is unusual. */
  readonly isNew: boolean;
};

const BIN_MS = 1000;
const MAX_BINS = 48;
/** The newest bins are never merged, because the usual pause is computed from them. */
const EXACT_BINS = 8;
/** Pauses up to this many times the shortest one count as equally short. */
const CLOSE_FACTOR = 1.5;
/** The minimum that counts as repeating. The errors around one restart are over sooner. */
const REPEATS = { bins: 4, orEvents: 30, forMs: 12_000 };
/** Events that were never seen before count from this size on, and are forgotten sooner. */
const FIRST_EPISODE = { bins: 3, forMs: 3000 };
/** An episode ends after this many of its usual pauses, within these limits. */
export const SILENCE = { pauses: 5, minMs: 10_000, maxMs: 180_000 };
/** Only episodes older than this show that bursts are usual. More recent ones may belong to the current fault. */
const OLD_EPISODE_MS = 900_000;

export const countOf = (bins: readonly Bin[]): number => bins.reduce((sum, { count }) => sum + count, 0);

/** How much of a span was read, ms. Only there does the absence of events mean anything. */
const observedMs = ({ fromMs, toMs }: Span, unread: readonly Span[]): number =>
  unread.reduce(
    (remainingMs, gap) => remainingMs - Math.max(0, Math.min(toMs, gap.toMs) - Math.max(fromMs, gap.fromMs)),
    toMs - fromMs,
  );

/** The length of the pause after each bin but the last. */
const pausesOf = (bins: readonly Bin[], unread: readonly Span[] = []): readonly number[] =>
  bins
    .slice(1)
    .map(({ fromMs }, index) => observedMs({ fromMs: bins[index]?.toMs ?? fromMs, toMs: fromMs }, unread));

const mergeWithNext = (bins: Bin[], index: number): void => {
  const [bin, next] = bins.slice(index);
  if (bin && next)
    bins.splice(index, 2, {
      fromMs: bin.fromMs,
      toMs: Math.max(bin.toMs, next.toMs),
      count: bin.count + next.count,
    });
};

/** Inserts a bin at its time. It joins the bin before it if it overlaps that one, or begins in the same second. */
const insertBin = (bins: Bin[], bin: Bin): void => {
  const index = bins.findLastIndex(({ fromMs }) => fromMs <= bin.fromMs);
  const previous = bins[index];
  bins.splice(index + 1, 0, bin);
  if (previous && (bin.fromMs - previous.fromMs < BIN_MS || bin.fromMs <= previous.toMs))
    mergeWithNext(bins, index);
};

/** The histogram of the events of several histograms. */
export const mergeBins = (histograms: readonly (readonly Bin[])[]): readonly Bin[] => {
  const merged: Bin[] = [];
  for (const bin of histograms.flat().toSorted((one, other) => one.fromMs - other.fromMs))
    insertBin(merged, bin);
  return merged;
};

/**
 * Adds `count` events at `atMs`, which may be before the last event. The bins are a streaming histogram (Ben-Haim
 * and Tom-Tov, 2010): when it is full, two of its closest bins are merged. The smallest pair is chosen, because one
 * bin would otherwise swallow all of a regular series, and with it the moment at which the rate has changed.
 */
export const addEvents = (bins: Bin[], atMs: number, count = 1): void => {
  insertBin(bins, { fromMs: atMs, toMs: atMs, count });
  if (bins.length <= MAX_BINS) return;
  const pauses = pausesOf(bins.slice(0, -EXACT_BINS));
  const closeMs = CLOSE_FACTOR * Math.min(...pauses);
  const sizes = pauses.map((ms, index) => (ms <= closeMs ? countOf(bins.slice(index, index + 2)) : Infinity));
  mergeWithNext(bins, sizes.indexOf(Math.min(...sizes)));
};

/** The silence that ends an episode with these pauses. Bursts that keep coming count as one episode. */
const silenceMsOf = (pauses: readonly number[]): number => {
  const recentPauses = pauses.slice(1 - EXACT_BINS).toSorted((one, other) => one - other);
  const usualMs = Math.max(
    SILENCE.minMs,
    SILENCE.pauses * (recentPauses[Math.floor(recentPauses.length / 2)] ?? 0),
  );
  const longPauses = pauses.filter((ms) => ms > usualMs).slice(1 - REPEATS.bins);
  const isBursty = longPauses.length === REPEATS.bins - 1 && Math.max(...longPauses) < SILENCE.maxMs;
  return Math.min(SILENCE.maxMs, isBursty ? 2 * Math.max(...longPauses) : usualMs);
};

/** A small episode may be chance unless it has this many times as many events as the whole past. */
const CHANCE_FACTOR = 3;

/**
 * Whether the episode is like earlier ones, and so is usual. Occasional events form clusters by chance, and some
 * sources have regular bursts. `earlierEnds` holds the last bin of each earlier episode, and `earlierCount` is the
 * number of all their events.
 */
const resemblesEarlierEpisodes = (
  { fromMs, count }: Bin,
  earlierEnds: readonly Bin[],
  earlierCount: number,
): boolean => {
  const isChanceCluster =
    earlierEnds.length > 1 && count < Math.min(REPEATS.orEvents, CHANCE_FACTOR * earlierCount);
  const oldEnds = earlierEnds.filter((end) => fromMs - end.toMs > OLD_EPISODE_MS);
  const isRegularBurst = oldEnds.length > 1 && count <= earlierCount;
  return isChanceCluster || isRegularBurst;
};

/**
 * The episode that is going on at `nowMs`. Undefined if the events do not repeat, or if their past shows that they are
 * usual. With `needsMany`, a few events do not count as repeating, however regular they are.
 */
export const unusualEpisode = (
  bins: readonly Bin[],
  { fromMs: knownSinceMs, unread }: Coverage,
  nowMs: number,
  needsMany = false,
): Episode | undefined => {
  const pauses = pausesOf(bins, unread);
  const silenceMs = silenceMsOf(pauses);
  const episodeBins = bins.slice(pauses.findLastIndex((ms) => ms > silenceMs) + 1);
  const fromMs = episodeBins[0]?.fromMs ?? 0;
  const toMs = episodeBins.at(-1)?.toMs ?? 0;
  const count = countOf(episodeBins);
  const isFrequent = count >= REPEATS.orEvents || (episodeBins.length >= REPEATS.bins && !needsMany);
  const isRepeating = isFrequent && toMs - fromMs >= REPEATS.forMs;
  const isUnprecedented =
    !needsMany &&
    episodeBins.length === bins.length &&
    bins.length >= FIRST_EPISODE.bins &&
    toMs - fromMs >= FIRST_EPISODE.forMs;
  if (!(isRepeating || isUnprecedented) || nowMs - toMs > (isRepeating ? silenceMs : silenceMs / 2))
    return undefined;

  const eventsPerMs = (count - 1) / Math.max(1, observedMs({ fromMs, toMs }, unread));
  const earlierCount = countOf(bins) - count;
  const earlierEnds = bins.filter((_, index) => (pauses[index] ?? 0) > silenceMs);
  const isUsual = resemblesEarlierEpisodes({ fromMs, toMs, count }, earlierEnds, earlierCount);
  const countAtThisRate = eventsPerMs * observedMs({ fromMs: knownSinceMs, toMs: fromMs }, unread);
  const isNew = isUnusual(countAtThisRate, earlierCount + 1);
  if (isUsual || nowMs - fromMs >= NEW_NORMAL_MS.error || (!isNew && earlierCount > 0)) return undefined;
  return { fromMs, toMs, count, perMinute: eventsPerMs * 60_000, silenceMs, isNew };
};

/** A flow is steady after `bins` bins in `forMs`. It has stopped after `pauses` times its longest pause, or `minMs`. */
const STEADY_FLOW = { bins: 20, forMs: 30_000, pauses: 5, minMs: 20_000, reportedMs: 900_000 };

/** Whether a steady flow of events has stopped. A short flow may have been a batch, so it is soon forgotten. */
export const hasFlowStopped = (bins: readonly Bin[], nowMs: number): boolean => {
  const lastMs = bins.at(-1)?.toMs ?? 0;
  const flowMs = lastMs - (bins[0]?.fromMs ?? 0);
  if (bins.length < STEADY_FLOW.bins || flowMs < STEADY_FLOW.forMs) return false;
  const overdueMs =
    nowMs - lastMs - Math.max(STEADY_FLOW.minMs, STEADY_FLOW.pauses * Math.max(...pausesOf(bins)));
  return overdueMs > 0 && overdueMs < Math.min(flowMs, STEADY_FLOW.reportedMs);
};
