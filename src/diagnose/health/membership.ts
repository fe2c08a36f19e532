/**
 * Reads the role of an instance (one service on one node) in its replicated group, and the size of that group, from the
 * answers to its health checks. `quorum.ts` compares the members afterwards. Pure.
 */

import { interpretResponse } from '../../facts/health-response.ts';
import type { CheckFacts, InstanceState, MemberRole } from '../../model/cluster.ts';
import type { InstanceMemory } from '../../model/memory-schema.ts';
import { namesOnlyNonVoters } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isVotelessRole } from '../../model/votes.ts';
import type { EvaluatedCheck } from './check-verdict.ts';
import type { InstanceInput, InstanceVerdict } from './evaluation-input.ts';

export type Membership = Pick<InstanceState, 'memberRole' | 'clusterSize' | 'roleSinceMs' | 'nonVoting'> & {
  /** The time of the latest poll that reported the member role, ms. */
  readonly roleSeenMs?: number;
  /** The member reports that it leads, but also that it is unhealthy, so it may be giving way to another leader. */
  readonly mayBeSteppingDown?: true;
  /** Only some members of the group vote, and this one has never said whether it does. */
  readonly mayLackVote?: true;
  /** The group does not list this member among its voters. See `unlisted-members.ts`. */
  readonly isUnlisted?: true;
};

/** The member role in the newest answer, good or bad, of a member that is silent now. */
export const lastRole = (facts: readonly CheckFacts[]): MemberRole | undefined =>
  facts
    .flatMap(({ target, lastResponse, lastOk, lastFailure }) =>
      [lastResponse, lastOk, lastFailure].flatMap((result) =>
        result?.response === undefined
          ? []
          : [{ atMs: result.atMs, memberRole: interpretResponse(target.spec, result).memberRole }],
      ),
    )
    .filter(({ memberRole }) => memberRole !== undefined)
    .toSorted((a, b) => b.atMs - a.atMs)[0]?.memberRole;

/**
 * When the current member role and cluster size were first seen, ms. The result is never later than the latest poll;
 * otherwise the group would count as unsettled for a long time after the clock was set back.
 */
const roleSince = (
  { memberRole, clusterSize, roleSeenMs }: Pick<Membership, 'memberRole' | 'clusterSize' | 'roleSeenMs'>,
  previous: InstanceMemory | undefined,
): number | undefined => {
  const isSame = previous?.memberRole === memberRole && previous?.clusterSize === clusterSize;
  if (!isSame || previous?.roleSinceMs === undefined) return roleSeenMs;
  return Math.min(previous.roleSinceMs, roleSeenMs ?? Infinity);
};

export const isConnectionRefused = ({ status, state: { reason } }: EvaluatedCheck): boolean =>
  status === 'silent' && reason?.kind === 'no-answer' && reason.failure === 'refused';

/**
 * The member reports the leader's role in an unhealthy answer. That happens where an external tool chooses the leader,
 * such as Patroni during a handover or a pause. If another port of the member refuses connections, its role is ignored.
 */
const isUnhealthyLeader = ({ quorum }: Service, { status, state, memberRole }: EvaluatedCheck): boolean =>
  quorum?.votes !== undefined &&
  status === 'degraded' &&
  state.reason?.kind === 'response' &&
  memberRole === 'leader';

/** The instance's role and group size, from those of its checks that report them. */
export const membershipOf = (
  { service, nodeContext, previous }: InstanceInput,
  verdict: InstanceVerdict['verdict'],
  facts: readonly CheckFacts[],
  results: readonly EvaluatedCheck[],
): Membership => {
  // A member that keeps crashing has no vote to count on, even while it answers.
  const checksWithRole = (nodeContext.reachable && verdict !== 'down' ? results : []).filter(
    (check) =>
      check.memberRole !== undefined &&
      !(isUnhealthyLeader(service, check) && results.some(isConnectionRefused)),
  );
  const { memberRole, readAtMs: roleSeenMs } = checksWithRole.at(-1) ?? {};
  const clusterSize = results.findLast((check) => check.clusterSize !== undefined)?.clusterSize;
  const role = service.quorum && (memberRole ?? lastRole(facts));
  return {
    memberRole,
    clusterSize,
    roleSeenMs,
    roleSinceMs: memberRole && roleSince({ memberRole, clusterSize, roleSeenMs }, previous),
    mayBeSteppingDown: checksWithRole.some((check) => isUnhealthyLeader(service, check)) || undefined,
    mayLackVote:
      (service.quorum && namesOnlyNonVoters(service) && facts.some(({ lastResponse }) => !lastResponse)) ||
      undefined,
    nonVoting: (role !== undefined && isVotelessRole(role)) || undefined,
  };
};
