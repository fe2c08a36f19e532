/**
 * Converts between a single action and a rollout of one, and maintains the list of rollouts that a console knows,
 * newest first. That list holds every action: a step of a longer rollout is filed under that step, and any other action
 * is a rollout of one. A rollout is what the operator confirms, and has one step for each target.
 */

import type { Action, Plan } from '../action.ts';
import type { Rollout, RolloutPlan, RolloutStep } from '../rollout.ts';
import { targetName } from './action-name.ts';

export const rolloutOfOne = (plan: Plan): RolloutPlan => {
  const { verb, customCommand, target, quorum, users, refusals, confirmationText, risk } = plan;
  const request = { verb, customCommand, targets: [target], name: targetName(target), batch: 1 };
  const order = { steps: [{ plan, role: 'plain' } as const], gated: false, gateMs: 0, why: '', leftOut: [] };
  return {
    ...request,
    ...order,
    quorum,
    users,
    expectedMs: plan.estimatedMs ?? plan.expectedMs,
    refusals,
    ...(confirmationText && { confirmationText, risk }),
  };
};

/** Returns the rollout whose only step is `action`. Both have the same id. */
export const rolloutOfAction = (action: Action): Rollout => {
  const { id, plan, outcome, startedAtMs, endedAtMs, message } = action;
  const hasEnded = outcome !== undefined;
  return {
    id,
    plan: rolloutOfOne(plan),
    state: hasEnded ? 'done' : 'running',
    steps: [{ plan, role: 'plain', state: hasEnded ? 'ended' : 'running', action }],
    startedAtMs,
    endedAtMs,
    message,
  };
};

/** Returns the step of a rollout of one; undefined for several targets, for a fix, and for a continuation. */
export const singlePlanOf = ({ verb, targets, steps, finished }: RolloutPlan): Plan | undefined =>
  verb !== 'fix' && targets.length === 1 && finished === undefined ? steps[0]?.plan : undefined;

/** Returns the action of a rollout of one; undefined for several targets, and for a fix. */
export const singleActionOf = ({ plan, steps }: Rollout): Action | undefined =>
  singlePlanOf(plan) && steps[0]?.action;

/** Whether the rollout is over, completed or not. */
export const hasEnded = ({ state }: Rollout): boolean => state === 'done' || state === 'stopped';

const ROLLOUTS_KEPT = 200;

const isSameTarget = (step: RolloutStep, other: Pick<Action, 'plan'>): boolean =>
  targetName(step.plan.target) === targetName(other.plan.target);

/** Adds the rollout, or replaces its older version. A step without an action keeps the one that was filed under it. */
export const withRollout = (rollouts: readonly Rollout[], rollout: Rollout): readonly Rollout[] => {
  const previous = rollouts.find(({ id }) => id === rollout.id);
  if (previous === undefined) {
    // An action of another console may be older than the latest one here.
    return [rollout, ...rollouts].toSorted((a, b) => b.startedAtMs - a.startedAtMs).slice(0, ROLLOUTS_KEPT);
  }
  const steps = rollout.steps.map((step) => {
    const action = step.action ?? previous.steps.find((other) => isSameTarget(other, step))?.action;
    return action === undefined ? step : { ...step, action };
  });
  return rollouts.map((other) => (other === previous ? { ...rollout, steps } : other));
};

/** Adds the action, or replaces its older version. A step of a rollout that is not in the list is dropped. */
export const withAction = (rollouts: readonly Rollout[], action: Action): readonly Rollout[] => {
  if (action.part === undefined) return withRollout(rollouts, rolloutOfAction(action));
  const attachAction = (step: RolloutStep): RolloutStep =>
    isSameTarget(step, action) ? { ...step, action } : step;
  return rollouts.map((rollout) =>
    rollout.id === action.part?.rollout ? { ...rollout, steps: rollout.steps.map(attachAction) } : rollout,
  );
};

/**
 * Returns all actions, newest first. A step that another console has seen in the audit log is also recorded as a
 * rollout of its own, and only that newer version is returned.
 */
export const actionsOf = (rollouts: readonly Rollout[]): readonly Action[] => {
  const oldestFirst = rollouts
    .toReversed()
    .flatMap(({ steps }) => steps.flatMap(({ action }) => action ?? []));
  return [...new Map(oldestFirst.map((action) => [action.id, action])).values()].toReversed();
};
