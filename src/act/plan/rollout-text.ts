/**
 * Names rollouts and describes their progress for the operator. A rollout is one verb on one or several targets, or a
 * fix. Pure.
 */

import { asSentence, inSentence } from '../../diagnose/impact/user-impact.ts';
import type { ActionTarget } from '../../model/action.ts';
import {
  actionName,
  actionTitle,
  displayedVerb,
  targetName,
  verbPhrase,
} from '../../model/actions/action-name.ts';
import { isBuiltInReboot, isPatch } from '../../model/actions/custom-command.ts';
import { singleActionOf, singlePlanOf } from '../../model/actions/rollouts.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { PlannedStep, Rollout, RolloutPlan, StepRole } from '../../model/rollout.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';

/** Whether the service's members are a primary and its replicas, instead of a leader and its followers. */
export const hasPrimary = (topology: Topology, name: ServiceName): boolean => {
  const service = serviceByName(topology, name);
  return service !== undefined && replicatesAsynchronously(service);
};

const ROLE_LABELS: Partial<Record<StepRole, string>> = {
  alone: 'isolated leader',
  'jump-host': 'jump host',
  'console-host': 'this host',
};

const DATABASE_ROLE_LABELS: Partial<Record<StepRole, string>> = {
  alone: 'isolated primary',
  leader: 'primary',
  follower: 'replica',
};

/** Names the role of a step's target in the terms of its kind of group. */
export const roleLabel = (topology: Topology, { role, plan: { target } }: PlannedStep): string => {
  const isDatabase = target.kind === 'instance' && hasPrimary(topology, target.service);
  return (isDatabase ? DATABASE_ROLE_LABELS[role] : undefined) ?? ROLE_LABELS[role] ?? role;
};

/** The verb of a rollout as the operator reads it, which is "restart" for the rerun of failed services. */
export const displayedRolloutVerb = ({ verb, steps: [step] }: RolloutPlan): RolloutPlan['verb'] =>
  verb === 'rerun' && step !== undefined ? displayedVerb(step.plan) : verb;

/** The verb followed by a space; empty for a reboot, whose name already begins with its verb. */
const verbPrefix = (plan: RolloutPlan): string => {
  const { verb, customCommand, steps } = plan;
  if (isBuiltInReboot(customCommand)) return '';
  if (isPatch(customCommand)) return 'patch with ';
  return steps[0]?.plan.isJob && verb !== 'fix' ? 'run ' : `${verbPhrase(displayedRolloutVerb(plan))} `;
};

/** Returns a name such as "restart chainfire@node02", "restart chainfire on 3 nodes" or "stop 3 marked". */
export const rolloutName = (plan: RolloutPlan): string => {
  const singlePlan = singlePlanOf(plan);
  return singlePlan ? actionName(singlePlan) : `${verbPrefix(plan)}${plan.name}`;
};

/** Returns the rollout's name, or counts the remaining targets if some of the requested ones are left out. */
const scopeText = ({ name, customCommand, targets, steps }: RolloutPlan): string => {
  if (steps.length === 0 || steps.length === targets.length) return name;
  const count = `${steps.length} of ${targets.length}`;
  if (customCommand !== undefined) return `${customCommand.name} on ${count} nodes`;
  const services = new Set(
    targets.map((target) => (target.kind === 'instance' ? target.service : undefined)),
  );
  const [service] = services;
  return services.size === 1 && service !== undefined ? `${service} on ${count} nodes` : `${count} targets`;
};

/** Says what a fix does, which may be far less than "fix the cluster": "Fix: start nginx on node01". */
const fixTitle = ({ plan }: PlannedStep, stepCount: number): string =>
  `Fix: ${stepCount === 1 ? inSentence(actionTitle(plan)) : `run ${stepCount} steps`}`;

/** Returns the title of a confirmation, such as "Restart chainfire on node02" or "Stop chainfire on 1 of 3 nodes". */
export const rolloutTitle = (plan: RolloutPlan): string => {
  const [firstStep] = plan.steps;
  if (plan.verb === 'fix' && firstStep !== undefined) return fixTitle(firstStep, plan.steps.length);
  const singlePlan = singlePlanOf(plan);
  return singlePlan ? actionTitle(singlePlan) : asSentence(`${verbPrefix(plan)}${scopeText(plan)}`);
};

/** Names a target: "node02" when all targets belong to one service, else "chainfire@node02". A fix adds the verb. */
export const stepLabel = ({ verb, targets, steps }: RolloutPlan, target: ActionTarget): string => {
  const fixStep = verb === 'fix' && steps.find(({ plan }) => targetName(plan.target) === targetName(target));
  if (fixStep) return `${verbPhrase(displayedVerb(fixStep.plan))} ${targetName(target)}`;
  const services = new Set(targets.map((other) => (other.kind === 'instance' ? other.service : '')));
  return services.size === 1 && target.kind === 'instance' ? target.node : targetName(target);
};

/** The status of a fix that has no step to run now, although the outage is not over. */
export const RECOVERING = 'waiting for the cluster to recover';

/**
 * Returns "1 of 4 done, 1 unsuccessful". The text has no step number, because parallel actions share a number in
 * the confirmation.
 */
export const actionCountText = ({ steps }: Rollout): string => {
  const endedSteps = steps.filter(({ state }) => state === 'ended');
  const doneCount = endedSteps.filter(({ action }) => isGoodOutcome(action?.outcome)).length;
  const failureNote = endedSteps.length > doneCount ? `, ${endedSteps.length - doneCount} unsuccessful` : '';
  return `${doneCount} of ${steps.length} done${failureNote}`;
};

/** Describes the running steps, as in "working on node02, then stopping". */
const runningText = ({ plan, pendingRequest, steps, message }: Rollout): string => {
  const labels = steps.flatMap((step) => (step.state === 'running' ? stepLabel(plan, step.plan.target) : []));
  const stepsText = labels.length > 3 ? `${labels.length} steps` : labels.join(', ');
  const requestNote =
    pendingRequest === undefined ? '' : { pause: ', then pausing', abort: ', then stopping' }[pendingRequest];
  // Only a fix continues after a failure.
  const failedStep = steps.findLast(
    ({ state, action }) => state === 'ended' && !isGoodOutcome(action?.outcome),
  );
  const failure =
    failedStep && plan.verb === 'fix' && `${stepLabel(plan, failedStep.plan.target)} did not help`;
  return [failure, `${stepsText === '' ? 'starting' : `working on ${stepsText}`}${requestNote}`, message]
    .filter(Boolean)
    .join('; ');
};

/** Describes what the rollout does now, such as "node03 is next, waiting for ssh to node03", or how it ended. */
export const rolloutText = (rollout: Rollout): string => {
  const { plan, state, steps, message } = rollout;
  const singleAction = singleActionOf(rollout);
  if (singleAction !== undefined) return singleAction.outcome === 'refused' ? `refused: ${message}` : message;
  if (state === 'running') return runningText(rollout);
  const nextStep =
    state === 'gate' && message !== RECOVERING && steps.find((step) => step.state === 'waiting');
  return nextStep ? `${stepLabel(plan, nextStep.plan.target)} is next, ${message}` : message;
};
