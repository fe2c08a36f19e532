/**
 * Finds the requests that keep failing in the access log of one unit, by comparing each path with its own past, and
 * sums up the unit's traffic. The input is the counts of consecutive intervals. A history is changed in place, and has
 * no I/O and no clock.
 * Each path has three series, for errors, rejections and delays. A run is a stretch of a series with unusually many bad
 * requests. The time 0 marks an undated sample from the older part of the log. `addToSeries` begins and ends runs,
 * `classifyRun` decides which are outages, and `failuresOf` which are reported.
 */

import { isServerError } from '../logs/access/outcome.ts';
import type { RequestCount } from '../model/measurement-schema.ts';
import type { PathTraffic, RequestFailure, UnitTraffic } from '../model/traffic.ts';
import { UNUSUAL_FACTOR } from './baseline.ts';
import { badShare, type Counts, countOf, shareOf, sum, sumCounts, total } from './request-counts.ts';
import type { UsualDurations } from './request-durations.ts';
import {
  durationsOf,
  nextTail,
  p95Of,
  slowTailOf,
  type Tail,
  usualMsOf,
  withRelativeSlowness,
} from './request-durations.ts';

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
type Series = {
  readonly path: string;
  readonly category: 'errors' | 'rejections' | 'delays';
  /** The counts outside of runs. */
  readonly usual: Counts;
  /** The path has been answered with 2xx. A redirect proves nothing, because many servers redirect every path. */
  hasWorked?: boolean;
  recent: readonly Interval[];
  run?: FailureRun;
  /** When the last outage that has ended had its last failure. */
  outageEndMs?: number;
};

export type RequestHistory = {
  readonly series: Map<string, Series>;
  readonly durations: UsualDurations;
  /** The latest intervals with requests, oldest first. */
  recent: readonly {
    readonly atMs: number;
    readonly requests: readonly RequestCount[];
    /** The number of failures that were left out of `requests`, because they concern a single client. */
    readonly ofSingleClient: number;
  }[];
  /** How long after a request its line may appear in the log, ms. A log is not quiet until this time has passed. */
  delayMs: number;
  /** The first interval that has a date. An undated sample of the past has the time 0. */
  firstMs?: number;
  tail?: Tail;
};

/** The path of the series that count all paths together. */
const ALL_PATHS = '';
/** The path under which `pathTraffic` sums up those that it does not list. */
const OTHER_PATHS = '';

export const INTERVAL_MS = 5000;
const INTERVALS_KEPT = 60;
const RATE_WINDOW_MS = 30_000;
const SERIES_MAX = 750;
const PATHS_REPORTED = 20;
/** The smallest share of bad requests that begins a run. */
const MIN_BAD_SHARE = { errors: 0.02, rejections: 0.5, delays: 0.25 };
/** A run is reported from this size on. The errors during one restart are over sooner. */
const MIN_RUN_SIZE = { bad: 5, intervals: 3 };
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
const SURPRISE = { suspected: 4, confirmed: 12 };
/** A run ends if no failure follows for eight times the usual gap between them, within these limits, ms. */
const EXPIRY_MS = { least: 20_000, most: 300_000 };
/** Traffic has stopped if `requests` expected ones are missing. That is reported from `leastMs` until `mostMs`. */
const SILENCE = { requests: 12, leastMs: 15_000, mostMs: 900_000 };

const MAJORITY = 0.5;
/** The successes of a run, or of one interval, count as undiminished if they reach this share of the expected ones. */
const UNDIMINISHED_SHARE = { run: 0.8, interval: 0.85 };
const MAX_REQUESTS_TO_RECOVER = 100;
/** The usual counts are halved when they exceed this total. */
const MAX_USUAL_REQUESTS = 10_000;
/** A run with this many requests and less than this share of failures is background noise. */
const BACKGROUND = { requests: 200, share: 0.25 };

export const newRequestHistory = (): RequestHistory => ({
  series: new Map(),
  durations: new Map(),
  recent: [],
  delayMs: 0,
});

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
const surpriseOf = ({ usual }: Series, run: FailureRun): number => {
  // A short past may have had no failure by chance, so two are assumed.
  const expected = (usual.bad + 2) / (total(usual) + 4);
  const share = badShare(run);
  const successTerm = run.good === 0 ? 0 : run.good * Math.log((1 - share) / (1 - expected));
  return share > expected ? run.bad * Math.log(share / expected) + successTerm : 0;
};

