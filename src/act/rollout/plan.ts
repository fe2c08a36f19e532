/**
 * Plans one verb over several targets before the operator is asked: the order, the cost, and why it may not run. Pure.
 */

import type { Action, ActionTarget, Plan } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { canRoll, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt, isStandby } from '../../model/lookup.ts';
import type { PlannedStep, Rollout, RolloutPlan, RolloutRequest } from '../../model/rollout.ts';
import { staysDown } from '../../model/unit.ts';
import { afterStarts } from '../plan/hazards.ts';
import { type PlanInput, planAction } from '../plan/plan.ts';
import { rolloutName } from '../plan/rollout-text.ts';
import { highestRisk, together, withRestoredVotes, worstOf } from './forecast.ts';
import { inOrder, orderSummary, roleOf } from './order.ts';

export type Planning = Omit<PlanInput, 'verb' | 'target'> & {
  /** Unfinished rollouts; none by default. */
  readonly rollouts?: readonly Rollout[];
};

export type RolloutInput = RolloutRequest & Planning;

/** An operator cannot review more targets than this before confirming. */
export const TARGETS_MAX = 100;
const MIN_GATE_MS = 120_000;
const GATE_FACTOR = 3;

export const gateMsOf = (plans: readonly Plan[]): number =>
  Math.max(MIN_GATE_MS, ...plans.map(({ expectedMs }) => GATE_FACTOR * expectedMs));

/** Presents a planned action as running, to plan the next one beside it. */
const pseudoAction = (plan: Plan): Action => ({
  id: `planned ${targetName(plan.target)}`,
  plan,
  phase: 'running',
  startedAtMs: 0,
  words: '',
});

/** The plan on the same node that already includes these units; without this check they would be restarted twice. */
const carrier = (plan: Plan, plans: readonly Plan[]): Plan | undefined =>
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

export const unfinishedRollout = (
  targets: readonly ActionTarget[],
  rollouts: readonly Rollout[],
): readonly string[] => {
  const nodes = new Set(targets.map(({ node }) => node));
  const other = rollouts.find(
    ({ state, plan }) =>
      state !== 'done' && state !== 'stopped' && plan.targets.some(({ node }) => nodes.has(node)),
  );
  return other === undefined ? [] : [`${rolloutName(other.plan)} is still running`];
};

/** The target does no work, and systemd's next attempt would fail like the last ones. */
const isTargetDown = (cluster: Cluster, target: ActionTarget): boolean => {
  const unit = target.kind === 'instance' ? instanceAt(cluster, target)?.unit : undefined;
  return unit !== undefined && staysDown(unit);
};

/** The target's group has its quorum as soon as this member is back, whatever the others do. */
const oneIsEnough = ({ services }: Cluster, target: ActionTarget): boolean => {
  const quorum = target.kind === 'instance' ? services.get(target.service)?.quorum : undefined;
  return quorum === undefined || quorum.votes + 1 >= quorum.needed;
};

