/**
 * Decides whether a peer can take the traffic of an instance that is interrupted. Being healthy is not enough: the peer
 * may be drained, serve other sites, or be another shard with other data. Pure.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { detectorOf } from '../../diagnose/detectors/list.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { isFault } from '../../diagnose/rank.ts';
import { servicesWithFailures } from '../../diagnose/signals/requests.ts';
import { appliesTo } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { hasSubject, instanceSubject } from '../../model/finding.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { causeOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { type Safety, safe, unproved } from '../../model/planned-change.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { portsOf, serviceByName } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import type { UnitTraffic } from '../../model/traffic.ts';
import { isUp } from '../../model/unit-state.ts';
import { mayBeLeftOut, type PoolMembership, poolMemberships, unreadBalancer } from './balancers.ts';
import { isRecordedAsDrained } from './drains.ts';
import { peersWithSameCommands } from './same-work.ts';

/** An instance that would be interrupted, and the other instances of its service that keep running. */
export type Takeover = {
  readonly cluster: Cluster;
  readonly service: Service;
  readonly instance: InstanceState;
  readonly peers: readonly InstanceState[];
  /** The instances that earlier steps of the rollout repair. */
  readonly repairedBefore: ReadonlySet<InstanceId>;
};

/** A server counts as unused if it has missed this many requests of a steady flow, in more than one reading. */
const UNUSED = { requests: 12, perSecond: 1, quietMs: 1.5 * INTERVAL_MS };

const trafficAt = ({ facts }: Cluster, { node, unit }: InstanceState): UnitTraffic | undefined =>
  facts.traffic.get(node)?.find((traffic) => traffic.unit === unit?.unit && !traffic.isIncomplete);

/** Whether the peer's requests have stopped. That proves nothing if the instance's own log is quiet too. */
const getsNoRequests = (peer: UnitTraffic | undefined, own: UnitTraffic | undefined): boolean => {
  const quietMs = peer?.quietMs ?? 0;
  if (peer === undefined || quietMs < UNUSED.quietMs || (own?.quietMs ?? 0) >= UNUSED.quietMs) return false;
  const { perSecond } = own ?? peer.silence ?? peer;
  return perSecond >= UNUSED.perSecond && (perSecond * quietMs) / 1000 >= UNUSED.requests;
};

/** Says why the balancer of the pool `own` would not turn to the peer; undefined if it would. */
const poolObstacle = (
  { cluster, repairedBefore }: Takeover,
  own: PoolMembership,
  peer: InstanceState,
): string | undefined => {
  const { pool } = own;
  const membership = poolMemberships(cluster, peer).find((one) => one.pool === pool);
  if (membership === undefined) return `${pool} has no server on ${peer.node}`;
  const { state, front } = membership;
  if (state === 'unread') return `the log of ${pool} could not be read, so ${peer.node} may be drained`;
  if (state === 'drained') return `${pool} has taken ${peer.node} out of service`;
  // The balancer turns to a member with a role once that role changes, and to a repaired one once it works.
  if (peer.memberRole !== undefined || repairedBefore.has(peer.id)) return undefined;
  if (state === 'down') return `${pool} has marked ${peer.node} as down`;
  if (mayBeLeftOut(cluster, membership))
    return `${pool} may leave ${peer.node} out until its fail_timeout has passed`;
  // Not every way to drain a server is logged: a weight of 0 is not.
  const isUnused = getsNoRequests(trafficAt(cluster, front), trafficAt(cluster, own.front));
  return state === 'in-use' && isUnused ? `${pool} sends no requests to ${peer.node}` : undefined;
};

/** Says why a pool in which the instance serves would be left without a server; undefined if none would. */
export const balancerObstacle = (takeover: Takeover): string | undefined => {
  const { cluster, instance, peers } = takeover;
  const balancer = unreadBalancer(cluster, instance);
  if (balancer !== undefined) return `it is not known which servers ${balancer} uses`;
  return poolMemberships(cluster, instance)
    .filter(({ state }) => state !== 'drained' && state !== 'down')
    .filter((own) => peers.every((peer) => poolObstacle(takeover, own, peer) !== undefined))
    .map((own) => peers[0] && poolObstacle(takeover, own, peers[0]))[0];
};

/**
 * Whether both proxies run, but fail through the same outage of a third service, such as a database, and the peer's
 * passes each check that the own one passes. Whatever still works then works through the peer too.
 */
const isBlockedAlike = (
  { cluster, service }: Takeover,
  front: InstanceState,
  peerFront: InstanceState,
): boolean => {
  const cause = causeOf(cluster, front);
  const passes = ({ checks }: InstanceState, name: string): boolean =>
    checks.some((check) => check.name === name && check.verdict === 'ok');
  return (
    [front, peerFront].every(({ verdict, unit }) => isUp(unit) && ['down', 'blocked'].includes(verdict)) &&
    cause !== undefined &&
    cause === causeOf(cluster, peerFront) &&
    cause.services.length > 0 &&
    !cause.services.some((name) => name === service.name || name === front.service) &&
    front.checks.every(({ name }) => !passes(front, name) || passes(peerFront, name))
  );
};

/**
 * Whether the proxy's only problem is requests that failed a moment ago, and whose paths have been seen to succeed
 * since. After one repair, those must not stand in the way of the next.
 */
