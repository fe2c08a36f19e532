/**
 * Suggests something safer when the operator is about to restart a unit: repair what a restart cannot fix, or first
 * restart the member or dependency that is already down. The confirmation shows the suggestion as one line. Pure.
 */

import type { Obstacle } from '../../logs/known-errors.ts';
import type { Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Blocker, Cluster, InstanceState, ServiceState } from '../../model/cluster.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { instanceAt, membersOf } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isVoter } from '../../model/votes.ts';
import { failedRequirementObstacle } from '../follow-ups/requirements.ts';
import { concurrentLeadersOf } from '../health/split.ts';
import { localFaultOfReason, reasonText } from '../reasons/text.ts';
import { certificateFileState, loadVerbOf } from './certificates.ts';
import { diskObstacle, obstacleOn } from './obstacles.ts';
import { READ_LOG } from './proposal.ts';

const downMembers = (cluster: Cluster, service: ServiceName): readonly InstanceState[] =>
  membersOf(cluster, service).filter(({ verdict }) => verdict === 'down' || verdict === 'late');

/** Follows the chain of instances that wait for each other to its end. */
const lastBlocker = (cluster: Cluster, blocker: Blocker): Blocker => {
  const visitedIds = new Set<InstanceId>();
  let root = blocker;
  while (root.node !== undefined) {
    const id = instanceId(root.service, root.node);
    const next = cluster.instances.get(id)?.blockedBy;
    if (next === undefined || visitedIds.has(id)) break;
    visitedIds.add(id);
    root = next;
  }
  return root;
};

/** The reason that is displayed for restarting the `loneLeader`. */
export const LONE_LEADER_REASON = 'this leader has the smallest group';

/** The manual step for a service with several leaders. Without an election, only a person can choose between them. */
export const splitRemedy = (service: Pick<ServiceState, 'quorum' | 'primaries' | 'clusters'>): string => {
  if (service.clusters) return 'choose the cluster to keep; back up, empty and join the other members';
  const nodes = sentenceList(concurrentLeadersOf(service));
  return service.primaries === undefined
    ? `find the network fault between ${nodes}`
    : `compare the data on ${nodes}, and keep only one primary`;
};

/** The reason that is displayed for taking that step before any restart. */
export const PARTITION_FIRST_REASON = 'changes on one side may be lost';

/**
 * Of the members that claim to lead, returns the one that reports the smallest group: the others have left it. Returns
 * undefined if the sizes are equal, as they are after a plain network partition.
 */
export const loneLeader = (service: ServiceName, cluster: Cluster): InstanceState | undefined => {
  const leaders = concurrentLeadersOf(cluster.services.get(service) ?? {})
    .flatMap((leader) => cluster.instances.get(instanceId(service, leader)) ?? [])
    .toSorted((a, b) => (a.clusterSize ?? Infinity) - (b.clusterSize ?? Infinity));
  const [smallest, next] = leaders;
  const isKnown = (smallest?.clusterSize ?? Infinity) < (next?.clusterSize ?? Infinity);
  return isKnown ? smallest : undefined;
};

type Suggestion = {
  readonly text: string;
  /** The instance to restart first; absent when the suggestion is no restart, or its node is not known. */
  readonly restartTarget?: InstanceId;
};

const restartFirst = (service: ServiceName, node: NodeName | undefined, reason: string): Suggestion => ({
  text: `restart ${service}${node === undefined ? '' : ` on ${node}`} first: ${reason}`,
  restartTarget: node === undefined ? undefined : instanceId(service, node),
});

const fixFirst = ({ remedy, why }: Obstacle): Suggestion => ({
  text: `${remedy === READ_LOG ? 'read its log' : remedy} first: ${why}`,
});

/** The first failed requirement, such as a mount, of a stopped unit that the plan would start. */
const failedRequirement = ({ target, units, starts }: Plan, cluster: Cluster) =>
  [...cluster.instances.values()].flatMap(({ node, unit, reason }) =>
    node === target.node && reason?.kind === 'stopped' && unit && [...units, ...starts].includes(unit.unit)
      ? (failedRequirementObstacle(cluster.facts, node, unit.unit) ?? [])
      : [],
  )[0];

type Target = Pick<InstanceState, 'service' | 'node'>;

