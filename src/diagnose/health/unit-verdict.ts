/**
 * Evaluates an instance (one service on one node) by the state of its systemd unit, for when its health checks get no
 * answer or it has none. The reason says whether the unit has failed, is restarting, starting or stopped, and why. A
 * snapshot is the state of a node's units at one poll. An idle unit is inactive and has no job. Pure.
 *
 * systemd's timestamps are those of the latest start (`inactiveExitMs` to `activeEnterMs`) and the latest stop
 * (`activeExitMs` to `inactiveEnterMs`). They are missing or 0 if there was none in this boot.
 */

import type { StoppedWithDependency } from '../../model/cluster.ts';
import { DOCKER_UNITS, isContainer, lacksDocker } from '../../model/containers.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { Reason, ReasonOf, StartProgress, WaitingReason } from '../../model/reason.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import {
  awaitsActivation,
  awaitsAutoRestart,
  elapsedOnNode,
  failedOnRequest,
  hasFailed,
  hasNeverBeenReady,
  isBootOver,
  isCrashing,
  isDisabled,
  isIdle,
  isInAutomaticAttempt,
  isInRestartDelay,
  isMissing,
  isReported,
  isRetrying,
  isRetryWaitingForUnits,
  isRunning,
  isStartDone,
  isSystemStopping,
  isTriggeredOneshot,
  isUnloaded,
  isUp,
  phaseOf,
  skippedBy,
  stalledTimer,
  unitEndOf,
  unitIn,
  wasStartJobDropped,
} from '../../model/unit-state.ts';
import { type InstanceVerdict, plainVerdict } from './evaluation-input.ts';

/**
 * Why a unit is inactive. `held`: a required unit is not up. `stopped-with-dependency`: the unit went down together
 * with a required unit, which is up again; systemd does not restart it. `stopped`: the unit went down on its own.
 * `never`: the unit was not started in this boot, and the reason is unknown.
 */
export type InactiveReason =
  | { readonly kind: 'held'; readonly by: UnitName }
  | ({ readonly kind: 'stopped-with-dependency' } & StoppedWithDependency)
  | { readonly kind: 'stopped' }
  | { readonly kind: 'never' };

/** Two units that began to stop within this time of each other were stopped together. */
export const JOINT_STOP_MS = 2000;

/** When the unit's current run began; 0 when systemd did not report it. */
const currentRunStartMs = (unit: UnitFacts): number => unit.activeEnterMs ?? unit.inactiveExitMs ?? 0;

/** Both units began to stop at nearly the same time. */
export const stoppedAtSameTime = (unit: UnitFacts, required: UnitFacts): boolean =>
  unit.activeExitMs !== undefined &&
  required.activeExitMs !== undefined &&
  Math.abs(unit.activeExitMs - required.activeExitMs) <= JOINT_STOP_MS;

/** The unit went down because of `required`, although that is up again. */
const wasStoppedBy = (unit: UnitFacts, required: UnitFacts): boolean => {
  const downMs = unit.inactiveEnterMs ?? 0;
  // Never up in this boot: systemd dropped its start job if the required unit failed at first.
  if (downMs === 0) return (required.inactiveEnterMs ?? 0) > 0 || (required.restarts ?? 0) > 0;
  return currentRunStartMs(required) > downMs || stoppedAtSameTime(unit, required);
};

/** Explains an idle unit. `requires`: its Requires=; units that the node does not know are ignored. */
export const inactiveReasonOf = (
  unit: UnitFacts,
  requires: readonly UnitName[],
  snapshot: NodeUnits,
): InactiveReason => {
  const required = requires.flatMap((name) => unitIn(snapshot, name) ?? []).filter(isReported);
  const missing = required.find((other) => !isUp(other) && !isStartDone(other) && !awaitsActivation(other));
  if (missing !== undefined) return { kind: 'held', by: missing.unit };
  const [latest] = required
    // A finished step stops nothing, but systemd has dropped the unit's start if the step failed at first.
    .filter((other) => (!isStartDone(other) || !unit.inactiveEnterMs) && wasStoppedBy(unit, other))
    .toSorted((a, b) => currentRunStartMs(b) - currentRunStartMs(a));
  if (latest !== undefined) return { kind: 'stopped-with-dependency', after: latest.unit };
  return (unit.inactiveEnterMs ?? 0) === 0 ? { kind: 'never' } : { kind: 'stopped' };
};

