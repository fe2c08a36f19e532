/**
 * Suggests something safer when the operator is about to restart a unit: repair what a restart cannot fix, or first restart
 * the member or dependency that is already down. The confirmation shows the suggestion as one line. Pure.
 */

import type { Obstacle } from '../../logs/known-errors.ts';
import type { Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Blocker, Cluster, InstanceState } from '../../model/cluster.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { instanceAt, membersOf } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/durations.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isVoter } from '../../model/votes.ts';
import { concurrentLeadersOf } from '../health/split.ts';
import { ourSideFaultOf, reasonText } from '../reasons/text.ts';
import { diskObstacle, missingUnit, obstacleOn } from './obstacles.ts';
import { READ_LOG } from './proposal.ts';

const downMembers = (cluster: Cluster, service: ServiceName): readonly InstanceState[] =>
  membersOf(cluster, service).filter(({ verdict }) => verdict === 'down' || verdict === 'late');

/** Follows the chain of instances that wait for each other to its end. */
const lastBlocker = (cluster: Cluster, blocker: Blocker): Blocker => {
  const seen = new Set<InstanceId>();
  let root = blocker;
  while (root.node !== undefined) {
    const id = instanceId(root.service, root.node);
    const next = cluster.instances.get(id)?.blockedBy;
    if (next === undefined || seen.has(id)) break;
    seen.add(id);
    root = next;
  }
  return root;
};

/** Why `loneLeader` picks this leader. */
export const LONE_LEADER = 'this leader has the smallest group';

/** "find the network fault between node01 and node03". */
export const findCut = (concurrentLeaders: readonly NodeName[]): string =>
  `find the network fault between ${sentenceList(concurrentLeaders)}`;

/** Why the network cut comes before any restart. */
export const CUT_FIRST = 'changes on one side may be lost';

/**
 * Of two nodes that claim to lead, the one whose group has the fewest members: the others have left it. Undefined when
 * both report the same size, as in a group that is only cut in two: then no side is known to be the smaller.
 */
export const loneLeader = (service: ServiceName, cluster: Cluster): InstanceState | undefined => {
  const leaders = concurrentLeadersOf(cluster.services.get(service) ?? {})
    .flatMap((leader) => cluster.instances.get(instanceId(service, leader)) ?? [])
    .toSorted((a, b) => (a.clusterSize ?? Infinity) - (b.clusterSize ?? Infinity));
  const [lonely, next] = leaders;
  const isKnown = (lonely?.clusterSize ?? Infinity) < (next?.clusterSize ?? Infinity);
  return isKnown ? lonely : undefined;
};

type Safer = {
  readonly words: string;
  /** The instance to restart first; absent when the suggestion is no restart, or its node is not known. */
  readonly instead?: InstanceId;
};

const restartFirst = (service: ServiceName, node: NodeName | undefined, why: string): Safer => ({
  words: `restart ${service}${node === undefined ? '' : ` on ${node}`} first: ${why}`,
  instead: node === undefined ? undefined : instanceId(service, node),
});

const fixFirst = ({ first, why }: Obstacle): Safer => ({
  words: `${first === READ_LOG ? 'read its log' : first} first: ${why}`,
});

/** Of the units that the action starts, the first that was stopped and misses something that no start brings, such as a mount. */
const missingFor = ({ target, units, starts }: Plan, cluster: Cluster) =>
  [...cluster.instances.values()].flatMap(({ node, unit, reason }) =>
    node === target.node && reason?.kind === 'stopped' && unit && [...units, ...starts].includes(unit.unit)
      ? (missingUnit(cluster.facts, node, unit.unit) ?? [])
      : [],
  )[0];

const findSafer = (plan: Plan, cluster: Cluster): Safer | undefined => {
  const { target, verb } = plan;
  const missing = missingFor(plan, cluster);
  if (missing !== undefined) return fixFirst(missing);
  // No other suggestion for stop, start and the others: a stop is the operator's own decision, and a start brings up what
  // it needs.
  if (target.kind !== 'instance' || (verb !== 'restart' && verb !== 'rerun')) return undefined;
  const instance = instanceAt(cluster, target);
  if ((instance?.certificateNotAfterMs ?? cluster.atMs + 1) <= cluster.atMs) {
    return { words: `put a new certificate on ${target.node} first: a restart alone does not help` };
  }
  const concurrentLeaders = concurrentLeadersOf(cluster.services.get(target.service) ?? {});
  if (concurrentLeaders.length > 0) return { words: `${findCut(concurrentLeaders)} first: ${CUT_FIRST}` };
  if (instance?.verdict === 'unknown' && ourSideFaultOf(instance.reason) !== undefined) {
    return {
      words: `check this host first: ${target.service} may be healthy (${reasonText(instance.reason)})`,
    };
  }
  const obstacle = diskObstacle(instance?.reason) ?? obstacleOn(cluster.facts, target.node, plan.unit);
  if (obstacle !== undefined) return fixFirst(obstacle);
  const lacks = cluster.services.get(target.service)?.lacks;
  if (lacks !== undefined) {
    const [down] = downMembers(cluster, lacks);
    return down === undefined
      ? { words: `look at ${lacks} first: it does not work, and ${target.service} needs it` }
      : restartFirst(lacks, down.node, `it is down, and ${target.service} needs it`);
  }
  const blocker = instance?.blockedBy;
  if (blocker !== undefined) {
    const root = lastBlocker(cluster, blocker);
    const down = downMembers(cluster, root.service);
    const node = root.node ?? (down.find((one) => one.node === target.node) ?? down[0])?.node;
    return restartFirst(root.service, node, `${target.service} waits for it`);
  }
  for (const { service, now, during } of plan.quorum) {
    if (during >= now) continue;
    const other = downMembers(cluster, service).find((one) => isVoter(one) && one.node !== target.node);
    if (other !== undefined) return restartFirst(service, other.node, 'it is already down');
  }
  return undefined;
};

/** The suggestion as one line; undefined when nothing is safer than the plan. */
export const saferThan = (plan: Plan, cluster: Cluster): string | undefined =>
  findSafer(plan, cluster)?.words;

/**
 * `saferThan` for several plans. Suggestions to restart an instance that is itself among the targets are left out: the
 * rollout orders them.
 */
export const saferThanAll = (plans: readonly Plan[], cluster: Cluster): string | undefined => {
  const own = new Set(plans.flatMap(({ target }) => (target.kind === 'instance' ? targetName(target) : [])));
  return plans
    .flatMap((plan) => findSafer(plan, cluster) ?? [])
    .find(({ instead }) => instead === undefined || !own.has(instead))?.words;
};
