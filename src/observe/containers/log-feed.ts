/**
 * Reports the new log lines of a node's containers, as the journal's feed does for units. Following a log would cost a
 * process for each container, so the logs are polled: often while something is wrong, and otherwise in turns.
 */

import type { Clock } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import { isError } from '../../logs/error-line.ts';
import { withShortTraces } from '../../logs/records.ts';
import type { LogObservation, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { shellOn } from '../collect/shell.ts';
import { logLinesOf } from '../journal/journal-line.ts';
import type { SshConnection } from '../ssh/types.ts';
import { createLogCursor } from './container-logs.ts';

const TICK_MS = 1000;
const LINES_PER_READING = 300;
const READINGS_PER_TICK = 4;
/** The interval for a container that has logged an error within `ERROR_MEMORY_MS`. */
const TROUBLED_MS = 4000;
const ERROR_MEMORY_MS = 60_000;
/** The other containers take turns, one in this time, so that their number does not change the cost for the node. */
const TURN_MS = 4000;

/** The last reading of one container's log. Times are monotonic, ms. */
type LastReading = { readonly atMs: number; readonly state: string; readonly errorMs: number };

const stateKeyOf = ({ invocation, active, container }: UnitFacts): string =>
  `${invocation} ${active} ${container?.unhealthy !== undefined}`;

/** Chooses the containers whose logs are read now, the most urgent first. Pure. */
const dueContainers = (
  containers: readonly UnitFacts[],
  lastReadings: ReadonlyMap<UnitName, LastReading>,
  nowMs: number,
): readonly UnitFacts[] => {
  const dueMsOf = (facts: UnitFacts): number => {
    const last = lastReadings.get(facts.unit);
    if (last === undefined) return nowMs;
    if (last.state !== stateKeyOf(facts)) return last.atMs;
    if (facts.mainPid === undefined) return Infinity;
    return last.atMs + (nowMs - last.errorMs < ERROR_MEMORY_MS ? TROUBLED_MS : containers.length * TURN_MS);
  };
  return containers
    .filter((facts) => facts.container !== undefined && dueMsOf(facts) <= nowMs)
    .toSorted((a, b) => dueMsOf(a) - dueMsOf(b))
    .slice(0, READINGS_PER_TICK);
};

type LogFeedOptions = {
  readonly connection: SshConnection;
  /** Returns the newest facts of the node's containers. */
  readonly containers: () => readonly UnitFacts[];
  readonly clock: Clock;
  readonly observe: (observation: LogObservation) => void;
  readonly signal: AbortSignal;
};

/** Polls the logs until the signal is aborted. Never rejects. */
export const pollContainerLogs = async (options: LogFeedOptions): Promise<void> => {
  const { connection, clock, signal } = options;
  const readNewLines = createLogCursor(LINES_PER_READING);
  const lastReadings = new Map<UnitName, LastReading>();
  const read = async (due: readonly UnitFacts[]): Promise<void> => {
    const units = due.map(({ unit }) => unit);
    const { records } = await readNewLines(shellOn(connection, { signal, isShared: true }), units);
    const lines = logLinesOf(records, units);
    const atMs = clock.monotonic();
    for (const facts of due) {
      const last = lastReadings.get(facts.unit);
      // The lines of the first reading may be of any age.
      const hasNewError = last && lines.some((line) => line.unit === facts.unit && isError(line));
      const errorMs = hasNewError ? atMs : (last?.errorMs ?? -Infinity);
      lastReadings.set(facts.unit, { atMs, state: stateKeyOf(facts), errorMs });
    }
    if (lines.length > 0 && !signal.aborted)
      options.observe({ kind: 'log', node: connection.node, lines: withShortTraces(lines), dropped: 0 });
  };
  while (!signal.aborted) {
    const due = dueContainers(options.containers(), lastReadings, clock.monotonic());
    if (due.length > 0 && connection.state().state === 'up') await read(due);
    await pause(TICK_MS, signal);
  }
};
