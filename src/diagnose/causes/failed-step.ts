/** The cause where a first-boot step has failed. */

import { stepSubject } from '../../model/cause.ts';
import type { JudgedCluster, StepState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isSymptomStep, subjectStep, unitOn } from '../../model/lookup.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseRule, RANK, type Root, rootAt } from './parts/rule.ts';
import { memberLossText, noImpactText, placedService } from './parts/sentences.ts';
import { dateChange, earliestBeforeStart, earliestSince, pollBefore, stoppedAt } from './parts/timing.ts';
import { readFailedLogs, rerunFailed } from './unit-down.ts';

/** The steps that have failed by themselves, with their nodes. Those that an instance waits for come first. */
const failedSteps = (cluster: JudgedCluster, roots: readonly Root[]): ReadonlyMap<StepState, NodeName> => {
  const found = new Map<StepState, NodeName>();
  for (const { subject } of roots) {
    if (subject?.kind !== 'step') continue;
    const step = subjectStep(cluster, subject);
    if (step !== undefined) found.set(step, subject.node);
  }
  for (const { name, reachable, steps } of cluster.nodes.values()) {
    for (const step of steps) {
      if (reachable && step.state === 'failed' && !isSymptomStep(cluster, name, step)) found.set(step, name);
    }
  }
  return found;
};

const heldBy = ({ nodes }: JudgedCluster, node: NodeName, { unit }: StepState): readonly StepState[] =>
  nodes.get(node)?.steps.filter(({ by }) => by === unit) ?? [];

/** "failed, exit 1", without the number of attempts. */
const onceText = ({ reason }: StepState): string =>
  reasonText(reason.kind === 'step-failed' ? { ...reason, tries: 1 } : reason);

export const failedStep: CauseRule = {
  kind: 'step',
  hasUnitsDown: true,

  // One cause for each step, on however many nodes.
  find: (cluster, { roots }) => {
    const failed = [...failedSteps(cluster, roots)].map(([step, node]) => {
      const stoppedMs = stoppedAt(unitOn(cluster, node, step.unit), node, cluster);
      return { step, node, ...dateChange(stoppedMs, pollBefore(step.sinceMs, cluster.options), cluster) };
    });
    return [...Map.groupBy(failed, ({ step }) => step.unit).values()].flatMap((found) => {
      const [first] = found;
      if (first === undefined) return [];
      const subjects = found.map(({ step, node }) => stepSubject(step, node));
      const holds = heldBy(cluster, first.node, first.step).length;
      const because = first.step.reason;
      return {
        subjects,
        instances: [],
        nodes: new Map(found.map(({ node, changed }) => [node, changed])),
        what: first.step.name,
        reason: holds === 0 ? because : { kind: 'step-holds', because, steps: holds },
        sinceMs: earliestSince(found.map(({ step }) => step)),
        beforeStartMs: earliestBeforeStart(found),
        roots: subjects.map(rootAt),
      };
    });
  },

  inspect: readFailedLogs,

  headline: ({ nodes, subjects: [subject] }, cluster) => {
    const [node = ''] = nodes;
    const step = subject?.kind === 'step' ? subjectStep(cluster, { ...subject, node }) : undefined;
    if (step === undefined) return undefined;
    const where = onNodes(nodes, cluster.nodes.size);
    const service = placedService(cluster, step.service);
    const failure = `${step.name} on ${where} ${onceText(step)}`;
    const isUnmet = (on: NodeName): boolean =>
      instanceAt(cluster, { service: step.service ?? '', node: on })?.unmet === step.unit;
    if (service !== undefined && nodes.some(isUnmet)) {
      const lacks = `${service.title} has not ${service.quorum ? 'joined' : 'been set up'} on ${where}`;
      return {
        rank: RANK.unmet,
        sentence: [`${lacks}: ${step.name} ${onceText(step)}.`, `${failure}.`],
        users: memberLossText(service, cluster),
      };
    }
    const [held] = heldBy(cluster, node, step);
    const isHealthy = service?.verdict === 'ok' && `but ${service.title} is healthy`;
    const effect = held ? `and ${held.name} waits for it` : isHealthy;
    return {
      rank: RANK.warning,
      sentence: [...(effect ? [`${failure}, ${effect}.`] : []), `${failure}.`],
      users: noImpactText(service, cluster),
    };
  },

  steps: rerunFailed,
};
