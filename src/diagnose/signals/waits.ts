/**
 * Finds where the time goes: follows the waiting connections from each slow instance to those that it calls. A delay
 * is a sign that an instance is slow (delays.ts). A wait is a set of its TCP connections that await a response from
 * one peer. A node has a baseline once its usual waits are known. Pure.
 */

import { hostPort } from '../../model/checks/kinds.ts';
import type { Cluster, ClusterHealth, DelayedInstance, InstanceState } from '../../model/cluster.ts';
import type { Group } from '../../model/collections.ts';
import { groupsOf, pick } from '../../model/collections.ts';
import { DOCKER_UNITS } from '../../model/containers.ts';
import type { Suspicion } from '../../model/focus.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, membersOf, oncePerCluster } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { allDependencies, dependenciesOf, serviceTitle } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { PeerWait } from '../../model/traffic.ts';
import { isUp } from '../../model/unit-state.ts';
import {
  awaitedInstance,
  type Delay,
  delaysOf,
  hasBaseline,
  isHealthyQuorumMember,
  withInstances,
} from './delays.ts';

/** One instance waits for another. `to` is undefined for a peer that is not watched. */
export type Hop = {
  readonly from: InstanceState;
  readonly to: InstanceState | undefined;
  readonly wait: PeerWait;
};

/** A shorter wait does not explain an error, and may be ordinary work, ms. */
const SEVERE_WAIT_MS = 2000;
/** A request that was open for this long before the slowness began is a long poll, ms. */
const LONG_POLL_MS = 120_000;
/** The costly signals are read on at most this many nodes for each service. */
const SAMPLED_INSTANCES = 5;

export const runsContainers = ({ facts }: ClusterHealth, { node, unit }: InstanceState): boolean =>
  facts.programs.get(node)?.some((one) => one.container && one.unit === unit?.unit) === true;

/** Docker is a proxy for its published ports, also where its containers are watched as services of their own. */
const forwardsToContainers = (cluster: ClusterHealth, instance: InstanceState): boolean =>
  DOCKER_UNITS.includes(instance.unit?.unit ?? '') || runsContainers(cluster, instance);

/** All waits by their instance. Replication and the proxy before a container's port are no calls to another service. */
export const observedHops = oncePerCluster((cluster) => {
  const hops = withInstances(cluster, cluster.facts.waits, ({ waits }) => waits).flatMap(
    ({ instance: from, ...wait }): Hop | [] => {
      const to = awaitedInstance(cluster, from, wait);
      return to?.service === from.service || forwardsToContainers(cluster, from) ? [] : { from, to, wait };
    },
  );
  return Map.groupBy(hops, ({ from }) => from);
});

/**
 * Whether a wait can account for the delay, which was seen at the waiting instance or at one of its callers. The wait
 * must hold up more than one request, be long enough, and not be a long poll, which waits by design.
 */
const explainsDelay = ({ from, to, wait }: Hop, delay: Delay, cluster: ClusterHealth): boolean => {
  const { count, requests = count, waitMs = 0, isConnecting } = wait;
  const hasAcceptQueue = from === delay.instance && delay.source === 'queue';
  const holdsUpSlowCaller =
    from !== delay.instance &&
    delay.source !== 'errors' &&
    hasBaseline(cluster, from) &&
    waitMs >= SEVERE_WAIT_MS / 2;
  // A single waiting request counts only if others queue up behind it, or if a slow caller leads to it.
  if (requests < 2 && !hasAcceptQueue && !holdsUpSlowCaller) return false;
  if (isConnecting) return true;
  // The evidence is weak if the peer answers other connections, or if requests fail at once instead of being slow.
  const needsSevereWait = wait.hasProgress || delay.source === 'errors';
  if (needsSevereWait && waitMs < SEVERE_WAIT_MS) return false;
  // With a baseline, the usual long polls are already left out. Without one, they must be recognised here.
  if (hasBaseline(cluster, from) || hasAcceptQueue) return true;
  // The clients of a coordination service keep a watch or two open.
  const isWatch = isHealthyQuorumMember(cluster, to) && count <= 2;
  const delayAgeMs = cluster.atMs - delay.sinceMs;
  return !isWatch && waitMs < delayAgeMs + LONG_POLL_MS;
};

/** The time that the hop's connections lose together. A wait that was not measured counts as a severe one. */
const totalWaitMs = ({ wait: { count, waitMs } }: Hop): number => count * (waitMs || SEVERE_WAIT_MS);

/** The waits of an instance for the one service or peer at which it loses the most time. */
const mainHops = (instance: InstanceState, delay: Delay, cluster: ClusterHealth): readonly Hop[] => {
  const hops = (observedHops(cluster).get(instance) ?? [])
    .filter((hop) => explainsDelay(hop, delay, cluster))
    .toSorted((a, b) => totalWaitMs(b) - totalWaitMs(a));
  return hops.filter(
    ({ to }, index) => index === 0 || (to !== undefined && to.service === hops[0]?.to?.service),
  );
};

