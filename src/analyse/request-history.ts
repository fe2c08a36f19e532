/**
 * Finds the requests that keep failing in the access log of one unit, by comparing each path with its own past, and
 * sums up the unit's traffic. The input is the counts of consecutive intervals. A history is changed in place, and has
 * no I/O and no clock. `failuresOf` decides which runs of its series are reported.
 */

import { isServerError } from '../logs/access/outcome.ts';
import type { RequestCount } from '../model/measurement-schema.ts';
import type { PathTraffic, RequestFailure, UnitTraffic } from '../model/traffic.ts';
import { countOf, shareOf, sum } from './request-counts.ts';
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
import {
  ALL_PATHS,
  addToSeries,
  classifyRun,
  commonestOutcome,
  goodRateOf,
  hasExpired,
  INTERVAL_MS,
  INTERVALS_KEPT,
  isSuccess,
  MIN_RUN_SIZE,
  RATE_WINDOW_MS,
  type Series,
  SURPRISE,
  sparedBy,
  surpriseOf,
  UNDIMINISHED_SHARE,
} from './request-series.ts';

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
  readonly totals: { requests: number; errors: number };
};

/** The path under which `pathTraffic` sums up those that it does not list. */
const OTHER_PATHS = '';

const SERIES_MAX = 750;
const PATHS_REPORTED = 20;
/** Traffic has stopped if `requests` expected ones are missing. That is reported from `leastMs` until `mostMs`. */
const SILENCE = { requests: 12, leastMs: 15_000, mostMs: 900_000 };

export const newRequestHistory = (): RequestHistory => ({
  series: new Map(),
  durations: new Map(),
  recent: [],
  delayMs: 0,
  totals: { requests: 0, errors: 0 },
});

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
  history.totals.requests += Math.round(countOf(allRequests));
  history.totals.errors += Math.round(countOf(allRequests.filter(({ outcome }) => isServerError(outcome))));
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
        spared: sparedBy(run),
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

/** Sums up the paths whose outage was the last to end. */
const endedOutageOf = ({ series }: RequestHistory): UnitTraffic['endedOutage'] => {
  const outages = [...series.values()].flatMap(({ endedOutage }) => endedOutage ?? []);
  if (outages.length === 0) return undefined;
  const lastMs = Math.max(...outages.map((outage) => outage.lastMs));
  const latest = outages.filter((outage) => outage.lastMs >= lastMs - INTERVAL_MS);
  return { lastMs, spared: sum(latest.map(({ spared }) => spared)) };
};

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
  const endedOutage = endedOutageOf(history);
  const endMs = endedOutage?.lastMs ?? 0;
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
    totals: { ...history.totals },
    failures,
    ...(endedOutage && { endedOutage }),
    workingPaths: workingPathsOf(history),
    durations: durationsOf(history.durations, latest.filter(isSuccess)),
    silence: silenceOf(history, knownUntilMs),
    ...(ofSingleClient > 0 && { singleClientShare: Number((ofSingleClient / windowCount).toPrecision(2)) }),
  };
};
