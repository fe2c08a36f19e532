/**
 * Computes the quorum state of a replicated service from its members' health checks: who votes, who leads, and where
 * the members contradict each other. The status is `held`, `lost`, `forming` (never held yet) or `unknown`. A Raft
 * group needs a majority. A single-writer group, whose leader an external tool chooses, sets `quorum.votes` instead and
 * needs a leader. The inventory is the list of watched nodes, which may lack some members. Pure.
 *
 * `evaluateQuorum` finds the status in this order:
 * 1. `statusByVotes` counts the votes. For a single-writer group without a leader, `leaderlessStatus` decides instead.
 * 2. `withPowerOnGrace` withholds a counted `lost` while the nodes are being powered on.
 * 3. `lost` becomes `unknown` if the leader is outside the inventory, because the group's size is then not known.
 *
 * `isVoter` means that a member has a vote, and `isVoting` that it takes part now, if only as a candidate. Only a
 * member that `leadsOrFollows` is a confirmed vote. `roleSinceMs` and `roleSeenMs` are the first and the latest poll
 * that showed its present role.
 */

import { isCausedByPeer, statusFaultOf } from '../../facts/health-response.ts';
import type { QuorumFault, QuorumState } from '../../model/cluster.ts';
import { votingCondition } from '../../model/health-conditions.ts';
import { reportsRoles } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isVoter, isVoting, leadsOrFollows, votesAmong } from '../../model/votes.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { Membership } from './membership.ts';
import { BOOT_MS, isBooting } from './power.ts';

/** The fields of an instance that the vote count uses. */
export type Member = Pick<
  EvaluatedInstance,
  | 'node'
  | 'conditions'
  | 'verdict'
  | 'reason'
  | 'unreachable'
  | 'memberRole'
  | 'nonVoting'
  | 'roleSeenMs'
  | 'roleSinceMs'
  | 'clusterSize'
  | 'upMs'
  | 'unit'
  | 'mayBeSteppingDown'
> &
  Pick<Membership, 'mayLackVote' | 'isUnlisted'> &
  Partial<Pick<EvaluatedInstance, 'checks'>>;

/** The votes that a group of `expected` members needs: a majority. */
export const votesNeeded = (expected: number): number => Math.floor(expected / 2) + 1;

/**
 * True if the member may be voting although we cannot observe it: it has no recent poll, rejects new connections
 * from this host, or has a certificate that this host refuses. A member on an unreachable node does not count.
 */
const mayVoteUnobserved = (member: Member): boolean =>
  !isVoting(member) &&
  (member.verdict === 'unknown' ||
    // Checks that discovery has just added have no result yet.
    (member.verdict === 'ok' && member.checks?.some(({ verdict }) => verdict === 'unknown') === true) ||
    member.checks?.some(
      ({ reason }) => reason?.kind === 'connections-rejected' || reason?.kind === 'certificate',
    ) === true) &&
  !member.unreachable;

/** True if the member has no leader yet because it boots, starts, or is in an election within its start time. */
const isComingUp = (member: Member, service: Service, watchedMs: number): boolean =>
  !leadsOrFollows(member) &&
  (isBooting(member) ||
    member.verdict === 'starting' ||
    member.verdict === 'late' ||
    (member.memberRole === 'candidate' && (member.upMs ?? watchedMs) <= service.startMs));

/**
 * Whether each member was polled after the other took its current role and size. Without this test, a leader change or
 * a departure between two polls would look like a contradiction.
 */
const isConfirmedPair = (a: Member, b: Member): boolean =>
  (a.roleSeenMs ?? 0) > (b.roleSinceMs ?? Infinity) && (b.roleSeenMs ?? 0) > (a.roleSinceMs ?? Infinity);

const isSizeDispute = (a: Member, b: Member): boolean =>
  a.clusterSize !== undefined &&
  b.clusterSize !== undefined &&
  a.clusterSize !== b.clusterSize &&
  isConfirmedPair(a, b);

