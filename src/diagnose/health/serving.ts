/**
 * Says how much of its work an instance is known to do. Both answers need evidence, so an instance without data, or one
 * that fails a part of its requests, neither can take over nor is known to do no work. Pure.
 */

import type { InstanceState } from '../../model/cluster.ts';
import { isRefusing } from './check-verdict.ts';

/** Whether the instance can be relied on to serve while another one is down. A mere warning does not prevent that. */
export const canTakeOver = ({ verdict, degradedBy, reason }: InstanceState): boolean =>
  verdict === 'ok' || degradedBy === 'warning' || (verdict === 'degraded' && reason?.kind === 'slow');

/** Whether the instance is known to serve no requests, so that its interruption takes nothing from users. */
export const doesNoWork = (instance: InstanceState): boolean => {
  const { verdict, checks } = instance;
  if (verdict === 'down' || isRefusing(instance)) return true;
  // A proxy that has lost one of its backends is blocked, but still serves the others.
  return ['blocked', 'starting', 'late'].includes(verdict) && checks.every((check) => check.verdict !== 'ok');
};
