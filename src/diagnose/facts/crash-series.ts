/**
 * Counts the crashes of a unit that comes up, crashes, and is started again by systemd. Between two crashes such a unit
 * looks healthy, so one snapshot does not show it. Pure.
 */

import type { CrashSeries, UnitFacts } from '../../model/observation.ts';
import {
  awaitsAutoRestart,
  endOf,
  hasFailed,
  isBetweenTries,
  isIdle,
  isUp,
  RESTARTS_TO_LOOP,
} from '../../model/unit.ts';

/** The least time for which a unit must be up before it no longer keeps crashing, ms. */
const STEADY_MS = 30_000;
/** Crashes that are further apart are separate faults, ms. */
const APART_MS = 300_000;

/** The unit has been up for twice the usual time between its crashes. */
const isSteady = (unit: UnitFacts, { count, firstMs, lastMs }: CrashSeries, nowMs: number): boolean => {
  const everyMs = firstMs === undefined ? 0 : (lastMs - firstMs) / (count - 1);
  const steadyMs = count < 2 ? APART_MS : Math.max(STEADY_MS, 2 * everyMs);
  return isUp(unit) && nowMs - (unit.activeEnterMs ?? 0) >= steadyMs;
};

/** A series that began before the first snapshot: systemd's counter shows how many crashes there were, but not when. */
const begun = (unit: UnitFacts, nowMs: number): CrashSeries | undefined => {
  const { restarts = 0, activeExitMs: lastMs } = unit;
  const isRecent = lastMs !== undefined && nowMs - lastMs < APART_MS;
  return restarts >= RESTARTS_TO_LOOP && isRecent ? { restarts, count: restarts, lastMs } : undefined;
};

const continued = (unit: UnitFacts, known: UnitFacts): CrashSeries | undefined => {
  const { crashes: series } = known;
  const { restarts = 0, activeExitMs } = unit;
  const isNewRun = unit.invocation !== known.invocation;
  // systemd counts its own restarts only. systemd 252 keeps the count after a restart by hand, 257 resets it.
  if (isNewRun && restarts <= (series?.restarts ?? known.restarts ?? 0)) return undefined;
  const isCrash = (isNewRun || isBetweenTries(unit)) && activeExitMs !== undefined;
  const end = isBetweenTries(unit) ? endOf(unit) : series?.end;
  const counted = isNewRun ? restarts : (series?.restarts ?? known.restarts ?? 0);
  if (!isCrash || activeExitMs === series?.lastMs) return series && { ...series, restarts: counted, end };
  const isApart = series === undefined || activeExitMs - series.lastMs > APART_MS;
  return {
    restarts: counted,
    count: isApart ? 1 : series.count + 1,
    firstMs: isApart ? activeExitMs : series.firstMs,
    lastMs: activeExitMs,
    end,
  };
};

/**
 * The unit with its present series of crashes. `known`: its previous facts of the same boot. `nowMs`: the node's monotonic
 * clock; without it, nothing is counted.
 */
export const withCrashes = (
  unit: UnitFacts,
  known: UnitFacts | undefined,
  nowMs: number | undefined,
): UnitFacts => {
  if (nowMs === undefined) return unit;
  // A oneshot is up because it has ended well, after however many tries.
  const isOver = unit.type === 'oneshot' || isIdle(unit) || (hasFailed(unit) && !awaitsAutoRestart(unit));
  const series = isOver ? undefined : known === undefined ? begun(unit, nowMs) : continued(unit, known);
  return series === undefined || isSteady(unit, series, nowMs) ? unit : { ...unit, crashes: series };
};
