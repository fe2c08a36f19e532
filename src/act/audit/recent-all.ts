/** Lists recent actions of others on any target of a rollout, from the audit log and from the nodes. Pure. */
import type { Plan } from '../../model/action.ts';
import type { AuditEntry } from './model.ts';
import { type Actor, type RecentAct, recentActs } from './recent.ts';

const MAX_ACTS = 2;

/**
 * `recentActs` for all steps of a rollout, merged with the actions that were read from the nodes: newest first, each
 * once.
 */
export const recentActsOfAll = (
  entries: readonly AuditEntry[],
  cluster: string,
  plans: readonly Plan[],
  actor: Actor,
  nowMs: number,
  onNodes: readonly RecentAct[] = [],
): readonly string[] =>
  [
    ...entries.toReversed().flatMap((entry) => {
      const found = plans.map((plan) => recentActs([entry], cluster, plan, actor, nowMs));
      return found.find((acts) => acts.length > 0) ?? [];
    }),
    ...onNodes,
  ]
    .toSorted((one, other) => other.atMs - one.atMs)
    .slice(0, MAX_ACTS)
    .map(({ words }) => words);
