/**
 * Counts the crashes of a unit that comes up, crashes, and is started again by systemd. Between two crashes such a unit
 * looks healthy, so one snapshot does not show it. A series without `firstMs` began before the first snapshot, and is
 * known only from systemd's `NRestarts`. A run that ends cleanly is no crash: see `clean-exits.ts`. Pure.
 *
 * Of a unit's times, `activeExitMs` is when it last ceased to run, and so dates a crash. `inactiveExitMs` is when its
 * last start began, and `restartMs` is the delay before an automatic restart (`RestartSec=`).
 */

import { episodeIntervalMs, seriesQuietMs } from '../model/fault-series.ts';
import { RELAPSE_WINDOW_MS } from '../model/incident.ts';
import type { CrashSeries, LogLine, NodeUnits, UnitFacts } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import {
  awaitsAutoRestart,
  hasFailed,
  hasSucceeded,
  isIdle,
  isInRestartDelay,
  isUp,
  unitEndOf,
} from '../model/unit-state.ts';
import { hasExitedCleanly, type LoggedEnd, loggedEnds, wasEndedByForce } from './clean-exits.ts';

/** A unit whose crashes are less than this far apart does no work in between, ms. */
const CRASH_LOOP_MS = 15_000;
/** A unit that crashes less often counts as working once it has been up for this long, ms. */
const WORKING_AFTER_MS = 5000;
/** `WORKING_AFTER_MS` for a unit whose time between crashes is not known, ms. */
const WORKING_AFTER_UNKNOWN_GAP_MS = 30_000;

/** A loop of short runs is over once a run has lasted `factor` times as long as they did, and at least `minMs`. */
const OUTLIVED = { factor: 5, minMs: 8000 };

/** How long a unit must stay up to end a series with this time between crashes, ms. */
const quietMsOf = (everyMs: number | undefined, { restartMs = 0 }: UnitFacts): number => {
  // If the time between crashes is not known, the journal may yet show it.
  if (everyMs === undefined) return RELAPSE_WINDOW_MS;
  const runMs = everyMs - restartMs;
  return Math.min(seriesQuietMs(everyMs), Math.max(OUTLIVED.minMs, OUTLIVED.factor * runMs));
};

/**
 * Returns the series after the unit has been up for `upMs`; undefined if it is over. A series is paused while the unit
 * counts as working, although it may crash again.
 */
const afterUptime = (
  unit: UnitFacts,
  upMs: number,
  { isPaused: _, ...series }: CrashSeries,
): CrashSeries | undefined => {
  const everyMs = episodeIntervalMs(series) ?? series.gapMs;
  if (upMs >= quietMsOf(everyMs, unit)) return undefined;
  const isPaused =
    everyMs === undefined
      ? upMs >= WORKING_AFTER_UNKNOWN_GAP_MS
      : upMs >= WORKING_AFTER_MS && everyMs >= CRASH_LOOP_MS;
  return isPaused ? { ...series, isPaused: true } : series;
};

/** Whether the unit runs for long enough between two crashes, which are `everyMs` apart, to count as working. */
export const runsLongEnough = ({ restartMs = 0 }: UnitFacts, everyMs: number): boolean =>
  everyMs >= CRASH_LOOP_MS && everyMs - restartMs >= WORKING_AFTER_MS;

/**
 * A series that began before the first snapshot. systemd's counter shows how many restarts there were, but not when,
 * and it also counts starts that failed before the unit was active. Those are not crashes, and a console that had
 * watched them would not have counted them.
 */
const seriesAtFirstSnapshot = (unit: UnitFacts, nowMs: number): CrashSeries | undefined => {
  const { restarts = 0, activeExitMs: lastMs, inactiveExitMs = 0, restartMs = Infinity } = unit;
  if (lastMs === undefined || nowMs - lastMs >= RELAPSE_WINDOW_MS || restarts === 0) return undefined;
  // The first restart follows a crash after one delay. A start after two or more shows that others failed in between.
  const hasFailedStartsSinceCrash = !isUp(unit) && inactiveExitMs - lastMs >= 2 * restartMs;
  return hasFailedStartsSinceCrash
    ? { restarts, count: 1, firstMs: lastMs, lastMs }
    : { restarts, count: restarts, lastMs };
};

