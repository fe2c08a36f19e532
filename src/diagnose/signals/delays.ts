/** Gathers the signs that an instance is slow or hangs, from its checks, its requests and its sockets. Pure. */

import { isUnusual } from '../../analyse/baseline.ts';
import { isMuchSlower } from '../../analyse/request-durations.ts';
import type { CheckFacts, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isSshUp, nodeAtAddress, oncePerCluster, suspectInstances } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { DEFAULT_SLOW_MS } from '../../model/topology/check-schedule.ts';
import { isSystemOrJob, portsOf, serviceByName } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName, Topology, UnitName } from '../../model/topology.ts';
import type { PeerWait } from '../../model/traffic.ts';
import { isUp } from '../../model/unit-state.ts';
import { showsDirectFault } from '../health/blocked.ts';
import { slowLimitMs } from '../health/check-verdict.ts';
import { dependencyPaths } from './dependencies.ts';
import { entryPointStates, instancesBehind } from './entry-points.ts';
import { failingRequests, instanceTraffic, isTimeout, trafficByService, trafficText } from './requests.ts';

/** A sign of slowness at one instance. */
export type Delay = {
  readonly instance: InstanceState;
  /**
   * - `queue`: connections wait in the instance's accept queue.
   * - `abandoned`: its clients give up without an answer.
   * - `check`: a health check is too slow, times out, or has its connections rejected.
   * - `requests`: logged requests, or the check of an entry point, are slow or time out.
   * - `errors`: checks or requests fail at once. This is the weakest sign, but may follow a wait in the application.
   * - `latency`: checks or requests succeed, but take much longer than before or than on other nodes.
   * - `calls`: its own connections keep waiting for a peer.
   */
  readonly source: 'queue' | 'abandoned' | 'check' | 'requests' | 'errors' | 'latency' | 'calls';
  /** Clients are seen to suffer. Without that, the sign is only unusual and raises no alarm. */
  readonly isHarmful: boolean;
  /** The observation, if no other finding states it: "11 requests are in its accept queue". */
  readonly text?: string;
  readonly sinceMs: number;
};

/** A check has slowed down if `samples` answers in a row take unusually long, and at least `leastMs`. */
export const SLOWER_CHECK = { samples: 6, leastMs: 250 };
export const MIN_ABANDONED_CLIENTS = 3;
/** Calls are unusual if they keep waiting `eachMs` during `lastingMs`, or as soon as one has waited `onceMs`. */
const UNUSUAL_CALLS = { eachMs: 1000, lastingMs: 10_000, onceMs: 3000 };
const MIN_COMPARED_REQUESTS = 20;

/** The entries of a fact about units, each with its instance. Nodes that cannot be read are left out. */
export const withInstances = <Fact, Entry extends { readonly unit: UnitName }>(
  cluster: ClusterHealth,
  facts: ReadonlyMap<NodeName, Fact>,
  entriesOf: (fact: Fact) => readonly Entry[] | undefined,
): readonly (Entry & { readonly instance: InstanceState })[] =>
  [...cluster.nodes.keys()].flatMap((node) => {
    const fact = isSshUp(cluster, node) ? facts.get(node) : undefined;
    return ((fact && entriesOf(fact)) ?? []).flatMap((entry) => {
      const instance = instanceOfUnit(cluster, node, entry.unit);
      return instance && isUp(instance.unit) && instance.verdict !== 'starting' ? { ...entry, instance } : [];
    });
  });

export const instanceOfUnit = (
  cluster: ClusterHealth,
  node: NodeName,
  unit: UnitName,
): InstanceState | undefined =>
  instanceAt(cluster, { service: serviceAt(cluster, node, unit)?.name ?? '', node });

/** The services that have this port in the topology, followed by those on which discovery has seen it earlier. */
const ownersOfPort = ({ services, entryPoints = [] }: Topology, port: number): readonly ServiceName[] => [
  ...services.filter((service) => portsOf(service).includes(port)).map(({ name }) => name),
  ...entryPoints.flatMap(({ check, holder }) => (check.port === port && holder?.service) || []),
];

