/**
 * Plans one verb over one or several targets before the operator is asked: the order and the batches, the effect on
 * quorums and users, and the reasons why it may not run. Pure.
 */

import type { Action, ActionTarget, Plan } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/own-command.ts';
import { hasEnded, rolloutOfOne } from '../../model/actions/rollouts.ts';
import { canRoll, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt, isStandby } from '../../model/lookup.ts';
import type { PlannedStep, Rollout, RolloutPlan, RolloutRequest } from '../../model/rollout.ts';
import { plural } from '../../model/text/durations.ts';
import { staysDown } from '../../model/unit.ts';
import { afterStarts } from '../plan/hazards.ts';
import { type PlanInput, planAction } from '../plan/plan.ts';
import { rolloutName } from '../plan/rollout-text.ts';
import { highestRisk, withRestoredVotes, withSharedRisk, worstOf } from './forecast.ts';
import { inOrder, orderSummary, roleOf } from './order.ts';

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
      steps.reduce((sum, { plan }) => sum + plan.expectedMs, 0),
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
  words: '',
});

/** Returns the plan on the same node that restarts all units of `plan` as dependants, to avoid a second restart. */
const planIncluding = (plan: Plan, plans: readonly Plan[]): Plan | undefined =>
  plans.find(
    ({ target, takesAlong, refusals }) =>
      target.node === plan.target.node &&
      refusals.length === 0 &&
      plan.units.length > 0 &&
      plan.units.every((unit) => takesAlong.includes(unit)),
  );

const unique = (targets: readonly ActionTarget[]): readonly ActionTarget[] => [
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
  const other = rollouts.find((rollout) => !hasEnded(rollout) && overlaps(rollout));
  return other === undefined ? [] : [`${rolloutName(other.plan)} is still running`];
};

/** Whether the target does no work, and systemd's next attempt would fail like the last ones. */
const isTargetDown = (cluster: Cluster, target: ActionTarget): boolean => {
  const unit = target.kind === 'instance' ? instanceAt(cluster, target)?.unit : undefined;
  return unit !== undefined && staysDown(unit);
};

/** Whether the target's group has its quorum as soon as this member is back, whatever the others do. */
const oneIsEnough = ({ services }: Cluster, target: ActionTarget): boolean => {
  const quorum = target.kind === 'instance' ? services.get(target.service)?.quorum : undefined;
  return quorum === undefined || quorum.votes + 1 >= quorum.needed;
};

/**
 * Plans several targets. If `gated`, each batch waits until the previous one is healthy; otherwise all start at once.
 */