/** Names the first unit in the service's After= that is not up yet. */
const waitingReason = (service: Service, snapshot: NodeUnits): WaitingReason => {
  const unit = service.after.find((name) => {
    const other = unitIn(snapshot, name);
    return other !== undefined && isReported(other) && !isUp(other);
  });
  return { kind: 'waiting', unit };
};

/** A `down` verdict that a failing dependency may explain. No dependency explains a `plainVerdict`. */
const downMaybeByDependency = (reason: Reason): InstanceVerdict => ({
  ...plainVerdict('down', reason),
  mayBeSymptom: true,
});

/** Rounds down to the precision that is displayed, so that equal texts come from equal reasons. */
const wholeSeconds = (ms: number): number => Math.floor(ms / 1000) * 1000;

const startProgressOf = (
  { startMs }: Service,
  elapsedMs: number | undefined,
): { readonly start?: StartProgress } =>
  elapsedMs === undefined ? {} : { start: { elapsedMs: wholeSeconds(elapsedMs), expectedMs: startMs } };

/** The reason for a start that has taken `elapsedMs` so far, which is undefined if it is not known. */
export const startingReason = (service: Service, elapsedMs: number | undefined): ReasonOf<'starting'> => ({
  kind: 'starting',
  ...startProgressOf(service, elapsedMs),
});

/** A start takes too long after twice its expected time, or after `TimeoutStartSec=`. */
export const isLateStart = (service: Service, unit: UnitFacts, elapsedMs: number): boolean =>
  elapsedMs > 2 * service.startMs ||
  elapsedMs > (unit.timeoutStartMs ?? service.timeoutStartMs ?? Number.POSITIVE_INFINITY);

const evaluateStarting = (
  service: Service,
  unit: UnitFacts,
  elapsedMs: number | undefined,
): InstanceVerdict => {
  const reason = startingReason(service, elapsedMs);
  // The start of a program that has never been ready does not begin anew when systemd tries again.
  const isRetry = hasNeverBeenReady(unit) && isInAutomaticAttempt(unit);
  const isLate = isRetry || (elapsedMs !== undefined && isLateStart(service, unit, elapsedMs));
  return { verdict: isLate ? 'late' : 'starting', reason, mayBeSymptom: isLate };
};

/** Time until systemd's next attempt, ms, in whole seconds; undefined when unknown. */
const nextTryMs = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): number | undefined => {
  const waitedMs = elapsedOnNode(snapshot, unit.stateChangeMs, nowMs);
  const remainingMs = waitedMs === undefined ? 0 : (unit.nextRestartMs ?? unit.restartMs ?? 0) - waitedMs;
  return remainingMs > 0 ? Math.ceil(remainingMs / 1000) * 1000 : undefined;
};

/** Why a unit is failing: "exit 3, 5 restarts, next try in 7 s". */
export const failureOf = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): ReasonOf<'failed'> => {
  const isWaiting = isInRestartDelay(unit);
  const common = {
    kind: 'failed',
    end: unitEndOf(unit),
    restarts: unit.restarts ?? 0,
    nextTryMs: isWaiting ? nextTryMs(unit, snapshot, nowMs) : undefined,
  } as const;
  if (hasFailed(unit)) return { ...common, state: 'failed' };
  if (isCrashing(unit) && unit.crashes !== undefined) {
    const { count, firstMs, lastMs, end = { result: '' } } = unit.crashes;
    const withinMs = firstMs === undefined ? undefined : lastMs - firstMs;
    return { ...common, state: 'crashing', end, crashes: { count, withinMs } };
  }
  if (isRetryWaitingForUnits(unit)) return { ...common, state: 'held' };
  return { ...common, state: isWaiting ? 'between-tries' : 'restarting' };
};