/** `gated`: each batch waits until the one before it is healthy. */
const planSteps = (input: RolloutInput, gated: boolean): RolloutPlan => {
  const { verb, name, cluster, running = [], rollouts = [] } = input;
  const { interrupts = false, leavesDown = false } = verbs[verb];
  const batch = Math.max(1, Math.floor(input.batch));
  const targets = unique(input.targets);
  const asked: RolloutRequest = { verb, targets, name, batch, ...(input.own && { own: input.own }) };
  if (targets.length === 0 || targets.length > TARGETS_MAX) {
    const refusal =
      targets.length === 0 ? 'no targets' : `${targets.length} targets are too many: ${TARGETS_MAX} at most`;
    const nothing = { steps: [], leftOut: [], quorum: [], users: [], expectedMs: 0, why: '' };
    return { ...asked, ...nothing, gateMs: MIN_GATE_MS, gated, refusals: [refusal] };
  }

  const plan = (target: ActionTarget, beside: readonly Plan[], projected = cluster): Plan => {
    const isElsewhere = (other: Plan): boolean => other.target.node !== target.node;
    const others = beside.filter(isElsewhere).map(pseudoAction);
    // Targets on one node run one after the other, so only units that stay down are still missing when the next one
    // runs.
    const gone = leavesDown ? beside.filter((other) => !isElsewhere(other)) : [];
    return planAction({ ...input, cluster: projected, verb, target, running: [...running, ...others], gone });
  };
  const alone = inOrder(
    cluster,
    targets.map((target) => plan(target, [])),
  );
  const standsBy = (target: ActionTarget): boolean =>
    target.kind === 'instance' && isStandby(instanceAt(cluster, target));
  const leftOut = alone.flatMap((one) => {
    const by = carrier(one, alone);
    if (by !== undefined) return [{ target: one.target, why: `already included with ${unitLabel(by.unit)}` }];
    if (canRoll(verb) && standsBy(one.target) && !targets.every(standsBy))
      return [{ target: one.target, why: 'on standby: it runs on another node' }];
    // Without gates the targets do not depend on each other, so a refused one is left out and the rest still runs.
    const isRefused =
      !gated && one.refusals.length > 0 && alone.some(({ refusals }) => refusals.length === 0);
    return isRefused ? [{ target: one.target, why: one.refusals[0] ?? '' }] : [];
  });
  const kept = alone.filter((one) => !leftOut.some(({ target }) => target === one.target));

  const size = gated ? batch : Math.max(1, kept.length);
  const steps: PlannedStep[] = [];
  let expectedMs = 0;
  for (let from = 0; from < kept.length; from += size) {
    const side: PlannedStep[] = [];
    const projected = steps.map((step) => step.plan).reduce(afterStarts, cluster);
    for (const one of kept.slice(from, from + size)) {
      const beside = side.map((step) => step.plan);
      const planned =
        beside.length === 0 && projected === cluster ? one : plan(one.target, beside, projected);
      side.push({
        plan: withRestoredVotes(cluster.topology, planned, steps),
        role: roleOf(cluster, one.target),
      });
    }
    steps.push(...together(side));
    expectedMs += Math.max(...side.map((step) => step.plan.expectedMs));
  }
  const plans = steps.map((step) => step.plan);
  return {
    ...asked,
    steps,
    gated,
    leftOut,
    why: interrupts ? orderSummary(steps.map(({ role }) => role)) : '',
    quorum: worstOf(plans, kept, interrupts),
    users: [...new Set((gated ? plans : plans.slice(-1)).flatMap(({ users }) => users))],
    gateMs: gateMsOf(plans),
    expectedMs,
    refusals: [
      // Several targets are often refused for the same reason.
      ...new Set(plans.flatMap(({ refusals }) => refusals.slice(0, 1))),
      ...unfinishedRollout(targets, rollouts),
    ],
    ...highestRisk(plans),
  };
};

/** Plans the steps in the order in which they would run now, from the arguments alone. */
export const planRollout = (input: RolloutInput): RolloutPlan => {
  const mayWait = canRoll(input.verb);
  const mayStart = mayWait || verbs[input.verb].needsHealth;
  if (!mayStart || input.own || !input.targets.every((target) => isTargetDown(input.cluster, target))) {
    return planSteps(input, mayWait);
  }
  // What is down already has nothing to lose. Members of a group may even have to start together: etcd is ready only
  // once it has its quorum. But what runs, and is restarted with it, may lose its own quorum, and a replica must wait
  // for its primary.
  const atOnce = planSteps(input, false);
  if (atOnce.typed === undefined || !input.targets.every((target) => oneIsEnough(input.cluster, target))) {
    return atOnce;
  }
  const inTurn = planSteps(input, true);
  return inTurn.typed === undefined ? inTurn : atOnce;
};
