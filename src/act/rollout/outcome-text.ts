/** Describes how a rollout ended: what is done and what was not touched. Pure. */

import type { OperationPlan, OperationStep } from '../../model/rollout.ts';
import { formatTook, plural } from '../../model/text/durations.ts';
import { stepLabel } from '../plan/rollout-text.ts';

const NAMED_MAX = 4;

const named = (plan: OperationPlan, steps: readonly OperationStep[]): string => {
  const names = steps.map(
    ({ plan: { target }, role }) => `${stepLabel(plan, target)}${role === 'leader' ? ' (leader)' : ''}`,
  );
  const rest = names.length - NAMED_MAX;
  return rest > 0 ? `${names.slice(0, NAMED_MAX).join(', ')} and ${rest} more` : names.join(', ');
};

const isDone = (step: OperationStep): boolean => step.state === 'ended' && step.job.outcome === 'succeeded';

/** "; done node01; not started node03 (leader)". */
const rest = (plan: OperationPlan, steps: readonly OperationStep[]): string => {
  const done = steps.filter(isDone);
  const untouched = steps.filter(({ state }) => state === 'waiting' || state === 'skipped');
  return [
    done.length === 0 ? '; none done' : `; done ${named(plan, done)}`,
    ...(untouched.length === 0 ? [] : [`; not started ${named(plan, untouched)}`]),
  ].join('');
};

export const stoppedPartText = (why: string, plan: OperationPlan, steps: readonly OperationStep[]): string =>
  `${why}${rest(plan, steps)}`;

/** "node02: restarted, but not healthy after 30 s: down", for each step that did not succeed. */
export const failedPartText = (plan: OperationPlan, steps: readonly OperationStep[]): string =>
  steps
    .flatMap((step) =>
      step.state === 'ended' && step.job.outcome !== 'succeeded'
        ? [`${stepLabel(plan, step.plan.target)}: ${step.job.words}`]
        : [],
    )
    .join('; ');

/** "3 of 3 done in 0:42". */
export const doneText = (steps: readonly OperationStep[], tookMs: number): string =>
  `${steps.length} of ${plural(steps.length, 'done', 'done')} in ${formatTook(tookMs)}`;
