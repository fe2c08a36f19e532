/**
 * Finds the data that a start may destroy in a group with asynchronous replicas. A member that starts while there is no
 * primary may become the primary, and the others then follow its copy, however old that is. An instance's `memberRole` field
 * holds its role in any kind of group: `leader` is a primary, `follower` a replica, and `candidate` a replica without a
 * primary. It is undefined while the member reports no role. `fixedRole` is set where no standby takes over by itself.
 * `safe` and `unproved` build the two kinds of result, each with its reason. Pure.
 *
 * `startSafety` uses `joinSafety` where that gives a result, and otherwise `replicationSafety`. After its special
 * cases, that function distinguishes a group with only standbys, with a primary, and without one. A start that is safe
 * for its own group is finally tested for its effect on dependent groups (`electionHazard`).
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { membersOf } from '../../model/lookup.ts';
import { type Safety, safe, unproved } from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { dependentsOf, serviceByName } from '../../model/topology/graph.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { isInactive, isUp } from '../../model/unit-state.ts';
import { lastRole } from '../health/membership.ts';
import { joinSafety } from './bootstrap.ts';
import { discardedWritesText } from './former-primary.ts';
import { mayHaveReplicas, unreadNodesText, unseenMembersText } from './unseen-members.ts';

/** A member's last answer may precede its stop by this many poll intervals, including their jitter. */
const UNSEEN_INTERVALS = 2;

/** Converts a timestamp of the member's unit to this host's clock, ms; undefined if not from the present boot. */
const unitTimeMs = (
  { facts }: Cluster,
  { node, unit }: InstanceState,
  event: 'activeEnterMs' | 'activeExitMs',
): number | undefined => (unit?.[event] ? localTimeAt(facts.clocks.get(node) ?? [], unit[event]) : undefined);

const mayBeRunning = ({ unit }: InstanceState): boolean => unit === undefined || isUp(unit);

const lastResponseMs = ({ facts }: Cluster, { checks }: InstanceState): number =>
  Math.max(0, ...checks.map(({ id }) => facts.checks.get(id)?.lastResponse?.atMs ?? 0));

/** The role in which a member that is silent now was last seen; undefined if it was never seen in one. */
const lastRoleOf = (
  { facts }: Cluster,
  { checks, fixedRole }: InstanceState,
): InstanceState['memberRole'] => {
  if (fixedRole !== undefined) return fixedRole === 'primary' ? 'leader' : 'follower';
  return lastRole(checks.flatMap(({ id }) => facts.checks.get(id) ?? []));
};

/** The member may have run unobserved after the last answer of `leader`, and may have accepted writes as primary. */
const mayHaveLedSince = (cluster: Cluster, leader: InstanceState, member: InstanceState): boolean => {
  if (member.memberRole !== undefined) return false;
  if (mayBeRunning(member) || member.verdict === 'unknown') return true;
  // A unit without this time has not run since its node booted, but may have run until then.
  const stoppedMs =
    unitTimeMs(cluster, member, 'activeExitMs') ??
    localTimeAt(cluster.facts.clocks.get(member.node) ?? [], 0) ??
    Infinity;
  const observedMs = Math.max(lastResponseMs(cluster, leader), lastResponseMs(cluster, member));
  return stoppedMs > observedMs + UNSEEN_INTERVALS * cluster.options.intervalMs;
};

/** `leader` may have begun its present run without writes that the stopped `member` has. */
const mayLackDataOf = (
  cluster: Cluster,
  leader: InstanceState,
  member: InstanceState,
  holdsElections: boolean,
): boolean => {
  const stoppedMs = unitTimeMs(cluster, member, 'activeExitMs') ?? lastResponseMs(cluster, member);
  if ((unitTimeMs(cluster, leader, 'activeEnterMs') ?? -Infinity) <= stoppedMs) return false;
  // An elected primary keeps its data over a restart, so it lacks only what was written while it was down.
  return (
    !holdsElections ||
    (lastRoleOf(cluster, member) !== 'follower' &&
      (unitTimeMs(cluster, leader, 'activeExitMs') ?? 0) <= stoppedMs)
  );
};

