/** Waits until the target of an action is healthy and stays so, or cannot be in time. */
import { awaitFacts, type FactsSource } from './await-facts.ts';
import type { RecoveryStatus } from './recovery-status.ts';

export type WatchOptions<S extends RecoveryStatus> = FactsSource & {
  /** The status, judged only by polls since that time. */
  readonly status: (sinceMs: number) => S;
  /** Wall time from which polls count, ms. */
  readonly sinceMs: number;
  /** How long it must stay healthy, ms; after that, one more successful poll is needed. */
  readonly stableMs: number;
  /** Counts only while this process runs, not while the machine sleeps. */
  readonly timeoutMs: number;
  /** It is not known whether the command ran, so being healthy counts only with a sign that it did. */
  readonly needsSign: boolean;
  readonly onStatus: (status: S) => void;
};

/** Without data nothing has failed yet, so the timeout is this many times longer. */
const UNSEEN_TIMES = 4;

export type WatchEnd<S extends RecoveryStatus> =
  /** `healthyAtMs`: monotonic time at which it was first seen healthy. */
  | { readonly kind: 'recovered'; readonly healthyAtMs: number }
  /** Not healthy in time, or `hopeless` before that. */
  | { readonly kind: 'late'; readonly status: S; readonly sign: boolean }
  | { readonly kind: 'cancelled' };

export const watchRecovery = async <S extends RecoveryStatus>(
  options: WatchOptions<S>,
): Promise<WatchEnd<S>> => {
  const { clock, stableMs, timeoutMs, needsSign } = options;
  // Time that this process slept through does not count: nothing could be seen.
  const startedMs = clock.served();
  let sign = false;
  let healthy: { readonly fromMs: number; readonly seenMs: number } | undefined;
  const end = await awaitFacts<WatchEnd<S>>(options, options.sinceMs, (nowMs, sinceMs, isSetBack) => {
    if (isSetBack) healthy = undefined;
    const status = options.status(sinceMs);
    options.onStatus(status);
    // A silent health check is no sign that the command ran: the fault that cut ssh may have cut the check as well.
    sign ||= status.renewed === true || status.moving;
    if (status.green && (sign || !needsSign)) {
      healthy ??= { fromMs: nowMs, seenMs: status.seenMs };
      if (nowMs - healthy.fromMs >= stableMs && status.seenMs > healthy.seenMs) {
        return { kind: 'end', end: { kind: 'recovered', healthyAtMs: healthy.fromMs } };
      }
    } else {
      healthy = undefined;
    }
    // Once it is healthy there is extra time to confirm that it is stable, but not without limit: polling itself may
    // have stopped.
    const graceMs = healthy === undefined ? 0 : 3 * stableMs;
    const patienceMs = status.unseen ? UNSEEN_TIMES * timeoutMs : timeoutMs + graceMs;
    return status.hopeless === true || clock.served() - startedMs >= patienceMs
      ? { kind: 'end', end: { kind: 'late', status, sign } }
      : // When only the confirming poll is missing, it is requested, because the next regular one may be far off.
        { kind: 'open', calm: healthy !== undefined && nowMs - healthy.fromMs < stableMs };
  });
  return end === 'cancelled' ? { kind: 'cancelled' } : end;
};
