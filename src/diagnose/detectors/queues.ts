/**
 * Detects services that accept no more work, and follows their connections to what they wait for. The end of that chain
 * is the cause, and the health checks that time out along the way are its symptoms.
 */

import { hostPort } from '../../model/checks/kinds.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import {
  instanceAt,
  instancesAmong,
  isLinkUp,
  isOutOfReach,
  isUnhealthy,
  membersOf,
  oncePerCluster,
} from '../../model/lookup.ts';
import { type Group, groupsOf } from '../../model/pick.ts';
import type { FaultSeries } from '../../model/series.ts';
import { plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { allDependencies, portsOf, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import type { PeerWait } from '../../model/traffic.ts';
import { isUp } from '../../model/unit.ts';
import { showsOwnFault } from '../health/blocked.ts';
import { mayLackPartner } from '../health/diagnostics.ts';
import { hasHangingPages } from '../health/front-checks.ts';
import { tryRestart } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';
import { suspectInstances } from './detector.ts';
import { failingRequests, isTimeout, trafficText } from './traffic.ts';

/** An instance that may not keep up. */
type Stall = {
  readonly instance: InstanceState;
  /** The length of the accept queue; 0 for a server that accepts every connection, however busy it is. */
  readonly queued: number;
  readonly sinceMs: number;
  /** The instance's requests fail with errors, and none is seen to time out. */
  readonly failsAtOnce?: boolean;
};

/** A stalled instance, the instances that it waits for (`through`, in order), and the last connection that waits. */
type Chain = Stall & {
  readonly through: readonly InstanceState[];
  readonly wait?: PeerWait;
  /** The chain ends at a host outside the cluster. */
  readonly isOutside?: true;
};

const instanceOf = (cluster: ClusterHealth, node: NodeName, unit: UnitName): InstanceState | undefined =>
  instanceAt(cluster, { service: serviceAt(cluster, node, unit)?.name ?? '', node });

/** The running instances with a persistent accept queue. */
export const queuedInstances = oncePerCluster((cluster): readonly Stall[] =>
  [...cluster.nodes.keys()].flatMap((node) =>
    ((isLinkUp(cluster, node) && cluster.facts.queues.get(node)) || []).flatMap(
      ({ unit, length, sinceMs }) => {
        const instance = instanceOf(cluster, node, unit);
        const isRunning = instance && isUp(instance.unit) && instance.verdict !== 'starting';
        return isRunning && !showsOwnFault(instance) ? { instance, queued: length, sinceMs } : [];
      },
    ),
  ),
);

/** The instances that serve failing requests or hanging pages: those of the web server, and of its dependencies. */
const failingRequestStalls = (cluster: ClusterHealth): readonly Stall[] =>
  [
    ...suspectInstances(cluster)
      .filter(hasHangingPages)
      .map(({ service, sinceMs }) => ({ service, sinceMs, failsAtOnce: false })),
    ...failingRequests(cluster).map((one) => ({ ...one, failsAtOnce: !one.failures.some(isTimeout) })),
  ].flatMap(({ service, sinceMs, failsAtOnce }) =>
    [service, ...allDependencies(cluster.topology, service)]
      .flatMap((name) => membersOf(cluster, name))
      .map((instance) => ({ instance, queued: 0, sinceMs, failsAtOnce })),
  );

const nodeAt = ({ inventory, facts }: ClusterHealth, host: string, from: NodeName): NodeName | undefined =>
  /^(?:127\.|::1$)/u.test(host)
    ? from
    : inventory.nodes.find(
        ({ name, address }) => address === host || facts.processStats.get(name)?.addresses.includes(host),
      )?.name;

/** Whether reading a node's connections could show what a stalled service waits for. Undefined means any node. */
export const isWorthAskingForWaits = (cluster: ClusterHealth, node: NodeName | undefined): boolean => {
  const stalls = [...queuedInstances(cluster), ...failingRequestStalls(cluster)];
  if (stalls.length === 0) return false;
  const isAwaited = [...cluster.facts.waits].some(([from, { waits }]) =>
    waits.some(({ host }) => nodeAt(cluster, host, from) === node),
  );
  return node === undefined || isAwaited || stalls.some(({ instance }) => instance.node === node);
};

const listenerAt = (cluster: ClusterHealth, node: NodeName, port: number): InstanceState | undefined => {
  const { unit = '' } = cluster.facts.waits.get(node)?.listeners.find((one) => one.port === port) ?? {};
  const byTopology = cluster.topology.services.filter((service) => portsOf(service).includes(port));
  const [expected] = byTopology.flatMap(({ name }) => instanceAt(cluster, { service: name, node }) ?? []);
  return instanceOf(cluster, node, unit) ?? expected;
};

/** Extends the chain along the connections that wait for an answer, until no further wait is known. */
const followWaits = (chain: Chain, cluster: ClusterHealth): Chain => {
  const last = chain.through.at(-1) ?? chain.instance;
  // A single waiting connection may be a subscription or a replication stream, so it counts only with an accept queue.
  const minCount = last === chain.instance && chain.queued > 0 ? 1 : 2;
  const wait = cluster.facts.waits
    .get(last.node)
    ?.waits.find(({ unit, count }) => count >= minCount && instanceOf(cluster, last.node, unit) === last);
  if (wait === undefined) return chain;
  const node = nodeAt(cluster, wait.host, last.node);
  if (node === undefined) return { ...chain, wait, isOutside: true };
  const next = listenerAt(cluster, node, wait.port);
  if (next === undefined || next.service === last.service || chain.through.includes(next)) return chain;
  return followWaits({ ...chain, through: [...chain.through, next], wait }, cluster);
};

const endOf = ({ instance, through }: Chain): InstanceState => through.at(-1) ?? instance;

/** The instance at the end of the chain, if it has a fault that another detector reports. */
const failingEnd = (chain: Chain, cluster: ClusterHealth): InstanceState | undefined => {
  const end = endOf(chain);
  const onlyHangs = chain.through.length > 0 && end.reason?.kind !== 'inside' && mayLackPartner(end);
  const isFailing = isOutOfReach(cluster, end.node) || (isUnhealthy(end) && !onlyHangs);
  return isFailing && !chain.isOutside ? end : undefined;
};

const peerText = ({ host, port, name }: PeerWait): string =>
  name === undefined ? hostPort(host, port) : `${name} (${hostPort(host, port)})`;

/** Names the end of a chain: "192.0.2.7:443", "PostgreSQL on node03". Undefined if no wait was seen. */
const awaitedText = (chain: Chain, { topology }: ClusterHealth): string | undefined => {
  const { service, node } = endOf(chain);
  return (
    chain.wait && (chain.isOutside ? peerText(chain.wait) : `${serviceTitle(topology, service)} on ${node}`)
  );
};

/** The instances that time out or report errors because they call one of the `stalled` ones, or share its node. */
const victimsOf = (stalled: readonly InstanceState[], cluster: ClusterHealth): readonly InstanceState[] => {
  const suspects = suspectInstances(cluster).filter(mayLackPartner);
  const onSameNode = suspects.filter(
    ({ node, service }) =>
      !serviceByName(cluster.topology, service)?.quorum && stalled.some((one) => one.node === node),
  );
  const services = new Set([...stalled, ...onSameNode].map(({ service }) => service));
  return suspects.filter(
    (one) =>
      [...stalled, ...onSameNode].includes(one) ||
      allDependencies(cluster.topology, one.service).some((name) => services.has(name)),
  );
};

/** Describes the chains of one service that have the same end. */
const describe = (chains: Group<Chain>, cluster: ClusterHealth): Detection => {
  const [first] = chains;
  const { service } = first.instance;
  const stalled = [...new Set(chains.map(({ instance }) => instance))].toSorted((a, b) =>
    a.node.localeCompare(b.node),
  );
  const involved = [...new Set(chains.flatMap(({ instance, through }) => [instance, ...through]))];
  const awaited = awaitedText(first, cluster);
  const queued = chains.reduce((sum, chain) => sum + chain.queued, 0);
  const waits = [...new Set(chains.map(({ wait }) => wait))];
  const count = waits.reduce((sum, wait) => sum + (wait?.count ?? 0), 0);
  const queue = queued > 0 && `${queued} ${queued === 1 ? 'request is' : 'requests are'} in its accept queue`;
  const verb = first.wait?.isConnecting ? 'cannot be established to' : count === 1 ? 'waits for' : 'wait for';
  const waiting = awaited && `${plural(count, 'connection')} ${verb} ${awaited}`;
  const who = `${serviceTitle(cluster.topology, service)} on ${listNodes(stalled.map(({ node }) => node))}`;
  const sinceMs = Math.min(...chains.map((chain) => chain.sinceMs));
  const leadsTo = failingEnd(first, cluster);
  const outside = `check ${awaited}, which is outside this cluster; a restart will not help`;
  const victims = victimsOf(involved, cluster).filter((one) => one.service !== leadsTo?.service);
  const hasEffects = victims.length + failingRequests(cluster).length > 0;
  const isEverywhere = queued > 0 && stalled.length === membersOf(cluster, service).length;
  // A server that is only busy also has a queue, but its requests are seen to succeed.
  if (!hasEffects && !leadsTo && trafficText(cluster) !== undefined)
    return {
      subjects: stalled.map(instanceSubject),
      role: 'anomaly',
      summary: `${who} is busy: ${queue}.`,
      sinceMs,
    };
  return {
    subjects: involved.map(instanceSubject),
    covers: victims,
    leadsTo,
    where: `${service} on ${listNodes(stalled.map(({ node }) => node))}`,
    why: [waiting, queue].filter(Boolean).join(', and '),
    reason: { kind: 'warning', text: 'requests are waiting', label: 'queue' },
    summary: `${who} ${awaited ? `is waiting for ${awaited}` : 'accepts no more requests'}.`,
    verdict: isEverywhere && hasEffects ? 'down' : 'degraded',
    priority: 'instance-down',
    impact: 'Requests wait, and may time out.',
    advice: awaited && (first.isOutside ? outside : `find out why ${awaited} does not answer`),
    isUnexplained: awaited === undefined,
    sinceMs,
    changed: { fromMs: sinceMs - 30_000, toMs: sinceMs },
  };
};

/** A stall is reported for this many ms after its end, because workers that time out together empty the queue. */
const RELAPSE_MS = 30_000;

const describeEnded = (
  { subjects, services: [name = ''], why }: FaultSeries,
  cluster: ClusterHealth,
): Detection => ({
  subjects,
  role: 'anomaly',
  summary: `${serviceTitle(cluster.topology, name)} was stalled a moment ago, and may stall again: ${why}.`,
});

export const stalledService: Detector = {
  kind: 'stalled',
  isInferred: true,
  isTransient: true,
  detect: (cluster, series) => {
    const recent = series.find(
      ({ kind, endedMs = cluster.atMs }) => kind === 'stalled' && cluster.atMs - endedMs < RELAPSE_MS,
    );
    const stalls = [...queuedInstances(cluster), ...failingRequestStalls(cluster)];
    const chains = groupsOf(stalls, ({ instance }) => instance)
      .map(([stall]) => followWaits({ ...stall, through: [] }, cluster))
      // Without a queue, a wait for an answer may be a long poll. A wait for a connection never is.
      .filter(
        ({ queued, isOutside, failsAtOnce, wait }) =>
          queued > 0 || wait?.isConnecting || (isOutside && (!failsAtOnce || recent)),
      );
    // A caller of a stalled service stalls, too. Only the callee's chain is kept, which has the same end.
    const shortest = chains.filter(
      ({ through }) => !chains.some(({ instance }) => through.includes(instance)),
    );
    const alike = groupsOf(shortest, (chain) => `${chain.instance.service} ${awaitedText(chain, cluster)}`);
    if (alike.length === 0 && recent) return [describeEnded(recent, cluster)];
    return alike.map((same) => describe(same, cluster));
  },
  steps: (cause, cluster) =>
    cause.advice ? [] : tryRestart(cause, cluster, instancesAmong(cluster, cause.subjects)),
};
