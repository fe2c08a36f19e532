/**
 * Divides the log of a container into runs, as the journal does for a unit. Docker keeps one log for all runs, and
 * writes nothing to it itself, so the runs and their ends come from the container's state. Pure.
 */

import type { LogLine, UnitFacts } from '../model/observation.ts';
import { hasSucceeded, isInRestartDelay } from '../model/unit-state.ts';
import { ERROR, WARNING } from './log-types.ts';

/** Takes the place of systemd's line about a run that has failed. */
export const CONTAINER_ENDED = 'The container has ended unexpectedly.';

/** Docker knows only when the last run began, so all earlier ones count as one. */
const EARLIER_RUNS = 'earlier';

/** The layers of Docker that pass an error on, each of which puts its own words first. */
const WRAPPING =
  /^.*(?:unable to start container process|error during container init|starting container process caused|on endpoint \S+ \(\w+\)): /u;

/** The steps between a mount and the kernel's error, which name only Docker's own folders. */
const MOUNT_STEPS = /(?<=^mounting "[^"]{1,400}" to rootfs at "[^"]{1,400}": ).{0,800}: /u;

/**
 * When the run before the last one ended; undefined if Docker no longer knows. A program that ends at once may do so
 * before Docker has recorded its start, so an end before the start is an earlier run's only while the container runs.
 */
const earlierEndMsOf = ({ mainPid, container }: UnitFacts): number | undefined => {
  const { startedMs = 0, finishedMs = 0 } = container ?? {};
  return mainPid !== undefined && finishedMs < startedMs ? finishedMs : undefined;
};

const managerLines = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogLine[] => {
  const { invocation, restarts = 0, container: { finishedMs = 0, error } = {} } = unit;
  const common = { unit: unit.unit, from: 'systemd', priority: WARNING, text: CONTAINER_ENDED } as const;
  if (error !== undefined) {
    const atMs = Math.max(finishedMs, lines.at(-1)?.atMs ?? 0);
    const text = error
      .replace(WRAPPING, '')
      .replace(/: unknown(?:$|: .*)/u, '')
      .replace(/^error (?=mounting )/u, '')
      .replace(MOUNT_STEPS, '');
    return [{ ...common, atMs, invocation, priority: ERROR, text }];
  }
  const earlierEndMs = earlierEndMsOf(unit) ?? lastRunFromMs(unit) - 1;
  return [
    ...(restarts > 0 ? [{ ...common, atMs: earlierEndMs, invocation: EARLIER_RUNS }] : []),
    ...(!hasSucceeded(unit) || isInRestartDelay(unit) ? [{ ...common, atMs: finishedMs, invocation }] : []),
  ];
};

/** Docker records a start only once it has succeeded, so the first lines of a run may be older by this much, ms. */
const START_LAG_MS = 1000;

/** From when on the lines belong to the last run. A start that Docker has refused has logged nothing. */
const lastRunFromMs = (unit: UnitFacts): number => {
  const { startedMs, finishedMs = Infinity, error } = unit.container ?? {};
  if (startedMs === undefined || error !== undefined) return Infinity;
  if (unit.mainPid === undefined) return Math.min(startedMs, finishedMs) - START_LAG_MS;
  return Math.max(startedMs - START_LAG_MS, (earlierEndMsOf(unit) ?? 0) + 1);
};

/** Returns the lines, oldest first, each with its run. Those of a unit of systemd stay as they are. */
export const withContainerRuns = (
  lines: readonly LogLine[],
  unit: UnitFacts | undefined,
): readonly LogLine[] => {
  if (unit?.container === undefined) return lines;
  const fromMs = lastRunFromMs(unit);
  const ownLines = lines
    .filter(({ from }) => from === 'unit')
    .map((line) => ({ ...line, invocation: line.atMs >= fromMs ? unit.invocation : EARLIER_RUNS }));
  return [...ownLines, ...managerLines(unit, ownLines)].toSorted((a, b) => a.atMs - b.atMs);
};
