/** Decides whether a yes to one version of a plan also holds for a newer version. Pure. */

import type { Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { changedSince } from './changed.ts';

const coversStep = (read: Plan, current: Plan): boolean =>
  targetName(read.target) === targetName(current.target) &&
  // Any earlier command only clears the start limit of the affected units.
  JSON.stringify(read.commands.at(-1)) === JSON.stringify(current.commands.at(-1)) &&
  (current.effects ?? []).every((effect) => read.effects?.includes(effect)) &&
  changedSince(read, current, 0).length === 0;

/**
 * Whether `current` has the same steps as the plan that the operator has `read`, and no further consequences. The order
 * of the steps does not count, because it follows the leadership even while a rollout runs.
 */
export const coversPlan = (read: RolloutPlan, current: RolloutPlan): boolean =>
  read.gated === current.gated &&
  (current.typed === undefined || current.typed === read.typed) &&
  read.steps.length === current.steps.length &&
  current.steps.every((step) => read.steps.some(({ plan }) => coversStep(plan, step.plan)));