/** How long no role has changed, up to the oldest of the members' latest polls; negative while that is not known. */
const settledForMs = (votingMembers: readonly Member[]): number =>
  Math.min(...votingMembers.map((member) => member.roleSeenMs ?? 0)) -
  Math.max(...votingMembers.map((member) => member.roleSinceMs ?? Infinity));

/** Whether every voter was polled again after the last change of a role. */
const isSettled = (votingMembers: readonly Member[]): boolean => settledForMs(votingMembers) > 0;

/** `outside`: how many members are not in the inventory; each of them may vote. */
type GroupSize = { readonly expected: number; readonly needed: number; readonly outside: number };

type QuorumContext = {
  /** This process keeps watching, and so can wait for nodes to boot. */
  readonly hasGrace: boolean;
  /** Service discovery could not read all nodes, so there may be more members. */
  readonly hasUnreadNodes: boolean;
  /** Service discovery is still looking for the check with which the group reports its members. */
  readonly awaitsChecks?: boolean;
  /** A service that the group needs has lost its quorum, so no new leader can be chosen. */
  readonly needsLostQuorum: boolean;
};

/** A group at one evaluation. `members`: those with a vote. `watchedMs`: how long this process has been polling. */
type Group = GroupSize &
  Omit<QuorumContext, 'hasGrace'> & {
    readonly service: Service;
    readonly members: readonly Member[];
    /** The members that vote now. */
    readonly votingMembers: readonly Member[];
    readonly previous: QuorumState | undefined;
    readonly watchedMs: number;
  };

/** The size on which more than half of the members that report one agree, else the size that the leader reports. */
const reportedSize = (members: readonly Member[]): number | undefined => {
  const reportedSizes = members.flatMap(({ clusterSize }) => clusterSize ?? []).filter(Number.isSafeInteger);
  const majoritySize = reportedSizes.find(
    (size) => 2 * reportedSizes.filter((other) => other === size).length > reportedSizes.length,
  );
  return majoritySize ?? newestLeader(members)?.clusterSize;
};

/**
 * Computes the group's size. It is never smaller than the number of members in the inventory that may vote: a reported
 * size may count only the members that are up, and a majority of those is not a majority of the group. A member loses
 * its vote only by its own answer, or by the group's list. When more members were reported than are in the inventory, that size is kept until
 * another one is reported.
 */
const sizeOf = (
  { quorum }: Service,
  members: readonly Member[],
  nonVoting: readonly Member[],
  previous: QuorumState | undefined,
): GroupSize => {
  const previousSize = previous?.faults.find((fault) => fault.kind === 'beyond-inventory')?.size;
  const reported = reportedSize(members.filter(isVoting)) ?? reportedSize(nonVoting) ?? previousSize ?? 0;
  // At least one member has a vote, even if none of these does.
  const expected = Math.max(1, members.length, Math.ceil(reported));
  return { expected, needed: quorum?.votes ?? votesNeeded(expected), outside: expected - members.length };
};

/** An upper bound on the duration of an election, ms. */
const ELECTION_MS = 10_000;

/**
 * All members keep following, so their leader is not in the inventory. This is concluded only while no member reports a
 * cluster size; once found, it stays true until one does.
 */
const hasLeaderOutsideInventory = ({ service, members, previous }: Group): boolean => {
  if (
    service.quorum?.votes !== undefined ||
    members.length === 0 ||
    members.some(({ clusterSize }) => clusterSize !== undefined)
  )
    return false;
  if (previous?.faults.some(({ kind }) => kind === 'leader-elsewhere')) return true;
  return members.every(({ memberRole }) => memberRole === 'follower') && settledForMs(members) >= ELECTION_MS;
};

/** Of the members that say they lead, the one that took that role last. */
export const newestLeader = (members: readonly Member[]): Member | undefined =>
  members
    .filter(({ memberRole }) => memberRole === 'leader')
    .toSorted((a, b) => (b.roleSinceMs ?? 0) - (a.roleSinceMs ?? 0))[0];