/** A restart helps against an expired certificate only if its file is renewed, and a reload is then enough. */
const beforeLoadingCertificate = (instance: InstanceState, cluster: Cluster): Suggestion | undefined => {
  const { service, node } = instance;
  const state = certificateFileState(instance, cluster);
  if (state?.kind === 'expired')
    return { text: `put a new certificate on ${node} first: ${state.file.path} has expired, too` };
  return state && loadVerbOf(instance) === 'reload'
    ? { text: `reload ${service} on ${node}: that loads a renewed certificate, too` }
    : undefined;
};

/** Suggests a manual repair if the instance has a fault that a restart does not fix. */
const repairBeforeRestart = (target: Target, plan: Plan, cluster: Cluster): Suggestion | undefined => {
  const instance = instanceAt(cluster, target);
  const certificateSuggestion = instance && beforeLoadingCertificate(instance, cluster);
  if (certificateSuggestion !== undefined) return certificateSuggestion;
  const group = cluster.services.get(target.service) ?? {};
  if (concurrentLeadersOf(group).length > 0)
    return { text: `${splitRemedy(group)} first: ${PARTITION_FIRST_REASON}` };
  if (instance?.verdict === 'unknown' && localFaultOfReason(instance.reason) !== undefined) {
    return {
      text: `check this host first: ${target.service} may be healthy (${reasonText(instance.reason)})`,
    };
  }
  const obstacle = diskObstacle(instance?.reason) ?? obstacleOn(cluster.facts, target.node, plan.unit);
  return obstacle && fixFirst(obstacle);
};

/** Suggests repairing the dependency without which the instance cannot work. */
const dependencyFirst = (target: Target, cluster: Cluster): Suggestion | undefined => {
  const missingDependency = cluster.services.get(target.service)?.missingDependency;
  if (missingDependency !== undefined) {
    const [down] = downMembers(cluster, missingDependency);
    return down === undefined
      ? { text: `look at ${missingDependency} first: it does not work, and ${target.service} needs it` }
      : restartFirst(missingDependency, down.node, `it is down, and ${target.service} needs it`);
  }
  const blocker = instanceAt(cluster, target)?.blockedBy;
  if (blocker !== undefined) {
    const root = lastBlocker(cluster, blocker);
    const down = downMembers(cluster, root.service);
    const node = root.node ?? (down.find((one) => one.node === target.node) ?? down[0])?.node;
    return restartFirst(root.service, node, `${target.service} waits for it`);
  }
  return undefined;
};

/** If the restart costs a vote, suggests first bringing back a voter that is already down. */
const downVoterFirst = ({ target, quorum }: Plan, cluster: Cluster): Suggestion | undefined => {
  for (const { service, now, during } of quorum) {
    if (during >= now) continue;
    const downVoter = downMembers(cluster, service).find((one) => isVoter(one) && one.node !== target.node);
    if (downVoter !== undefined) return restartFirst(service, downVoter.node, 'it is already down');
  }
  return undefined;
};

const findSafer = (plan: Plan, cluster: Cluster): Suggestion | undefined => {
  const { target, verb } = plan;
  const requirement = failedRequirement(plan, cluster);
  if (requirement !== undefined) return fixFirst(requirement);
  // Only restarts get further suggestions: a stop is the operator's own decision, and a start brings up what it needs.
  if (target.kind !== 'instance' || (verb !== 'restart' && verb !== 'rerun')) return undefined;
  return (
    repairBeforeRestart(target, plan, cluster) ??
    dependencyFirst(target, cluster) ??
    downVoterFirst(plan, cluster)
  );
};

/** The suggestion as one line; undefined when nothing is safer than the plan. */
export const saferActionText = (plan: Plan, cluster: Cluster): string | undefined =>
  findSafer(plan, cluster)?.text;

/**
 * `saferActionText` for several plans. Suggestions to restart an instance that is itself among the targets are left
 * out: the rollout orders them.
 */
export const saferRolloutText = (plans: readonly Plan[], cluster: Cluster): string | undefined => {
  const ids = new Set(plans.flatMap(({ target }) => (target.kind === 'instance' ? targetName(target) : [])));
  return plans
    .flatMap((plan) => findSafer(plan, cluster) ?? [])
    .find(({ restartTarget }) => restartTarget === undefined || !ids.has(restartTarget))?.text;
};
