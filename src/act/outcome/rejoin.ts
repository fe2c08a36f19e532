/**
 * Verifies that a restarted instance is back in service: it has its connections to its peers again, and its load
 * balancer uses it again. systemd may call a unit active long before that, and a port may be open long before that too.
 */

import { pause } from '../../lib/pause.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp, membersOf } from '../../model/lookup.ts';
import { changedUnits, changesOfKind } from '../../model/planned-change.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { Service } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { UnitConnection } from '../../observe/sockets/sockets.ts';
import { longestExclusion, poolMemberships, rejectingPool } from '../plan/balancers.ts';
import { commandTimeoutMs, type RunnerOptions } from '../run/runner-options.ts';
import { ABANDONED, withNotes } from './goal.ts';
import type { Comparison } from './regression.ts';

const POLL_MS = 1000;
/** Limits the commands that one action causes in a large cluster. */
const MAX_PEERS = 6;

/** A restarted instance, and the nodes of the peers to which it may be connected. */
type Member = {
  readonly instance: InstanceState;
  readonly service: Service;
  readonly peers: readonly NodeName[];
};

/** A node that did not answer has no entry. */
type ConnectionsByNode = ReadonlyMap<NodeName, readonly UnitConnection[]>;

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

const readConnections = async (
  options: RunnerOptions,
  members: readonly Member[],
  signal: AbortSignal,
): Promise<ConnectionsByNode> => {
  const nodes = new Set(members.flatMap(({ instance, peers }) => [instance.node, ...peers]));
  const entries = [...nodes].map(async (node) => {
    const connection = options.connections.connection(node);
    const connections = connection && (await options.listConnections?.(connection, signal));
    return connections === undefined ? [] : [[node, connections] as const];
  });
  return new Map((await Promise.all(entries)).flat());
};

const isComplete = (connections: ConnectionsByNode, members: readonly Member[]): boolean =>
  members.every(({ instance, peers }) => [instance.node, ...peers].every((node) => connections.has(node)));

/** Counts the peers of the service's units on a node. A connection counts only if the service holds both its ends. */
const countPeers = (connections: ConnectionsByNode, service: Service, node: NodeName): number => {
  const connectionsOn = (one: NodeName) =>
    (connections.get(one) ?? []).filter(({ unit }) => hasUnit(service, unit));
  const unitByEnds = new Map(
    connectionsOn(node).map(({ unit, local, remote }) => [`${local} ${remote}`, unit]),
  );
  const links = [...connections.keys()]
    .filter((peer) => peer !== node)
    .flatMap((peer) =>
      connectionsOn(peer).flatMap(({ local, remote }) => {
        const unit = unitByEnds.get(`${remote} ${local}`);
        return unit === undefined ? [] : `${unit} ${peer}`;
      }),
    );
  return new Set(links).size;
};

/**
 * Returns how many peers the member must have again. A leader may have more than its followers, and come back as a
 * follower, so the least connected member sets the number.
 */
const requiredPeerCount = (before: ConnectionsByNode, { instance, service, peers }: Member): number =>
  Math.min(
    countPeers(before, service, instance.node),
    ...peers.map((peer) => countPeers(before, service, peer)).filter((count) => count > 0),
  );

/** A primary that has kept its role needs all its replicas again. */
const isStillLeader = (cluster: Cluster, { instance }: Member): boolean =>
  instance.memberRole === 'leader' && cluster.instances.get(instance.id)?.memberRole === 'leader';

const missingPeersText = (
  cluster: Cluster,
  before: ConnectionsByNode,
  current: ConnectionsByNode,
  member: Member,
): string | [] => {
  const { instance, service } = member;
  const required = isStillLeader(cluster, member)
    ? countPeers(before, service, instance.node)
    : requiredPeerCount(before, member);
  const count = countPeers(current, service, instance.node);
  return count < required
    ? `${service.name} has ${count} of its ${plural(required, 'peer connection')} back`
    : [];
};

