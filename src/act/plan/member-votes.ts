/**
 * Decides which members of a quorum group have a vote now, and how certain that count is. A member's `memberRole` field is
 * its role, such as leader, follower or candidate, and is undefined if no check reports one. Pure.
 */

import { listedMembersOf } from '../../diagnose/health/group-reports.ts';
import { votesNeeded, withRoles } from '../../diagnose/health/quorum.ts';
import { doesNoWork } from '../../diagnose/health/serving.ts';
import { fieldsOf } from '../../model/checks/kinds.ts';
import type { Cluster, ClusterHealth, InstanceState, QuorumState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, unreadNodes } from '../../model/lookup.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { isAboutMembers } from '../../model/topology/replication.ts';
import type { CheckSpec, Service } from '../../model/topology.ts';
import { isRunning } from '../../model/unit-state.ts';
import { isVoter, isVoting, leadsOrFollows } from '../../model/votes.ts';

export const membersWithRoles = (cluster: ClusterHealth, service: Service): readonly InstanceState[] =>
  withRoles(service, membersOf(cluster, service.name));

/** Returns the members whose votes count: those that lead or follow. While there are none, candidates count instead. */
export const currentVoters = (cluster: Cluster, service: Service): readonly InstanceState[] => {
  const members = membersWithRoles(cluster, service);
  return members.filter(members.some(leadsOrFollows) ? leadsOrFollows : isVoting);
};

/** Whether the group has the vote of this node's member now; undefined if that is not known. */
export const holdsVote = (cluster: Cluster, service: Service, node: NodeName): boolean | undefined => {
  const members = membersWithRoles(cluster, service);
  const targetMember = members.find((member) => member.node === node);
  const quorum = cluster.services.get(service.name)?.quorum;
  if (targetMember === undefined || quorum === undefined) return undefined;
  const isAssumed = cluster.instances.get(targetMember.id)?.memberRole === undefined;
  // A guessed quorum may hold although it seems lost, and a member that reports no role may be part of it.
  if (service.quorum?.guess && isAssumed && isVoter(targetMember) && !doesNoWork(targetMember))
    return undefined;
  // Members on unread nodes may complete a majority that seems lost.
  const mayHaveUnreadVoters = quorum.status !== 'held' && unreadNodes(cluster, service.name).length > 0;
  if (mayHaveUnreadVoters && isVoting(targetMember)) return undefined;
  // A leader or a follower implies a majority. If too few of them are seen, running members that report no role may be
  // the rest.
  const mayVote = (member: InstanceState): boolean =>
    leadsOrFollows(member) || (isVoter(member) && member.memberRole === undefined && isRunning(member.unit));
  const seenVoteCount = members.filter(leadsOrFollows).length;
  const mayHaveUnseenVotes =
    seenVoteCount > 0 && seenVoteCount < quorum.needed && members.filter(mayVote).length >= quorum.needed;
  if (mayHaveUnseenVotes && mayVote(targetMember)) return undefined;
  // If the role is only assumed from the member's health, it is no vote while the group has lost its quorum.
  if (leadsOrFollows(targetMember)) return !isAssumed || quorum.status !== 'lost';
  // A candidate's vote counts while an election that can succeed is under way.
  if (isVoting(targetMember)) return quorum.status === 'held' && seenVoteCount < quorum.needed;
  return isVoter(targetMember) && targetMember.verdict === 'unknown' ? undefined : false;
};

/** Whether a check can distinguish a working member from a leaderless one. An open port or a member list cannot. */
const reportsHealth = (check: CheckSpec): boolean => {
  const fields = fieldsOf(check);
  return check.kind !== 'tcp' && (fields.length === 0 || !fields.every(isAboutMembers));
};

/** Whether the member calls itself a follower, but also reports that it is stopped or recovering. */
const isUnhealthyFollower = (service: Service, { memberRole, checks }: InstanceState): boolean =>
  memberRole === 'follower' &&
  checks.some(
    ({ name, reason }) =>
      reason?.kind === 'response' &&
      reason.defects.some(({ kind }) => kind === 'status') &&
      service.checks.some(
        (spec) => spec.id === name && fieldsOf(spec).some(({ role }) => role === 'member-role'),
      ),
  );

/** Whether one of the member's checks gets no response. That may be the port on which it votes. */
export const hasSilentPort = ({ checks }: InstanceState): boolean =>
  checks.some(({ verdict }) => verdict === 'failing');

/**
 * Returns why `votes` may be too few for a majority of the group that its members report; undefined if they are enough.
 * The reported group may lack some watched members, which then may have no vote, or include members that are not watched.
 */
const reportedGroupDoubt = (cluster: Cluster, service: Service, votes: number): string | undefined => {
  const voters = currentVoters(cluster, service);
  const sizes = voters.flatMap(({ clusterSize }) => clusterSize ?? []);
  if (sizes.length > 0) {
    const size = Math.max(...sizes);
    const surplus = voters.length - size;
    return surplus > 0 && votes - surplus < votesNeeded(size)
      ? 'not all of its members are reported to have a vote'
      : undefined;
  }
  const listed = new Set(voters.flatMap((member) => listedMembersOf(member, cluster.facts) ?? []));
  const hasUnwatchedMembers = listed.size > membersOf(cluster, service.name).filter(isVoter).length;
  return hasUnwatchedMembers && votes < votesNeeded(listed.size)
    ? 'it lists members that are not watched, and whose votes are not known'
    : undefined;
};

/**
 * Returns why the `remainingVoters` members may be too few although they seem to be enough, for example because an
 * unreachable node may be a member too. Undefined if they are enough even in the worst case.
 */
export const quorumUncertainty = (
  cluster: Cluster,
  service: Service,
  { expected, needed, members }: QuorumState,
  remainingVoters: readonly InstanceState[],
): string | undefined => {
  const needsMajority = service.quorum?.votes === undefined;
  if (!service.checks.some(reportsHealth)) return 'no check reports the voting members';
  if (service.quorum?.guess) return 'it is not known which members vote, or how many votes are needed';
  const unhealthyNodes = remainingVoters
    .filter((member) => isUnhealthyFollower(service, member) || hasSilentPort(member))
    .map(({ node }) => node);
  const certainVotes = remainingVoters.length - unhealthyNodes.length;
  if (unhealthyNodes.length > 0 && certainVotes < needed)
    return `${nodesPhrase(unhealthyNodes, 0)} may not vote while unhealthy`;
  const allMembers = membersOf(cluster, service.name);
  // A member goes on calling itself a follower for a while after it was cut off.
  const isolatedNodes = allMembers.flatMap(({ node, reason }) =>
    reason?.kind === 'unreachable-from-peers' && reason.from.some((from) => members.includes(from))
      ? [node]
      : [],
  );
  if (isolatedNodes.length > 0) return `${nodesPhrase(isolatedNodes, 0)} cannot be reached by all members`;
  // The remaining doubts concern the group's size, which matters only for a majority.
  if (!needsMajority) return undefined;
  const doubt = reportedGroupDoubt(cluster, service, certainVotes);
  if (doubt !== undefined || allMembers.some(({ clusterSize }) => clusterSize !== undefined)) return doubt;
  if (allMembers.filter(({ memberRole }) => memberRole === 'follower').length === members.length)
    return 'its leader is not watched, so its size is not known';
  const silentNodes = unreadNodes(cluster, service.name);
  return silentNodes.length > 0 && certainVotes < votesNeeded(expected + silentNodes.length)
    ? `it may have members on ${nodesPhrase(silentNodes, 0)}, which gave no answer`
    : undefined;
};
