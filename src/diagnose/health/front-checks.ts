/**
 * Finds out whether a service fails for its callers although its health endpoint may pass. The evidence is a front
 * check, which requests a page that users load (`page`), or reads a load balancer's table or log for backends
 * without a working server (`no-server`) or with all servers in maintenance (`drained`). Pure.
 */
import type { CheckState, InstanceState } from '../../model/cluster.ts';
import { isStandby } from '../../model/lookup.ts';
import { isUp } from '../../model/unit-state.ts';

/** The instance's failing front checks. A load balancer's table comes first, because it names the backend. */
export const failingFronts = ({ checks }: Pick<InstanceState, 'checks'>): readonly CheckState[] =>
  ['no-server', 'drained', 'page'].flatMap((kind) =>
    checks.filter(({ clientFailure }) => clientFailure === kind),
  );

/** A front check that fails on every running instance of a service; usually undefined. */
export const frontFailingEverywhere = (
  members: readonly Pick<InstanceState, 'checks' | 'verdict' | 'reason'>[],
): CheckState | undefined => {
  const [firstMemberChecks, ...otherMembersChecks] = members
    .filter(
      (member) =>
        member.verdict !== 'down' && member.reason?.kind !== 'node-unreachable' && !isStandby(member),
    )
    .map(failingFronts);
  // A drained backend alone is no outage: it may be the idle half of a blue/green pair.
  if (firstMemberChecks?.every(({ clientFailure }) => clientFailure === 'drained')) return undefined;
  return firstMemberChecks?.find(({ name }) =>
    otherMembersChecks.every((checks) => checks.some((one) => one.name === name)),
  );
};

/** True if the unit runs but a page times out. It may only be waiting for its backend, so it is not shown as down. */
export const hasHangingPages = ({ unit, checks }: InstanceState): boolean =>
  isUp(unit) &&
  checks.some(
    ({ clientFailure, reason }) =>
      clientFailure === 'page' && reason?.kind === 'no-answer' && reason.failure === 'timeout',
  );
