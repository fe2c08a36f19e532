/**
 * Builds the chain of evidence for an instance with a problem: its own symptom first, then each dependency that it
 * waits for, and the cause last. Pure.
 */

import { messageOn } from '../../logs/deciding-line.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState, StepState } from '../../model/cluster.ts';
import type { Evidence, Finding, FindingId } from '../../model/finding.ts';
import {
  hasSubject,
  instanceSubject,
  nodeSubject,
  serviceSubject,
  stepSubject,
} from '../../model/finding.ts';
import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf, instancesAmong, stepOn, subjectStep, unitNameAt } from '../../model/lookup.ts';
import { plural } from '../../model/text/durations.ts';
import { closure } from '../../model/topology/graph.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit.ts';
import { causeText } from '../reasons/cause-text.ts';
import { reasonText } from '../reasons/text.ts';

const lastLog = (cluster: Cluster, node: NodeName, unit: UnitName = ''): string => {
  const message = messageOn(cluster, node, unit);
  return message === undefined ? '' : `, last log: ${message}`;
};

/** Describes the instance's own symptom, whatever the cause is. */
const symptomText = ({ verdict, reason, checks, blockedBy, unit }: InstanceState): string => {
  if (verdict !== 'blocked') return reasonText(reason);
  if (unit !== undefined && isIdle(unit)) {
    return `${unit.inactiveEnterMs ? 'stopped with' : 'not started without'} ${blockedBy?.service ?? 'it'}`;
  }
  const reasons = checks.map((check) => reasonText(check.reason)).filter((text) => text !== '');
  return reasons.join(', ') || reasonText(reason);
};

/** `cause` is set if the instance is a subject of that cause. The link then quotes the instance's log. */
const instanceLink = (cluster: Cluster, instance: InstanceState, cause?: FindingId): Evidence => {
  const log = cause === undefined ? '' : lastLog(cluster, instance.node, unitNameAt(cluster, instance));
  return { subject: instanceSubject(instance), words: `${symptomText(instance)}${log}`, cause };
};

const stepLink = (cluster: Cluster, step: StepState, node: NodeName, cause?: FindingId): Evidence => {
  const behind = step.by === undefined ? '' : ` behind ${unitLabel(step.by)}`;
  const log = cause === undefined ? '' : lastLog(cluster, node, step.unit);
  return { subject: stepSubject(step, node), words: `${reasonText(step.reason)}${behind}${log}`, cause };
};

/** The link for a cause. If the cause is a single instance or step, the link quotes its log. */
const causeLink = (cluster: Cluster, cause: Finding): Evidence => {
  const [subject] = cause.subjects.length === 1 ? cause.subjects : [];
  const [instance] = instancesAmong(cluster, subject ? [subject] : []);
  if (instance !== undefined) return instanceLink(cluster, instance, cause.id);
  const step = subject && subjectStep(cluster, subject);
  if (step !== undefined) return stepLink(cluster, step, cause.nodes[0] ?? '', cause.id);
  return { subject: { kind: 'cause', where: cause.where }, words: causeText(cause), cause: cause.id };
};

/** The links for a service that lacks votes or serves nobody: its state, and then its causes. */
const serviceLinks = (cluster: Cluster, service: ServiceName, cause: Finding): readonly Evidence[] => {
  const { quorum, reason } = cluster.services.get(service) ?? {};
  const subject = serviceSubject(service);
  const words = quorum
    ? `${quorum.votes} of ${plural(quorum.expected, 'vote')}, ${quorum.needed} needed`
    : reasonText(reason);
  const symptom = cluster.findings.find(
    (finding) => finding.causedBy.length > 0 && hasSubject(finding, subject),
  );
  return [{ subject, words }, ...(symptom?.causedBy ?? [cause]).map((one) => causeLink(cluster, one))];
};

/** The links for the first-boot steps that wait for each other, beginning with `unit`. */
const heldStepLinks = (cluster: Cluster, node: NodeName, unit: UnitName): readonly Evidence[] =>
  closure([unit], (name) => [stepOn(cluster, node, name)?.by ?? name])
    .flatMap((name) => stepOn(cluster, node, name) ?? [])
    .flatMap((step) => (step.state === 'held' ? stepLink(cluster, step, node) : []));

/** The chain from an instance to its cause; empty if the instance has no problem. */
export const evidenceFor = (cluster: Cluster, id: InstanceId): readonly Evidence[] => {
  const instance = cluster.instances.get(id);
  const cause = instance && causeOf(cluster, instance);
  if (instance === undefined || cause === undefined) return [];
  if (hasSubject(cause, instanceSubject(instance))) return [instanceLink(cluster, instance, cause.id)];
  const { service, node, blockedBy, unmet } = instance;
  const own = instanceLink(cluster, instance);
  if (hasSubject(cause, nodeSubject(node)) && blockedBy === undefined) {
    const observed = cause.evidence?.map((words) => ({ subject: nodeSubject(node), words })) ?? [];
    return [own, ...observed, causeLink(cluster, cause)];
  }
  // Services are judged in dependency order, so a chain of blockers has no cycle.
  if (blockedBy?.node) return [own, ...evidenceFor(cluster, instanceId(blockedBy.service, blockedBy.node))];
  if (unmet !== undefined) return [own, ...heldStepLinks(cluster, node, unmet), causeLink(cluster, cause)];
  const waitsForGroup = blockedBy !== undefined || cluster.services.get(service)?.quorum?.standing === 'lost';
  return [
    own,
    ...(waitsForGroup
      ? serviceLinks(cluster, blockedBy?.service ?? service, cause)
      : [causeLink(cluster, cause)]),
  ];
};

/** The longest chain of these instances, because it says most about their cause. */
export const longestEvidence = (cluster: Cluster, ids: readonly InstanceId[]): readonly Evidence[] =>
  ids
    .map((id) => evidenceFor(cluster, id))
    .reduce((longest, one) => (one.length > longest.length ? one : longest), []);