const commonestOutcome = ({ outcomes }: FailureRun): string =>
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
const classifyRun = (series: Series, run: FailureRun, firstMs = 0): RequestFailure['novelty'] => {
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
const hasExpired = ({ sinceMs, lastBadMs, bad, good }: FailureRun, nowMs: number): boolean => {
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

/** Ends the run and adds its counts to the usual ones, unless it was an outage, which must not become usual. */
const endRun = (series: Series, run: FailureRun): void => {
  const novelty = classifyRun(series, run);
  if (novelty !== 'new') addToUsual(series, run);
  // A console that was opened during an outage does not know that it was new, but sees its end all the same.
  const wasOutage =
    series.category === 'errors' && novelty !== 'suspected' && badShare(run) >= BACKGROUND.share;
  if (novelty === 'new' || wasOutage) series.outageEndMs = run.lastBadMs;
  series.run = undefined;
};

const isSuccess = ({ outcome }: RequestCount): boolean => outcome === 'ok' || outcome === 'slow';

/**
 * Whether the request counts as good in this series. For errors, any answer below 400 does, because it shows that the
 * server works. For rejections and delays, only a fast success does.
 */
const isGood = ({ category }: Series, request: RequestCount): boolean =>
  category === 'errors' ? isSuccess(request) || request.outcome.startsWith('3') : request.outcome === 'ok';

/** The successful requests per ms before `atMs`; undefined if only an undated sample precedes that time. */
const goodRateOf = ({ recent }: Series, atMs: number): number | undefined => {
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
const addToSeries = (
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

const hasEverWorked = ({ series }: RequestHistory, path: string): boolean =>
  series.get(`errors ${path}`)?.hasWorked === true;

/** Whether the path has clearly fewer successes in this interval than it had before. */
const hasLostSuccesses = (
  history: RequestHistory,
  atMs: number,
  path: string,
  allRequests: readonly RequestCount[],
) => {
  const series = history.series.get(`errors ${path}`);
  const rateBefore = series && (series.run ? series.run.goodRateBefore : goodRateOf(series, atMs));
  const successes = allRequests.filter((request) => request.path === path && request.outcome === 'ok');
  const expected = (rateBefore ?? 0) * INTERVAL_MS;
  // The square root allows for chance.
  return countOf(successes) < UNDIMINISHED_SHARE.interval * expected - Math.sqrt(expected);
};

/**
 * Whether these failures concern only one client, such as a crawler that exceeds a rate limit. Any visitor can
 * cause them, so they must not raise an alarm. A proxy is one client too, so server errors still count if they have
 * replaced the successes of a path.
 */
const concernsSingleClient = (
  history: RequestHistory,
  atMs: number,
  request: RequestCount,
  allRequests: readonly RequestCount[],
): boolean => {
  const { path, outcome, othersServed } = request;
  // `othersServed` is set only if one client has nearly all failures, and says where the other clients succeeded.
  if (othersServed === undefined) return false;
  if (outcome.startsWith('4') || !hasEverWorked(history, path)) return true;
  // nginx answers with 503 when a client exceeds its limit.
  const mayBeClientFault = othersServed === 'same-path' || outcome === '503';
  return mayBeClientFault && !hasLostSuccesses(history, atMs, path, allRequests);
};

/** Adds the requests to each of the three series of a path. */
const addToPath = (
  history: RequestHistory,
  atMs: number,
  path: string,
  pathRequests: readonly RequestCount[],
): void => {
  for (const category of ['errors', 'rejections', 'delays'] as const) {
    const key = `${category} ${path}`;
    const series = history.series.get(key) ?? { path, category, usual: { good: 0, bad: 0 }, recent: [] };
    // A path that has never been fast, such as a long poll, does not slow down the whole site.
    const isComparable = (one: RequestCount): boolean =>
      path !== ALL_PATHS || one.outcome !== 'slow' || usualMsOf(history.durations, one.path) !== undefined;
    addToSeries(series, atMs, pathRequests.filter(isComparable), history.delayMs);
    // The map keeps its keys in the order of their last use, and the least recently used ones are dropped.
    history.series.delete(key);
    history.series.set(key, series);
  }
};

/** Adds the requests of one interval. Intervals must be added in the order of their times, which are ms. */
export const addRequests = (
  history: RequestHistory,
  atMs: number,
  allRequests: readonly RequestCount[],
): void => {
  if (allRequests.length === 0) return;
  const { requests = [], single = [] } = Object.groupBy(
    allRequests.map((one) => withRelativeSlowness(history.durations, one, atMs)),
    (request) => (concernsSingleClient(history, atMs, request, allRequests) ? 'single' : 'requests'),
  );
  const ofSingleClient = countOf(
    single.filter(({ path, outcome }) => isServerError(outcome) || hasEverWorked(history, path)),
  );
  history.firstMs ||= atMs;
  history.recent = [...history.recent.slice(1 - INTERVALS_KEPT), { atMs, requests, ofSingleClient }];
  const latest = history.recent.flatMap((one) => (atMs - one.atMs < RATE_WINDOW_MS ? one.requests : []));
  history.tail = nextTail(history.tail, latest, atMs);
  for (const [path, pathRequests] of Map.groupBy(requests, (one) => one.path)) {
    // Scanners ask for thousands of paths that have never existed.
    const isAlwaysRejected = pathRequests.every(({ outcome }) => outcome.startsWith('4'));
    if (!isAlwaysRejected || hasEverWorked(history, path)) addToPath(history, atMs, path, pathRequests);
  }
  const knownPathRequests = requests.filter(({ path }) => hasEverWorked(history, path));
  addToPath(history, atMs, ALL_PATHS, knownPathRequests);
  for (const key of [...history.series.keys()].slice(0, -SERIES_MAX)) history.series.delete(key);
};

/** The current runs that are worth reporting, the largest first. */
const failuresOf = (history: RequestHistory, nowMs: number): readonly RequestFailure[] =>
  [...history.series.values()]
    .flatMap((series): RequestFailure | [] => {
      const { path, run, category } = series;
      if (run === undefined || hasExpired(run, nowMs - history.delayMs)) return [];
      const novelty = classifyRun(series, run, history.firstMs);
      // Clients cause rejections and delays all the time, so a large run of those matters only as a new outage.
      const isWorthReporting =
        novelty === 'suspected'
          ? surpriseOf(series, run) >= SURPRISE.suspected
          : novelty === 'new' || category === 'errors';
      if (!isWorthReporting) return [];
      return {
        path,
        outcome: commonestOutcome(run),
        count: Math.round(run.bad),
        sinceMs: run.sinceMs,
        lastMs: run.lastBadMs,
        spared: Number(((run.goodSinceBad * run.bad) / (total(run) - run.goodSinceBad)).toFixed(1)),
        mayBeOlder: run.sinceMs <= (history.firstMs ?? 0),
        novelty,
        isSurprising: run.bad >= MIN_RUN_SIZE.bad && surpriseOf(series, run) >= SURPRISE.confirmed,
        ...(path !== ALL_PATHS && !hasEverWorked(history, path) && { hasNeverWorked: true }),
      };
    })
    .toSorted((one, other) => other.count - one.count)
    .slice(0, PATHS_REPORTED);

/** When requests stopped being logged, and their rate until then; undefined unless that silence is suspicious. */
const silenceOf = ({ recent, series }: RequestHistory, nowMs: number): UnitTraffic['silence'] => {
  const sinceMs = recent.at(-1)?.atMs ?? 0;
  const lastIntervals = recent.filter(({ atMs }) => sinceMs - atMs < RATE_WINDOW_MS);
  const perSecond = countOf(lastIntervals.flatMap(({ requests }) => requests)) / (RATE_WINDOW_MS / 1000);
  const silentMs = nowMs - sinceMs;
  const wasSteady = lastIntervals.length >= RATE_WINDOW_MS / INTERVAL_MS - 1;
  const wasExpected = wasSteady && (silentMs / 1000) * perSecond >= SILENCE.requests;
  // Requests that have failed may now hang, so their silence is no recovery.
  const endsOutage = [...series.values()].some(
    (one) => one.run?.lastBadMs === sinceMs && classifyRun(one, one.run) === 'new',
  );
  const isSilent = silentMs >= SILENCE.leastMs && silentMs < SILENCE.mostMs;
  return isSilent && (wasExpected || endsOutage) ? { sinceMs, perSecond } : undefined;
};

/** `inWindow` ends now, and gives the rates. `latest` ends at the newest request, and gives shares and durations. */
type Windows = {
  readonly inWindow: readonly RequestCount[];
  readonly windowMs: number;
  readonly latest: readonly RequestCount[];
  readonly isError: (request: RequestCount) => boolean;
};

/** The figures of the busiest paths, and of all others together. */
const pathTraffic = (
  history: RequestHistory,
  { inWindow, windowMs, latest, isError }: Windows,
): readonly PathTraffic[] => {
  const busiestPaths = [...Map.groupBy(inWindow, ({ path }) => path)]
    .filter(([path]) => hasEverWorked(history, path))
    .toSorted(([, one], [, other]) => countOf(other) - countOf(one))
    .slice(0, PATHS_REPORTED)
    .map(([path]) => path);
  const nameOf = ({ path }: RequestCount): string => (busiestPaths.includes(path) ? path : OTHER_PATHS);
  const latestByPath = Map.groupBy(latest, nameOf);
  return [...Map.groupBy(inWindow, nameOf)].map(([path, pathRequests]) => {
    const requests = latestByPath.get(path) ?? pathRequests;
    return {
      path,
      perSecond: Number((countOf(pathRequests) / (windowMs / 1000)).toPrecision(2)),
      errorShare: shareOf(requests, isError),
      rejectedShare: shareOf(requests, ({ outcome }) => outcome.startsWith('4')),
      p95Ms: p95Of(requests),
    };
  });
};

/** The busiest paths that succeed at present. */
const workingPathsOf = (history: RequestHistory): string[] =>
  [...history.series.values()]
    .filter(
      ({ path, category, run, hasWorked }) =>
        path !== ALL_PATHS && category === 'errors' && !run && hasWorked,
    )
    .filter(({ usual }) => usual.good > usual.bad)
    .toSorted((one, other) => other.usual.good - one.usual.good)
    .slice(0, PATHS_REPORTED)
    .map(({ path }) => path);

/** Sums up the unit's recent traffic: its rate, its shares of failures, its durations and its failing paths. */
export const trafficOf = (history: RequestHistory, nowMs: number): Omit<UnitTraffic, 'unit'> => {
  // The log says nothing yet about the time after this.
  const knownUntilMs = Math.max(nowMs - history.delayMs, history.recent.at(-1)?.atMs ?? 0);
  const intervalsSince = (fromMs: number) => history.recent.filter(({ atMs }) => atMs > fromMs);
  const requestsSince = (fromMs: number) => intervalsSince(fromMs).flatMap(({ requests }) => requests);
  const failures = failuresOf(history, nowMs);
  const outages = failures.filter(({ novelty }) => novelty === 'new');
  const hasFailed = ({ path, outcome }: RequestCount): boolean =>
    isServerError(outcome) ||
    outages.some((one) => one.outcome === outcome && [ALL_PATHS, path].includes(one.path));
  const isError = (request: RequestCount): boolean => request.outcome !== 'slow' && hasFailed(request);
  // The share describes the outage, so the requests before its beginning are left out. After its end, it
  // describes the recovery, or else a healthy service would show the outage's errors for half a minute.
  const endMs = Math.max(0, ...[...history.series.values()].map(({ outageEndMs = 0 }) => outageEndMs));
  const onsetMs =
    outages.length === 0 ? endMs && endMs + 1 : Math.min(...outages.map(({ sinceMs }) => sinceMs));
  const latest = requestsSince(Math.max(onsetMs - 1, (history.recent.at(-1)?.atMs ?? 0) - RATE_WINDOW_MS));
  const windowMs = Math.min(RATE_WINDOW_MS, knownUntilMs - (history.firstMs ?? 0) + INTERVAL_MS);
  const ofSingleClient = sum(intervalsSince(knownUntilMs - RATE_WINDOW_MS).map((one) => one.ofSingleClient));
  const inWindow = requestsSince(knownUntilMs - RATE_WINDOW_MS);
  const windowCount = countOf(inWindow) + ofSingleClient;
  const perSecond = windowCount / (windowMs / 1000);
  return {
    atMs: nowMs,
    perSecond: Number(perSecond.toPrecision(2)),
    quietMs: knownUntilMs - (history.recent.at(-1)?.atMs ?? 0),
    failedShare: shareOf(latest, hasFailed),
    errorShare: shareOf(latest, isError),
    p95Ms: p95Of(latest),
    slowTail: perSecond > 0 ? slowTailOf(history.tail) : undefined,
    paths: pathTraffic(history, { inWindow, windowMs, latest, isError }),
    failures,
    workingPaths: workingPathsOf(history),
    durations: durationsOf(history.durations, latest.filter(isSuccess)),
    silence: silenceOf(history, knownUntilMs),
    ...(ofSingleClient > 0 && { singleClientShare: Number((ofSingleClient / windowCount).toPrecision(2)) }),
  };
};
