/**
 * Verifies that a started or restarted instance is back in service: it has the peers that it had before, and its load
 * balancer uses it again. systemd may call a unit active long before that, and a port may be open long before that too.
 */

import { instancesBehind } from '../../diagnose/health/drains.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp, membersOf } from '../../model/lookup.ts';
import { changesOfKind } from '../../model/planned-change.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { longestExclusion, type PoolMembership, poolMemberships, rejectingPool } from '../plan/balancers.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import { commandTimeoutMs } from '../run/runner-options.ts';
import { withNotes } from './goal.ts';
import { waiting } from './settle.ts';
import type { Look, Turn, Verification, Verifier } from './verifier.ts';

/** A longer wait is mentioned in the result, ms. */
const NOTABLE_WAIT_MS = 1000;
/** Limits the commands that one action causes in a large cluster. */
const MAX_PEERS = 6;

/** A restarted instance, and the nodes of the peers to which it may be connected. */
type Member = {
  readonly instance: InstanceState;
  readonly service: Service;
  readonly peers: readonly NodeName[];
};

/**
 * Members that elect their leader show their return by their role, and their connections change with it. A primary
 * without elections looks healthy although no replica can reach it.
 */
const connectedMembers = (cluster: Cluster, instances: readonly InstanceState[]): readonly Member[] =>
  instances.flatMap((instance) => {
    const service = serviceByName(cluster.topology, instance.service);
    const isElected = instance.memberRole !== undefined && service?.quorum !== undefined;
    if (service === undefined || isElected || !isUp(instance.unit)) return [];
    const peers = membersOf(cluster, service.name)
      .flatMap(({ node, unit }) =>
        node !== instance.node && isUp(unit) && isSshUp(cluster, node) ? node : [],
      )
      .slice(0, MAX_PEERS);
    return peers.length === 0 ? [] : { instance, service, peers };
  });

/** The number of the service's peers on a node; undefined if it has not been read since `sinceMs`. */
const peerCountOn = ({ facts }: Cluster, { name }: Service, node: NodeName, sinceMs: number) =>
  facts.peerCounts.get(node)?.find(({ service, atMs }) => service === name && atMs >= sinceMs);

const nodesOf = ({ instance, peers }: Member): readonly NodeName[] => [instance.node, ...peers];

const areAllRead = (cluster: Cluster, members: readonly Member[], sinceMs: number): boolean =>
  members.every((member) =>
    nodesOf(member).every((node) => peerCountOn(cluster, member.service, node, sinceMs) !== undefined),
  );

const readPeers = (
  { options, signal }: Pick<Verification, 'options' | 'signal'>,
  members: readonly Member[],
) =>
  members.length === 0
    ? undefined
    : options.readPeers?.(
        members.map(({ service }) => service),
        members.flatMap(nodesOf),
        signal,
      );

/**
 * Returns how many peers the member must have again. A primary that has kept its role needs all its replicas. Another
 * leader may come back as a follower, which has fewer, so the least connected member sets the number.
 */
const requiredPeerCount = (
  { baseline }: Turn,
  cluster: Cluster,
  { instance, service, peers }: Member,
): number => {
  const countOn = (node: NodeName): number =>
    peerCountOn(baseline.cluster, service, node, baseline.beganMs)?.count ?? 0;
  const isStillLeader =
    instance.memberRole === 'leader' && cluster.instances.get(instance.id)?.memberRole === 'leader';
  return Math.min(
    countOn(instance.node),
    ...(isStillLeader ? [] : peers.map(countOn).filter((count) => count > 0)),
  );
};

const missingPeersText = (turn: Turn, { cluster, sinceMs, nowMs }: Look, member: Member): string | [] => {
  const { instance, service } = member;
  const required = requiredPeerCount(turn, cluster, member);
  const { count, atMs = 0 } = peerCountOn(cluster, service, instance.node, sinceMs) ?? {};
  // After the clock was set back, the count from before the command seems to come from the future.
  if (count === undefined || atMs > nowMs)
    return `the peer connections of ${service.name} have not been read yet`;
  return count < required
    ? `${service.name} has ${count} of its ${plural(required, 'peer connection')} back`
    : [];
};

/** A balancer takes a server out after several failed checks, so it does not notice a restart this short, ms. */
const UNNOTICED_MS = 3000;

const rejectionText = (cluster: Cluster, { id, node }: Pick<InstanceState, 'id' | 'node'>): string | [] => {
  const instance = cluster.instances.get(id);
  const pool = instance && rejectingPool(cluster, instance);
  return pool === undefined ? [] : `${pool} does not use ${node} yet`;
};

