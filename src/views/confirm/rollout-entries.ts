/**
 * Builds the lines of the confirmation that only a rollout of several steps has: its order and its pace. A gated
 * rollout waits for health between its batches. A fix is the rollout of all automatic repair steps.
 */

import { causesRemainingAfter } from '../../act/plan/fix-steps.ts';
import { roleLabel, stepLabel } from '../../act/plan/rollout-text.ts';
import { plannedSteps } from '../../act/plan/steps.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { PlannedStep, RolloutPlan } from '../../model/rollout.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import type { Topology } from '../../model/topology.ts';
import { stepText } from '../frame/progress-banner.tsx';
import {
  type Detail,
  type Entry,
  expectedDurationSentence,
  labelledEntries,
  NAMED_MAX,
  optionalEntry,
  spanText,
  unitsText,
} from './entry.ts';

/** "1. node02 (follower)  2. node01 (leader)"; targets that run side by side share a number. */
const orderText = (plan: RolloutPlan, topology: Topology): string => {
  const { steps, gated, batch } = plan;
  const listedSteps = steps.slice(0, NAMED_MAX);
  const numberedStep = (step: PlannedStep, index: number): string => {
    const number = gated ? `${Math.floor(index / batch) + 1}. ` : '';
    const role = step.role === 'plain' ? '' : ` (${roleLabel(topology, step)})`;
    return `${number}${stepLabel(plan, step.plan.target)}${role}`;
  };
  const omittedCount = steps.length - listedSteps.length;
  const labels = [...listedSteps.map(numberedStep), ...(omittedCount > 0 ? [`${omittedCount} more`] : [])];
  return labels.join(gated ? '  ' : ', ');
};

/** Returns one row for each stage of a fix. The steps are worded as in the header. */
const stageTexts = ({ steps }: RolloutPlan, topology: Topology): readonly string[] =>
  [...Map.groupBy(steps, ({ stage }, index) => stage ?? index + 1)].map(([stage, stageSteps]) => {
    const listedSteps = stageSteps
      .slice(0, NAMED_MAX)
      .map(
        (step) =>
          `${stepText(topology, step.plan)}${step.role === 'leader' ? ` (${roleLabel(topology, step)})` : ''}`,
      );
    return `${stage}. ${listedSteps.join(' · ')}${stageSteps.length > NAMED_MAX ? ` · ${stageSteps.length - NAMED_MAX} more` : ''}`;
  });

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
  // The "order" entry already names the services that a bring-up starts, so "starts" repeats them only in full detail.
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

/** Lists the steps in their order, and the targets that are left out. */
export const orderEntries = (plan: RolloutPlan, cluster: Cluster, detail: Detail): readonly Entry[] => {
  const isFix = plan.verb === 'fix';
  // The title names the only step of a fix.
  const stages = isFix && plan.steps.length > 1 ? stageTexts(plan, cluster.topology) : [];
  return [
    ...labelledEntries('order', isFix ? stages : [orderText(plan, cluster.topology)], 'plain'),
    ...leftOutEntries(plan),
    ...(isFix ? fixEntries(plan, cluster, detail) : []),
  ];
};

/** True if some steps of a fix run in parallel. Stages count from 1, so there are then fewer stages than steps. */
const hasSharedStage = ({ steps }: RolloutPlan): boolean => (steps.at(-1)?.stage ?? Infinity) < steps.length;

/** Says what a gated rollout does after a failure and, in full, what each step waits for. */
const waitText = (plan: RolloutPlan, detail: Detail): string => {
  const { verb, gateMs } = plan;
  if (verb === 'fix') {
    const failure = 'The fix continues if a start fails.';
    return detail === 'brief'
      ? failure
      : `Each step waits for those with lower numbers, and is skipped if it is no longer needed. ${failure}`;
  }
  if (detail === 'brief') return 'It stops at the first failure.';
  return `Each one waits until the previous one is healthy${plan.quorum.length > 0 ? ', all quorums have their votes' : ''} and nothing new is broken. It stops at the first failure, or after waiting ${formatAge(gateMs)}.`;
};

const batchText = (plan: RolloutPlan): string => {
  const { gated, batch, steps } = plan;
  const duration = expectedDurationSentence(plan);
  if (steps.length < 2) return duration.trim();
  if (!gated) return `All at once.${duration}`;
  if (hasSharedStage(plan)) return `Steps on the same line run in parallel.${duration}`;
  return `${batch === 1 ? 'One' : Math.min(batch, steps.length)} at a time.${duration}`;
};

/** The brief text names the key, for which a narrow frame has no room. The command line prints the full text. */
const canaryText = ({ canaryMs, batch }: RolloutPlan, detail: Detail): string | undefined => {
  if (canaryMs === undefined) return undefined;
  const subject = batch === 1 ? 'The first' : 'The first batch';
  const ending = detail === 'brief' ? '. Ctrl-T shortens that.' : ' before the rest follow.';
  return canaryMs === 0
    ? 'There is no canary, so a version that fails after a few seconds may reach all instances.'
    : `${subject} is a canary: it must work for ${spanText(canaryMs)}${ending}`;
};

/** Says how many steps run at a time, and what the rollout waits for between them. */
export const paceEntries = (plan: RolloutPlan, detail: Detail): readonly Entry[] => {
  const waitSentence = plan.gated && plan.steps.length > 1 && waitText(plan, detail);
  return [
    ...optionalEntry('timing', [batchText(plan), waitSentence].filter(Boolean).join(' ') || undefined),
    ...optionalEntry('canary', canaryText(plan, detail), plan.canaryMs === 0 ? 'flag' : undefined),
    ...optionalEntry('canary', plan.finished && 'The rollout also stops if one of its finished steps fails.'),
  ];
};