const hasRecovered = (cluster: Cluster, proxy: InstanceState): boolean =>
  passesChecks(proxy) &&
  servicesWithFailures(cluster).some(({ service, hasStopped }) => service === proxy.service && hasStopped) &&
  cluster.findings
    .filter((finding) => isFault(finding) && hasSubject(finding, instanceSubject(proxy)))
    .every((finding) => detectorOf(finding).measuresUsers);

/** Whether the peer has every check of the instance, such as those of its sites, and works behind the same proxies. */
const servesTheSame = (takeover: Takeover, peer: InstanceState): boolean => {
  const { cluster, instance, repairedBefore } = takeover;
  const peerFronts = withLocalProxies(cluster, peer);
  return withLocalProxies(cluster, instance).every((front) => {
    const peerFront = peerFronts.find(({ service }) => service === front.service);
    const checks = serviceByName(cluster.topology, front.service)?.checks ?? [];
    return (
      peerFront !== undefined &&
      (canTakeOver(peerFront) ||
        repairedBefore.has(peer.id) ||
        hasRecovered(cluster, peerFront) ||
        isBlockedAlike(takeover, front, peerFront)) &&
      checks.every((check) => !appliesTo(check, instance.node) || appliesTo(check, peer.node))
    );
  });
};

/** Whether clients may address this very instance, unlike a worker that fetches its work. */
const mayHaveClients = ({ cluster, service, instance }: Takeover): boolean =>
  service.ports.length > 0 ||
  portsOf(service).length > 0 ||
  cluster.topology.isProbingPorts === true ||
  (cluster.facts.unitContents.get(instance.node)?.units ?? []).some(
    ({ unit, listensOnNetwork, listensLocally, mayListen, sockets }) =>
      hasUnit(service, unit) && (listensOnNetwork || listensLocally || mayListen || sockets.length > 0),
  );

/** Decides whether `peer`, whose health `remains` describes, does the same work as the instance. */
const equivalenceSafety = (takeover: Takeover, peer: InstanceState, remains: string): Safety => {
  const { cluster, service, instance } = takeover;
  if (service.interchangeable === false) return unproved('the topology has "interchangeable: false"');
  const memberships = poolMemberships(cluster, instance);
  const common = memberships.find((own) => poolObstacle(takeover, own, peer) === undefined);
  const keyed = memberships.find(({ backend }) => backend.isKeyed);
  if (keyed !== undefined && !service.isDeclaredInterchangeable)
    return unproved(
      `${keyed.pool} chooses the server by a key of the request, so the instances may be shards. If they are not, set "interchangeable: true" for ${service.name} in the topology`,
    );
  if (common !== undefined && keyed === undefined)
    return safe(`${remains}, and both are behind ${common.pool}`);
  if (service.interchangeable) return safe(`${remains}, and its description has "interchangeable: true"`);
  return mayHaveClients(takeover)
    ? unproved(
        `the other instances may have other clients or data. If they do not, set "interchangeable: true" for ${service.name} in the topology`,
      )
    : safe(`${remains}, and it listens on no port`);
};

/** Whether something is wrong with the instance that its checks do not show, such as new errors in its log. */
const hasAnomaly = ({ findings }: Cluster, instance: InstanceState): boolean =>
  findings.some(
    (finding) =>
      [finding.role, detectorOf(finding).role].includes('anomaly') &&
      hasSubject(finding, instanceSubject(instance)),
  );

/** Decides whether another instance serves meanwhile: a healthy one, or one that an earlier rollout step repairs. */
export const peerSafety = (takeover: Takeover): Safety => {
  const { cluster, service, instance, repairedBefore } = takeover;
  const isInMaintenance = (one: InstanceState): boolean =>
    maintenanceFor(cluster, instanceSubject(one)) !== undefined;
  // A peer in maintenance may be drained, or go down at any moment.
  const available = takeover.peers
    .filter((peer) => !isInMaintenance(peer) || isInMaintenance(instance))
    .filter((peer) => !withLocalProxies(cluster, peer).some((front) => isRecordedAsDrained(cluster, front)));
  const working = [...available.filter(canTakeOver), ...available.filter(({ id }) => repairedBefore.has(id))];
  if (working.length === 0) return unproved('no other instance is known to be healthy and in service');
  const calm = working.filter((peer) => repairedBefore.has(peer.id) || !hasAnomaly(cluster, peer));
  if (calm.length === 0) return unproved('each other instance has an anomaly, and may not do its work');
  const alike = peersWithSameCommands(cluster, service, instance, calm);
  if (alike.length === 0)
    return unproved(
      `the other instances have other command lines. If they do the same work, set "interchangeable: true" for ${service.name} in the topology`,
    );
  const peers = alike.filter((peer) => servesTheSame(takeover, peer));
  const [firstPeer] = peers;
  if (firstPeer === undefined) return unproved('no other instance is known to serve the same requests');
  const obstacle = balancerObstacle({ ...takeover, peers });
  if (obstacle !== undefined) return unproved(obstacle);
  const peer =
    peers.find((one) => balancerObstacle({ ...takeover, peers: [one] }) === undefined) ?? firstPeer;
  const remains = canTakeOver(peer)
    ? `a healthy instance remains on ${peer.node}`
    : `the instance on ${peer.node} is repaired first`;
  return equivalenceSafety(takeover, peer, remains);
};
