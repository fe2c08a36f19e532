/**
 * Reads the progress of one node's boot from a snapshot of its systemd units, for the boot view and the `wait` command.
 * The result has one entry per target, service and step (a one-shot unit that sets a service up), with times in ms
 * since the first of them started. The chain is the boot order in the topology file, and ends in `ready`. Pure.
 */

import { LOG_LINES_KEPT } from '../../facts/pushed-events.ts';
import { WARNING } from '../../logs/log-types.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type ClusterNode, instanceId } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { logLinesOn } from '../../model/lookup.ts';
import type { LogLine, NodeUnits, UnitFacts } from '../../model/observation.ts';
import { formatProgress, formatTook } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { isStep, runsOn, stepByName } from '../../model/topology/graph.ts';
import { hasSeveralUnits, hasUnit } from '../../model/topology/service-units.ts';
import { topologyOn } from '../../model/topology/shared-unit-names.ts';
import {
  isActiveAtOnce,
  type Service,
  type Step,
  type Topology,
  type UnitName,
} from '../../model/topology.ts';
import {
  awaitsActivation,
  BOOT_MAX_MS,
  elapsedOnNode,
  isBootOver,
  isFailing,
  isInactive,
  isRemoved,
  isStartDone,
  isStopping,
  isTriggeredOneshot,
  isUnreadable,
  phaseOf,
  skippedBy,
} from '../../model/unit-state.ts';
import { jobsOn, runningJobBefore } from '../health/awaited-jobs.ts';
import { stepLimitMs } from '../health/failed-steps.ts';
import { failureOf } from '../health/unit-verdict.ts';
import { reasonText } from '../reasons/text.ts';
import { failedText } from '../reasons/unit-reasons.ts';
import type { BootEntry, BootState } from './boot-types.ts';

/** A unit of the boot, as the topology documents it for one node. */
type BootUnit = {
  readonly unit: UnitName;
  readonly name: string;
  readonly inChain: boolean;
  /** Absent for the targets at both ends of the chain. */
  readonly definition?: Service | Step;
};

/** A boot entry before its dependencies are evaluated. */
export type RawBootEntry = Omit<BootEntry, 'expected' | 'waitsFor'> & {
  /** systemd counts the unit as active once it is executed, so later units do not wait for its port. */
  readonly isActiveAtOnce: boolean;
  /** systemd has a job to start the unit. Without one, nothing will start it. */
  readonly isQueued: boolean;
  /** The unit whose running job holds up the start, if systemd's queue has been read. */
  readonly awaitedUnit?: string | undefined;
};

export type RawNodeBoot = {
  /** systemd has finished booting. */
  readonly isBootFinished: boolean;
  readonly rawEntries: readonly RawBootEntry[];
  /** When the first unit of the boot started, on the node's clock. */
  readonly begunMs: number | undefined;
};

/** The units of a node's boot: the documented chain in its order, then the other services and steps. */
const bootUnits = (topology: Topology, node: ClusterNode): BootUnit[] => {
  const { chain, steps, ready } = topology.firstBoot;
  const nodeServices = topology.services.filter((service) => node.services.includes(service.name));
  const serviceWith = (unit: UnitName): Service | undefined =>
    nodeServices.find((other) => hasUnit(other, unit));
  const chainUnits = chain.flatMap((unit): BootUnit[] => {
    if (unit === ready.unit) return [];
    const step = stepByName(topology, unit);
    if (step !== undefined)
      return runsOn(step, node) ? [{ unit, name: step.name, inChain: true, definition: step }] : [];
    const definition = serviceWith(unit);
    if (definition !== undefined) return [{ unit, name: definition.name, inChain: true, definition }];
    const isTarget = unit.endsWith('.target');
    return isTarget ? [{ unit, name: unit.replace(/\.target$/u, ''), inChain: true }] : [];
  });
  const outsideChain = [...nodeServices, ...steps.filter((step) => runsOn(step, node))]
    .filter((other) => !chain.some((unit) => hasUnit(other, unit)))
    .map((definition) => ({ unit: definition.unit, name: definition.name, inChain: false, definition }));
  return [...chainUnits, { unit: ready.unit, name: 'ready', inChain: true }, ...outsideChain];
};