/** The instance that is seen to listen on a node's port, or else the first owner of that port on the node. */
const listenerAt = (cluster: ClusterHealth, node: NodeName, port: number): InstanceState | undefined => {
  const { unit = '' } = cluster.facts.waits.get(node)?.listeners.find((one) => one.port === port) ?? {};
  const [declaredInstance] = ownersOfPort(cluster.topology, port).flatMap(
    (service) => instanceAt(cluster, { service, node }) ?? [],
  );
  return instanceOfUnit(cluster, node, unit) ?? declaredInstance;
};

/** The instance for which `from` waits; undefined for a peer that is not watched. */
export const awaitedInstance = (
  cluster: ClusterHealth,
  from: InstanceState,
  { host, port }: PeerWait,
): InstanceState | undefined => {
  const node = nodeAtAddress(cluster, host, from.node);
  return node === undefined ? undefined : listenerAt(cluster, node, port);
};

export const isHealthyQuorumMember = (cluster: ClusterHealth, instance: InstanceState | undefined): boolean =>
  instance?.verdict === 'ok' && cluster.services.get(instance.service)?.quorum !== undefined;

/** Whether the usual waits of the node's connections are known, so that a long poll can be told from a stall. */
export const hasBaseline = ({ facts }: ClusterHealth, { node }: InstanceState): boolean =>
  facts.waits.get(node)?.hasBaseline === true;

const queueDelays = (cluster: ClusterHealth): readonly Delay[] =>
  withInstances(cluster, cluster.facts.queues, (queues) => queues).map(({ instance, length, sinceMs }) => ({
    instance,
    source: 'queue',
    // A server that is only busy also has a queue, but its requests are seen to succeed.
    isHarmful: !servesRequests(instance, cluster),
    text: `${length} ${length === 1 ? 'request is' : 'requests are'} in its accept queue`,
    sinceMs,
  }));

/**
 * Whether requests are seen to succeed at this service, or at one that needs it. A guessed dependency counts only if it
 * has no checks, like a backend without a port.
 */
const servesRequests = ({ service, checks }: InstanceState, cluster: ClusterHealth): boolean =>
  // This text exists only while the access logs show that users' requests succeed.
  trafficText(cluster) !== undefined &&
  [...trafficByService(cluster).keys()].some((caller) => {
    const path = dependencyPaths(cluster, caller).get(service);
    return caller === service || (path !== undefined && (!path.isGuess || checks.length === 0));
  });

const abandonedDelays = (cluster: ClusterHealth): readonly Delay[] =>
  withInstances(cluster, cluster.facts.waits, ({ abandoned }) => abandoned)
    .filter(
      ({ count, instance }) =>
        count >= MIN_ABANDONED_CLIENTS || (count > 1 && hasBaseline(cluster, instance)),
    )
    .map(({ instance, count, port, sinceMs }) => ({
      instance,
      source: 'abandoned',
      // The clients of a long poll leave without an answer, too.
      isHarmful:
        count >= MIN_ABANDONED_CLIENTS &&
        hasBaseline(cluster, instance) &&
        !servesRequests(instance, cluster),
      text: `${count} clients of port ${port} have given up without an answer`,
      sinceMs,
    }));

const indicatesSlowness = (reason: Reason | undefined): boolean =>
  reason?.kind === 'slow' ||
  reason?.kind === 'connections-rejected' ||
  (reason?.kind === 'no-answer' && reason.failure === 'timeout');

/**
 * One sign for each running instance that is down or degraded. A server without a free task or connection fails its
 * checks at once, so every failing check is a sign.
 */
const checkDelays = (cluster: ClusterHealth): readonly Delay[] =>
  suspectInstances(cluster)
    .filter(({ verdict, unit }) => (verdict === 'down' || verdict === 'degraded') && isUp(unit))
    .map((instance) => ({
      instance,
      source: instance.checks.some(({ reason }) => indicatesSlowness(reason)) ? 'check' : 'errors',
      isHarmful: true,
      sinceMs: instance.sinceMs,
    }));

