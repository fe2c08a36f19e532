/** A fault that comes again and again. */
import type { Finding, Recurrence } from './finding.ts';

/** Twice may be chance, or an operator who tries something. */
export const EPISODES_TO_RECUR = 3;
/** Episodes that are further apart are separate faults, ms. */
export const APART_MS = 300_000;

/** For so long after a boot, services fail for want of each other, ms. */
export const BOOT_MS = 60_000;

/** Stands for the node itself among the names of its restarted units. */
export const BOOTS = 'boots';

/** The least time without an episode after which a series is over, ms. */
const LEAST_QUIET_MS = 30_000;

/** For a series whose rhythm is not known, ms. */
const USUAL_QUIET_MS = 150_000;

/** The usual time between two episodes, ms; undefined if it is not known. */
export const everyMsOf = ({ count, firstMs, lastMs }: Recurrence): number | undefined =>
  firstMs === undefined || count < 2 ? undefined : (lastMs - firstMs) / (count - 1);

/** A series is over when it has missed two episodes. */
export const quietMsOf = (everyMs: number | undefined): number =>
  everyMs === undefined ? USUAL_QUIET_MS : Math.max(LEAST_QUIET_MS, 2 * everyMs);

/** What is remembered of a cause, to know it when it comes again. Times by our clock, ms. */
export type FaultSeries = Recurrence &
  Pick<Finding, 'kind' | 'subjects' | 'nodes' | 'services' | 'why'> & {
    /** When it was seen to work again; absent during an episode. */
    readonly endedMs?: number;
  };

/** The series has ended: the fault has stayed away for long enough, or has become permanent. */
export const hasEnded = (series: FaultSeries, nowMs: number): boolean => {
  const { count, lastMs, endedMs } = series;
  const quietMs = count < EPISODES_TO_RECUR ? APART_MS : quietMsOf(everyMsOf(series));
  return lastMs > nowMs || nowMs - (endedMs ?? lastMs) >= quietMs;
};
