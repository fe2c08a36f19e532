/** Verifies an action with the real requests in the access logs, which may fail although every health check passes. */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { silentServices } from '../../diagnose/detectors/traffic.ts';
import type { FailingRequests } from '../../diagnose/signals/requests.ts';
import {
  failingRequests,
  failingRequestsText,
  instanceTraffic,
  isOnlySlow,
  OUTAGE_SHARE,
  servicesWithFailures,
} from '../../diagnose/signals/requests.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp, membersOf } from '../../model/lookup.ts';
import { formatAge } from '../../model/text/durations.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import { blamedFaultText, frontsOf, isFaultOfPeers, newOwnFailures } from './attribution.ts';
import { type Waiting, waiting } from './settle.ts';
import { hasWeakChecks } from './unit-status.ts';
import { type Look, type Turn, type Verifier, worsened } from './verifier.ts';

/** The longest wait for the access logs after a change, ms. */
const REQUESTS_WAIT_MS = 30_000;

/** The requests of this long after a change show its result, ms. */
export const REQUESTS_WINDOW_MS = INTERVAL_MS / 2;

/** The failing or slow requests of each service that has some. */
export type RequestFailuresByService = ReadonlyMap<ServiceName, FailingRequests>;

export const requestFailuresByService = (cluster: Cluster): RequestFailuresByService =>
  new Map(failingRequests(cluster).map((failing) => [failing.service, failing]));

/** The nodes of web servers whose access logs have not been read yet, so that nothing is known to compare a result with. */
export const nodesWithUnreadRequests = (cluster: Cluster): ReadonlySet<NodeName> =>
  new Set(
    cluster.topology.services
      .filter(({ proxySyntax }) => proxySyntax !== undefined)
      .flatMap(({ name }) => membersOf(cluster, name).map(({ node }) => node))
      .filter((node) => isSshUp(cluster, node) && !cluster.facts.traffic.has(node)),
  );

/** Returns the services whose requests have failed after `sinceMs`, and did not fail `before` or failed far less. */
const worsenedRequests = (
  cluster: Cluster,
  before: RequestFailuresByService,
  sinceMs: number,
): readonly FailingRequests[] =>
  failingRequests(cluster).filter((current) => {
    const { service, share, failures } = current;
    const previous = before.get(service);
    // Requests that were only slow do not excuse errors.
    const previousShare =
      previous && isOnlySlow(previous) && !isOnlySlow(current) ? undefined : previous?.share;
    const hasGrown =
      previousShare === undefined || (previousShare < OUTAGE_SHARE && share > previousShare + OUTAGE_SHARE);
    return hasGrown && failures.some(({ lastMs }) => lastMs > sinceMs);
  });

/** Describes the first service whose requests fail more than `before`. Without `before`, every failure counts. */
export const worsenedRequestsText = (
  cluster: Cluster,
  before: RequestFailuresByService = new Map(),
): string | undefined => {
  const [failing] = worsenedRequests(cluster, before, 0);
  return failing && failingRequestsText(failing, cluster);
};

/** Describes the requests that have begun to fail after `sinceMs`, unless the logs place them on other nodes. */
export const blamedRequestsText = (
  { plan, before }: Pick<Turn, 'plan' | 'before'>,
  cluster: Cluster,
  sinceMs: number,
): string | undefined => {
  const failing =
    worsenedRequests(cluster, requestFailuresByService(before), sinceMs).find(
      (one) => !isFaultOfPeers(cluster, plan, one, sinceMs),
    ) ?? newOwnFailures(before, cluster, plan, sinceMs);
  return failing && failingRequestsText(failing, cluster);
};

/**
 * Adds to a success that the requests of other nodes have begun to fail. A rollout decides by itself what those mean. A
 * single action is not verified, because it may have broken what its peers share, such as the schema of a database.
 */
export const peerRequestsVerifier =
  (isStep: boolean): Verifier =>
  ({ plan, before, end, startMs }) =>
  ({ cluster }) => {
    const sinceMs = (end.servesSinceMs ?? startMs) + INTERVAL_MS;
    const failing = worsenedRequests(cluster, requestFailuresByService(before), sinceMs).find((one) =>
      isFaultOfPeers(cluster, plan, one, sinceMs),
    );
    if (failing === undefined) return end;
    const text = `no request fails on ${plan.target.node}, but ${failingRequestsText(failing, cluster)}`;
    return { ...end, ...(!isStep && { outcome: 'unverified' }), message: `${end.message}; ${text}` };
  };

/** Whether requests fail at a service that the plan changes, or at one that depends on such a service. */
export const hasOwnFailingRequests = (cluster: Cluster, { changes }: Plan): boolean => {
  const changed = changedInstances(cluster, changes).map(({ service }) => service);
  return servicesWithFailures(cluster).some(({ service }) =>
    [service, ...allDependencies(cluster.topology, service)].some((name) => changed.includes(name)),
  );
};

/**
 * The instances whose access logs do not show yet how requests fare after a change that ended at `sinceMs`: they were not
 * read long enough after it, some requests have just begun to fail, or a failure has paused and may be over.
 */
const instancesAwaitingRequests = (cluster: Cluster, sinceMs: number): readonly InstanceState[] => {
  const awaited = instanceTraffic(cluster).filter(({ atMs, perSecond, failures }) => {
    const isUndecided = failures.some(({ novelty, lastMs }) => {
      if (novelty === 'suspected') return lastMs > sinceMs;
      // The first reading after the change may still count requests that failed during it.
      const mayBeOld = lastMs > sinceMs && lastMs <= sinceMs + INTERVAL_MS;
      return novelty === 'new' && (mayBeOld || atMs - lastMs > INTERVAL_MS / 2);
    });
    return perSecond > 0 && (atMs < sinceMs + REQUESTS_WINDOW_MS || isUndecided);
  });
  return awaited.map(({ instance }) => instance);
};

