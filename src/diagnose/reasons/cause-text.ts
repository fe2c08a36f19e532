/**
 * Formats the parts of a cause for views and reports. A cause is a finding (one detected problem) that is the root of
 * other failures. It has the time interval in which the fault began, the failing instances (`service@node`) that it
 * explains, and a chain of evidence.
 */

import type { ClusterFacts } from '../../model/cluster.ts';
import { type Evidence, type Finding, type SharedTag, subjectName } from '../../model/finding.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { plural } from '../../model/text/phrases.ts';

/** "failed, exit 3". If the affected nodes share a tag, such as a rack, adds how close together they failed. */
export const causeText = ({ why, sharedTag }: Pick<Finding, 'why' | 'sharedTag'>): string =>
  sharedTag === undefined
    ? why
    : `${why}, changed within ${Math.max(1, Math.ceil(sharedTag.withinMs / 1000))} s`;

/**
 * "all 4 nodes of rack-a" or "both nodes of rack-a"; only "3 nodes of rack-a" if others with the tag are not affected.
 */
export const taggedNodes = ({ all, tag }: SharedTag, count: number): string => {
  if (!all) return `${count} nodes of ${tag}`;
  return count === 2 ? `both nodes of ${tag}` : `all ${count} nodes of ${tag}`;
};

/** Half the length of the interval in which the fault began, in whole seconds and at least 1. */
export const uncertaintySeconds = ({ fromMs, toMs }: Finding['changeInterval']): number =>
  Math.max(1, Math.ceil((toMs - fromMs) / 2000));

/** True if the fault already existed at the first poll, and the node has no record of when it began. */
export const isAgeUnknown = (
  { predatesConsole, changeInterval }: Pick<Finding, 'predatesConsole' | 'changeInterval'>,
  { startedAtMs }: Pick<ClusterFacts, 'startedAtMs'>,
): boolean => predatesConsole === undefined && changeInterval.fromMs <= startedAtMs;

/** Lists instances with one entry per service: "chainfire@node01", "flaredb on 3 nodes". */
export const byService = (instances: readonly InstanceId[]): readonly string[] =>
  [...Map.groupBy(instances, (id) => splitInstanceId(id).name)].map(([service, ids]) =>
    ids.length === 1 ? (ids[0] ?? '') : `${service} on ${plural(ids.length, 'node')}`,
  );

/**
 * The instances that a cause explains: "7 instances: flaredb on 3 nodes, iam on 3 nodes, chainfire@node01"; empty if
 * none.
 */
export const explainsText = ({ explains }: Finding): string =>
  explains.length === 0 ? '' : `${plural(explains.length, 'instance')}: ${byService(explains).join(', ')}`;

/** The subject of a piece of evidence: "iam@node02", "chainfire on node02, node03". */
export const evidenceName = ({ subject }: Evidence): string =>
  subject.kind === 'cause' ? subject.where : subjectName(subject);

/** "iam@node02: 503 database disconnected". */
export const evidenceText = (evidence: Evidence): string => `${evidenceName(evidence)}: ${evidence.message}`;
