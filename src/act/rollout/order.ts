/**
 * Sorts the targets of a rollout: those already down first, then a leader that most members have left, then the others,
 * each group's leader last. Pure.
 */

import { loneLeader } from '../../diagnose/next-steps/alternatives.ts';
import type { ActionTarget } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt } from '../../model/lookup.ts';
import type { StepRole } from '../../model/rollout.ts';

const RANK: Readonly<Record<StepRole, number>> = {
  down: 0,
  alone: 1,
  follower: 2,
  plain: 2,
  leader: 3,
};

/** The target's role in its quorum group now. */
export const roleOf = (cluster: Cluster, target: ActionTarget): StepRole => {
  if (target.kind === 'step') return 'plain';
  if (target.kind === 'node') {
    // Everything on the node restarts with it, so one leader there is enough.
    const leads = [...cluster.services.values()].some(({ quorum }) => quorum?.leader === target.node);
    return leads ? 'leader' : 'plain';
  }
  const instance = instanceAt(cluster, target);
  // While this leader still leads, restarting another member may take a vote that the real group needs.
  if (loneLeader(target.service, cluster)?.node === target.node) return 'alone';
  if (instance?.raft === 'leader' || cluster.services.get(target.service)?.quorum?.leader === target.node) {
    return 'leader';
  }
  if (instance?.raft === 'follower') return 'follower';
  // The others have a leader without it.
  if (instance?.raft === 'candidate' && cluster.services.get(target.service)?.quorum?.leader !== undefined)
    return 'down';
  return instance?.verdict === 'down' || instance?.verdict === 'late' ? 'down' : 'plain';
};

/** Sorts by the present roles; targets with equal rank keep their order. */
export const inOrder = <T extends { readonly target: ActionTarget }>(
  cluster: Cluster,
  items: readonly T[],
): readonly T[] => {
  const rank = new Map(items.map((item) => [item, RANK[roleOf(cluster, item.target)]]));
  return items.toSorted((a, b) => (rank.get(a) ?? 0) - (rank.get(b) ?? 0));
};

/** "what is down first, the leader last"; empty where the order does not matter. */
export const orderSummary = (roles: readonly StepRole[]): string => {
  if (roles.length < 2) return '';
  const isMixed = new Set(roles).size > 1;
  const words = [
    ...(isMixed && roles.includes('down') ? ['what is already down first'] : []),
    ...(isMixed && roles.includes('alone') ? ['the isolated leader before the others'] : []),
    ...(roles.includes('leader')
      ? [roles.filter((role) => role === 'leader').length > 1 ? 'leaders last' : 'the leader last']
      : []),
  ];
  return words.join(', ');
};
