/**
 * Decides whether the usual lines of success of one log have stopped or go on. That is how a service without an access
 * log shows its impact: a new failure is an outage if they stop with it, and is harmless while they go on. Times are on
 * the node's wall clock, ms. Pure.
 */

import { ACCESS_STATUS, blamesPeer, isCritical, severityOf } from '../logs/error-line.ts';
import { redactLogLine } from '../logs/file-lines.ts';
import { isRefusal, labelOf, namesDeed } from '../logs/line-outcome.ts';
import { WARNING } from '../logs/log-types.ts';
import type { LostSuccess } from '../model/lost-success.ts';
import type { LogLine } from '../model/observation.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { NEW_NORMAL_MS } from './baseline.ts';
import { type Coverage, SILENCE, type Span } from './episodes.ts';
import {
  binsOf,
  byOutcome,
  type Flow,
  type FlowLog,
  familyOf,
  flowLogOf,
  flowOf,
  isFailure,
  type LoggedKind,
} from './line-flows.ts';
import {
  countWithin,
  firstMsOf,
  joinBins,
  lastMsOf,
  pausesBetween,
  riseMsOf,
  sampleOf,
  shareOfUsual,
} from './line-rates.ts';
import {
  courseOf,
  failuresInPlaceOf,
  hasReturned,
  MIN_LOSS_MS,
  mayBeUsual,
  missingWork,
  STOPPED_SHARE,
  succeedsAgain,
  usualWork,
  type Work,
  workOf,
} from './lost-work.ts';

export type { LoggedKind } from './line-flows.ts';

/** A log is searched for onsets in this many of its flows of each sort, which bounds the cost. */
const MAX_FLOWS = 3;
/** The present rates are those of so many usual events, or of at least `minMs`. */
const PRESENT = { events: 100, minMs: 60_000 };
const UNSETTLED_SHARE = 0.25;
const MAX_HARMLESS_KINDS = 8;

/** One significant digit keeps a displayed rate stable. */
const perMinuteOf = (perMs: number): number => Number((perMs * 60_000).toPrecision(1));

const isRequest = ({ line }: LoggedKind): boolean => ACCESS_STATUS.test(line.text);

/** The line of the kind that was logged most often in a span. */
const commonestLine = ({ kinds }: Flow, { fromMs, toMs }: Span): LogLine | undefined =>
  sortByScores(kinds, ({ bins }) => [
    Math.round(Math.log2(countWithin(bins, fromMs, toMs))),
    -firstMsOf(bins),
  ])[0]?.line;

/** When the latest series of failures began, and when they became more frequent. */
const onsetsOf = ({ bins }: Flow, { known }: FlowLog): readonly number[] => {
  const joined = joinBins(bins);
  const riseMs = riseMsOf(joined, known) ?? firstMsOf(joined);
  const meanPauseMs = (lastMsOf(joined) - riseMs) / countWithin(joined, riseMs - 1, Infinity);
  const longPause = pausesBetween(joined).findLast(
    ({ fromMs, toMs }) => toMs - fromMs > Math.max(MIN_LOSS_MS, SILENCE.pauses * meanPauseMs),
  );
  return [...new Set([Math.max(riseMs, longPause?.toMs ?? riseMs), riseMs])].map((ms) => ms - 1);
};

/** The times of the last lines of the busiest flows of work that have been silent for a while. */
const endsOfWork = ({ results, known }: FlowLog): readonly number[] =>
  sortByScores(
    results.filter((flow) => known.toMs - lastMsOf(flow.bins) >= MIN_LOSS_MS && mayBeUsual(flow)),
    ({ outcome, bins }) => [outcome === 'success', countWithin(bins, -Infinity, Infinity)],
  )
    .slice(0, MAX_FLOWS)
    .map(({ bins }) => lastMsOf(bins));

