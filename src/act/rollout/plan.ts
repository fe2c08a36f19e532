/**
 * Plans one verb over one or several targets before the operator is asked: the order and the batches, the effect on
 * quorums and users, and the reasons why it may not run. Pure.
 */

import type { Action, ActionTarget, Plan } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { isAdHoc, isPatch } from '../../model/actions/custom-command.ts';
import { isReadingLine } from '../../model/actions/reading-commands.ts';
import { hasEnded, rolloutOfOne } from '../../model/actions/rollouts.ts';
import { canRoll, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt, isStandby } from '../../model/lookup.ts';
import type { PlannedStep, Rollout, RolloutPlan, RolloutRequest } from '../../model/rollout.ts';
import { plural } from '../../model/text/phrases.ts';
import { staysDown } from '../../model/unit-state.ts';
import { CANARY_CHOICES_MS, countCanaries } from '../plan/canary.ts';
import { projectAfterStarts } from '../plan/hazards.ts';
import { type PlanInput, planAction } from '../plan/plan.ts';
import { roleLabel, rolloutName } from '../plan/rollout-text.ts';
import { highestRisk, withRestoredVotes, withSharedRisk, worstQuorumForecasts } from './forecast.ts';
import { inRolloutOrder, orderSummary, roleOf } from './order.ts';

/** The state of the cluster and the settings that every plan is based on. */
export type Planning = Omit<PlanInput, 'verb' | 'target'> & {
  /** Unfinished rollouts; none by default. */
  readonly rollouts?: readonly Rollout[];
};

export type RolloutInput = RolloutRequest & Planning;

/** An operator cannot review more targets than this before confirming. */
export const TARGETS_MAX = 100;
/** Between two batches, a rollout waits at least this long, or `GATE_FACTOR` times its slowest step, for health. */
const MIN_GATE_MS = 120_000;
const GATE_FACTOR = 3;

/** Returns how long steps that begin together take, ms. The steps of one node run one after the other. */
const durationMs = (batch: readonly PlannedStep[]): number =>
  Math.max(
    ...[...Map.groupBy(batch, ({ plan }) => plan.target.node).values()].map((steps) =>
      steps.reduce((sum, { plan }) => sum + (plan.estimatedMs ?? plan.expectedMs), 0),
    ),
  );

/** Returns the fields of a rollout's plan that follow from its steps. Each of the `batches` begins together. */
export const totalsOf = (batches: readonly (readonly PlannedStep[])[]) => {
  const steps = batches.flat();
  const plans = steps.map(({ plan }) => plan);
  return {
    steps,
    users: [...new Set(plans.flatMap(({ users }) => users))],
    gateMs: Math.max(MIN_GATE_MS, ...plans.map(({ expectedMs }) => GATE_FACTOR * expectedMs)),
    expectedMs: batches.reduce((sum, batch) => sum + durationMs(batch), 0),
    ...highestRisk(plans),
  };
};

/** Presents a planned step as a running action, so that a parallel step can be planned with its units down. */
const asRunning = (plan: Plan): Action => ({
  id: `planned ${targetName(plan.target)}`,
  plan,
  phase: 'running',
  startedAtMs: 0,
  message: '',
});

/** Returns the plan on the same node that restarts all units of `plan` as dependants, to avoid a second restart. */
const planIncluding = (plan: Plan, plans: readonly Plan[]): Plan | undefined =>
  plans.find(
    ({ target, propagatesTo, refusals }) =>
      target.node === plan.target.node &&
      refusals.length === 0 &&
      plan.units.length > 0 &&
      plan.units.every((unit) => propagatesTo.includes(unit)),
  );

const uniqueTargets = (targets: readonly ActionTarget[]): readonly ActionTarget[] => [
  ...new Map(targets.map((target) => [targetName(target), target])).values(),
];

/**
 * Returns a refusal if an unfinished rollout has a target on one of the same nodes. A rollout of timer jobs may take
 * hours, so it reserves only its own targets.
 */
export const conflictingRollout = (
  targets: readonly ActionTarget[],
  rollouts: readonly Rollout[],
): readonly string[] => {
  const nodes = new Set(targets.map(({ node }) => node));
  const names = new Set(targets.map(targetName));
  const overlaps = ({ plan }: Rollout): boolean =>
    plan.steps.every((step) => step.plan.isJob)
      ? plan.targets.some((target) => names.has(targetName(target)))
      : plan.targets.some(({ node }) => nodes.has(node));
  const conflict = rollouts.find((rollout) => !hasEnded(rollout) && overlaps(rollout));
  return conflict === undefined ? [] : [`${rolloutName(conflict.plan)} is still running`];
};

