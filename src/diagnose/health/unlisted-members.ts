/**
 * Finds the nodes that have the unit of a replicated service, but no vote by the group's own list of members: they were
 * never added, were removed, or are learners that do not run. Such a node is still unhealthy, but is no missing vote.
 * A node loses its vote only if every entry of the list is accounted for without it. Pure.
 */

import type { ObservedCluster, QuorumState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { hasFieldWithRole } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isVoter, isVoting, leadsOrFollows } from '../../model/votes.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import { nodeAtHost, reportedValues } from './group-reports.ts';
import { isBooting } from './power.ts';

type Observed = Pick<ObservedCluster, 'inventory' | 'facts'>;

/** The addresses in the member's newest list, which may be old if the member is silent. */
const lastListOf = (member: EvaluatedInstance, { facts }: Observed): readonly string[] =>
  reportedValues(member, facts, 'members')[0]?.split(' ') ?? [];

/** The host of `10.0.0.1:2380`, `[fd00::1]:2380` or `db1`. */
const hostOf = (address: string): string => address.replace(/:\d+$/u, '').replace(/^\[(.*)\]$/u, '$1');

/** The nodes that may have a vote by the list of the `reporters`; undefined if the list may mean other nodes, too. */
const listedNodes = (
  observed: Observed,
  reporters: readonly EvaluatedInstance[],
  list: readonly string[],
): ReadonlySet<NodeName> | undefined => {
  const [first] = reporters;
  if (first === undefined) return undefined;
  const reporterNodes = new Set(reporters.map(({ node }) => node));
  // The size leaves out the learners, which the list includes.
  if (reporters.every(({ clusterSize }) => clusterSize === reporters.length)) return reporterNodes;
  const namedNodes = list.flatMap((address) => nodeAtHost(observed, hostOf(address), first.node) ?? []);
  const nodes = reporterNodes.union(new Set(namedNodes));
  return nodes.size === list.length ? nodes : undefined;
};

/** The member is about to join, or nothing is known about it yet. */
const mayBeJoining = (member: EvaluatedInstance): boolean =>
  member.verdict === 'starting' || isBooting(member) || (member.verdict === 'unknown' && !member.unreachable);

/** The nodes that the group does not list. While it gives no answer, or several, the previous result holds. */
const unlistedNodes = (
  observed: Observed,
  members: readonly EvaluatedInstance[],
  previous: QuorumState | undefined,
): readonly NodeName[] => {
  const { unlisted: previousNodes = [], members: previousVoters = [] } = previous ?? {};
  // Only a group with a leader proves its list. Without one, the list can still show that a node has been added.
  const hasLeader = members.some(({ memberRole }) => memberRole === 'leader');
  const reporters = members.filter((member) =>
    hasLeader ? leadsOrFollows(member) : isVoting(member) && previousVoters.includes(member.node),
  );
  const [list = [], ...otherLists] = reporters.map((member) => lastListOf(member, observed));
  if (list.length === 0 || otherLists.some((other) => other.join() !== list.join())) return previousNodes;
  const listed = listedNodes(observed, reporters, list);
  // The leader may have lost its data and founded a new group, while the real one is down.
  const knowsOtherGroup = (member: EvaluatedInstance): boolean => {
    const ownList = lastListOf(member, observed);
    return ownList.length > 1 && !ownList.some((address) => list.includes(address));
  };
  if (listed === undefined || members.some(knowsOtherGroup)) return [];
  return members
    .filter(({ node }) => !listed.has(node))
    .filter((member) => previousNodes.includes(member.node) || (hasLeader && !mayBeJoining(member)))
    .map(({ node }) => node);
};

/** Takes the vote from the members that their group does not list. A member that leads or follows always keeps it. */
export const withUnlisted = (
  observed: Observed,
  service: Service,
  members: readonly EvaluatedInstance[],
  previous: QuorumState | undefined,
): readonly EvaluatedInstance[] => {
  const needsMajority = service.quorum !== undefined && service.quorum.votes === undefined;
  if (!needsMajority || !hasFieldWithRole(service, 'members') || members.every(leadsOrFollows))
    return members;
  const nodes = unlistedNodes(observed, members, previous);
  return members.map((member) =>
    nodes.includes(member.node) && isVoter(member) && !leadsOrFollows(member)
      ? { ...member, nonVoting: true, isUnlisted: true }
      : member,
  );
};
