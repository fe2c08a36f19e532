/** Names the role of an instance in the terms of its kind of group. Pure. */

import type { InstanceState } from '../model/cluster.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { replicatesAsynchronously } from '../model/topology/replication.ts';
import type { Topology } from '../model/topology-schema.ts';

/** Returns "leader" or "follower" in a Raft group, and "primary" or "replica" in a replicated database. */
export const roleText = (
  topology: Topology,
  { service, raft, fixedRole }: InstanceState,
): string | undefined => {
  const spec = serviceByName(topology, service);
  if (raft === undefined || !(fixedRole || (spec && replicatesAsynchronously(spec)))) return raft;
  return raft === 'leader' ? 'primary' : 'replica';
};
