/**
 * Lists what changed between two evaluations of the cluster, one event each, for the events view and the plain output.
 * A subject (node, instance, service or cluster) gets no event if a wider one already reports the same change.
 */

import { concurrentLeadersOf } from '../diagnose/health/split.ts';
import { causeText } from '../diagnose/reasons/cause-text.ts';
import { reasonText } from '../diagnose/reasons/text.ts';
import { verdictSentence } from '../diagnose/summary/headline.ts';
import type { Cluster, ClusterEvent, InstanceState, NodeState, ServiceState } from '../model/cluster.ts';
import { EPISODES_TO_RECUR } from '../model/fault-series.ts';
import { type Finding, hasSubject, instanceSubject } from '../model/finding.ts';
import { observedCondition } from '../model/health-conditions.ts';
import { type InstanceId, instanceId } from '../model/inventory.ts';
import { isNodeUnreachable, isOverdue } from '../model/lookup.ts';
import { listNodes } from '../model/text/name-lists.ts';

type Change = Pick<ClusterEvent, 'subject' | 'from' | 'to' | 'reason' | 'incidentId'>;

/** True if the node's own event covers this instance: the node is unreachable, or all its checks are overdue. */
const isCoveredByNode = (state: Cluster | undefined, instance: InstanceState): boolean =>
  state !== undefined && (isNodeUnreachable(state, instance.node) || isOverdue(state, instance));

const reachabilityOf = (node: NodeState | undefined): 'unreachable' | 'overdue' | 'responding' => {
  if (node?.reachable === false) return 'unreachable';
  return node?.overdue === undefined ? 'responding' : 'overdue';
};

/** Returns a change if the node has become unreachable, has stopped answering checks in time, or has recovered. */
const nodeChange = (before: NodeState | undefined, node: NodeState): Change[] => {
  const oldReachability = reachabilityOf(before);
  const newReachability = reachabilityOf(node);
  if (oldReachability === newReachability) return [];
  const recoveryText = oldReachability === 'unreachable' ? 'reachable again' : 'answers checks again';
  const reason = newReachability === 'responding' ? recoveryText : reasonText(node.reason);
  return [{ subject: { kind: 'node', name: node.name }, from: before?.verdict, to: node.verdict, reason }];
};

/** True if there is no result yet: the instance or one of its checks was never polled, or is being polled again. */
const hasNoResult = (instance: InstanceState | undefined): boolean =>
  instance === undefined ||
  (instance.verdict === 'unknown' &&
    (instance.ageMs === undefined || ['unseen', 'rechecking'].includes(instance.reason?.kind ?? '')));

/** True if the instance's data are stale while the console itself is too slow to poll. */
const isStaleFromLag = (cluster: Cluster | undefined, instance: InstanceState | undefined): boolean =>
  cluster?.oldestOutdatedAgeMs !== undefined && instance?.reason?.kind === 'stale';

/** Returns the change of an instance's verdict, unless it is routine or another event reports it. */
const instanceChange = (previous: Cluster | undefined, next: Cluster, instance: InstanceState): Change[] => {
  const before = previous?.instances.get(instance.id);
  const from = before && observedCondition(before).verdict;
  const { verdict: to, reason } = observedCondition(instance);
  if (isCoveredByNode(next, instance)) return [];
  const wasCoveredByNode = isCoveredByNode(previous, instance);
  const hasProblem = to !== 'ok' && to !== 'unknown';
  // An instance that is still down when its node answers again has had no event yet, so it gets one.
  if (from === to && !(wasCoveredByNode && hasProblem)) return [];
  // The node became unreachable or came back. That is its own event; a healthy instance that reappears needs none.
  const returnedHealthy = to === 'ok' && wasCoveredByNode;
  const isFirstResult = hasNoResult(instance) || (hasNoResult(before) && !hasProblem);
  // When the console itself lags, the cluster gets one event and the instances get none.
  const isLag = isStaleFromLag(next, instance) || (isStaleFromLag(previous, before) && !hasProblem);
  if (returnedHealthy || isFirstResult || isLag) return [];
  return [{ subject: instanceSubject(instance), from, to, reason: reasonText(reason) }];
};

