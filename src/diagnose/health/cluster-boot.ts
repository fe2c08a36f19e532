/**
 * Keeps the boot of a cluster from raising an alarm. Its nodes boot side by side, so a running service fails its checks
 * until those that it calls have started, as a load balancer does without its backends. Such an instance is waiting. No
 * dependency has to be known for this, because none can be observed before the first connection. A step is a one-shot
 * unit that sets a service up, and an instance's `missingStep` names the step that it lacks. Pure.
 */

import { shownCondition } from '../../model/health-conditions.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { ServiceName } from '../../model/topology.ts';
import {
  BOOT_MAX_MS,
  elapsedOnNode,
  hasJob,
  isInRestartLoop,
  isTriggeredOneshot,
  isUp,
  phaseOf,
  snapshotIfFresh,
  unitIn,
} from '../../model/unit-state.ts';
import { REJOIN_MS, showsDirectFault } from './blocked.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput, NodeContext } from './evaluation-input.ts';
import { withCondition } from './with-condition.ts';

const isStartingFirstTime = (unit: UnitFacts): boolean => hasJob(unit) && unit.activeEnterMs === undefined;

/**
 * The console has seen the unit come up for the first time, so recently that its clients may not have noticed. A unit
 * that came up before the console started does not count, because a failing instance may have worked since then.
 */
const hasJustComeUp = (unit: UnitFacts, snapshot: NodeUnits, { facts, nowMs }: EvaluationInput): boolean => {
  const agoMs = elapsedOnNode(snapshot, unit.activeEnterMs, nowMs) ?? Infinity;
  return agoMs < Math.min(REJOIN_MS, nowMs - facts.startedAtMs) && !unit.activeExitMs;
};

/** Returns the units of all nodes that start for the first time, have just done so, or are kept from it by a step. */
const bootingUnits = (
  input: EvaluationInput,
  instances: readonly EvaluatedInstance[],
): readonly UnitFacts[] => [
  ...instances.flatMap(({ missingStep, unit }) =>
    missingStep !== undefined && unit && !isUp(unit) ? unit : [],
  ),
  ...[...input.facts.units.values()].flatMap((snapshot) =>
    (snapshotIfFresh(snapshot, input.nowMs)?.units ?? []).filter(
      (unit) =>
        !isTriggeredOneshot(unit) && (isStartingFirstTime(unit) || hasJustComeUp(unit, snapshot, input)),
    ),
  ),
];

/** The unit has recently started for the first time since its node booted, and only its checks fail. */
const failsOnlyChecks = (instance: EvaluatedInstance): boolean => {
  const { verdict, unit, upMs = Infinity, missingStep, checks } = instance;
  return (
    (verdict === 'degraded' || verdict === 'down') &&
    unit !== undefined &&
    isUp(unit) &&
    !unit.activeExitMs &&
    !isInRestartLoop(unit) &&
    upMs < BOOT_MAX_MS &&
    missingStep === undefined &&
    !showsDirectFault(instance) &&
    checks.every(({ reason }) => reason?.kind !== 'certificate')
  );
};

/** A load balancer takes its servers for healthy until it has checked them, so a pass this early proves nothing, ms. */
const FIRST_CHECKS_MS = 5000;

/** One of the failing checks has passed in the present run of the unit. */
const hasWorked = ({ checks, upMs = 0 }: EvaluatedInstance, { facts, nowMs }: EvaluationInput): boolean =>
  checks.some(({ id, verdict, clientFailure }) => {
    const passedAtMs = facts.checks.get(id)?.lastOk?.atMs ?? Number.NEGATIVE_INFINITY;
    return verdict !== 'ok' && passedAtMs > nowMs - upMs + (clientFailure ? FIRST_CHECKS_MS : 0);
  });

/**
 * The unit was stopped cleanly after a step on its node had begun its first run, and the step still runs. A step that
 * copies the data of a primary, for example, stops the replica until it is done.
 */
const isStoppedDuringStep = (
  { node, verdict, unit }: EvaluatedInstance,
  { topology, facts, nowMs }: EvaluationInput,
): boolean => {
  if (verdict !== 'down' || unit === undefined || !['inactive', 'stopping'].includes(phaseOf(unit)))
    return false;
  const snapshot = snapshotIfFresh(facts.units.get(node), nowMs);
  const stoppedMs = Math.max(unit.activeExitMs ?? 0, unit.inactiveEnterMs ?? 0);
  return topology.firstBoot.steps.some((step) => {
    const stepUnit = unitIn(snapshot, step.unit);
    if (
      snapshot === undefined ||
      stepUnit === undefined ||
      phaseOf(stepUnit) !== 'starting' ||
      stepUnit.inactiveEnterMs
    )
      return false;
    const runningMs = elapsedOnNode(snapshot, stepUnit.inactiveExitMs, nowMs) ?? Infinity;
    return runningMs < BOOT_MAX_MS && stoppedMs >= (stepUnit.inactiveExitMs ?? Infinity);
  });
};

const asWaiting = (instance: EvaluatedInstance): EvaluatedInstance =>
  withCondition({ ...instance, overdue: false }, 'boot', {
    ...shownCondition(instance),
    verdict: 'starting',
    reason: { kind: 'awaits-boot', because: instance.reason },
    hasTimeToStart: true,
  });

/**
 * Gives the verdict `starting` to the instances that have never passed their checks, as long as other units boot.
 * An instance that has worked waits only while a step adds a member to its group, which may cost the quorum briefly,
 * or while a step may have stopped it.
 */
export const withBootGrace = (
  input: EvaluationInput,
  contexts: readonly NodeContext[],
  instances: readonly EvaluatedInstance[],
): readonly EvaluatedInstance[] => {
  const joining = new Set<ServiceName>(contexts.flatMap((context) => context.joining));
  const mayWait = (instance: EvaluatedInstance): boolean =>
    isStoppedDuringStep(instance, input) ||
    (failsOnlyChecks(instance) && (!hasWorked(instance, input) || joining.has(instance.service)));
  if (input.isHypothetical || !instances.some(mayWait)) return instances;
  const booting = bootingUnits(input, instances);
  return instances.map((instance) =>
    mayWait(instance) && booting.some((unit) => unit !== instance.unit) ? asWaiting(instance) : instance,
  );
};
