/**
 * Decides whether the console may claim "no user impact" during a fault or for a planned stop. The claim needs
 * evidence: the topology file describes the impact of each affected service, and the remaining instances are known to
 * take over its work. Anything unknown counts against the claim. Pure.
 */

import { isCausedByPeer } from '../../facts/health-response.ts';
import type { ClusterHealth, InstanceState, NodeState } from '../../model/cluster.ts';
import { serves } from '../../model/health-conditions.ts';
import {
  isNodeUnreachable,
  isSshUp,
  isUnhealthy,
  membersOf,
  suspectInstances,
  unconfirmedFailures,
} from '../../model/lookup.ts';
import { allHardDependencies, serviceByUnit } from '../../model/topology/graph.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import type { UnitTraffic } from '../../model/traffic.ts';
import { unreachablePartnersOf } from '../health/diagnostics.ts';
import { isLostMount, takesNoWrites } from '../health/host-faults.ts';
import { type ServiceVerdicts, serviceImpactsOf } from './service-impact.ts';

/** "No user impact" needs more than an instance that serves: even a warning leaves a doubt. */
const isUntroubled = (one: InstanceState): boolean =>
  serves(one) && !one.conditions.warning && !one.conditions.needs;

/** The node has, or may have, a fault that no service's verdict shows. */
const hasNodeLevelFault = ({ reason, hostFaults, failedUnits = [] }: NodeState): boolean =>
  reason?.kind === 'node-unread' ||
  failedUnits.length > 0 ||
  hostFaults.some((fault) => takesNoWrites(fault) || isLostMount(fault));

/** Whether a node has a fault of its own, or an instance that seems healthy logs new errors. */
const hasFaultOutsideVerdicts = ({ topology, facts, nodes, instances }: ClusterHealth): boolean => {
  const logsNewErrors = ({ service, node }: InstanceState) =>
    facts.logErrors
      .get(node)
      ?.errors.some(({ unit, isNew }) => isNew && serviceByUnit(topology, unit)?.name === service);
  return (
    [...nodes.values()].some(hasNodeLevelFault) || [...instances.values()].filter(serves).some(logsNewErrors)
  );
};

/**
 * Whether the rest of the cluster is seen to work during the fault: the other members have passed their latest checks,
 * and each access log has been read since the fault began, and shows neither new failures nor a silence.
 */
const isRestSeenToWork = (cluster: ClusterHealth): boolean => {
  const [faultMs = 0] = suspectInstances(cluster)
    .filter(isUnhealthy)
    .map(({ sinceMs }) => sinceMs)
    .toSorted((a, b) => a - b);
  const showsSuccess = ({ atMs, failures, silence }: UnitTraffic): boolean =>
    atMs >= faultMs &&
    !silence &&
    failures.every(({ novelty }) => novelty !== 'new' && novelty !== 'suspected');
  return (
    // A node that is cut off from its peers still takes requests, and cannot serve them.
    suspectInstances(cluster).every((one) => unreachablePartnersOf(one, cluster).length === 0) &&
    unconfirmedFailures(cluster).every(
      ({ target }) => cluster.services.get(target.service)?.verdict === 'ok',
    ) &&
    [...cluster.facts.traffic].every(([node, logs]) => !isSshUp(cluster, node) || logs.every(showsSuccess))
  );
};

/**
 * Whether the remaining members do all of the service's work, including writes. Running is not enough, because they may
 * be standbys or hold other data.
 */
const isTakenOver = (
  { name, quorum: quorumRule, mitigations }: Service,
  state: ServiceVerdicts,
  { isForecast }: { readonly isForecast: boolean },
): boolean => {
  const members = membersOf(state, name);
  const quorum = state.services.get(name)?.quorum;
  if (members.some(({ verdict, node }) => verdict === 'unknown' && !isNodeUnreachable(state, node)))
    return false;
  if ((quorum !== undefined && quorum.status !== 'held') || members.some(isCausedByPeer)) return false;
  const usesMajorityVote = quorum !== undefined && quorumRule?.votes === undefined;
  const hasRoles = members.some(({ memberRole }) => memberRole !== undefined);
  const leaders = members.filter(({ memberRole }) => memberRole === 'leader');
  // A majority elects another leader in a moment. Any other change of the leader is an outage.
  const willElect = isForecast && usesMajorityVote && leaders.length === 0;
  if (hasRoles && !willElect && !leaders.some(isUntroubled)) return false;
  const isReplicatedGroup = usesMajorityVote || (quorum !== undefined && hasRoles);
  // Other instances replace each other only if the topology file says so.
  return isReplicatedGroup || mitigations.some(({ when }) => when === 'instances');
};

/**
 * True if there is evidence that users notice nothing. With `affectedServices`, the state is the forecast of a stop,
 * and only these services and their dependents count.
 */
export const hasNoUserImpact = (state: ClusterHealth, affectedServices?: readonly ServiceName[]): boolean => {
  const { topology, services } = state;
  // A discovered topology does not say what the cluster's users do, and an empty one is still to be discovered.
  if (topology.isDiscovered || topology.services.length === 0) return false;
  const isForecast = affectedServices !== undefined;
  if (!isForecast && (hasFaultOutsideVerdicts(state) || !isRestSeenToWork(state))) return false;
  const impacts = serviceImpactsOf(state);
  const unhealthyMembersOf = (name: ServiceName) =>
    membersOf(state, name).filter((one) => !isUntroubled(one));
  return topology.services.every((service) => {
    const { name } = service;
    const impact = impacts.get(name);
    const failingDependencies = allHardDependencies(topology, name).filter(
      (one) => unhealthyMembersOf(one).length > 0,
    );
    const isRelevant =
      !isForecast || [name, ...failingDependencies].some((related) => affectedServices.includes(related));
    if (impact === undefined || !isRelevant) return true;
    const servesCallers = impact.kind === 'works' || impact.kind === 'at-risk';
    const hasTwoLeaders = impact.risk?.kind === 'split';
    if (!servesCallers || hasTwoLeaders) return false;
    const unhealthy = unhealthyMembersOf(name);
    if (unhealthy.length === 0 && services.get(name)?.verdict === 'ok') return true;
    // An instance that fails on a node whose dependencies are healthy may show that a fault has spread from another
    // node.
    const hasLocalFailingDependency = ({ node }: InstanceState): boolean =>
      failingDependencies.some((dependency) =>
        unhealthyMembersOf(dependency).some((instance) => instance.node === node),
      );
    const isImpactDocumented = service.impact.some(({ guess }) => !guess);
    const needsEveryNode = service.impact.some(({ perNode, severity }) => perNode && severity !== 'works');
    const isContained = failingDependencies.length === 0 || unhealthy.every(hasLocalFailingDependency);
    return (
      isImpactDocumented && !needsEveryNode && isContained && isTakenOver(service, state, { isForecast })
    );
  });
};
