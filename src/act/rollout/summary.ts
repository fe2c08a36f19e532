/** Writes the sentence with which a rollout ends: how far it came, which steps failed, and which did not run. Pure. */

import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/own-command.ts';
import { endedWell } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Rollout, RolloutStep } from '../../model/rollout.ts';
import { formatTook, plural, shortList } from '../../model/text/durations.ts';
import { worseRequests } from '../outcome/requests.ts';
import { stepLabel } from '../plan/rollout-text.ts';
import { whyNotNow } from './fix.ts';

const NAMED_MAX = 4;

/** Returns "done node01, node02" for the label "done"; nothing if there are no names. */
const labelled = (label: string, names: readonly string[]): readonly string[] =>
  names.length === 0
    ? []
    : [`${label} ${names.length > NAMED_MAX ? shortList(names, NAMED_MAX) : names.join(', ')}`];

/** Names a step, with the reason why a fix does not run it now, or else with its role if it is a leader. */
const stepName = ({ plan }: Rollout, step: RolloutStep, cluster: Cluster): string => {
  const why = plan.verb === 'fix' && step.state === 'waiting' ? whyNotNow(cluster, step.plan) : undefined;
  const remark = why ?? (step.role === 'leader' && !isAdHoc(plan.own) ? 'leader' : undefined);
  return `${stepLabel(plan, step.plan.target)}${remark === undefined ? '' : ` (${remark})`}`;
};

const doneSteps = ({ steps }: Rollout): readonly RolloutStep[] =>
  steps.filter(({ action }) => endedWell(action?.outcome));

/** Lists the steps that failed or could not be verified, those that did not begin, and those that a fix left out. */
const shortfalls = (rollout: Rollout, cluster: Cluster): readonly string[] => {
  const { plan, steps } = rollout;
  const failures = steps.flatMap(({ action }) =>
    action === undefined || action.outcome === 'succeeded'
      ? []
      : `${stepLabel(plan, action.plan.target)}: ${action.wordsToKeep ?? action.words}`,
  );
  const waiting = steps
    .filter(({ state }) => state === 'waiting')
    .map((step) => stepName(rollout, step, cluster));
  const leftOut =
    plan.verb === 'fix' ? plan.leftOut.map(({ target, why }) => `${targetName(target)} (${why})`) : [];
  return [
    ...failures.slice(0, NAMED_MAX),
    ...labelled('not started', waiting),
    ...labelled('left out', leftOut),
  ];
};

/** Returns "aborted; done node02; not started node03" for the reason "aborted". */
export const stoppedSummary = (why: string, rollout: Rollout, cluster: Cluster): string => {
  const names = doneSteps(rollout).map((step) => stepName(rollout, step, cluster));
  const [done = 'none done'] = labelled('done', names);
  return [why, done, ...shortfalls(rollout, cluster)].join('; ');
};

/** Returns "3 of 3 done in 0:40", or "2 steps done in 0:40; nothing is down" for a fix. */
export const doneSummary = (rollout: Rollout, cluster: Cluster, tookMs: number): string => {
  const { length } = doneSteps(rollout);
  const took = `done in ${formatTook(tookMs)}`;
  const result =
    rollout.plan.verb === 'fix'
      ? `${plural(length, 'step')} ${took}; nothing is down`
      : `${length} of ${rollout.steps.length} ${took}`;
  return [result, ...shortfalls(rollout, cluster)].join('; ');
};

/** Returns "not fixed: chainfire on node02, failed, exit 3". */
export const notFixedText = (cluster: Cluster): string => {
  const [cause] = cluster.causes;
  const failures = worseRequests(cluster) ?? 'something is still down';
  return `not fixed: ${cause === undefined ? failures : `${cause.where}, ${causeText(cause)}`}`;
};

/** Names those of the `earlier` steps of a fix that cannot run now, each with its reason; empty if there are none. */
export const passedOverText = (
  rollout: Rollout,
  earlier: readonly RolloutStep[],
  cluster: Cluster,
): string => {
  const blocked = earlier.filter((step) => whyNotNow(cluster, step.plan) !== undefined);
  const names = blocked.map((step) => stepName(rollout, step, cluster));
  return labelled('skipped', names).join();
};
