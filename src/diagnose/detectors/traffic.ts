/**
 * Detects that real requests fail, from the counts of the services' access logs. That is a symptom, and the best
 * evidence of what users notice: it holds even if every health check passes.
 */

import { isServerError } from '../../logs/access/outcome.ts';
import { INTERVAL_MS } from '../../logs/request-history.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, UNRELATED_MS } from '../../model/finding.ts';
import { instanceAt, isLinkUp, membersOf, oncePerCluster } from '../../model/lookup.ts';
import { formatClock, formatRate, formatShare, plural } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { allDependencies, isSystemOrJob, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/same-unit.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { RequestFailure, UnitTraffic } from '../../model/traffic.ts';
import { readLog } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** A service counts as down if at least this share (0 to 1) of its requests fails. */
export const OUTAGE_SHARE = 0.25;
/** Failures of at least this share of an instance's requests in 30 s are reported before they are known to last. */
const BEGINNING_SHARE = 0.05;
/** From this share on, the failures of a single client replace "healthy", although they raise no alarm. */
const MOST_REQUESTS = 0.5;
const MAX_NAMED_PATHS = 2;

type InstanceTraffic = UnitTraffic & { readonly instance: InstanceState };

/** The traffic of each instance that logs requests, on the nodes that can be read. */
export const instanceTraffic = oncePerCluster((cluster): readonly InstanceTraffic[] =>
  [...cluster.nodes.keys()].flatMap((node) =>
    ((isLinkUp(cluster, node) && cluster.facts.traffic.get(node)) || []).flatMap((traffic) => {
      const service = serviceAt(cluster, node, traffic.unit)?.name ?? '';
      const instance = instanceAt(cluster, { service, node });
      return instance ? { ...traffic, instance } : [];
    }),
  ),
);

const trafficByService = (cluster: ClusterHealth) =>
  Map.groupBy(instanceTraffic(cluster), ({ instance }) => instance.service);

/** The share of failed requests on all these instances together. */
export const failedShareOf = (all: readonly Pick<UnitTraffic, 'perSecond' | 'failedShare'>[]): number => {
  // During a hang, few requests are logged, and none may be recent.
  const weights = all.map(({ perSecond }) => Math.max(perSecond, 0.01));
  const failed = all.reduce((sum, { failedShare }, at) => sum + failedShare * (weights[at] ?? 0), 0);
  return failed / (weights.reduce((sum, weight) => sum + weight, 0) || 1);
};

/** The failing requests of one service. `share` is that of all its instances together. */
export type FailingRequests = {
  readonly service: ServiceName;
  readonly share: number;
  readonly sinceMs: number;
  readonly failures: readonly (RequestFailure & { readonly instance: InstanceState })[];
};

const worksSomewhere = (path: string, all: readonly UnitTraffic[]): boolean =>
  all.some(({ workingPaths }) => workingPaths.includes(path));

/** Whether a failure is an outage. A path that never worked here must work elsewhere, or fail with many requests. */
const isOutage = (
  { standing, path, outcome }: RequestFailure,
  own: UnitTraffic,
  all: readonly UnitTraffic[],
): boolean => {
  if (standing === 'suspected' || standing === 'extra') return false;
  // A client closes the connection after every long poll.
  const minShare = outcome === 'abandoned' ? 0.9 : OUTAGE_SHARE;
  if (standing === 'new' || (standing === 'always' && own.failedShare >= minShare)) return true;
  return worksSomewhere(
    path,
    all.filter((other) => other !== own),
  );
};

/** Whether `proxy` only passes on the failures of `server`. If no dependency is known, the smaller one is the proxy. */
const isBehind = (server: FailingRequests, proxy: FailingRequests, cluster: ClusterHealth): boolean => {
  const calls = (from: FailingRequests, to: FailingRequests): boolean =>
    allDependencies(cluster.topology, from.service).includes(to.service);
  if (server.share <= proxy.share / 2 || calls(server, proxy)) return false;
  const hasSamePath = server.failures.some(({ path }) => proxy.failures.some((one) => one.path === path));
  const isLarger = membersOf(cluster, server.service).length > membersOf(cluster, proxy.service).length;
  return calls(proxy, server) || (hasSamePath && isLarger);
};

/** The services whose requests fail, worst first. A proxy is left out if a service behind it reports the failures. */
export const failingRequests = oncePerCluster((cluster): readonly FailingRequests[] => {
  const failing = [...trafficByService(cluster)].flatMap(([service, all]): FailingRequests | [] => {
    const failures = all.flatMap((own) =>
      own.failures
        .filter((one) => isOutage(one, own, all))
        .map((one) => ({
          ...one,
          instance: own.instance,
          hasNeverWorked: one.hasNeverWorked && !worksSomewhere(one.path, all),
        })),
    );
    const sinceMs = Math.min(...failures.map((one) => one.sinceMs));
    return failures.length === 0 ? [] : { service, share: failedShareOf(all), sinceMs, failures };
  });
  return failing
    .filter((proxy) => !failing.some((server) => isBehind(server, proxy, cluster)))
    .toSorted((one, other) => other.share - one.share);
});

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
const failuresText = (failures: readonly RequestFailure[]): string => {
  const ranked = failures.toSorted((one, other) => other.count - one.count);
  const { outcome = '' } = ranked[0] ?? {};
  const [singular, verb] = PREDICATES.get(outcome) ?? [`returns ${outcome}`, `return ${outcome}`];
  const paths = [...new Set(ranked.flatMap(({ path, hasNeverWorked }) => (!hasNeverWorked && path) || []))];
  if (paths.length === 0)
    return `${ranked.some(({ hasNeverWorked }) => hasNeverWorked) ? 'unfamiliar' : 'several'} paths ${verb}`;
  const more =
    paths.length > MAX_NAMED_PATHS ? ` and ${plural(paths.length - MAX_NAMED_PATHS, 'more path')}` : '';
  const named = paths.slice(0, MAX_NAMED_PATHS).join(more ? ', ' : ' and ');
  return `${named}${more} ${paths.length === 1 ? singular : verb}`;
};

const isOnlySlow = ({ failures }: FailingRequests): boolean =>
  failures.every(({ outcome }) => outcome === 'slow');

/** "48 % of requests fail since 14:02: /checkout returns 502 (nginx on node02)". */
export const failingRequestsText = (failing: FailingRequests, cluster: ClusterHealth): string => {
  const { service, share, sinceMs, failures } = failing;
  const since = formatClock(sinceMs, cluster.options.timeZone ?? 0).slice(0, 'HH:MM'.length);
  const nodes = [...new Set(failures.map(({ instance }) => instance.node))];
  const where = `${serviceTitle(cluster.topology, service)} on ${onNodes(nodes, cluster.nodes.size)}`;
  const what = `${formatShare(share)} of requests ${isOnlySlow(failing) ? 'are slow' : 'fail'}`;
  const earlier = failures.some(({ mayBeOlder }) => mayBeOlder) ? ' or earlier' : '';
  return `${what} since ${since}${earlier}: ${failuresText(failures)} (${where})`;
};

/** Says that the service that users call answers its requests; undefined if no access log shows that. */
export const trafficText = (cluster: ClusterHealth): string | undefined => {
  const levelOf = (name: ServiceName): number => serviceByName(cluster.topology, name)?.level ?? 0;
  const [front] = [...trafficByService(cluster)]
    .map(([service, all]) => ({ service, all, perSecond: all.reduce((sum, one) => sum + one.perSecond, 0) }))
    .toSorted((one, other) => levelOf(other.service) - levelOf(one.service));
  // Requests that hang are not logged, so success is claimed only if no instance has failures or has stopped logging.
  const isDoubtful = instanceTraffic(cluster).some(({ failures, silence }) => failures.length > 0 || silence);
  if (front?.all.some(({ isIncomplete, singleClientShare }) => isIncomplete || singleClientShare))
    return undefined;
  if (!front?.perSecond || isDoubtful || failedShareOf(front.all) >= 0.01) return undefined;
  const title = serviceTitle(cluster.topology, front.service);
  return `${title} answers ${formatRate(front.perSecond)} requests a second without server errors.`;
};

const describeFailing = (failing: FailingRequests, cluster: ClusterHealth): Detection => {
  const { share, sinceMs, failures } = failing;
  const instances = [...new Set(failures.map(({ instance }) => instance))];
  return {
    subjects: instances.map(instanceSubject),
    verdict: share >= OUTAGE_SHARE && !isOnlySlow(failing) ? 'down' : 'degraded',
    priority: 'no-contact',
    summary: `${failingRequestsText(failing, cluster)}.`,
    reason: { kind: 'warning', text: `${formatShare(share)} errors`, label: 'errors' },
    advice: readLog(instances),
    isUnexplained: true,
    sinceMs,
    isOlder: sinceMs < cluster.facts.startedAtMs,
    changed: { fromMs: sinceMs - 10_000, toMs: sinceMs },
    // A failed backup job explains no outage. Neither does a fault that began long before the requests failed.
    mayFollowFrom: (cause) =>
      !cause.inMaintenance &&
      !isSystemOrJob(serviceByName(cluster.topology, cause.services[0] ?? '')) &&
      sinceMs - cause.sinceMs < UNRELATED_MS,
  };
};

/** A drop in traffic proves nothing: the clients may be gone, or their requests may hang or never arrive. */
const describeSilence = (cluster: ClusterHealth): readonly Detection[] =>
  [...trafficByService(cluster)].flatMap(([service, all]) => {
    const silences = all.flatMap(({ silence }) => silence ?? []);
    if (silences.length === 0 || all.some(({ perSecond, silence }) => perSecond > 0 && !silence)) return [];
    const sinceMs = Math.max(...silences.map((one) => one.sinceMs));
    const before = formatRate(silences.reduce((sum, { perSecond }) => sum + perSecond, 0));
    const since = formatClock(sinceMs, cluster.options.timeZone ?? 0);
    const title = serviceTitle(cluster.topology, service);
    const summary = `${title} has logged no request since ${since}, after ${before} a second until then.`;
    return { subjects: all.map(({ instance }) => instanceSubject(instance)), summary, sinceMs };
  });

/** The services that have stopped logging requests. They may hang, so the absence of failures proves nothing. */
export const silentServices = (cluster: ClusterHealth): readonly ServiceName[] =>
  describeSilence(cluster).flatMap(({ subjects: [one] }) => (one?.kind === 'instance' ? one.service : []));

/** Reports requests that have just begun to fail. A restart causes that too, so it is only an anomaly at first. */
const describeBeginning = (cluster: ClusterHealth): readonly Detection[] =>
  (failingRequests(cluster).length > 0 ? [] : instanceTraffic(cluster)).flatMap((traffic) => {
    const { instance, atMs, failedShare } = traffic;
    const errors = traffic.failures.filter(
      ({ standing, outcome, isSurprising, lastMs }) =>
        standing === 'suspected' && isSurprising && isServerError(outcome) && atMs - lastMs < INTERVAL_MS,
    );
    if (errors.length === 0 || failedShare < BEGINNING_SHARE) return [];
    const where = `${serviceTitle(cluster.topology, instance.service)} on ${instance.node}`;
    const text = failuresText(errors);
    const summary = `Requests have just begun to fail: ${text} (${where}).`;
    return {
      subjects: [instanceSubject(instance)],
      summary,
      impact: 'It is not known yet whether that lasts.',
    };
  });

/** Server errors that are no outage, because the path has never worked or its usual requests still succeed. */
const describeOtherErrors = (cluster: ClusterHealth): readonly Detection[] =>
  instanceTraffic(cluster).flatMap(({ instance, failures, failedShare }): Detection | [] => {
    const errors = failures.filter(
      ({ standing, outcome }) => standing !== 'suspected' && isServerError(outcome),
    );
    if (errors.length === 0 || failingRequests(cluster).length > 0) return [];
    const why = errors.some(({ standing }) => standing === 'extra')
      ? 'the usual requests still succeed'
      : 'the log shows no earlier success';
    const text = failuresText(errors);
    const subjects = [instanceSubject(instance)];
    if (failedShare < OUTAGE_SHARE || errors.every(({ outcome }) => outcome === 'abandoned'))
      return { subjects, summary: `${instance.id}: ${text}, but ${why}` };
    // An overload looks like a vulnerability scanner in the log, so this is an anomaly and raises no alarm.
    const summary = `${formatShare(failedShare)} of requests fail on ${instance.node}: ${text}, but ${why}.`;
    return {
      subjects,
      role: 'anomaly',
      summary,
      impact: 'It is not known whether users sent these requests.',
    };
  });

/** Failures that one client gets while the others are served, as a crawler does at a rate limit. */
const describeSingleClient = (cluster: ClusterHealth): readonly Detection[] =>
  instanceTraffic(cluster).flatMap(({ instance, singleClientShare = 0 }): Detection | [] => {
    if (singleClientShare < BEGINNING_SHARE) return [];
    const what = `${formatShare(singleClientShare)} of requests fail`;
    const subjects = [instanceSubject(instance)];
    const but = 'but only those of one client';
    if (singleClientShare < MOST_REQUESTS)
      return { subjects, summary: `${instance.id}: ${what}, ${but}; other clients are served` };
    const impact = 'Other clients are served. It is not known whether that client is a proxy.';
    return { subjects, role: 'anomaly', summary: `${what} on ${instance.node}, ${but}.`, impact };
  });

export const TRAFFIC_DETECTORS: readonly Detector[] = [
  {
    kind: 'failing-requests',
    role: 'symptom',
    detect: (cluster) => failingRequests(cluster).map((failing) => describeFailing(failing, cluster)),
  },
  { kind: 'first-errors', role: 'anomaly', detect: describeBeginning },
  { kind: 'no-requests', role: 'anomaly', detect: describeSilence },
  { kind: 'server-errors', role: 'notice', detect: describeOtherErrors },
  { kind: 'single-client-errors', role: 'notice', detect: describeSingleClient },
];