const planSteps = (input: RolloutInput, gated: boolean): RolloutPlan => {
  const { verb, name, cluster, running = [], rollouts = [] } = input;
  const { interrupts = false, leavesDown = false } = verbs[verb];
  const batch = Math.max(1, Math.floor(input.batch));
  const targets = unique(input.targets);
  const request: RolloutRequest = { verb, targets, name, batch, ...(input.own && { own: input.own }) };
  if (targets.length === 0 || targets.length > TARGETS_MAX) {
    const refusal =
      targets.length === 0 ? 'no targets' : `${targets.length} targets are too many: ${TARGETS_MAX} at most`;
    return { ...request, ...totalsOf([]), leftOut: [], quorum: [], why: '', gated, refusals: [refusal] };
  }

  const planStep = (
    target: ActionTarget,
    parallel: readonly Plan[],
    doneBefore: readonly Plan[] = [],
  ): Plan => {
    const isElsewhere = (other: Plan): boolean => other.target.node !== target.node;
    const others = parallel.filter(isElsewhere).map(asRunning);
    // Targets on one node run in sequence, so only units that stay down are still missing when the next one runs.
    const stoppedBefore = leavesDown ? parallel.filter((other) => !isElsewhere(other)) : [];
    return planAction({
      ...input,
      cluster: doneBefore.reduce(afterStarts, cluster),
      doneBefore,
      verb,
      target,
      running: [...running, ...others],
      stoppedBefore,
    });
  };
  const separate = targets.map((target) => planStep(target, []));
  // An ad hoc command runs everywhere at once, so its nodes keep the order of the inventory.
  const independent = isAdHoc(input.own) ? separate : inOrder(cluster, separate, (plan) => plan);
  const standsBy = (target: ActionTarget): boolean =>
    target.kind === 'instance' && isStandby(instanceAt(cluster, target));
  const leftOut = independent.flatMap((one) => {
    const including = planIncluding(one, independent);
    if (including !== undefined)
      return [{ target: one.target, why: `already included with ${unitLabel(including.unit)}` }];
    if (canRoll(verb) && standsBy(one.target) && !targets.every(standsBy))
      return [{ target: one.target, why: 'on standby: it runs on another node' }];
    // Without gates the targets do not depend on each other, so a refused one is left out and the rest still runs.
    const isRefused =
      !gated && one.refusals.length > 0 && independent.some(({ refusals }) => refusals.length === 0);
    return isRefused ? [{ target: one.target, why: one.refusals[0] ?? '' }] : [];
  });
  const kept = independent.filter((one) => !leftOut.some(({ target }) => target === one.target));

  const size = gated ? batch : Math.max(1, kept.length);
  const batches: (readonly PlannedStep[])[] = [];
  for (let from = 0; from < kept.length; from += size) {
    const earlier = batches.flat();
    const doneBefore = earlier.map((step) => step.plan);
    const parallel: PlannedStep[] = [];
    for (const one of kept.slice(from, from + size)) {
      const others = parallel.map((step) => step.plan);
      // Earlier steps matter only if they remove a risk or restore a quorum.
      const isIndependent =
        others.length === 0 && one.risk === undefined && !one.quorum.some(({ breaks }) => breaks);
      const planned = isIndependent ? one : planStep(one.target, others, doneBefore);
      parallel.push({
        plan: withRestoredVotes(cluster.topology, planned, earlier),
        role: roleOf(cluster, one),
      });
    }
    batches.push(withSharedRisk(parallel));
  }
  const totals = totalsOf(batches);
  const plans = totals.steps.map((step) => step.plan);
  return {
    ...request,
    ...totals,
    // The name of one node must not confirm a command that runs on many at once.
    ...(isAdHoc(input.own) && plans.length > 1 && { typed: plural(plans.length, 'node') }),
    gated,
    leftOut,
    why: interrupts ? orderSummary(totals.steps.map(({ role }) => role)) : '',
    quorum: worstOf(plans, kept, interrupts),
    // Without gates, the last step was planned with all the others down, so its forecast covers them.
    users: gated ? totals.users : (plans.at(-1)?.users ?? []),
    refusals: [
      // Several targets are often refused for the same reason.
      ...new Set(plans.flatMap(({ refusals }) => refusals.slice(0, 1))),
      ...conflictingRollout(targets, rollouts),
    ],
  };
};

/** Plans the steps in the order in which they would run now. */
export const planRollout = (input: RolloutInput): RolloutPlan => {
  const [target, ...others] = unique(input.targets);
  if (target !== undefined && others.length === 0) return rolloutOfOne(planAction({ ...input, target }));
  const mayWait = canRoll(input.verb) && !isAdHoc(input.own);
  const mayStart = mayWait || verbs[input.verb].needsHealth;
  if (!mayStart || input.own || !input.targets.every((target) => isTargetDown(input.cluster, target))) {
    return planSteps(input, mayWait);
  }
  // Targets that are all down have nothing to lose, and may have to start together: etcd is ready only once it has its
  // quorum. They take turns only if that avoids a risk, such as a replica that starts before its primary.
  const atOnce = planSteps(input, false);
  if (atOnce.typed === undefined || !input.targets.every((target) => oneIsEnough(input.cluster, target))) {
    return atOnce;
  }
  const inTurn = planSteps(input, true);
  return inTurn.typed === undefined ? inTurn : atOnce;
};