/** The unit was down before its current start, so its times are not those of its first start. */
const wasDown = (unit: UnitFacts): boolean => (unit.inactiveEnterMs ?? 0) > 0;

/** When the first of the units started, on the node's clock. Restarted units count only if there are no others. */
const firstStartMs = (units: readonly UnitFacts[]): number | undefined => {
  const startedUnits = units.filter((unit) => (unit.inactiveExitMs ?? 0) > 0);
  const neverRestarted = startedUnits.filter((unit) => !wasDown(unit));
  const times = (neverRestarted.length > 0 ? neverRestarted : startedUnits).flatMap(
    (unit) => unit.inactiveExitMs ?? [],
  );
  return times.length === 0 ? undefined : Math.min(...times);
};

/** The type of the unit's queued job, or "start" if the type is not known; undefined without a job. */
const jobType = ({ unit, job: id }: UnitFacts, { jobs }: NodeUnits): string | undefined =>
  id ? (jobs?.find((job) => job.id === id && job.unit === unit)?.type ?? 'start') : undefined;

/** Whether the unit has a queued job after which it will be running. */
const hasStartJob = (unit: UnitFacts, snapshot: NodeUnits): boolean => {
  const type = jobType(unit, snapshot);
  return type !== undefined && type !== 'stop';
};

/** Everything that one unit's entry is read from. */
type UnitReading = {
  readonly unit: UnitFacts;
  readonly definition: Service | Step;
  /** The service has answered its health checks in the present run of its unit. */
  readonly hasResponded: boolean;
  readonly snapshot: NodeUnits;
  readonly nowMs: number;
  /** The last lines of the unit's journal. */
  readonly log: readonly LogLine[];
  /** The unit whose running job holds up this one's start, if that is known. */
  readonly awaitedUnit: string | undefined;
  /** The unit that is down and that this step requires, as the tree reports it. */
  readonly heldBy: string | undefined;
};

/** How long a start may take before it counts as late, ms. */
const lateAfterMs = (definition: Service | Step): number =>
  isStep(definition) ? stepLimitMs(definition) : 2 * definition.startMs;

/** The state of a unit that is inactive or stopping. */
const stateWhileDown = ({ unit, definition, snapshot, heldBy }: UnitReading): BootState => {
  if (hasStartJob(unit, snapshot)) return 'waiting';
  if (awaitsActivation(unit) || (isStep(definition) && isStartDone(unit))) return 'done';
  if (heldBy !== undefined) return 'waiting';
  return isBootOver(snapshot) || skippedBy(unit) !== undefined ? 'not-started' : 'waiting';
};

/** The unit's state in the boot. `startingMs` is the time since the unit's present start began. */
const stateOf = (reading: UnitReading, startingMs: number | undefined): BootState => {
  const { unit, definition, hasResponded } = reading;
  const { type, startMs } = definition;
  if (loadFault(unit) !== undefined || isFailing(unit)) return 'failed';
  switch (phaseOf(unit)) {
    case 'running': {
      // Such a daemon is active as soon as it is executed, and is ready only when it answers.
      const isWarmingUp = isActiveAtOnce(type) && !hasResponded && (startingMs ?? Infinity) <= (startMs ?? 0);
      return isWarmingUp ? 'starting' : 'done';
    }
    case 'reloading':
      return 'done';
    case 'starting':
      return (startingMs ?? 0) > lateAfterMs(definition) ? 'late' : 'starting';
    case 'inactive':
    case 'stopping':
      return stateWhileDown(reading);
    default:
      return 'unknown';
  }
};