/** A balancer takes a server out after several failed checks, so it does not notice a restart this short, ms. */
const UNNOTICED_MS = 3000;

const rejectionText = (cluster: Cluster, { id, node }: InstanceState): string | [] => {
  const instance = cluster.instances.get(id);
  const pool = instance && rejectingPool(cluster, instance);
  return pool === undefined ? [] : `${pool} does not use ${node} yet`;
};

/**
 * Notes, before a command, how the instances that it restarts are connected. Resolves with the function that waits for
 * the same afterwards; undefined if there is nothing to wait for. Never rejects.
 */
export const beginRejoinCheck = async (
  options: RunnerOptions,
  plan: Plan,
  signal: AbortSignal,
): Promise<Comparison | undefined> => {
  const { cluster, clock } = options;
  const restarts = changesOfKind(plan.changes, 'restart').filter(({ staysDown }) => staysDown === undefined);
  const instances = instancesWithUnits(cluster(), plan.target.node, changedUnits(restarts));
  // A reload may end open requests, which nginx counts as failures.
  const reloads = changesOfKind(plan.changes, 'reload').filter(
    ({ unit }) => !serviceByUnit(cluster().topology, unit)?.keepsOldConfiguration,
  );
  const reloaded = instancesWithUnits(cluster(), plan.target.node, changedUnits(reloads));
  const exclusion = longestExclusion(cluster(), [...instances, ...reloaded]);
  if (instances.length === 0 && exclusion === undefined) return undefined;
  const acceptedInstances = instances.filter(
    (one) => isUp(one.unit) && rejectingPool(cluster(), one) === undefined,
  );
  const isBalanced = instances.some((one) => poolMemberships(cluster(), one).length > 0);
  const beganMs = clock.now();
  const candidates = connectedMembers(cluster(), instances);
  const firstReading = await readConnections(options, candidates, signal);
  const before = isComplete(firstReading, candidates)
    ? firstReading
    : await readConnections(options, candidates, signal);
  const members = candidates.filter((member) => requiredPeerCount(before, member) > 0);
  const isUnread = options.listConnections !== undefined && !isComplete(before, candidates);
  const gap = isUnread ? ['its peer connections could not be compared'] : [];
  const timeoutMs = commandTimeoutMs(options, plan) + (exclusion?.ms ?? 0);

  return async (success, onProgress) => {
    const startedAtMs = clock.activeMs();
    // A request may have failed until the moment at which the instance was first seen healthy.
    const healthyForMs = Math.max(0, clock.now() - (success.servesSinceMs ?? Infinity));
    const exclusionText = (waitedMs: number): string | [] =>
      exclusion !== undefined && healthyForMs + waitedMs < exclusion.ms
        ? `${exclusion.pool} may leave it out until its fail_timeout has passed`
        : [];
    while (!signal.aborted) {
      const current = await readConnections(options, members, signal);
      const waitedMs = clock.activeMs() - startedAtMs;
      const [missing] = [
        ...members.flatMap((member) => missingPeersText(cluster(), before, current, member)),
        ...acceptedInstances.flatMap((instance) => rejectionText(cluster(), instance)),
        exclusionText(waitedMs),
      ].flat();
      if (missing === undefined) {
        const delay = waitedMs < POLL_MS ? [] : [`it was back in service ${formatAge(waitedMs)} later`];
        const wasOutMs = (success.servesSinceMs ?? Infinity) - beganMs;
        const mayHaveJustRejoined = delay.length > 0 || (isBalanced && wasOutMs > UNNOTICED_MS);
        const servesSinceMs = mayHaveJustRejoined ? clock.now() : success.servesSinceMs;
        return withNotes({ ...success, servesSinceMs }, ...delay, ...gap);
      }
      if (waitedMs >= timeoutMs)
        return {
          outcome: 'not-healthy',
          message: `running, but not back in service within ${formatAge(timeoutMs)}: ${missing}`,
        };
      onProgress(`running, but ${missing}`);
      await pause(POLL_MS, signal);
    }
    return ABANDONED;
  };
};
