/**
 * Follows the requests for one path over time. Each path has three series, for errors, rejections and delays. A run is a
 * stretch of a series with unusually many bad requests. The time 0 marks an undated sample from the older part of the
 * log. `addToSeries` begins and ends runs, and `classifyRun` decides which are outages. A series is changed in place.
 */

import { isServerError } from '../logs/access/outcome.ts';
import type { RequestCount } from '../model/measurement-schema.ts';
import type { RequestFailure, UnitTraffic } from '../model/traffic.ts';
import { UNUSUAL_FACTOR } from './baseline.ts';
import { badShare, type Counts, countOf, sumCounts, total } from './request-counts.ts';

type Interval = Counts & { readonly atMs: number };

/** Consecutive intervals in which unusually many requests have failed. */
type FailureRun = Counts & {
  readonly sinceMs: number;
  /** The successful requests per ms just before the run; undefined if only an undated sample precedes it. */
  readonly goodRateBefore: number | undefined;
  readonly outcomes: Map<string, number>;
  lastBadMs: number;
  badIntervals: number;
  /** The successes in the intervals after the last failure. */
  goodSinceBad: number;
};

/**
 * The requests for one path, of which the server errors, the rejections (4xx) or the slow answers count as bad. Clients
 * cause the last two all the time, so they matter only where they replace the successes.
 */
export type Series = {
  readonly path: string;
  readonly category: 'errors' | 'rejections' | 'delays';
  /** The counts outside of runs. */
  readonly usual: Counts;
  /** The path has been answered with 2xx. A redirect proves nothing, because many servers redirect every path. */
  hasWorked?: boolean;
  recent: readonly Interval[];
  run?: FailureRun;
  endedOutage?: UnitTraffic['endedOutage'];
};

/** The path of the series that count all paths together. */
export const ALL_PATHS = '';

export const INTERVAL_MS = 5000;
export const INTERVALS_KEPT = 60;
export const RATE_WINDOW_MS = 30_000;
/** The smallest share of bad requests that begins a run. */
const MIN_BAD_SHARE = { errors: 0.02, rejections: 0.5, delays: 0.25 };
/** A run is reported from this size on. The errors during one restart are over sooner. */
export const MIN_RUN_SIZE = { bad: 5, intervals: 3 };
/** Without a dated past, this many failures confirm a run, instead of its duration and a comparison of rates. */
const FAILURES_WITHOUT_PAST = 100;
/** These statuses reject the content of a request, as for a declined payment. Only very many of them are a fault. */
const CONTENT_REJECTED = { statuses: ['402', '409', '412', '416', '422'], confirmed: 100 };
/** A run is over after enough successes that this many failures would have been expected among them. */
const EXPECTED_FAILURES = 5;
/** A path has worked before if its earlier successes are less likely than this at the present share of failures. */
const MAX_COINCIDENCE = 0.02;
/**
 * The values of `surpriseOf` from which a run is suspected and confirmed. Every site has a background of errors.
 * Thousands of runs a day are tested, so a confirmed one must be very unlikely.
 */
export const SURPRISE = { suspected: 4, confirmed: 12 };
/** A run ends if no failure follows for eight times the usual gap between them, within these limits, ms. */
const EXPIRY_MS = { least: 20_000, most: 300_000 };

const MAJORITY = 0.5;
/** The successes of a run, or of one interval, count as undiminished if they reach this share of the expected ones. */
export const UNDIMINISHED_SHARE = { run: 0.8, interval: 0.85 };
const MAX_REQUESTS_TO_RECOVER = 100;
/** The usual counts are halved when they exceed this total. */
const MAX_USUAL_REQUESTS = 10_000;
/** A run with this many requests and less than this share of failures is background noise. */
const BACKGROUND = { requests: 200, share: 0.25 };

/**
 * Whether the outcome counts as bad in this series. Many paths always redirect, so a redirect counts as a rejection
 * only for all paths together, as in a redirect loop.
 */
const isBad = ({ path, category }: Series, outcome: string): boolean => {
  if (outcome === 'slow') return category === 'delays';
  if (category === 'delays') return false;
  if (category === 'errors') return isServerError(outcome);
  if (isServerError(outcome)) return false;
  return outcome !== 'ok' && (path === ALL_PATHS || !outcome.startsWith('3'));
};

/** The share of bad requests that begins a run: clearly above the usual one, or halfway from that to 100 %. */
const unusualShareOf = ({ category, usual }: Series): number =>
  Math.max(MIN_BAD_SHARE[category], Math.min(UNUSUAL_FACTOR * badShare(usual), (1 + badShare(usual)) / 2));

