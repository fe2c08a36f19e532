/**
 * Finds "obstacles": reasons why restarting a failed unit will not help, such as a full disk, a memory limit or a bad
 * configuration. They are read from the unit's exit status and its last log lines. Each obstacle becomes a manual step
 * before the restart. Pure.
 *
 * The first obstacle found counts: a disk fault (`diskObstacle`); a lack of memory, a known error or failing starts
 * (`obstacleOf`); a required unit that did not start (`failedRequirementObstacle`); a crash loop (`blockedRerun`).
 */

import { blamesPeer } from '../../logs/error-line.ts';
import { finalError, knownError, type Obstacle, setupError } from '../../logs/known-errors.ts';
import { type LogFacts, newLinesOn } from '../../logs/new-lines.ts';
import { endedByItself, finalRecordsOf, hasWorked, workedMs } from '../../logs/runs.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import type { Guess } from '../../model/finding.ts';
import type { DiskFault, HostHistory } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { reachedLimit } from '../../model/memory-limit.ts';
import type { LogLine, UnitFacts, UnitMemory } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  exitedWithError,
  failedOnDependency,
  hasFailed,
  hasTimedOut,
  hitStartLimit,
  isActivating,
  isFailing,
  isIdle,
  isInactive,
  isInRestartLoop,
  ranOutOfMemory,
  unitIn,
} from '../../model/unit-state.ts';
import { clockFaultsOf, commonClockMs, usedUpDisks } from '../health/host-faults.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { resultText } from '../reasons/unit-end.ts';
import { instancesText, type Proposal, positionBefore, proposedUnit, READ_LOG } from './proposal.ts';

/** After this many failed starts in a row systemd gives up by default (`StartLimitBurst=`). */
const DEFAULT_START_LIMIT = 5;
/** A run that is shorter than this counts as a failed start, ms. */
const STARTUP_MS = 10_000;
/** The `execMainCode` (systemd's `ExecMainCode`) of a process that exited and was not killed. See waitid(2). */
const CLD_EXITED = 1;

/** The manual step for a unit that the OOM killer has ended. */
const memoryRemedy = (memory: UnitMemory | undefined): string => {
  const limit = reachedLimit(memory);
  if (limit !== undefined) {
    return limit.slice === undefined ? 'raise MemoryMax=' : `raise MemoryMax= of ${limit.slice}`;
  }
  // Before systemd 255, nothing shows whether the unit's limit or the node's memory was used up.
  const isAmbiguous = memory?.limit !== undefined && memory.peak === undefined;
  return isAmbiguous
    ? 'raise MemoryMax=, or free memory on its node'
    : 'free memory on its node (ps aux --sort -rss)';
};

const DISK_REMEDIES: Readonly<Record<DiskFault['kind'], (mount: string) => string>> = {
  full: (mount) => `free space on ${mount}`,
  'no-inodes': (mount) => `delete small files on ${mount}`,
  'read-only': (mount) => `make ${mount} writable (dmesg, fsck)`,
  filling: (mount) => `free space on ${mount}`,
};

const obstacleOfDisk = (fault: DiskFault): Obstacle => ({
  why: hostFaultText(fault),
  remedy: DISK_REMEDIES[fault.kind](fault.mount),
});

/** A clock error below this many ms is unlikely to make a certificate appear invalid. */
const MIN_CLOCK_ERROR_MS = 60_000;

/** Blames the node's clock if it is far off, because valid certificates then appear expired or not yet valid. */
const wrongClock = (host: HostHistory, hosts: Iterable<HostHistory>): Obstacle | undefined => {
  const { atMs } = host.now;
  const [fault] = clockFaultsOf(host, commonClockMs(hosts, atMs), atMs);
  return fault === undefined || Math.abs(fault.ms) < MIN_CLOCK_ERROR_MS
    ? undefined
    : { why: hostFaultText(fault), remedy: 'correct the clock of its node (timedatectl)' };
};

/**
 * Explains a unit's failure from the log of its last run, or from an exit code of systemd itself; undefined if the
 * error is not a known one. `host` shows which disk is full, and `hosts` show whether the node's clock is right.
 */
