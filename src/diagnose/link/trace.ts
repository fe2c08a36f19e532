/**
 * Traces each failing instance along its dependencies to the detection that explains it. This separates causes from
 * symptoms: an instance is a cause itself only if nothing that it needs has failed. Pure.
 */

import { suffersForPeer } from '../../facts/answer.ts';
import type { ClusterHealth, InstanceState, QuorumState } from '../../model/cluster.ts';
import { stepSubject, subjectName, subjectWord } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, isOutOfReach, isUnhealthy, membersOf, stepOn } from '../../model/lookup.ts';
import { serviceAt } from '../../model/topology/same-unit.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isVoter, leadsOrFollows } from '../../model/votes.ts';
import type { Detection, Detector } from '../detectors/detector.ts';
import { reportsRefusal } from '../health/check-verdict.ts';
import { isWorking } from '../health/quorum.ts';
import { concurrentLeadersOf } from '../health/split.ts';

export type Detected = Detection & { readonly detector: Detector };

/** The member is known to have no vote at present, and is not merely without data. */
const givesNoVote = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  instance.raft === undefined &&
  !isWorking(instance) &&
  (instance.verdict !== 'unknown' || isOutOfReach(cluster, instance.node));

const suggestsNoLeader = (reason: InstanceState['reason']): boolean =>
  reason?.kind === 'answer' || (reason?.kind === 'no-answer' && reason.failure === 'timeout');

/**
 * The member runs, but reports that it is unhealthy or has no leader, as any member does that reaches too few peers. A
 * request that needs a leader may hang meanwhile. A member that contradicts its group has a different fault.
 */
const isWithoutPeers = ({ verdict, raft, checks, split }: InstanceState): boolean =>
  verdict === 'degraded' &&
  split === undefined &&
  (raft === 'candidate' ||
    checks.every((check) => check.verdict !== 'failing' || suggestsNoLeader(check.reason)));

/** True if the member cannot be blamed yet, because the other members of its group have not been polled. */
export const awaitsOthers = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  cluster.services.get(instance.service)?.quorum?.standing === 'unknown' && isWithoutPeers(instance);

/** The members whose failure keeps a service from working; empty if none can be named. */
const culpritsOf = (cluster: ClusterHealth, service: ServiceName): readonly InstanceState[] => {
  const members = membersOf(cluster, service);
  const { quorum, primaries } = cluster.services.get(service) ?? {};
  const leaders = concurrentLeadersOf({ quorum, primaries });
  // A group that has lost its quorum serves nobody, whoever claims to lead it.
  if (leaders.length > 0 && quorum?.standing !== 'lost')
    return members.filter(({ node }) => leaders.includes(node));
  if (quorum === undefined) {
    const unavailable = members.filter(
      ({ verdict, node }) => verdict === 'down' || verdict === 'blocked' || isOutOfReach(cluster, node),
    );
    return unavailable.length > 0 ? unavailable : members.filter(isUnhealthy);
  }
  const voters = members.filter(isVoter);
  const notVoting = voters.filter((member) => givesNoVote(member, cluster));
  // A member that only reports the lack of a quorum is not to blame if the silent members explain that lack.
  const silent = notVoting.filter((member) => !isWithoutPeers(member));
  if (voters.length - silent.length < quorum.needed) return silent;
  if (notVoting.length > 0) return notVoting;
  // All members answer. If some have just restarted, the leader was among them, and an election will follow.
  const leaderless = voters.filter((member) => !leadsOrFollows(member) || reportsRefusal(member));
  const starting = leaderless.filter(({ verdict }) => verdict === 'starting');
  return starting.length > 0 ? starting : leaderless.filter(isUnhealthy);
};

/** The member fails only because too few other members are there to elect a leader. */
const lacksPartners = (instance: InstanceState, quorum: QuorumState, cluster: ClusterHealth): boolean => {
  if (instance.verdict !== 'degraded') return false;
  const isCutOff = quorum.standing === 'lost' && isWithoutPeers(instance);
  if (!isCutOff && instance.raft !== 'candidate' && instance.raft !== 'learner') return false;
  return membersOf(cluster, quorum.service).filter(leadsOrFollows).length < quorum.needed;
};

