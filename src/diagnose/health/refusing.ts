/** Detects instances that answer, but refuse to do their work. */
import type { InstanceState } from '../../model/cluster.ts';
import type { Reason } from '../../model/reason.ts';

/** A server error (HTTP 5xx), or a DNS or gRPC server that fails or refuses. A body that merely says "degraded" is neither. */
const REFUSALS = /^(?:5\d\d|SERVFAIL|REFUSED|NOT_SERVING)$/u;

export const isRefusal = (reason: Reason | undefined): boolean =>
  (reason?.kind === 'answer' &&
    REFUSALS.test(reason.code ?? '') &&
    // A member without a leader may be in an election; the quorum state decides about that.
    reason.flaws.every(({ kind }) => kind !== 'no-leader')) ||
  // It refused before, and fails now, but not often enough yet to count as silent.
  (reason?.kind === 'failing' && reason.after === 'refusal');

/** Every check is answered with a refusal: the instance runs, but turns its callers away. */
export const isRefusing = ({ verdict, checks }: Pick<InstanceState, 'verdict' | 'checks'>): boolean =>
  verdict === 'degraded' && checks.length > 0 && checks.every(({ reason }) => isRefusal(reason));

type Instance = Pick<InstanceState, 'verdict' | 'checks'> & { readonly unreachable: boolean };

/** It does no work: it is down, blocked, unreachable, or refuses every request. */
export const isOutOfWork = (instance: Instance): boolean =>
  instance.verdict === 'down' ||
  instance.verdict === 'blocked' ||
  instance.unreachable ||
  isRefusing(instance);