const doneText = (unit: UnitFacts, isBootStart: boolean, elapsedMs: number | undefined): string => {
  const restarts = unit.restarts ?? 0;
  const durationText = elapsedMs === undefined ? '' : `took ${formatTook(elapsedMs)}`;
  if (skippedBy(unit) !== undefined) return 'not needed: its condition is not met';
  const laterRestart = isBootStart ? '' : 'restarted after the boot';
  const restartText = restarts > 0 ? `after ${plural(restarts, 'restart')}` : laterRestart;
  return [durationText, restartText].filter((part) => part !== '').join(' ');
};

/** Describes the queued job. A type such as `restart` is named, because it comes from a person and not the boot. */
const queueText = (type: string | undefined, awaitedUnit: string | undefined): string => {
  if (type === undefined) return 'not queued by systemd';
  if (type === 'stop') return 'queued to stop';
  return type === 'start' ? reasonText({ kind: 'waiting', unit: awaitedUnit }) : `queued to ${type}`;
};

/** `message` is an entry's full text. `detail` omits the state, for places that display the state separately. */
type EntryText = Pick<BootEntry, 'message' | 'detail'>;

const entryText = (text: string, detail = text): EntryText => ({ message: text, detail });

const entryTextOf = (
  { unit, definition, snapshot, nowMs, awaitedUnit, heldBy }: UnitReading,
  state: BootState,
  elapsedMs: number | undefined,
  isBootStart: boolean,
): EntryText => {
  switch (state) {
    case 'failed': {
      const fault = loadFault(unit);
      if (fault !== undefined) return entryText(fault.message);
      const failure = failureOf(unit, snapshot, nowMs);
      return entryText(failedText(failure), failedText(failure, false));
    }
    case 'starting':
    case 'late': {
      if (elapsedMs === undefined) return entryText(state, '');
      const progress = formatProgress(elapsedMs, definition.startMs);
      return entryText(`${state} ${progress}`, progress);
    }
    case 'not-started': {
      if (isStopping(unit)) return entryText('stopping');
      const by = skippedBy(unit);
      return entryText(
        by === undefined ? 'down, and nothing will start it' : reasonText({ kind: 'skipped', by }),
      );
    }
    case 'waiting':
      if (heldBy !== undefined && !hasStartJob(unit, snapshot))
        return entryText(`waits for ${unitLabel(heldBy)}`);
      return entryText(isStopping(unit) ? 'stopping' : queueText(jobType(unit, snapshot), awaitedUnit));
    case 'done':
      return entryText(doneText(unit, isBootStart, elapsedMs));
    case 'unknown':
      return entryText(
        isUnreadable(unit) ? reasonText({ kind: 'unit-note', how: 'unreadable' }) : unit.active,
      );
  }
};

const sinceBootMs = (timeMs: number | undefined, begunMs: number | undefined): number | undefined =>
  timeMs === undefined || timeMs <= 0 || begunMs === undefined ? undefined : Math.max(0, timeMs - begunMs);

const JOURNAL_DELAY_MS = 1000;

/**
 * The failed runs before the unit's last one, in ms since `begunMs`. They come from the journal, because systemd keeps
 * only the times of the last run. Empty if one of the earlier runs has succeeded.
 */
const failedAttemptsOf = ({ unit, log }: UnitReading, begunMs: number) => {
  const lines = log.flatMap(({ monotonicMs, invocation, priority }) =>
    monotonicMs && invocation
      ? { atMs: monotonicMs - begunMs, invocation, isFailure: priority <= WARNING }
      : [],
  );
  // The monotonic clock restarts at each boot, so the last backward jump marks the present boot.
  const firstOfBoot = lines.findLastIndex(({ atMs }, index) => atMs < (lines[index - 1]?.atMs ?? Infinity));
  const earlierLines = lines.slice(firstOfBoot).filter(({ invocation }) => invocation !== unit.invocation);
  const attempts = [...Map.groupBy(earlierLines, ({ invocation }) => invocation).values()].map((run) => ({
    beginMs: Math.max(0, run[0]?.atMs ?? 0),
    endMs: run.find(({ isFailure }) => isFailure)?.atMs ?? Infinity,
  }));
  // The kept lines may begin after the failure of their first run.
  const completeAttempts =
    log.length >= LOG_LINES_KEPT && attempts[0]?.endMs === Infinity ? attempts.slice(1) : attempts;
  // The journal stamps a line when it receives it, which may be after the next run has begun.
  const lastRunMs = (unit.inactiveExitMs ?? 0) - begunMs + JOURNAL_DELAY_MS;
  return completeAttempts.every(({ endMs }) => endMs <= lastRunMs) ? completeAttempts : [];
};

