/** Reads the state of every unit in one node's boot from systemd, with times since that boot began. */

import type { Cluster } from '../../model/cluster.ts';
import { type ClusterNode, instanceId } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { formatElapsed, formatTook, plural } from '../../model/text/durations.ts';
import { isStep, stepByName } from '../../model/topology/graph.ts';
import { topologyOn } from '../../model/topology/same-unit.ts';
import { hasSeveralUnits, hasUnit } from '../../model/topology/service-units.ts';
import {
  isActiveAtOnce,
  type Service,
  type Step,
  type Topology,
  type UnitName,
} from '../../model/topology.ts';
import {
  elapsedOnNode,
  isBootOver,
  isFailing,
  isInactive,
  isOnCall,
  isRecurring,
  isRemoved,
  isStartDone,
  isStopping,
  isUnreadable,
  phaseOf,
  skippedBy,
} from '../../model/unit.ts';
import { failureOf } from '../health/unit-verdict.ts';
import { reasonText } from '../reasons/text.ts';
import { failedText } from '../reasons/units.ts';
import type { BootEntry, BootState } from './model.ts';

/** A unit of the boot, as the topology documents it for one node. */
type BootUnit = {
  readonly unit: UnitName;
  readonly name: string;
  readonly inChain: boolean;
  /** Absent for the targets at both ends of the chain. */
  readonly of?: Service | Step;
};

/** A boot entry before its dependencies are evaluated. */
export type RawBootEntry = Omit<BootEntry, 'expected' | 'waitsFor'> & {
  /** Units after it do not wait for its port. */
  readonly isActiveAtOnce: boolean;
  /** systemd has a job to start it. Without one, nothing starts it. */
  readonly isQueued: boolean;
};

export type RawNodeBoot = {
  readonly over: boolean;
  readonly rawEntries: readonly RawBootEntry[];
  /** When the first unit of the boot started, on the node's clock. */
  readonly begunMs: number | undefined;
};

/** The units of a node's boot: the documented chain in its order, then the other services. */
const bootUnits = (topology: Topology, node: ClusterNode): BootUnit[] => {
  const { chain, ready } = topology.firstBoot;
  const here = topology.services.filter((service) => node.services.includes(service.name));
  const service = (unit: UnitName): Service | undefined => here.find((other) => hasUnit(other, unit));
  const chained = chain.flatMap((unit): BootUnit[] => {
    if (unit === ready.unit) return [];
    const step = stepByName(topology, unit);
    if (step !== undefined) {
      const runsHere = step.service === undefined || node.services.includes(step.service);
      return runsHere ? [{ unit, name: step.name, inChain: true, of: step }] : [];
    }
    const of = service(unit);
    if (of !== undefined) return [{ unit, name: of.name, inChain: true, of }];
    const isTarget = unit.endsWith('.target');
    return isTarget ? [{ unit, name: unit.replace(/\.target$/u, ''), inChain: true }] : [];
  });
  const beside = here
    .filter((other) => !chain.some((unit) => hasUnit(other, unit)))
    .map((of): BootUnit => ({ unit: of.unit, name: of.name, inChain: false, of }));
  return [...chained, { unit: ready.unit, name: 'ready', inChain: true }, ...beside];
};

/** The unit was down before its current start, so its times are not those of its first start. */
const wasDown = (unit: UnitFacts): boolean => (unit.inactiveEnterMs ?? 0) > 0;

const firstStart = (units: readonly UnitFacts[]): number | undefined => {
  const begun = units.filter((unit) => (unit.inactiveExitMs ?? 0) > 0);
  const first = begun.filter((unit) => !wasDown(unit));
  const times = (first.length > 0 ? first : begun).flatMap((unit) => unit.inactiveExitMs ?? []);
  return times.length === 0 ? undefined : Math.min(...times);
};

/**
 * The type of the job that systemd has queued for a unit, "start" when the type is not known; undefined without a job.
 */
const jobType = (unit: UnitFacts, snapshot: NodeUnits): string | undefined => {
  const id = unit.job ?? 0;
  if (id === 0) return undefined;
  return snapshot.jobs?.find((job) => job.id === id && job.unit === unit.unit)?.type ?? 'start';
};

/** The queued job leaves the unit running. */
const isToStart = (unit: UnitFacts, snapshot: NodeUnits): boolean => {
  const type = jobType(unit, snapshot);
  return type !== undefined && type !== 'stop';
};

type BootContext = {
  readonly snapshot: NodeUnits;
  readonly over: boolean;
  readonly begunMs: number | undefined;
  readonly nowMs: number;
  readonly answers: (of: Service | Step, unit: UnitFacts) => boolean;
};

