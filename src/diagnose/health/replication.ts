/**
 * Decides whether the replicas of a database keep up with their leader. Each member's health check reports a position
 * in the replication log, or its process titles do (`title-progress.ts`). The members are polled at different moments, so a replica is compared with a position that
 * the leader reported earlier, and its lag is the time that it takes to get there. Pure.
 *
 * The status of a replica is one of:
 * - `new`: never seen to keep up.
 * - `current`: keeps up, and the leader lacks no replica's connection.
 * - `unproved`: no longer new, but nothing shows whether it keeps up. The leader has this status, too.
 * - `behind`: lags by `BEHIND_MS`, or is new and seems to receive nothing.
 */

import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type { ClusterFacts, ReplicaState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Memory } from '../../model/memory-schema.ts';
import { note } from '../../model/reason.ts';
import { hasFieldWithRole } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput } from './evaluation-input.ts';
import { declinesTakeover } from './group-reports.ts';
import { lagFault, type TitleProgress, titleProgressOf } from './title-progress.ts';
import { withCondition } from './with-condition.ts';

/** With this lag or more, a replica no longer counts as `current`, ms. */
const CURRENT_MS = 3000;
/**
 * A replica with this lag is `behind`, ms. After a failover, Patroni's replicas may need 15 s to follow the new leader.
 */
const BEHIND_MS = 20_000;
/** A replay that moves may lag by this much, as it does after a burst of writes, ms. */
const BURST_MS = 60_000;
/** The first reading of the titles watches a backlog for this long, ms. */
const FIRST_READING_MS = 10_000;

/** A member's newest answer. `replicas` is the number of replicas connected to it; undefined if it is not reported. */
type Progress = { readonly position: number; readonly atMs: number; readonly replicas: number | undefined };

const progressOf = ({ checks }: EvaluatedInstance, facts: ClusterFacts): Progress | undefined =>
  checks.flatMap(({ id }): Progress | readonly [] => {
    const { target, last } = facts.checks.get(id) ?? {};
    if (target === undefined || last?.ok !== true) return [];
    const values = responseValues(last.response) ?? {};
    const valuesWithRole = (role: string): readonly number[] =>
      fieldsOf(target.spec).flatMap((field) =>
        field.role === role ? Number(values[field.name] ?? Number.NaN) : [],
      );
    const positions = valuesWithRole('position').filter(Number.isFinite);
    const replicas = valuesWithRole('replicas').map((count) => count || 0)[0];
    return positions.length === 0 ? [] : { position: Math.max(...positions), atMs: last.atMs, replicas };
  })[0];

/** Whether only another poll can show if this replica keeps up with its leader. */
export const isLagUndecided = (replica: ReplicaState | undefined): boolean =>
  replica?.status === 'new' && replica.owes !== undefined;

/** The status of a replica without evidence: `new` until it was evaluated once, and `unproved` afterwards. */
const statusWithoutEvidence = (previousState: ReplicaState | undefined): ReplicaState['status'] =>
  previousState === undefined || previousState.status === 'new' ? 'new' : 'unproved';

/** A position that the leader had at `atMs`, and that the replica, then at `from`, must reach. Stored as `owes`. */
type Goal = NonNullable<ReplicaState['owes']>;

/** A replica with a constant lag reaches every goal eventually. Only a goal reached in time changes its status. */
const isGoalReachedLate = (previousStatus: ReplicaState['status'], lagMs: number): boolean =>
  previousStatus !== 'current' && lagMs >= (previousStatus === 'behind' ? BEHIND_MS : 2 * CURRENT_MS);

/** Whether this replica seems to be the one whose connection the leader lacks, because its position stands still. */
const seemsDisconnected = (replica: Progress, leader: Progress, goal: Goal): boolean => {
  // A replica with all data may have connected just after the leader's poll, so the leader must be polled again.
  const mayHaveJustConnected = replica.position >= goal.position && leader.atMs <= goal.atMs;
  const hasNewAnswer = replica.atMs > Math.max(goal.atMs, goal.fromMs ?? 0);
  return !mayHaveJustConnected && hasNewAnswer && replica.position === goal.from;
};

/**
 * Evaluates one replica. The cases are, in this order: it has the leader's position, it has no goal yet, it has reached
 * its goal, or it is still short of that goal.
 */
