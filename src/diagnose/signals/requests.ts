/**
 * Reads from the counts of the access logs which real requests fail or are slow. A failure's `novelty` compares it with
 * the earlier log: the path worked before (`new`), has no earlier success (`untried`) or has failed from the beginning
 * (`always`). `extra` requests come on top of the usual ones, and `suspected` failures are too few so far. Pure.
 */

import { isMuchSlower } from '../../analyse/request-durations.ts';
import { INTERVAL_MS } from '../../analyse/request-series.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceAt, isSshUp, membersOf, oncePerCluster } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { formatClock, formatLatency } from '../../model/text/durations.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { formatRate, formatShare } from '../../model/text/quantities.ts';
import { allDependencies, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { RequestFailure, UnitTraffic } from '../../model/traffic.ts';
import { belongsToFirstBoot } from './boot-requests.ts';

/** A service counts as down if at least this share (0 to 1) of its requests fails. */
export const OUTAGE_SHARE = 0.25;

/** The same share for requests whose clients give up, which they also do after every long poll. */
const ABANDONED_OUTAGE_SHARE = 0.9;
/** A service with a smaller share of failures counts as free of errors. */
const NEGLIGIBLE_SHARE = 0.01;
const MIN_WEIGHT_PER_SECOND = 0.01;
const MAX_NAMED_PATHS = 2;

type InstanceTraffic = UnitTraffic & { readonly instance: InstanceState };

/** The traffic of each instance that logs requests, on the nodes that can be read, without the failures of a first boot. */
export const instanceTraffic = oncePerCluster((cluster): readonly InstanceTraffic[] =>
  [...cluster.nodes.keys()].flatMap((node) =>
    ((isSshUp(cluster, node) && cluster.facts.traffic.get(node)) || []).flatMap((traffic) => {
      const service = serviceAt(cluster, node, traffic.unit)?.name ?? '';
      const instance = instanceAt(cluster, { service, node });
      if (instance === undefined) return [];
      const failures = traffic.failures.filter((failure) => !belongsToFirstBoot(failure, instance, cluster));
      return { ...traffic, failures, instance };
    }),
  ),
);

export const trafficByService = (cluster: ClusterHealth) =>
  Map.groupBy(instanceTraffic(cluster), ({ instance }) => instance.service);

/** The share of failed requests on all these instances together. */
export const failedShareOf = (members: readonly Pick<UnitTraffic, 'perSecond' | 'failedShare'>[]): number => {
  // During a hang, few requests are logged, and none may be recent.
  const weights = members.map(({ perSecond }) => Math.max(perSecond, MIN_WEIGHT_PER_SECOND));
  const weightedFailures = members.reduce(
    (sum, { failedShare }, index) => sum + failedShare * (weights[index] ?? 0),
    0,
  );
  return weightedFailures / (weights.reduce((sum, weight) => sum + weight, 0) || 1);
};

/** The failing requests of one service. `share` is that of all its instances together. */
export type FailingRequests = {
  readonly service: ServiceName;
  readonly share: number;
  readonly sinceMs: number;
  /** The latest readings have no failure, and the paths that failed are seen to succeed. */
  readonly hasStopped: boolean;
  readonly failures: readonly (RequestFailure & { readonly instance: InstanceState })[];
};

const worksSomewhere = (path: string, members: readonly UnitTraffic[]): boolean =>
  members.some(({ workingPaths }) => workingPaths.includes(path));

/**
 * Whether a failure shows a fault of the service, and not merely requests for a bad path. The path must have worked
 * before, have always failed while a large share of all requests fails, or work on another instance.
 */
const countsAsFault = (
  { novelty, path, outcome }: RequestFailure,
  traffic: UnitTraffic,
  members: readonly UnitTraffic[],
): boolean => {
  if (novelty === 'suspected' || novelty === 'extra') return false;
  const minShare = outcome === 'abandoned' ? ABANDONED_OUTAGE_SHARE : OUTAGE_SHARE;
  if (novelty === 'new' || (novelty === 'always' && traffic.failedShare >= minShare)) return true;
  return worksSomewhere(
    path,
    members.filter((other) => other !== traffic),
  );
};

/**
 * Whether `proxy` only passes on the failures of `server`, whose share must be more than half of the proxy's. If no
 * dependency is known, both must fail on the same path, and the one with fewer instances is taken to be the proxy.
 */
const isRelayedBy = (server: FailingRequests, proxy: FailingRequests, cluster: ClusterHealth): boolean => {
  const calls = (from: FailingRequests, to: FailingRequests): boolean =>
    allDependencies(cluster.topology, from.service).includes(to.service);
  if (server.share <= proxy.share / 2 || calls(server, proxy)) return false;
  const hasSamePath = server.failures.some(({ path }) => proxy.failures.some((one) => one.path === path));
  const hasMoreInstances =
    membersOf(cluster, server.service).length > membersOf(cluster, proxy.service).length;
  return calls(proxy, server) || (hasSamePath && hasMoreInstances);
};

/** Failures have stopped once this many that were to be expected have not happened. */
const SPARED_TO_STOP = 4;

const hasStopped = (failures: FailingRequests['failures'], members: readonly InstanceTraffic[]): boolean => {
  const isPast = ({ instance, lastMs }: FailingRequests['failures'][number]): boolean =>
    members.some((one) => one.instance === instance && one.atMs - (one.quietMs ?? 0) - lastMs >= INTERVAL_MS);
  // The busy paths are the first to be cleared. Their successes still count, unless another path has failed since.
  const lastMs = Math.max(...failures.map((failure) => failure.lastMs));
  const cleared = members.flatMap(({ endedOutage }) =>
    endedOutage && endedOutage.lastMs >= lastMs - INTERVAL_MS ? endedOutage : [],
  );
  const sparedCount = [...failures, ...cleared].reduce((sum, { spared = 0 }) => sum + spared, 0);
  return failures.every(isPast) && sparedCount >= SPARED_TO_STOP;
};

/** All services whose requests fail, including the proxies that only pass failures on. */
export const servicesWithFailures = oncePerCluster((cluster): readonly FailingRequests[] =>
  [...trafficByService(cluster)].flatMap(([service, members]): FailingRequests | [] => {
    const failures = members.flatMap((traffic) =>
      traffic.failures
        .filter((failure) => countsAsFault(failure, traffic, members))
        .map((failure) => ({
          ...failure,
          instance: traffic.instance,
          hasNeverWorked: failure.hasNeverWorked && !worksSomewhere(failure.path, members),
        })),
    );
    const sinceMs = Math.min(...failures.map((failure) => failure.sinceMs));
    return failures.length === 0
      ? []
      : {
          service,
          share: failedShareOf(members),
          sinceMs,
          failures,
          hasStopped: hasStopped(failures, members),
        };
  }),
);

/** The services whose requests fail, worst first. A proxy is left out if a service behind it reports the failures. */
export const failingRequests = oncePerCluster((cluster): readonly FailingRequests[] => {
  const failing = servicesWithFailures(cluster);
  return failing
    .filter((proxy) => !failing.some((server) => isRelayedBy(server, proxy, cluster)))
    .toSorted((failure, other) => other.share - failure.share);
});

/** Whether requests have failed until a moment ago, and succeed now. */
export const haveFailuresStopped = (cluster: ClusterHealth): boolean =>
  failingRequests(cluster).length > 0 && failingRequests(cluster).every((one) => one.hasStopped);

/** Whether the outcome means that something has not answered in time. */
export const isTimeout = ({ outcome }: RequestFailure): boolean =>
  ['abandoned', '504', 'slow'].includes(outcome);

/** What one path does and what several do, for the outcomes that are no plain status. */
const PREDICATES: ReadonlyMap<string, readonly [singular: string, plural: string]> = new Map([
  ['slow', ['is slow', 'are slow']],
  ['504', ['times out (504)', 'time out (504)']],
  ['abandoned', ['times out (clients give up)', 'time out (clients give up)']],
  ['cut', ['breaks off during the response', 'break off during the response']],
]);

/**
 * "/checkout returns 502", "/cart and /checkout time out (504)". Any visitor can put a path into a log, so one that has
 * never worked is not named.
 */
export const failuresText = (failures: readonly RequestFailure[]): string => {
  const commonestFirst = failures.toSorted((one, other) => other.count - one.count);
  const { outcome = '' } = commonestFirst[0] ?? {};
  const [singular, verb] = PREDICATES.get(outcome) ?? [`returns ${outcome}`, `return ${outcome}`];
  const paths = [
    ...new Set(commonestFirst.flatMap(({ path, hasNeverWorked }) => (!hasNeverWorked && path) || [])),
  ];
  if (paths.length === 0)
    return `${commonestFirst.some(({ hasNeverWorked }) => hasNeverWorked) ? 'unfamiliar' : 'several'} paths ${verb}`;
  const moreText =
    paths.length > MAX_NAMED_PATHS ? ` and ${plural(paths.length - MAX_NAMED_PATHS, 'more path')}` : '';
  const pathsText = paths.slice(0, MAX_NAMED_PATHS).join(moreText ? ', ' : ' and ');
  return `${pathsText}${moreText} ${paths.length === 1 ? singular : verb}`;
};

export const isOnlySlow = ({ failures }: FailingRequests): boolean =>
  failures.every(({ outcome }) => outcome === 'slow');

/** ", 3.1 s instead of 40 ms" for the busiest slow path; empty unless the requests are only slow. */
const durationText = (failing: FailingRequests, cluster: ClusterHealth): string => {
  const { ms, usualMs } =
    instanceTraffic(cluster)
      .filter(({ instance }) => failing.failures.some((one) => one.instance === instance))
      .flatMap(({ durations = [] }) => durations)
      .find((one) => isMuchSlower(one.ms, one.usualMs ?? Infinity)) ?? {};
  if (!isOnlySlow(failing) || ms === undefined || usualMs === undefined) return '';
  return `, ${formatLatency(ms)} instead of ${formatLatency(usualMs)}`;
};

/** The reason for a row. It has no share, because the row's own share stands beside it. */
export const failureReason = (failing: FailingRequests): Reason =>
  isOnlySlow(failing)
    ? { kind: 'warning', text: 'slow requests', label: 'slow' }
    : { kind: 'warning', text: 'request errors', label: 'errors' };

/**
 * The share that users get. If proxies pass the failures on, that is the share of the outermost one. It is the figure
 * in that service's column ERRORS, which leaves out the requests that were only slow.
 */
const usersShareOf = (failing: FailingRequests, cluster: ClusterHealth): number => {
  const levelOf = ({ service }: FailingRequests) => serviceByName(cluster.topology, service)?.level ?? 0;
  const [front = failing] = servicesWithFailures(cluster)
    .filter((proxy) => isRelayedBy(failing, proxy, cluster))
    .toSorted((one, other) => levelOf(other) - levelOf(one));
  const errors = (trafficByService(cluster).get(front.service) ?? []).map((one) => ({
    perSecond: one.perSecond,
    failedShare: one.errorShare ?? one.failedShare,
  }));
  return (!isOnlySlow(failing) && failedShareOf(errors)) || front.share;
};

/** "48 % of requests fail since 14:02". */
export const failingShareText = (failing: FailingRequests, cluster: ClusterHealth): string => {
  const { sinceMs, failures } = failing;
  const share = usersShareOf(failing, cluster);
  const sinceText = formatClock(sinceMs, cluster.options.timeZone ?? 0).slice(0, 'HH:MM'.length);
  const earlierNote = failures.some(({ mayBeOlder }) => mayBeOlder) ? ' or earlier' : '';
  return `${formatShare(share)} of requests ${isOnlySlow(failing) ? 'are slow' : 'fail'} since ${sinceText}${earlierNote}`;
};

/** "/checkout returns 502 (nginx on node02)". */
export const failingPathsText = (failing: FailingRequests, cluster: ClusterHealth): string => {
  const { service, failures } = failing;
  const nodes = [...new Set(failures.map(({ instance }) => instance.node))];
  const location = `${serviceTitle(cluster.topology, service)} on ${nodesPhrase(nodes, cluster.nodes.size)}`;
  return `${failuresText(failures)}${durationText(failing, cluster)} (${location})`;
};

/** "48 % of requests fail since 14:02: /checkout returns 502 (nginx on node02)". */
export const failingRequestsText = (failing: FailingRequests, cluster: ClusterHealth): string =>
  `${failingShareText(failing, cluster)}: ${failingPathsText(failing, cluster)}`;

/** The traffic of the service that users call, which is taken to be the highest one that logs requests. */
export const frontTraffic = (cluster: ClusterHealth) => {
  const levelOf = (name: ServiceName): number => serviceByName(cluster.topology, name)?.level ?? 0;
  return [...trafficByService(cluster)]
    .map(([service, all]) => ({ service, all, perSecond: all.reduce((sum, one) => sum + one.perSecond, 0) }))
    .toSorted((one, other) => levelOf(other.service) - levelOf(one.service))[0];
};

/** Says that the service that users call answers its requests; undefined if no access log shows that. */
export const trafficText = (cluster: ClusterHealth): string | undefined => {
  const front = frontTraffic(cluster);
  // Requests that hang are not logged, so success is claimed only if no instance has failures or has stopped logging.
  const hasWarningSigns = instanceTraffic(cluster).some(
    ({ failures, silence }) => failures.length > 0 || silence,
  );
  if (front?.all.some(({ isIncomplete, singleClientShare }) => isIncomplete || singleClientShare))
    return undefined;
  if (!front?.perSecond || hasWarningSigns || failedShareOf(front.all) >= NEGLIGIBLE_SHARE) return undefined;
  const title = serviceTitle(cluster.topology, front.service);
  return `${title} answers ${formatRate(front.perSecond)} requests a second without server errors.`;
};