/**
 * Whether a step ran once during the boot and has finished. Its unit is then inactive, which must not be taken for a
 * sign of a restart.
 */
const hasFinishedInBoot = ({ unit, definition, log }: UnitReading, begunMs: number | undefined): boolean =>
  isStep(definition) &&
  isInactive(unit) &&
  isStartDone(unit) &&
  new Set(log.flatMap(({ invocation }) => invocation ?? [])).size <= 1 &&
  (sinceBootMs(unit.inactiveExitMs, begunMs) ?? Infinity) < BOOT_MAX_MS;

/** Builds the entry of one service or step. `begunMs` is the start of the boot on the node's clock. */
const readUnit = (bootUnit: BootUnit, reading: UnitReading, begunMs: number | undefined): RawBootEntry => {
  const { unit, definition, snapshot, nowMs } = reading;
  const startingMs = elapsedOnNode(snapshot, unit.inactiveExitMs, nowMs);
  const state = stateOf(reading, startingMs);
  const failedAttempts =
    isStep(definition) && begunMs !== undefined ? failedAttemptsOf(reading, begunMs) : [];
  // The unit's times are those of the boot, unless it was restarted after it had succeeded.
  const isBootStart =
    failedAttempts.length > 0 ||
    hasFinishedInBoot(reading, begunMs) ||
    !(isBootOver(snapshot) && wasDown(unit));
  // For a unit that is down, the start time belongs to an earlier run, if there was one.
  const hasBootStartTime = state !== 'waiting' && state !== 'not-started' && isBootStart;
  const beginMs = hasBootStartTime
    ? (failedAttempts[0]?.beginMs ?? sinceBootMs(unit.inactiveExitMs, begunMs))
    : undefined;
  const upMs = isInactive(unit) ? unit.inactiveEnterMs : unit.activeEnterMs;
  const endMs = state === 'done' && isBootStart ? sinceBootMs(upMs, begunMs) : undefined;
  const tookMs = beginMs === undefined || endMs === undefined ? undefined : Math.max(0, endMs - beginMs);
  // A unit that is active as soon as it is executed does not report how long its start took.
  const reportedTookMs = isActiveAtOnce(definition.type) ? undefined : tookMs;
  const elapsedMs = state === 'starting' || state === 'late' ? startingMs : reportedTookMs;
  return {
    ...entryWithoutData(bootUnit),
    state,
    beginMs,
    endMs,
    elapsedMs,
    ...entryTextOf(reading, state, elapsedMs, isBootStart),
    ...(failedAttempts.length > 0 && { failedAttempts }),
    ...(failedAttempts.length > 0 &&
      endMs !== undefined &&
      entryText(`failed ${plural(failedAttempts.length, 'time')}, done at ${formatTook(endMs)}`)),
    isQueued: hasStartJob(unit, snapshot),
    awaitedUnit: reading.awaitedUnit,
  };
};

const entryWithoutData = ({ unit, name, inChain, definition }: BootUnit): RawBootEntry => ({
  unit,
  name,
  inChain,
  state: 'unknown',
  expectedMs: definition?.startMs,
  ...entryText('no data yet'),
  isActiveAtOnce: isActiveAtOnce(definition?.type),
  isQueued: true,
});

const targetEntry = (
  boot: BootUnit,
  isDone: boolean,
  atMs: number | undefined,
  text: string,
): RawBootEntry => ({
  ...entryWithoutData(boot),
  state: isDone ? 'done' : 'waiting',
  beginMs: isDone ? atMs : undefined,
  endMs: isDone ? atMs : undefined,
  ...entryText(isDone ? '' : text),
});