const describeUsual = (work: Work & { readonly otherSuccess: Flow }, present: Span): LostSuccess['usual'] => {
  const { bins, usual, otherSuccess } = work;
  const line = commonestLine(work, usual);
  const leftShare = shareOfUsual(bins, usual, present);
  const allLeft = leftShare + shareOfUsual(otherSuccess.bins, usual, present);
  return {
    label: line === undefined || ACCESS_STATUS.test(line.text) ? '' : labelOf(line),
    perMinute: perMinuteOf(usual.perMs),
    perMinuteNow: perMinuteOf(leftShare * usual.perMs),
    isLost: allLeft / (1 + shareOfUsual(otherSuccess.bins, usual, usual)) <= STOPPED_SHARE,
  };
};

const presentOf = ({ usual }: Work, { known: { toMs } }: FlowLog): Span => ({
  fromMs: Math.max(usual.toMs, toMs - Math.max(PRESENT.minMs, PRESENT.events * usual.meanPauseMs)),
  toMs,
});

/** If more than this was not read between the usual lines and the first failure, the time of day may differ, ms. */
const MAX_UNREAD_MS = 900_000;

/** The loss of work that began at `onsetMs`, if failures have taken its place and it still lasts. */
const failingSince = (onsetMs: number, log: FlowLog): LostSuccess | undefined => {
  const work = missingWork(log, onsetMs);
  const failure = work && failuresInPlaceOf(work, log);
  if (!work || !failure || hasReturned(work, log) || succeedsAgain(work, failure, log)) return undefined;
  const course = courseOf(failure, work, log);
  const firstMs = firstMsOf(failure.bins, work.usual.toMs - 1);
  const sinceMs = log.wallMsOf(Math.min(firstMs, lastMsOf(failure.bins)));
  const present = presentOf(work, log);
  // The onset is known only roughly, so the beginning of a loss may still have work at the usual rate.
  const settledMs = work.usual.toMs + UNSETTLED_SHARE * (present.toMs - work.usual.toMs);
  const usual = describeUsual(work, { ...present, fromMs: Math.max(present.fromMs, settledMs) });
  const unreadMs = sinceMs - log.wallMsOf(work.usual.fromMs) - (firstMs - work.usual.fromMs);
  const isComparable = usual?.isLost || unreadMs < MAX_UNREAD_MS;
  const line = commonestLine(failure, course === 'ceased' ? log.known : present);
  if (course === 'over' || !isComparable || line === undefined) return undefined;
  const { unit, invocation, text, priority } = redactLogLine(line);
  const perMs = course === 'ceased' ? 0 : shareOfUsual(failure.bins, work.usual, present) * work.usual.perMs;
  const quote = { text, priority, perMinute: perMinuteOf(perMs) };
  return { unit, state: 'failing', sinceMs, invocation, usual, failure: quote };
};

/** Work has simply stopped if it had `events`, and has been silent for so many pauses of each sort. */
const STOP = { events: 10, meanPauses: 12, longPauses: 4, regularPauses: 4 };
/** A batch may have ended, so a stop is news only for as long as the work had lasted, within these limits, ms. */
const NEWS_MS = { min: 300_000, max: 900_000 };
/** Errors that began this long before the end of the work, and go on, were weighed as its possible reason, ms. */
const LEAD_MS = 120_000;

/** The work that has stopped at `endMs` without a failure. */
const stoppedSince = (endMs: number, log: FlowLog): LostSuccess | undefined => {
  const hasNewError = log.failures.some(
    ({ outcome, bins }) =>
      outcome === 'error' && firstMsOf(bins) > endMs - LEAD_MS && countWithin(bins, endMs, Infinity) > 2,
  );
  const work = hasNewError ? undefined : missingWork(log, endMs);
  // Requests are counted elsewhere.
  if (work === undefined || work.kinds.some(isRequest) || lastMsOf(work.bins) > endMs) return undefined;
  const { meanPauseMs, longPauseMs, isRegular } = work.usual;
  const lastedMs = endMs - firstMsOf(work.bins);
  const dueMs = isRegular
    ? STOP.regularPauses * meanPauseMs
    : Math.max(STOP.meanPauses * meanPauseMs, STOP.longPauses * longPauseMs);
  const overdueMs = log.known.toMs - endMs - dueMs;
  const isSteady = isRegular || lastedMs >= STOP.events * meanPauseMs;
  const usual = describeUsual(work, { fromMs: endMs, toMs: log.known.toMs });
  const line = commonestLine(work, work.usual);
  if (!isSteady || overdueMs <= 0 || !usual?.isLost || line === undefined) return undefined;
  const { unit, invocation } = line;
  const isOld = overdueMs > Math.min(NEWS_MS.max, Math.max(NEWS_MS.min, lastedMs));
  return { unit, state: 'stopped', sinceMs: log.wallMsOf(endMs), invocation, usual, isOld };
};