/** No job counts as overrunning before this time, because one that runs every minute may take several, ms. */
const MIN_OVERRUN_MS = 300_000;

/** The job still runs although its timer would have started it again by now. */
const isOverrun = (
  { triggers = [], inactiveExitMs }: UnitFacts,
  snapshot: NodeUnits,
  nowMs: number,
): boolean => {
  const periodsMs = triggers.filter(isRunning).flatMap(({ everyMs }) => everyMs ?? []);
  const elapsedMs = elapsedOnNode(snapshot, inactiveExitMs, nowMs) ?? 0;
  return elapsedMs > Math.max(MIN_OVERRUN_MS, Math.min(...periodsMs));
};

const evaluateActivating = (
  service: Service,
  unit: UnitFacts,
  snapshot: NodeUnits,
  nowMs: number,
): InstanceVerdict | undefined => {
  // A timer's job that is running keeps the result of its previous run.
  if (isTriggeredOneshot(unit) && !isInRestartDelay(unit)) {
    // The job may hang, or may really need that long, so it is only degraded.
    if (isOverrun(unit, snapshot, nowMs)) return plainVerdict('degraded', { kind: 'overrun' });
    return (
      unit.failedRun &&
      downMaybeByDependency({ kind: 'failed', state: 'failed', end: unit.failedRun, restarts: 0 })
    );
  }
  const failure = failureOf(unit, snapshot, nowMs);
  if (isInRestartDelay(unit)) return downMaybeByDependency(failure);
  const elapsedMs = elapsedOnNode(snapshot, unit.inactiveExitMs, nowMs);
  return isRetrying(unit)
    ? downMaybeByDependency({ ...failure, ...startProgressOf(service, elapsedMs) })
    : evaluateStarting(service, unit, elapsedMs);
};

/** The reason for a unit that systemd is stopping: it waits for the process until `TimeoutStopSec=`. */
export const stoppingReason = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): ReasonOf<'stopping'> => {
  // A unit that is stopped during its start was not active before.
  const wasActive = (unit.activeExitMs ?? 0) > (unit.inactiveExitMs ?? 0);
  const ms = wasActive ? elapsedOnNode(snapshot, unit.activeExitMs, nowMs) : undefined;
  return { kind: 'stopping', ...(ms === undefined ? {} : { elapsedMs: wholeSeconds(ms) }) };
};

/** Explains a unit that is down without having failed. */
const evaluateIdle = (service: Service, unit: UnitFacts, snapshot: NodeUnits): InstanceVerdict => {
  // The caller has ruled out that the unit awaits activation, so its socket or timer does not work.
  const [trigger] = unit.triggers ?? [];
  if (trigger !== undefined)
    return plainVerdict('down', { kind: 'stopped', how: 'untriggered', by: trigger.unit });
  const skipCause = skippedBy(unit);
  if (skipCause !== undefined) return plainVerdict('down', { kind: 'skipped', by: skipCause });
  // A unit that is disabled at boot is not started by the boot target either.
  if (isDisabled(unit)) return downMaybeByDependency({ kind: 'stopped', how: 'disabled' });
  const hasBooted = isBootOver(snapshot);
  const inactiveReason = hasBooted ? inactiveReasonOf(unit, service.requires, snapshot) : undefined;
  if (inactiveReason?.kind === 'stopped-with-dependency') {
    return {
      ...plainVerdict('down', { kind: 'stopped-with-dependency', of: 'service' }),
      stoppedWith: { after: inactiveReason.after },
    };
  }
  // In a shutdown, systemd forgets the times of the units that it has stopped.
  if (unit.inactiveEnterMs || unit.container?.finishedMs || isUnloaded(unit) || isSystemStopping(snapshot))
    return downMaybeByDependency({ kind: 'stopped', how: 'stopped', end: unitEndOf(unit) });
  const how = hasBooted && wasStartJobDropped(unit) ? 'dropped' : 'not-since-boot';
  return downMaybeByDependency({ kind: 'stopped', how });
};

