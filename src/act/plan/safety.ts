/**
 * Looks for a positive reason why each planned change is safe, such as a healthy peer or a quorum that holds. A change
 * that no rule covers is not safe, and the operator must then type the target's name. A reason is necessary but not
 * sufficient for a plain yes: the plan must also be free of hazards and of forecast losses. Pure.
 */

import { replicatesAsynchronously } from '../../diagnose/health/quorum.ts';
import { canTakeOver, doesNoWork } from '../../diagnose/health/serving.ts';
import { startSafety } from '../../diagnose/steps/promotion.ts';
import type { QuorumForecast } from '../../model/action.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { instanceAt, membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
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
import { isOneshot, settingValues } from '../../model/propagation.ts';
import { serviceByUnit, stepByName } from '../../model/topology/graph.ts';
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
import { createDownPredicate, type ForecastScope, forecastChanges } from './forecast.ts';
import { hasSilentPort, holdsVote } from './member-votes.ts';
import { isPassive } from './unit-names.ts';

/** The changes, the other actions that run meanwhile, and the votes that are forecast for that time. */
type SafetyInput = ChangeSet & ForecastScope & { readonly quorum: readonly QuorumForecast[] };

/** The instance of a watched service that a change applies to. */
type Member = { readonly service: Service; readonly instance: InstanceState };

const NOT_WATCHED = unproved('it is not watched, so its purpose is not known');
const NO_PROCESS = safe('it runs no process');
const NOTHING_CHANGES = safe('no process starts or stops');
const BOOT_STEP = safe('it is a boot step, which systemd runs whenever it is needed');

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
  if (instance.raft === 'leader') {
    if (!isElected) return unproved('it is a primary, and no replica is known to take over by itself');
    const successor = peers.find((peer) => canTakeOver(peer) && peer.replica?.status === 'current');
    return successor
      ? safe(`an up-to-date replica on ${successor.node} can take over`)
      : unproved('it is the primary, and no healthy replica is known to be up to date');
  }
  const isReplica = isElected || instance.raft !== undefined || instance.replica?.status === 'behind';
  if (!isReplica) return unproved('it may be a primary');
  const primary = peers.find((peer) => peer.raft === 'leader' && !doesNoWork(peer));
  return primary
    ? safe(`it is a replica, and the primary on ${primary.node} keeps running`)
    : unproved('it is a replica, and no primary is known to work meanwhile');
};

/** Decides whether another instance serves meanwhile: a healthy one, or one that an earlier rollout step repairs. */
const peerSafety = (input: SafetyInput, member: Member): Safety => {
  const isInMaintenance = (peer: InstanceState): boolean =>
    maintenanceFor(input.cluster, instanceSubject(peer)) !== undefined;
  // A peer in maintenance may be drained, or go down at any moment.
  const peers = remainingMembers(input, member).filter(
    (peer) => !isInMaintenance(peer) || isInMaintenance(member.instance),
  );
  const healthyPeer = peers.find(canTakeOver);
  if (healthyPeer !== undefined) return safe(`a healthy instance remains on ${healthyPeer.node}`);
  const repairedPeer = peers.find(({ id }) => input.repairedBefore.has(id));
  return repairedPeer
    ? safe(`the instance on ${repairedPeer.node} is repaired first`)
    : unproved('no other instance is known to be healthy and in service');
};

/** Decides whether the service can do without this member, whose unit may be running. */
const redundancySafety = (input: SafetyInput, member: Member): Safety => {
  const { service, instance } = member;
  const voteSafety = service.quorum && quorumSafety(input, member);
  if (voteSafety?.isSafe === false) return voteSafety;
  // A primary that rejects writes, for example with a full disk, may have data that exists only in its memory.
  const isPrimary = replicatesAsynchronously(service) && instance.raft === 'leader';
  if (doesNoWork(instance) && !isPrimary) return safe('it serves no requests now');
  if (replicatesAsynchronously(service)) return replicationSafety(input, member);
  return voteSafety ?? peerSafety(input, member);
};

/** Decides whether the unit may go down, in a stop, a kill or a restart. */
const interruptionSafety = (input: SafetyInput, { unit: name, staysDown }: UnitChange): Safety => {
  const unit = unitIn(input.snapshot, name);
  const member = memberOf(input, name);
  if (unit && (isInactive(unit) || (isFailing(unit) && !isUp(unit)))) return safe('it is not running');
  if (staysDown !== undefined) return unproved(`it would not start again, because ${staysDown}`);
  const isStep = stepByName(input.topology, name) !== undefined;
  const isJob = isStep || member?.service.job === true || (unit !== undefined && isTriggeredOneshot(unit));
  if (isJob && (isActivating(unit) || (!isStep && unit?.mainPid !== undefined)))
    return unproved('it is a job that has not finished');
  if (isStep) return BOOT_STEP;
  if (isPassive(name) && (member === undefined || name.endsWith('.timer'))) return NO_PROCESS;
  return member === undefined ? NOT_WATCHED : redundancySafety(input, member);
};

/** Decides whether the unit may start or be thawed. */
const unitStartSafety = (input: SafetyInput, { unit }: UnitChange): Safety => {
  const { cluster, topology, settings, changes } = input;
  const member = memberOf(input, unit);
  if (member !== undefined) return startSafety(cluster, member.instance);
  if (stepByName(topology, unit) !== undefined) return BOOT_STEP;
  if (isPassive(unit)) return NO_PROCESS;
  // A one-shot unit that remains active often stands for something that keeps running, such as containers.
  if (isOneshot(settings?.get(unit)) && settingValues(settings?.get(unit), 'RemainAfterExit').length === 0)
    return safe('it is a one-shot unit, which runs at every such start');
  if (settings?.get(unit)?.wasSkipped) return safe('systemd skipped its last start because of a condition');
  const startsBootTarget = changedUnits(changes).includes(topology.firstBoot.ready.unit);
  return startsBootTarget ? safe('every boot starts it') : NOT_WATCHED;
};

/** Decides whether the unit may restart, which requires that both its start and its interruption are safe. */
const restartSafety = (input: SafetyInput, change: UnitChange): Safety => {
  const start = unitStartSafety(input, change);
  return start.isSafe ? interruptionSafety(input, change) : start;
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
      return reconfigurationSafety(input, change);
    case 'daemon-reload':
      return unitIn(input.snapshot, change.unit)?.needsReload
        ? reconfigurationSafety(input, change)
        : NOTHING_CHANGES;
    case 'reset-failed':
      return resetSafety(input, change);
    case 'node-down':
      return changedUnits(input.changes).length > 0
        ? safe('each of its watched services is checked')
        : unproved('no service is watched on it, so its purpose is not known');
    case 'unknown':
      return unproved(change.description);
  }
};

/** Returns the changes, each with the reason why it is safe, or with the evidence that is missing. */
export const assessChanges = (input: SafetyInput): readonly AssessedChange[] =>
  input.changes.map((change) => ({ ...change, ...safetyOf(input, change) }));
