/**
 * Finds "obstacles": reasons why restarting a failed unit will not help, such as a full disk, a memory limit or a bad
 * configuration. They are read from the unit's exit status, its last log lines and the follow-up on them. Each obstacle
 * becomes a manual step before the restart. Pure.
 *
 * The first obstacle found counts: a disk fault (`diskObstacle`); a lack of memory, a known error or failing starts
 * (`obstacleOf`); a required unit that did not start (`failedRequirementObstacle`); a crash loop (`blockedRerun`).
 */

import { blamesPeer } from '../../logs/error-line.ts';
import {
  execError,
  finalError,
  knownError,
  type Obstacle,
  setupError,
  unexecutedProgram,
} from '../../logs/known-errors.ts';
import { endedByItself, finalRecordsOf, hasWorked, mayHaveHadClients } from '../../logs/runs.ts';
import { type LogFacts, newLinesOn } from '../../logs/unusual-lines.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { isContainer } from '../../model/containers.ts';
import type { Guess } from '../../model/finding.ts';
import type { UnitFollowUp } from '../../model/follow-up-schema.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import type { DiskFault, HostHistory } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { reachedLimit } from '../../model/memory-limit.ts';
import type { LogLine, UnitFacts } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  exitedAtOnce,
  exitedWithError,
  hasFailed,
  hasTimedOut,
  hitStartLimit,
  isActivating,
  isFailing,
  isIdle,
  isInRestartLoop,
  isUp,
  ranOutOfMemory,
  unitIn,
} from '../../model/unit-state.ts';
import { loggedObstacle, setupObstacle } from '../follow-ups/explain.ts';
import { failedRequirementObstacle } from '../follow-ups/requirements.ts';
import { earlyExitObstacle, timeoutObstacle } from '../follow-ups/start-type.ts';
import { clockFaultsOf, commonClockMs, usedUpDisks } from '../health/host-faults.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { resultText } from '../reasons/unit-end.ts';
import { instancesText, type Proposal, positionBefore, proposedUnit, READ_LOG } from './proposal.ts';

/** After this many failed starts in a row systemd gives up by default (`StartLimitBurst=`). */
const DEFAULT_START_LIMIT = 5;
/** The `execMainCode` (systemd's `ExecMainCode`) of a process that exited and was not killed. See waitid(2). */
const CLD_EXITED = 1;

/** The manual step for a unit that the OOM killer has ended. */
const memoryRemedy = ({ unit, memory }: UnitFacts): string => {
  const limit = reachedLimit(memory);
  if (limit !== undefined && isContainer(unit)) return 'raise its memory limit';
  if (limit !== undefined) {
    return limit.slice === undefined ? 'raise MemoryMax=' : `raise MemoryMax= of ${limit.slice}`;
  }
  // Before systemd 255, nothing shows whether the unit's limit or the node's memory was used up.
  const isAmbiguous = memory?.limit !== undefined && memory.peak === undefined;
  return isAmbiguous
    ? 'raise MemoryMax=, or free up memory on its node'
    : 'free up memory on its node (ps aux --sort -rss)';
};

/** A container lasts only as long as its first process. */
const CONTAINER_ENDS = {
  shell: {
    why: 'its command is a shell without input, which exits at once',
    remedy: 'give it a command that keeps running, or a terminal (-it, tty: true)',
  },
  server: {
    why: 'its command has exited with 0 right after the start, which ends a container',
    remedy: 'keep its program in the foreground',
  },
} satisfies Record<string, Obstacle>;

const DISK_REMEDIES: Readonly<Record<DiskFault['kind'], (mount: string) => string>> = {
  full: (mount) => `free up space in ${mount}`,
  'no-inodes': (mount) => `delete small files in ${mount}`,
  'read-only': (mount) => `make ${mount} writable (dmesg, fsck)`,
  filling: (mount) => `free up space in ${mount}`,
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

/** What is known about a unit's node. `host` shows which disk is full, and `hosts` show whether its clock is right. */
export type Surroundings = {
  readonly host?: HostHistory | undefined;
  readonly hosts?: Iterable<HostHistory>;
  readonly followUp?: UnitFollowUp | undefined;
  /** The same unit runs on another node. */
  readonly isUpElsewhere?: boolean;
};

export const surroundingsOf = (
  facts: Pick<ClusterFacts, 'units' | 'hosts' | 'followUps'>,
  node: NodeName,
  unit: UnitName,
): Surroundings => ({
  host: facts.hosts.get(node),
  hosts: facts.hosts.values(),
  followUp: followUpOn(facts, node, unit),
  isUpElsewhere: [...facts.units].some(([other, snapshot]) => other !== node && isUp(unitIn(snapshot, unit))),
});

/** Replaces a logged error by the fault of the node that confirms it. */
const confirmedError = (error: ReturnType<typeof knownError>, { host, hosts = [] }: Surroundings) => {
  if (error?.confirmWith === undefined || host === undefined) return error;
  if (error.confirmWith === 'clock') return wrongClock(host, hosts) ?? error;
  const [disk, ...otherDisks] = usedUpDisks(host.now);
  return disk === undefined || otherDisks.length > 0 ? error : obstacleOfDisk(disk);
};

/** Explains a unit's failure from the log of its last run, or from an exit code of systemd itself. */
const loggedFailure = (unit: UnitFacts, lines: readonly LogLine[], surroundings: Surroundings) => {
  const { followUp } = surroundings;
  const { exitCode = 0, execMainCode = CLD_EXITED } = unit.failedCommand ?? unit;
  const lastLines = finalRecordsOf(unit, lines);
  const hasExited = exitedWithError(unit) || (hitStartLimit(unit) && execMainCode === CLD_EXITED);
  // After the start, log lines may quote a client's input, so they are weaker evidence.
  const hadClients = mayHaveHadClients(unit);
  const startLines = hadClients ? [] : lastLines;
  // During the next start, only the log still shows that systemd could not run the program.
  const mayBeSetup = hasExited || unexecutedProgram(startLines) !== undefined;
  const setupFailure = mayBeSetup && !isContainer(unit.unit) ? setupError(exitCode, startLines) : undefined;
  if (setupFailure !== undefined)
    return (followUp && setupObstacle(exitCode, startLines, followUp)) ?? setupFailure;
  return (
    (followUp && loggedObstacle(lastLines, followUp, hadClients)) ??
    (isContainer(unit.unit) ? execError(startLines) : undefined) ??
    confirmedError(knownError(lastLines, hadClients), surroundings)
  );
};

/** The obstacle of a unit that has exited with 0 at once, unless somebody has stopped it. */
const earlyExit = (unit: UnitFacts, lines: readonly LogLine[], { followUp }: Surroundings) => {
  const lastJob = lines.findLast(
    ({ from, text }) => from === 'systemd' && /^(?:Stopping|Started) /u.test(text),
  );
  if (!exitedAtOnce(unit) || unit.exitsCleanly || lastJob?.text.startsWith('Stopping ')) return undefined;
  if (unit.container?.endsByItself) return CONTAINER_ENDS[unit.container.endsByItself];
  return followUp?.settings && earlyExitObstacle(followUp);
};

/**
 * Explains how a unit's last run has ended; undefined if its error is not a known one. The log does not explain the end
 * of a program that was killed from outside.
 */
export const knownFailure = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  surroundings: Surroundings = {},
): Obstacle | Guess | undefined => {
  const { followUp } = surroundings;
  const timeout = followUp && timeoutObstacle(unit, lines, followUp, surroundings.isUpElsewhere);
  const isLogRelevant = endedByItself(unit, lines) || hasTimedOut(unit);
  const logged = isLogRelevant ? loggedFailure(unit, lines, surroundings) : undefined;
  return logged ?? timeout ?? earlyExit(unit, lines, surroundings);
};

