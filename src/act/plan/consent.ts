/** Decides whether the operator's confirmation of a plan also holds for a newer version of that plan. Pure. */

import type { Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { objectionsSinceConfirmation } from './compare-plans.ts';
import { acceptingUnread } from './unchecked.ts';

/** Whether `current` has the confirmed target and main command, and neither a new side effect nor a new objection. */
const coversStep = (confirmed: Plan, current: Plan): boolean =>
  targetName(confirmed.target) === targetName(current.target) &&
  // The last command is the main one. Earlier ones only prepare for it, for example by clearing start limits.
  JSON.stringify(confirmed.commands.at(-1)) === JSON.stringify(current.commands.at(-1)) &&
  (current.effects ?? []).every((effect) => confirmed.effects?.includes(effect)) &&
  // The time 0 affects only the wording of the objections, which is not used.
  objectionsSinceConfirmation(confirmed, current, 0).length === 0;

/**
 * Whether `current` has the same steps as the plan that the operator has confirmed, and no further consequences. The
 * order of the steps does not count, because it follows the leadership even while a rollout runs.
 */
export const coversPlan = (confirmed: RolloutPlan, current: RolloutPlan): boolean =>
  confirmed.gated === current.gated &&
  (current.confirmationText === undefined || current.confirmationText === confirmed.confirmationText) &&
  confirmed.steps.length === current.steps.length &&
  current.steps.every((step) =>
    confirmed.steps.some(({ plan }) =>
      coversStep(confirmed.uncheckedNodes ? acceptingUnread(plan, step.plan) : plan, step.plan),
    ),
  );