const restartedInstances = (cluster: Cluster, { changes }: Plan): readonly InstanceState[] =>
  changedInstances(
    cluster,
    changesOfKind(changes, 'restart').filter(({ staysDown }) => staysDown === undefined),
  );

/**
 * Names a pool that does not use an instance which was down before the action. It is not known which pools used it
 * earlier, so one is enough. A server of which another service is still down is not awaited.
 */
const unusedText = (cluster: Cluster, { id, node }: InstanceState): string | [] => {
  const instance = cluster.instances.get(id);
  const memberships = instance ? poolMemberships(cluster, instance) : [];
  const isAwaited = ({ state, front }: PoolMembership): boolean =>
    state === 'down' && instancesBehind(cluster, front).every(passesChecks);
  return memberships.every(isAwaited) ? rejectionText(cluster, { id, node }) : [];
};

/** The instances whose reload may end open requests, which nginx counts as failures. */
const reloadedInstances = (cluster: Cluster, { changes }: Plan): readonly InstanceState[] => {
  const reloads = changesOfKind(changes, 'reload').filter(
    ({ unit }) => !serviceByUnit(cluster.topology, unit)?.keepsOldConfiguration,
  );
  return changedInstances(cluster, reloads);
};

/** Reads, before a command, how the instances that it restarts are connected. A failed reading is repeated once. */
export const readPeersBefore = async (
  request: Pick<Verification, 'options' | 'plan' | 'signal'>,
  beganMs: number,
): Promise<void> => {
  const { cluster } = request.options;
  const members = connectedMembers(cluster(), restartedInstances(cluster(), request.plan));
  await readPeers(request, members);
  if (!areAllRead(cluster(), members, beganMs)) await readPeers(request, members);
};

/** Waits until the instances are connected as they were before, and in use. */
export const rejoinVerifier: Verifier = (turn) => {
  const { options, plan, end, startMs } = turn;
  const { cluster: before, beganMs } = turn.baseline;
  const instances = restartedInstances(before, plan);
  const startedInstances = [
    ...instances,
    ...changedInstances(before, changesOfKind(plan.changes, 'start')),
  ].filter((one) => !isUp(one.unit) && poolMemberships(before, one).length > 0);
  const exclusion = longestExclusion(before, [
    ...instances,
    ...startedInstances,
    ...reloadedInstances(before, plan),
  ]);
  if (instances.length + startedInstances.length === 0 && exclusion === undefined) return undefined;
  const acceptedInstances = instances.filter(
    (one) => isUp(one.unit) && rejectingPool(before, one) === undefined,
  );
  const candidates = connectedMembers(before, instances);
  const members = candidates.filter((member) => requiredPeerCount(turn, before, member) > 0);
  const isUnread = options.readPeers !== undefined && !areAllRead(before, candidates, beganMs);
  const timeoutMs = commandTimeoutMs(options, plan) + (exclusion?.ms ?? 0);
  // A request may have failed until the moment at which the instance was first seen healthy.
  const healthyForMs = Math.max(0, startMs - (end.servesSinceMs ?? Infinity));
  const mayBeNoticed =
    instances.some((one) => poolMemberships(before, one).length > 0) &&
    (end.servesSinceMs ?? Infinity) - beganMs > UNNOTICED_MS;

  return (look) => {
    const { cluster, waitedMs, nowMs } = look;
    const [missing] = [
      ...members.flatMap((member) => missingPeersText(turn, look, member)),
      ...acceptedInstances.flatMap((instance) => rejectionText(cluster, instance)),
      ...startedInstances.flatMap((instance) => unusedText(cluster, instance)),
      ...(exclusion && healthyForMs + waitedMs < exclusion.ms
        ? [`${exclusion.pool} may leave it out until its fail_timeout has passed`]
        : []),
    ];
    if (missing !== undefined)
      return waitedMs < timeoutMs
        ? waiting({ progress: `running, but ${missing}`, refresh: () => readPeers(turn, members) })
        : {
            outcome: 'not-healthy',
            message: `running, but not back in service within ${formatAge(timeoutMs)}: ${missing}`,
          };
    const hasWaited = waitedMs >= NOTABLE_WAIT_MS;
    return withNotes(
      { ...end, servesSinceMs: hasWaited || mayBeNoticed ? nowMs : end.servesSinceMs },
      ...(hasWaited ? [`it was back in service ${formatAge(waitedMs)} later`] : []),
      ...(isUnread ? ['its peer connections could not be compared'] : []),
    );
  };
};
