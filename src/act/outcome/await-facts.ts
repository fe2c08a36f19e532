/** Waits until new facts show that something has ended. */
import type { Clock } from '../../lib/clock.ts';

/** How often the facts are checked without an update; each update is checked at once. */
const TICK_MS = 250;
/** How often a new poll is requested while waiting, because a poller that has backed off would show the end late. */
const NUDGE_MS = 1000;
/** When the wall clock falls this far behind the monotonic one, it was set back. */
const SET_BACK_MS = 100;

export type FactsSource = {
  /** Calls back after new facts; returns the unsubscriber. */
  readonly subscribe: (listener: () => void) => () => void;
  /** Requests a poll now. */
  readonly nudge: () => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

export type Turn<End> =
  | { readonly kind: 'end'; readonly end: End }
  /** `calm`: what is waited for has happened, and polls at their normal interval are enough. */
  | { readonly kind: 'open'; readonly calm: boolean };

/**
 * Calls `turn` until it ends or the signal aborts. `turn` gets the monotonic time and the wall time from which polls
 * count. `isSetBack` is true once after the wall clock was set back: polls from before and after cannot be compared.
 */
export const awaitFacts = <End>(
  { subscribe, nudge, clock, signal }: FactsSource,
  sinceMs: number,
  turn: (nowMs: number, sinceMs: number, isSetBack: boolean) => Turn<End>,
): Promise<End | 'cancelled'> =>
  new Promise((resolve) => {
    let countsFromMs = sinceMs;
    let nudgedMs = Number.NEGATIVE_INFINITY;
    let wallAheadMs = clock.now() - clock.monotonic();

    const end = (result: End | 'cancelled'): void => {
      clearInterval(timer);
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
      if (result.kind === 'end') {
        end(result.end);
        return;
      }
      if (!result.calm && nowMs - nudgedMs >= NUDGE_MS) {
        nudgedMs = nowMs;
        nudge();
      }
    };
    const timer = setInterval(check, TICK_MS);
    const unsubscribe = subscribe(check);
    signal.addEventListener('abort', check, { once: true });
    check();
  });