/** The most common cause of a service's members. Of equally common ones, a fault of the service itself wins. */
const mostCommon = (
  causes: readonly (Detected | undefined)[],
  service: ServiceName,
): Detected | undefined => {
  const topicOf = ({ subjects: [subject], detector }: Detected): string =>
    subject === undefined || subject.kind === 'node' ? detector.kind : subjectWord(subject);
  const found = causes.filter((cause) => cause !== undefined);
  const groups = [...Map.groupBy(found, topicOf)];
  return groups.toSorted(
    ([one, a], [other, b]) => b.length - a.length || Number(other === service) - Number(one === service),
  )[0]?.[1][0];
};

/** Maps each key to the first detection that has it. */
const firstByKey = <Key>(
  detections: readonly Detected[],
  keysOf: (one: Detected) => readonly Key[] | undefined,
) => new Map(detections.toReversed().flatMap((one) => keysOf(one)?.map((key) => [key, one] as const) ?? []));

/** Creates the functions that trace the failures of one judgement. `causes`: all detections of causes, in their order. */
export const createTracer = (causes: readonly Detected[], cluster: ClusterHealth) => {
  const covering = firstByKey(causes, ({ covers }) => covers);
  const fallback = firstByKey(causes, ({ coversUnexplained }) => coversUnexplained);
  const bySubject = firstByKey(causes, ({ subjects }) =>
    subjects.flatMap((subject) =>
      subject.kind === 'step' || subject.kind === 'service' ? subjectName(subject) : [],
    ),
  );
  const culprits = new Map<ServiceName, readonly InstanceState[]>();
  const traced = new Map<InstanceState, Detected | undefined>();

  const culpritsIn = (service: ServiceName): readonly InstanceState[] => {
    const members = culprits.get(service) ?? culpritsOf(cluster, service);
    culprits.set(service, members);
    return members;
  };

  const causeAt = (service: ServiceName, node: NodeName): Detected | undefined => {
    const instance = instanceAt(cluster, { service, node });
    return instance && causeOfInstance(instance);
  };

  const causeOfService = (service: ServiceName): Detected | undefined => {
    const members = culpritsIn(service);
    if (members.length > 0) return mostCommon(members.map(causeOfInstance), service);
    const lacks = cluster.services.get(service)?.lacks;
    return lacks === undefined ? bySubject.get(service) : causeOfService(lacks);
  };

  /** Follows a first-boot step that waits for another step, or for a service. `visited` ends a cycle. */
  const causeOfStep = (
    node: NodeName,
    unit: UnitName,
    visited: readonly UnitName[],
  ): Detected | undefined => {
    const step = stepOn(cluster, node, unit);
    if (visited.includes(unit)) return undefined;
    if (step === undefined) return causeAt(serviceAt(cluster, node, unit)?.name ?? '', node);
    if (step.state === 'held') return causeOfStep(node, step.by ?? '', [...visited, unit]);
    return bySubject.get(subjectName(stepSubject(step, node))) ?? causeAt(step.service ?? '', node);
  };

  /** The cause in something that the instance needs: another service, a first-boot step, or its own peers. */
  const causeInDependency = (instance: InstanceState): Detected | undefined => {
    const { node, service, blockedBy, unmet } = instance;
    if (blockedBy?.node !== undefined) return causeAt(blockedBy.service, blockedBy.node);
    if (blockedBy !== undefined) return causeOfService(blockedBy.service);
    if (unmet !== undefined) return causeOfStep(node, unmet, []);
    const failingPeers = (suffersForPeer(instance) ? membersOf(cluster, service) : []).filter(
      (member) => !suffersForPeer(member) && (isUnhealthy(member) || isOutOfReach(cluster, member.node)),
    );
    if (failingPeers.length > 0) return mostCommon(failingPeers.map(causeOfInstance), service);
    const quorum = cluster.services.get(service)?.quorum;
    if (quorum === undefined || !lacksPartners(instance, quorum, cluster)) return undefined;
    const members = culpritsIn(service);
    if (members.length > 0 && !members.includes(instance)) return causeOfService(service);
    return quorum.standing === 'forming' ? bySubject.get(service) : undefined;
  };

  const causeOfInstance = (instance: InstanceState): Detected | undefined => {
    if (traced.has(instance)) return traced.get(instance);
    // If failures explain each other in a circle, the instance that was traced first is the cause.
    traced.set(instance, fallback.get(instance));
    const found = covering.get(instance) ?? causeInDependency(instance) ?? fallback.get(instance);
    const cause = found?.leadsTo ? causeOfInstance(found.leadsTo) : found;
    traced.set(instance, cause);
    return cause;
  };

  return { causeOfInstance, causeOfService, culpritsIn };
};
