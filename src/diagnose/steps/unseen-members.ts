/** Decides whether a service may have members that plasmatop does not see, and that an action must allow for. Pure. */

import type { Cluster } from '../../model/cluster.ts';
import { hasUnseenPeers, membersOf, unreadNodes } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { reportedValues } from '../health/group-reports.ts';

/** Returns "node02 has not been read"; undefined if every node that may run the service has been. */
export const unreadNodesText = (cluster: Cluster, service: ServiceName): string | undefined => {
  const nodes = unreadNodes(cluster, service);
  return nodes.length === 0
    ? undefined
    : `${listNodes(nodes)} ${nodes.length === 1 ? 'has' : 'have'} not been read`;
};

/** Whether a member has last reported more replicas than it has watched peers. */
const hasUnwatchedReplicas = (cluster: Cluster, service: ServiceName): boolean => {
  const members = membersOf(cluster, service);
  return members.some((member) =>
    reportedValues(member, cluster.facts, 'replicas').some((count) => Number(count) >= members.length),
  );
};

/**
 * Like `unreadNodesText`, but also finds the replicas that only their primary knows. A single node counts as the whole
 * cluster only if a topology file describes it.
 */
export const unseenMembersText = (cluster: Cluster, service: ServiceName): string | undefined => {
  const isSoleNode = cluster.nodes.size === 1 && cluster.topology.isDiscovered;
  return (
    unreadNodesText(cluster, service) ??
    (isSoleNode || hasUnseenPeers(cluster, service) ? 'no other node is watched' : undefined) ??
    (hasUnwatchedReplicas(cluster, service) ? 'it has had a replica that is not watched' : undefined)
  );
};

/** Whether the service replicates asynchronously, or may do so with members that are not seen. */
export const mayHaveReplicas = (cluster: Cluster, service: Service): boolean => {
  if (replicatesAsynchronously(service)) return true;
  const isUndecided =
    service.supportsReplicas === true && (service.replication ?? service.quorum) === undefined;
  return isUndecided && unseenMembersText(cluster, service.name) !== undefined;
};