/** The quorum's status, or `split`. A lost quorum outweighs a dispute about its leader. */
const quorumStatus = (service: ServiceState | undefined): string | undefined => {
  const quorum = service?.quorum;
  if (quorum === undefined) return undefined;
  const isSplit = quorum.status !== 'lost' && concurrentLeadersOf({ quorum }).length > 0;
  return isSplit ? 'split' : quorum.status;
};

/** True if none of the instances has answered yet, as with newly discovered checks. That is not a change. */
const awaitsFirstResults = (next: Cluster, instances: Iterable<InstanceId>): boolean =>
  [...instances].every((id) => next.instances.get(id)?.ageMs === undefined);

/** Returns a change if the status of the service's quorum has changed. Missing data at the start are no change. */
const quorumChange = (before: ServiceState | undefined, service: ServiceState, next: Cluster): Change[] => {
  const status = quorumStatus(service);
  const oldStatus = quorumStatus(before);
  if (status === undefined || status === oldStatus) return [];
  const wasKnown = oldStatus !== undefined && oldStatus !== 'unknown';
  const isConsoleLagging = Boolean(next.oldestOutdatedAgeMs);
  const awaitsData =
    status === 'unknown' && (!wasKnown || isConsoleLagging || awaitsFirstResults(next, service.instances));
  const hasQuorumBeforeVerdict = status === 'held' && !wasKnown && service.verdict === 'unknown';
  if (awaitsData || hasQuorumBeforeVerdict) return [];
  const reason = `${status === 'held' ? 'has quorum, ' : ''}${reasonText(service.reason)}`;
  return [
    { subject: { kind: 'service', name: service.name }, from: before?.verdict, to: service.verdict, reason },
  ];
};

/** Reports that a service whose nodes a cluster manager chooses has moved to other nodes. */
const placementChange = (
  before: ServiceState | undefined,
  { name, placed, verdict }: ServiceState,
): Change[] => {
  const [previousNodes = [], currentNodes = []] = [before?.placed?.nodes, placed?.nodes];
  const oldNodes = previousNodes.filter((node) => !currentNodes.includes(node));
  const newNodes = currentNodes.filter((node) => !previousNodes.includes(node));
  if (oldNodes.length === 0 || newNodes.length === 0) return [];
  const reason = `moved from ${listNodes(oldNodes)} to ${listNodes(newNodes)}`;
  return [{ subject: { kind: 'service', name }, from: before?.verdict, to: verdict, reason }];
};

const clusterEvent = (previous: Cluster | undefined, next: Cluster, reason: string): Change => ({
  subject: { kind: 'cluster' },
  from: previous?.verdict,
  to: next.verdict,
  reason,
  ...(next.incident && { incidentId: next.incident.id }),
});

/** Returns the text of a cluster event: the headline, unless that still says "Checking …" for a healthy cluster. */
const sentenceOf = ({ verdict, headline, findings }: Cluster): string =>
  verdict === 'ok' && headline.verdict === 'unknown'
    ? 'All units are running.'
    : verdictSentence({ findings, headline });

const clusterChange = (previous: Cluster | undefined, next: Cluster): Change[] => {
  const { phase } = next.incident ?? {};
  const isRepairNews =
    phase !== previous?.incident?.phase && (phase === 'recovering' || phase === 'unresolved');
  const hasRecovered = previous?.incident?.phase === 'recovering' && phase !== 'recovering';
  if (previous?.verdict === next.verdict && !isRepairNews && !hasRecovered) return [];
  const isStartingUp =
    next.verdict === 'unknown' && (previous === undefined || awaitsFirstResults(next, next.instances.keys()));
  return isStartingUp ? [] : [clusterEvent(previous, next, sentenceOf(next))];
};

/** True if the subject of the change is at fault in the cause, or is affected by it. */
const isAbout = (cause: Finding, { subject }: Change): boolean => {
  if (subject.kind === 'node') return hasSubject(cause, { kind: 'node', node: subject.name });
  if (subject.kind === 'service') return cause.services.includes(subject.name);
  return (
    subject.kind === 'instance' &&
    (hasSubject(cause, subject) || cause.explains.includes(instanceId(subject.service, subject.node)))
  );
};

