/** Waits until new facts show that something has ended. */
import type { Clock } from '../../lib/clock.ts';
import type { RecoveryStatus } from './recovery-status.ts';

/** How often the facts are checked without an update; each update is checked at once. */
const TICK_MS = 250;
/** How often a new poll is requested while waiting, because a poller that has backed off would show the end late. */
const POLL_EVERY_MS = 1000;
/** When the wall clock falls this far behind the monotonic one, it was set back. */
const SET_BACK_MS = 100;

export type FactsSource = {
  /** Calls back after new facts; returns the unsubscriber. */
  readonly subscribe: (listener: () => void) => () => void;
  /** Requests a poll now. */
  readonly pollNow: () => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

/** The wait goes on, but what is waited for has happened, and polls at their normal interval are enough. */
export const IDLE = Symbol('idle');

/**
 * Calls `turn` until it returns an end or the signal aborts. It gets the monotonic time and the wall time from which polls
 * count. `isSetBack` is true once after the wall clock was set back: polls from before and after cannot be compared.
 */
export const awaitFacts = <End>(
  { subscribe, pollNow, clock, signal }: FactsSource,
  sinceMs: number,
  turn: (nowMs: number, sinceMs: number, isSetBack: boolean) => End | typeof IDLE | undefined,
): Promise<End | 'cancelled'> =>
  new Promise((resolve) => {
    let countsFromMs = sinceMs;
    let polledMs = Number.NEGATIVE_INFINITY;
    let wallAheadMs = clock.now() - clock.monotonic();

    const end = (result: End | 'cancelled'): void => {
      stopTicking();
      unsubscribe();
      signal.removeEventListener('abort', check);
      resolve(result);
    };
    const check = (): void => {
      if (signal.aborted) {
        end('cancelled');
        return;
      }
      const nowMs = clock.monotonic();
      const wallMs = clock.now();
      const isSetBack = wallMs - nowMs < wallAheadMs - SET_BACK_MS;
      if (isSetBack) countsFromMs = wallMs;
      wallAheadMs = wallMs - nowMs;
      const result = turn(nowMs, countsFromMs, isSetBack);
      if (result === IDLE) return;
      if (result !== undefined) end(result);
      else if (nowMs - polledMs >= POLL_EVERY_MS) {
        polledMs = nowMs;
        pollNow();
      }
    };
    const stopTicking = clock.every(TICK_MS, check);
    const unsubscribe = subscribe(check);
    signal.addEventListener('abort', check, { once: true });
    check();
  });

type WatchOptions<S extends RecoveryStatus> = FactsSource & {
  /** The status, judged only by polls since that time. */
  readonly status: (sinceMs: number) => S;
  /** Wall time from which polls count, ms. */
  readonly sinceMs: number;
  /** How long the target must stay healthy, ms; after that, one more successful poll is needed. */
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
  | { readonly kind: 'late'; readonly status: S; readonly sign: boolean };

/** Waits until the target of an action is healthy and stays so, or cannot be in time. */
export const watchRecovery = <S extends RecoveryStatus>(
  options: WatchOptions<S>,
): Promise<WatchEnd<S> | 'cancelled'> => {
  const { clock, stableMs, timeoutMs, needsSign } = options;
  // Time that this process slept through does not count: nothing could be seen.
  const startedMs = clock.served();
  let sign = false;
  let healthy: { readonly fromMs: number; readonly seenMs: number } | undefined;
  return awaitFacts<WatchEnd<S>>(options, options.sinceMs, (nowMs, sinceMs, isSetBack) => {
    if (isSetBack) healthy = undefined;
    const status = options.status(sinceMs);
    options.onStatus(status);
    // A silent health check is no sign that the command ran: the fault that cut ssh may have cut the check as well.
    sign ||= status.renewed === true || status.moving;
    if (status.green && (sign || !needsSign)) {
      healthy ??= { fromMs: nowMs, seenMs: status.seenMs };
      if (nowMs - healthy.fromMs >= stableMs && status.seenMs > healthy.seenMs) {
        return { kind: 'recovered', healthyAtMs: healthy.fromMs };
      }
    } else {
      healthy = undefined;
    }
    // Once it is healthy there is extra time to confirm that it is stable, but not without limit: polling itself may
    // have stopped.
    const graceMs = healthy === undefined ? 0 : 3 * stableMs;
    const patienceMs = status.unseen ? UNSEEN_TIMES * timeoutMs : timeoutMs + graceMs;
    if (status.hopeless || clock.served() - startedMs >= patienceMs) return { kind: 'late', status, sign };
    // When only the confirming poll is missing, it is requested, because the next regular one may be far off.
    return healthy !== undefined && nowMs - healthy.fromMs < stableMs ? IDLE : undefined;
  });
};