/** How unlikely the run is at the usual share of bad requests: the logarithm of the ratio of the two likelihoods. */
export const surpriseOf = ({ usual }: Series, run: FailureRun): number => {
  // A short past may have had no failure by chance, so two are assumed.
  const expected = (usual.bad + 2) / (total(usual) + 4);
  const share = badShare(run);
  const successTerm = run.good === 0 ? 0 : run.good * Math.log((1 - share) / (1 - expected));
  return share > expected ? run.bad * Math.log(share / expected) + successTerm : 0;
};

export const commonestOutcome = ({ outcomes }: FailureRun): string =>
  [...outcomes].toSorted((one, other) => other[1] - one[1])[0]?.[0] ?? '';

/** Whether the run has enough failures, over enough time, to be more than a suspicion. */
const isLargeEnough = (series: Series, run: FailureRun): boolean => {
  // The part that is read of a very busy log covers only a moment.
  const isBrief =
    run.badIntervals < MIN_RUN_SIZE.intervals &&
    (run.goodRateBefore !== undefined || run.bad < FAILURES_WITHOUT_PAST);
  const { statuses, confirmed } = CONTENT_REJECTED;
  const minFailures = statuses.includes(commonestOutcome(run)) ? confirmed : MIN_RUN_SIZE.bad;
  return run.bad >= minFailures && !isBrief && badShare(run) >= unusualShareOf(series);
};

/** Whether the failures come on top of the usual successes, as those of a scanner do, instead of replacing them. */
const isExtraTraffic = ({ category, recent }: Series, run: FailureRun): boolean => {
  // Without an earlier rate to compare, rejections and delays are an outage only if they are many and nothing succeeds.
  if (run.goodRateBefore === undefined)
    return category !== 'errors' && (run.good !== 0 || run.bad < FAILURES_WITHOUT_PAST);
  const durationMs = (recent.at(-1)?.atMs ?? 0) - run.sinceMs + INTERVAL_MS;
  const expectedGood = run.goodRateBefore * durationMs;
  if (category !== 'errors')
    return expectedGood - run.good < Math.max(EXPECTED_FAILURES, expectedGood * MIN_BAD_SHARE[category]);
  const keepsSucceeding = run.good >= MIN_RUN_SIZE.bad && run.good > UNDIMINISHED_SHARE.run * expectedGood;
  return badShare(run) >= MAJORITY && keepsSucceeding;
};

/**
 * A run is `suspected` while the evidence is weak. If the path did not work before, it has failed `always` (since the
 * log began at `firstMs`) or was `untried`. Otherwise the failures are `extra` traffic, or a `new` outage.
 */
export const classifyRun = (series: Series, run: FailureRun, firstMs = 0): RequestFailure['novelty'] => {
  if (!isLargeEnough(series, run)) return 'suspected';
  const chanceOfEarlierSuccesses = ((run.good + 1) / (total(run) + 1)) ** series.usual.good;
  if (chanceOfEarlierSuccesses >= MAX_COINCIDENCE || badShare(series.usual) >= MAJORITY)
    return run.sinceMs - firstMs < RATE_WINDOW_MS ? 'always' : 'untried';
  if (surpriseOf(series, run) < SURPRISE.confirmed) return 'suspected';
  return isExtraTraffic(series, run) ? 'extra' : 'new';
};

/** Whether the newest intervals, at least two, have enough requests to prove a recovery, and few of those are bad. */
const hasRecovered = (series: Series, run: FailureRun): boolean => {
  const neededRequests = Math.min(MAX_REQUESTS_TO_RECOVER, EXPECTED_FAILURES / badShare(run));
  const firstIndex = series.recent.findLastIndex(
    (_, at) => at < series.recent.length - 1 && total(sumCounts(series.recent.slice(at))) >= neededRequests,
  );
  const limit = Math.min(unusualShareOf(series), badShare(run) / UNUSUAL_FACTOR);
  return firstIndex >= 0 && badShare(sumCounts(series.recent.slice(firstIndex))) < limit;
};

/** Whether the last failure is so long ago that the run is over: see `EXPIRY_MS`. */
export const hasExpired = ({ sinceMs, lastBadMs, bad, good }: FailureRun, nowMs: number): boolean => {
  // The first failures of a quiet site do not show yet how far apart its requests are.
  const gapMs = good === 0 && bad < MIN_RUN_SIZE.bad ? Infinity : (lastBadMs - sinceMs + INTERVAL_MS) / bad;
  return nowMs - lastBadMs > Math.min(EXPIRY_MS.most, Math.max(EXPIRY_MS.least, 8 * gapMs));
};