const recurringCauses = (cluster: Cluster | undefined): readonly Finding[] =>
  cluster?.causes.filter(({ recurrence }) => (recurrence?.count ?? 0) > EPISODES_TO_RECUR) ?? [];

/**
 * Removes the changes that only repeat a recurring fault. Adds one cluster event when a fault starts to recur, and one
 * when it stops.
 */
const summariseRecurringFaults = (
  changes: readonly Change[],
  previous: Cluster | undefined,
  next: Cluster,
): readonly Change[] => {
  const recurringBefore = recurringCauses(previous);
  const recurringNow = recurringCauses(next);
  if (previous === undefined || recurringBefore.length + recurringNow.length === 0) return changes;
  const includesCause = (causes: readonly Finding[], { id }: Finding): boolean =>
    causes.some((cause) => cause.id === id);
  // These causes were present before, and recur now. Both versions of each are kept, because their subjects may differ.
  const ongoingCauses = [...recurringBefore, ...recurringNow].filter(
    (cause) => includesCause(previous.causes, cause) && includesCause(recurringNow, cause),
  );
  const areAllOngoing = [...previous.causes, ...next.causes].every((cause) =>
    includesCause(ongoingCauses, cause),
  );
  const startMessages = recurringNow
    .filter((cause) => !includesCause(recurringBefore, cause))
    .map((cause) => `${cause.where} fails repeatedly: ${causeText(cause)}`);
  const endMessages = recurringBefore
    .filter((cause) => !includesCause(recurringNow, cause) && previous.verdict === next.verdict)
    .map(
      (cause) =>
        `${cause.where} ${includesCause(next.causes, cause) ? 'now fails permanently' : 'no longer fails repeatedly'}`,
    );
  const isRepeat = (change: Change): boolean => {
    if (change.subject.kind === 'cluster') return areAllOngoing;
    // A subject that has recovered may be named only in the earlier version of its cause.
    const isRecovery = change.to === 'ok';
    return ongoingCauses.some(
      (cause) => isAbout(cause, change) && (isRecovery || recurringNow.includes(cause)),
    );
  };
  return [
    ...[...startMessages, ...endMessages].map((reason) => clusterEvent(previous, next, reason)),
    ...changes.filter((change) => !isRepeat(change)),
  ];
};

/**
 * True if `event` only repeats the last event of the cluster in `earlier` (newest first). That happens when new checks
 * are discovered: the cluster is unknown until they answer, which is no event, and then it is as it was before.
 */
export const isRepetition = (event: ClusterEvent, earlier: readonly ClusterEvent[]): boolean => {
  if (event.subject.kind !== 'cluster' || event.from !== 'unknown') return false;
  const last = earlier.find(({ subject, evidence }) => subject.kind === 'cluster' && !evidence);
  return last?.to === event.to && last.reason === event.reason;
};

/**
 * Lists the changes from one cluster state to the next, numbered from `nextSeq`, newest last: nodes that become
 * unreachable or come back, instances, quorums, the cluster. A node that is unreachable, or that
 * answers only over ssh, is one event and not one per service. The first result of a healthy instance is no event.
 */
export const diffEvents = (previous: Cluster | undefined, next: Cluster, nextSeq: number): ClusterEvent[] => {
  if (previous === next) return [];
  const changes: Change[] = [];
  if (previous?.nodes !== next.nodes) {
    for (const node of next.nodes.values()) changes.push(...nodeChange(previous?.nodes.get(node.name), node));
  }
  if (previous?.instances !== next.instances) {
    for (const instance of next.instances.values()) changes.push(...instanceChange(previous, next, instance));
  }
  if (previous?.services !== next.services) {
    for (const service of next.services.values()) {
      const before = previous?.services.get(service.name);
      changes.push(...quorumChange(before, service, next), ...placementChange(before, service));
    }
  }
  changes.push(...clusterChange(previous, next));
  return summariseRecurringFaults(changes, previous, next).map((change, index) => ({
    seq: nextSeq + index,
    atMs: next.atMs,
    ...change,
  }));
};
