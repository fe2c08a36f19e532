/** Finds the log lines of a unit's runs: of the one that failed, and of those that an action started. Pure. */

import type { ClusterFacts } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LogLine, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { failedBeforeProgram, hitStartLimit, isActivating, isBetweenTries } from '../../model/unit.ts';
import { WARNING } from './model.ts';

/** A run at least this long counts as a successful start. */
const WORKED_MS = 60_000;

/**
 * The last run worked until it ended. The restart count alone does not tell: systemd counts every restart since the
 * last manual start, also those that worked. When the latest starts fail before the unit is active, the active times
 * are those of an older run; then the unit went inactive long after them.
 */
export const hasWorked = ({ activeEnterMs, activeExitMs, inactiveEnterMs, ...end }: UnitFacts): boolean =>
  !hitStartLimit(end) &&
  activeEnterMs !== undefined &&
  activeExitMs !== undefined &&
  activeExitMs - activeEnterMs >= WORKED_MS &&
  (inactiveEnterMs ?? activeExitMs) - activeExitMs < WORKED_MS;

/**
 * The invocation of the run that failed last. While systemd starts the unit again, that is the run before. The same
 * holds until the log of a new failure has arrived, if the run before has failed, too: otherwise the reason of a unit
 * that fails again and again would come and go.
 */
export const failedRun = (unit: UnitFacts, lines: readonly LogLine[]): string | undefined => {
  const newest = unit.invocation ?? lines.findLast(({ invocation }) => invocation !== undefined)?.invocation;
  const before = lines.findLast(
    ({ invocation }) => invocation !== undefined && invocation !== newest,
  )?.invocation;
  if (isActivating(unit) && !isBetweenTries(unit)) return before;
  const hasEnd = (run: string | undefined): boolean =>
    lines.some(
      ({ from, invocation, priority }) =>
        from === 'systemd' && invocation !== undefined && invocation === run && priority <= WARNING,
    );
  return !hasEnd(newest) && hasEnd(before) && !hasWorked(unit) ? before : newest;
};

/** What systemd logs at every failure, whatever the reason. */
const SAYS_NOTHING = /Failed with result|Failed to start|Failed to (?:run|spawn) '/u;

/**
 * The lines of the failed run that may say why it failed: those of its processes, or of systemd where it did not get as
 * far as the program. Else systemd's lines tell less than its state does.
 */
export const linesOfFailure = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogLine[] => {
  const failed = failedRun(unit, lines);
  return lines.filter(
    ({ from, invocation, text }) =>
      (failed === undefined || invocation === failed) &&
      (from === 'unit' || (failedBeforeProgram(unit) && !SAYS_NOTHING.test(text))),
  );
};

/** InvocationIDs by unit. */
export type Runs = ReadonlyMap<UnitName, string>;

/** The stored log lines of these runs, oldest first; empty when the node's journal is not read. */
export const runLog = (facts: ClusterFacts, node: NodeName, runs: Runs): readonly LogLine[] => {
  const logs = facts.pushed.get(node)?.logs;
  return [...runs]
    .flatMap(([unit, run]) => (logs?.get(unit) ?? []).filter((line) => line.invocation === run))
    .toSorted((one, other) => one.atMs - other.atMs);
};

/** The last line that the run's own processes logged; undefined when none is stored. */
export const lastMessages = (facts: ClusterFacts, node: NodeName, runs: Runs): string | undefined =>
  runLog(facts, node, runs).findLast((line) => line.from === 'unit')?.text;

/** True while the node pushes its journal lines. */
export const hearsLog = (facts: ClusterFacts, node: NodeName): boolean =>
  facts.pushed.get(node)?.feeds.journal?.state === 'live';
