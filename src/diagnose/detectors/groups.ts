/**
 * Detects the causes for which a replicated group fails although each member works by itself: several members claim to
 * lead, they report different sizes or ids of the group, or nobody leads.
 */

import type { Cluster, ClusterHealth, InstanceState, ServiceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { instanceSubject, serviceSubject } from '../../model/finding.ts';
import { instanceAt, instancesAmong, membersOf } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { isVoting } from '../../model/votes.ts';
import { listedMembersOf } from '../health/group-reports.ts';
import { knownLinesOf } from '../health/inner-readings.ts';
import { replicaLoopText } from '../health/missing-primary.ts';
import { concurrentLeadersOf, splitIn } from '../health/split.ts';
import { concurrentLeadersSentence, separateClustersSentence } from '../reasons/group-text.ts';
import { reasonText } from '../reasons/text.ts';
import {
  LONE_LEADER_REASON,
  loneLeader,
  PARTITION_FIRST_REASON,
  splitRemedy,
} from '../steps/alternatives.ts';
import type { Proposal } from '../steps/proposal.ts';
import { lastResortRestarts, manualStep } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

const roleSince = ({ roleSinceMs, sinceMs }: InstanceState): number => roleSinceMs ?? sinceMs;

const degradedText = ({ name, reason }: ServiceState, { topology }: ClusterHealth): string =>
  `${serviceTitle(topology, name)} is degraded: ${reasonText(reason)}.`;

/** Quotes the list of a member that has not joined, if its program reports one. */
const separationEvidence = ([member]: readonly InstanceState[], { facts }: ClusterHealth): string => {
  const addresses = member && listedMembersOf(member, facts);
  return addresses ? `${member.node} knows only ${sentenceList(addresses)}` : 'the cluster ids differ';
};

/** Names the member that its log shows to have been promoted last; empty if no log shows a promotion. */
const promotionText = (members: readonly InstanceState[], { facts }: ClusterHealth): string => {
  const [newest] = members
    .flatMap((member) => {
      const promotion = knownLinesOf(member, facts)?.replica?.promotion;
      return promotion ? { node: member.node, atMs: promotion.atMs } : [];
    })
    .toSorted((a, b) => b.atMs - a.atMs);
  return newest ? `, and ${newest.node} was promoted` : '';
};

/** One detection for each group whose members disagree about their leader or about its size. */
const splitGroups = (cluster: ClusterHealth): readonly Detection[] =>
  [...cluster.services.values()].flatMap((service) => {
    const { kind, nodes, sizes } = splitIn(service) ?? {};
    if (nodes === undefined || sizes === undefined) return [];
    const members = membersOf(cluster, service.name).filter(({ node }) => nodes.includes(node));
    const [firstMs, secondMs] = members.map(roleSince).toSorted((a, b) => a - b);
    const detection: Detection = {
      subjects: members.map(instanceSubject),
      coversUnexplained: members,
      variant: kind,
      priority: 'degraded',
    };
    if (kind === 'clusters') {
      const summary = separateClustersSentence(
        serviceTitle(cluster.topology, service.name),
        service.clusters ?? [],
      );
      return { ...detection, summary, why: separationEvidence(members, cluster) };
    }
    return {
      ...detection,
      // One leader is no fault, so the problem began with the election of the second.
      ...(kind === 'two-leaders'
        ? {
            summary: concurrentLeadersSentence(
              serviceTitle(cluster.topology, service.name),
              nodes,
              service.primaries?.isSplit,
            ),
            why: `each claims to be the ${service.primaries ? 'primary' : 'leader'}${promotionText(members, cluster)}`,
            sinceMs: service.primaries?.sinceMs ?? secondMs,
          }
        : {
            summary: degradedText(service, cluster),
            reason: { kind: 'odd-size', nodes, sizes },
            sinceMs: firstMs,
          }),
    };
  });

/**
 * Proposes the repair steps for a split group. Two leaders are usually the two sides of a network partition. The
 * operator should find the partition before any restart, because the leader that steps down loses the changes that only
 * it has accepted. If members report different group sizes, the member with the smallest group is restarted.
 */
const splitGroupSteps = (cause: Finding, cluster: Cluster): readonly Proposal[] => {
  const [service = ''] = cause.services;
  const group = cluster.services.get(service) ?? {};
  // Neither a restart nor another join merges clusters that each have their own data.
  if (cause.variant === 'clusters')
    return [manualStep(cause, cluster, splitRemedy(group), instancesAmong(cluster, cause.subjects))];
  const nodes = concurrentLeadersOf(group);
  if (nodes.length === 0) {
    const smallestFirst = instancesAmong(cluster, cause.subjects).toSorted(
      (a, b) => (a.clusterSize ?? 0) - (b.clusterSize ?? 0) || (a.roleSinceMs ?? 0) - (b.roleSinceMs ?? 0),
    );
    return lastResortRestarts(cause, cluster, smallestFirst.slice(0, 1));
  }
  const leaders = nodes.flatMap((node) => instanceAt(cluster, { service, node }) ?? []);
  const isolatedLeader = loneLeader(service, cluster);
  return [
    { ...manualStep({ ...cause, nodes }, cluster, splitRemedy(group), leaders), why: PARTITION_FIRST_REASON },
    ...lastResortRestarts(cause, cluster, isolatedLeader ? [isolatedLeader] : []).map((step) => ({
      ...step,
      why: LONE_LEADER_REASON,
      restoredInstances: [],
    })),
  ];
};

/** One detection for each service whose replicas follow each other. */
const replicaLoops = (cluster: ClusterHealth): readonly Detection[] =>
  [...cluster.services.values()].flatMap(({ name, primaries }): Detection | [] => {
    if (!primaries?.missing?.isLoop || !primaries.missing.isOutage) return [];
    const replicas = membersOf(cluster, name).filter(({ lacksPrimary }) => lacksPrimary);
    return {
      subjects: replicas.map(instanceSubject),
      covers: replicas,
      priority: 'degraded',
      summary: `${serviceTitle(cluster.topology, name)} has no primary: ${replicaLoopText(cluster, name)}.`,
      why: 'replication runs in a loop',
      advice: `promote the replica of ${name} that has the newest data`,
      sinceMs: primaries.missing.sinceMs,
    };
  });

/** Reports the services that are several clusters, if nothing says that they should be one. */
const independentClusters = ({ services, topology }: ClusterHealth): readonly Detection[] =>
  [...services.values()].flatMap(({ name, quorum, clusters }): Detection | [] =>
    clusters === undefined || quorum !== undefined
      ? []
      : {
          subjects: [serviceSubject(name)],
          summary: separateClustersSentence(serviceTitle(topology, name), clusters),
        },
  );

/** Reports the services with several primaries or none, while a failover may explain that. They raise no alarm. */
const possibleFailovers = ({ services, topology }: ClusterHealth): readonly Detection[] =>
  [...services.values()].flatMap(({ name, primaries }): Detection | [] => {
    if (primaries?.missing?.isLoop && !primaries.missing.isOutage)
      return {
        subjects: [serviceSubject(name)],
        summary: `${serviceTitle(topology, name)} may be failing over: no member claims to be the primary.`,
        impact: 'It is not known yet whether that lasts.',
        sinceMs: primaries.missing.sinceMs,
      };
    if (primaries === undefined || primaries.isSplit || primaries.rivals.length === 0) return [];
    const { rivals, sinceMs } = primaries;
    return {
      subjects: rivals.map((node) => instanceSubject({ service: name, node })),
      summary: `${serviceTitle(topology, name)} may be failing over: ${sentenceList(rivals)} claim to be the primary.`,
      impact: 'It is not known yet whether that lasts.',
      sinceMs,
    };
  });

export const GROUP_DETECTORS: readonly Detector[] = [
  {
    kind: 'split-brain',
    title: 'Group is split',
    condition:
      'Several members claim to lead, or they report different sizes, ids or members of their group.',
    isGroupFault: true,
    isCandidate: true,
    detect: splitGroups,
    steps: splitGroupSteps,
  },
  {
    kind: 'no-primary',
    title: 'Replicas follow each other',
    condition: 'Every member of a replicated service follows another replica, so none accepts writes.',
    isGroupFault: true,
    detect: replicaLoops,
  },
  {
    kind: 'separate-clusters',
    title: 'Separate clusters',
    condition:
      'The members of a service without a quorum report different cluster ids, or lists of members that do not overlap.',
    role: 'notice',
    detect: independentClusters,
  },
  {
    kind: 'failover',
    title: 'Possible failover',
    condition: 'Several members claim to be the primary, or none does, but only since a moment ago.',
    role: 'anomaly',
    detect: possibleFailovers,
  },
  {
    // This is the fallback cause for a service that fails while none of its members is at fault.
    kind: 'no-leader',
    title: 'Group has no leader',
    condition: 'A replicated service fails, although none of its members has a fault.',
    isTransient: true,
    isGroupFault: true,
    isCandidate: true,
    detect: (cluster) =>
      [...cluster.services.values()]
        .filter(({ verdict }) => verdict !== 'ok')
        .map((service) => ({
          subjects: [serviceSubject(service.name)],
          reason: service.reason,
          summary: degradedText(service, cluster),
        })),
    steps: (cause, cluster) => {
      const voters = cause.services.flatMap((name) => membersOf(cluster, name)).filter(isVoting);
      return lastResortRestarts(cause, cluster, voters.slice(0, 1));
    },
  },
];
