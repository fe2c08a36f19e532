/** Times a probe, and ends it when it is overdue. Time in which this process did not run is not the fault of a node. */

import { afterActiveMs } from '../../lib/active-time.ts';
import type { Clock } from '../../lib/clock.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { type ProbeOutcome, probeResult } from './failure.ts';

export type Laps = { dnsMs?: number; connectMs?: number; firstByteMs?: number };

/** Measures the duration of a probe. Time in which this process could not run is reported separately as `lateMs`. */
export const startStopwatch = ({ now, monotonic, activeMs }: Clock) => {
  const atMs = now();
  const startedMs = monotonic();
  const startedActiveMs = activeMs();
  let lapMs = startedActiveMs;
  const total = () => {
    const totalMs = activeMs() - startedActiveMs;
    const lateMs = Math.round(monotonic() - startedMs - totalMs);
    return lateMs > 0 ? { totalMs, lateMs } : { totalMs };
  };
  return {
    atMs,
    total,
    /** The ms since the last lap or the start, without time in which this process did not run. */
    lap: (): number => {
      const lapStartMs = lapMs;
      lapMs = activeMs();
      return lapMs - lapStartMs;
    },
    /** The result of a poll that ends now. */
    result: (outcome: ProbeOutcome, laps: Laps = {}): ProbeResult =>
      probeResult({ atMs, phases: { ...laps, ...total() } }, outcome),
  };
};

/**
 * Calls `onExpiry` once and never synchronously: with 'timeout' after `timeoutMs`, not counting time in which this
 * process could not take an answer, or with 'aborted' by the signal. The returned function ends the watch.
 */
export const startDeadline = (
  timeoutMs: number,
  signal: AbortSignal,
  onExpiry: (cause: 'timeout' | 'aborted') => void,
): (() => void) => {
  let hasEnded = false;
  const end = (): void => {
    hasEnded = true;
    cancelTimer();
    signal.removeEventListener('abort', onAbort);
  };
  const onAbort = (): void => {
    if (hasEnded) return;
    end();
    onExpiry('aborted');
  };
  const cancelTimer = afterActiveMs(timeoutMs, () => {
    end();
    onExpiry('timeout');
  });
  if (signal.aborted) queueMicrotask(onAbort);
  else signal.addEventListener('abort', onAbort);
  return end;
};
