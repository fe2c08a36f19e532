/** Waits for a signal, or for a time that a signal may cut short. */

import { once } from 'node:events';

/** Resolves after `ms`, or as soon as the signal aborts. Never rejects. */
export const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    if (signal.aborted) end();
    else signal.addEventListener('abort', end);
  });

/**
 * Resolves when the signal aborts. `util.aborted` is not used, because it would never resolve for a signal of
 * `AbortSignal.any` that has been garbage-collected.
 */
export const untilAborted = async (signal: AbortSignal): Promise<void> => {
  if (!signal.aborted) await once(signal, 'abort');
};