/**
 * The direct dependencies on the same node that have no checks, and so are presumably called over a Unix socket. Waits
 * for them cannot be observed, because such a socket has no timers.
 */
export const localBackends = (
  { service, node }: InstanceState,
  cluster: ClusterHealth,
): readonly InstanceState[] =>
  dependenciesOf(cluster.topology, service)
    .flatMap((one) => instanceAt(cluster, { service: one.service, node }) ?? [])
    .filter(({ checks }) => checks.length === 0);

/** An instance on the way of slow requests, with the sign of slowness from which it was reached. */
export type WaitState = { readonly delay: Delay; readonly hops: readonly Hop[] };

/** The slow instances, and all those for which they wait. Usually empty. */
export const waitStates = oncePerCluster((cluster): ReadonlyMap<InstanceState, WaitState> => {
  const states = new Map<InstanceState, WaitState>();
  const visit = (instance: InstanceState, delay: Delay): void => {
    if (states.has(instance)) return;
    const hops = mainHops(instance, delay, cluster);
    states.set(instance, { delay, hops });
    const callees = hops.length > 0 ? hops.flatMap(({ to }) => to ?? []) : localBackends(instance, cluster);
    for (const other of callees) visit(other, delay);
  };
  const strongestFirst = sortByScores(delaysOf(cluster), ({ isHarmful, source }) => [
    Number(isHarmful),
    Number(source !== 'errors'),
  ]);
  for (const delay of strongestFirst) visit(delay.instance, delay);
  return states;
});

/** The hops by the instance that they wait for. The key `undefined` holds those to peers that are not watched. */
export const hopsByAwaitedInstance = oncePerCluster((cluster) =>
  Map.groupBy(
    [...waitStates(cluster).values()].flatMap(({ hops }) => hops),
    ({ to }) => to,
  ),
);

/** The result of `waitStates`, for those who read an evaluation after it has ended. */
export const delayedInstancesOf = (cluster: ClusterHealth): readonly DelayedInstance[] =>
  [...waitStates(cluster)].map(([instance, { delay }]) => ({
    ...pick(instance, 'id', 'service', 'node'),
    isHarmful: delay.isHarmful,
    isAwaited: hopsByAwaitedInstance(cluster).has(instance),
    failsAtOnce: delay.source === 'errors',
  }));

/** The instances on the way of slow requests and their dependencies, by node. */
const suspectsByNode = oncePerCluster((cluster: Cluster) => {
  const samples = groupsOf(cluster.delayedInstances, ({ service }) => service).flatMap((group) =>
    group.slice(0, SAMPLED_INSTANCES),
  );
  const suspects = samples.flatMap((slow) => {
    const dependencies = allDependencies(cluster.topology, slow.service).flatMap((name) =>
      membersOf(cluster, name).filter(({ node }, index) => node === slow.node || index < SAMPLED_INSTANCES),
    );
    return [instanceAt(cluster, slow) ?? [], dependencies]
      .flat()
      .map((instance) => ({ instance, isHarmful: slow.isHarmful }));
  });
  return Map.groupBy(suspects, ({ instance }) => instance.node);
});

export const suspicionOf = (cluster: Cluster, node: NodeName): Suspicion => {
  const suspects = suspectsByNode(cluster).get(node);
  if (suspects === undefined) return 'none';
  return suspects.some(({ isHarmful }) => isHarmful) ? 'harmful' : 'unusual';
};

/** The running units of a node that may hold up slow requests. The costly measurements are limited to them. */
export const suspectUnitsOn = (cluster: Cluster, node: NodeName): readonly UnitName[] => [
  ...new Set(
    suspectsByNode(cluster)
      .get(node)
      ?.flatMap(({ instance: { unit } }) => (unit && isUp(unit) ? unit.unit : [])),
  ),
];

export const DNS_PORT = 53;

/** "PostgreSQL on node03", "api.example (192.0.2.7:443)". */
export const awaitedPeerText = ({ to, wait: { host, port, name } }: Hop, cluster: ClusterHealth): string => {
  if (to === undefined && port === DNS_PORT) return `the DNS server ${host}`;
  if (to === undefined)
    return name === undefined ? hostPort(host, port) : `${name} (${hostPort(host, port)})`;
  if (runsContainers(cluster, to)) return `the container at port ${port} on ${to.node}`;
  return `${serviceTitle(cluster.topology, to.service)} on ${to.node}`;
};

/** "5 connections wait up to 3.2 s for PostgreSQL on node03". The hops have the same peer. */
export const hopsText = (hops: Group<Hop>, cluster: ClusterHealth): string => {
  const count = hops.reduce((sum, { wait }) => sum + wait.count, 0);
  const longestMs = Math.max(...hops.map(({ wait }) => wait.waitMs ?? 0));
  const duration = longestMs > 0 ? ` up to ${formatLatency(longestMs)}` : '';
  const verb = hops[0].wait.isConnecting
    ? 'cannot be established to'
    : `${count === 1 ? 'waits' : 'wait'}${duration} for`;
  return `${plural(count, 'connection')} ${verb} ${awaitedPeerText(hops[0], cluster)}`;
};
