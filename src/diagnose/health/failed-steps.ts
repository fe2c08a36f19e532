/**
 * Finds a node's failed systemd units, and its first-boot steps that have a problem. A step is a one-shot unit that
 * sets a service up or joins it to its group. A step may have `failed`, be `late`, be `held` by a required unit that is
 * down, or be `not-started`: its requirements are up again, but nothing starts it. Pure.
 */

import type { StepState } from '../../model/cluster.ts';
import { MAX_FAILED_UNITS } from '../../model/collector-results.ts';
import type { HostFacts } from '../../model/host.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { NodeMemory } from '../../model/memory-schema.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { Service, ServiceName, Step, Topology, UnitName } from '../../model/topology.ts';
import { checkedContainer, type Program } from '../../model/unit-internals.ts';
import {
  BOOT_MAX_MS,
  elapsedOnNode,
  hasFailed,
  isBootOver,
  isDisabled,
  isFailing,
  isIdle,
  isRemoved,
  isStartDone,
  isSystemDegraded,
  isUp,
  phaseOf,
  skippedBy,
  unitEndOf,
  unitIn,
  wasStartJobDropped,
} from '../../model/unit-state.ts';
import type { FailedUnits } from './evaluation-input.ts';
import { inactiveReasonOf } from './unit-verdict.ts';

type StepProblem = Pick<StepState, 'state' | 'reason' | 'by'>;

/** A step may wait this long for its peers, even if it is usually quick, ms. */
const STEP_MIN_MS = 60_000;

/** Returns how long a step may run before it counts as late, ms. */
export const stepLimitMs = ({ startMs = 0 }: Step): number => Math.max(STEP_MIN_MS, 2 * startMs);

/** The problem of an inactive step that a required unit holds or has left behind; else undefined. */
const evaluateIdleStep = (step: Step, unit: UnitFacts, snapshot: NodeUnits): StepProblem | undefined => {
  const inactiveReason = inactiveReasonOf(unit, step.requires, snapshot);
  if (inactiveReason.kind === 'held')
    return { state: 'held', reason: { kind: 'stopped', how: 'stopped' }, by: inactiveReason.by };
  if (inactiveReason.kind === 'stopped') return undefined;
  const hasBooted = isBootOver(snapshot);
  // A boot may start a step later, but not after a requirement has failed. The boot may then wait for the step in vain.
  const isBack = (required: UnitFacts | undefined): boolean =>
    isUp(required) && (hasBooted || (required?.inactiveEnterMs ?? 0) > 0);
  // systemd has dropped the step together with a unit that it requires, which somebody has started since.
  const droppedWith = wasStartJobDropped(unit)
    ? step.requires.find((name) => isBack(unitIn(snapshot, name)))
    : undefined;
  const requiredUnit =
    hasBooted && inactiveReason.kind === 'stopped-with-dependency' ? inactiveReason.after : droppedWith;
  return requiredUnit === undefined
    ? undefined
    : { state: 'not-started', reason: { kind: 'stopped-with-dependency', of: 'step' }, by: requiredUnit };
};

const evaluateStep = (
  step: Step,
  unit: UnitFacts,
  snapshot: NodeUnits,
  nowMs: number,
): StepProblem | undefined => {
  // Steps are removed from a node that no longer needs them.
  if (isRemoved(unit)) return undefined;
  const fault = loadFault(unit);
  if (fault !== undefined) return { state: 'failed', reason: { kind: 'unusable', load: fault.kind } };
  // A step that systemd tries again has failed, until a try succeeds.
  if (isFailing(unit) || (unit.restarts && phaseOf(unit) === 'starting')) {
    const tries = (unit.restarts ?? 0) + 1;
    return {
      state: 'failed',
      reason: { kind: 'step-failed', final: hasFailed(unit), end: unitEndOf(unit), tries },
    };
  }
  if (skippedBy(unit) === 'assertion') {
    return {
      state: 'failed',
      reason: { kind: 'step-failed', final: true, end: { result: 'assert' }, tries: 1 },
    };
  }
  const runningMs =
    phaseOf(unit) === 'starting' ? (elapsedOnNode(snapshot, unit.inactiveExitMs, nowMs) ?? 0) : 0;
  // A unit that prepares no service, and runs for longer than any boot, is probably meant to keep running.
  if (runningMs > stepLimitMs(step) && (step.service !== undefined || runningMs < BOOT_MAX_MS))
    return { state: 'late', reason: { kind: 'step-late', limitMs: stepLimitMs(step) } };
  return !isIdle(unit) || isDisabled(unit) || isStartDone(unit)
    ? undefined
    : evaluateIdleStep(step, unit, snapshot);
};

