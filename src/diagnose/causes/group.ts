/** Causes where a group has a problem although each member is healthy by itself: they disagree, or nobody leads. */

import { instanceSubject } from '../../model/cause.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { instanceAt, instancesAmong, membersOf } from '../../model/lookup.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isVoting } from '../../model/votes.ts';
import { concurrentLeadersOf, splitIn } from '../health/split.ts';
import { CUT_FIRST, findCut, LONE_LEADER, loneLeader } from '../next-steps/alternatives.ts';
import { manualStep, tryRestart } from '../next-steps/proposal.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseRule, oncePerCluster, RANK, type Root } from './parts/rule.ts';
import { placedService, remainingServiceText } from './parts/sentences.ts';
import { checkBefore } from './parts/timing.ts';

const groupHeadline: CauseRule['headline'] = ({ services: [name] }, cluster) => {
  const service = placedService(cluster, name);
  if (service === undefined) return undefined;
  const sentence = `${service.title} is degraded: ${reasonText(service.reason)}.`;
  return { rank: RANK.degraded, sentence, users: remainingServiceText(service, cluster) };
};

const splitRoot = (service: ServiceName): Root => ({
  key: `split ${service}`,
  sort: service,
  subject: { kind: 'service', service },
});

const splitsByService = oncePerCluster(
  ({ services }) => new Map([...services.values()].map((service) => [service.name, splitIn(service)])),
);

const roleSince = ({ raftSinceMs, sinceMs }: InstanceState): number => raftSinceMs ?? sinceMs;

/** Members of a group contradict each other: several claim to lead, or they report different sizes of the group. */
export const split: CauseRule = {
  kind: 'split',
  isOfGroup: true,

  coversGroup: (service) => splitIn(service) !== undefined,

  claims: {
    unexplained: ({ service, node }, cluster) =>
      splitsByService(cluster).get(service)?.nodes.includes(node) ? splitRoot(service) : undefined,
    // A service that lost its quorum serves nobody, whoever claims to lead.
    service: (service) =>
      concurrentLeadersOf(service).length > 0 && service.quorum?.standing !== 'lost'
        ? splitRoot(service.name)
        : undefined,
  },

  find: (cluster, { rootOf }) =>
    [...splitsByService(cluster)].flatMap(([service, dispute]) => {
      if (dispute === undefined) return [];
      const root = splitRoot(service);
      const members = membersOf(cluster, service).filter(({ node }) => dispute.nodes.includes(node));
      // Something else may explain why a member disagrees.
      const own = members.filter((member) => rootOf(member).key === root.key);
      if (own.length === 0 && dispute.kind === 'sizes') return [];
      const affected = own.length === 0 ? members : own;
      // One leader is no fault: it began with the election of the second.
      const [, secondMs = 0] =
        dispute.kind === 'two-leaders' ? members.map(roleSince).sort((a, b) => a - b) : [];
      const since = (one: InstanceState): number => Math.max(roleSince(one), secondMs);
      return {
        subjects: own.length === 0 ? [{ kind: 'service', service }] : own.map(instanceSubject),
        instances: members,
        nodes: new Map(affected.map((one) => [one.node, checkBefore(since(one), one, cluster)])),
        what: service,
        reason:
          dispute.kind === 'two-leaders'
            ? { kind: 'each-leads' }
            : { kind: 'odd-size', nodes: affected.map(({ node }) => node), sizes: dispute.sizes },
        sinceMs: Math.min(...affected.map(since)),
        roots: [root],
      };
    }),

  headline: groupHeadline,

  // Two leaders are usually the two sides of a network cut. The cut is looked for before anything is restarted, because
  // the side that gives way loses the changes that only it has accepted. If one of the leaders counts fewer members,
  // restarting that one is the last resort. Of members that report different sizes, the one with the smallest is restarted.
  steps: (cause, cluster) => {
    const [service = ''] = cause.services;
    const nodes = concurrentLeadersOf(cluster.services.get(service) ?? {});
    if (nodes.length === 0) {
      const smallestFirst = instancesAmong(cluster, cause.subjects).toSorted(
        (a, b) => (a.clusterSize ?? 0) - (b.clusterSize ?? 0) || (a.raftSinceMs ?? 0) - (b.raftSinceMs ?? 0),
      );
      return tryRestart(cause, cluster, smallestFirst.slice(0, 1));
    }
    const leaders = nodes.flatMap((node) => instanceAt(cluster, { service, node }) ?? []);
    const lone = loneLeader(service, cluster);
    const restarts = tryRestart(cause, cluster, lone ? [lone] : []);
    return [
      { ...manualStep({ ...cause, nodes }, cluster, findCut(nodes), leaders), why: CUT_FIRST },
      ...restarts.map((one) => ({ ...one, why: LONE_LEADER, brings: [] })),
    ];
  },
};

/** The members cannot agree on a leader. This takes every group for which no rule before it has a better reason. */
export const noLeader: CauseRule = {
  kind: 'no-leader',
  passes: true,
  isOfGroup: true,
  groupFault: () => true,
  headline: groupHeadline,
  steps: (cause, cluster) => {
    const voting = cause.services.flatMap((name) => membersOf(cluster, name)).filter(isVoting);
    return tryRestart(cause, cluster, voting.slice(0, 1));
  },
};
