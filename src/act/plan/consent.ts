/** Decides whether the operator's confirmation of a plan also holds for a newer version of that plan. Pure. */

import type { Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { unprovedTexts } from './change-text.ts';
import { objectionsSinceConfirmation } from './compare-plans.ts';
import { filesChangedSinceStart } from './hazards.ts';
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

/**
 * Identifies what a confirmation warns of without a higher risk. An operator who sees such a warning appear need not
 * acknowledge it, but a yes that was given before it appeared does not count.
 */
export const warningsOf = ({ steps }: RolloutPlan, cluster: Cluster): ReadonlySet<string> =>
  new Set(
    steps.flatMap(({ plan }) =>
      [
        ...(plan.loss ? [JSON.stringify(plan.loss)] : []),
        ...(plan.undrained ?? []),
        ...unprovedTexts([plan]),
        ...(plan.drains ?? []).flatMap((drain) =>
          drain.kind === 'haproxy' && drain.hasOldWorker ? drain.name : [],
        ),
        ...(plan.configTests ?? []).flatMap(({ state, unit }) => (state === 'not-run' ? unit : [])),
        ...filesChangedSinceStart(cluster, plan.changes, 'isUnloaded').flatMap(({ paths }) => paths),
      ].map((text) => `${targetName(plan.target)} ${text}`),
    ),
  );
