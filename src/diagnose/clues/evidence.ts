/**
 * Turns a path through the causal graph into a chain of evidence: the effect first, and the cause last. Each entry of
 * the chain is one line on the screen, with a subject and what was observed about it. A step is a boot step: a one-shot
 * unit that sets a service up. Pure.
 */

import { messageOn } from '../../logs/deciding-line.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState, StepState } from '../../model/cluster.ts';
import type { CausalEdge, Evidence, Finding, FindingId, Subject } from '../../model/finding.ts';
import {
  hasSubject,
  instanceSubject,
  isSameSubject,
  nodeSubject,
  serviceSubject,
  stepSubject,
  subjectNode,
} from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { causeOf, explainedBy, instancesAmong, subjectStep, unitNameAt } from '../../model/lookup.ts';
import { plural } from '../../model/text/phrases.ts';
import { transitiveClosure } from '../../model/topology/graph.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit-state.ts';
import { detectorOf } from '../detectors/list.ts';
import { causeText } from '../reasons/cause-text.ts';
import { reasonText } from '../reasons/text.ts';

const lastLogSuffix = (cluster: Cluster, node: NodeName, unit: UnitName = ''): string => {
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

/** `cause` is set if the instance is a subject of that cause. The entry then quotes the instance's log. */
const instanceEvidence = (cluster: Cluster, instance: InstanceState, cause?: FindingId): Evidence => {
  const log = cause === undefined ? '' : lastLogSuffix(cluster, instance.node, unitNameAt(cluster, instance));
  return { subject: instanceSubject(instance), message: `${symptomText(instance)}${log}`, cause };
};

const stepEvidence = (cluster: Cluster, step: StepState, node: NodeName, cause?: FindingId): Evidence => {
  const blockerText = step.by === undefined ? '' : ` behind ${unitLabel(step.by)}`;
  const log = cause === undefined ? '' : lastLogSuffix(cluster, node, step.unit);
  return {
    subject: stepSubject(step, node),
    message: `${reasonText(step.reason)}${blockerText}${log}`,
    cause,
  };
};

/** Whether the cause has found something, such as a wait or a log record, that its subjects' state does not show. */
const hasDetailBeyondState = (cause: Finding): boolean =>
  Boolean(detectorOf(cause).delaysCallers ?? detectorOf(cause).onlyQuotesLog);

/** The entry for a cause. If the cause is a single instance or step, the entry quotes its log. */
const causeEvidence = (cluster: Cluster, cause: Finding): Evidence => {
  const [subject] = cause.subjects.length === 1 ? cause.subjects : [];
  const [instance] = instancesAmong(cluster, subject ? [subject] : []);
  if (instance !== undefined && !hasDetailBeyondState(cause))
    return instanceEvidence(cluster, instance, cause.id);
  const step = subject && subjectStep(cluster, subject);
  if (step !== undefined) return stepEvidence(cluster, step, cause.nodes[0] ?? '', cause.id);
  return {
    subject: { kind: 'cause', where: cause.where },
    message: detectorOf(cause).onlyQuotesLog ? `it logs: ${cause.log}` : causeText(cause),
    cause: cause.id,
  };
};

/** The entries for a service that lacks votes or serves nobody: its state, and then its causes. */
const serviceEvidence = (cluster: Cluster, service: ServiceName, cause: Finding): readonly Evidence[] => {
  const { quorum, reason } = cluster.services.get(service) ?? {};
  const subject = serviceSubject(service);
  const text = quorum
    ? `${quorum.votes} of ${plural(quorum.expected, 'vote')}, ${quorum.needed} needed`
    : reasonText(reason);
  const symptomFinding = cluster.findings.find(
    (finding) => finding.causedBy.length > 0 && hasSubject(finding, subject),
  );
  return [
    { subject, message: text, basis: 'same-group' },
    ...(symptomFinding?.causedBy ?? [cause]).map((one) => causeEvidence(cluster, one)),
  ];
};

/** The number of effects among which the longest chain is sought. A cause may explain thousands. */
const CHAINS_COMPARED = 12;

/** The edges from a subject to the cause. A cycle ends where it closes. */
const pathFrom = (subject: Subject, { edges = [] }: Finding): readonly CausalEdge[] => {
  const edgeFrom = (from: Subject | undefined): readonly CausalEdge[] => {
    const edge = from && edges.find(({ effect }) => isSameSubject(effect, from));
    return edge ? [edge] : [];
  };
  return transitiveClosure(edgeFrom(subject), ({ cause }) => edgeFrom(cause));
};

const edgeEvidence = (cluster: Cluster, { effect, basis, evidence }: CausalEdge): Evidence => {
  const [instance] = instancesAmong(cluster, [effect]);
  const step = subjectStep(cluster, effect);
  const failingInstance = instance?.verdict === 'ok' ? undefined : instance;
  const state = step
    ? stepEvidence(cluster, step, subjectNode(effect) ?? '').message
    : failingInstance && symptomText(failingInstance);
  return {
    subject: effect,
    message: [state, evidence].filter(Boolean).join('; ') || 'its requests wait',
    basis,
  };
};

/**
 * The entries for the edges of a path, followed by the one for its cause. The chain ends early at a whole service,
 * which lists its own causes, or at a subject of the cause. A node that is the cause is preceded by its observations.
 */
const pathEvidence = (
  cluster: Cluster,
  [edge, ...laterEdges]: readonly CausalEdge[],
  cause: Finding,
): readonly Evidence[] => {
  if (edge === undefined) return [causeEvidence(cluster, cause)];
  const { effect } = edge;
  if (effect.kind === 'service') return serviceEvidence(cluster, effect.service, cause);
  if (hasSubject(cause, effect)) {
    const [instance] = hasDetailBeyondState(cause) ? [] : instancesAmong(cluster, [effect]);
    return [instance ? instanceEvidence(cluster, instance, cause.id) : causeEvidence(cluster, cause)];
  }
  const node = nodeSubject(effect.node);
  const nodeObservations = laterEdges.length === 0 && hasSubject(cause, node) ? (cause.evidence ?? []) : [];
  return [
    edgeEvidence(cluster, edge),
    ...nodeObservations.map((text) => ({ subject: node, message: text })),
    ...pathEvidence(cluster, laterEdges, cause),
  ];
};

/**
 * The longest chain that ends at a cause. It begins with what users get, if that is measured. With `through`, it passes
 * that subject. Empty if the cause explains nothing else.
 */
export const evidenceChainOf = (cluster: Cluster, cause: Finding, through?: Subject): readonly Evidence[] => {
  const userSymptom = cluster.findings.find(
    (one) => detectorOf(one).measuresUsers && one.causedBy.some(({ id }) => id === cause.id),
  );
  const waitingSubjects =
    cause.edges?.flatMap(({ effect, basis }) => (basis === 'observed-wait' ? effect : [])) ?? [];
  const effects = userSymptom?.subjects.length
    ? userSymptom.subjects
    : [...explainedBy(cause, cluster).map(instanceSubject), ...waitingSubjects];
  const passesSubject = (path: readonly CausalEdge[]): boolean =>
    !through || hasSubject(cause, through) || path.some(({ effect }) => isSameSubject(effect, through));
  const longestChain = effects
    .slice(0, CHAINS_COMPARED)
    .map((effect) => pathFrom(effect, cause))
    .filter(passesSubject)
    .map((path) => pathEvidence(cluster, path, cause))
    .reduce((best, one) => (one.length > best.length ? one : best), []);
  if (userSymptom === undefined || (through && longestChain.length === 0)) return longestChain;
  const userEvidence: Evidence = {
    subject: { kind: 'cause', where: 'users' },
    message: [userSymptom.summary, userSymptom.impact].filter(Boolean).join(' ').replace(/\.$/u, ''),
    basis: 'dependency',
  };
  return [userEvidence, ...(longestChain.length > 0 ? longestChain : [causeEvidence(cluster, cause)])];
};

/** The entries for the users and for a cause share one kind of subject, but only a cause has a finding's id. */
export const isUserEvidence = ({ subject, cause }: Evidence): boolean => subject.kind === 'cause' && !cause;

/**
 * The chain for the page of an instance. It reaches back to the users if their requests suffer through the instance.
 */
export const evidenceChainThrough = (cluster: Cluster, instance: InstanceState): readonly Evidence[] => {
  const subject = instanceSubject(instance);
  const cause = causeOf(cluster, instance) ?? cluster.causes.find((one) => pathFrom(subject, one).length > 0);
  if (cause === undefined) return [];
  const fullChain = evidenceChainOf(cluster, cause, subject);
  const isMeasured = fullChain.some((entry) => entry.basis === 'observed-wait' || isUserEvidence(entry));
  return isMeasured ? fullChain : pathEvidence(cluster, pathFrom(subject, cause), cause);
};
