/**
 * Orders the steps of a rollout. Targets that are already down come first, then a leader that most members have left,
 * then the others, and each group's leader last. The steps of a fix are divided into stages, which run in parallel on
 * different nodes. Pure.
 */

import { drainsInFrontOf } from '../../diagnose/health/drains.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { loneLeader } from '../../diagnose/steps/alternatives.ts';
import { isAwaitedLeader } from '../../diagnose/steps/promotion.ts';
import type { ActionTarget, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt, instancesOfTarget } from '../../model/lookup.ts';
import type { StepRole } from '../../model/rollout.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { peerPortOf, replicatesAsynchronously } from '../../model/topology/replication.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName } from '../../model/topology.ts';
import { stopsNoRunningUnit } from '../plan/conflicts.ts';
import { hostRoleOf } from '../plan/shutdown.ts';
import { lossRank } from '../plan/user-loss.ts';

/** Lower ranks run first. `alone` is a leader that most members have left, and `plain` has no known role. */
const RANK: Readonly<Record<StepRole, number>> = {
  down: 0,
  alone: 1,
  follower: 2,
  plain: 2,
  leader: 3,
  // If one of these does not come back, the console can run no further step.
  'jump-host': 4,
  'console-host': 5,
};

/** The last primary of a group that has none now runs before all roles. */
const AWAITED_LEADER_RANK = -1;

type Step = Pick<Plan, 'target' | 'customCommand' | 'loss'>;

/** Returns the present role of the step's target. */
export const roleOf = (cluster: Cluster, { target, customCommand }: Step): StepRole => {
  const hostRole = customCommand?.reboots && hostRoleOf(cluster, target.node);
  if (hostRole) return hostRole;
  if (target.kind === 'step') return 'plain';
  if (target.kind === 'node') {
    // Everything on the node restarts with it, so one leader there is enough.
    const hostsLeader = [...cluster.services.values()].some(
      ({ quorum, primaries }) => quorum?.leader === target.node || primaries?.nodes.includes(target.node),
    );
    return hostsLeader ? 'leader' : 'plain';
  }
  const instance = instanceAt(cluster, target);
  // While this leader still leads, restarting another member may take a vote that the real group needs.
  if (loneLeader(target.service, cluster)?.node === target.node) return 'alone';
  if (
    instance?.memberRole === 'leader' ||
    cluster.services.get(target.service)?.quorum?.leader === target.node
  ) {
    return 'leader';
  }
  if (instance?.memberRole === 'follower') return 'follower';
  // A candidate is cut off if the other members have a leader.
  if (
    instance?.memberRole === 'candidate' &&
    cluster.services.get(target.service)?.quorum?.leader !== undefined
  )
    return 'down';
  return instance?.verdict === 'down' || instance?.verdict === 'late' ? 'down' : 'plain';
};

const isHealthyTarget = (cluster: Cluster, target: ActionTarget): boolean =>
  instancesOfTarget(cluster, target).every(
    (instance) => canTakeOver(instance) && drainsInFrontOf(cluster, instance).length === 0,
  );

/**
 * Sorts items by the present role of their targets. The last primary of a group that has none now comes first, because
 * its replicas may have older data. Within a role, faulty and drained instances come before the healthy ones, which serve
 * meanwhile, and then the steps that cost users least: the first step is the canary, which the only instance of a
 * service must not be. `shownOrder` has the names of the targets in an open confirmation. It replaces these two rules,
 * whose inputs may change from poll to poll.
 */
export const inRolloutOrder = <T>(
  cluster: Cluster,
  items: readonly T[],
  stepOf: (item: T) => Step,
  shownOrder?: readonly string[],
): readonly T[] => {
  const rankOf = (step: Step): number =>
    step.target.kind === 'instance' && isAwaitedLeader(cluster, step.target)
      ? AWAITED_LEADER_RANK
      : RANK[roleOf(cluster, step)];
  const tieBreakers = ({ target, loss }: Step): readonly number[] =>
    shownOrder
      ? [shownOrder.indexOf(targetName(target))]
      : [Number(isHealthyTarget(cluster, target)), lossRank(loss)];
  return sortByScores(items, (item) =>
    [rankOf(stepOf(item)), ...tieBreakers(stepOf(item))].map((rank) => -rank),
  );
};

/** Explains the order, as in "what is already down first, the leader last"; empty if the order does not matter. */
export const orderSummary = (roles: readonly StepRole[], leader = 'leader'): string => {
  if (roles.length < 2) return '';
  const isMixed = new Set(roles).size > 1;
  const leaderLabel = roles.filter((role) => role === 'leader').length > 1 ? 'leaders' : `the ${leader}`;
  const lastLabels = [
    ...(roles.includes('leader') ? [leaderLabel] : []),
    ...(roles.includes('jump-host') ? ['the jump host'] : []),
    ...(roles.includes('console-host') ? ['this host'] : []),
  ];
  const rules = [
    ...(isMixed && roles.includes('down') ? ['what is already down first'] : []),
    ...(isMixed && roles.includes('alone') ? [`the isolated ${leader} before the others`] : []),
    ...(lastLabels.length > 0 ? [`${sentenceList(lastLabels)} last`] : []),
  ];
  return rules.join(', ');
};

/** Returns the known or probable groups of which the plan starts a member, and whose members may start together. */
const groupsOf = (cluster: Cluster, { target, units, starts }: Plan): readonly ServiceName[] =>
  [...units, ...starts].flatMap((unit) => {
    const service = serviceAt(cluster, target.node, unit);
    // A replica that starts together with its primary may win the race, with an older copy.
    if (service === undefined || replicatesAsynchronously(service)) return [];
    return (service.quorum ?? peerPortOf(service)) !== undefined ? service.name : [];
  });

/**
 * Divides the plans of a fix into stages. Members of one group that are down share a stage, because each may become
 * ready only when the others are there. The plans keep their order, except that a member moves up to the stage of its
 * group, together with the plans that precede it on its node.
 */
export const stagesOf = (cluster: Cluster, plans: readonly Plan[]): readonly (readonly Plan[])[] => {
  const groups = new Map(
    plans.map((plan) => [plan, stopsNoRunningUnit(cluster, plan) ? groupsOf(cluster, plan) : []]),
  );
  let stages: Plan[][] = [];
  for (const plan of plans) {
    const isOnSameNode = ({ target }: Plan): boolean => target.node === plan.target.node;
    const isPeer = (other: Plan): boolean =>
      !isOnSameNode(other) && groups.get(other)?.some((name) => groups.get(plan)?.includes(name)) === true;
    const peerStage = stages.findIndex((stage) => stage.some(isPeer));
    const plansToMove = stages.slice(peerStage + 1).flatMap((stage) => stage.filter(isOnSameNode));
    if (peerStage < 0 || !plansToMove.every((other) => stopsNoRunningUnit(cluster, other))) {
      stages.push([plan]);
      continue;
    }
    stages = stages
      .map((stage, index) =>
        index === peerStage
          ? [...stage, ...plansToMove, plan]
          : stage.filter((other) => !plansToMove.includes(other)),
      )
      .filter((stage) => stage.length > 0);
  }
  // Every node begins its first step before any begins its second.
  return stages.map((stage) => {
    const plansByNode = [...Map.groupBy(stage, ({ target }) => target.node).values()];
    return stage.flatMap((_, position) => plansByNode.flatMap((nodePlans) => nodePlans[position] ?? []));
  });
};