/** The node's steps that have a problem, in topology order. A lasting problem keeps its `sinceMs`. */
export const problemStepsOf = (
  topology: Topology,
  snapshot: NodeUnits | undefined,
  previousSteps: NodeMemory['steps'],
  nowMs: number,
): readonly StepState[] =>
  topology.firstBoot.steps.flatMap((step): StepState | [] => {
    const { name, unit, service } = step;
    const facts = unitIn(snapshot, unit);
    const problem = snapshot && facts && evaluateStep(step, facts, snapshot, nowMs);
    if (problem === undefined) return [];
    const previousStep = previousSteps.find((other) => other.unit === unit && other.state === problem.state);
    return { name, unit, service, ...problem, sinceMs: previousStep?.sinceMs ?? nowMs };
  });

/** How long a member may take to notice that its step has succeeded, ms. */
const NOTICE_MS = 10_000;

/** The services whose first-boot step runs on this node, or has succeeded a moment ago. */
export const joiningServices = (
  topology: Topology,
  snapshot: NodeUnits | undefined,
  nowMs: number,
): readonly ServiceName[] =>
  topology.firstBoot.steps.flatMap((step) => {
    const { service } = step;
    const unit = unitIn(snapshot, step.unit);
    if (service === undefined || snapshot === undefined || unit === undefined) return [];
    const isRunning = phaseOf(unit) === 'starting';
    if (!isRunning && !isUp(unit) && !isStartDone(unit)) return [];
    const changedMs = isRunning ? unit.inactiveExitMs : (unit.activeEnterMs ?? unit.inactiveEnterMs);
    const agoMs = elapsedOnNode(snapshot, changedMs, nowMs) ?? Infinity;
    return agoMs <= (isRunning ? stepLimitMs(step) : NOTICE_MS) ? [service] : [];
  });

/** The step has a problem of its own; it is not merely held by another unit. */
export const isStepCause = ({ state }: StepState): boolean => state !== 'held';

/** The first step of a service that has a problem of its own. */
export const faultyStep = (steps: readonly StepState[], service: string): StepState | undefined =>
  steps.find((step) => step.service === service && isStepCause(step));

/** The first step that must finish before the service can start, and has failed or is held. */
export const blockingStep = (
  steps: readonly StepState[],
  { after, requires }: Service,
): StepState | undefined =>
  steps.find(
    ({ unit, state }) => (state === 'failed' || state === 'held') && [...requires, ...after].includes(unit),
  );

/** The first step of a service that is held by another step. A step that a stopped service holds has run before. */
export const heldStep = (steps: readonly StepState[], service: string): StepState | undefined =>
  steps.find(
    (step) =>
      step.service === service && step.state === 'held' && steps.some((other) => other.unit === step.by),
  );

const NONE_FAILED: FailedUnits = { watched: [], unwatched: [] };

/**
 * Lists a node's failed units, except for the `ignored` ones. The snapshot has only the units that the topology names,
 * and decides for these because it is newer. The others come from the host's own list of failed units.
 */
export const findFailedUnits = (
  snapshot: NodeUnits | undefined,
  host: HostFacts | undefined,
  ignored: readonly UnitName[] = [],
  programs: readonly Program[] = [],
): FailedUnits => {
  if (snapshot === undefined) return NONE_FAILED;
  const ignoredUnits = unitSet(ignored);
  // The unit of a container's health check also fails while the container starts, so the container's state decides.
  const containers = new Set(programs.flatMap(({ container }) => container ?? []));
  const isReported = (unit: UnitName): boolean =>
    !ignoredUnits.has(unit) && !containers.has(checkedContainer(unit) ?? '');
  const failed = snapshot.units.filter(hasFailed).map(({ unit }) => unit);
  const watched = failed.filter(isReported);
  const listedByHost = host?.failedUnits ?? [];
  const isUnwatched = (name: UnitName): boolean => unitIn(snapshot, name) === undefined;
  const unwatched = listedByHost.filter(isUnwatched).filter(isReported);
  const isListIncomplete =
    (isSystemDegraded(snapshot) && failed.length + listedByHost.length === 0) ||
    (listedByHost.length >= MAX_FAILED_UNITS && unwatched.length === 0);
  return { watched, unwatched: isListIncomplete ? undefined : unwatched };
};