const addToUsual = ({ usual }: Series, { good, bad }: Counts): void => {
  // Old counts fade, so that the history follows a slow change.
  const weight = total(usual) > MAX_USUAL_REQUESTS ? 0.5 : 1;
  usual.good = usual.good * weight + good;
  usual.bad = usual.bad * weight + bad;
};

/** How many of the successes since the run's last failure would have failed at its earlier share. */
export const sparedBy = (run: FailureRun): number =>
  Number(((run.goodSinceBad * run.bad) / (total(run) - run.goodSinceBad)).toFixed(1));

/** Ends the run and adds its counts to the usual ones, unless it was an outage, which must not become usual. */
const endRun = (series: Series, run: FailureRun): void => {
  const novelty = classifyRun(series, run);
  if (novelty !== 'new') addToUsual(series, run);
  // A console that was opened during an outage does not know that it was new, but sees its end all the same.
  const wasOutage =
    series.category === 'errors' && novelty !== 'suspected' && badShare(run) >= BACKGROUND.share;
  if (novelty === 'new' || wasOutage) series.endedOutage = { lastMs: run.lastBadMs, spared: sparedBy(run) };
  series.run = undefined;
};

export const isSuccess = ({ outcome }: RequestCount): boolean => outcome === 'ok' || outcome === 'slow';

/**
 * Whether the request counts as good in this series. For errors, any answer below 400 does, because it shows that the
 * server works. For rejections and delays, only a fast success does. During a run, so does a redirect from a path that
 * has worked: a login form redirects whoever it accepts, and would otherwise seem to reject everybody.
 */
const isGood = ({ category, path, run, hasWorked }: Series, request: RequestCount): boolean => {
  const isRedirect = request.outcome.startsWith('3');
  if (category === 'errors') return isSuccess(request) || isRedirect;
  const acceptsRedirects = category === 'rejections' && path !== ALL_PATHS && hasWorked && run !== undefined;
  return request.outcome === 'ok' || (isRedirect && acceptsRedirects === true);
};

/** The successful requests per ms before `atMs`; undefined if only an undated sample precedes that time. */
export const goodRateOf = ({ recent }: Series, atMs: number): number | undefined => {
  const recentIntervals = recent.filter((one) => atMs - one.atMs <= EXPIRY_MS.most);
  return recent.at(-1)?.atMs === 0
    ? undefined
    : sumCounts(recentIntervals).good / (atMs - (recentIntervals[0]?.atMs ?? 0) || INTERVAL_MS);
};

const extendRun = (
  run: FailureRun,
  { atMs, good, bad }: Interval,
  failures: readonly RequestCount[],
): void => {
  run.good += good;
  run.bad += bad;
  run.goodSinceBad = bad > 0 ? 0 : run.goodSinceBad + good;
  if (bad > 0) {
    run.lastBadMs = atMs;
    run.badIntervals += 1;
  }
  for (const { outcome, count } of failures)
    run.outcomes.set(outcome, (run.outcomes.get(outcome) ?? 0) + count);
};

/** Adds one interval to the series, and begins, extends or ends its run. */
export const addToSeries = (
  series: Series,
  atMs: number,
  requests: readonly RequestCount[],
  delayMs: number,
): void => {
  series.hasWorked ||= requests.some(isSuccess);
  const failures = requests.filter(({ outcome }) => isBad(series, outcome));
  const good = countOf(requests.filter((request) => isGood(series, request)));
  const interval = { atMs, good, bad: countOf(failures) };
  if (total(interval) === 0) return;
  if (series.run && hasExpired(series.run, atMs - delayMs)) endRun(series, series.run);
  const recentIntervals = series.recent.filter((one) => atMs - one.atMs <= EXPIRY_MS.most);
  if (interval.bad > 0 && badShare(interval) >= unusualShareOf(series)) {
    const goodRateBefore = goodRateOf(series, atMs);
    const emptyCounts = { good: 0, bad: 0, badIntervals: 0, goodSinceBad: 0, outcomes: new Map() };
    series.run ??= { ...emptyCounts, sinceMs: atMs, lastBadMs: atMs, goodRateBefore };
  }
  series.recent = [...recentIntervals.slice(1 - INTERVALS_KEPT), interval];
  const { run } = series;
  if (run === undefined) {
    addToUsual(series, interval);
    return;
  }
  extendRun(run, interval, failures);
  // A low, lasting share of failures must become the path's usual one, or a later outage would not count as new.
  const isLong = total(run) >= BACKGROUND.requests && run.badIntervals >= MIN_RUN_SIZE.intervals;
  const isBackgroundNoise = isLong && badShare(run) < BACKGROUND.share && classifyRun(series, run) !== 'new';
  if (isBackgroundNoise || hasRecovered(series, run)) endRun(series, run);
};
