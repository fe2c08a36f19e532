/** Writes rollouts without repeating what their plan and their actions say, and puts them together again. Pure. */

import type { Action } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Rollout, RolloutStep } from '../../model/rollout.ts';
import type { WrittenRollout } from './schema/facts.ts';

const ROLLOUTS_KEPT = 200;

/** `isKnown`: its plan was written before. */
export const writtenRollout = (rollout: Rollout, isKnown: boolean): WrittenRollout => {
  const { plan, steps, ...rest } = rollout;
  const places = new Map(plan.steps.map((step, place) => [targetName(step.plan.target), place]));
  return {
    ...rest,
    ...(!isKnown && { plan: plan as WrittenRollout['plan'] }),
    steps: steps.map((step) => ({
      place: places.get(targetName(step.plan.target)) ?? -1,
      role: step.role,
      state: step.state,
      ...(step.state === 'ended' && { action: step.action.id, note: step.note }),
    })),
  };
};

const stepOf = (
  { place, role, state, action: id, note }: WrittenRollout['steps'][number],
  { steps }: Rollout['plan'],
  actions: readonly Action[],
): readonly RolloutStep[] => {
  const plan = steps[place]?.plan;
  if (plan === undefined) return [];
  if (state !== 'ended') return [{ plan, role, state }];
  const action = actions.find((one) => one.id === id);
  return action === undefined ? [] : [{ plan, role, state, action, ...(note !== undefined && { note }) }];
};

/** The rollouts after these were written, newest first. `jobs`: all actions so far. */
export const withRollouts = (
  known: readonly Rollout[],
  written: readonly WrittenRollout[],
  actions: readonly Action[],
): readonly Rollout[] => {
  let rollouts = known;
  for (const { plan: newPlan, steps, ...rest } of written) {
    const before = rollouts.find(({ id }) => id === rest.id);
    const plan = newPlan ?? before?.plan;
    if (plan === undefined) continue;
    const rollout = { ...rest, plan, steps: steps.flatMap((step) => stepOf(step, plan, actions)) };
    rollouts =
      before === undefined
        ? [rollout, ...rollouts].slice(0, ROLLOUTS_KEPT)
        : rollouts.map((one) => (one === before ? rollout : one));
  }
  return rollouts;
};
