/** Takes several failing instances together: what they have in common, and the cause that they make. */

import { instanceSubject, type RootCause } from '../../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../../model/cluster.ts';
import type { Reason } from '../../../model/reason.ts';
import { mostRelevantLine } from '../../logs/error-line.ts';
import { knownLine } from '../../logs/known-errors.ts';
import { newLinesAt, templateOf } from '../../logs/new-lines.ts';
import { reasonText, withoutChanging } from '../../reasons/text.ts';
import { type CauseDraft, type FaultyInstance, instanceRoot } from './rule.ts';
import { earliestBeforeStart, firstChange, unhealthySince } from './timing.ts';

/** The instance's reason without values that change at every poll, such as the number of restarts or the latency. */
export const steadyReason = ({ verdict, reason }: InstanceState): Reason | undefined =>
  withoutChanging(reason, verdict === 'down');

/** The reason that most of the instances have; if several are equally common, the first. Reasons that read alike are one. */
export const commonReason = (instances: readonly InstanceState[]): Reason | undefined => {
  const groups = [...Map.groupBy(instances.map(steadyReason), reasonText).values()];
  const most = Math.max(0, ...groups.map((group) => group.length));
  return groups.find((group) => group.length === most)?.[0];
};

/** The value that all have; undefined if they differ. */
export const unanimous = <T>([first, ...others]: readonly T[]): T | undefined =>
  others.every((one) => one === first) ? first : undefined;

/** The first of the log lines, if all say the same but for numbers, ids and addresses. */
export const commonLine = (lines: readonly (string | undefined)[]): string | undefined =>
  unanimous(lines.map((line) => line && templateOf(line))) === undefined ? undefined : lines[0];

/** The new error of instances whose units still run. */
export const readRunningLogs = (
  { instances }: CauseDraft,
  { facts }: JudgedCluster,
): Pick<RootCause, 'log'> => ({
  log: commonLine(
    instances.map((one) => {
      const lines = newLinesAt(facts, one.node, one.unit?.unit ?? '', unhealthySince(one));
      return mostRelevantLine(lines, knownLine(lines));
    }),
  ),
});

/** One cause for instances that fail alike. */
export const draftInstances = (found: readonly FaultyInstance[], what: string): CauseDraft<never> => {
  const instances = found.map(({ instance }) => instance);
  const byNode = [...Map.groupBy(found, ({ instance }) => instance.node)];
  return {
    subjects: instances.map(instanceSubject),
    instances,
    nodes: new Map(byNode.map(([node, here]) => [node, firstChange(here.map(({ changed }) => changed))])),
    what,
    reason: found[0]?.fault.reason ?? commonReason(instances),
    sinceMs: Math.min(...instances.map(unhealthySince)),
    beforeStartMs: earliestBeforeStart(found),
    roots: instances.map(instanceRoot),
  };
};
