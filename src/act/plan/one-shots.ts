/**
 * Decides whether a one-shot unit, such as a boot step or a job, may run. Its command is unknown: a set-up step may
 * erase the node's data, and a job that has failed halfway may do its first half twice. Pure.
 */

import { doesNoWork } from '../../diagnose/health/serving.ts';
import { mayHaveReplicas, unseenMembersText } from '../../diagnose/steps/unseen-members.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { instancesOn, membersOf } from '../../model/lookup.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { changesOfKind, type Safety, safe, type UnitChange, unproved } from '../../model/planned-change.ts';
import { isOneshot } from '../../model/propagation.ts';
import {
  ownerOfUnit,
  portsOf,
  requiredBy,
  serviceByName,
  serviceByUnit,
  stepByName,
} from '../../model/topology/graph.ts';
import { isJoinStep } from '../../model/topology/join-steps.ts';
import { isDatabase } from '../../model/topology/replication.ts';
import type { Service, Step, UnitName } from '../../model/topology.ts';
import {
  BOOT_MAX_MS,
  hasFailed,
  hasFailedToStart,
  hasJob,
  isDisabled,
  isFailing,
  isInactive,
  isStartDone,
  isSystemBooting,
  isUp,
  skippedBy,
  unitIn,
} from '../../model/unit-state.ts';
import type { NodeFacts } from './affected-units.ts';
import type { ChangeSet } from './changes.ts';
import { isPassive } from './unit-names.ts';

/**
 * Whether the unit is a container that has ended, and shows no sign of being a server. A health check is no such sign,
 * because a job inherits it from its image. The policy `on-failure` permits only the repeat of a failed run.
 */
const isEndedContainerJob = (unit: UnitFacts, service: Service | undefined): boolean => {
  const { container } = unit;
  if (container?.startedMs === undefined || !(isInactive(unit) || hasFailed(unit))) return false;
  const hasPort = container.ports.length + (service ? service.ports.length + portsOf(service).length : 0) > 0;
  const mayRestart = container.startsAtBoot || (container.hasRestartPolicy && unit.exitCode !== 0);
  return !hasPort && !mayRestart;
};

/** Whether the unit runs a command that ends. A service may be a one-shot unit too, which only starts something else. */
export const isOneShotUnit = ({ topology, snapshot, settings }: NodeFacts, name: UnitName): boolean => {
  if (stepByName(topology, name) !== undefined) return true;
  const service = serviceByUnit(topology, name);
  const unit = unitIn(snapshot, name);
  if (unit?.triggers?.some((trigger) => trigger.unit.endsWith('.timer'))) return true;
  if (unit !== undefined && isEndedContainerJob(unit, service)) return true;
  // Every unit that is watched only because of an action is a system job, even a daemon.
  if (service?.job && !service.system) return !isPassive(name);
  const startsService =
    service !== undefined &&
    !service.job &&
    !hasFailed(unit) &&
    !unit?.exitCode &&
    unit?.triggers === undefined;
  return (unit?.type === 'oneshot' || isOneshot(settings?.get(name))) && !startsService;
};

/** Returns the changes that run the command of a one-shot unit. */
export const oneShotRuns = (input: ChangeSet): readonly UnitChange[] =>
  changesOfKind(input.changes, 'start', 'restart').filter(
    ({ unit, origin }) => origin !== 'custom-command' && isOneShotUnit(input, unit),
  );

/** A boot step on the node of the action, with its unit. */
type StepRun = NodeFacts & { readonly snapshot: NodeUnits; readonly step: Step; readonly unit: UnitFacts };

/** Whether less time than a boot may take has passed since `sinceMs`, which is on the node's monotonic clock. */
const isRecent = ({ snapshot }: StepRun, sinceMs = 0): boolean =>
  (snapshot.monotonicMs ?? Infinity) - sinceMs < BOOT_MAX_MS;

/** Whether a service that needs the step has not been able to start since the node booted. */
const holdsServiceBack = ({ cluster, topology, node, step }: StepRun): boolean => {
  const dependants = requiredBy(topology, step.unit);
  return instancesOn(cluster, node).some(
    ({ unit, missingStep }) =>
      unit !== undefined &&
      !isUp(unit) &&
      unit.activeEnterMs === undefined &&
      (missingStep === step.unit || dependants.includes(unit.unit)),
  );
};

/**
 * Whether something may wait for the step: a group that it joins, a later step, or a service that does not work.
 * A step may also fail after a mere reboot, beside a database that has long been in use.
 */
const mayBeAwaited = ({ cluster, topology, snapshot, node, step }: StepRun): boolean => {
  if (isJoinStep(step)) return true;
  const blocksUnit = requiredBy(topology, step.unit)
    .flatMap((name) => unitIn(snapshot, name) ?? [])
    .some(isInactive);
  const serviceOf = ({ service }: InstanceState) => serviceByName(cluster.topology, service);
  const isWaiting = (one: InstanceState): boolean =>
    !serviceOf(one)?.job && (!isUp(one.unit) || one.checks.some(({ verdict }) => verdict === 'failing'));
  return (
    (blocksUnit || cluster.instances.values().some(isWaiting)) &&
    !instancesOn(cluster, node).some(
      (one) => isDatabase(serviceOf(one)) && isUp(one.unit) && one.memberRole !== 'follower',
    )
  );
};

