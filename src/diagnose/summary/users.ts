/**
 * Writes the headline's line about the impact of the first finding on users. Measured requests are the best evidence.
 * Next come the impacts that the topology declares (its impact matrix), and then a count of what still works. The line
 * claims "No user impact" only with evidence. Pure.
 */

import { isCausedByPeer } from '../../facts/health-response.ts';
import type {
  ClusterHealth,
  Headline,
  InstanceState,
  QuorumState,
  ServiceState,
} from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { causesOf, hasOnlyAnomaly } from '../../model/finding.ts';
import { serves } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { dependentsOf, isHardDependency, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { tightestQuorum } from '../health/rollup.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import { isDegradedButResponding } from '../impact/service-impact.ts';
import { asSentence, noImpactYetText, usersGuess, usersText } from '../impact/user-impact.ts';
import { isFault, isPeripheral } from '../rank.ts';
import { shortText, soleCheckReason } from '../reasons/text.ts';
import { entryPointsText } from '../signals/entry-points.ts';
import {
  failingRequests,
  failingRequestsText,
  failingShareText,
  haveFailuresStopped,
  instanceTraffic,
  servicesWithFailures,
  trafficText,
} from '../signals/requests.ts';

const NOT_KNOWN = 'The impact on users is not known.';

const healthyCount = (members: readonly InstanceState[]): number =>
  members.filter(({ verdict }) => verdict === 'ok').length;

const worksOnText = (service: ServiceName, cluster: ClusterHealth): string => {
  const members = membersOf(cluster, service);
  return `${serviceTitle(cluster.topology, service)} works on ${healthyCount(members)} of ${plural(members.length, 'node')}`;
};

const quorumHoldsText = ({ votes, expected, needed }: QuorumState): string =>
  votes === needed
    ? `Quorum holds, ${votes} of ${expected}: one more failure loses it.`
    : `Quorum holds, ${votes} of ${expected}, ${needed} needed.`;

const isFailingPrimary = ({ fixedRole, memberRole, conditions }: InstanceState): boolean =>
  (fixedRole === 'primary' || memberRole === 'leader') && !serves({ conditions });

/** Says what a failing primary means for writes; undefined for any other service. */
const writesText = (service: ServiceState | undefined, cluster: ClusterHealth): string | undefined => {
  if (service === undefined) return undefined;
  const { name, failingPrimary, lastLeader } = service;
  const members = membersOf(cluster, name);
  if (failingPrimary?.isLost)
    return `Writes to ${serviceTitle(cluster.topology, name)} fail: its primary on ${failingPrimary.node} does not serve.`;
  // The replicas come and go while they look for their primary, and could not stand in for it anyway.
  const hasReplicas = members.some(({ fixedRole }) => fixedRole)
    ? members.length > 1
    : lastLeader !== undefined && members.some(({ memberRole }) => memberRole === 'follower');
  return failingPrimary || (hasReplicas && members.some(isFailingPrimary))
    ? 'The primary is affected, so writes may fail or hang.'
    : undefined;
};

const unlistedText = ({ votes, expected }: QuorumState, nodes: readonly NodeName[]): string =>
  `Quorum holds, ${votes} of ${expected}. The group does not list ${listNodes(nodes)} as a voter.`;

/** Says how one service still works: its quorum holds, other instances work, or it still answers. */
const serviceCapacityText = (service: ServiceState, cluster: ClusterHealth): string => {
  const { name, quorum } = service;
  const members = membersOf(cluster, name);
  const affectedMember = members.find(isCausedByPeer);
  if (affectedMember !== undefined && members.some((one) => one.verdict !== 'ok' && !isCausedByPeer(one)))
    return `${asSentence(shortText(soleCheckReason(affectedMember.reason)))}.`;
  const writes = writesText(service, cluster);
  if (writes !== undefined) return writes;
  if (quorum?.status === 'held' && quorum.votes < quorum.expected) return quorumHoldsText(quorum);
  if (quorum?.status === 'held' && quorum.unlisted) return unlistedText(quorum, quorum.unlisted);
  if (quorum?.status === 'unknown') return 'The state of the other members is not known yet.';
  if (quorum?.status === 'forming')
    return `No quorum yet, ${quorum.votes} of ${quorum.expected}, ${quorum.needed} needed.`;
  if (quorum?.faults.some(({ kind }) => kind === 'no-leader'))
    return 'It has no leader, so it accepts no changes.';
  if (members.every(({ reason, checks }) => reason?.kind === 'units' && checks.length === 0))
    return 'Its other units are running.';
  if (!members.some(serves))
    return members.some((one) => isDegradedButResponding(one) && one.checks.length > 0)
      ? 'It still answers, but is degraded.'
      : `No instance of ${serviceTitle(cluster.topology, name)} is healthy: requests may fail.`;
  if (!hasNoUserImpact(cluster)) return `${worksOnText(name, cluster)}.`;
  return `No user impact: ${quorum ? `quorum ${quorum.votes} of ${quorum.expected}` : worksOnText(name, cluster)}.`;
};

/**
 * The services that have lost instances, by how much that is likely to matter to users: first one that is gone although
 * another needs it, and then the highest, which is the nearest to the users.
 */
const weakenedServices = (cluster: ClusterHealth): readonly ServiceName[] => {
  const { topology } = cluster;
  const shareOf = (name: ServiceName): number =>
    healthyCount(membersOf(cluster, name)) / membersOf(cluster, name).length;
  return sortByScores(
    [...cluster.services.keys()].filter((name) => shareOf(name) < 1),
    (name) => [
      Number(shareOf(name) === 0 && dependentsOf(topology, name).some(isHardDependency)),
      serviceByName(topology, name)?.level ?? 0,
      -shareOf(name),
    ],
  );
};

/** Says what still works after a fault of whole nodes, of steps or of several services. */
const clusterCapacityText = (cluster: ClusterHealth): string => {
  if (hasNoUserImpact(cluster)) {
    const quorum = tightestQuorum(cluster);
    if (quorum && quorum.votes === quorum.needed)
      return noImpactYetText('One more failure loses the quorum.');
    return cluster.counts.ok === cluster.instances.size
      ? 'No user impact.'
      : 'No user impact: the other nodes still work.';
  }
  const services = [...cluster.services.values()];
  const leaderless = services.find(
    ({ quorum }) => quorum?.status === 'unknown' && quorum.unledSinceMs !== undefined,
  );
  if (leaderless !== undefined) return `It is not known here whether ${leaderless.name} has a leader.`;
  const isNotYetKnown = ({ verdict, node }: InstanceState) =>
    verdict === 'unknown' && !isNodeUnreachable(cluster, node);
  if ([...cluster.instances.values()].some(isNotYetKnown))
    return 'The state of the other nodes is not known yet.';
  const [writes] = services.flatMap(
    (service) => (service.failingPrimary && writesText(service, cluster)) ?? [],
  );
  if (writes !== undefined) return writes;
  const [weakest, ...otherServices] = weakenedServices(cluster);
  if (weakest === undefined) return NOT_KNOWN;
  const moreText =
    otherServices.length === 0
      ? ''
      : `; ${plural(otherServices.length, 'other service')} also lost instances`;
  return `${worksOnText(weakest, cluster)}${moreText}.`;
};

/** The effect of a fault for which the impact matrix predicts nothing. */
const fallbackImpact = (top: Finding, cluster: ClusterHealth): string | undefined => {
  if (isPeripheral(causesOf(top), cluster.topology)) return NOT_KNOWN;
  if (top.impact !== undefined || top.role !== 'cause') return top.impact;
  const isOfNodes = top.subjects.some(({ kind }) => kind === 'node');
  const service =
    top.services.length === 1 && !isOfNodes ? cluster.services.get(top.services[0] ?? '') : undefined;
  return service ? serviceCapacityText(service, cluster) : clusterCapacityText(cluster);
};

/** What the access logs show of failing requests; undefined if there are none. */
const requestsText = (top: Finding | undefined, cluster: ClusterHealth): string | undefined => {
  const [failing] = failingRequests(cluster);
  if (failing && top?.summary === `${failingShareText(failing, cluster)}.`) return top.impact;
  if (!haveFailuresStopped(cluster)) return failing && `${failingRequestsText(failing, cluster)}.`;
  // A path whose outage has ended is no longer among the failures, but may have been the last to fail.
  const lastMs = Math.max(
    ...instanceTraffic(cluster).flatMap(({ endedOutage }) => endedOutage?.lastMs ?? []),
    ...servicesWithFailures(cluster).flatMap(({ failures }) => failures.map((one) => one.lastMs)),
  );
  return `No request has failed since ${formatClock(lastMs, cluster.options.timeZone ?? 0)}.`;
};

/** The first finding or, if that is a cause that states no impact, the first outage behind it that does. */
const findingWithImpact = ([first, ...others]: readonly Finding[]): Finding | undefined => {
  const isItsOutage = ({ verdict, impact, subjects, causedBy }: Finding): boolean =>
    verdict === 'down' &&
    impact !== undefined &&
    subjects[0]?.kind === 'service' &&
    causedBy.some(({ id }) => id === first?.id);
  return first?.impact === undefined ? (others.find(isItsOutage) ?? first) : first;
};

/** The line about users, and the part of it that is a guess. `findings` are ranked. */
export const usersImpact = (
  findings: readonly Finding[],
  cluster: ClusterHealth,
): Pick<Headline, 'users' | 'guess'> => {
  const top = findingWithImpact(findings);
  // The headline about a dead port has its reason already.
  const shownReason = findings[0]?.kind === 'dead-port' ? findings[0].reason : undefined;
  const measuredImpact = [requestsText(top, cluster), entryPointsText(cluster, shownReason)]
    .filter(Boolean)
    .join(' ');
  if (measuredImpact !== '' || top === undefined) return { users: measuredImpact || undefined };
  if (top.role === 'anomaly')
    return {
      users:
        top.impact ??
        `${hasOnlyAnomaly(findings) ? 'Nothing else shows a fault. ' : ''}${trafficText(cluster) ?? NOT_KNOWN}`,
    };
  if (top.role === 'warning' && top.verdict === 'degraded')
    return { users: top.impact ?? trafficText(cluster) ?? NOT_KNOWN };
  if (top.overridesMatrix || !isFault(top)) return { users: top.impact };
  const causes = causesOf(top);
  // An observed fault stays in the headline, but outdated answers cannot prove that users are unaffected.
  if (cluster.oldestOutdatedAgeMs !== undefined && !causes.some(({ causesOutage }) => causesOutage))
    return {
      users: `User impact is not known: the answers are up to ${formatAge(cluster.oldestOutdatedAgeMs)} old.`,
    };
  const matrixImpact = usersText(cluster, causes);
  // The matrix describes a service as a whole, and knows nothing of its primary.
  const degradedPrimary = causes
    .flatMap(({ services }) => services.flatMap((name) => cluster.services.get(name) ?? []))
    .find(({ failingPrimary, verdict }) => failingPrimary && verdict === 'degraded');
  const predictedImpact = matrixImpact
    ? [writesText(degradedPrimary, cluster), matrixImpact].filter(Boolean).join(' ')
    : fallbackImpact(top, cluster);
  const users = predictedImpact === NOT_KNOWN ? (trafficText(cluster) ?? predictedImpact) : predictedImpact;
  return { users, guess: usersGuess(cluster, causes) };
};