const downState = (unit: UnitFacts, of: Service | Step, { over, snapshot }: BootContext): BootState => {
  if (isToStart(unit, snapshot)) return 'waiting';
  if (isOnCall(unit) || (isStep(of) && isStartDone(unit))) return 'done';
  return over || skippedBy(unit) !== undefined ? 'left-behind' : 'waiting';
};

/** A daemon that was just executed and does not answer its checks yet. */
const isWarming = (of: Service | Step, upMs: number | undefined, answers: boolean): boolean =>
  isActiveAtOnce(of.type) && !answers && upMs !== undefined && upMs <= (of.startMs ?? 0);

const stateOf = (
  unit: UnitFacts,
  of: Service | Step,
  startingMs: number | undefined,
  context: BootContext,
): BootState => {
  if (loadFault(unit) !== undefined || isFailing(unit)) return 'failed';
  switch (phaseOf(unit)) {
    case 'running':
      return isWarming(of, startingMs, context.answers(of, unit)) ? 'starting' : 'done';
    case 'reloading':
      return 'done';
    case 'starting': {
      const expectedMs = of.startMs;
      const isLate = expectedMs !== undefined && startingMs !== undefined && startingMs > 2 * expectedMs;
      return isLate ? 'late' : 'starting';
    }
    case 'inactive':
    case 'stopping':
      return downState(unit, of, context);
    default:
      return 'unknown';
  }
};

/** "0:07 of 0:15"; without an expected time only the first part. */
const progressText = (elapsedMs: number, expectedMs: number | undefined): string =>
  `${formatElapsed(elapsedMs)}${expectedMs === undefined ? '' : ` of ${formatElapsed(expectedMs)}`}`;

const doneText = (unit: UnitFacts, isOfBoot: boolean, elapsedMs: number | undefined): string => {
  const restarts = unit.restarts ?? 0;
  const took = elapsedMs === undefined ? '' : formatTook(elapsedMs);
  if (skippedBy(unit) !== undefined) return 'not needed: its condition is not met';
  const again = restarts > 0 ? `after ${plural(restarts, 'restart')}` : isOfBoot ? '' : 'started again since';
  return [took, again].filter((part) => part !== '').join(' ');
};

/** A job of another type, such as `restart`, is named: somebody requested it, and not the boot. */
const queueText = (type: string | undefined): string => {
  if (type === undefined) return 'has no job';
  if (type === 'stop') return 'is to stop';
  return type === 'start' ? 'queued by systemd' : `queued to ${type}`;
};

type EntryText = Pick<BootEntry, 'words' | 'detail'>;

const entryText = (words: string, detail = words): EntryText => ({ words, detail });

const entryTextOf = (
  unit: UnitFacts,
  of: Service | Step,
  state: BootState,
  elapsedMs: number | undefined,
  isOfBoot: boolean,
  { snapshot, nowMs }: BootContext,
): EntryText => {
  switch (state) {
    case 'failed': {
      const fault = loadFault(unit);
      if (fault !== undefined) return entryText(fault.words);
      const failure = failureOf(unit, snapshot, nowMs);
      return entryText(failedText(failure), failedText(failure, false));
    }
    case 'starting':
    case 'late': {
      if (elapsedMs === undefined) return entryText(state, '');
      const progress = progressText(elapsedMs, of.startMs);
      return entryText(`${state} ${progress}`, progress);
    }
    case 'left-behind': {
      if (isStopping(unit)) return entryText('stopping');
      const by = skippedBy(unit);
      return entryText(
        by === undefined ? 'down, and nothing will start it' : reasonText({ kind: 'skipped', by }),
      );
    }
    case 'waiting':
      return entryText(isStopping(unit) ? 'stopping' : queueText(jobType(unit, snapshot)));
    case 'done':
      return entryText(doneText(unit, isOfBoot, elapsedMs));
    case 'unknown':
      return entryText(
        isUnreadable(unit) ? reasonText({ kind: 'unit-note', how: 'unreadable' }) : unit.active,
      );
  }
};

const since = (timeMs: number | undefined, begunMs: number | undefined): number | undefined =>
  timeMs === undefined || timeMs <= 0 || begunMs === undefined ? undefined : Math.max(0, timeMs - begunMs);