/** A hint for an operator who must choose the first member; empty unless one of them clearly stopped last. */
const stoppedLastHint = (cluster: Cluster, members: readonly InstanceState[]): string => {
  const [last, ...earlierStops] = members
    .map((member) => ({ node: member.node, atMs: unitTimeMs(cluster, member, 'activeExitMs') ?? Number.NaN }))
    .toSorted((one, other) => other.atMs - one.atMs);
  const isClear =
    members.every(({ unit }) => !isUp(unit)) &&
    earlierStops.every(({ atMs }) => atMs + cluster.options.intervalMs < (last?.atMs ?? 0));
  return isClear && earlierStops.length > 0 ? ` (a guess: ${last?.node}, which stopped last)` : '';
};

/** A member that is about to start, and the rest of its group. */
type JoinContext = {
  readonly cluster: Cluster;
  readonly member: InstanceState;
  readonly others: readonly InstanceState[];
  /** An election compares the members' data. Without one, a replica copies whatever its primary has after a restart. */
  readonly holdsElections: boolean;
  /** The group may have members that are not watched. */
  readonly hasUnwatchedMembers: boolean;
};

const overwriteRisk = ({ service, node }: InstanceState, replicas: readonly InstanceState[]): Safety =>
  unproved(
    `${service} on ${node} may start with less data than its replica on ${sentenceList(replicas.map((one) => one.node))}, or with none, and the replica may then discard its own copy`,
  );

/** Whether the member and the `leaders` were seen as primaries side by side, and it is in no replication group. */
const isIndependentOf = ({ cluster, member }: JoinContext, leaders: readonly InstanceState[]): boolean =>
  !cluster.services.get(member.service)?.primaries?.group.includes(member.node) &&
  lastRoleOf(cluster, member) === 'leader' &&
  leaders.every(({ roleSinceMs = Infinity }) => roleSinceMs < lastResponseMs(cluster, member));

/** Decides whether the member can start while `leaders` run, without losing data or becoming a second primary. */
const safetyWithPrimary = (context: JoinContext, leaders: readonly InstanceState[]): Safety => {
  const { cluster, member, holdsElections } = context;
  const { service, node } = member;
  const primaries = sentenceList(leaders.map((one) => one.node));
  const role = lastRoleOf(cluster, member);
  // Without an election, nothing tells a former primary that it has been replaced.
  if (!holdsElections && role !== 'follower' && role !== 'candidate') {
    if (isIndependentOf(context, leaders)) return safe('it is a database of its own');
    return unproved(
      `${service} on ${node} ${role === 'leader' ? 'was a primary, and' : 'is not known to be a replica, and'} may start as a second primary beside ${primaries}: writes would be split between them`,
    );
  }
  const staleLeader = leaders.find((leader) => mayLackDataOf(cluster, leader, member, holdsElections));
  if (staleLeader !== undefined)
    return unproved(
      `the primary of ${service} on ${staleLeader.node} started after ${node} had stopped, and may have less data: ${node} may then discard its own copy`,
    );
  if (member.replica?.hasDiverged)
    return unproved(
      `a replica of ${service} took over without the latest writes of ${node}, which discards them when it rejoins`,
    );
  const [discardedWrites] = leaders.flatMap(
    (leader) => discardedWritesText(cluster, member, role, leader) ?? [],
  );
  return discardedWrites === undefined
    ? safe(`it follows the primary on ${primaries}`)
    : unproved(discardedWrites);
};

/**
 * Decides whether the member can start while no primary runs. That is safe only if the last primary is known to lead
 * again, or to take part in the election.
 */
const safetyWithoutPrimary = ({
  cluster,
  member,
  others,
  holdsElections,
  hasUnwatchedMembers,
}: JoinContext): Safety => {
  const { service, node } = member;
  const { lastLeader, quorum } = cluster.services.get(service) ?? {};
  // The last primary cannot lead without the votes of others, but it takes part in their election.
  const lastPrimaryResponds = others.some((one) => one.node === lastLeader && one.memberRole !== undefined);
  if (lastPrimaryResponds && (quorum?.needed ?? 1) > 1)
    return safe('the last primary takes part in the election');
  if (lastLeader !== undefined && lastLeader !== node)
    return unproved(
      `${lastLeader} was the last primary of ${service}: if ${node} takes over, the writes that only ${lastLeader} has are lost`,
    );
  if (lastLeader === node && others.length > 0 && !holdsElections) return overwriteRisk(member, others);
  if (
    lastLeader === node &&
    !hasUnwatchedMembers &&
    !others.some((one) => mayHaveLedSince(cluster, member, one))
  )
    return safe('it was the last primary');
  return unproved(
    `the last primary of ${service} is not known${stoppedLastHint(cluster, [member, ...others])}: if ${node} takes over with an older copy, the newer writes are lost`,
  );
};

