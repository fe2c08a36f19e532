/**
 * Measures how much of its usual work a log has lacked since a moment, and whether failures have taken its place.
 * Times are on the clock of the `FlowLog`, ms. Pure.
 */

import { severityOf } from '../logs/error-line.ts';
import { ERROR } from '../logs/log-types.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import type { Span } from './episodes.ts';
import { binsOf, type Flow, type FlowLog, flowOf, type LoggedKind } from './line-flows.ts';
import {
  countWithin,
  firstMsOf,
  joinBins,
  lastMsOf,
  pausesBetween,
  sampleOf,
  shareOfUsual,
  surpriseOf,
  surpriseOfDrop,
  type UsualRate,
  usualRateOf,
} from './line-rates.ts';

/** Lines that were usual before an onset. `opening` is the time after it in which a drop must have shown. */
export type Work = Flow & { readonly usual: UsualRate; readonly opening: Span };

/** Lines are usual once they have come for this long, ms. Those without a word of success may be part of a start. */
const ESTABLISHED_MS = { success: 20_000, other: 30_000 };
/** A restart, or a failover, interrupts the work for less than this, ms. */
export const MIN_LOSS_MS = 20_000;
/** A drop must show within so many events, inside these limits. A later one may be the evening. */
const OPENING = { events: 200, minEvents: 20, minMs: 120_000, maxMs: 1_800_000 };
/** Less than this share of the usual lines is a drop. */
const DROPPED_SHARE = 0.7;
/** The surprise from which a drop is no chance: beside a failure for each missing line, fewer, or weaker signs. */
const CERTAIN = { oneForOne: 5.5, failures: 7, weakSigns: 8 };
/** Only so many of the busiest flows, and of the busiest kinds in each, are examined, which bounds the cost. */
const MAX_EXAMINED = 6;
/** Work is a side line if it has less than these shares of all lines of success, or of the busiest other flow. */
const SIDE_LINE = { ofSuccess: 0.25, ofBusiest: 0.1 };

/** The kinds whose first line came after `ms`. */
const kindsNewSince = (flows: readonly Flow[], ms: number): readonly LoggedKind[] =>
  flows.flatMap(({ kinds }) => kinds.filter(({ bins }) => firstMsOf(bins) > ms));

/** Lines that first came within `aroundMs` of so many new `errors` belong to that fault, unless they last for `lastingMs`. */
const WITH_FAULT = { errors: 5, aroundMs: 30_000, lastingMs: 900_000 };

/** Whether the lines are what a program logs during a fault, so that they stop with its repair. */
const beganWithErrors = ({ bins }: Flow, onsetMs: number, { failures }: FlowLog): boolean => {
  const firstMs = firstMsOf(bins);
  const fromMs = firstMs - WITH_FAULT.aroundMs;
  const newErrors = binsOf(
    kindsNewSince(
      failures.filter(({ outcome }) => outcome === 'error'),
      fromMs,
    ),
  );
  const count = countWithin(newErrors, fromMs, Math.min(onsetMs, firstMs + WITH_FAULT.aroundMs));
  return onsetMs - firstMs < WITH_FAULT.lastingMs && count >= WITH_FAULT.errors;
};

/** The flow with its usual rate before `onsetMs`; undefined if it had none. */
export const workOf = (flow: Flow, onsetMs: number, log: FlowLog): Work | undefined => {
  const usual = usualRateOf(flow.bins, onsetMs);
  if (!usual || usual.toMs - usual.fromMs < ESTABLISHED_MS[flow.outcome === 'success' ? 'success' : 'other'])
    return undefined;
  if (flow.outcome !== 'success' && beganWithErrors(flow, onsetMs, log)) return undefined;
  const openingMs = Math.max(
    OPENING.minMs,
    OPENING.minEvents * usual.meanPauseMs,
    3 * usual.longPauseMs,
    Math.min(OPENING.maxMs, OPENING.events * usual.meanPauseMs),
  );
  return {
    ...flow,
    usual,
    opening: { fromMs: usual.toMs, toMs: Math.min(log.known.toMs, usual.toMs + openingMs) },
  };
};

/** Whether the lines have come for long enough to be usual at some time. Most others belong to a start. */
export const mayBeUsual = ({ bins }: Pick<Flow, 'bins'>): boolean =>
  bins.length > 3 && lastMsOf(bins) - firstMsOf(bins) >= ESTABLISHED_MS.success;

const busiest = <Part extends Pick<Flow, 'bins'>>(parts: readonly Part[], onsetMs: number): readonly Part[] =>
  sortByScores(parts.filter(mayBeUsual), ({ bins }) => [
    countWithin(bins, onsetMs - OPENING.maxMs, onsetMs),
  ]).slice(0, MAX_EXAMINED);

