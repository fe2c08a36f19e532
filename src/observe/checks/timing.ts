/** Times a probe, and ends it when it is overdue. Time in which this process did not run is not the fault of a node. */
import type { Clock } from '../../lib/clock.ts';
import { afterServed } from '../../lib/served.ts';
import type { Phases } from '../../model/observation.ts';

type Stopwatch = {
  /** Time in ms, without time in which this process did not run; for the phases of a poll. */
  readonly now: () => number;
  readonly total: () => Pick<Phases, 'totalMs' | 'lateMs'>;
};

/** Measures how long a poll took, and reports apart how long this process did not run meanwhile. */
export const startStopwatch = ({ monotonic, served }: Clock): Stopwatch => {
  const startedMs = monotonic();
  const startedServedMs = served();
  return {
    now: served,
    total: () => {
      const totalMs = served() - startedServedMs;
      const lateMs = Math.round(monotonic() - startedMs - totalMs);
      return lateMs > 0 ? { totalMs, lateMs } : { totalMs };
    },
  };
};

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
