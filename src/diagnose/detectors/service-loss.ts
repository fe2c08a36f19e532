/**
 * Detects the services that are down, blocked or degraded as a whole. These findings are symptoms: they describe what
 * the service's callers get, such as a lost quorum, and are linked to the causes of its failing members afterwards.
 */

import { isCausedByPeer, statusFaultOf } from '../../facts/health-response.ts';
import type { ClusterHealth, InstanceState, QuorumState, ServiceState } from '../../model/cluster.ts';
import { unanimous } from '../../model/collections.ts';
import { serviceSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { isTriggeredOneshot } from '../../model/unit-state.ts';
import { isVoter, isVoting } from '../../model/votes.ts';
import { isNotServing, isPrimaryLost, isRefusing, reportsRefusal } from '../health/check-verdict.ts';
import { frontFailingEverywhere, hasHangingPages } from '../health/front-checks.ts';
import { replicaLoopText } from '../health/missing-primary.ts';
import { concurrentLeadersOf } from '../health/split.ts';
import { concurrentLeadersSentence, separateClustersSentence } from '../reasons/group-text.ts';
import { commonReason, reasonText, shortText, soleCheckReason, steadyReason } from '../reasons/text.ts';
import { doRequestsWork } from '../signals/entry-points.ts';
import type { Detection, Detector, Template } from './detector.ts';

type LossDescription = Omit<Detection, 'subjects'>;

const REPLICAS_ONLY = 'All writes fail. The replicas serve only reads.';

const quorumLost = (
  title: string,
  members: readonly InstanceState[],
  quorum: QuorumState,
): LossDescription => {
  const { votes, expected, needed } = quorum;
  // The check that reports a member's role may be the last to answer.
  const unknownMembers = members.filter(({ verdict, reason, checks }) =>
    verdict === 'degraded'
      ? checks.some((check) => check.verdict === 'unknown')
      : verdict === 'unknown' && reason?.kind !== 'node-unreachable',
  );
  const unwatchedCount = expected - members.filter(isVoter).length;
  const possibleVotes =
    votes + unwatchedCount + unknownMembers.filter((one) => isVoter(one) && !isVoting(one)).length;
  // Members that are not observed may vote, so the exact number of votes is not always known.
  const count = possibleVotes > votes && possibleVotes < needed ? `at most ${possibleVotes}` : votes;
  const explanation = unanimous(members.filter(isVoting).map(({ reason }) => statusFaultOf(reason)?.message));
  return {
    priority: 'quorum-lost',
    summary:
      votes < needed
        ? `${title} has lost its quorum: ${count} of ${plural(expected, 'vote')}, ${needed} needed.`
        : `${title} has no leader: ${explanation ?? `${votes} of ${expected} members answer`}.`,
    impact: 'It accepts no changes until enough members are back.',
  };
};

const twoLeaders = (
  title: string,
  nodes: readonly NodeName[],
  { primaries }: ServiceState,
): LossDescription => ({
  priority: 'split-brain',
  summary: concurrentLeadersSentence(title, nodes, primaries?.isSplit),
  impact: `It counts as down, because the ${nodes.length === 2 ? 'two ' : ''}sides may accept different changes.`,
});

/** The most common reason of the instances, and only the nodes that have exactly this reason. */
const mainReasonOf = (instances: readonly InstanceState[]) => {
  const reason = commonReason(instances.map(steadyReason));
  const withThisReason = instances.filter(
    (instance) => reasonText(steadyReason(instance)) === reasonText(reason),
  );
  return { reason, nodes: withThisReason.map(({ node }) => node) };
};

/** Names the members outside `namedNodes`, with their reason if they share one; empty if there are none. */
const otherMembersText = (members: readonly InstanceState[], namedNodes: readonly NodeName[]): string => {
  const otherMembers = members.filter(({ node }) => !namedNodes.includes(node));
  if (otherMembers.length === 0) return '';
  const nodes = otherMembers.map(({ node }) => node);
  const explanation = unanimous(otherMembers.map((member) => shortText(steadyReason(member))));
  return ` It is also unavailable on ${nodesPhrase(nodes, members.length)}${explanation ? `: ${explanation}` : ''}.`;
};

/** Describes a service of which no member serves its callers. */
const noMemberServes = (
  service: ServiceState,
  title: string,
  members: readonly InstanceState[],
): LossDescription => {
  const failsOn = (nodes: readonly NodeName[], reason: Reason | undefined): string =>
    `${title} fails on ${nodesPhrase(nodes, members.length)}: ${reasonText(reason)}.`;
  // The other members may be healthy, like the replicas of a primary that accepts no changes.
  const refusingMembers = members.filter(reportsRefusal);
  if (refusingMembers.length > 0) {
    const faultyMembers = refusingMembers.filter((member) => !isCausedByPeer(member));
    const { reason, nodes } = mainReasonOf(faultyMembers.length > 0 ? faultyMembers : refusingMembers);
    const writes = service.failingPrimary && { impact: REPLICAS_ONLY, overridesMatrix: true };
    return { summary: failsOn(nodes, soleCheckReason(reason)), ...writes };
  }
  const failingFront = members.every(isRefusing) ? undefined : frontFailingEverywhere(members);
  if (failingFront !== undefined) {
    const runningNodes = members.flatMap(({ node, verdict }) => (verdict === 'degraded' ? node : []));
    const impact = `Requests through ${title} fail${failingFront.clientFailure === 'page' ? '' : ' for that backend'}.`;
    return { summary: failsOn(runningNodes, failingFront.reason), impact, overridesMatrix: true };
  }
  const downMembers = members.filter(({ verdict }) => verdict === 'down');
  const failingMembers = downMembers.length > 0 ? downMembers : members;
  const { reason = service.reason, nodes: nodesWithReason } = mainReasonOf(failingMembers);
  // The pages of one server begin and cease to fail one by one, which must not change the headline.
  const pageReason = members.every(isRefusing) ? frontFailingEverywhere(members)?.reason : undefined;
  const explanation =
    reason?.kind === 'stopped-with-dependency' ? shortText(reason) : reasonText(pageReason ?? reason);
  const predicate = members.every(isRefusing) || failingMembers.every(hasHangingPages) ? 'fails' : 'is down';
  return {
    summary: ({ obstacle }) => {
      const nodes = obstacle === undefined ? nodesWithReason : failingMembers.map(({ node }) => node);
      const othersText = otherMembersText(members, nodes);
      return `${title} ${predicate} on ${nodesPhrase(nodes, members.length)}: ${obstacle ?? explanation}.${othersText}`;
    },
  };
};

/** Describes a group of which only standbys serve; undefined for any other. */
const primaryLost = (
  service: ServiceState,
  title: string,
  instances: readonly InstanceState[],
  cluster: ClusterHealth,
) => {
  const members = instances.map((one) => ({ ...one, unreachable: isNodeUnreachable(cluster, one.node) }));
  if (!isPrimaryLost(members)) return undefined;
  const lostMembers = members.filter(isNotServing);
  const isLoop = service.primaries?.missing?.isLoop;
  if (isLoop || lostMembers.length === 0) {
    const summary = `${title} has no primary: ${isLoop ? replicaLoopText(cluster, service.name) : 'all of its members are replicas'}.`;
    return { summary, impact: REPLICAS_ONLY, overridesMatrix: true };
  }
  const primaries = lostMembers.filter(({ fixedRole }) => fixedRole !== 'standby');
  const { reason, nodes } = mainReasonOf(primaries.length > 0 ? primaries : lostMembers);
  const summary: Template = ({ obstacle }) =>
    `${title} has lost its primary on ${sentenceList(nodes)}: ${obstacle ?? reasonText(soleCheckReason(reason))}.`;
  const impact = members.some(({ fixedRole }) => fixedRole)
    ? 'All writes fail. A replica serves only reads, and does not take over by itself.'
    : REPLICAS_ONLY;
  return { summary, impact, overridesMatrix: true };
};

const describeLoss = (service: ServiceState, cluster: ClusterHealth): LossDescription => {
  const { name, verdict, reason, quorum } = service;
  const title = serviceTitle(cluster.topology, name);
  if (verdict !== 'down') {
    const summary = `${title} is ${verdict}${reason ? `: ${reasonText(reason)}` : ''}.`;
    return { verdict, priority: verdict === 'blocked' ? 'notice' : 'symptom', summary };
  }
  const members = membersOf(cluster, name);
  const leaders = concurrentLeadersOf(service);
  // An outage counts as degraded while the configured user requests succeed, and so does a failed timer job.
  // Two leaders lose data even then.
  const isMinor = doRequestsWork(cluster) || members.every(({ unit }) => unit && isTriggeredOneshot(unit));
  const severity = leaders.length === 0 && isMinor ? 'degraded' : 'down';
  if (quorum?.status === 'lost') return { verdict: severity, ...quorumLost(title, members, quorum) };
  if (quorum && service.clusters) {
    const summary = separateClustersSentence(title, service.clusters);
    const impact = 'It counts as down, because each cluster has its own data.';
    return { verdict: 'down', priority: 'split-brain', summary, impact };
  }
  if (leaders.length > 0) return { verdict: severity, ...twoLeaders(title, leaders, service) };
  const loss = primaryLost(service, title, members, cluster) ?? noMemberServes(service, title, members);
  return { verdict: severity, priority: 'service-down', ...loss };
};

export const serviceLoss: Detector = {
  kind: 'service-impaired',
  title: 'Service impaired',
  condition: 'A service as a whole is down, degraded or blocked, for example because it has lost its quorum.',
  role: 'symptom',
  detect: (cluster) =>
    [...cluster.services.values()]
      // A service that is blocked only in part adds nothing to the finding about what blocks it.
      .filter(
        ({ verdict, partlyBlockedBy }) =>
          ['down', 'degraded', 'blocked'].includes(verdict) && !partlyBlockedBy,
      )
      .map((service) => ({
        subjects: [serviceSubject(service.name)],
        reason: service.reason,
        ...describeLoss(service, cluster),
      })),
};