/** Whether the target does no work, and systemd's next attempt would fail like the last ones. */
const isTargetDown = (cluster: Cluster, target: ActionTarget): boolean => {
  const unit = target.kind === 'instance' ? instanceAt(cluster, target)?.unit : undefined;
  return unit !== undefined && staysDown(unit);
};

/** Whether the target's group has its quorum as soon as this member is back, whatever the others do. */
const restoresQuorumAlone = ({ services }: Cluster, target: ActionTarget): boolean => {
  const quorum = target.kind === 'instance' ? services.get(target.service)?.quorum : undefined;
  return quorum === undefined || quorum.votes + 1 >= quorum.needed;
};

/** Plans one target, assuming that the `parallelPlans` are running and that those in `doneBefore` have succeeded. */
const planStep = (
  input: RolloutInput,
  target: ActionTarget,
  parallelPlans: readonly Plan[],
  doneBefore: readonly Plan[] = [],
): Plan => {
  const { verb, cluster, running = [] } = input;
  const isElsewhere = (plan: Plan): boolean => plan.target.node !== target.node;
  const parallelActions = parallelPlans.filter(isElsewhere).map(asRunning);
  // Targets on one node run in sequence, so only units that stay down are still missing when the next one runs.
  const stoppedBefore = verbs[verb].leavesDown ? parallelPlans.filter((plan) => !isElsewhere(plan)) : [];
  return planAction({
    ...input,
    cluster: doneBefore.reduce(projectAfterStarts, cluster),
    doneBefore,
    target,
    running: [...running, ...parallelActions],
    stoppedBefore,
  });
};

/** Returns the targets that get no step of their own, each with the reason. */
const skippedTargets = (
  { verb, cluster }: RolloutInput,
  plans: readonly Plan[],
  gated: boolean,
): RolloutPlan['leftOut'] => {
  const isOnStandby = ({ target }: Plan): boolean =>
    target.kind === 'instance' && isStandby(instanceAt(cluster, target));
  return plans.flatMap((plan) => {
    const { target } = plan;
    const coveringPlan = planIncluding(plan, plans);
    if (coveringPlan !== undefined)
      return [{ target, why: `already included with ${unitLabel(coveringPlan.unit)}` }];
    if (canRoll(verb) && isOnStandby(plan) && !plans.every(isOnStandby))
      return [{ target, why: 'on standby: it runs on another node' }];
    // Without gates the targets do not depend on each other, so a refused one is left out and the rest still runs.
    const isRefused =
      !gated && plan.refusals.length > 0 && plans.some(({ refusals }) => refusals.length === 0);
    return isRefused ? [{ target, why: plan.refusals[0] ?? '' }] : [];
  });
};

/** Divides independently made plans into batches, and plans each one again if other steps affect it. */
const planBatches = (
  input: RolloutInput,
  plans: readonly Plan[],
  batchSize: number,
): readonly (readonly PlannedStep[])[] => {
  const { cluster } = input;
  const batches: (readonly PlannedStep[])[] = [];
  for (let offset = 0; offset < plans.length; offset += batchSize) {
    const earlierSteps = batches.flat();
    const doneBefore = earlierSteps.map((step) => step.plan);
    const batch: PlannedStep[] = [];
    for (const plan of plans.slice(offset, offset + batchSize)) {
      const parallelPlans = batch.map((step) => step.plan);
      // Earlier steps matter only if they remove a risk or restore a quorum.
      const isIndependent =
        parallelPlans.length === 0 && plan.risk === undefined && !plan.quorum.some(({ breaks }) => breaks);
      const adjustedPlan = isIndependent ? plan : planStep(input, plan.target, parallelPlans, doneBefore);
      batch.push({
        plan: withRestoredVotes(cluster.topology, adjustedPlan, earlierSteps),
        role: roleOf(cluster, plan),
      });
    }
    batches.push(withSharedRisk(batch));
  }
  return batches;
};

/** Returns the canary's time and the duration that includes it; nothing if the rollout needs no canary. */
const canaryFields = (
  { cluster, canaryMs = CANARY_CHOICES_MS[0] }: RolloutInput,
  batches: readonly (readonly PlannedStep[])[],
  expectedMs: number,
): Partial<Pick<RolloutPlan, 'canaryMs' | 'expectedMs'>> => {
  const count = countCanaries(
    cluster,
    batches.map((batch) => batch.map(({ plan }) => plan)),
  );
  // 0 stands for an unknown duration.
  return count === 0 ? {} : { canaryMs, expectedMs: expectedMs && expectedMs + count * canaryMs };
};

/**
 * Plans several targets. If `gated`, each batch waits until the previous one is healthy; otherwise all start at once.
 */
