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

/**
 * Waits for all `answers`, but only as long as the next one comes within `gapMs`. Many nodes on a busy host answer one
 * after another, whereas a lost node must not delay the others. Resolves with whether all have come.
 */
export const waitWhileAnswersCome = async (
  answers: readonly Promise<unknown>[],
  gapMs: number,
  signal?: AbortSignal,
  clock: Clock = systemClock,
): Promise<boolean> => {
  let nextAnswer = Promise.withResolvers<void>();
  let missingCount = answers.length;
  const onAnswer = (): void => {
    missingCount -= 1;
    nextAnswer.resolve();
  };
  for (const answer of answers) void answer.then(onAnswer, onAnswer);
  while (missingCount > 0) {
    if ((await waitAtMost(nextAnswer.promise, gapMs, signal, clock)).kind !== 'value') return false;
    nextAnswer = Promise.withResolvers();
  }
  return true;
};