const requestDelays = (cluster: ClusterHealth): readonly Delay[] =>
  failingRequests(cluster).flatMap(({ failures, sinceMs }) =>
    groupsOf(failures, ({ instance }) => instance).map((group) => ({
      instance: group[0].instance,
      source: group.some(isTimeout) ? 'requests' : 'errors',
      isHarmful: true,
      sinceMs,
    })),
  );

const entryPointDelays = (cluster: ClusterHealth): readonly Delay[] =>
  entryPointStates(cluster)
    .filter(({ state, reason }) => state === 'fails' || indicatesSlowness(reason))
    .flatMap((entryPoint) =>
      instancesBehind(entryPoint, cluster).map((instance) => ({
        instance,
        source: indicatesSlowness(entryPoint.reason) ? 'requests' : 'errors',
        isHarmful: entryPoint.state === 'fails',
        sinceMs: entryPoint.changed.toMs,
      })),
    );

const median = (values: readonly number[]): number | undefined =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];

/** The round trips that a check may need for its handshakes and its request. Connecting takes one. */
const ROUND_TRIPS_PER_CHECK = 4;

/** The server's part of a check's duration. A distant node is always slower by the time of its handshakes. */
const serverMs = ({ last }: CheckFacts): number =>
  (last?.phases.totalMs ?? 0) - ROUND_TRIPS_PER_CHECK * (last?.phases.connectMs ?? 0);

/** What a slow check is compared with: its own past or else, after a fresh connection, the other nodes. */
const usualLatency = (check: CheckFacts, earlierSamples: CheckFacts['history'], { facts }: ClusterHealth) => {
  const { service, spec } = check.target;
  if (earlierSamples.length >= SLOWER_CHECK.samples)
    return { ms: median(earlierSamples.map(({ totalMs }) => totalMs)), label: 'before' };
  const peers = [...facts.checks.values()].filter(
    (other) =>
      other !== check &&
      other.last?.ok &&
      other.target.service === service &&
      other.target.spec.id === spec.id,
  );
  const isComparable = serverMs(check) >= SLOWER_CHECK.leastMs;
  return { ms: isComparable ? median(peers.map(serverMs)) : undefined, label: 'on other nodes' };
};

const isNoticeablySlow = ({ ok, totalMs, lateMs = 0 }: CheckFacts['history'][number]): boolean =>
  ok && totalMs - lateMs >= SLOWER_CHECK.leastMs;

/** A check that passes within its limit, but takes much longer than before or than on the other nodes. */
const slowerCheck = (check: CheckFacts, cluster: ClusterHealth): Delay | [] => {
  const { history, target } = check;
  const firstSlowIndex = history.findLastIndex((sample) => !isNoticeablySlow(sample)) + 1;
  if (history.length - firstSlowIndex < SLOWER_CHECK.samples) return [];
  const instance = cluster.instances.get(target.instance);
  // An operator who has set a limit knows how long the check may take.
  if (instance?.verdict !== 'ok' || slowLimitMs(check) > DEFAULT_SLOW_MS) return [];
  const ms = median(history.slice(firstSlowIndex).map(({ totalMs }) => totalMs)) ?? 0;
  const baseline = usualLatency(
    check,
    history.slice(0, firstSlowIndex).filter(({ ok }) => ok),
    cluster,
  );
  if (baseline.ms === undefined || !isUnusual(ms, baseline.ms)) return [];
  const text = `its check takes ${formatLatency(ms)}, compared with ${formatLatency(baseline.ms)} ${baseline.label}`;
  return {
    instance,
    source: 'latency',
    isHarmful: false,
    text,
    sinceMs: history[firstSlowIndex]?.atMs ?? cluster.atMs,
  };
};

/**
 * The signs from all checks that have slowed down. Empty if most checks have, across several services, because the
 * delay is then on this host or on its link.
 */
