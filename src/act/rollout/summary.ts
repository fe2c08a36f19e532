/** Writes the sentence with which a rollout ends: how far it came, which steps failed, and which did not run. Pure. */

import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Rollout, RolloutStep } from '../../model/rollout.ts';
import { formatTook } from '../../model/text/durations.ts';
import { plural, shortList } from '../../model/text/phrases.ts';
import { worsenedRequestsText } from '../outcome/requests.ts';
import { roleLabel, stepLabel } from '../plan/rollout-text.ts';
import { fixStepObstacle, ignoredCauses } from './fix.ts';

const MAX_LISTED_NAMES = 4;

/** Returns "done node01, node02" for the label "done"; nothing if there are no names. */
const labelledList = (label: string, names: readonly string[]): readonly string[] =>
  names.length === 0
    ? []
    : [`${label} ${names.length > MAX_LISTED_NAMES ? shortList(names, MAX_LISTED_NAMES) : names.join(', ')}`];

/** Names a step, with the reason why a fix does not run it now, or else with its role if it is a leader. */
const stepName = ({ plan }: Rollout, step: RolloutStep, cluster: Cluster): string => {
  const skipReason =
    plan.verb === 'fix' && step.state === 'waiting' ? fixStepObstacle(cluster, step.plan) : undefined;
  const isLeader = step.role === 'leader' && !isAdHoc(plan.customCommand);
  const note = skipReason ?? (isLeader ? roleLabel(cluster.topology, step) : undefined);
  return `${stepLabel(plan, step.plan.target)}${note === undefined ? '' : ` (${note})`}`;
};

const doneSteps = ({ steps }: Rollout): readonly RolloutStep[] =>
  steps.filter(({ action }) => isGoodOutcome(action?.outcome));

/** Lists the results of failed steps before those of unverified ones, and counts the results that do not fit. */
const unsuccessfulResults = ({ plan, steps }: Rollout): readonly string[] => {
  const results = steps
    .flatMap(({ action }) => (action === undefined || action.outcome === 'succeeded' ? [] : action))
    .toSorted((a, b) => Number(isGoodOutcome(a.outcome)) - Number(isGoodOutcome(b.outcome)))
    .map((action) => `${stepLabel(plan, action.plan.target)}: ${action.storedMessage ?? action.message}`);
  const omittedCount = results.length - MAX_LISTED_NAMES;
  return omittedCount > 0
    ? [...results.slice(0, MAX_LISTED_NAMES), `${plural(omittedCount, 'more result')} not shown`]
    : results;
};

/** Lists the steps that failed or could not be verified, those that did not begin, and those that a fix left out. */
const shortfalls = (rollout: Rollout, cluster: Cluster): readonly string[] => {
  const { plan, steps } = rollout;
  const unstartedNames = steps
    .filter(({ state }) => state === 'waiting' || state === 'skipped')
    .map((step) => stepName(rollout, step, cluster));
  const leftOut =
    plan.verb === 'fix' ? plan.leftOut.map(({ target, why }) => `${targetName(target)} (${why})`) : [];
  return [
    ...unsuccessfulResults(rollout),
    ...labelledList('not started', unstartedNames),
    ...labelledList('left out', leftOut),
  ];
};

/** Returns "aborted; done node02; not started node03" for the reason "aborted". */
export const stoppedSummary = (reason: string, rollout: Rollout, cluster: Cluster): string => {
  const names = doneSteps(rollout).map((step) => stepName(rollout, step, cluster));
  // The result of a failed step says more than "none done", and must fit in the result bar.
  const isUntouched = names.length === 0 && unsuccessfulResults(rollout).length === 0;
  const doneTexts = isUntouched ? ['none done'] : labelledList('done', names);
  return [reason, ...doneTexts, ...shortfalls(rollout, cluster)].join('; ');
};

/** Returns "3 of 3 done in 0:40", or "2 steps done in 0:40; nothing is down" for a fix. */
export const doneSummary = (rollout: Rollout, cluster: Cluster, tookMs: number): string => {
  const { length: doneCount } = doneSteps(rollout);
  const durationText = `done in ${formatTook(tookMs)}`;
  const remaining = ignoredCauses(cluster, rollout.plan.ignoredSubjects).map(({ where }) => where);
  const [stateText = 'nothing is down'] = labelledList('left alone:', remaining);
  const result =
    rollout.plan.verb === 'fix'
      ? `${plural(doneCount, 'step')} ${durationText}; ${stateText}`
      : `${doneCount} of ${rollout.steps.length} ${durationText}`;
  return [result, ...shortfalls(rollout, cluster)].join('; ');
};

/** Returns "not fixed: chainfire on node02, failed, exit 3". */
export const notFixedText = (cluster: Cluster): string => {
  const [cause] = cluster.causes;
  const failures = worsenedRequestsText(cluster) ?? 'something is still down';
  return `not fixed: ${cause === undefined ? failures : `${cause.where}, ${causeText(cause)}`}`;
};

/** Names those of the `earlier` steps of a fix that cannot run now, each with its reason; empty if there are none. */
export const skippedStepsText = (
  rollout: Rollout,
  earlier: readonly RolloutStep[],
  cluster: Cluster,
): string => {
  const blockedSteps = earlier.filter((step) => fixStepObstacle(cluster, step.plan) !== undefined);
  const names = blockedSteps.map((step) => stepName(rollout, step, cluster));
  return labelledList('skipped', names).join();
};
