/**
 * Decides how much of its work an instance (one service on one node) is known to do, for the safety rules of actions.
 * Both predicates need evidence, so both are false for an instance without data, or one that fails only a part of its
 * requests. Pure.
 */

import type { InstanceState } from '../../model/cluster.ts';
import { hasNoFault } from '../../model/health-conditions.ts';
import { awaitsActivation, isUp } from '../../model/unit-state.ts';
import { isRefusing } from './check-verdict.ts';

/** Whether the instance can be relied on to serve while another one is down. A mere warning does not prevent that. */
export const canTakeOver = (instance: InstanceState): boolean => {
  const { conditions, verdict, reason, unit, checks } = instance;
  // A service that waits for its socket has not been checked, and somebody may have stopped it.
  if (unit && awaitsActivation(unit) && checks.length > 0) return false;
  const isOnlySlow =
    verdict === 'degraded' && reason?.kind === 'slow' && !conditions.work && !conditions.group;
  return !unit?.container?.isBeingReplaced && (hasNoFault(instance) || isOnlySlow);
};

/** Whether the instance is known to serve no requests, so that its interruption takes nothing from users. */
export const doesNoWork = (instance: InstanceState): boolean => {
  const { verdict, checks, unit } = instance;
  if (verdict === 'down' || isRefusing(instance)) return true;
  // Without a check, nothing shows that a running process is idle.
  if (checks.length === 0 && isUp(unit)) return false;
  // A proxy that has lost one of its backends is blocked, but still serves the others.
  return ['blocked', 'starting', 'late'].includes(verdict) && checks.every((check) => check.verdict !== 'ok');
};