const evaluateReplica = (
  replica: Progress,
  leader: Progress,
  areAllConnected: boolean,
  previousState: ReplicaState | undefined,
): ReplicaState => {
  const statusIfOnTime = areAllConnected ? 'current' : statusWithoutEvidence(previousState);
  // While nothing is written, a disconnected replica has the leader's position, too. A position therefore proves
  // nothing if the leader has no replica connected.
  const hasReached = ({ position }: Pick<Progress, 'position'>): boolean =>
    leader.replicas !== 0 && replica.position >= position;
  if (hasReached(leader)) return { status: statusIfOnTime };

  const { status: previousStatus = 'new', owes: goal } = previousState ?? {};
  const nextGoal = {
    position: leader.position,
    atMs: leader.atMs,
    from: replica.position,
    fromMs: replica.atMs,
  };
  if (goal === undefined)
    return { status: previousStatus === 'current' ? statusIfOnTime : previousStatus, owes: nextGoal };

  const lagMs = replica.atMs - goal.atMs;
  if (hasReached(goal))
    return {
      status: isGoalReachedLate(previousStatus, lagMs) ? previousStatus : statusIfOnTime,
      owes: nextGoal,
    };

  // A command that polls briefly cannot wait for BEHIND_MS, so a new replica that seems disconnected is behind at once.
  const isStalled = previousStatus === 'new' && !areAllConnected && seemsDisconnected(replica, leader, goal);
  if (previousStatus === 'behind' || lagMs >= BEHIND_MS || isStalled) return { status: 'behind', owes: goal };
  const isStillOnTime = previousStatus === 'current' && lagMs < CURRENT_MS;
  return { status: isStillOnTime ? statusIfOnTime : statusWithoutEvidence(previousState), owes: goal };
};

/** Whether a replay that is short of its goal stands still, or is too slow without catching up. */
const losesGround = ({ position, target, atMs }: TitleProgress, goal: Goal, isNew: boolean): boolean => {
  if (position === goal.from) return true;
  if (target - position < goal.position - goal.from) return false;
  // A command that polls briefly cannot wait, so the lag follows from the pace so far.
  const share = isNew ? (position - goal.from) / (goal.position - goal.from) : 1;
  return (atMs - goal.atMs) / share >= BURST_MS;
};

/** Evaluates a replica by its process titles, which are too coarse to prove that it is `current`. */
const evaluateByTitles = (progress: TitleProgress, previousState: ReplicaState | undefined): ReplicaState => {
  const { position, target, atMs, backlog } = progress;
  const { status: previousStatus = 'new', owes: goal = backlog } = previousState ?? {};
  const state = evaluateReplica(
    { position, atMs, replicas: undefined },
    { position: target, atMs, replicas: undefined },
    true,
    { status: previousStatus, owes: goal },
  );
  if (state.status === 'current') return { ...state, status: 'unproved' };
  if (goal === undefined || state.owes !== goal || previousStatus === 'behind') return state;
  const isNew = previousStatus === 'new' && backlog !== undefined;
  const lagMs = atMs - goal.atMs;
  const isOverdue = state.status === 'behind' || (isNew && lagMs >= FIRST_READING_MS);
  if (isOverdue && losesGround(progress, goal, isNew)) return { status: 'behind', owes: goal };
  // A replica that catches up starts anew, so that a later standstill shows.
  const owes = lagMs >= BURST_MS ? { position: target, atMs, from: position } : goal;
  return { status: statusWithoutEvidence(previousState), owes };
};

const withTitleProgress = (
  member: EvaluatedInstance,
  progress: TitleProgress,
  previous: Memory | undefined,
): EvaluatedInstance => {
  const previousState = previous?.instances.get(member.id)?.replica;
  const { status, owes } = evaluateByTitles(progress, previousState);
  const evaluated = { ...member, replica: { ...member.replica, status, owes } };
  if (status === 'behind')
    return withCondition(evaluated, 'replication', {
      verdict: 'degraded',
      reason: { kind: 'internal-fault', fault: lagFault(progress, owes) },
    });
  const reason = note('replays with a deliberate delay');
  return withCondition(evaluated, 'replication', progress.isDelayed ? { verdict: 'ok', reason } : undefined);
};