const planSteps = (input: RolloutInput, { gated }: Pick<RolloutPlan, 'gated'>): RolloutPlan => {
  const { verb, name, cluster, rollouts = [] } = input;
  const { interrupts = false } = verbs[verb];
  const batch = Math.max(1, Math.floor(input.batch));
  const targets = uniqueTargets(input.targets);
  const request: RolloutRequest = {
    verb,
    targets,
    name,
    batch,
    ...(input.customCommand && { customCommand: input.customCommand }),
    ...(input.finished && {
      finished: input.finished.map((step) => ({ ...step, plan: planStep(input, step.target, []) })),
    }),
  };
  if (targets.length === 0 || targets.length > TARGETS_MAX) {
    const refusal =
      targets.length === 0 ? 'no targets' : `${targets.length} targets are too many: ${TARGETS_MAX} at most`;
    return { ...request, ...totalsOf([]), leftOut: [], quorum: [], why: '', gated, refusals: [refusal] };
  }

  const unorderedPlans = targets.map((target) => planStep(input, target, []));
  // An ad hoc command runs everywhere at once, so its nodes keep the order of the inventory.
  const independentPlans = isAdHoc(input.customCommand)
    ? unorderedPlans
    : inRolloutOrder(cluster, unorderedPlans, (plan) => plan, input.shownOrder);
  const leftOut = skippedTargets(input, independentPlans, gated);
  // `leftOut` holds the target objects of these same plans, so they can be compared by reference.
  const includedPlans = independentPlans.filter(
    (plan) => !leftOut.some(({ target }) => target === plan.target),
  );
  const batchSize = gated ? batch : Math.max(1, includedPlans.length);
  const batches = planBatches(input, includedPlans, batchSize);
  const totals = totalsOf(batches);
  const plans = totals.steps.map((step) => step.plan);
  const leadingStep = totals.steps.find(({ role }) => role === 'leader');
  return {
    ...request,
    ...totals,
    ...canaryFields(input, batches, totals.expectedMs),
    gated,
    leftOut,
    why: interrupts
      ? orderSummary(
          totals.steps.map(({ role }) => role),
          leadingStep && roleLabel(cluster.topology, leadingStep),
        )
      : '',
    quorum: worstQuorumForecasts(plans, includedPlans, interrupts),
    // Without gates, the last step was planned with all the others down, so its forecast covers them.
    users: gated ? totals.users : (plans.at(-1)?.users ?? []),
    refusals: [
      // Several targets are often refused for the same reason.
      ...new Set(plans.flatMap(({ refusals }) => refusals.slice(0, 1))),
      ...conflictingRollout(targets, rollouts),
    ],
  };
};

const needsTypedConfirmation = (plan: RolloutPlan): boolean => plan.confirmationText !== undefined;

/** Asks for a name before a patch whose command may change anything. One node's name never confirms a typed command on many. */
const withTypedCommandRisk = (plan: RolloutPlan): RolloutPlan => {
  const { customCommand, steps } = plan;
  const line = customCommand?.adHocLine;
  if (line === undefined || steps[0] === undefined) return plan;
  const isUnproved = isPatch(customCommand) && !isReadingLine(line);
  const risk = plan.risk ?? (isUnproved ? { kind: 'unproved' } : undefined);
  const confirmationText = steps.length > 1 ? plural(steps.length, 'node') : steps[0].plan.target.node;
  return risk === undefined ? plan : { ...plan, risk, confirmationText };
};

/**
 * Plans the steps, one for each target, in the order in which they would run now. This function also decides whether
 * the rollout is gated, which means that each batch waits until the cluster is healthy after the previous one.
 */
export const planRollout = (input: RolloutInput): RolloutPlan => {
  const [target, ...otherTargets] = uniqueTargets(input.targets);
  if (target !== undefined && otherTargets.length === 0 && input.finished === undefined)
    return withTypedCommandRisk(rolloutOfOne(planAction({ ...input, target })));
  const isGatedVerb = canRoll(input.verb) && !isAdHoc(input.customCommand);
  const mayStart = isGatedVerb || verbs[input.verb].needsHealth;
  const startsOnlyDownTargets =
    mayStart && !input.customCommand && input.targets.every((target) => isTargetDown(input.cluster, target));
  if (!startsOnlyDownTargets) return withTypedCommandRisk(planSteps(input, { gated: isGatedVerb }));

  // Targets that are all down have nothing to lose, and may have to start together: etcd is ready only once it has its
  // quorum. They take turns only if that avoids a risk, such as a replica that starts before its primary.
  const parallelPlan = planSteps(input, { gated: false });
  if (!needsTypedConfirmation(parallelPlan)) return parallelPlan;
  const canTakeTurns = input.targets.every((target) => restoresQuorumAlone(input.cluster, target));
  if (!canTakeTurns) return parallelPlan;
  const sequentialPlan = planSteps(input, { gated: true });
  return needsTypedConfirmation(sequentialPlan) ? parallelPlan : sequentialPlan;
};
