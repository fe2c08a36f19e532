/**
 * Builds the lines of the confirmation that only a rollout of several steps has, apart from their table. A gated
 * rollout waits for health between its batches. A fix is the rollout of all automatic repair steps.
 */

import { causesRemainingAfter } from '../../act/plan/fix-steps.ts';
import { plannedSteps } from '../../act/plan/steps.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import type { Topology } from '../../model/topology.ts';
import { stepText } from '../frame/progress-banner.tsx';
import {
  type Detail,
  type Entry,
  expectedDurationSentence,
  labelledEntries,
  optionalEntry,
  spanText,
  unitsText,
} from './entry.ts';

/** Says in which state a fix leaves the cluster, what it leaves to a person, and which further units it starts. */
const fixEntries = (plan: RolloutPlan, cluster: Cluster, detail: Detail): readonly Entry[] => {
  const unfixedCauses = causesRemainingAfter(cluster, plan).map(({ where }) => where);
  const result =
    unfixedCauses.length === 0
      ? optionalEntry(
          'result',
          `If ${plan.steps.length === 1 ? 'this' : 'every step'} works, nothing will be down.`,
        )
      : optionalEntry('result', `This will not fix ${listNames(unfixedCauses)}.`, 'degraded');
  // The table of the steps already names the services that a bring-up starts, so "starts" repeats them only in full detail.
  const hasOrder = plan.steps.length > 1;
  const stepsToDetail = plan.steps.filter(
    (step) => detail === 'full' || !hasOrder || step.plan.verb !== 'bring-up',
  );
  const starts = [...new Set(stepsToDetail.flatMap((step) => step.plan.starts))];
  const [manualStep, ...otherManualSteps] = plannedSteps(cluster).filter(
    ({ action, retry, lastResort, isRefused }) => !action && !retry && !lastResort && !isRefused,
  );
  const more = otherManualSteps.length === 0 ? '' : `, and ${otherManualSteps.length} more`;
  return [
    ...(plan.steps.length === 0 ? [] : result),
    ...optionalEntry('for you', manualStep && `${manualStep.message} (${manualStep.why})${more}`),
    ...optionalEntry('starts', starts.length === 0 ? undefined : unitsText(starts, cluster.topology, detail)),
  ];
};

/** Names the step of a fix that the operator has selected. */
export const selectedStepEntries = (
  { steps }: RolloutPlan,
  name: string | undefined,
  topology: Topology,
): readonly Entry[] => {
  const step = steps.find(({ plan }) => targetName(plan.target) === name);
  return optionalEntry('selected', step && stepText(topology, step.plan), 'strong');
};

export const leftOutEntries = ({ leftOut }: RolloutPlan): readonly Entry[] => {
  const texts = [...Map.groupBy(leftOut, ({ why }) => why)].map(
    ([why, group]) => `${listNames(group.map(({ target }) => targetName(target)))}: ${why}`,
  );
  return labelledEntries('skips', texts, 'degraded');
};

/** Lists the targets that are left out, and the result of a fix. */
export const scopeEntries = (plan: RolloutPlan, cluster: Cluster, detail: Detail): readonly Entry[] => [
  ...leftOutEntries(plan),
  ...(plan.verb === 'fix' ? fixEntries(plan, cluster, detail) : []),
];

/** True if some steps of a fix run in parallel. Stages count from 1, so there are then fewer stages than steps. */
const hasSharedStage = ({ steps }: RolloutPlan): boolean => (steps.at(-1)?.stage ?? Infinity) < steps.length;

/** Says what each step of a gated rollout waits for, and what happens after a failure. */
const waitText = (plan: RolloutPlan): string => {
  const { verb, gateMs } = plan;
  if (verb === 'fix')
    return 'Each step waits for those with lower numbers, and is skipped if it is no longer needed. The fix continues if a start fails.';
  return `Each one waits until the previous one is healthy${plan.quorum.length > 0 ? ', all quorums have their votes' : ''} and nothing new is broken. It stops at the first failure, or after waiting ${formatAge(gateMs)}.`;
};

const batchText = (plan: RolloutPlan): string => {
  const { gated, batch, steps } = plan;
  const duration = expectedDurationSentence(plan);
  if (steps.length < 2) return duration.trim();
  if (!gated) return `All at once.${duration}`;
  if (hasSharedStage(plan)) return `Steps with the same number run in parallel.${duration}`;
  return `${batch === 1 ? 'One' : Math.min(batch, steps.length)} at a time.${duration}`;
};

const NO_CANARY = 'There is no canary, so a version that fails after a few seconds may reach all instances.';

const canaryText = ({ canaryMs, batch }: RolloutPlan): string | undefined =>
  canaryMs
    ? `${batch === 1 ? 'The first' : 'The first batch'} is a canary: it must work for ${spanText(canaryMs)} before the rest follow.`
    : undefined;

/** The title and the table of a summary already say how many steps run at a time. */
const briefPaceText = (plan: RolloutPlan): string => {
  const canary = plan.canaryMs ? `The first is a canary for ${spanText(plan.canaryMs)}.` : '';
  return `${canary}${expectedDurationSentence(plan)}`.trim();
};

/** Says how many steps run at a time, and what the rollout waits for between them. */
export const paceEntries = (plan: RolloutPlan, detail: Detail): readonly Entry[] => {
  const noCanary = optionalEntry('canary', plan.canaryMs === 0 ? NO_CANARY : undefined, 'flag');
  if (detail === 'brief') return [...optionalEntry('timing', briefPaceText(plan) || undefined), ...noCanary];
  const waitSentence = plan.gated && plan.steps.length > 1 && waitText(plan);
  return [
    ...optionalEntry('timing', [batchText(plan), waitSentence].filter(Boolean).join(' ') || undefined),
    ...optionalEntry('canary', canaryText(plan)),
    ...noCanary,
    ...optionalEntry('canary', plan.finished && 'The rollout also stops if one of its finished steps fails.'),
  ];
};
