/**
 * Detects that `plasmatop wait` can give up, because systemd will not start a unit that the goal needs. A unit that
 * systemd will try again never counts, and two snapshots of systemd must show the same failure. Pure.
 */

import { failureOf } from '../../diagnose/health/unit-verdict.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { failedText } from '../../diagnose/reasons/unit-reasons.ts';
import { messageOn } from '../../logs/deciding-line.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { STABLE_INTERVAL_MS } from '../../model/topology/check-schedule.ts';
import { ownerOfUnit, requirementsOf, stepByName, transitiveClosure } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import {
  hasFailed,
  isMasked,
  isMissing,
  isRunning,
  isStartDone,
  isSystemUp,
  mayChange,
  skippedBy,
  unitIn,
} from '../../model/unit-state.ts';
import type { WaitGoal } from './goal.ts';

/**
 * The age up to which a snapshot is used: the poll interval of a stable node, plus some seconds for a slow response.
 * Three configured poll intervals apply instead if they are longer.
 */
const SNAPSHOT_MAX_AGE_MS = STABLE_INTERVAL_MS + 10_000;

/** The newest systemd snapshot of a node; undefined if it is too old, or if the connection is lost. */
export const currentSnapshot = ({ facts, options, atMs }: Cluster, node: NodeName): NodeUnits | undefined => {
  const snapshot = facts.units.get(node);
  if (snapshot === undefined || sshFailureOf(facts.connections.get(node)) !== undefined) return undefined;
  const maxAgeMs = Math.max(SNAPSHOT_MAX_AGE_MS, 3 * options.intervalMs) + (options.lag?.slackMs ?? 0);
  return atMs - snapshot.atMs <= maxAgeMs ? snapshot : undefined;
};

/** The kinds of permanent failure, each with the verbs of systemctl that repair the unit or show more about it. */
export const REMEDY_VERBS = {
  // systemd may refuse a start until the count of failed starts is reset.
  failed: ['reset-failed', 'restart'],
  'not-started': ['start'],
  masked: ['unmask', 'start'],
  'not-found': ['status'],
  broken: ['status'],
  skipped: ['status'],
} as const;

export type FinalFailure = {
  readonly node: NodeName;
  readonly unit: UnitName;
  /** The name of the service or step. */
  readonly name: string;
  /** `not-started`: the unit is stopped after the boot. `skipped`: a condition of the unit is not met. */
  readonly kind: keyof typeof REMEDY_VERBS;
  /** "exit 1, 5 restarts". */
  readonly message: string;
};

/** Classifies a unit that is down and has no pending job or restart. Undefined for all other units. */
export const failureKindOf = (unit: UnitFacts): FinalFailure['kind'] | undefined => {
  if (isRunning(unit) || mayChange(unit)) return undefined;
  if (isMissing(unit)) return 'not-found';
  if (isMasked(unit)) return 'masked';
  if (loadFault(unit)) return 'broken';
  if (skippedBy(unit)) return 'skipped';
  return hasFailed(unit) ? 'failed' : 'not-started';
};

/** Adds a quotation from the unit's log to the description of its state. */
export const withLog = (text: string, log: string | undefined): string =>
  log === undefined ? text : `${text}, log "${log}"`;

const failureText = (unit: UnitFacts, snapshot: NodeUnits, nowMs: number): string => {
  const by = skippedBy(unit);
  const obstacle = loadFault(unit)?.message ?? (by && reasonText({ kind: 'skipped', by }));
  if (obstacle) return obstacle;
  if (!hasFailed(unit)) return 'down, and nothing will start it';
  // `false` leaves out the word "failed", with which the output line already begins.
  return failedText(failureOf(unit, snapshot, nowMs), false) || 'failed';
};

