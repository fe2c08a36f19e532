/**
 * Decides whether a member of a group with elections may have writes that the present primary lacks, and that it
 * discards when it rejoins. No reported position can rule that out, because the last writes follow the last poll. Pure.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  CLD_EXITED,
  CLD_KILLED,
  hasTimedOut,
  isInactive,
  isUp,
  ranOutOfMemory,
} from '../../model/unit-state.ts';

const SIGKILL = 9;
const SIGTERM = 15;

/**
 * Whether the unit's last run ended with an orderly stop, in which a primary sends its last writes to its replicas.
 * `reset-failed` makes a crashed unit inactive, but leaves the exit status of its process.
 */
const hasStoppedInOrder = (unit: UnitFacts | undefined): boolean => {
  if (unit?.activeExitMs === undefined || !isInactive(unit) || unit.crashes !== undefined) return false;
  const { execMainCode = CLD_EXITED, exitCode = 0 } = unit;
  return execMainCode === CLD_KILLED
    ? exitCode === SIGTERM
    : execMainCode === CLD_EXITED && [0, 128 + SIGTERM].includes(exitCode);
};

/** The earliest time, by this host's clock, from which the member is known to have been the primary, ms. */
const primarySinceMs = ({ facts }: Cluster, { node, unit, roleSinceMs }: InstanceState): number => {
  const reading = facts.titles
    .get(node)
    ?.find((one) => one.unit === unit?.unit && one.invocation === unit.invocation);
  return Math.min(roleSinceMs ?? Infinity, reading?.primarySinceMs ?? Infinity);
};

/** systemd, the kernel and operators end a process in these ways when it hangs. */
const wasEndedByForce = (unit: UnitFacts): boolean =>
  hasTimedOut(unit) ||
  ranOutOfMemory(unit) ||
  (unit.execMainCode === CLD_KILLED && unit.exitCode === SIGKILL);

/**
 * The latest time at which the member is known to have worked, by this host's clock, ms. A process that hangs, or was
 * killed because it hung, may have done so ever since its start.
 */
const lastWorkedMs = ({ facts }: Cluster, { node, unit }: InstanceState): number => {
  const hasHung = isUp(unit) || (unit !== undefined && wasEndedByForce(unit));
  const monotonicMs = hasHung ? unit?.activeEnterMs : (unit?.crashes?.firstMs ?? unit?.activeExitMs);
  return (monotonicMs && localTimeAt(facts.clocks.get(node) ?? [], monotonicMs)) || -Infinity;
};

/**
 * Describes the writes that a start of the member may discard; undefined if it was a replica, or has stopped in order.
 * `lastRole` is the role in which it was last seen. Without one, it was a replica if `leader` led while it still worked.
 */
export const discardedWritesText = (
  cluster: Cluster,
  member: InstanceState,
  lastRole: InstanceState['memberRole'],
  leader: InstanceState,
): string | undefined => {
  const wasReplica =
    lastRole === undefined
      ? primarySinceMs(cluster, leader) < lastWorkedMs(cluster, member)
      : lastRole !== 'leader';
  if (wasReplica || hasStoppedInOrder(member.unit)) return undefined;
  const { service, node } = member;
  return `${service} on ${node} ${lastRole ? 'was' : 'may have been'} the primary, and did not stop in order: it discards any writes that ${leader.node} lacks when it rejoins`;
};
