/** Times a probe, and ends it when it is overdue. Time in which this process did not run is not the fault of a node. */
import type { Clock } from '../../lib/clock.ts';
import { afterServed } from '../../lib/served.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { type Outcome, probeResult } from './failure.ts';

export type Laps = { dnsMs?: number; connectMs?: number; firstByteMs?: number };

/** Measures the duration of a probe. Time in which this process could not run is reported separately as `lateMs`. */
export const startStopwatch = ({ now, monotonic, served }: Clock) => {
  const [atMs, startedMs, startedServedMs] = [now(), monotonic(), served()];
  let lapMs = startedServedMs;
  const total = () => {
    const totalMs = served() - startedServedMs;
    const lateMs = Math.round(monotonic() - startedMs - totalMs);
    return lateMs > 0 ? { totalMs, lateMs } : { totalMs };
  };
  return {
    atMs,
    total,
    /** The ms since the last lap or the start, without time in which this process did not run. */
    lap: (): number => {
      const beganMs = lapMs;
      lapMs = served();
      return lapMs - beganMs;
    },
    /** The result of a poll that ends now. */
    result: (outcome: Outcome, laps: Laps = {}): ProbeResult =>
      probeResult({ atMs, phases: { ...laps, ...total() } }, outcome),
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
