/**
 * Recognises a program that exits by design and is restarted by its `Restart=` policy, such as a worker that ends after a
 * batch of jobs. Such a clean exit is no crash. systemd shows the result of a run only until the next one starts, so the
 * journal is the other source. Pure.
 */

import { isContainer } from '../model/containers.ts';
import { RELAPSE_WINDOW_MS } from '../model/incident.ts';
import type { LogLine, UnitFacts } from '../model/observation.ts';
import { hasSucceeded, isInRestartDelay, isUp } from '../model/unit-state.ts';

/** A shorter run has done no work even if it succeeds, as with a daemon that forks under `Type=simple`, ms. */
const MIN_WORK_MS = 3000;

/**
 * systemd also calls it a success if SIGTERM ends the program, or if its unit ignores the exit code. `exitCode` is then
 * the number of the signal, or that code.
 */
export const wasEndedByForce = ({ exitCode = 0 }: Pick<UnitFacts, 'exitCode'>): boolean => exitCode !== 0;

/**
 * Whether the unit's last run has ended cleanly, as far as its state shows. An end that was not observed is assumed to be
 * like the one before, until the journal shows it. `nowMs` is on the node's monotonic clock.
 */
export const hasExitedCleanly = (
  unit: UnitFacts,
  previous: UnitFacts | undefined,
  nowMs: number,
): boolean => {
  const { activeEnterMs = 0, activeExitMs, restarts = 0 } = unit;
  // Docker keeps no record of earlier runs, so the verdict would depend on the moment of each poll.
  if (isContainer(unit.unit) || !hasSucceeded(unit) || activeExitMs === undefined) return false;
  if (activeExitMs === previous?.crashes?.lastMs) return false;
  // The next start resets `ExecMainCode` together with the result.
  if (isInRestartDelay(unit) && unit.execMainCode !== undefined)
    return !wasEndedByForce(unit) && activeExitMs - activeEnterMs >= MIN_WORK_MS;
  const isRoutineOver = isUp(unit) && (restarts === 0 || nowMs - activeEnterMs >= RELAPSE_WINDOW_MS);
  return previous?.exitsCleanly === true && !isRoutineOver;
};

/** The end of a run or of a failed start. `endMs` is on the node's monotonic clock. */
export type LoggedEnd = { readonly endMs: number; readonly isClean: boolean };

/** Before systemd 248, the message of a success was "Succeeded." */
const END_OF_RUN = /: (?:(?<success>Deactivated successfully|Succeeded)\.$|Failed with result ')/u;

/** A program that handles a signal usually says so, and then exits with 0. */
const NAMES_SIGNAL = /\bSIG(?:TERM|INT|QUIT)\b|\bsignal:? \(?(?:15|term(?:inated)?)\b|^Terminated$/iu;

/** systemd's default limit for a stop. A line in the first `MIN_WORK_MS` of a run only announces a handler, ms. */
const SHUTDOWN_MS = 90_000;

/** The ends in `lines`, which are systemd's own, oldest first. `allLines` also has those of the program. */
export const loggedEnds = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  allLines: readonly LogLine[],
): readonly LoggedEnd[] => {
  const signals = allLines.filter(({ from, text }) => from !== 'systemd' && NAMES_SIGNAL.test(text));
  const followsSignal = (endMs: number, runMs: number): boolean =>
    signals.some(({ atMs }) => atMs <= endMs && endMs - atMs < Math.min(SHUTDOWN_MS, runMs - MIN_WORK_MS));
  // The start of the first run may be older than the lines.
  const usualRunMs = unit.exitsCleanly ? Infinity : (unit.crashes?.gapMs ?? 0) - (unit.restartMs ?? 0);
  const ends: LoggedEnd[] = [];
  let startMs: number | undefined;
  for (const { text, atMs, monotonicMs } of lines) {
    if (text.startsWith('Started ')) startMs = monotonicMs;
    const end = END_OF_RUN.exec(text);
    if (end === null || monotonicMs === undefined) continue;
    const runMs = startMs === undefined ? usualRunMs : monotonicMs - startMs;
    const isSuccess = end.groups?.success !== undefined && !followsSignal(atMs, runMs);
    // A success of unknown length is no evidence either way.
    if (isSuccess && startMs === undefined && runMs < MIN_WORK_MS) continue;
    ends.push({ endMs: monotonicMs, isClean: isSuccess && runMs >= MIN_WORK_MS });
  }
  return ends;
};