/** Work goes on at `share` of its usual rate, measured over at least `events`. Less will do beside refused clients. */
const GOING_ON = { share: 0.8, shareBesideRefusals: 0.5, events: 3 };
/** The most lines of each level that a success makes up for. A program may log that a job is done although it failed. */
const PER_SUCCESS = { errors: 0.5, warnings: 2 };

/** Whether logins or requests are seen to succeed beside these refusals, which began at `onsetMs`. */
const goesOnBesideRefusals = (refusals: Flow, onsetMs: number, log: FlowLog): boolean => {
  const success = log.results.find(({ outcome }) => outcome === 'success');
  const kinds = log.results.flatMap((flow) => flow.kinds);
  const work = (success && workOf(success, onsetMs, log)) ?? workOf(flowOf('neutral', kinds), onsetMs, log);
  if (work === undefined) return false;
  const { bins, usual, outcome } = work;
  const present = presentOf(work, log);
  // A line without a word of success may be logged for a refused client as well.
  const doubtfulShare = outcome === 'success' ? 0 : shareOfUsual(refusals.bins, usual, present);
  return (
    sampleOf(bins, usual, present).count >= GOING_ON.events &&
    shareOfUsual(bins, usual, present) - doubtfulShare >= GOING_ON.shareBesideRefusals
  );
};

/** Whether all the usual work is seen to succeed beside these errors, which began at `onsetMs`. */
const goesOnBesideErrors = (errors: Flow, onsetMs: number, log: FlowLog): boolean => {
  // Requests that succeed may be health checks, and lines that name no deed may be anything.
  const success = log.results.find((flow) => flow.outcome === 'success' && mayBeUsual(flow));
  const kinds = (
    success?.kinds ?? log.results.flatMap((flow) => flow.kinds).filter(({ line }) => namesDeed(line.text))
  ).filter((kind) => !isRequest(kind));
  const work = workOf(flowOf('success', kinds), onsetMs, log);
  if (work === undefined) return false;
  const { bins, usual } = work;
  const present = presentOf(work, log);
  const leftShare = shareOfUsual(bins, usual, present);
  const level = errors.kinds.some(({ line }) => severityOf(line) === WARNING) ? 'warnings' : 'errors';
  const isOverdue = ({ bins, usual }: Work): boolean =>
    onsetMs - usual.toMs < GOING_ON.events * usual.meanPauseMs &&
    log.known.toMs - lastMsOf(bins) > GOING_ON.events * Math.max(usual.meanPauseMs, usual.longPauseMs);
  return (
    sampleOf(bins, usual, present).count >= GOING_ON.events &&
    leftShare >= GOING_ON.share &&
    shareOfUsual(errors.bins, usual, present) <= PER_SUCCESS[level] * leftShare &&
    !usualWork(log, onsetMs).some(isOverdue)
  );
};

/** A peer that does not answer, or a critical error, may cost work that the log does not show. */
const mayBeHarmless = ({ isError, line }: LoggedKind): boolean =>
  isError && !isCritical(line.text) && (isRefusal(line.text) || !blamesPeer(line));

