/**
 * Looks for a positive reason why each planned change is safe, such as a healthy peer or a quorum that holds. A change
 * that no rule covers is not safe, and the operator must then type the target's name. A reason is necessary but not
 * sufficient for a plain yes: the plan must also be free of hazards and of forecast losses. Pure.
 */

import { declinesTakeover } from '../../diagnose/health/group-reports.ts';
import { canTakeOver, doesNoWork } from '../../diagnose/health/serving.ts';
import { startSafety } from '../../diagnose/steps/promotion.ts';
import type { QuorumForecast } from '../../model/action.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { instanceAt, membersOf } from '../../model/lookup.ts';
import {
  type AssessedChange,
  changedUnits,
  interruptedUnits,
  type PlannedChange,
  type Safety,
  safe,
  type UnitChange,
  unproved,
} from '../../model/planned-change.ts';
import { serviceByUnit, stepByName } from '../../model/topology/graph.ts';
import { isDatabase, replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import {
  isActivating,
  isFailing,
  isInactive,
  isTriggerActive,
  isTriggeredOneshot,
  isUp,
  unitIn,
} from '../../model/unit-state.ts';
import { isVoting } from '../../model/votes.ts';
import type { ChangeSet } from './changes.ts';
import { drainsOf } from './drains.ts';
import { createDownPredicate, type ForecastScope, forecastChanges } from './forecast.ts';
import { hasSilentPort, holdsVote } from './member-votes.ts';
import { isOneShotUnit, oneShotSafety } from './one-shots.ts';
import { balancerObstacle, peerSafety } from './peers.ts';
import { waitingWritesText } from './synchronous-replicas.ts';
import { systemUnitSafety } from './system-units.ts';
import { isPassive } from './unit-names.ts';

/** The changes, the other actions that run meanwhile, and the votes that are forecast for that time. */
type SafetyInput = ChangeSet & ForecastScope & { readonly quorum: readonly QuorumForecast[] };

/** The instance of a watched service that a change applies to. */
type Member = { readonly service: Service; readonly instance: InstanceState };

const NOT_WATCHED = unproved('it is not watched, so its purpose is not known');
const NO_PROCESS = safe('it runs no process');
const NOTHING_CHANGES = safe('no process starts or stops');
const NOT_RUNNING = safe('it is not running');

const memberOf = ({ cluster, topology, node }: ChangeSet, unit: UnitName): Member | undefined => {
  const service = serviceByUnit(topology, unit);
  const instance = service && instanceAt(cluster, { service: service.name, node });
  return instance && { service, instance };
};

/** Returns the instances that neither this action nor a concurrent one takes down. */
const remainingMembers = (input: SafetyInput, { service }: Member): readonly InstanceState[] => {
  const isDown = createDownPredicate(input, interruptedUnits(input.changes));
  return membersOf(input.cluster, service.name).filter(({ node }) => !isDown(service, node));
};

/**
 * Decides whether a member that has no vote now may be interrupted. That is safe, unless earlier rollout steps repair
 * some peers, and the quorum that they form by this member's turn may need its vote.
 */
const votelessSafety = (input: SafetyInput, member: Member, needed: number): Safety => {
  const remainingPeers = remainingMembers(input, member);
  const isRepaired = ({ id }: InstanceState): boolean => input.repairedBefore.has(id);
  const mayVote = (peer: InstanceState): boolean =>
    isRepaired(peer) || (isVoting(peer) && !hasSilentPort(peer));
  const mayBeNeeded =
    mayVote(member.instance) &&
    remainingPeers.some(isRepaired) &&
    remainingPeers.filter(mayVote).length < needed;
  return mayBeNeeded
    ? unproved('the quorum that the earlier steps restore may need its vote')
    : safe('it adds no vote to a quorum now');
};

/** Decides whether the member's quorum group can do without its vote. */
const quorumSafety = (input: SafetyInput, member: Member): Safety => {
  const { cluster, node, repairedBefore } = input;
  const forecast = input.quorum.find(({ service }) => service === member.service.name);
  if (forecast === undefined) return unproved('the other members of its group are not watched');
  if (holdsVote(cluster, member.service, node) === false)
    return votelessSafety(input, member, forecast.needed);
  if (forecast.uncertainty !== undefined) return unproved(forecast.uncertainty);
  if (forecast.during >= forecast.needed) return safe('the quorum holds without it');
  const restoredVoters = remainingMembers(input, member).filter(
    (peer) => repairedBefore.has(peer.id) && holdsVote(cluster, member.service, peer.node) === false,
  );
  return forecast.during + restoredVoters.length >= forecast.needed
    ? safe('the quorum holds once the earlier steps have succeeded')
    : unproved('the quorum does not hold without it');
};

/**
 * Decides whether a database can do without this member. A primary needs an up-to-date replica that takes over, and a
 * replica needs a working primary. A peer that is merely healthy may be read-only or hold other data.
 */
const replicationSafety = (input: SafetyInput, member: Member): Safety => {
  const { service, instance } = member;
  const peers = remainingMembers(input, member).filter(({ node }) => node !== input.node);
  const isElected = service.quorum !== undefined;
  if (instance.memberRole === 'leader') {
    if (!isElected) return unproved('it is a primary, and no replica is known to take over by itself');
    const candidates = peers.filter((peer) => !declinesTakeover(peer, input.cluster.facts));
    if (candidates.length === 0 && peers.length > 0)
      return unproved('it is the primary, and its replicas report that they do not take over');
    const successor = candidates.find((peer) => canTakeOver(peer) && peer.replica?.status === 'current');
    return successor
      ? safe(`an up-to-date replica on ${successor.node} can take over`)
      : unproved('it is the primary, and no healthy replica is known to be up to date');
  }
  const isReplica = isElected || instance.memberRole !== undefined || instance.replica?.status === 'behind';
  if (!isReplica) return unproved('it may be a primary');
  const primary = peers.find((peer) => peer.memberRole === 'leader' && !doesNoWork(peer));
  return primary
    ? safe(`it is a replica, and the primary on ${primary.node} keeps running`)
    : unproved('it is a replica, and no primary is known to work meanwhile');
};

/** Whether the member may have data that exists only in its memory, even though it hangs or rejects writes. */
const mayBePrimary = ({ cluster }: SafetyInput, { service, instance }: Member): boolean => {
  if (!replicatesAsynchronously(service))
    return isDatabase(service) && !service.quorum && isUp(instance.unit);
  if (instance.memberRole !== undefined) return instance.memberRole === 'leader';
  return (
    isUp(instance.unit) && membersOf(cluster, service.name).every(({ memberRole }) => memberRole !== 'leader')
  );
};

/** Decides whether the service can do without this member, whose unit may be running. */
const redundancySafety = (input: SafetyInput, member: Member): Safety => {
  const { cluster, repairedBefore } = input;
  const { service, instance } = member;
  const voteSafety = service.quorum && quorumSafety(input, member);
  if (voteSafety?.isSafe === false) return voteSafety;
  const peers = remainingMembers(input, member);
  const waitingWrites = waitingWritesText(cluster, service, input.node, peers);
  if (waitingWrites !== undefined) return unproved(waitingWrites);
  if (doesNoWork(instance) && !mayBePrimary(input, member)) return safe('it serves no requests now');
  const takeover = { ...member, cluster, repairedBefore, peers };
  const groupSafety = replicatesAsynchronously(service) ? replicationSafety(input, member) : voteSafety;
  if (groupSafety === undefined) return peerSafety(takeover);
  const obstacle = groupSafety.isSafe ? balancerObstacle(takeover) : undefined;
  return obstacle === undefined ? groupSafety : unproved(obstacle);
};

/** Decides whether the unit may go down, in a stop, a kill or a restart. */
const interruptionSafety = (input: SafetyInput, { unit: name, staysDown }: UnitChange): Safety => {
  const unit = unitIn(input.snapshot, name);
  const member = memberOf(input, name);
  if (unit && (isInactive(unit) || (isFailing(unit) && !isUp(unit)))) return NOT_RUNNING;
  if (staysDown !== undefined) return unproved(`it would not start again, because ${staysDown}`);
  const isStep = stepByName(input.topology, name) !== undefined;
  const isJob = isStep || member?.service.job === true || (unit !== undefined && isTriggeredOneshot(unit));
  if (isJob && (isActivating(unit) || (!isStep && unit?.mainPid !== undefined)))
    return unproved('it is a job that has not finished');
  if (isStep) return NOT_RUNNING;
  if (isPassive(name) && (member === undefined || name.endsWith('.timer'))) return NO_PROCESS;
  return member === undefined ? NOT_WATCHED : redundancySafety(input, member);
};

/** Decides whether the unit may start or be thawed. */
const unitStartSafety = (input: SafetyInput, change: UnitChange): Safety => {
  const { kind, unit } = change;
  if (kind !== 'thaw' && isOneShotUnit(input, unit)) return oneShotSafety(input, change);
  const member = memberOf(input, unit);
  if (member !== undefined) return startSafety(input.cluster, member.instance);
  if (isPassive(unit)) return NO_PROCESS;
  return input.settings?.get(unit)?.wasSkipped
    ? safe('systemd skipped its last start because of a condition')
    : NOT_WATCHED;
};

/** Decides whether the unit may restart, which requires that both its start and its interruption are safe. */
const restartSafety = (input: SafetyInput, change: UnitChange): Safety => {
  const start = unitStartSafety(input, change);
  if (!start.isSafe) return start;
  const interruption = systemUnitSafety(input, change) ?? interruptionSafety(input, change);
  // If nothing is interrupted, the start is what needs a reason.
  return interruption === NOT_RUNNING ? start : interruption;
};

const asRestart = <T extends PlannedChange>(change: T): T =>
  change.kind === 'reload' || change.kind === 'daemon-reload' ? { ...change, kind: 'restart' } : change;

/**
 * A new configuration may end a service, or discard settings that were made at run time. Applying one is therefore safe
 * only if the service could do without the instance, and without the peers that get it at the same time.
 */
const reconfigurationSafety = (input: SafetyInput, change: UnitChange): Safety => {
  const running = input.running.map((action) => ({
    ...action,
    plan: { ...action.plan, changes: action.plan.changes.map(asRestart) },
  }));
  const inputAsRestart = { ...input, running, changes: input.changes.map(asRestart) };
  // A forecast evaluates the whole cluster, so it is made only if votes matter.
  const hasVotes = memberOf(input, change.unit)?.service.quorum !== undefined;
  const quorum = hasVotes ? forecastChanges(inputAsRestart, [asRestart(change)]).quorum : [];
  const safety = interruptionSafety({ ...inputAsRestart, quorum }, change);
  return safety.isSafe ? safety : unproved(`its new configuration may not work, and ${safety.reason}`);
};

/** Decides whether a reload is safe. It interrupts nothing if the program survives any mistake in its files. */
const reloadSafety = (input: SafetyInput, change: UnitChange): Safety => {
  if (memberOf(input, change.unit)?.service.keepsOldConfiguration)
    return safe('it keeps its old configuration if the new one has an error');
  return systemUnitSafety(input, change) ?? reconfigurationSafety(input, change);
};

/** Decides whether the unit may start at every boot. It may be disabled so that a cluster manager decides that. */
const enableSafety = (input: SafetyInput, { unit }: UnitChange): Safety => {
  const member = memberOf(input, unit);
  if (member === undefined) return NOT_WATCHED;
  if (replicatesAsynchronously(member.service) || isDatabase(member.service))
    return unproved('a database may be disabled so that it never returns as a second primary');
  const { reason } = member.instance;
  return reason?.kind === 'unit-note' && reason.how === 'disabled'
    ? safe('it runs now, and nothing else would start it after a reboot')
    : unproved('it is not known to be meant to run on this node');
};

/** Decides whether the other instances can take the requests of one that is drained. */
const drainSafety = (input: SafetyInput, change: UnitChange): Safety => {
  const member = memberOf(input, change.unit);
  if (member === undefined || drainsOf({ ...input, changes: [change] }).drains === undefined)
    return safe('it has no effect on a service that has no server to drain');
  const { cluster, repairedBefore } = input;
  const peers = remainingMembers(input, member).filter(({ node }) => node !== input.node);
  return peerSafety({ ...member, cluster, repairedBefore, peers });
};

/** The default of `StartLimitIntervalSec=`. So short a limit ends by itself before anybody could reset it. */
const DEFAULT_START_LIMIT_MS = 10_000;

/**
 * Decides whether a `reset-failed` is safe. A reset also clears the start limit, so it is not safe if that limit may be
 * all that keeps a timer or a socket from starting a broken unit again.
 */
const resetSafety = ({ cluster, snapshot, node }: SafetyInput, { unit }: UnitChange): Safety => {
  const trigger = unitIn(snapshot, unit)?.triggers?.find(isTriggerActive);
  const relations = cluster.facts.relations.get(node)?.find((entry) => entry.unit === unit);
  const mayBeHeldBack =
    relations === undefined || (relations.startLimit?.withinMs ?? 0) > DEFAULT_START_LIMIT_MS;
  return trigger && mayBeHeldBack
    ? unproved(`its start limit may be all that keeps ${trigger.unit} from starting it again`)
    : NOTHING_CHANGES;
};

/** Applies the rule for the kind of change. The compiler demands a case for every kind. */
const safetyOf = (input: SafetyInput, change: PlannedChange): Safety => {
  switch (change.kind) {
    case 'start':
    case 'thaw':
      return unitStartSafety(input, change);
    case 'restart':
      return restartSafety(input, change);
    case 'stop':
    case 'kill':
      return interruptionSafety(input, change);
    case 'reload':
      return reloadSafety(input, change);
    case 'enable':
      return enableSafety(input, change);
    case 'drain':
      return drainSafety(input, change);
    case 'undrain':
      return safe('it gets requests only after it has passed its checks');
    case 'daemon-reload':
      return unitIn(input.snapshot, change.unit)?.needsReload
        ? reconfigurationSafety(input, change)
        : NOTHING_CHANGES;
    case 'reset-failed':
      return resetSafety(input, change);
    case 'node-down':
      return changedUnits(input.changes).some((unit) => memberOf(input, unit) !== undefined)
        ? safe('each of its watched services is checked')
        : unproved('no service is watched on it, so its purpose is not known');
    case 'unknown':
      return unproved(change.description);
  }
};

/** Returns the changes, each with the reason why it is safe, or with the evidence that is missing. */
export const assessChanges = (input: SafetyInput): readonly AssessedChange[] =>
  input.changes.map((change) => ({ ...change, ...safetyOf(input, change) }));