/** The nodes of the `instancesAwaitingRequests`. */
export const nodesAwaitingRequests = (cluster: Cluster, sinceMs: number): ReadonlySet<NodeName> =>
  new Set(instancesAwaitingRequests(cluster, sinceMs).map(({ node }) => node));

/** Whether other nodes keep failing, while the plan's own logs already show that its node does not. */
const isCleared = (cluster: Cluster, plan: Plan, sinceMs: number): boolean => {
  const awaitedIds = new Set(instancesAwaitingRequests(cluster, sinceMs).map(({ id }) => id));
  const failing = failingRequests(cluster);
  return (
    failing.length > 0 &&
    failing.every((one) => isFaultOfPeers(cluster, plan, one, sinceMs)) &&
    frontsOf(cluster, plan).every(({ id }) => !awaitedIds.has(id))
  );
};

/** Whether there are `nodesAwaitingRequests`, and the time limit, which counts from `waitsSinceMs`, is not over. */
export const awaitsRequests = (cluster: Cluster, sinceMs: number, waitsSinceMs = sinceMs): boolean =>
  cluster.atMs - waitsSinceMs < REQUESTS_WAIT_MS && nodesAwaitingRequests(cluster, sinceMs).size > 0;

/** The wait for access logs that do not show yet how requests fare after `endedMs`; undefined if they do. */
export const accessLogWait = (
  { options, plan }: Pick<Turn, 'options' | 'plan'>,
  { cluster, sinceMs, waitedMs, nowMs }: Look,
  endedMs: number,
): Waiting | undefined => {
  if (waitedMs >= REQUESTS_WAIT_MS || !awaitsRequests(cluster, endedMs, sinceMs)) return undefined;
  // The log of a failing node never settles, and a rollout drains that node only after this step.
  if (isCleared(cluster, plan, endedMs)) return undefined;
  return waiting({
    progress: 'healthy, waiting for the access logs to show the result',
    // One reading does not show whether a few failures are over, and the next scheduled one may be ten seconds away.
    refresh: nowMs - endedMs < REQUESTS_WINDOW_MS ? undefined : () => void options.readRequests?.(endedMs),
    refreshMs: REQUESTS_WINDOW_MS,
  });
};

/**
 * Waits for the requests after an action, and adds what they show to its result. Failures that existed before may have
 * another cause, so they do not fail the action.
 */
export const requestVerifier: Verifier = (turn) => {
  const { plan, end, startMs } = turn;
  const before = requestFailuresByService(turn.before);
  const endedMs = end.servesSinceMs ?? startMs;
  return (look) => {
    const { cluster } = look;
    // Users pay for each further second, so failures that have outlasted two readings end the wait.
    const blamedFault = blamedFaultText(cluster, plan, turn.baseline.beganMs);
    if (blamedFault !== undefined) return { ...worsened(plan, blamedFault), isAboutRequests: true };
    const keepsFailing = blamedRequestsText(turn, cluster, endedMs + 2 * INTERVAL_MS) !== undefined;
    const wait = keepsFailing ? undefined : accessLogWait(turn, look, endedMs);
    if (wait !== undefined) return wait;
    // The first reading after the action may still count requests that failed during it.
    const newFailures = blamedRequestsText(turn, cluster, endedMs + INTERVAL_MS);
    if (newFailures !== undefined) return { ...worsened(plan, newFailures), isAboutRequests: true };
    if (before.size === 0) return { ...end, servesSinceMs: endedMs };
    const failures = worsenedRequestsText(cluster);
    const isSilent = silentServices(cluster).some((service) => before.has(service));
    const recoveryText = isSilent ? 'but no request has been logged since' : 'requests no longer fail';
    return {
      ...end,
      servesSinceMs: endedMs,
      message: `${end.message}; ${failures === undefined ? recoveryText : `but still ${failures}`}`,
    };
  };
};

/** Poolers and load balancers get this long to notice that the service is back, ms. */
const RECOVERY_MS = 30_000;
/** A failure is dated only by the interval of the log in which it was counted. */
const RECENT_MS = 2 * INTERVAL_MS;

/**
 * Describes the requests that have failed a moment ago, and may have needed the plan's service. The callers of a stopped
 * service are often unknown, so all requests count unless its checks prove that it works.
 */
const ongoingFailuresText = (cluster: Cluster, plan: Plan): string | undefined => {
  if (!hasOwnFailingRequests(cluster, plan) && !hasWeakChecks(cluster, plan)) return undefined;
  const failing = failingRequests(cluster).find(
    ({ hasStopped, failures }) =>
      !hasStopped && failures.some(({ lastMs }) => cluster.atMs - lastMs < RECENT_MS),
  );
  return failing && failingRequestsText(failing, cluster);
};

/**
 * Waits until no request fails after the start of a stopped service, whose checks may pass although its callers cannot
 * use it. If failures go on, the result is `unverified`, because a second fault may explain them.
 */
export const outageEndVerifier: Verifier =
  ({ options, plan, end }) =>
  ({ cluster, waitedMs, nowMs }) => {
    const failures = end.outcome === 'succeeded' ? ongoingFailuresText(cluster, plan) : undefined;
    if (failures === undefined) return end;
    if (waitedMs >= RECOVERY_MS)
      return {
        ...end,
        outcome: 'unverified',
        message: `it runs, but ${formatAge(RECOVERY_MS)} later, still ${failures}`,
      };
    return waiting({
      progress: 'running, waiting for the requests to succeed again',
      refresh: () => void options.readRequests?.(nowMs - REQUESTS_WINDOW_MS),
      refreshMs: REQUESTS_WINDOW_MS,
    });
  };