/** Says which of the recent failures cost no work; undefined if none is seen not to. */
const workingBeside = (recent: readonly Flow[], log: FlowLog): LostSuccess | undefined => {
  const { refusals = [], errors = [] } = Object.groupBy(
    recent.filter(({ kinds }) => kinds.some(mayBeHarmless)),
    ({ outcome }) => (outcome === 'refusal' ? 'refusals' : 'errors'),
  );
  const allRefusals =
    refusals.length > 0
      ? [
          flowOf(
            'refusal',
            refusals.flatMap(({ kinds }) => kinds),
          ),
        ]
      : [];
  const harmless = [...allRefusals, ...errors.slice(0, MAX_FLOWS)]
    .map((flow) => ({ ...flow, onsetMs: onsetsOf(flow, log).at(-1) ?? 0 }))
    .filter((flow) =>
      (flow.outcome === 'refusal' ? goesOnBesideRefusals : goesOnBesideErrors)(flow, flow.onsetMs, log),
    );
  const lines = harmless.flatMap(({ outcome, kinds }) =>
    sortByScores(kinds.filter(mayBeHarmless), ({ bins }) => [-firstMsOf(bins)])
      .slice(outcome === 'refusal' ? -1 : -MAX_HARMLESS_KINDS)
      .map(({ line }) => redactLogLine(line)),
  );
  if (lines[0] === undefined) return undefined;
  const sinceMs = log.wallMsOf(Math.min(...harmless.map(({ onsetMs }) => onsetMs)));
  return {
    unit: lines[0].unit,
    state: 'working',
    sinceMs,
    harmlessErrors: lines.map(({ text }) => text).toSorted(),
  };
};

/** Whether the older lines of a log are worth reading: failures repeat, or no work has been logged since one. */
export const mayHaveLostSuccess = (kinds: readonly LoggedKind[], nowMs: number): boolean => {
  const parts = byOutcome(kinds);
  const failures = binsOf(parts.filter((kind) => isFailure(familyOf(kind).outcome)));
  if (countWithin(failures, nowMs - SILENCE.maxMs, Infinity) > 2) return true;
  const successes = binsOf(parts.filter((kind) => familyOf(kind).outcome === 'success'));
  const lastSuccessMs = lastMsOf(successes);
  // The few warnings of a start are no reason.
  const lastedMs = lastMsOf(failures) - firstMsOf(failures, lastSuccessMs);
  return (
    lastedMs >= MIN_LOSS_MS ||
    (successes.length > 0 && nowMs - firstMsOf(failures, lastSuccessMs) >= MIN_LOSS_MS)
  );
};

/**
 * What the usual lines of a log say at `nowMs`; undefined if nothing is amiss, or if they give no evidence. `kinds` has
 * each line of the log once, at any level and including successful requests. `past` is undefined while only the recent
 * lines have been read. The texts of the result are redacted, and `sinceMs` is its only point in time.
 */
export const lostSuccessOf = (
  kinds: readonly LoggedKind[],
  past: Coverage | undefined,
  nowMs: number,
): LostSuccess | undefined => {
  if (kinds.length === 0) return undefined;
  const log = flowLogOf(byOutcome(kinds), past, nowMs);
  if (!log.results.some(mayBeUsual)) return undefined;
  const latest = sortByScores(log.failures, ({ bins }) => [lastMsOf(bins)]);
  const countSince = ({ bins }: Flow, ms: number): number => countWithin(bins, log.known.toMs - ms, Infinity);
  const recent = sortByScores(
    latest.filter((flow) => countSince(flow, SILENCE.maxMs) > 0),
    (flow) => [countSince(flow, SILENCE.maxMs)],
  );
  const endsMs = endsOfWork(log).filter((ms) => nowMs - log.wallMsOf(ms) < NEW_NORMAL_MS.error);
  // Failures that begin with a name are a flow each.
  const allRecent =
    recent.length > MAX_FLOWS
      ? [
          flowOf(
            'error',
            recent.flatMap((flow) => flow.kinds),
          ),
        ]
      : [];
  const onsetsMs = [...recent.slice(0, MAX_FLOWS), ...allRecent].flatMap((flow) => onsetsOf(flow, log));
  for (const onsetMs of latest.length > 0 ? new Set([...onsetsMs, ...endsMs]) : []) {
    const loss = nowMs - log.wallMsOf(onsetMs) < NEW_NORMAL_MS.error && failingSince(onsetMs, log);
    if (loss) return loss;
  }
  const stop = endsMs
    .values()
    .map((endMs) => stoppedSince(endMs, log))
    .find(Boolean);
  return stop?.isOld === false ? stop : (workingBeside(recent, log) ?? stop);
};
