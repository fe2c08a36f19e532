/** Ends a probe that has no answer yet: when its timeout has passed or its signal aborts. */
import { afterServed } from '../../lib/served.ts';

/**
 * Calls `onOver` once and never synchronously: with 'timeout' after `timeoutMs`, not counting time in which this
 * process could not take an answer, or with 'aborted' by the signal. The returned function ends the watch.
 */
export const startDeadline = (
  timeoutMs: number,
  signal: AbortSignal,
  onOver: (why: 'timeout' | 'aborted') => void,
): (() => void) => {
  let over = false;
  const end = (): void => {
    over = true;
    stopCounting();
    signal.removeEventListener('abort', onAbort);
  };
  const onAbort = (): void => {
    if (over) return;
    end();
    onOver('aborted');
  };
  const stopCounting = afterServed(timeoutMs, () => {
    end();
    onOver('timeout');
  });
  if (signal.aborted) queueMicrotask(onAbort);
  else signal.addEventListener('abort', onAbort);
  return end;
};
