/**
 * Tests the port on which the members of a group talk to each other. A member may still answer its clients while its
 * peers cannot reach it, and it is then no substitute for the member that an action interrupts. Many programs log such
 * a connection, so a port is tested only for an action, and afterwards for as long as it is closed.
 */

import { isIP } from 'node:net';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { ConnectResult } from '../../model/diagnostics.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { membersOf, nodeByName } from '../../model/lookup.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import type { Endpoint } from '../../model/process-stats.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { peerPortOf } from '../../model/topology/replication.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { isUp } from '../../model/unit-state.ts';

/** Each endpoint costs the node one process. */
const ENDPOINTS_MAX = 64;

/** Makes the node connect to each `HOST/PORT`. An endpoint that could not be tested is missing from the result. */
type Connect = (paths: readonly string[]) => Promise<ReadonlyMap<string, ConnectResult> | undefined>;

export const endpointPath = ({ host, port }: Endpoint): string => `${host}/${port}`;

/** Returns the other members of the services that the plans interrupt. */
export const peersOf = (cluster: Cluster, plans: readonly Plan[]): readonly InstanceId[] =>
  plans
    .flatMap(({ target, changes }) => instancesWithUnits(cluster, target.node, interruptedUnits(changes)))
    .flatMap((member) => membersOf(cluster, member.service).filter((peer) => peer !== member))
    .map(({ id }) => id);

/** Returns the peer port at each of the member's addresses; nothing if it has none, or is not expected to listen. */
const endpointsOf = (cluster: Cluster, member: InstanceState | undefined): readonly Endpoint[] => {
  if (member === undefined || !isUp(member.unit) || !['ok', 'degraded'].includes(member.verdict)) return [];
  const service = serviceByName(cluster.topology, member.service);
  const usualPort = service && peerPortOf(service);
  // A port that clients use too has a health check, which speaks its protocol.
  if (usualPort === undefined || service?.checks.some((check) => 'port' in check && check.port === usualPort))
    return [];
  const port = nodeByName(cluster.inventory, member.node)?.ports.get(usualPort) ?? usualPort;
  const { processStats } = cluster.facts;
  // An address that several nodes have, such as that of Docker's bridge, does not lead to this member.
  const isShared = (host: string): boolean =>
    [...processStats].some(([node, { addresses }]) => node !== member.node && addresses.includes(host));
  return (processStats.get(member.node)?.addresses ?? [])
    .filter((host) => isIP(host) !== 0 && !isShared(host))
    .map((host) => ({ host, port }));
};

/** Returns those `peers` whose port accepts a connection at none of their addresses; undefined if ssh fails. */
export const closedPeerPorts = async (
  cluster: Cluster,
  peers: readonly InstanceId[],
  connect: Connect,
): Promise<ReadonlyMap<InstanceId, Endpoint> | undefined> => {
  const endpoints = new Map(peers.map((id) => [id, endpointsOf(cluster, cluster.instances.get(id))]));
  const paths = [...endpoints.values()].flat().map(endpointPath).slice(0, ENDPOINTS_MAX);
  if (paths.length === 0) return new Map();
  const results = await connect(paths);
  if (results === undefined) return undefined;
  const isClosed = (endpoint: Endpoint): boolean =>
    results.has(endpointPath(endpoint)) && results.get(endpointPath(endpoint)) !== 'accepted';
  return new Map(
    [...endpoints].flatMap(([id, memberEndpoints]) =>
      memberEndpoints[0] && memberEndpoints.every(isClosed) ? [[id, memberEndpoints[0]]] : [],
    ),
  );
};
