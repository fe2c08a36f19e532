/**
 * Writes the result with which a rollout ends, which says how its targets are now. Its steps are on the details
 * page. Pure.
 */

import { causeText } from '../../diagnose/reasons/cause-text.ts';
import type { Action } from '../../model/action.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { isGoodOutcome, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { hasSubject } from '../../model/finding.ts';
import type { Rollout, RolloutPlan, RolloutStep } from '../../model/rollout.ts';
import { plural, sentenceList, shortList } from '../../model/text/phrases.ts';
import { worsenedRequestsText } from '../outcome/requests.ts';
import { withoutStillStopped } from '../outcome/track.ts';
import { hasWeakChecks } from '../outcome/unit-status.ts';
import { stepLabel } from '../plan/rollout-text.ts';
import { fixStepObstacle, ignoredCauses } from './fix.ts';

const MAX_LISTED_NAMES = 3;

/** Returns "node01 and node02 are healthy" for the verbs "is" and "are"; nothing if there are no steps. */
const statement = (
  plan: RolloutPlan,
  steps: readonly RolloutStep[],
  [singular, pluralVerb]: readonly [string, string],
  predicate: string,
): readonly string[] => {
  const names = steps.map((step) => stepLabel(plan, step.plan.target));
  const subject = names.length > MAX_LISTED_NAMES ? plural(names.length, 'target') : sentenceList(names);
  return steps.length === 0 ? [] : [`${subject} ${names.length === 1 ? singular : pluralVerb} ${predicate}`];
};

const IS = ['is', 'are'] as const;

/** Returns "node03 was not touched". The steps of a fix are no places, so its details page lists them. */
const untouchedStatement = ({ plan, steps }: Rollout): readonly string[] => {
  const unstarted = steps.filter(({ state }) => state === 'waiting' || state === 'skipped');
  return plan.verb === 'fix' ? [] : statement(plan, unstarted, ['was', 'were'], 'not touched');
};

/** Returns "aborted; node03 was not touched" for the reason "aborted". */
export const stoppedSummary = (reason: string, rollout: Rollout): string =>
  [reason, ...untouchedStatement(rollout)].join('; ');

const resultText = (plan: RolloutPlan, action: Action): string =>
  `${stepLabel(plan, action.plan.target)}: ${action.storedMessage ?? action.message}`;

/**
 * Returns the result of the first step that has failed, and then counts the other failures or names what is left. The
 * `retracted` steps, which have lost their success, may belong to the rollout that this one continues.
 */
export const failedSummary = (rollout: Rollout, retracted: readonly Action[] = []): string => {
  const { plan, steps } = rollout;
  const [first, ...others] = new Set([
    ...retracted,
    ...steps.flatMap(({ action }) => (action === undefined || isGoodOutcome(action.outcome) ? [] : action)),
  ]);
  const failure = first === undefined ? 'a step has failed' : resultText(plan, first);
  return others.length > 0
    ? `${failure}; ${plural(others.length, 'other step')} did not succeed either`
    : stoppedSummary(failure, rollout);
};

/** The state that a successful step has verified. */
const verifiedState = ({ verb, steps }: RolloutPlan, cluster: Cluster): string => {
  if (verb === 'stop') return 'stopped';
  const runsServices = steps.every(({ plan }) => !plan.isJob && plan.target.kind !== 'step');
  if (verb === 'fix' || !runsServices || !(verbs[verb].needsHealth || verb === 'reload')) return 'done';
  return steps.some(({ plan }) => hasWeakChecks(cluster, plan)) ? 'running' : 'healthy';
};

/** A step whose effect is in doubt is named, although the outage is over. */
const fixedSummary = ({ plan, steps }: Rollout, cluster: Cluster): string => {
  const remaining = ignoredCauses(cluster, plan.ignoredSubjects).map(({ where }) => where);
  const state =
    remaining.length === 0
      ? 'nothing is down'
      : `the outage is over; left alone: ${shortList(remaining, MAX_LISTED_NAMES)}`;
  const doubtful = steps.find(({ action }) => action?.outcome === 'unverified')?.action;
  return doubtful === undefined
    ? state
    : `${state}, but a step is not verified (${withoutStillStopped(resultText(plan, doubtful))})`;
};

/** Returns "node01 and node02 are healthy", or "nothing is down" for a fix. */
export const doneSummary = (rollout: Rollout, cluster: Cluster): string => {
  const { plan, steps } = rollout;
  if (plan.verb === 'fix') return fixedSummary(rollout, cluster);
  // Nothing is verified after a typed command, so its result makes no claim about health.
  if (isAdHoc(plan.customCommand))
    return statement(plan, steps, ['has', 'have'], 'ended with exit 0').join('');
  const unverified = steps.filter(({ action }) => action?.outcome === 'unverified');
  const [result = ''] =
    unverified.length > 0
      ? statement(plan, unverified, IS, 'done, but nothing shows the effect')
      : statement(plan, steps, IS, verifiedState(plan, cluster));
  return result;
};

/**
 * Returns "not fixed: chainfire on node02, failed, exit 3". If the step for that cause has failed, its result takes the
 * place of the cause, because it quotes the latest error.
 */
export const notFixedText = ({ plan, steps }: Rollout, cluster: Cluster): string => {
  const [cause] = cluster.causes;
  if (cause === undefined) return `not fixed: ${worsenedRequestsText(cluster) ?? 'something is still down'}`;
  const attempt = steps.find((step) => hasSubject(cause, step.plan.target))?.action;
  const text =
    attempt === undefined || isGoodOutcome(attempt.outcome)
      ? `${cause.where}, ${causeText(cause)}`
      : resultText(plan, attempt);
  return `not fixed: ${text}`;
};

/** Names those of the `earlier` steps of a fix that cannot run now, each with its reason; empty if there are none. */
export const skippedStepsText = (
  rollout: Rollout,
  earlier: readonly RolloutStep[],
  cluster: Cluster,
): string => {
  const names = earlier.flatMap(({ plan }) => {
    const reason = fixStepObstacle(cluster, plan);
    return reason === undefined ? [] : `${stepLabel(rollout.plan, plan.target)} (${reason})`;
  });
  return names.length === 0 ? '' : `skipped ${shortList(names, MAX_LISTED_NAMES)}`;
};