/** True if an external tool chooses the leader, as for a database with one writer, which fails without a leader. */
const isSingleWriter = (service: Service): boolean =>
  service.quorum?.votes !== undefined && reportsRoles(service);

/** How long a single-writer group may be without a leader during a handover, ms. */
const HANDOVER_MS = 10_000;

const latestPollMs = (votingMembers: readonly Member[]): number =>
  Math.max(0, ...votingMembers.map(({ roleSeenMs }) => roleSeenMs ?? 0));

/** When a single-writer group was first seen without a leader; undefined if it has one. */
const leaderlessSince = ({ service, votingMembers, outside, previous }: Group): number | undefined => {
  if (!isSingleWriter(service) || outside > 0 || votingMembers.length === 0) return undefined;
  if (votingMembers.some(({ memberRole }) => memberRole === 'leader')) return undefined;
  // The clock may have been set back.
  return Math.min(previous?.unledSinceMs ?? Infinity, latestPollMs(votingMembers));
};

/** The status of a single-writer group without a visible leader. Once lost, it stays lost until a leader is seen. */
const leaderlessStatus = (
  { service, members, votingMembers, previous, watchedMs, hasUnreadNodes, needsLostQuorum }: Group,
  sinceMs: number,
): QuorumState['status'] => {
  if (previous?.status === 'lost') return 'lost';
  const needsOperator = members.some(({ reason }) => statusFaultOf(reason)?.remedy !== undefined);
  const isHandingOver =
    !needsLostQuorum && !needsOperator && latestPollMs(votingMembers) - sinceMs < HANDOVER_MS;
  // Until discovery has found the check that reports roles, the group counts as held without having a leader.
  const hadLeader = previous?.status === 'held' && (previous.leader ?? previous.unledSinceMs) !== undefined;
  if (isHandingOver && hadLeader) return 'held';
  // The leader may be on a node that cannot be observed.
  if (hasUnreadNodes || members.some((member) => member.unreachable || mayVoteUnobserved(member)))
    return 'unknown';
  const isStarting = members.some((member) => isComingUp(member, service, watchedMs));
  return isHandingOver || (isStarting && previous?.everHeld !== true) ? 'forming' : 'lost';
};

/**
 * True if the group is known to have no leader. A leader counts only while enough members lead or follow. A member
 * without data may be the leader, so the absence of a leader is otherwise certain only if all members answer.
 */
const isLeaderless = (
  { service, members, votingMembers, needed, outside }: Group,
  status: QuorumState['status'],
): boolean => {
  if (status !== 'held') return status === 'lost';
  // The leader may be outside the inventory; a follower then proves that there is one.
  if (outside > 0) return false;
  if (members.filter(leadsOrFollows).length < needed) return true;
  // If no size is reported, the members may follow a leader outside the inventory, too.
  return (
    service.quorum?.votes === undefined &&
    votingMembers.length === members.length &&
    votingMembers.some(({ clusterSize }) => clusterSize !== undefined) &&
    votingMembers.every(({ memberRole }) => memberRole !== 'leader') &&
    isSettled(votingMembers)
  );
};