/** Adds a crash at `lastMs` to the series, or begins a new one. */
const withCrash = (
  series: CrashSeries | undefined,
  lastMs: number,
  run: Pick<CrashSeries, 'restarts' | 'end'>,
): CrashSeries =>
  series === undefined || lastMs - series.lastMs > RELAPSE_WINDOW_MS
    ? { ...run, count: 1, firstMs: lastMs, lastMs }
    : { ...run, count: series.count + 1, firstMs: series.firstMs, lastMs, gapMs: lastMs - series.lastMs };

/** Adds any crash since the unit's previous state to its series. A manual restart ends the series. */
const continuedSeries = (unit: UnitFacts, previous: UnitFacts, isClean: boolean): CrashSeries | undefined => {
  const { crashes: series } = previous;
  const { restarts = 0, activeExitMs } = unit;
  const previousRestarts = series?.restarts ?? previous.restarts ?? 0;
  const isNewRun = unit.invocation !== previous.invocation;
  // systemd counts its own restarts only. systemd 252 keeps the count after a manual restart, 257 resets it.
  if (isNewRun && restarts <= previousRestarts) return undefined;
  const countedRestarts = isNewRun ? restarts : previousRestarts;
  if (isClean) return series && { ...series, restarts: countedRestarts };
  const isCrash = (isNewRun || isInRestartDelay(unit)) && activeExitMs !== undefined;
  // systemd resets the result as the next start begins, while the unit may still be reported as waiting for it.
  const isResultReset = hasSucceeded(unit) && activeExitMs === series?.lastMs;
  const end = isInRestartDelay(unit) && !isResultReset ? unitEndOf(unit) : series?.end;
  if (!isCrash || activeExitMs === series?.lastMs)
    return series && { ...series, restarts: countedRestarts, end };
  return withCrash(series, activeExitMs, { restarts: countedRestarts, end });
};

/**
 * The unit with its present series of crashes. `previous`: its previous facts of the same boot. `nowMs`: the node's
 * monotonic clock; without it, nothing is counted.
 */
export const withCrashes = (
  unit: UnitFacts,
  previous: UnitFacts | undefined,
  nowMs: number | undefined,
): UnitFacts => {
  if (nowMs === undefined) return unit;
  // A oneshot is active only once it has succeeded, however many tries that took.
  const hasEnded = unit.type === 'oneshot' || isIdle(unit) || (hasFailed(unit) && !awaitsAutoRestart(unit));
  if (hasEnded) return unit;
  const isClean = hasExitedCleanly(unit, previous, nowMs);
  const series =
    previous === undefined ? seriesAtFirstSnapshot(unit, nowMs) : continuedSeries(unit, previous, isClean);
  if (isClean) {
    // No single run may last long enough to end a series, so all the time since the last crash counts.
    const crashes = previous && series && afterUptime(unit, nowMs - series.lastMs, series);
    return { ...unit, exitsCleanly: true, ...(crashes && { crashes }) };
  }
  const crashes = series && afterUptime(unit, isUp(unit) ? nowMs - (unit.activeEnterMs ?? 0) : 0, series);
  return crashes === undefined ? unit : { ...unit, crashes };
};

/** Whether the line is systemd's message about a requested stop or an automatic restart of the unit. */
export const isRestartMessage = ({ from, text }: LogLine): boolean =>
  from === 'systemd' && /^Stopping |: Scheduled restart job/u.test(text);

/**
 * The unit's lines since it was last started by a boot or on request. Earlier failures belong to no present series. Nor
 * does the failure of a program that exits with an error when it is asked to stop, as in a shutdown.
 */
