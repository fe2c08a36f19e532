/**
 * Computes the delay before the next attempt to connect, from the reasons of the last failures. The kind `refused`
 * means that the TCP port is closed, as during a boot. The kind `auth` means that sshd has rejected the key. Pure.
 */
import type { SshFailure, SshFailureKind } from '../../model/observation.ts';

const FIRST_RETRY_MS = 1000;
const SLOWEST_RETRY_MS = 15_000;
/**
 * A booting host refuses connections until its sshd listens, and accepts logins some time later. For this long it is
 * tried more often.
 */
const BOOT_MS = 60_000;
const SLOWEST_BOOT_RETRY_MS = 3000;
/**
 * The delays after each refusal of the key by a host that has just booted, whose accounts or keys may appear late. No
 * password is sent, and the four refusals in total stay below the five that fail2ban allows by default.
 */
const KEY_RETRY_DELAYS_MS = [15_000, 60_000, 300_000];
/**
 * The pauses before a ProxyCommand that may wait for a sign-on is started again, because each start may open another
 * browser tab. They double each time. A host that is down looks the same, so the attempts never end.
 */
const TUNNEL_PAUSE_MS = { atStart: 300_000, afterOtherFailure: 60_000, max: 3_600_000 };
const NETWORK_FAILURES: readonly SshFailureKind[] = ['timeout', 'unreachable', 'refused', 'closed', 'dns'];

/** The failed attempts in a row. */
export type RetryState = {
  readonly kind: SshFailureKind;
  /**
   * The number of failures in a row. It restarts at 1 when a booting host fails in a new way, and at 0 when the host
   * answers a check.
   */
  readonly count: number;
  /** When the host last appeared to come up, or began to refuse connections after another failure; monotonic, ms. */
  readonly upSinceMs?: number;
  /** One of the failures was a network failure, so the host may have rebooted since. */
  readonly wasUnreachable?: boolean;
  /** How many of the failures were refusals of the key. This count is never reset, because a ban looks like a boot. */
  readonly refusals?: number;
  /** Set if the last attempt may have waited for a sign-on: the pause before the next one, ms. */
  readonly tunnelPauseMs?: number;
};

const isRejectedLogin = (kind: SshFailureKind): boolean =>
  kind === 'auth' || kind === 'interactive-auth' || kind === 'agent' || kind === 'expired';

/** True for failures that need a fix: they persist although the host is up. */
const needsFix = (kind: SshFailureKind): boolean =>
  isRejectedLogin(kind) ||
  kind === 'host-key-changed' ||
  kind === 'host-key-unknown' ||
  kind === 'config' ||
  kind === 'no-client';

/**
 * Returns the pause before a tunnel is started again. The first pause is shorter if the tunnel has connected or
 * reported an error before, because it then more likely waits for a host that reboots.
 */
const nextTunnelPauseMs = (previous: RetryState | undefined): number => {
  if (previous === undefined) return TUNNEL_PAUSE_MS.atStart;
  if (previous.tunnelPauseMs === undefined) return TUNNEL_PAUSE_MS.afterOtherFailure;
  return Math.min(TUNNEL_PAUSE_MS.max, 2 * previous.tunnelPauseMs);
};

export const recordFailedLogin = (
  previous: RetryState | undefined,
  { kind, mayAwaitSignOn }: Pick<SshFailure, 'kind' | 'mayAwaitSignOn'>,
  nowMs: number,
): RetryState => {
  const isNewKind = previous?.kind !== kind;
  const upSinceMs = isNewKind && kind === 'refused' ? nowMs : previous?.upSinceMs;
  // A new kind of failure on a host that is coming up is progress, so the count restarts.
  const count = isNewKind && upSinceMs !== undefined ? 1 : (previous?.count ?? 0) + 1;
  const wasUnreachable = previous?.wasUnreachable === true || NETWORK_FAILURES.includes(kind);
  const refusals = (previous?.refusals ?? 0) + (kind === 'auth' ? 1 : 0);
  return {
    kind,
    count,
    upSinceMs,
    wasUnreachable,
    refusals,
    ...(mayAwaitSignOn && { tunnelPauseMs: nextTunnelPauseMs(previous) }),
  };
};

/** Resets the backoff because the host answered a check; undefined if the failure needs a fix first. */
export const resetBackoff = (state: RetryState, nowMs: number): RetryState | undefined =>
  needsFix(state.kind) ? undefined : { ...state, count: 0, upSinceMs: nowMs };

/**
 * Returns the delay before the next attempt, ms. Undefined after a rejected login, because fail2ban and pam_faillock
 * count those and lock the operator out. Only a host that was unreachable gets a few more attempts with the key.
 */
export const retryDelayMs = (state: RetryState, nowMs: number): number | undefined => {
  const { kind, count, upSinceMs, wasUnreachable, refusals = 0 } = state;
  const isBooting = upSinceMs !== undefined && nowMs - upSinceMs < BOOT_MS;
  if (isRejectedLogin(kind))
    return kind === 'auth' && wasUnreachable ? KEY_RETRY_DELAYS_MS[refusals - 1] : undefined;
  if (state.tunnelPauseMs !== undefined) return state.tunnelPauseMs;
  // An initrd may run tinyssh until the disks are unlocked.
  if (kind === 'unsupported') return BOOT_MS;
  if (isBooting && kind === 'refused') return FIRST_RETRY_MS;
  const slowestMs = isBooting && !needsFix(kind) ? SLOWEST_BOOT_RETRY_MS : SLOWEST_RETRY_MS;
  return Math.min(slowestMs, FIRST_RETRY_MS * 2 ** Math.min(Math.max(0, count - 1), 10));
};