const readUnit = (
  boot: BootUnit,
  of: Service | Step,
  unit: UnitFacts,
  context: BootContext,
): RawBootEntry => {
  const { snapshot, over, begunMs, nowMs } = context;
  const startingMs = elapsedOnNode(snapshot, unit.inactiveExitMs, nowMs);
  const state = stateOf(unit, of, startingMs, context);
  const isOfBoot = !(over && wasDown(unit));
  // For a unit that is down, the start time belongs to an earlier run, if there was one.
  const isBegun = state !== 'waiting' && state !== 'left-behind' && isOfBoot;
  const beginMs = isBegun ? since(unit.inactiveExitMs, begunMs) : undefined;
  const upMs = isInactive(unit) ? unit.inactiveEnterMs : unit.activeEnterMs;
  const endMs = state === 'done' && isOfBoot ? since(upMs, begunMs) : undefined;
  const tookMs = beginMs === undefined || endMs === undefined ? undefined : Math.max(0, endMs - beginMs);
  const elapsedMs =
    state === 'starting' || state === 'late' ? startingMs : isActiveAtOnce(of.type) ? undefined : tookMs;
  return {
    ...unseen(boot),
    state,
    beginMs,
    endMs,
    elapsedMs,
    ...entryTextOf(unit, of, state, elapsedMs, isOfBoot, context),
    isQueued: isToStart(unit, snapshot),
  };
};

const unseen = ({ unit, name, inChain, of }: BootUnit): RawBootEntry => ({
  unit,
  name,
  inChain,
  state: 'unknown',
  expectedMs: of?.startMs,
  ...entryText('no data yet'),
  isActiveAtOnce: isActiveAtOnce(of?.type),
  isQueued: true,
});

const target = (boot: BootUnit, isDone: boolean, atMs: number | undefined, words: string): RawBootEntry => ({
  ...unseen(boot),
  state: isDone ? 'done' : 'waiting',
  beginMs: isDone ? atMs : undefined,
  endMs: isDone ? atMs : undefined,
  ...entryText(isDone ? '' : words),
});

/** The last entry, `ready`, is done when all others are done and systemd has nothing else to start. */
const readReady = (boot: BootUnit, rawEntries: readonly RawBootEntry[], over: boolean): RawBootEntry => {
  const isAll = rawEntries.every((raw) => raw.state === 'done');
  const ends = rawEntries.flatMap((raw) => raw.endMs ?? raw.beginMs ?? []);
  const endMs = ends.length === 0 ? undefined : Math.max(...ends);
  return target(boot, isAll && over, endMs, isAll ? 'waits for units that are not watched' : '');
};

/**
 * Reads one node's snapshot. Timers' jobs, and steps that do not exist on the node, are left out; the state of targets
 * is derived from the units around them. Without a snapshot everything is unknown.
 */
export const readNode = (cluster: Cluster, node: ClusterNode): RawNodeBoot => {
  const topology = topologyOn(cluster.topology, node);
  const snapshot = cluster.facts.units.get(node.name);
  const boots = bootUnits(topology, node);
  if (snapshot === undefined) return { over: false, rawEntries: boots.map(unseen), begunMs: undefined };
  const facts = new Map(snapshot.units.map((unit) => [unit.unit, unit]));
  const over = isBootOver(snapshot);
  const begunMs = firstStart(boots.flatMap(({ unit }) => facts.get(unit) ?? []));
  const context: BootContext = {
    snapshot,
    over,
    begunMs,
    nowMs: cluster.atMs,
    answers: (of, unit) => {
      const instance = cluster.instances.get(instanceId(of.name, node.name));
      const isProven = instance?.provenMs !== undefined && instance.provenMs === unit.activeEnterMs;
      return isProven || instance?.verdict === 'ok' || instance?.verdict === 'degraded';
    },
  };
  const { ready } = topology.firstBoot;
  const rawEntries = boots.flatMap((boot): RawBootEntry[] => {
    if (boot.unit === ready.unit) return [];
    // All units of the boot are ordered after the targets at the start of the chain.
    if (boot.of === undefined) {
      const isReached = begunMs !== undefined || over;
      return [target(boot, isReached, begunMs === undefined ? undefined : 0, 'waits for the network')];
    }
    // Of several units, the one that tells how the whole is.
    const unit = hasSeveralUnits(boot.of)
      ? cluster.instances.get(instanceId(boot.of.name, node.name))?.unit
      : facts.get(boot.unit);
    if (unit === undefined) return [unseen(boot)];
    // A node may have removed or masked the steps that it no longer needs.
    if (isStep(boot.of) && isRemoved(unit)) return [];
    // A timer's job runs when its time has come, and no boot waits for it.
    if (!isStep(boot.of) && isRecurring(unit)) return [];
    return [readUnit(boot, boot.of, unit, context)];
  });
  const last = boots.find((boot) => boot.unit === ready.unit);
  const end = last === undefined ? [] : [readReady(last, rawEntries, over)];
  const chain = rawEntries.filter((raw) => raw.inChain);
  return { over, begunMs, rawEntries: [...chain, ...end, ...rawEntries.filter((one) => !one.inChain)] };
};