/**
 * Decides whether the member can start if all others are standbys. A standby with a fixed role neither takes over nor
 * discards its copy, but an operator may have promoted it.
 */
const safetyWithStandbys = ({ cluster, member, others }: JoinContext): Safety => {
  const possiblyPromoted = others.find((one) => mayHaveLedSince(cluster, member, one));
  if (possiblyPromoted !== undefined && member.fixedRole !== 'standby')
    return unproved(
      `the replica of ${member.service} on ${possiblyPromoted.node} may have been promoted unobserved: ${member.node} would then be a second primary`,
    );
  return safe(others.length === 0 ? 'no other node runs this database' : 'all other members are replicas');
};

/** Whether a former primary follows another one only because of a command, such as `REPLICAOF` in Redis. */
const wasDemotedAtRunTime = (cluster: Cluster, member: InstanceState): boolean =>
  lastRoleOf(cluster, member) === 'follower' &&
  cluster.services.get(member.service)?.primaries?.primaryRuns.some(({ node }) => node === member.node) ===
    true;

/** Whether `peer` was first started after somebody had stopped the member, as in a manual failover. */
const mayHaveReplaced = (cluster: Cluster, member: InstanceState, peer: InstanceState): boolean =>
  isInactive(member.unit) &&
  isUp(peer.unit) &&
  peer.unit?.activeExitMs === undefined &&
  (unitTimeMs(cluster, peer, 'activeEnterMs') ?? -Infinity) >
    (unitTimeMs(cluster, member, 'activeExitMs') ?? Infinity);

const ranSideBySide = (cluster: Cluster, member: InstanceState, peer: InstanceState): boolean =>
  isUp(peer.unit) &&
  (unitTimeMs(cluster, peer, 'activeEnterMs') ?? Infinity) <
    (unitTimeMs(cluster, member, 'activeExitMs') ?? -Infinity);

/** Decides whether a service without a known primary may start. It may still be meant to run only once. */
const plainStartSafety = (cluster: Cluster, service: Service, member: InstanceState): Safety => {
  const { name } = service;
  if (mayBeRunning(member)) return safe('it runs on this node already');
  if (service.quorum !== undefined) return safe('its group decides by a quorum');
  if (service.interchangeable) return safe('its description has "interchangeable: true"');
  if (service.system) return safe('it serves only its own node');
  if (membersOf(cluster, name).some((peer) => ranSideBySide(cluster, member, peer)))
    return safe('it ran side by side with another instance');
  const unread = unreadNodesText(cluster, name);
  if (unread !== undefined)
    return unproved(`${unread}, and may have taken over from ${name} on ${member.node}`);
  const successor = membersOf(cluster, name).find((peer) => mayHaveReplaced(cluster, member, peer));
  return successor === undefined
    ? safe('it belongs on this node, and no watched node has taken its place')
    : unproved(
        `${name} on ${successor.node} started after ${member.node} was stopped, and may have taken over`,
      );
};

/** Decides whether the member's start can lose data of its own group. */
const replicationSafety = (cluster: Cluster, member: InstanceState): Safety => {
  const service = serviceByName(cluster.topology, member.service);
  if (service === undefined) return unproved(`${member.service} is not in the topology`);
  if (!mayHaveReplicas(cluster, service)) return plainStartSafety(cluster, service, member);
  if (wasDemotedAtRunTime(cluster, member))
    return unproved(
      `${service.name} on ${member.node} became a replica only at run time: unless that was saved, it starts as a second primary`,
    );
  if (mayBeRunning(member) && (member.memberRole !== undefined || passesChecks(member)))
    return safe('it is part of its group already');
  const others = membersOf(cluster, service.name).filter(({ node }) => node !== member.node);
  const unseen = unseenMembersText(cluster, service.name);
  if (unseen !== undefined && others.length === 0)
    return unproved(`${service.name} on ${member.node} may start as a second primary, because ${unseen}`);
  const hasUnwatchedMembers = unseen !== undefined;
  const context = {
    cluster,
    member,
    others,
    hasUnwatchedMembers,
    holdsElections: service.quorum !== undefined,
  };
  if (!hasUnwatchedMembers && others.every(({ fixedRole }) => fixedRole === 'standby'))
    return safetyWithStandbys(context);
  const replicasWithoutPrimary = others.filter(({ memberRole }) => memberRole === 'candidate');
  if (!context.holdsElections && replicasWithoutPrimary.length > 0)
    return overwriteRisk(member, replicasWithoutPrimary);
  const leaders = others.filter((one) => one.memberRole === 'leader' && mayBeRunning(one));
  return leaders.length > 0 ? safetyWithPrimary(context, leaders) : safetyWithoutPrimary(context);
};