/** The flows that were usual before `onsetMs`, and then the usual kinds in those that have several. */
export const usualWork = (log: FlowLog, onsetMs: number): readonly Work[] => {
  const { success = [], neutral = [] } = Object.groupBy(log.results, ({ outcome }) => outcome);
  const flows = [...success.filter(mayBeUsual), ...busiest(neutral, onsetMs)];
  const parts = flows.flatMap(({ outcome, kinds }) =>
    kinds.length > 1 ? busiest(kinds, onsetMs).map((kind) => flowOf(outcome, [kind])) : [],
  );
  return [...flows, ...parts].flatMap((flow) => workOf(flow, onsetMs, log) ?? []);
};

/**
 * In a slow log, chance alone makes pauses that outlast `MIN_LOSS_MS`, and a console that watches for hours sees the
 * longest of them. So its drops need more surprise: all of `surprise` from a mean pause of `slowMs` on, and none up to
 * `fastMs`. test/helpers/random-logs.ts measures the false alarms that remain.
 */
const CHANCE_MARGIN = { surprise: 4.5, fastMs: 2000, slowMs: 4000 };

const chanceMarginOf = ({ usual }: Work): number => {
  const { surprise, fastMs, slowMs } = CHANCE_MARGIN;
  return surprise * Math.min(1, Math.max(0, (usual.meanPauseMs - fastMs) / (slowMs - fastMs)));
};

const surpriseOfLoss = ({ bins, usual, opening }: Work): number =>
  surpriseOfDrop(bins, usual, { fromMs: opening.fromMs + MIN_LOSS_MS, toMs: opening.toMs });

const isMissing = (work: Work): boolean =>
  work.opening.toMs - work.opening.fromMs >= MIN_LOSS_MS &&
  shareOfUsual(work.bins, work.usual, work.opening) < DROPPED_SHARE &&
  surpriseOfLoss(work) >= CERTAIN.oneForOne + chanceMarginOf(work);

/** Whether new lines come in the place of the work: other lines of success, or any that a new run has brought. */
const isReworded = ({ kinds, usual, opening, bins }: Work, log: FlowLog): boolean => {
  const runs = new Set(kinds.map(({ line }) => line.invocation));
  const neutralKinds = kindsNewSince(
    log.results.filter(({ outcome }) => outcome === 'neutral'),
    usual.toMs,
  );
  const successors = [
    ...kindsNewSince(
      log.results.filter(({ outcome }) => outcome === 'success'),
      usual.toMs,
    ),
    // The lines of a file do not tell their run.
    ...neutralKinds.filter(({ line }) => line.invocation === undefined || !runs.has(line.invocation)),
  ];
  // The lines with which a program starts are soon over.
  const lately = { fromMs: (opening.fromMs + opening.toMs) / 2, toMs: opening.toMs };
  const missingShare = 1 - shareOfUsual(bins, usual, opening);
  // A release may also log one line where there were several.
  return shareOfUsual(binsOf(successors), usual, lately) >= missingShare / (2 * usual.linesPerEvent);
};

/** The work that has become rare at `onsetMs`, with the log's other lines of success; undefined if there is none. */
export const missingWork = (
  log: FlowLog,
  onsetMs: number,
): (Work & { readonly otherSuccess: Flow }) | undefined => {
  const isUpToOnset = ({ usual }: Work): boolean => onsetMs - usual.toMs <= maxDelayMs(usual, 'error');
  const missing = usualWork(log, onsetMs).filter((work) => isUpToOnset(work) && isMissing(work));
  // Words of success are the better evidence, and one flow is counted, because each job may add a line to several.
  const [work] = sortByScores(missing, ({ outcome, usual }) => [outcome === 'success', usual.perMs]);
  if (work === undefined || isReworded(work, log)) return undefined;
  const successes = log.results.find(({ outcome }) => outcome === 'success')?.kinds ?? [];
  const otherSuccess = flowOf(
    'success',
    successes.filter((kind) => !work.kinds.includes(kind)),
  );
  const timesAsMany = ({ bins }: Flow): number => shareOfUsual(bins, work.usual, work.usual);
  const others = work.outcome === 'success' ? log.results : [...log.results, ...log.chatter];
  const isSideLine =
    1 / (1 + timesAsMany(otherSuccess)) < SIDE_LINE.ofSuccess ||
    others.some((flow) => 1 / timesAsMany(flow) < SIDE_LINE.ofBusiest);
  return isSideLine ? undefined : { ...work, otherSuccess };
};

/** The first failure may follow the last success by a few pauses. An error may also have waited for a timeout. */
const DELAY = { pauses: 6, minMs: 10_000, timeoutMs: 130_000 };