/** The unit and the units of the topology that `predecessors` leads to from it, the most basic ones first. */
const withPredecessors = (
  topology: Topology,
  unit: UnitName,
  predecessors: (unit: UnitName) => readonly UnitName[],
): readonly UnitName[] =>
  transitiveClosure([unit], (name) =>
    predecessors(name).filter((predecessor) => ownerOfUnit(topology, predecessor)),
  ).reverse();

/** True while the node boots or shuts down, or while a unit that this one is ordered after is still changing. */
const isStartInProgress = (topology: Topology, unit: UnitName, snapshot: NodeUnits): boolean => {
  const earlierUnits = withPredecessors(topology, unit, (name) => {
    const { requires = [], after = [] } = ownerOfUnit(topology, name) ?? {};
    return [...requires, ...after];
  }).flatMap((name) => unitIn(snapshot, name) ?? []);
  return !isSystemUp(snapshot) || earlierUnits.some(mayChange);
};

/** A failure that has been seen, but may not be confirmed yet. */
export type Sighting = {
  readonly failure: FinalFailure;
  /** Changes when the unit changes its state, or the node reboots. */
  readonly fingerprint: string;
  /** When the newest data of the node had arrived at the first sighting, including pushed changes. */
  readonly firstSeenMs: number;
  readonly snapshotMs: number;
};

/** The first permanent failure among a unit and the units that it requires. */
const sightingFor = (
  cluster: Cluster,
  goal: WaitGoal,
  node: NodeName,
  neededUnit: UnitName,
): Sighting | undefined => {
  const snapshot = currentSnapshot(cluster, node);
  if (snapshot === undefined) return undefined;
  const topology = topologyAt(cluster, node);
  for (const name of withPredecessors(topology, neededUnit, (dependant) =>
    requirementsOf(topology, dependant),
  )) {
    const unit = unitIn(snapshot, name);
    const kind = unit && failureKindOf(unit);
    if (!kind || (stepByName(topology, name) && isStartDone(unit))) continue;
    // A wait for health goes on while a service is stopped, because an operator may start it again.
    if (kind === 'not-started' && (goal.source === 'health' || isStartInProgress(topology, name, snapshot)))
      continue;
    const log = kind === 'failed' ? messageOn(cluster, node, name) : undefined;
    const message = withLog(failureText(unit, snapshot, cluster.atMs), log);
    return {
      failure: { node, unit: name, name: ownerOfUnit(topology, name)?.name ?? name, kind, message },
      fingerprint: [node, snapshot.bootId, name, kind, unit.stateChangeMs, unit.invocation].join(' '),
      firstSeenMs: Math.max(snapshot.atMs, ...(snapshot.pushedMs?.values() ?? [])),
      snapshotMs: snapshot.atMs,
    };
  }
  return undefined;
};

/**
 * Looks for a permanent failure of the units that the unmet conditions need. `previous` is the result of the last call.
 * The failure is confirmed by a snapshot that was taken at least half a poll interval after its first sighting.
 */
export const findFailure = (
  cluster: Cluster,
  goal: WaitGoal,
  unmet: readonly { readonly node?: NodeName; readonly unit?: UnitName }[],
  previous: Sighting | undefined,
): (Sighting & { readonly isConfirmed: boolean }) | undefined => {
  const sightings = unmet.flatMap(
    ({ node, unit }) => (node && unit && sightingFor(cluster, goal, node, unit)) || [],
  );
  // A unit that was left behind is a symptom if another one has failed.
  const sighting = sightings.find(({ failure }) => failure.kind !== 'not-started') ?? sightings[0];
  if (sighting === undefined) return undefined;
  // Taking the minimum starts the count again if the clock was set back.
  const earlierMs = previous?.fingerprint === sighting.fingerprint ? previous.firstSeenMs : Infinity;
  const firstSeenMs = Math.min(earlierMs, sighting.firstSeenMs);
  const isConfirmed = sighting.snapshotMs - firstSeenMs >= cluster.options.intervalMs / 2;
  return { ...sighting, firstSeenMs, isConfirmed };
};