/**
 * Whether the boot has run the step without success, and has not moved on. A node that has worked without the step for
 * a while may have data by now.
 */
const hasFailedAtBoot = (run: StepRun): boolean => {
  const { cluster, node, snapshot, unit } = run;
  if (!isFailing(unit) || unit.activeEnterMs !== undefined) return false;
  const bootEndMs = snapshot.bootFinishedMs ?? (isSystemBooting(snapshot) ? Infinity : 0);
  if ((unit.inactiveExitMs ?? Infinity) < bootEndMs)
    return holdsServiceBack(run) || (isRecent(run, snapshot.bootFinishedMs) && mayBeAwaited(run));
  // Not every recording has the end of the boot.
  if (snapshot.bootFinishedMs === undefined) return holdsServiceBack(run);
  // A later attempt has replaced the times of the boot's own run.
  const wasRetried =
    Boolean(unit.restarts) ||
    cluster.facts.failedAttempts.get(node)?.some(({ before }) => before.has(unit.unit));
  return wasRetried === true && holdsServiceBack(run);
};

/** Whether the step has never run, because a unit that it requires is down or has only just come up. */
const awaitsFirstRun = (run: StepRun): boolean => {
  const { snapshot, step, unit } = run;
  if (!isInactive(unit) || isDisabled(unit) || unit.inactiveExitMs || unit.activeEnterMs || unit.conditionMs)
    return false;
  const wasMissing = (required: UnitFacts): boolean => {
    const readyMs = isStartDone(required)
      ? (required.inactiveEnterMs ?? required.conditionMs)
      : required.activeEnterMs;
    if (readyMs === undefined || hasFailedToStart(required)) return true;
    return readyMs > (snapshot.bootFinishedMs ?? 0) && isRecent(run, readyMs);
  };
  return hasJob(unit) || step.requires.flatMap((name) => unitIn(snapshot, name) ?? []).some(wasMissing);
};

/** Returns a database on the node whose data no primary elsewhere is known to have. A step may re-create it. */
const unprotectedDatabase = ({ cluster, topology, node }: NodeFacts): InstanceState | undefined =>
  instancesOn(cluster, node).find((instance) => {
    const service = serviceByName(topology, instance.service);
    if (service === undefined || !mayHaveReplicas(cluster, service)) return false;
    const others = membersOf(cluster, service.name).filter((member) => member !== instance);
    if (others.length === 0 && unseenMembersText(cluster, service.name) === undefined) return false;
    return (
      instance.memberRole === 'leader' ||
      !others.some((member) => member.memberRole === 'leader' && !doesNoWork(member))
    );
  });

/** A file in these folders does not outlast a reboot. */
const VOLATILE_PATH = /=[|!]*\/(?:run|var\/run|tmp|dev\/shm)\//u;

/** Whether systemd will not run the unit, because a condition is not met, such as the absence of a marker file. */
const isSkipped = (
  { cluster, node, snapshot, settings }: NodeFacts,
  { unit: name, origin }: OneShotRun,
): boolean => {
  const condition = cluster.facts.conditions.get(node)?.get(name);
  if (condition !== undefined) return origin !== 'reboot' || !VOLATILE_PATH.test(condition);
  const unit = unitIn(snapshot, name);
  if (unit === undefined) return settings?.get(name)?.wasSkipped === true;
  // Conditions are tested along with the settings, when a plan is shown. Until then, the last result stands for them.
  return settings === undefined && skippedBy(unit) === 'condition';
};

type OneShotRun = Pick<UnitChange, 'unit' | 'origin'>;

/** Decides whether the command of a one-shot unit may run now. The reason is stable between polls. */
export const oneShotSafety = (facts: NodeFacts, change: OneShotRun): Safety => {
  const { topology, snapshot } = facts;
  if (ownerOfUnit(topology, change.unit)?.safeToRepeat) return safe('the topology has "safeToRepeat: true"');
  if (isSkipped(facts, change)) return safe('systemd skips it because of a condition');
  const step = stepByName(topology, change.unit);
  const unit = unitIn(snapshot, change.unit);
  const run = snapshot && step && unit && { ...facts, snapshot, step, unit };
  if (run === undefined || !(hasFailedAtBoot(run) || awaitsFirstRun(run)))
    return unproved('its command is not known to be safe to repeat');
  const database = unprotectedDatabase(facts);
  return database === undefined
    ? safe('the boot of its node still waits for it')
    : unproved(`${database.service} there may hold the only copy of its data`);
};

/** Returns one sentence for each one-shot unit that would run without a reason why that is safe. */
export const oneShotHazards = (input: ChangeSet): readonly string[] =>
  oneShotRuns(input).flatMap((change) => {
    const { isSafe, reason } = oneShotSafety(input, change);
    return isSafe ? [] : `${unitLabel(change.unit)} would run on ${input.node}, and ${reason}`;
  });