const maxDelayMs = ({ meanPauseMs, longPauseMs }: UsualRate, outcome: Flow['outcome']): number =>
  Math.max(DELAY.pauses * meanPauseMs, longPauseMs, outcome === 'refusal' ? DELAY.minMs : DELAY.timeoutMs);

/**
 * Failures have risen if they are `factor` times as frequent as in the same time before, which is at least `minMs` or
 * so many pauses of the work. The whole past may have had earlier faults, so `pastFactor` is lower.
 */
const RISE = { factor: 3, pastFactor: 2, surprise: 3, minMs: 60_000, pauses: 10 };

/** Whether the failures began, or became much more frequent, when the work dropped. */
const hasRisenWith = ({ bins, outcome }: Flow, { usual, opening }: Work, { known }: FlowLog): boolean => {
  // An error may be logged just before the last success of another thread.
  const fromMs = opening.fromMs - Math.min(DELAY.minMs, 2 * usual.meanPauseMs);
  if (firstMsOf(bins, fromMs) - opening.fromMs > maxDelayMs(usual, outcome)) return false;
  const after = { count: countWithin(bins, fromMs, opening.toMs), ms: opening.toMs - fromMs };
  const exceeds = (factor: number, ms: number): boolean => {
    const before = { count: countWithin(bins, fromMs - ms, fromMs), ms };
    const isMoreFrequent = after.count / after.ms >= (factor * before.count) / before.ms;
    return before.count === 0 || (isMoreFrequent && surpriseOf(before, after) >= RISE.surprise);
  };
  const pastMs = fromMs - known.fromMs + 1;
  const latelyMs = Math.min(pastMs, Math.max(RISE.minMs, RISE.pauses * usual.meanPauseMs, after.ms));
  return exceeds(RISE.factor, latelyMs) && exceeds(RISE.pastFactor, pastMs);
};

/** Failures repeat from this many lines on, if they are spread over this time. */
const REPEATING = { lines: 3, forMs: 5000 };
/**
 * One failure for each piece of work that is missing, within these factors. Far more are the flood of a scanner, of
 * which only a sample may have been read.
 */
const IN_PLACE = { least: 0.25, oneForOne: 0.6, most: 10 };
/** Clients may mistype their passwords at any rate, so refusals count only if at most this share of the work is left. */
const LEFT_BESIDE_REFUSALS = 0.35;
/** With at most this share of its usual lines, the work has all but stopped. */
export const STOPPED_SHARE = 0.2;

/** Whether the log's last word is an error that it has never had, as when the thread that does the work has died. */
const endsWithNewError = ({ kinds, bins }: Flow, work: Work, log: FlowLog): boolean =>
  kinds.some(({ line }) => severityOf(line) <= ERROR) &&
  kinds.every((kind) => firstMsOf(kind.bins) >= lastMsOf(work.bins)) &&
  // A batch that has ended says so.
  kindsNewSince([...log.results, ...log.chatter], lastMsOf(bins) - 1).length === 0;

const explainsLoss = (failure: Flow, work: Work): boolean => {
  const { usual, opening } = work;
  // Failures beside work at its usual rate do not explain why that work has ended later.
  const untilLast = { fromMs: opening.fromMs, toMs: lastMsOf(work.bins, opening.toMs) };
  const fromMs =
    shareOfUsual(work.bins, usual, untilLast) < DROPPED_SHARE ? untilLast.fromMs : untilLast.toMs;
  const count = countWithin(failure.bins, fromMs, opening.toMs);
  const lastedMs = lastMsOf(failure.bins, opening.toMs) - firstMsOf(failure.bins, fromMs);
  // A batch may end with an error or two, just like a worker that has died. Such work has only stopped.
  if (count < REPEATING.lines || lastedMs < REPEATING.forMs) return false;
  const surprise = surpriseOfLoss(work);
  const leftShare = shareOfUsual(work.bins, usual, opening);
  const perMissing = shareOfUsual(failure.bins, usual, opening) / (1 - leftShare);
  const perMissingEvent = perMissing * usual.linesPerEvent;
  const isEnough = perMissingEvent >= IN_PLACE.least;
  const isFlood = perMissing > IN_PLACE.most;
  if (failure.outcome === 'refusal')
    return surprise >= CERTAIN.weakSigns && isEnough && !isFlood && leftShare <= LEFT_BESIDE_REFUSALS;
  if (surprise < CERTAIN.failures + chanceMarginOf(work) && perMissingEvent < IN_PLACE.oneForOne)
    return false;
  // A program that cannot work at all may say so only now and then.
  return failure.outcome === 'error'
    ? isEnough || leftShare <= STOPPED_SHARE
    : !isFlood && (isEnough || leftShare === 0);
};