/** Lists the group's faults: no leader or several, different sizes, and members outside the inventory. */
const faultsOf = (
  { members, votingMembers, expected, outside }: Group,
  leaderless: boolean,
  isLeaderOutside: boolean,
): QuorumFault[] => {
  const faults: QuorumFault[] = [];
  const leaders = votingMembers.filter(
    ({ memberRole, mayBeSteppingDown }) => memberRole === 'leader' && !mayBeSteppingDown,
  );
  const concurrentLeaders = leaders.filter((member) =>
    leaders.some((other) => other !== member && isConfirmedPair(member, other)),
  );
  if (concurrentLeaders.length > 1)
    faults.push({ kind: 'two-leaders', nodes: concurrentLeaders.map((member) => member.node) });
  if (leaderless) faults.push({ kind: 'no-leader' });
  const sizes = new Map(
    votingMembers.flatMap(({ node, clusterSize }) =>
      clusterSize === undefined ? [] : [[node, clusterSize]],
    ),
  );
  // Members are compared in pairs only if the sizes differ: in a large group that agrees, this would be slow.
  const isDisputed = new Set(sizes.values()).size > 1;
  if (
    isDisputed &&
    votingMembers.some((member) => votingMembers.some((other) => isSizeDispute(member, other)))
  ) {
    faults.push({ kind: 'size-disagreement', sizes });
  }
  if (outside > 0) faults.push({ kind: 'beyond-inventory', size: expected, watched: members.length });
  else if (isLeaderOutside) faults.push({ kind: 'leader-elsewhere' });
  return faults;
};

/**
 * The members that are starting. After a loss, automatic restarts do not count, or a crash loop would make the verdict
 * flicker.
 */
const startingMembers = ({ service, members, previous, watchedMs }: Group): readonly Member[] =>
  members.filter(
    (member) =>
      isComingUp(member, service, watchedMs) &&
      !(previous?.status === 'lost' && (member.unit?.restarts ?? 0) > 0),
  );

/** The status that follows from the certain votes, the possible ones, and those of starting members. */
const statusByVotes = (group: Group): QuorumState['status'] => {
  const { members, votingMembers, needed, outside, previous } = group;
  const confirmedVotes = members.filter(leadsOrFollows).length;
  if (confirmedVotes >= needed) return 'held';
  // The inventory has too few members for a majority. If all of them lead or follow, there is one.
  if (
    outside > 0 &&
    confirmedVotes > 0 &&
    confirmedVotes === members.length &&
    confirmedVotes + outside >= needed
  )
    return 'held';
  // An election between two polls is not a loss. The quorum is lost only if too few members lead or follow after all of
  // them were polled again.
  if (votingMembers.length >= needed && previous?.status === 'held' && !isSettled(votingMembers))
    return 'held';
  const possibleVotes = members.filter(mayVoteUnobserved).length + outside;
  if (confirmedVotes + possibleVotes >= needed) return 'unknown';
  // The members that work may be the whole group.
  if (group.awaitsChecks && confirmedVotes > 0) return 'unknown';
  const doubtfulVoters = members.filter((member) => member.mayLackVote && !isVoting(member)).length;
  if (doubtfulVoters > 0 && confirmedVotes + possibleVotes >= votesNeeded(group.expected - doubtfulVoters))
    return 'unknown';
  const starting = startingMembers(group).length;
  return previous?.everHeld !== true && confirmedVotes + possibleVotes + starting >= needed
    ? 'forming'
    : 'lost';
};

/**
 * Reports a quorum that was never held as `forming` instead of `lost` while the nodes are powered on one after another,
 * for at most the time of one boot. `begunAfterMs` is the start of that period, and is reset once all nodes are
 * unreachable.
 */
const withPowerOnGrace = (
  group: Group,
  status: QuorumState['status'],
): Pick<QuorumState, 'status' | 'begunAfterMs'> => {
  const { members, previous, watchedMs } = group;
  const starting = startingMembers(group);
  const responding = members.filter((member) => !member.unreachable || isBooting(member));
  if (status === 'held' || previous?.everHeld === true || responding.length === 0) return { status };
  const isPoweringOn =
    status === 'lost' &&
    responding.every(
      (member) => mayVoteUnobserved(member) || (starting.includes(member) && member.verdict !== 'late'),
    );
  const previousMs = previous?.begunAfterMs;
  if (!isPoweringOn) return { status, ...(previousMs !== undefined && { begunAfterMs: previousMs }) };
  // The clock may have been set back.
  const begunAfterMs = Math.min(previousMs ?? watchedMs, watchedMs);
  if (watchedMs - begunAfterMs >= BOOT_MS) return { status, begunAfterMs };
  return { status: starting.length > 0 ? 'forming' : 'unknown', begunAfterMs };
};

