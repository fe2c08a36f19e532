/**
 * Handles a plan whose nodes were not read in time for its confirmation. The operator may run it on the earlier readings
 * by typing the name. That accepts missing readings, but no danger that is actually observed. Pure.
 */

import type { Plan } from '../../model/action.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { highestOfRisks } from './risk.ts';

const UNREAD = ' could not be read';

/** Returns the hazard of a failed reading. A hazard is identified by its sentence, so all of these must be built here. */
export const unreadHazard = (subject: string): string => `${subject}${UNREAD}`;

export const withUncheckedNodes = (plan: RolloutPlan, uncheckedNodes: readonly NodeName[]): RolloutPlan => {
  const [firstStep] = plan.steps;
  if (uncheckedNodes.length === 0 || firstStep === undefined) return plan;
  const { risk = { kind: 'unproved' }, confirmationText = targetShortName(firstStep.plan.target) } = plan;
  return { ...plan, uncheckedNodes, risk, confirmationText };
};

/** Returns the confirmed plan as if it had shown the readings that have failed since. */
export const acceptingUnread = (confirmed: Plan, current: Plan): Plan => {
  const unread = (current.hazards ?? []).filter((hazard) => hazard.endsWith(UNREAD));
  if (unread.length === 0) return confirmed;
  return {
    ...confirmed,
    hazards: [...(confirmed.hazards ?? []), ...unread],
    risk: highestOfRisks([confirmed.risk, { kind: 'hazard' }]),
  };
};
