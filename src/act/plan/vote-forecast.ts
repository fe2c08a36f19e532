/** Counts the votes that an action can rely on, and says where they or the size of the group are not known. Pure. */

import { votesNeeded, withRoles } from '../../diagnose/health/quorum.ts';
import { fieldsOf } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState, QuorumState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/durations.ts';
import type { CheckSpec, Service } from '../../model/topology.ts';
import { isRunning } from '../../model/unit.ts';
import { isVoter, isVoting, leadsOrFollows } from '../../model/votes.ts';

const membersWithRoles = (cluster: Cluster, service: Service): readonly InstanceState[] =>
  withRoles(service, membersOf(cluster, service.name));

/**
 * The members whose votes count: those that are seen to lead or follow. Only while nobody does, those that wait for an
 * election count instead.
 */
export const countedMembers = (cluster: Cluster, service: Service): readonly InstanceState[] => {
  const members = membersWithRoles(cluster, service);
  return members.filter(members.some(leadsOrFollows) ? leadsOrFollows : isVoting);
};

/** Those of the counted members that still answer in the state `during`. */
export const remainingMembers = (
  cluster: Cluster,
  during: Cluster,
  service: Service,
): readonly InstanceState[] => {
  const answering = new Set(
    membersWithRoles(during, service)
      .filter(isVoting)
      .map(({ node }) => node),
  );
  return countedMembers(cluster, service).filter(({ node }) => answering.has(node));
};

/** Whether the group has the vote of this node's member now; undefined without data. */
export const holdsVote = (cluster: Cluster, service: Service, node: NodeName): boolean | undefined => {
  const members = membersWithRoles(cluster, service);
  const own = members.find((member) => member.node === node);
  const quorum = cluster.services.get(service.name)?.quorum;
  if (own === undefined || quorum === undefined) return undefined;
  // Who leads or follows has a majority behind it. If too few are seen to, members that run and tell no role may vote.
  const mayVote = (member: InstanceState): boolean =>
    leadsOrFollows(member) || (isVoter(member) && member.raft === undefined && isRunning(member.unit));
  const led = members.filter(leadsOrFollows).length;
  const isHidden = led > 0 && led < quorum.needed && members.filter(mayVote).length >= quorum.needed;
  if (isHidden && mayVote(own)) return undefined;
  // Where only health tells, a healthy member of a group without a quorum is what a candidate is elsewhere.
  const isAssumed = cluster.instances.get(own.id)?.raft === undefined;
  if (leadsOrFollows(own)) return !isAssumed || quorum.standing !== 'lost';
  // An election is under way, and needs it.
  if (isVoting(own)) return quorum.standing === 'held' && led < quorum.needed;
  return isVoter(own) && own.verdict === 'unknown' ? undefined : false;
};

/** An open port, or a list of members, is the same with a leader and without one. */
const tellsHealth = (check: CheckSpec): boolean => {
  const fields = fieldsOf(check);
  return check.kind !== 'tcp' && (fields.length === 0 || fields.some(({ role }) => role !== 'cluster-size'));
};

/** The answer that calls it a follower also says that it does not work: a stopped replica, a member that recovers. */
const followsInName = (service: Service, { raft, checks }: InstanceState): boolean =>
  raft === 'follower' &&
  checks.some(
    ({ name, reason }) =>
      reason?.kind === 'answer' &&
      reason.flaws.some(({ kind }) => kind === 'status') &&
      service.checks.some((spec) => spec.id === name && fieldsOf(spec).some(({ role }) => role === 'raft')),
  );

/** Nodes of which nobody knows what runs there: none of their services is named, and they have never answered. */
const unreadNodes = ({ inventory, facts }: Cluster): readonly NodeName[] =>
  inventory.nodes.flatMap(({ name, services }) =>
    services.length === 0 && !facts.units.has(name) ? [name] : [],
  );

const NAMED = 3;

const named = (nodes: readonly NodeName[]): string =>
  nodes.length > NAMED ? `${nodes.length} nodes` : sentenceList(nodes);

/**
 * Why the `remaining` members may be too few although they seem to be enough: "node04 does not answer, and may be a
 * member". Undefined if they are enough in the worst case, too.
 */
export const doubtAbout = (
  cluster: Cluster,
  service: Service,
  { expected, needed, members }: QuorumState,
  remaining: readonly InstanceState[],
): string | undefined => {
  const needsMajority = service.quorum?.votes === undefined;
  if (needsMajority && !service.checks.some(tellsHealth)) return 'no check tells who votes';
  const unwell = remaining.filter((member) => followsInName(service, member)).map(({ node }) => node);
  const sure = remaining.length - unwell.length;
  if (unwell.length > 0 && sure < needed) return `${named(unwell)} may not vote while unhealthy`;
  const all = membersOf(cluster, service.name);
  // A member goes on calling itself a follower for a while after it was cut off.
  const apart = all.flatMap(({ node, reason }) =>
    reason?.kind === 'unheard' && reason.from.some((from) => members.includes(from)) ? [node] : [],
  );
  if (apart.length > 0) return `${named(apart)} cannot be reached by all members`;
  if (!needsMajority || all.some(({ clusterSize }) => clusterSize !== undefined)) return undefined;
  if (all.filter(({ raft }) => raft === 'follower').length === members.length)
    return 'its leader is not watched, so its size is not known';
  const unread = unreadNodes(cluster);
  return unread.length > 0 && sure < votesNeeded(expected + unread.length)
    ? `it may have members on ${named(unread)}, which gave no answer`
    : undefined;
};