/** The unit's program exits as soon as it is started. Never true for a oneshot, which is meant to end. */
const failsAtOnce = (unit: UnitFacts, lines: readonly LogLine[]): boolean =>
  unit.inactiveExitMs !== undefined &&
  unit.type !== 'oneshot' &&
  !isUp(unit) &&
  (hasFailed(unit) || isInRestartLoop(unit)) &&
  endedByItself(unit, lines) &&
  !mayHaveHadClients(unit) &&
  // An error that blames another service does not count, because that service may be back by now.
  !finalRecordsOf(unit, lines).some(blamesPeer);

/** The obstacle of a unit whose starts fail repeatedly or at once, for no known reason. */
const failedStartObstacle = (unit: UnitFacts, lines: readonly LogLine[]): Obstacle | undefined => {
  const { restarts = 0 } = unit;
  if (unit.exitsCleanly) return undefined;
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
  surroundings: Surroundings = {},
): Obstacle | undefined => {
  // The unit file has been edited since systemd read it, and the next start loads it. That may be the correction.
  if (unit.needsReload) return undefined;
  if (!isFailing(unit))
    return isIdle(unit)
      ? (finalError(finalRecordsOf(unit, lines)) ?? earlyExit(unit, lines, surroundings))
      : undefined;
  if (ranOutOfMemory(unit)) {
    return { why: `it was ${resultText(unit)}`, remedy: memoryRemedy(unit) };
  }
  const diagnosis = knownFailure(unit, lines, surroundings);
  // An error that ended a long run may be gone after a restart, unless it is a full disk.
  const restartMayHelp =
    hasFailed(unit) &&
    mayHaveHadClients(unit) &&
    knownError(finalRecordsOf(unit, lines))?.confirmWith !== 'disks';
  if (diagnosis === undefined || restartMayHelp) return failedStartObstacle(unit, lines);
  if ('maybe' in diagnosis) return { why: 'it has logged an error', remedy: READ_LOG };
  return diagnosis.allowsStart ? undefined : diagnosis;
};

/** A disk on which a service cannot write; undefined if the reason is another one. */
export const diskObstacle = (reason: Reason | undefined): Obstacle | undefined =>
  reason?.kind === 'host' ? obstacleOfDisk(reason.fault) : undefined;

/** The obstacle that keeps a unit of a node down, whether systemd has tried to start it or not. */
export const obstacleOn = (
  facts: Pick<ClusterFacts, 'units' | 'hosts' | 'followUps'> & LogFacts,
  node: NodeName,
  name: UnitName,
): Obstacle | undefined => {
  const unit = unitIn(facts.units.get(node), name);
  const { lines } = newLinesOn(facts, node, name);
  return (
    (unit && obstacleOf(unit, lines, surroundingsOf(facts, node, name))) ??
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

/** Each boot step gets a manual step of its own, because that names only one target for the fix to rerun. */
const manualStepKey = ({ rerun: { action }, obstacle }: BlockedRerun): string =>
  action?.target.kind === 'step' ? `${obstacle.remedy} ${action.target.step}` : obstacle.remedy;

/**
 * Adds one manual step per obstacle, before the reruns that it blocks. A blocked rerun is dropped if systemd keeps
 * restarting the unit by itself.
 */
export const withObstacles = (cluster: Cluster, reruns: readonly Proposal[]): readonly Proposal[] => {
  const blockedReruns = reruns.flatMap((rerun) => blockedRerun(cluster, rerun) ?? []);
  const manualSteps = groupsOf(blockedReruns, manualStepKey).map((group) => {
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