/** The failures that have taken the place of the work, all of one outcome; undefined if there are none. */
export const failuresInPlaceOf = (work: Work, log: FlowLog): Flow | undefined => {
  const risen = log.failures.filter((flow) => hasRisenWith(flow, work, log));
  return (['error', 'setback', 'refusal'] as const)
    .map((outcome) =>
      flowOf(
        outcome,
        risen.flatMap((flow) => (flow.outcome === outcome ? flow.kinds : [])),
      ),
    )
    .find((failure) => failure.kinds.length > 0 && explainsLoss(failure, work));
};

/** The work is back at `share` of its usual rate, in the last `fromMs` or any multiple, if that is no chance. */
const RETURN = { share: 0.75, surprise: 7, fromMs: 8000 };
/**
 * A fault has ended after `quietMs` without a failure, and a run of successes that has only this `chance` to occur during
 * it. One success is enough after so many of the `longestPauses` between the failures, or if `totalTries` have all failed.
 */
const RUN = { chance: 0.01, quietMs: 3000, longestPauses: 3, totalTries: 20 };

/** Whether the work has been at about its usual rate lately, although it was not before. */
export const hasReturned = ({ bins, usual }: Work, { known: { toMs } }: FlowLog): boolean => {
  if (shareOfUsual(bins, usual, { fromMs: usual.toMs, toMs }) >= RETURN.share) return true;
  for (let ms = RETURN.fromMs; ms < toMs - usual.toMs; ms *= 1.5) {
    const lately = { fromMs: toMs - ms, toMs };
    const before = sampleOf(bins, usual, { fromMs: usual.toMs, toMs: lately.fromMs });
    const isBetter = surpriseOf(before, sampleOf(bins, usual, lately)) >= RETURN.surprise;
    const isRealChange = isBetter && before.count * usual.meanPauseMs < RETURN.share * before.ms;
    if (isRealChange && shareOfUsual(bins, usual, lately) >= RETURN.share) return true;
  }
  return false;
};

/** Whether more work has succeeded in a row than the fault would have let through. */
export const succeedsAgain = ({ bins, usual }: Work, failure: Flow, { known }: FlowLog): boolean => {
  const fault = { fromMs: usual.toMs, toMs: lastMsOf(failure.bins) };
  const tries = Math.max(1, (fault.toMs - fault.fromMs) / usual.meanPauseMs);
  // Half a success is added, because a few failures in a row do not prove that every try fails.
  const successChance = Math.min(DROPPED_SHARE, (sampleOf(bins, usual, fault).count + 0.5) / (tries + 1));
  const { count, ms } = sampleOf(bins, usual, { fromMs: fault.toMs, toMs: known.toMs });
  const failurePausesMs = pausesBetween(joinBins(failure.bins.filter(({ toMs }) => toMs > fault.fromMs))).map(
    ({ fromMs, toMs }) => toMs - fromMs,
  );
  const wasTotal = tries >= RUN.totalTries && countWithin(bins, fault.fromMs, fault.toMs) === 0;
  if (wasTotal && count > 0) return true;
  const areFailuresOverdue =
    count > 0 && failurePausesMs.length > 2 && ms > RUN.longestPauses * Math.max(...failurePausesMs);
  return ms >= RUN.quietMs && (areFailuresOverdue || tries * successChance ** count < RUN.chance);
};

/**
 * Failures have ceased after so many of their pauses. If no success follows, the loss counts for as long as the work had
 * lasted, within these limits.
 */
const CEASED = { pauses: 10, minHeldMs: 900_000, maxHeldMs: 3_600_000 };

/** Whether failures are still logged, or have ceased with nothing in their place, or are over. */
export const courseOf = (failure: Flow, work: Work, log: FlowLog): 'repeating' | 'ceased' | 'over' => {
  const firstMs = firstMsOf(failure.bins, work.usual.toMs - 1);
  const lastMs = lastMsOf(failure.bins);
  const count = countWithin(failure.bins, firstMs, lastMs);
  // The pauses between retries may double each time.
  const lastPauseMs = lastMs - lastMsOf(failure.bins.filter(({ toMs }) => toMs < lastMs));
  const pauseMs =
    count < 2 ? 0 : Math.max((lastMs - firstMs) / count, Math.min(lastPauseMs, lastMs - firstMs));
  const silentMs = log.known.toMs - lastMs;
  if (silentMs <= Math.max(MIN_LOSS_MS, CEASED.pauses * pauseMs)) return 'repeating';
  const heldMs = Math.min(
    CEASED.maxHeldMs,
    Math.max(CEASED.minHeldMs, work.usual.toMs - firstMsOf(work.bins)),
  );
  return silentMs <= heldMs && endsWithNewError(failure, work, log) ? 'ceased' : 'over';
};