/**
 * A unit that waits for its socket or timer has no fault. Docker is an exception while it should run containers, because
 * their users never connect to its socket.
 */
const evaluateAwaiting = ({ unit }: UnitFacts, { units }: NodeUnits): InstanceVerdict | undefined =>
  DOCKER_UNITS.includes(unit) && units.some(lacksDocker)
    ? plainVerdict('down', { kind: 'stopped', how: 'stopped' })
    : undefined;

/** A routine stop or start that takes longer is evaluated like any other, ms. */
const ROUTINE_TRANSITION_MS = 10_000;

/** Whether the unit has exited by design, and is on the way to its next run. */
export const isBetweenRuns = (unit: UnitFacts, snapshot: NodeUnits | undefined): boolean =>
  unit.exitsCleanly === true &&
  !isUp(unit) &&
  (awaitsAutoRestart(unit) ||
    (snapshot?.monotonicMs ?? 0) - (unit.stateChangeMs ?? 0) < ROUTINE_TRANSITION_MS);

/** Evaluates an instance by its unit. Returns undefined if systemd sees nothing wrong, so that the checks decide. */
export const evaluateUnit = (
  service: Service,
  unit: UnitFacts,
  snapshot: NodeUnits,
  nowMs: number,
): InstanceVerdict | undefined => {
  if (service.job && isIdle(unit)) return undefined;
  if (unit.isFrozen) return plainVerdict('down', { kind: 'process', fault: 'frozen' });
  if (lacksDocker(unit)) return downMaybeByDependency({ kind: 'stopped', how: 'no-daemon' });
  if (isContainer(unit.unit) && isMissing(unit))
    return plainVerdict('down', { kind: 'stopped', how: 'removed' });
  // A unit that runs does not need its file.
  const fault = isUp(unit) ? undefined : loadFault(unit);
  if (fault !== undefined) return plainVerdict('down', { kind: 'unusable', load: fault.kind });
  if (isCrashing(unit)) return downMaybeByDependency(failureOf(unit, snapshot, nowMs));
  if (isBetweenRuns(unit, snapshot)) return undefined;
  const timer = stalledTimer(unit)?.unit;
  if (timer) return plainVerdict('degraded', { kind: 'stalled', timer });
  switch (phaseOf(unit)) {
    case 'starting':
    case 'between-tries':
      return evaluateActivating(service, unit, snapshot, nowMs);
    case 'failed':
      if (failedOnRequest(unit, snapshot)) return plainVerdict('down', { kind: 'stopped', how: 'stopped' });
      return downMaybeByDependency(failureOf(unit, snapshot, nowMs));
    case 'stopping':
      return downMaybeByDependency(stoppingReason(unit, snapshot, nowMs));
    case 'inactive':
      if (awaitsActivation(unit)) return evaluateAwaiting(unit, snapshot);
      if (isRetryWaitingForUnits(unit))
        return downMaybeByDependency({
          ...failureOf(unit, snapshot, nowMs),
          waits: waitingReason(service, snapshot),
        });
      if (isIdle(unit)) return evaluateIdle(service, unit, snapshot);
      return {
        verdict: 'starting',
        reason: waitingReason(service, snapshot),
        hasTimeToStart: true,
        mayBeSymptom: true,
      };
    default:
      return undefined;
  }
};

/** The reason to report if systemd says that the unit is down although its checks pass; usually undefined. */
export const unitContradictionOf = (unit: UnitFacts): Reason | undefined => {
  const fault = loadFault(unit);
  if (fault !== undefined) return { kind: 'contradicted', unit: fault.kind };
  if (hasFailed(unit)) return { kind: 'contradicted', unit: 'failed' };
  if (unit.exitsCleanly) return undefined;
  if (isInRestartDelay(unit) || isRetrying(unit)) return { kind: 'contradicted', unit: 'restarting' };
  return isIdle(unit) ? { kind: 'contradicted', unit: 'stopped' } : undefined;
};
