/**
 * The reason of an instance without values that change at every poll, such as the number of restarts or the latency.
 */
import type { InstanceState } from '../../model/cluster.ts';
import type { Reason } from '../../model/reason.ts';

/** The same for a unit that is down. */
const steadyFailure = (reason: Reason | undefined): Reason | undefined => {
  if (reason?.kind === 'stopping') return { kind: 'stopping' };
  if (reason?.kind !== 'failed') return reason;
  const { kind, end, state } = reason;
  return { kind, end, restarts: 0, state: state === 'restarting' || state === 'crashing' ? state : 'failed' };
};

export const steadyReason = ({ verdict, reason }: InstanceState): Reason | undefined => {
  if (verdict === 'degraded' && reason?.kind === 'slow') return { kind: 'slow' };
  if (reason?.kind === 'units') {
    const { unit, because } = reason.first;
    return { ...reason, first: { unit, because: steadyFailure(because) } };
  }
  return verdict === 'down' || reason?.kind === 'stopping' ? steadyFailure(reason) : reason;
};
