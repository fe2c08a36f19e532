/** Names rollouts and describes their progress. Every view, notice and record uses these texts. */

import { asSentence } from '../../diagnose/impact/user-impact.ts';
import type { ActionTarget } from '../../model/action.ts';
import { targetName, verbPhrase } from '../../model/actions/action-name.ts';
import { endedWell } from '../../model/actions/verbs.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';

/** "restart chainfire on 3 nodes", "stop 3 marked". */
export const rolloutName = ({ verb, name }: Pick<RolloutPlan, 'verb' | 'name'>): string =>
  `${verbPhrase(verb)} ${name}`;

/** The rollout's name, or how many of the requested targets remain when some are left out. */
const partly = ({ name, targets, steps }: RolloutPlan): string => {
  if (steps.length === 0 || steps.length === targets.length) return name;
  const count = `${steps.length} of ${targets.length}`;
  const services = new Set(targets.map((one) => (one.kind === 'instance' ? one.service : undefined)));
  const [service] = services;
  return services.size === 1 && service !== undefined ? `${service} on ${count} nodes` : `${count} targets`;
};

/** "Restart chainfire on 3 nodes", "Reset failed 3 marked", "Stop chainfire on 1 of 3 nodes". */
export const rolloutTitle = (plan: RolloutPlan): string =>
  asSentence(`${verbPhrase(plan.verb)} ${partly(plan)}`);

/** Names a target: "node02" when all targets belong to one service, else "chainfire@node02". A fix adds the verb. */
export const stepLabel = ({ verb, targets, steps }: RolloutPlan, target: ActionTarget): string => {
  const own = verb === 'fix' && steps.find(({ plan }) => targetName(plan.target) === targetName(target));
  if (own) return `${verbPhrase(own.plan.verb)} ${targetName(target)}`;
  const services = new Set(targets.map((one) => (one.kind === 'instance' ? one.service : '')));
  return services.size === 1 && target.kind === 'instance' ? target.node : targetName(target);
};

/** A fix has no step to do now, and the outage is not over. */
export const RECOVERING = 'waiting for the cluster to recover';

/** "2 of 3". */
export const progressText = ({ steps }: Rollout): string => {
  const ended = steps.filter((step) => step.state === 'ended').length;
  return `${ended} of ${steps.length}`;
};

/**
 * What the rollout does now, or how it ended: "node02 now, then ends", "node03 next, waiting for quorum 3/3: chainfire
 * has 2".
 */
export const rolloutText = ({ plan, state, asked, steps, words }: Rollout): string => {
  switch (state) {
    case 'done':
    case 'stopped':
    case 'paused':
      return words;
    case 'gate': {
      const next = steps.find((step) => step.state === 'waiting');
      return next === undefined || words === RECOVERING
        ? words
        : `${stepLabel(plan, next.plan.target)} next, ${words}`;
    }
    case 'running': {
      const running = steps.filter((step) => step.state === 'running');
      const labels = running.map((step) => stepLabel(plan, step.plan.target));
      const now = labels.length > 3 ? `${labels.length} at once` : labels.join(', ');
      const then = asked === 'pause' ? ', then waits' : asked === 'abort' ? ', then ends' : '';
      // Only a fix goes on after a failure.
      const failed = steps.findLast((step) => step.state === 'ended' && !endedWell(step.action.outcome));
      const after = failed === undefined ? '' : `${stepLabel(plan, failed.plan.target)} did not help; `;
      return `${plan.verb === 'fix' ? after : ''}${now === '' ? 'begins' : `${now} now`}${then}${words === '' ? '' : `; ${words}`}`;
    }
  }
};

/** The number of steps that have run without evidence of their effect. */
export const unverifiedCount = (steps: Rollout['steps']): number =>
  steps.filter((step) => step.state === 'ended' && step.action.outcome === 'unverified').length;