export const linesSinceFreshStart = (lines: readonly LogLine[]): readonly LogLine[] => {
  const ownLines = lines.filter(({ from }) => from === 'systemd');
  const isFirstOfBoot = ({ monotonicMs = Infinity }: LogLine, index: number): boolean =>
    monotonicMs < (ownLines[index - 1]?.monotonicMs ?? 0);
  const ofThisBoot = ownLines.slice(Math.max(0, ownLines.findLastIndex(isFirstOfBoot)));
  const stopIndex = ofThisBoot.findLastIndex(({ text }) => text.startsWith('Stopping '));
  if (stopIndex < 0) return ofThisBoot;
  const sinceStop = ofThisBoot.slice(stopIndex);
  const endIndex = sinceStop.findIndex(({ text }) => /^(?:Stopped|Starting|Started) /u.test(text));
  return endIndex < 0 ? [] : sinceStop.slice(endIndex);
};

/** The journal may date the end of a run this much before `activeExitMs`, because of rounding, ms. */
const LOG_SLACK_MS = 100;

/** The series of those ends that were not clean; undefined if there are none. */
const seriesOfEnds = (ends: readonly LoggedEnd[], { restarts, end }: CrashSeries): CrashSeries | undefined =>
  ends
    .filter(({ isClean }) => !isClean)
    .reduce<CrashSeries | undefined>(
      (series, { endMs }) => withCrash(series, endMs, { restarts, end }),
      undefined,
    );

/** Whether clients connect to the unit. */
type IsServer = (unit: UnitName) => boolean;

/** Corrects the unit if the log shows that its last run has ended otherwise than was assumed. */
const withLoggedEnds = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  nowMs: number,
  isServer: IsServer,
): UnitFacts => {
  const { crashes, exitsCleanly, ...plainUnit } = unit;
  const { activeExitMs = Infinity, restarts = 0 } = unit;
  const ends = loggedEnds(unit, linesSinceFreshStart(lines), lines);
  // The log may be behind the unit's state, or ahead of it.
  const lastEnd = ends.find(({ endMs }) => endMs >= activeExitMs - LOG_SLACK_MS);
  if (lastEnd === undefined) return unit;
  if (exitsCleanly && !lastEnd.isClean)
    return { ...plainUnit, crashes: withCrash(crashes, activeExitMs, { restarts }) };
  const isMiscounted = crashes?.lastMs === activeExitMs && lastEnd.isClean && ends.at(-1)?.isClean;
  if (!isMiscounted || !hasSucceeded(unit) || wasEndedByForce(crashes.end ?? {})) return unit;
  // The journal also calls an end by SIGTERM a success. Few servers exit by design, so that is too little evidence.
  if (isServer(unit.unit)) return unit;
  const series = seriesOfEnds(ends, crashes);
  const realCrashes = series && afterUptime(unit, nowMs - series.lastMs, series);
  return { ...plainUnit, exitsCleanly: true, ...(realCrashes && { crashes: realCrashes }) };
};

/**
 * Corrects the series of crashes with the units' logs, which show how each run has ended. A series that is known only
 * from `NRestarts` is removed if the last run was stopped on request, because systemd 252 keeps the count then. Returns
 * undefined if nothing changes.
 */
export const withLoggedRuns = (
  snapshot: NodeUnits | undefined,
  logs: ReadonlyMap<string, readonly LogLine[]> | undefined,
  isServer: IsServer,
): NodeUnits | undefined => {
  if (!snapshot?.units.some((unit) => unit.crashes ?? unit.exitsCleanly)) return undefined;
  const units = snapshot.units.map((unit) => {
    const lines = logs?.get(unit.unit);
    if (lines === undefined || !(unit.crashes ?? unit.exitsCleanly)) return unit;
    const { crashes, ...withoutSeries } = unit;
    const isStopped =
      crashes !== undefined &&
      crashes.firstMs === undefined &&
      lines.findLast(isRestartMessage)?.text.startsWith('Stopping ') === true;
    return isStopped ? withoutSeries : withLoggedEnds(unit, lines, snapshot.monotonicMs ?? 0, isServer);
  });
  return units.some((unit, index) => unit !== snapshot.units[index]) ? { ...snapshot, units } : undefined;
};
