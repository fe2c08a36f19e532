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

/** The usual rate is that of the last `ms`, or of so many of the last events. The longest even span is chosen. */
const USUAL = { ms: 300_000, events: [60, 20, 10, 5], minMs: 20_000, minEvents: 3, pausesMs: 3_600_000 };
/** A span is even if no pause exceeds `meanPauses`. With one beyond `share` of it, it has only two bursts, and no rate. */
const LONGEST_PAUSE = { meanPauses: 8, share: 0.5 };
/** The lines of a busy log depend on each other, so its events are taken to be at least this far apart, ms. */
const MIN_EVENT_MS = 300;
/** Lines are regular if no pause differs from the mean by more than this share. */
const REGULAR_SPREAD = 0.25;

const linesPerBurst = (joined: readonly Bin[]): number => {
  const bursts = joined.filter(({ fromMs, toMs }) => toMs - fromMs <= BURST_MS);
  return bursts.length === 0 ? 1 : countWithin(bursts, -Infinity, Infinity) / bursts.length;
};

const lengthOf = ({ fromMs, toMs }: Span): number => toMs - fromMs;

/** When the last `count` lines of these joined bins began, or else the first of them. */
const startOfLast = (joined: readonly Bin[], count: number): number => {
  let missing = count;
  for (const bin of joined.toReversed()) {
    if (bin.count >= missing) return bin.toMs - (lengthOf(bin) * missing) / bin.count;
    missing -= bin.count;
  }
  return joined[0]?.fromMs ?? 0;
};

/** The bins up to `untilMs`, joined. */
const joinedUntil = (bins: readonly Bin[], untilMs: number): readonly Bin[] =>
  joinBins(
    bins
      .filter(({ fromMs }) => fromMs <= untilMs)
      .map((bin) =>
        bin.toMs <= untilMs ? bin : { ...bin, toMs: untilMs, count: countWithin([bin], -Infinity, untilMs) },
      ),
  );

/** A burst has `factor` times the later rate, with this `surprise`. The lines after it must last for `restMs`. */
const BACKLOG = { factor: 1.5, surprise: 7, restMs: 30_000 };

/**
 * The joined bins without a burst in the first half of the time since `fromMs`, and without all that came before it.
 * A program that works off a backlog at its start is much faster than it is later.
 */
const afterBacklog = (joined: readonly Bin[], fromMs: number): readonly Bin[] => {
  const toMs = joined.at(-1)?.toMs ?? 0;
  const latestMs = Math.min((fromMs + toMs) / 2, toMs - BACKLOG.restMs);
  const linesPerPiece = linesPerBurst(joined.filter((bin) => bin.fromMs >= latestMs));
  const total = countWithin(joined, fromMs - 1, toMs) / linesPerPiece;
  let best = { index: 0, surprise: BACKLOG.surprise };
  let laterCount = 0;
  for (const [index, bin] of [...joined.entries()].toReversed()) {
    if (bin.fromMs <= fromMs) break;
    laterCount += bin.count / linesPerPiece;
    const early = { count: total - laterCount, ms: bin.fromMs - fromMs };
    const later = { count: laterCount, ms: toMs - bin.fromMs };
    const isBurst =
      bin.fromMs <= latestMs && early.count * later.ms > BACKLOG.factor * later.count * early.ms;
    const surprise = isBurst ? surpriseOf(early, later) : 0;
    if (surprise > best.surprise) best = { index, surprise };
  }
  return joined.slice(best.index);
};

/** The usual rate of the lines up to `untilMs`; undefined if they were too few, or came too briefly, to have one. */
export const usualRateOf = (bins: readonly Bin[], untilMs: number): UsualRate | undefined => {
  const all = joinedUntil(bins, untilMs);
  const toMs = all.at(-1)?.toMs ?? 0;
  const joined = afterBacklog(all, firstMsOf(all, toMs - USUAL.ms));
  const linesPerPiece = linesPerBurst(joined);
  const pauses = pausesBetween(all);
  const startsMs = [
    firstMsOf(joined, toMs - USUAL.ms),
    ...USUAL.events.map((events) => startOfLast(joined, events * linesPerPiece)),
  ];
  const spans = [...new Set(startsMs)]
    .filter((fromMs) => toMs - fromMs >= USUAL.minMs)
    .toSorted((one, other) => one - other)
    .map((fromMs) => ({
      fromMs,
      // The lines at the very beginning only open the span.
      events: countWithin(joined, fromMs + BURST_MS, toMs) / linesPerPiece,
      longestMs: Math.max(0, ...pauses.filter((pause) => pause.fromMs >= fromMs).map(lengthOf)),
    }))
    .filter(
      ({ fromMs, events, longestMs }) =>
        events >= USUAL.minEvents && longestMs <= LONGEST_PAUSE.share * (toMs - fromMs),
    );
  const span =
    spans.find(
      ({ fromMs, events, longestMs }) => longestMs <= (LONGEST_PAUSE.meanPauses * (toMs - fromMs)) / events,
    ) ?? spans[0];
  if (span === undefined) return undefined;

  const { fromMs, events } = span;
  const perMs = (events * linesPerPiece) / (toMs - fromMs);
  const linesPerEvent = Math.max(linesPerPiece, perMs * MIN_EVENT_MS);
  const meanPauseMs = linesPerEvent / perMs;
  const pausesMs = pauses
    .filter((pause) => pause.toMs > Math.min(fromMs, toMs - USUAL.pausesMs))
    .map(lengthOf)
    .toSorted((one, other) => other - one);
  const isRegular =
    pausesMs.length > USUAL.minEvents &&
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

/** A drop is certain once `regular` pauses are missing from regular lines. Any drop must outlast `long` pauses. */
const MISSING_PAUSES = { regular: 3.5, long: 1.5 };

/**
 * The surprise that the lines have been rarer than usual since their last usual one. It is the highest that was reached
 * from `fromMs` to `toMs`, so that one more line does not take an alarm back.
 */
export const surpriseOfDrop = (bins: readonly Bin[], usual: UsualRate, { fromMs, toMs }: Span): number => {
  const before = sampleOf(bins, usual, usual);
  const laterBins = joinBins(bins.filter((bin) => bin.toMs > usual.toMs));
  const surpriseUntil = (ms: number): number => {
    const after = sampleOf(laterBins, usual, { fromMs: usual.toMs, toMs: ms });
    const missingMs = after.ms - after.count * usual.meanPauseMs;
    if (missingMs <= MISSING_PAUSES.long * usual.longPauseMs) return 0;
    const isCertain = usual.isRegular && missingMs >= MISSING_PAUSES.regular * usual.meanPauseMs;
    return isCertain ? Infinity : surpriseOf(before, after);
  };
  const endsOfPauses = laterBins.map((bin) => bin.fromMs - 1).filter((ms) => ms >= fromMs && ms < toMs);
  return Math.max(...[...endsOfPauses, toMs].map(surpriseUntil));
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
