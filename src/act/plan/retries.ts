/**
 * Keeps a step that has just failed from being recommended as if it were new. The step becomes a manual one that points
 * to the error. The operator may have corrected something that plasmatop cannot see, so a retry stays possible. Pure.
 */

import { type AttemptFailure, repeatedFailure } from '../../diagnose/clues/failed-attempts.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { ActionRequest, Plan } from '../../model/action.ts';
import { displayedVerb, targetName, targetPhrase } from '../../model/actions/action-name.ts';
import { STARTING_VERBS } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';

const failureOf = (cluster: Cluster, { verb, target }: ActionRequest): AttemptFailure | undefined =>
  STARTING_VERBS.includes(verb) ? repeatedFailure(cluster, target) : undefined;

/** "restart iam on node02 failed 20 s ago". */
const failedText = (action: ActionRequest, { agoMs }: AttemptFailure): string => {
  const { verb, target } = action;
  const actionText =
    verb === 'bring-up'
      ? `the start of the units on ${target.node}`
      : `${displayedVerb(action)} ${targetPhrase(target)}`;
  return `${actionText} failed ${formatAge(agoMs)} ago`;
};

/** The step in place of one whose action has just failed; undefined if it has not. */
const failedStep = (cluster: Cluster, step: NextStep, retry: ActionRequest): NextStep | undefined => {
  const failure = failureOf(cluster, retry);
  if (failure === undefined) return undefined;
  return {
    id: `failed ${targetName(retry.target)}`,
    cause: step.cause,
    retry,
    manualTarget: retry.target,
    message: `${failedText(retry, failure)}; correct this first`,
    why: failure.error,
    lastResort: step.lastResort,
    nodes: [retry.target.node],
    regains: step.regains,
  };
};

/**
 * Replaces each step whose action has just failed. A step that only says to read the log is replaced by the failures of
 * the actions that the fix runs for it, which `actionsOf` returns, or dropped if other steps state those failures.
 */
export const withFailedSteps = (
  cluster: Cluster,
  steps: readonly NextStep[],
  actionsOf: (step: NextStep) => readonly ActionRequest[],
): readonly NextStep[] => {
  if (cluster.facts.failedAttempts.size === 0) return steps;
  const resultSteps: NextStep[] = [];
  for (const step of steps) {
    const actions = step.action || step.isVague ? actionsOf(step) : [];
    const failedSteps = actions.flatMap((action) => failedStep(cluster, step, action) ?? []);
    // A bring-up fails together with a unit that it needs, and that unit's step has the error.
    const isConsequence =
      step.action?.verb === 'bring-up' &&
      resultSteps.some(({ retry }) => retry?.target.node === step.nodes[0]);
    const hasFailed = failedSteps.length > 0 && failedSteps.length === actions.length && !isConsequence;
    resultSteps.push(...(hasFailed ? failedSteps : [step]));
  }
  const failedTargets = new Set(resultSteps.flatMap(({ retry }) => (retry ? targetName(retry.target) : [])));
  const isRedundant = ({ isVague, manualTarget, nodes }: NextStep): boolean =>
    isVague === true &&
    manualTarget !== undefined &&
    nodes.every((node) => failedTargets.has(targetName({ ...manualTarget, node })));
  return resultSteps.filter((step) => !isRedundant(step));
};

/** The warning for a confirmation whose plans repeat failed attempts; undefined if none does. */
export const retryWarning = (cluster: Cluster, plans: readonly Plan[]): string | undefined => {
  const [firstRetry, ...otherRetries] = plans.flatMap((plan) => {
    const failure = failureOf(cluster, plan);
    return failure ? { plan, failure } : [];
  });
  if (firstRetry === undefined) return undefined;
  const othersNote = otherRetries.length === 0 ? '' : `, as did ${plural(otherRetries.length, 'other step')}`;
  return `${failedText(firstRetry.plan, firstRetry.failure)}${othersNote}, and no change has been seen since: ${firstRetry.failure.error}`;
};
