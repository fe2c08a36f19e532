/** Waits for a condition on the facts, which are the latest results of polling the cluster. */
import type { Clock } from '../../lib/clock.ts';

/** The condition is evaluated after every update of the facts, and at this interval so that timeouts can expire. */
const TICK_MS = 250;
/** Extra polls are requested at this interval, because a poller that has backed off would show the change late. */
const POLL_EVERY_MS = 1000;
/** The wall clock counts as set back when it falls this far behind the monotonic clock. */
const SET_BACK_MS = 100;

export type FactsSource = {
  /** Calls the listener after every update of the facts, until the returned function is called. */
  readonly subscribe: (listener: () => void) => () => void;
  /** Requests a poll of the nodes that the condition depends on. */
  readonly pollNow: () => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

/** A condition returns this value to keep waiting without extra polls. */
export const IDLE = Symbol('idle');

/**
 * Calls `evaluate` until it returns a result, and resolves with that result, or with `cancelled` when the signal
 * aborts. While `evaluate` returns undefined, extra polls are requested.
 *
 * `evaluate` receives the wall time from which polls count as new. That time is `sinceMs` until the wall clock is set
 * back, and the time of the adjustment afterwards, because later polls would otherwise all look old.
 */
export const awaitFacts = <Result>(
  { subscribe, pollNow, clock, signal }: FactsSource,
  sinceMs: number,
  evaluate: (sinceMs: number) => Result | typeof IDLE | undefined,
): Promise<Result | 'cancelled'> =>
  new Promise((resolve) => {
    let countsFromMs = sinceMs;
    let polledMs = Number.NEGATIVE_INFINITY;
    let wallOffsetMs = clock.now() - clock.monotonic();

    const finish = (result: Result | 'cancelled'): void => {
      stopTicking();
      unsubscribe();
      signal.removeEventListener('abort', check);
      resolve(result);
    };
    const check = (): void => {
      const monotonicMs = clock.monotonic();
      const wallMs = clock.now();
      if (wallMs - monotonicMs < wallOffsetMs - SET_BACK_MS) countsFromMs = wallMs;
      wallOffsetMs = wallMs - monotonicMs;
      const result = signal.aborted ? 'cancelled' : evaluate(countsFromMs);
      if (result === IDLE) return;
      if (result !== undefined) finish(result);
      else if (monotonicMs - polledMs >= POLL_EVERY_MS) {
        polledMs = monotonicMs;
        pollNow();
      }
    };
    const stopTicking = clock.every(TICK_MS, check);
    const unsubscribe = subscribe(check);
    signal.addEventListener('abort', check, { once: true });
    check();
  });