/**
 * The member works, which counts as a vote if no check reports roles. A member that only refuses clients, or that is
 * unhealthy only because of another member, still works in this sense.
 */
export const isWorking = (member: Pick<Member, 'conditions' | 'verdict' | 'reason'>): boolean => {
  const { reason } = member;
  if (votingCondition(member).verdict === 'ok' || reason?.kind === 'slow') return true;
  // A process that works in part may still lead its group.
  if (member.verdict === 'degraded' && reason?.kind === 'process')
    return member.conditions.checks.verdict === 'ok';
  const hasSingleFault = reason?.kind !== 'checks' || reason.checks === 1;
  return hasSingleFault && (statusFaultOf(reason)?.rejectsClients === true || isCausedByPeer({ reason }));
};

/**
 * The members with the roles by which they are counted: if no check reports roles, each working member is a follower,
 * unless it reports that it has no vote.
 */
export const withRoles = <T extends Pick<Member, 'conditions' | 'verdict' | 'reason' | 'memberRole'>>(
  service: Service,
  members: readonly T[],
): readonly T[] =>
  reportsRoles(service)
    ? members
    : members.map((member) =>
        isWorking(member) ? { ...member, memberRole: member.memberRole ?? 'follower' } : member,
      );

/**
 * Counts the votes of a service. The quorum is held when enough members lead or follow. `watchedMs` is how long this
 * process has been polling. Only a quorum that was never seen held can be `forming`, except that a single-writer group
 * also forms for a moment if it is first seen without a leader.
 */
export const evaluateQuorum = (
  service: Service,
  readings: readonly Member[],
  previous: QuorumState | undefined,
  watchedMs: number,
  { hasGrace, ...context }: QuorumContext,
): QuorumState => {
  const instances = withRoles(service, readings);
  const members = instances.filter(isVoter);
  const nonVoting = instances.filter((member) => !isVoter(member));
  const size = sizeOf(service, members, nonVoting, previous);
  const votingMembers = members.filter(isVoting);
  const group = { service, members, votingMembers, previous, watchedMs, ...context, ...size };
  const { expected, needed } = group;
  const unledSinceMs = leaderlessSince(group);
  const countedStatus =
    unledSinceMs === undefined ? statusByVotes(group) : leaderlessStatus(group, unledSinceMs);
  const { status: statusWithGrace, begunAfterMs } =
    hasGrace && unledSinceMs === undefined
      ? withPowerOnGrace(group, countedStatus)
      : { status: countedStatus };
  const isLeaderOutside = hasLeaderOutsideInventory(group);
  const status = statusWithGrace === 'lost' && isLeaderOutside ? 'unknown' : statusWithGrace;
  const leaderless = isLeaderless(group, status);
  const leader = leaderless ? undefined : newestLeader(votingMembers);
  const unlisted = nonVoting.flatMap(({ node, isUnlisted }) => (isUnlisted ? node : []));
  // A group that has yet to add members is still being formed, and each addition may cost its quorum for a moment.
  const everHeld = (status === 'held' && unlisted.length === 0) || previous?.everHeld === true;
  return {
    service: service.name,
    members: members.map((member) => member.node),
    ...(nonVoting.length === 0 ? {} : { nonVoting: nonVoting.map((member) => member.node) }),
    ...(unlisted.length === 0 ? {} : { unlisted }),
    expected,
    needed,
    votes: votesAmong(members, needed).length,
    status,
    ...(everHeld ? { everHeld } : {}),
    ...(leader === undefined ? {} : { leader: leader.node }),
    ...(unledSinceMs === undefined ? {} : { unledSinceMs }),
    ...(begunAfterMs === undefined ? {} : { begunAfterMs }),
    faults: faultsOf(group, leaderless, isLeaderOutside),
  };
};
