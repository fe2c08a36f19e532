/**
 * Compares the rate of some log lines before and after a moment. The lines are given as bins (episodes.ts), which may
 * overlap and come in any order. All times are in ms on one clock, without the spans that were not read. Pure.
 */

import type { Bin, Span } from './episodes.ts';

/** The number of lines after `fromMs`, and up to `toMs`. Those of a long bin are taken to be evenly spread. */
export const countWithin = (bins: readonly Bin[], fromMs: number, toMs: number): number =>
  bins.reduce((sum, bin) => {
    const countUpTo = (ms: number): number => {
      if (ms >= bin.toMs) return bin.count;
      return ms < bin.fromMs ? 0 : 1 + ((bin.count - 1) * (ms - bin.fromMs)) / (bin.toMs - bin.fromMs);
    };
    return sum + countUpTo(toMs) - countUpTo(fromMs);
  }, 0);

/** The time of the last line up to `ms`; -Infinity if there is none. */
export const lastMsOf = (bins: readonly Bin[], ms = Infinity): number =>
  bins.reduce(
    (lastMs, bin) => (bin.fromMs <= ms ? Math.max(lastMs, Math.min(ms, bin.toMs)) : lastMs),
    -Infinity,
  );

/** The time of the first line after `ms`; Infinity if there is none. */
export const firstMsOf = (bins: readonly Bin[], ms = -Infinity): number =>
  bins.reduce(
    (firstMs, bin) => (bin.toMs > ms ? Math.min(firstMs, Math.max(ms, bin.fromMs)) : firstMs),
    Infinity,
  );

/** Lines that follow each other this closely are about one piece of work, ms. */
const BURST_MS = 200;

/** The bins in order, with those joined that overlap or almost touch. */
export const joinBins = (bins: readonly Bin[]): readonly Bin[] => {
  const joined: Bin[] = [];
  for (const bin of bins.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = joined.at(-1);
    if (last === undefined || bin.fromMs - last.toMs > BURST_MS) joined.push(bin);
    else
      joined.splice(-1, 1, { ...last, toMs: Math.max(last.toMs, bin.toMs), count: last.count + bin.count });
  }
  return joined;
};

/** The pause before each of these joined bins but the first. */
export const pausesBetween = (joined: readonly Bin[]): readonly Span[] =>
  joined.slice(1).map(({ fromMs }, index) => ({ fromMs: joined[index]?.toMs ?? fromMs, toMs: fromMs }));

/** A number of events, and the time in which they were counted. */
export type Sample = { readonly count: number; readonly ms: number };

/**
 * How unlikely it is that two samples have the same rate: the logarithm of the likelihood ratio for Poisson processes,
 * which is half the statistic of the G-test. Chance exceeds 3 in about one of 70 tries, and 7 in one of 5000.
 */
export const surpriseOf = (one: Sample, other: Sample): number => {
  const commonRate = (one.count + other.count) / (one.ms + other.ms);
  const termOf = ({ count, ms }: Sample): number =>
    count > 0 ? count * Math.log(count / (commonRate * Math.max(1, ms))) : 0;
  return termOf(one) + termOf(other);
};

/** How some lines used to come, up to the last of them before a moment. */
export type UsualRate = Span & {
  readonly perMs: number;
  /** How many lines count as one independent event. */
  readonly linesPerEvent: number;
  /** The mean time between two events. */
  readonly meanPauseMs: number;
  /** The longest pause of the last hour but one, which may have been a restart or an earlier fault. */
  readonly longPauseMs: number;
  /** The lines came like clockwork, so that a few missing ones are no chance. */
  readonly isRegular: boolean;
};

/** The usual rate is that of the last `ms`, or of the last `lines` if they took longer. */
const USUAL = { ms: 300_000, lines: 20, pausesMs: 3_600_000, minEvents: 4, maxPauseShare: 0.5 };
/** The lines of a busy log depend on each other, so its events are taken to be at least this far apart, ms. */
const MIN_EVENT_MS = 300;
/** Lines are regular if no pause differs from the mean by more than this share. */
const REGULAR_SPREAD = 0.25;

const linesPerBurst = (joined: readonly Bin[]): number => {
  const bursts = joined.filter(({ fromMs, toMs }) => toMs - fromMs <= BURST_MS);
  return bursts.length === 0 ? 1 : countWithin(bursts, -Infinity, Infinity) / bursts.length;
};