const slowerChecks = (cluster: ClusterHealth): readonly Delay[] => {
  const delays = [...cluster.facts.checks.values()].flatMap((check) => slowerCheck(check, cluster));
  const services = new Set(delays.map(({ instance }) => instance.service));
  return services.size > 1 && delays.length > cluster.facts.checks.size / 2 ? [] : delays;
};

/** The instances on which a path takes much longer than on the other nodes. This needs no past. */
const slowerThanPeers = (cluster: ClusterHealth): readonly Delay[] =>
  [...trafficByService(cluster).values()].flatMap((members) => {
    const pathDurations = members
      .flatMap(({ instance, durations = [] }) => durations.map((one) => ({ ...one, instance })))
      .filter(({ count }) => count >= MIN_COMPARED_REQUESTS);
    return pathDurations
      .filter(({ ms }) => isMuchSlower(ms, 0))
      .flatMap(({ instance, path, ms }): Delay | [] => {
        const peerMs = median(
          pathDurations.flatMap((one) => (one.path === path && one.instance !== instance ? one.ms : [])),
        );
        if (peerMs === undefined || !isMuchSlower(ms, peerMs)) return [];
        const text = `${path} takes ${formatLatency(ms)}, compared with ${formatLatency(peerMs)} on other nodes`;
        return { instance, source: 'latency', isHarmful: false, text, sinceMs: cluster.facts.startedAtMs };
      });
  });

/**
 * One sign for each peer for which several connections of a service keep waiting, while none gets a prompt answer. A
 * single connection may be that of a worker whose queue has run empty. Prompt answers do not excuse three long waits.
 */
const callDelays = (cluster: ClusterHealth): readonly Delay[] =>
  withInstances(cluster, cluster.facts.waits, ({ waits, hasBaseline }) => (hasBaseline ? waits : []))
    .filter(({ instance }) => !isSystemOrJob(serviceByName(cluster.topology, instance.service)))
    .filter(
      ({ count, connections = 0, waitMs = 0, hasProgress }) =>
        connections > 1 &&
        waitMs >= UNUSUAL_CALLS.eachMs &&
        (!hasProgress || (count > 2 && waitMs >= UNUSUAL_CALLS.onceMs)),
    )
    .filter(({ instance, ...wait }) => {
      const { sinceMs = 0, lastMs = 0, waitMs = 0 } = wait;
      if (waitMs >= UNUSUAL_CALLS.onceMs) return true;
      // A session may carry reports that get no answer. After a move to another member of the quorum, it has no baseline.
      const mayBeSession =
        wait.count === 1 && isHealthyQuorumMember(cluster, awaitedInstance(cluster, instance, wait));
      return lastMs - sinceMs >= UNUSUAL_CALLS.lastingMs && !mayBeSession;
    })
    .map(({ instance, sinceMs = 0 }) => ({ instance, source: 'calls', isHarmful: false, sinceMs }));

/** The instances whose slowest requests take many times as long as before, although none counts as slow yet. */
const slowerTails = (cluster: ClusterHealth): readonly Delay[] =>
  instanceTraffic(cluster).flatMap(({ instance, p95Ms = 0, slowTail }): Delay | [] => {
    if (slowTail === undefined) return [];
    const text = `its p95 is ${formatLatency(p95Ms)}, compared with ${formatLatency(slowTail.usualMs)} before`;
    return { instance, source: 'latency', isHarmful: false, text, sinceMs: slowTail.sinceMs };
  });

const SOURCES = [
  queueDelays,
  abandonedDelays,
  requestDelays,
  entryPointDelays,
  checkDelays,
  slowerChecks,
  slowerThanPeers,
  slowerTails,
  callDelays,
];

/** All signs of slowness, except at instances whose unit, process or disk shows a fault. Usually empty. */
export const delaysOf = oncePerCluster((cluster): readonly Delay[] =>
  SOURCES.flatMap((source) => source(cluster)).filter(({ instance }) => !showsDirectFault(instance)),
);
