/** Waits for a promise with a time limit and an abort signal. */
import { type Clock, systemClock } from '../../lib/clock.ts';

export type WaitResult<T> =
  { readonly kind: 'value'; readonly value: T } | { readonly kind: 'late' } | { readonly kind: 'aborted' };

/**
 * The value of `promise` if it settles within `ms`, not counting time in which this process could not run. Passes a
 * rejection on, and leaves no timer or listener behind.
 */
export const waitAtMost = async <T>(
  promise: Promise<T>,
  ms: number,
  signal?: AbortSignal,
  clock: Clock = systemClock,
): Promise<WaitResult<T>> => {
  const { promise: interrupted, resolve } = Promise.withResolvers<WaitResult<T>>();
  const endDeadline = clock.afterActiveMs(ms, () => resolve({ kind: 'late' }));
  const onAbort = (): void => resolve({ kind: 'aborted' });
  if (signal?.aborted) onAbort();
  signal?.addEventListener('abort', onAbort);
  try {
    return await Promise.race([promise.then((value) => ({ kind: 'value' as const, value })), interrupted]);
  } finally {
    endDeadline();
    signal?.removeEventListener('abort', onAbort);
  }
};

/** Like `waitAtMost`, but all time counts, as it does for a person who waits. */
export const waitByWallClock = <T>(promise: Promise<T>, ms: number, clock: Clock): Promise<WaitResult<T>> =>
  waitAtMost(promise, ms, undefined, { ...clock, afterActiveMs: clock.after });
