/**
 * Names rollouts and describes their progress for the operator. A rollout is one verb on one or several targets, or a
 * fix. Pure.
 */

import { asSentence } from '../../diagnose/impact/user-impact.ts';
import type { ActionTarget } from '../../model/action.ts';
import {
  actionName,
  actionTitle,
  displayedVerb,
  targetName,
  verbPhrase,
} from '../../model/actions/action-name.ts';
import { isBuiltInReboot } from '../../model/actions/own-command.ts';
import { singleActionOf, singlePlanOf } from '../../model/actions/rollouts.ts';
import { endedWell } from '../../model/actions/verbs.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';

/** The verb followed by a space; empty for a reboot, whose name already begins with its verb. */
const verbPrefix = ({ verb, own, steps }: RolloutPlan): string =>
  isBuiltInReboot(own) ? '' : `${steps[0]?.plan.isJob && verb !== 'fix' ? 'run' : verbPhrase(verb)} `;

/** Returns a name such as "restart chainfire@node02", "restart chainfire on 3 nodes" or "stop 3 marked". */
export const rolloutName = (plan: RolloutPlan): string => {
  const single = singlePlanOf(plan);
  return single ? actionName(single) : `${verbPrefix(plan)}${plan.name}`;
};

/** Returns the rollout's name, or counts the remaining targets if some of the requested ones are left out. */
const scopeText = ({ name, own, targets, steps }: RolloutPlan): string => {
  if (steps.length === 0 || steps.length === targets.length) return name;
  const count = `${steps.length} of ${targets.length}`;
  if (own !== undefined) return `${own.name} on ${count} nodes`;
  const services = new Set(targets.map((one) => (one.kind === 'instance' ? one.service : undefined)));
  const [service] = services;
  return services.size === 1 && service !== undefined ? `${service} on ${count} nodes` : `${count} targets`;
};

/** Returns the title of a confirmation, such as "Restart chainfire on node02" or "Stop chainfire on 1 of 3 nodes". */
export const rolloutTitle = (plan: RolloutPlan): string => {
  const single = singlePlanOf(plan);
  return single ? actionTitle(single) : asSentence(`${verbPrefix(plan)}${scopeText(plan)}`);
};

/** Names a target: "node02" when all targets belong to one service, else "chainfire@node02". A fix adds the verb. */
export const stepLabel = ({ verb, targets, steps }: RolloutPlan, target: ActionTarget): string => {
  const fixStep = verb === 'fix' && steps.find(({ plan }) => targetName(plan.target) === targetName(target));
  if (fixStep) return `${verbPhrase(displayedVerb(fixStep.plan))} ${targetName(target)}`;
  const services = new Set(targets.map((one) => (one.kind === 'instance' ? one.service : '')));
  return services.size === 1 && target.kind === 'instance' ? target.node : targetName(target);
};

/** The status of a fix that has no step to run now, although the outage is not over. */
export const RECOVERING = 'waiting for the cluster to recover';

/**
 * Returns "1 of 4 done, 1 unsuccessful". The text has no step number, because parallel actions share a number in
 * the confirmation.
 */
export const actionCountText = ({ steps }: Rollout): string => {
  const ended = steps.filter(({ state }) => state === 'ended');
  const done = ended.filter(({ action }) => endedWell(action?.outcome)).length;
  const unsuccessful = ended.length > done ? `, ${ended.length - done} unsuccessful` : '';
  return `${done} of ${steps.length} done${unsuccessful}`;
};

/** Describes the running steps, as in "working on node02, then stopping". */
const runningText = ({ plan, asked, steps, words }: Rollout): string => {
  const labels = steps.flatMap((step) => (step.state === 'running' ? stepLabel(plan, step.plan.target) : []));
  const running = labels.length > 3 ? `${labels.length} steps` : labels.join(', ');
  const then = asked === undefined ? '' : { pause: ', then pausing', abort: ', then stopping' }[asked];
  // Only a fix continues after a failure.
  const failed = steps.findLast(({ state, action }) => state === 'ended' && !endedWell(action?.outcome));
  const failure = failed && plan.verb === 'fix' && `${stepLabel(plan, failed.plan.target)} did not help`;
  return [failure, `${running === '' ? 'starting' : `working on ${running}`}${then}`, words]
    .filter(Boolean)
    .join('; ');
};

/** Describes what the rollout does now, such as "node03 is next, waiting for ssh to node03", or how it ended. */
export const rolloutText = (rollout: Rollout): string => {
  const { plan, state, steps, words } = rollout;
  const single = singleActionOf(rollout);
  if (single !== undefined) return single.outcome === 'refused' ? `refused: ${words}` : words;
  if (state === 'running') return runningText(rollout);
  const next = state === 'gate' && words !== RECOVERING && steps.find((step) => step.state === 'waiting');
  return next ? `${stepLabel(plan, next.plan.target)} is next, ${words}` : words;
};
