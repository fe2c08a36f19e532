/**
 * Measures how long a poll took. Time in which this process did not run is reported separately, because the node did
 * not cause it.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Phases } from '../../model/observation.ts';

export type Stopwatch = {
  /** Time in ms, without time in which this process did not run; for the phases of a poll. */
  readonly now: () => number;
  readonly total: () => Pick<Phases, 'totalMs' | 'lateMs'>;
};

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