export const knownFailure = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  host?: HostHistory,
  hosts: Iterable<HostHistory> = [],
): Obstacle | Guess | undefined => {
  const { exitCode = 0, execMainCode = CLD_EXITED } = unit.failedCommand ?? unit;
  const lastLines = finalRecordsOf(unit, lines);
  const hasExited = exitedWithError(unit) || (hitStartLimit(unit) && execMainCode === CLD_EXITED);
  // After the start, log lines may quote a client's input, so they are weaker evidence.
  const mayHaveServedClients = workedMs(unit) >= STARTUP_MS;
  const setupFailure = hasExited ? setupError(exitCode, mayHaveServedClients ? [] : lastLines) : undefined;
  if (setupFailure !== undefined) return setupFailure;
  const loggedError = knownError(lastLines, mayHaveServedClients);
  if (loggedError?.confirmWith === undefined || host === undefined) return loggedError;
  if (loggedError.confirmWith === 'clock') return wrongClock(host, hosts) ?? loggedError;
  const [disk, ...otherDisks] = usedUpDisks(host.now);
  return disk === undefined || otherDisks.length > 0 ? loggedError : obstacleOfDisk(disk);
};

/** The unit's program exits as soon as it is started. Never true for a oneshot, which is meant to end. */
const failsAtOnce = (unit: UnitFacts, lines: readonly LogLine[]): boolean =>
  unit.inactiveExitMs !== undefined &&
  unit.type !== 'oneshot' &&
  (hasFailed(unit) || isInRestartLoop(unit)) &&
  endedByItself(unit, lines) &&
  workedMs(unit) < STARTUP_MS &&
  // An error that blames another service does not count, because that service may be back by now.
  !finalRecordsOf(unit, lines).some(blamesPeer);

/** The obstacle of a unit whose starts fail repeatedly or at once, for no known reason. */
const failedStartObstacle = (unit: UnitFacts, lines: readonly LogLine[]): Obstacle | undefined => {
  const { restarts = 0 } = unit;
  if (restarts < DEFAULT_START_LIMIT || hasWorked(unit)) {
    return failsAtOnce(unit, lines) ? { why: 'its start fails at once', remedy: READ_LOG } : undefined;
  }
  const endText = hitStartLimit(unit) ? '' : resultText(unit);
  return {
    why: `${restarts + 1} start attempts have failed${endText === '' ? '' : `, ${endText}`}`,
    remedy: READ_LOG,
  };
};

/** The obstacle that keeps a unit down; undefined when another start may help. */
export const obstacleOf = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  host?: HostHistory,
  hosts: Iterable<HostHistory> = [],
): Obstacle | undefined => {
  // The unit file has been edited since systemd read it, and the next start loads it. That may be the correction.
  if (unit.needsReload) return undefined;
  if (!isFailing(unit)) return isIdle(unit) ? finalError(finalRecordsOf(unit, lines)) : undefined;
  if (ranOutOfMemory(unit)) {
    return { why: `it was ${resultText(unit)}`, remedy: memoryRemedy(unit.memory) };
  }
  const diagnosis = knownFailure(unit, lines, host, hosts);
  // An error that ended a long run may be gone after a restart, unless it is a full disk.
  const restartMayHelp =
    hasFailed(unit) &&
    workedMs(unit) >= STARTUP_MS &&
    knownError(finalRecordsOf(unit, lines))?.confirmWith !== 'disks';
  // The log does not explain the end of a program that was killed from outside.
  if (diagnosis !== undefined && !restartMayHelp && (endedByItself(unit, lines) || hasTimedOut(unit))) {
    const isGuess = 'maybe' in diagnosis;
    return isGuess ? { why: 'it has logged an error', remedy: READ_LOG } : diagnosis;
  }
  return failedStartObstacle(unit, lines);
};

/** A disk on which a service cannot write; undefined if the reason is another one. */
export const diskObstacle = (reason: Reason | undefined): Obstacle | undefined =>
  reason?.kind === 'host' ? obstacleOfDisk(reason.fault) : undefined;

const DEPENDENCY_FAILED = /^Dependency failed for |failed with result 'dependency'/u;

/**
 * Why systemd did not even try to start a unit: something that it requires, such as the mount of its disk, did not
 * start. `systemctl show` reports such a unit as stopped, and every start of it ends in the same way.
 */
