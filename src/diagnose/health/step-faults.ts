/**
 * Explains a failing instance (one service on one node) by a first-boot step: the one-shot unit that must run before
 * the service starts, or that joins the running service to its group. Pure.
 *
 * A step with a problem is `failed`, `late` (it still runs, and may hang), `not-started`, or `held`: the unit `by`,
 * which it requires, is down. Only a failure that may have an outside cause (`mayBeSymptom`) is blamed on a step.
 */

import { statusFaultOf } from '../../facts/health-response.ts';
import { nodeTimeAt } from '../../facts/node-clock.ts';
import type { StepState } from '../../model/cluster.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { hasFailedToStart, isIdle, isInRestartLoop, isUp, unitIn } from '../../model/unit-state.ts';
import type { Assessor, InstanceInput, InstanceVerdict } from './evaluation-input.ts';
import { blockingStep, faultyStep, heldStep } from './failed-steps.ts';

/** Keeps the verdict, but gives the missing step as its reason and records that step's unit in `missingStep`. */
const withUnmetStep = (
  { service, nodeContext }: InstanceInput,
  checks: InstanceVerdict,
  step: StepState,
): InstanceVerdict => {
  const blockingStepState = nodeContext.steps.find((other) => other.unit === step.by);
  const because: Reason =
    step.state === 'held'
      ? { kind: 'waiting', ...(step.by === undefined ? {} : { unit: blockingStepState?.name ?? step.by }) }
      : step.reason;
  const missingWork = service.quorum !== undefined && step.service === service.name ? 'join' : 'setup';
  return {
    ...checks,
    reason: { kind: 'unmet-step', missingStep: missingWork, step: { name: step.name, because } },
    missingStep: step.unit,
  };
};

/**
 * The unit has not worked in this boot. One that somebody stopped later is not explained by an old failure of a step.
 */
const hasNeverWorked = (unit: UnitFacts): boolean =>
  (isIdle(unit) && unit.activeEnterMs === undefined) || hasFailedToStart(unit);

/**
 * Whether a failed or late step explains why all checks are refused. A step may close the ports of its service, as
 * RabbitMQ's does for a join, and leave them closed when it fails. Only a unit that has reported its readiness is known
 * to have opened them before.
 */
const mayHaveClosedPorts = (input: InstanceInput, step: StepState, { type }: UnitFacts): boolean => {
  if ((step.state !== 'failed' && step.state !== 'late') || !type?.startsWith('notify')) return false;
  const endedMs = step.state === 'late' ? undefined : unitIn(input.snapshot, step.unit)?.inactiveEnterMs;
  return input.checkIds.every((id) => {
    const { last, lastOk } = input.checks.get(id) ?? {};
    const hasPassedSince = lastOk && (nodeTimeAt(input.clock, lastOk.atMs) ?? 0) > (endedMs ?? Infinity);
    return last?.ok === false && last.failure.kind === 'refused' && !hasPassedSince;
  });
};

/**
 * Explains the failing checks of a running unit by a step of its service. A step with a problem becomes the reason, and
 * one that runs or has just finished makes the instance `starting`.
 */
const withUnfinishedStep = (
  input: InstanceInput,
  checks: InstanceVerdict,
  unit: UnitFacts,
): InstanceVerdict | undefined => {
  const { steps, joining: servicesBeingSetUp } = input.nodeContext;
  const { name } = input.service;
  const step = faultyStep(steps, name) ?? heldStep(steps, name);
  if (step !== undefined) {
    // A step that hangs may wait for the end of a fault that the program itself names.
    if (step.state === 'late' && statusFaultOf(checks.reason)?.remedy !== undefined) return undefined;
    // A service that is not set up still answers, though wrongly. Silence needs more evidence against the step.
    const mayExplain = checks.verdict === 'degraded' || mayHaveClosedPorts(input, step, unit);
    return mayExplain ? withUnmetStep(input, checks, step) : undefined;
  }
  if (!servicesBeingSetUp.includes(name) || isInRestartLoop(unit)) return undefined;
  return {
    ...checks,
    verdict: 'starting',
    reason: { kind: 'starting', because: checks.reason },
    hasTimeToStart: true,
  };
};

/**
 * Blames a failing instance on a step that is not done. While a step of the service runs, and for a moment afterwards,
 * the instance counts as starting.
 */
export const assessBootStep: Assessor = (input, unit, checks) => {
  const isFailing = checks.verdict === 'degraded' || checks.verdict === 'down';
  if (!isFailing || !checks.mayBeSymptom || unit === undefined) return undefined;
  if (isUp(unit) && !hasFailedToStart(unit)) return withUnfinishedStep(input, checks, unit);
  const step = hasNeverWorked(unit) ? blockingStep(input.nodeContext.steps, input.service) : undefined;
  return step === undefined ? undefined : withUnmetStep(input, checks, step);
};
