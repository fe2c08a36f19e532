/**
 * Detects a node that is shutting down or booting, so that its services are not reported as failed. Such a node refuses
 * the connections of both ssh and the health checks, whereas a node without power is silent. This file
 * also decides whether the node's first snapshot, the state of its systemd units, is still to be expected. Pure.
 *
 * - `stopping`: ssh is up, a recent snapshot reports a shutdown, and no service answers any more.
 * - `booting`: ssh is down in a way that fits a boot, no service has answered since, and a check is refused. This lasts
 *   for at most `BOOT_MS`. `refusingSinceMs` outlives it, so that the same refusals are not taken for another boot.
 */

import { isWrongResponse } from '../../facts/health-response.ts';
import { isUnreachable } from '../../model/checks/failures.ts';
import type { CheckFacts, ClusterFacts, EvaluationOptions, NodeState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import type { NodeMemory } from '../../model/memory-schema.ts';
import type { NodeUnits, SshFailureKind, SshState } from '../../model/observation.ts';
import type { PowerTransition, Reason } from '../../model/reason.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import { isSystemStopping } from '../../model/unit-state.ts';

/** The longest time from the first refusal until sshd accepts logins. A host that refuses for longer is not booting. */
export const BOOT_MS = 60_000;
/** How long services may still answer after ssh is gone, while the host shuts down. */
const STOPPING_MS = 3000;
/** How long a snapshot that reports a shutdown is valid; after that the host may have booted again. */
const STOPPING_FRESH_MS = 15_000;

/** How ssh can fail at a host that boots. `auth` is among them because accounts may not exist yet. */
const BOOT_SSH_FAILURES: ReadonlySet<SshFailureKind> = new Set([
  'refused',
  'closed',
  'busy',
  'timeout',
  'unreachable',
  'auth',
]);

/**
 * Why ssh is down, and since when. Undefined when ssh was not tried, and while it is up. After a reconnection it counts
 * as up from the first new snapshot on.
 */
const sshOutage = (
  connection: SshState | undefined,
  snapshot: NodeUnits | undefined,
): { kind?: SshFailureKind; sinceMs?: number } | undefined => {
  if (connection === undefined || connection.state === 'none') return undefined;
  if (
    connection.state === 'up' &&
    (connection.disconnectedAtMs === undefined || (snapshot?.atMs ?? 0) >= connection.sinceMs)
  )
    return undefined;
  return { kind: sshFailureOf(connection)?.kind, sinceMs: connection.disconnectedAtMs };
};

/**
 * Returns the time of the check's last answer, good or bad, and the time since which its connections are refused. A
 * refusal is ignored after `fall` polls without a response, because a host that powers off refuses before it goes
 * silent.
 */
const lastResponses = (
  { history }: CheckFacts,
  fall: number,
): { readonly respondedMs: number; readonly refusedMs?: number } => {
  let refusedMs: number | undefined;
  const isSilent = history
    .slice(-fall)
    .every(({ failure }) => failure !== undefined && isUnreachable(failure));
  for (const { atMs, ok, failure } of history.toReversed()) {
    if (failure === 'refused' && !isSilent) refusedMs = atMs;
    else if (ok || isWrongResponse(failure)) return { respondedMs: atMs, ...(refusedMs && { refusedMs }) };
    else if (refusedMs !== undefined) break;
  }
  return { respondedMs: Number.NEGATIVE_INFINITY, ...(refusedMs && { refusedMs }) };
};

/** The newest snapshot reports a shutdown, and is recent. */
const isShuttingDown = (snapshot: NodeUnits | undefined, nowMs: number): boolean =>
  snapshot !== undefined && isSystemStopping(snapshot) && nowMs - snapshot.atMs <= STOPPING_FRESH_MS;

/** The check's last poll brought an answer, good or bad: a service that still answers may still vote. */
export const hasServiceResponse = ({ last }: CheckFacts): boolean =>
  last !== undefined && (last.ok || isWrongResponse(last.failure.kind));

/** The instance is on a host that seems to boot. */
export const isBooting = ({ reason }: { readonly reason: Reason | undefined }): boolean =>
  reason?.kind === 'node-unreachable' && reason.power === 'booting';

/** True if no snapshot has arrived since ssh was last down, and the state of ssh does not rule one out. */
export const isSnapshotDue = (connection: SshState | undefined, snapshot: NodeUnits | undefined): boolean => {
  const outage = sshOutage(connection, snapshot);
  if (outage === undefined) return connection?.state === 'up' && snapshot === undefined;
  return outage.kind === undefined || BOOT_SSH_FAILURES.has(outage.kind);
};

/** True if this process polls continuously. A command that polls once cannot wait for a node to finish booting. */
export const hasBootGrace = ({ firstPollMs }: EvaluationOptions): boolean => firstPollMs > 0;

/**
 * When the last check began to be refused, ms; undefined if none is refused, or if one responded after ssh was gone.
 */
const checksRefusedSinceMs = (
  checks: readonly CheckFacts[],
  options: EvaluationOptions,
  sshDownSinceMs = Number.NEGATIVE_INFINITY,
): number | undefined => {
  let refusedMs: number | undefined;
  for (const facts of checks) {
    const { fall } = scheduleOf(facts.target.spec, options);
    const last = lastResponses(facts, fall);
    if (last.respondedMs > sshDownSinceMs + STOPPING_MS) return undefined;
    if (last.refusedMs === undefined || facts.failuresInRow < fall) continue;
    refusedMs = Math.max(refusedMs ?? 0, last.refusedMs);
  }
  return refusedMs;
};

/** Returns `stopping` for a shutdown or, for a presumed boot, the time since which connections are refused, ms. */
const powerEvidenceOf = (
  checks: readonly CheckFacts[],
  snapshot: NodeUnits | undefined,
  connection: SshState | undefined,
  options: EvaluationOptions,
  nowMs: number,
  previousPower: PowerTransition | undefined,
): 'stopping' | number | undefined => {
  // A failure at the jump host says nothing about the node behind it.
  if (connection !== undefined && sshFailureOf(connection)?.atJump === true) return undefined;
  const isStillBooting =
    hasBootGrace(options) && previousPower === 'booting' && isSnapshotDue(connection, snapshot);
  // A boot that still awaits its first snapshot counts as an ssh outage without a known kind or start.
  const outage = sshOutage(connection, snapshot) ?? (isStillBooting ? {} : undefined);
  if (outage === undefined) {
    const hasShutDown =
      connection?.state === 'up' && isShuttingDown(snapshot, nowMs) && !checks.some(hasServiceResponse);
    return hasShutDown ? 'stopping' : undefined;
  }
  if (outage.kind !== undefined && !BOOT_SSH_FAILURES.has(outage.kind)) return undefined;
  // ssh has never worked: the host can only be booting if it has refused ssh, too.
  if (outage.sinceMs === undefined && outage.kind !== 'refused' && !isStillBooting) return undefined;
  return checksRefusedSinceMs(checks, options, outage.sinceMs);
};

/** True if the check was refused within `BOOT_MS`. After a longer silence, a refusal belongs to a new boot. */
const hasRefusedLately = ({ history, last }: CheckFacts): boolean =>
  history.some(({ failure, atMs }) => failure === 'refused' && (last?.atMs ?? atMs) - atMs < BOOT_MS);

/**
 * Decides whether the node is shutting down or booting, and since when it refuses connections. `power` is undefined
 * when the host neither shuts down nor boots, as far as can be seen. The start of a boot is taken over from `previous`,
 * because the history of a check may be shorter than a boot.
 */
export const powerOf = (
  checks: readonly CheckFacts[],
  snapshot: NodeUnits | undefined,
  connection: SshState | undefined,
  options: EvaluationOptions,
  nowMs: number,
  previous: NodeMemory | undefined,
): Pick<NodeState, 'power' | 'refusingSinceMs'> => {
  const evidence = powerEvidenceOf(checks, snapshot, connection, options, nowMs, previous?.power);
  if (evidence === 'stopping') return { power: evidence };
  const previousSinceMs = previous?.refusingSinceMs;
  if (evidence === undefined) {
    if (previousSinceMs === undefined) return {};
    const isBack =
      checks.some(hasServiceResponse) || (connection?.state === 'up' && !isSnapshotDue(connection, snapshot));
    return isBack || !checks.some(hasRefusedLately) ? {} : { refusingSinceMs: previousSinceMs };
  }
  const sinceMs = Math.min(evidence, previousSinceMs ?? evidence);
  return {
    ...(nowMs - sinceMs < BOOT_MS && { power: 'booting' }),
    ...(hasBootGrace(options) && { refusingSinceMs: sinceMs }),
  };
};

/** One of the node's checks was answered at the first poll, so the node was not booting then. */
const wasUp = (checks: readonly CheckFacts[]): boolean =>
  checks.some(({ history: [first] }) => first !== undefined && (first.ok || isWrongResponse(first.failure)));

/**
 * True until the node's first systemd snapshot, for at most `firstPollMs` after the start, while ssh to it connects or
 * is up. Also true while the node refuses ssh and answered none of its first checks: it may be booting, and ssh is
 * retried.
 */
export const awaitsFirstPoll = (
  node: NodeName,
  checks: readonly CheckFacts[],
  facts: ClusterFacts,
  options: EvaluationOptions,
  nowMs: number,
): boolean => {
  if (facts.units.has(node) || nowMs - facts.startedAtMs >= options.firstPollMs) return false;
  const connection = facts.connections.get(node);
  if (connection === undefined || connection.state === 'none') return false;
  const failure = sshFailureOf(connection);
  return failure === undefined || (failure.kind === 'refused' && !wasUp(checks));
};
