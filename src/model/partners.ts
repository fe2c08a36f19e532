/** Finds the instances that an instance talks to, and how the nodes address each other. Pure. */

import type { ClusterHealth, InstanceState } from './cluster.ts';
import type { ListeningSocket } from './diagnostics.ts';
import { membersOf, nodeByName } from './lookup.ts';
import { dependenciesOf, serviceByName } from './topology/graph.ts';

/** This port is tested too, because a partner's service port may be closed to other nodes on purpose. */
export const SSH_PORT = 22;

/** The instances on other nodes that this one talks to: its group, and dependencies that are not local. */
export const partnersOf = (
  { service, node }: InstanceState,
  cluster: ClusterHealth,
): readonly InstanceState[] => {
  const { topology } = cluster;
  const remoteDependencies = dependenciesOf(topology, service)
    .map((need) => membersOf(cluster, need.service))
    .filter((members) => members.every((member) => member.node !== node));
  const peers = serviceByName(topology, service)?.quorum ? membersOf(cluster, service) : [];
  return [...peers, ...remoteDependencies.flat()].filter((member) => member.node !== node);
};

/** Whether only the socket's own node can connect to it. */
export const isLoopback = ({ address = '' }: ListeningSocket): boolean =>
  address.startsWith('127.') || address === '::1';

/** The host name by which other nodes would address a node. */
export const hostNameOf = ({ inventory }: Pick<ClusterHealth, 'inventory'>, node: string): string => {
  const { address = '' } = nodeByName(inventory, node) ?? {};
  const isHostName = /[a-z]/iu.test(address) && !address.includes(':');
  return isHostName && address !== 'localhost' ? address : node;
};