/** The usual rate of the lines up to `untilMs`; undefined if there were too few to have one. */
export const usualRateOf = (bins: readonly Bin[], untilMs: number): UsualRate | undefined => {
  const joined = joinBins(bins.filter(({ fromMs }) => fromMs <= untilMs));
  const toMs = lastMsOf(joined, untilMs);
  const linesPerPiece = linesPerBurst(joined);
  const enoughFromMs = joined.findLast(
    ({ fromMs }) => countWithin(joined, fromMs, toMs) >= USUAL.lines * linesPerPiece,
  );
  // Lines that began lately say nothing about the time before them.
  const recentFromMs = firstMsOf(joined, toMs - USUAL.ms);
  const hasEnough = countWithin(joined, recentFromMs, toMs) >= USUAL.lines * linesPerPiece;
  const fromMs = hasEnough ? recentFromMs : (enoughFromMs?.fromMs ?? firstMsOf(joined));
  // The lines at the very beginning only open the span.
  const count = countWithin(bins, fromMs + BURST_MS, toMs);
  if (!(count / linesPerPiece >= USUAL.minEvents - 1) || toMs <= fromMs) return undefined;

  const perMs = count / (toMs - fromMs);
  const linesPerEvent = Math.max(linesPerPiece, perMs * MIN_EVENT_MS);
  const meanPauseMs = linesPerEvent / perMs;
  const pausesMs = pausesBetween(joined)
    .filter((pause) => pause.toMs > Math.min(fromMs, toMs - USUAL.pausesMs))
    .map((pause) => pause.toMs - pause.fromMs)
    .toSorted((one, other) => other - one);
  // Two bursts, such as those of a restart, are no rate.
  const longestMs = Math.max(
    0,
    ...pausesBetween(joined).flatMap((pause) => (pause.fromMs >= fromMs ? pause.toMs - pause.fromMs : [])),
  );
  if (longestMs > USUAL.maxPauseShare * (toMs - fromMs)) return undefined;
  const isRegular =
    pausesMs.length >= USUAL.minEvents &&
    pausesMs.every((ms) => Math.abs(ms - meanPauseMs) <= REGULAR_SPREAD * meanPauseMs);
  return { fromMs, toMs, perMs, linesPerEvent, meanPauseMs, longPauseMs: pausesMs[1] ?? 0, isRegular };
};

/** The lines in a span, as a share of those that their usual rate would have brought. */
export const shareOfUsual = (bins: readonly Bin[], usual: UsualRate, { fromMs, toMs }: Span): number =>
  countWithin(bins, fromMs, toMs) / (usual.perMs * Math.max(1, toMs - fromMs));

/** The events in a span. */
export const sampleOf = (bins: readonly Bin[], usual: UsualRate, { fromMs, toMs }: Span): Sample => ({
  count: countWithin(bins, fromMs, toMs) / usual.linesPerEvent,
  ms: toMs - fromMs,
});

/** A drop is certain at this surprise, or once this many regular lines are missing. It must outlast `longPauses`. */
const CERTAIN = { surprise: 6, regularPauses: 3.5, longPauses: 2 };

/** Whether the lines have been rarer from their last usual one until `toMs` than chance and their pauses explain. */
export const hasDropped = (bins: readonly Bin[], usual: UsualRate, toMs: number): boolean => {
  const after = sampleOf(bins, usual, { fromMs: usual.toMs, toMs });
  const missingMs = after.ms - after.count * usual.meanPauseMs;
  if (missingMs <= CERTAIN.longPauses * usual.longPauseMs) return false;
  return usual.isRegular
    ? missingMs >= CERTAIN.regularPauses * usual.meanPauseMs
    : surpriseOf(sampleOf(bins, usual, usual), after) >= CERTAIN.surprise;
};

/** The moment from which the lines have been most clearly more frequent than before; undefined if there is none. */
export const riseMsOf = (joined: readonly Bin[], known: Span): number | undefined => {
  const total = countWithin(joined, -Infinity, Infinity);
  let earlierCount = 0;
  let best: { readonly atMs: number; readonly surprise: number } | undefined;
  for (const { fromMs, count } of joined) {
    const before = { count: earlierCount, ms: fromMs - known.fromMs };
    const after = { count: total - earlierCount, ms: known.toMs - fromMs };
    const surprise = after.count * before.ms > before.count * after.ms ? surpriseOf(before, after) : 0;
    if (surprise > (best?.surprise ?? 0)) best = { atMs: fromMs, surprise };
    earlierCount += count;
  }
  return best?.atMs;
};