/** The last entry, `ready`, is done when all others are done and systemd has nothing else to start. */
const readReady = (
  boot: BootUnit,
  rawEntries: readonly RawBootEntry[],
  isBootFinished: boolean,
): RawBootEntry => {
  const areAllDone = rawEntries.every((raw) => raw.state === 'done');
  const ends = rawEntries.flatMap((raw) => raw.endMs ?? raw.beginMs ?? []);
  const endMs = ends.length === 0 ? undefined : Math.max(...ends);
  const text = areAllDone ? 'waits for units that are not watched' : '';
  return targetEntry(boot, areAllDone && isBootFinished, endMs, text);
};

/**
 * Reads one node's snapshot. Timers' jobs, and steps that do not exist on the node, are left out; the state of targets
 * is derived from the units around them. Without a snapshot everything is unknown.
 */
export const readNodeBoot = (cluster: Cluster, node: ClusterNode): RawNodeBoot => {
  const topology = topologyOn(cluster.topology, node);
  const snapshot = cluster.facts.units.get(node.name);
  const bootUnitList = bootUnits(topology, node);
  if (snapshot === undefined)
    return { isBootFinished: false, rawEntries: bootUnitList.map(entryWithoutData), begunMs: undefined };
  const facts = new Map(snapshot.units.map((unit) => [unit.unit, unit]));
  const isBootFinished = isBootOver(snapshot);
  const begunMs = firstStartMs(bootUnitList.flatMap(({ unit }) => facts.get(unit) ?? []));
  const { ready } = topology.firstBoot;
  const jobs = jobsOn(cluster.facts, node.name);
  const heldSteps = cluster.nodes.get(node.name)?.steps.filter(({ state }) => state === 'held') ?? [];
  const rawEntries = bootUnitList.flatMap((bootUnit): RawBootEntry[] => {
    if (bootUnit.unit === ready.unit) return [];
    const { definition } = bootUnit;
    // All units of the boot are ordered after the targets at the start of the chain.
    if (definition === undefined) {
      const isReached = begunMs !== undefined || isBootFinished;
      return [
        targetEntry(bootUnit, isReached, begunMs === undefined ? undefined : 0, 'waits for the network'),
      ];
    }
    const instance = cluster.instances.get(instanceId(definition.name, node.name));
    // A service with several units is represented by the unit that decided its verdict.
    const unit = hasSeveralUnits(definition) ? instance?.unit : facts.get(bootUnit.unit);
    if (unit === undefined) return [entryWithoutData(bootUnit)];
    // A node may have removed or masked the steps that it no longer needs, and no boot waits for a timer's job.
    if (isStep(definition) ? isRemoved(unit) : isTriggeredOneshot(unit)) return [];
    const wasHealthy =
      instance?.healthyRunStartMs !== undefined && instance.healthyRunStartMs === unit.activeEnterMs;
    const hasResponded = wasHealthy || instance?.verdict === 'ok' || instance?.verdict === 'degraded';
    const log = logLinesOn(cluster, node.name, unit.unit);
    const awaitedUnit = runningJobBefore(jobs, unit.unit)?.unit;
    const heldBy = heldSteps.find((step) => step.unit === unit.unit)?.by;
    const reading = {
      unit,
      definition,
      hasResponded,
      snapshot,
      nowMs: cluster.atMs,
      log,
      awaitedUnit,
      heldBy,
    };
    return [readUnit(bootUnit, reading, begunMs)];
  });
  const readyUnit = bootUnitList.find((bootUnit) => bootUnit.unit === ready.unit);
  const readyEntry = readyUnit === undefined ? [] : [readReady(readyUnit, rawEntries, isBootFinished)];
  const chain = rawEntries.filter((raw) => raw.inChain);
  return {
    isBootFinished,
    begunMs,
    rawEntries: [...chain, ...readyEntry, ...rawEntries.filter((raw) => !raw.inChain)],
  };
};
