/**
 * Keeps the boot of a cluster from raising an alarm. Its nodes boot side by side, so a running service fails its checks
 * until those that it calls have started, as a load balancer does without its backends. Such an instance is waiting.
 * No dependency has to be known for this, because none can be observed before the first connection. Pure.
 */

import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { ServiceName } from '../../model/topology.ts';
import {
  BOOT_MAX_MS,
  elapsedOnNode,
  freshPoll,
  hasJob,
  isLooping,
  isRecurring,
  isUp,
  phaseOf,
  unitIn,
} from '../../model/unit.ts';
import { reasonCell } from '../reasons/text.ts';
import { REJOIN_MS, showsOwnFault } from './blocked.ts';
import type { JudgeInput, NodeContext } from './judge-input.ts';
import type { JudgedInstance } from './judge-instance.ts';

const isStartingFirstTime = (unit: UnitFacts): boolean => hasJob(unit) && unit.activeEnterMs === undefined;

/**
 * The console has seen the unit come up for the first time, so recently that its clients may not have noticed. A unit
 * that came up before the console started does not count, because a failing instance may have worked since then.
 */
const hasJustComeUp = (unit: UnitFacts, snapshot: NodeUnits, { facts, nowMs }: JudgeInput): boolean => {
  const agoMs = elapsedOnNode(snapshot, unit.activeEnterMs, nowMs) ?? Infinity;
  return agoMs < Math.min(REJOIN_MS, nowMs - facts.startedAtMs) && !unit.activeExitMs;
};

/** Returns the units of all nodes that start for the first time, have just done so, or are kept from it by a step. */
const bootingUnits = (input: JudgeInput, instances: readonly JudgedInstance[]): readonly UnitFacts[] => [
  ...instances.flatMap(({ unmet, unit }) => (unmet !== undefined && unit && !isUp(unit) ? unit : [])),
  ...[...input.facts.units.values()].flatMap((snapshot) =>
    (freshPoll(snapshot, input.nowMs)?.units ?? []).filter(
      (unit) => !isRecurring(unit) && (isStartingFirstTime(unit) || hasJustComeUp(unit, snapshot, input)),
    ),
  ),
];

/** The unit has recently started for the first time since its node booted, and only its checks fail. */
const failsOnlyChecks = (instance: JudgedInstance): boolean => {
  const { verdict, unit, upMs = Infinity, unmet, checks } = instance;
  return (
    (verdict === 'degraded' || verdict === 'down') &&
    unit !== undefined &&
    isUp(unit) &&
    !unit.activeExitMs &&
    !isLooping(unit) &&
    upMs < BOOT_MAX_MS &&
    unmet === undefined &&
    !showsOwnFault(instance) &&
    checks.every(({ reason }) => reason?.kind !== 'certificate')
  );
};

/** A load balancer takes its servers for healthy until it has checked them, so a pass this early proves nothing, ms. */
const FIRST_CHECKS_MS = 5000;

/** One of the failing checks has passed in the present run of the unit. */
const hasWorked = ({ checks, upMs = 0 }: JudgedInstance, { facts, nowMs }: JudgeInput): boolean =>
  checks.some(({ id, verdict, front }) => {
    const passedAtMs = facts.checks.get(id)?.lastOk?.atMs ?? Number.NEGATIVE_INFINITY;
    return verdict !== 'ok' && passedAtMs > nowMs - upMs + (front ? FIRST_CHECKS_MS : 0);
  });

/**
 * The unit was stopped cleanly after a step on its node had begun its first run, and the step still runs. A step that
 * copies the data of a primary, for example, stops the replica until it is done.
 */
const isStoppedDuringStep = (
  { node, verdict, unit }: JudgedInstance,
  { topology, facts, nowMs }: JudgeInput,
): boolean => {
  if (verdict !== 'down' || unit === undefined || !['inactive', 'stopping'].includes(phaseOf(unit)))
    return false;
  const snapshot = freshPoll(facts.units.get(node), nowMs);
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

const asWaiting = (instance: JudgedInstance): JudgedInstance => {
  const reason = { kind: 'awaits-boot', because: instance.reason } as const;
  return {
    ...instance,
    verdict: 'starting',
    reason,
    word: reasonCell(reason),
    hasTimeToStart: true,
    overdue: false,
  };
};

/**
 * Gives the verdict `starting` to the instances that have never passed their checks, as long as other units boot.
 * An instance that has worked waits only while a step adds a member to its group, which may cost the quorum briefly,
 * or while a step may have stopped it.
 */
export const withBootGrace = (
  input: JudgeInput,
  contexts: readonly NodeContext[],
  instances: readonly JudgedInstance[],
): readonly JudgedInstance[] => {
  const joining = new Set<ServiceName>(contexts.flatMap((context) => context.joining));
  const mayWait = (instance: JudgedInstance): boolean =>
    isStoppedDuringStep(instance, input) ||
    (failsOnlyChecks(instance) && (!hasWorked(instance, input) || joining.has(instance.service)));
  if (input.isHypothetical || !instances.some(mayWait)) return instances;
  const booting = bootingUnits(input, instances);
  return instances.map((instance) =>
    mayWait(instance) && booting.some((unit) => unit !== instance.unit) ? asWaiting(instance) : instance,
  );
};