export const failedRequirementObstacle = (
  facts: Pick<ClusterFacts, 'units' | 'pushed' | 'hosts'>,
  node: NodeName,
  name: UnitName,
): Obstacle | undefined => {
  const unit = unitIn(facts.units.get(node), name);
  const { logs, jobEnds } = facts.pushed.get(node) ?? {};
  const lastLine = logs?.get(name)?.findLast(({ from }) => from === 'systemd')?.text ?? '';
  const hasDependencyFailed = failedOnDependency(jobEnds?.get(name)) || DEPENDENCY_FAILED.test(lastLine);
  if (!isInactive(unit) || !hasDependencyFailed) return undefined;
  // systemd does not say which one it was.
  const [failedMount, ...otherMounts] = (facts.hosts.get(node)?.now.failedUnits ?? []).filter((one) =>
    one.endsWith('.mount'),
  );
  return failedMount === undefined || otherMounts.length > 0
    ? {
        why: 'a unit that it requires did not start',
        remedy: 'start what it requires (systemctl list-dependencies)',
      }
    : {
        why: `a requirement failed, and ${failedMount} is down`,
        remedy: `repair ${failedMount} (systemctl status)`,
      };
};

/** The obstacle that keeps a unit of a node down, whether systemd has tried to start it or not. */
export const obstacleOn = (
  facts: Pick<ClusterFacts, 'units' | 'hosts'> & LogFacts,
  node: NodeName,
  name: UnitName,
): Obstacle | undefined => {
  const unit = unitIn(facts.units.get(node), name);
  const { lines } = newLinesOn(facts, node, name);
  return (
    (unit && obstacleOf(unit, lines, facts.hosts.get(node), facts.hosts.values())) ??
    failedRequirementObstacle(facts, node, name)
  );
};

/** A rerun that an obstacle blocks. `isRetrying` means that systemd is restarting the unit by itself. */
type BlockedRerun = { readonly rerun: Proposal; readonly obstacle: Obstacle; readonly isRetrying: boolean };

const blockedRerun = (cluster: Cluster, rerun: Proposal): BlockedRerun | undefined => {
  const [node = ''] = rerun.nodes;
  const unit = proposedUnit(cluster, rerun);
  const reason = rerun.restoredInstances[0]?.reason;
  // systemd restarts the unit after each crash, so one more start will not help.
  const crashLoop =
    reason?.kind === 'failed' && reason.state === 'crashing'
      ? { why: 'it keeps crashing', remedy: READ_LOG }
      : undefined;
  const obstacle =
    diskObstacle(reason) ??
    (unit === undefined ? undefined : obstacleOn(cluster.facts, node, unit)) ??
    crashLoop;
  if (obstacle === undefined) return undefined;
  return { rerun, obstacle, isRetrying: isActivating(unitOn(cluster, node, unit ?? '')) };
};

/**
 * Adds one manual step per obstacle, before the reruns that it blocks. A blocked rerun is dropped if systemd keeps
 * restarting the unit by itself.
 */
export const withObstacles = (cluster: Cluster, reruns: readonly Proposal[]): readonly Proposal[] => {
  const blockedReruns = reruns.flatMap((rerun) => blockedRerun(cluster, rerun) ?? []);
  const manualSteps = groupsOf(blockedReruns, ({ obstacle }) => obstacle.remedy).map((group) => {
    const [{ rerun, obstacle }] = group;
    const remedy = obstacle.remedy;
    const targets = group.flatMap((entry) => entry.rerun.action?.target ?? []);
    const targetsText = instancesText(
      targets.map((target) => ({ service: targetShortName(target), node: target.node })),
    );
    return {
      id: `first ${rerun.id}`,
      cause: rerun.cause,
      manualTarget: rerun.action?.target,
      message: `${remedy}${remedy === READ_LOG ? '' : ':'} ${targetsText}`,
      why: obstacle.why,
      lastResort: false,
      isVague: remedy === READ_LOG,
      nodes: group.flatMap((entry) => entry.rerun.nodes),
      position: positionBefore(group.map((entry) => entry.rerun)),
      restoredInstances: group.flatMap((entry) => (entry.isRetrying ? entry.rerun.restoredInstances : [])),
    };
  });
  const automaticReruns = new Set(blockedReruns.flatMap((entry) => (entry.isRetrying ? [entry.rerun] : [])));
  return [...manualSteps, ...reruns.filter((rerun) => !automaticReruns.has(rerun))];
};
