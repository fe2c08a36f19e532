/** Names the role of an instance in the terms of its kind of group. Pure. */

import type { InstanceState, MemberRole, ServiceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { replicatesAsynchronously } from '../model/topology/replication.ts';
import type { Topology } from '../model/topology-schema.ts';

const DATABASE_ROLES: Readonly<Record<MemberRole, string>> = {
  leader: 'primary',
  follower: 'replica',
  learner: 'replica',
  removed: 'removed',
  candidate: 'disconnected replica',
};

/** Returns "leader" or "follower" in a consensus group, and "primary" or "replica" in a replicated database. */
export const roleText = (
  topology: Topology,
  { service, memberRole, fixedRole }: InstanceState,
): string | undefined => {
  const spec = serviceByName(topology, service);
  if (memberRole === undefined || !(fixedRole || (spec && replicatesAsynchronously(spec)))) return memberRole;
  return DATABASE_ROLES[memberRole];
};

/** The nodes of the members that take the writes of a replicated database, also of one that fails. */
export const primaryNodesOf = (
  topology: Topology,
  { failingPrimary, primaries }: ServiceState,
  members: readonly InstanceState[],
): readonly NodeName[] => {
  if (failingPrimary !== undefined) return [failingPrimary.node];
  const nodes = members.flatMap((member) => (roleText(topology, member) === 'primary' ? member.node : []));
  // Independent servers are each their own primary, which is not worth saying.
  return nodes.length < members.length || primaries?.isSplit ? nodes : [];
};
