/** Says which members of a service need a cause, and which are to blame for the state of their group. Pure. */

import type { ClusterHealth, InstanceState, QuorumState } from '../../model/cluster.ts';
import { subjectShortName } from '../../model/finding.ts';
import { ownCondition } from '../../model/health-conditions.ts';
import { isNodeUnreachable, isUnhealthy, membersOf } from '../../model/lookup.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isVoter, leadsOrFollows } from '../../model/votes.ts';
import type { Detected } from '../detectors/detector.ts';
import { reportsRefusal } from '../health/check-verdict.ts';
import { isWorking } from '../health/quorum.ts';
import { concurrentLeadersOf, separatedNodesOf } from '../health/split.ts';
import { localFaultOfReason } from '../reasons/text.ts';

/** The member is known to have no vote at present, and is not merely without data. */
const givesNoVote = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  instance.memberRole === undefined &&
  !isWorking(instance) &&
  (instance.verdict !== 'unknown' || isNodeUnreachable(cluster, instance.node));

const suggestsNoLeader = (reason: InstanceState['reason']): boolean =>
  reason?.kind === 'response' || (reason?.kind === 'no-answer' && reason.failure === 'timeout');

/**
 * The member runs, but reports that it is unhealthy or has no leader, as any member does that reaches too few peers. A
 * request that needs a leader may hang meanwhile. A member that contradicts its group has a different fault.
 */
const isWithoutPeers = (member: InstanceState): boolean =>
  ownCondition(member).verdict === 'degraded' &&
  (member.memberRole === 'candidate' ||
    member.checks.every((check) => check.verdict !== 'failing' || suggestsNoLeader(check.reason)));

/** True if the member cannot be blamed yet, because the other members of its group have not been polled. */
const awaitsPeerPolls = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  cluster.services.get(instance.service)?.quorum?.status === 'unknown' && isWithoutPeers(instance);

/** The members whose failure keeps a service from working; empty if none can be named. */
export const culpritsOf = (cluster: ClusterHealth, service: ServiceName): readonly InstanceState[] => {
  const members = membersOf(cluster, service);
  const { quorum, primaries, clusters } = cluster.services.get(service) ?? {};
  const separatedNodes = separatedNodesOf({ quorum, clusters });
  const splitNodes = separatedNodes.length > 0 ? separatedNodes : concurrentLeadersOf({ quorum, primaries });
  // A group that has lost its quorum serves nobody, whoever claims to lead it.
  if (splitNodes.length > 0 && quorum?.status !== 'lost')
    return members.filter(({ node }) => splitNodes.includes(node));
  if (quorum === undefined) {
    const unavailableMembers = members.filter(
      ({ verdict, node }) => verdict === 'down' || verdict === 'blocked' || isNodeUnreachable(cluster, node),
    );
    return unavailableMembers.length > 0 ? unavailableMembers : members.filter(isUnhealthy);
  }
  const voters = members.filter(isVoter);
  const notVoting = voters.filter((member) => givesNoVote(member, cluster));
  // A member that only reports the lack of a quorum is not to blame if the silent members explain that lack.
  const silentVoters = notVoting.filter((member) => !isWithoutPeers(member));
  if (voters.length - silentVoters.length < quorum.needed) return silentVoters;
  if (notVoting.length > 0) return notVoting;
  // All members answer. If some have just restarted, the leader was among them, and an election will follow.
  const leaderlessVoters = voters.filter((member) => !leadsOrFollows(member) || reportsRefusal(member));
  const startingVoters = leaderlessVoters.filter(({ verdict }) => verdict === 'starting');
  return startingVoters.length > 0 ? startingVoters : leaderlessVoters.filter(isUnhealthy);
};

/** The member fails only because too few other members are there to elect a leader. */
export const hasTooFewPeers = (
  instance: InstanceState,
  quorum: QuorumState,
  cluster: ClusterHealth,
): boolean => {
  if (instance.verdict !== 'degraded') return false;
  const isIsolated = quorum.status === 'lost' && isWithoutPeers(instance);
  if (!isIsolated && instance.memberRole !== 'candidate' && instance.memberRole !== 'learner') return false;
  return membersOf(cluster, quorum.service).filter(leadsOrFollows).length < quorum.needed;
};

/** The most common cause of a service's members. Of equally common ones, a fault of the service itself wins. */
export const mostCommonCause = (
  causes: readonly (Detected | undefined)[],
  service: ServiceName,
): Detected | undefined => {
  const topicOf = ({ subjects: [subject], detector }: Detected): string =>
    subject === undefined || subject.kind === 'node' ? detector.kind : subjectShortName(subject);
  const knownCauses = causes.filter((cause) => cause !== undefined);
  const groups = [...Map.groupBy(knownCauses, topicOf)].map(([topic, group]) => ({
    first: group[0],
    size: group.length,
    isOfService: topic === service,
  }));
  const [largest] = groups.toSorted(
    (a, b) => b.size - a.size || Number(b.isOfService) - Number(a.isOfService),
  );
  return largest?.first;
};

/** Whether the instance fails, or a fault keeps it from being checked. */
export const needsCause = (instance: InstanceState, cluster: ClusterHealth): boolean => {
  // The first answers arrive one by one. A member that has lost its peers must not be blamed for answering first.
  const isFirstPoll = cluster.atMs - cluster.facts.startedAtMs < cluster.options.firstPollMs;
  const isUncheckable = instance.verdict === 'unknown' && localFaultOfReason(instance.reason) !== undefined;
  const isFailing = isUnhealthy(instance) || isUncheckable || isNodeUnreachable(cluster, instance.node);
  return isFailing && !(isFirstPoll && awaitsPeerPolls(instance, cluster));
};
