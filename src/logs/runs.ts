/** Finds the log lines of a unit's runs: of the one that failed, and of those that an action started. Pure. */

import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogLine, UnitFacts } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import {
  failedBeforeProgram,
  failedByItself,
  hasFailed,
  hasSucceeded,
  hasTimedOut,
  hitStartLimit,
  isActivating,
  isInRestartDelay,
  unitIn,
} from '../model/unit-state.ts';
import { CONTAINER_ENDED, withContainerRuns } from './container-runs.ts';
import { isRemarkOfSystemd } from './error-line.ts';
import { WARNING } from './log-types.ts';
import { type LogRecord, recordsOf } from './records.ts';

/** systemd logs the failure of a run as a warning or worse, which is a lower syslog priority. */
export const isFailureOfRun = (line: LogLine): boolean =>
  line.from === 'systemd' && line.priority <= WARNING && !isRemarkOfSystemd(line);

/** A run at least this long counts as a successful start. */
export const WORKED_MS = 60_000;

/**
 * For how long the last run was active, ms; 0 if it never was, or if that is not known. When the latest start fails
 * before the unit is active, the active times are those of an older run: the start began after them, or ended long
 * after.
 */
export const workedMs = (unit: UnitFacts): number => {
  const { activeEnterMs, activeExitMs, inactiveExitMs = 0, inactiveEnterMs } = unit;
  const hasNotRun = hitStartLimit(unit) || failedBeforeProgram(unit);
  if (hasNotRun || activeEnterMs === undefined || activeExitMs === undefined) return 0;
  const areTimesOfOlderRun =
    (hasFailed(unit) && inactiveExitMs > activeExitMs) ||
    (inactiveEnterMs ?? activeExitMs) - activeExitMs >= WORKED_MS;
  return areTimesOfOlderRun ? 0 : Math.max(0, activeExitMs - activeEnterMs);
};

/** Whether the last run counts as a successful start. `NRestarts` cannot show that: it also counts runs that worked. */
export const hasWorked = (unit: UnitFacts): boolean => workedMs(unit) >= WORKED_MS;

/** A run that is shorter than this counts as a failed start, ms. */
const STARTUP_MS = 10_000;

/** Whether the last run has got through its start, so that its log may quote what a client has sent. */
export const mayHaveHadClients = (unit: UnitFacts): boolean => workedMs(unit) >= STARTUP_MS;

/**
 * The invocation of the run that failed last. While systemd starts the unit again, that is the run before. The same
 * holds until the log of a new failure has arrived, if the run before has failed, too: otherwise the reason of a unit
 * that fails repeatedly would come and go.
 */
export const failedRun = (unit: UnitFacts, lines: readonly LogLine[]): string | undefined => {
  const newestRun =
    unit.invocation ?? lines.findLast(({ invocation }) => invocation !== undefined)?.invocation;
  const previousRun = lines.findLast(
    ({ invocation }) => invocation !== undefined && invocation !== newestRun,
  )?.invocation;
  if (isActivating(unit) && !isInRestartDelay(unit)) return previousRun;
  const hasLoggedFailure = (run: string | undefined): boolean =>
    run !== undefined && lines.some((line) => line.invocation === run && isFailureOfRun(line));
  return !hasLoggedFailure(newestRun) && hasLoggedFailure(previousRun) && !hasWorked(unit)
    ? previousRun
    : newestRun;
};

/** systemd's message for a process that exited with an error, as opposed to one that was killed. */
const EXITED_WITH_ERROR = /Failed with result '(?:exit-code|core-dump|protocol)'/u;

/**
 * Whether the unit's processes ended by themselves, or systemd could not start them. Only then does the log say why.
 */
export const endedByItself = (unit: UnitFacts, lines: readonly LogLine[]): boolean => {
  if (failedByItself(unit)) return true;
  // At each start, systemd resets the result of the run before, which then remains only in the log.
  const run = failedRun(unit, lines);
  const isExitLine = ({ from, invocation, text }: LogLine) =>
    from === 'systemd' && invocation === run && (EXITED_WITH_ERROR.test(text) || text === CONTAINER_ENDED);
  return hasSucceeded(unit) && lines.some(isExitLine);
};

/** The messages that systemd logs at every failure, whatever the reason. */
const GENERIC_FAILURE = /Failed with result|Failed to start|Failed to (?:run|spawn) '/u;

/**
 * The records of the failed run that may explain its failure: those of its processes, and systemd's if the program was
 * never executed. Otherwise systemd's lines add nothing to the unit's state, and its remarks never do.
 */
export const recordsOfFailure = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogRecord[] => {
  const failedInvocation = failedRun(unit, lines);
  const runLines = lines.filter(
    ({ from, invocation, text }) =>
      (failedInvocation === undefined || invocation === failedInvocation) &&
      (from === 'unit' || (failedBeforeProgram(unit) && !GENERIC_FAILURE.test(text))),
  );
  return recordsOf(runLines.filter((line) => !isRemarkOfSystemd(line)));
};

/** A process logs its fatal error shortly before it exits. */
const LAST_RECORDS = 8;
const LAST_MS = 1000;
/** In a long run, only errors this recent count: older ones are usually about clients, including our checks. */
const RECENT_MS = 30_000;

/** The last records of the failed run. Old records count after a timeout, because a hung unit is killed much later. */
export const finalRecordsOf = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogRecord[] => {
  const records = recordsOfFailure(unit, lines);
  const last = records.at(-1);
  const tail = records.filter(
    ({ atMs }, index) => index >= records.length - LAST_RECORDS || atMs > (last?.atMs ?? 0) - LAST_MS,
  );
  const exitLine = lines.find(
    ({ from, invocation, text }) =>
      from === 'systemd' && invocation === last?.invocation && text.includes('Main process exited'),
  );
  if (exitLine === undefined || !hasWorked(unit) || hasTimedOut(unit)) return tail;
  return tail.filter(({ atMs }) => atMs > exitLine.atMs - RECENT_MS);
};

/** InvocationIDs by unit. */
export type Runs = ReadonlyMap<UnitName, string>;

/** The stored log lines of these runs, oldest first; empty when the node's journal is not read. */
export const runLog = (facts: ClusterFacts, node: NodeName, runs: Runs): readonly LogLine[] => {
  const logs = facts.pushed.get(node)?.logs;
  return [...runs]
    .flatMap(([unit, run]) =>
      withContainerRuns(logs?.get(unit) ?? [], unitIn(facts.units.get(node), unit)).filter(
        (line) => line.invocation === run,
      ),
    )
    .toSorted((one, other) => one.atMs - other.atMs);
};

export const isJournalLive = (facts: ClusterFacts, node: NodeName): boolean =>
  facts.pushed.get(node)?.feeds.journal?.state === 'live';