/**
 * Describes the writes that may be lost when a service that holds a group's leader lock, such as etcd, comes back and
 * lets a stale replica be promoted. Undefined if there is no such risk.
 */
const electionHazard = (cluster: Cluster, lockService: ServiceName): string | undefined => {
  if (['ok', 'degraded'].includes(cluster.services.get(lockService)?.verdict ?? '')) return undefined;
  for (const { service } of dependentsOf(cluster.topology, lockService)) {
    const lastLeader = cluster.services.get(service)?.lastLeader;
    const candidates = membersOf(cluster, service).filter(({ memberRole }) => memberRole !== undefined);
    if (
      lastLeader &&
      candidates.length > 0 &&
      candidates.every(({ replica }) => replica?.missed === lastLeader)
    )
      return `once ${lockService} works, a replica of ${service} may take over: the writes that only ${lastLeader} has are then lost`;
  }
  return undefined;
};

/** Says why a start of the member loses no data, or else which data it may lose. The text is stable between polls. */
export const startSafety = (cluster: Cluster, member: InstanceState): Safety => {
  const groupSafety = joinSafety(cluster, member) ?? replicationSafety(cluster, member);
  const hazard = groupSafety.isSafe ? electionHazard(cluster, member.service) : undefined;
  return hazard === undefined ? groupSafety : unproved(hazard);
};

/** Describes the data that may be lost if the member starts now; undefined if none. */
export const promotionHazard = (cluster: Cluster, member: InstanceState): string | undefined => {
  const { isSafe, reason } = startSafety(cluster, member);
  return isSafe ? undefined : reason;
};

/** Warns that a frozen primary has missed the election of its successor, and accepts writes until it learns of it. */
export const thawHazard = (cluster: Cluster, member: InstanceState): string | undefined => {
  const service = serviceByName(cluster.topology, member.service);
  if (
    service?.quorum === undefined ||
    !replicatesAsynchronously(service) ||
    lastRoleOf(cluster, member) === 'follower'
  )
    return undefined;
  const primary = membersOf(cluster, service.name).find(
    (one) => one !== member && one.memberRole === 'leader',
  );
  return (
    primary &&
    `${service.name} on ${member.node} may resume as a second primary beside ${primary.node}: writes would be split between them`
  );
};

/**
 * Forecasts the cluster after these instances have started, with each former primary among them leading again. Later
 * steps of the same plan are evaluated against the result. Returns the same object if none was a primary.
 */
export const withLeadersBack = (cluster: Cluster, startedInstances: readonly InstanceState[]): Cluster => {
  const returningLeaders = startedInstances.filter(
    (one) => isAwaitedLeader(cluster, one) && startSafety(cluster, one).isSafe,
  );
  if (returningLeaders.length === 0) return cluster;
  const instances = new Map(cluster.instances);
  // Without its stopped unit, the instance counts as running (see `mayBeRunning`).
  for (const one of returningLeaders)
    instances.set(one.id, { ...one, memberRole: 'leader', unit: undefined });
  return { ...cluster, instances };
};

/** The instance was the last primary of its group, and nobody leads that group now. */
export const isAwaitedLeader = (
  cluster: Cluster,
  { service, node }: Pick<InstanceState, 'service' | 'node'>,
): boolean =>
  cluster.services.get(service)?.lastLeader === node &&
  membersOf(cluster, service).every(({ memberRole }) => memberRole !== 'leader');