/** What each replica of a service is compared with. */
type ReplicationGroup = {
  readonly leader: EvaluatedInstance | undefined;
  /** Undefined unless exactly one member leads, and reports its position. */
  readonly leaderProgress: Progress | undefined;
  /** False if the leader reports fewer connected replicas than there are followers. */
  readonly areAllConnected: boolean;
  /** The former leader, if the present one lacked some of its writes. */
  readonly divergedNode: NodeName | undefined;
};

const replicaStateOf = (
  member: EvaluatedInstance,
  { leader, leaderProgress, areAllConnected, divergedNode }: ReplicationGroup,
  facts: ClusterFacts,
  previous: Memory | undefined,
): ReplicaState => {
  const previousState = previous?.instances.get(member.id)?.replica;
  const progress = member.memberRole === 'follower' ? progressOf(member, facts) : undefined;
  const isComparable = progress !== undefined && leaderProgress !== undefined;
  const lag = isComparable
    ? evaluateReplica(progress, leaderProgress, areAllConnected, previousState)
    : { status: statusWithoutEvidence(previousState) };
  const missesWrites = lag.status === 'behind' || member.verdict === 'down' || member.unreachable;
  const hasCaughtUp =
    lag.status === 'current' || (isComparable && progress.position >= leaderProgress.position);
  const stillMissed = hasCaughtUp ? undefined : previousState?.missed;
  const missed = leaderProgress && missesWrites ? leader?.node : stillMissed;
  const followsLeader = progress !== undefined && leader !== undefined;
  const hasDiverged = (member.node === divergedNode || previousState?.hasDiverged) && !followsLeader;
  return { ...lag, ...(missed && { missed }), ...(hasDiverged && { hasDiverged }) };
};

const withReplicaState = (
  member: EvaluatedInstance,
  replica: ReplicaState,
  leader: EvaluatedInstance | undefined,
): EvaluatedInstance => {
  if (replica.status !== 'behind' || leader === undefined) return { ...member, replica };
  const reason = note(`replica lacks writes of ${leader.node}`, { label: 'behind' });
  return withCondition({ ...member, memberRole: undefined, replica }, 'replication', {
    verdict: 'degraded',
    reason,
  });
};

/**
 * Adds the `replica` state from the checks to each member of one service. A replica that is behind becomes degraded and loses its role,
 * and thereby its vote. `missed` names the leader whose writes a member may lack. `hasDiverged` marks a former leader
 * whose successor lacked some of its writes, until it follows a leader again.
 */
const withReportedStates = (
  members: readonly EvaluatedInstance[],
  facts: ClusterFacts,
  previous: Memory | undefined,
): readonly EvaluatedInstance[] => {
  const [leader, secondLeader] = members.filter(({ memberRole }) => memberRole === 'leader');
  const leaderProgress = leader && secondLeader === undefined ? progressOf(leader, facts) : undefined;
  const followers = members.filter(({ memberRole }) => memberRole === 'follower');
  const areAllConnected = (leaderProgress?.replicas ?? Infinity) >= followers.length;
  const divergedNode = leader && previous?.instances.get(leader.id)?.replica?.missed;
  const group = { leader, leaderProgress, areAllConnected, divergedNode };
  return members.map((member): EvaluatedInstance => {
    if (member === leader) return { ...member, replica: { status: 'unproved' } };
    return withReplicaState(member, replicaStateOf(member, group, facts, previous), leader);
  });
};

/** Adds the `replica` state to the members of a service whose checks or process titles report positions. */
export const withReplicaStates = (
  input: EvaluationInput,
  service: Service,
  members: readonly EvaluatedInstance[],
): readonly EvaluatedInstance[] => {
  const { facts, previous } = input;
  const hasReports = hasFieldWithRole(service, 'position');
  const reported = hasReports ? withReportedStates(members, facts, previous) : members;
  if (service.titles?.positions === undefined) return reported;
  return reported.map((member) => {
    const progress = titleProgressOf(member, members, input);
    if (progress === undefined) return member;
    // A reported position is what has been received, so the titles add only a replay that lags. A member that is not
    // meant to take over may be delayed on purpose, by a setting that its manager keeps.
    const hasBacklog = progress.atMs - (progress.backlog?.atMs ?? Infinity) >= FIRST_READING_MS;
    const usesTitles = !hasReports || (hasBacklog && !declinesTakeover(member, facts));
    return usesTitles ? withTitleProgress(member, progress, hasReports ? undefined : previous) : member;
  });
};
