/**
 * Derives the maintenance windows from the audit log, so that every console that shares the file sees them. During a
 * window, the faults of its target are silenced. A window is begun explicitly, or by a deliberate stop of a service.
 * Pure.
 */

import { targetName } from '../../model/actions/action-name.ts';
import { STARTING_VERBS } from '../../model/actions/verbs.ts';
import type { Maintenance } from '../../model/maintenance-schema.ts';
import { DEFAULT_MAINTENANCE_MS, MAX_MAINTENANCE_MS } from '../../model/maintenance-windows.ts';
import type { ResultObservation } from '../../model/observation.ts';
import type { Topology } from '../../model/topology.ts';
import {
  type AuditEntry,
  type ClusterDescription,
  isAboutMachineOf,
  personOf,
  recordedTarget,
} from './records.ts';

/** A stop without a recorded end counts as maintenance for this long, because its console may have died. */
const STOPPING_MS = 300_000;

/**
 * Returns the map key of a stop's window. Explicit maintenance is keyed by the bare target, so a stop during that
 * maintenance does not replace it.
 */
const stopKey = (target: string): string => `stop ${target}`;

/** Removes the units that this entry has started from the windows of earlier stops. */
const endStopWindows = (
  windows: Map<string, Maintenance>,
  { target, node, units, starts }: AuditEntry,
): void => {
  for (const [key, maintenance] of windows) {
    if (maintenance.stoppedMs === undefined || maintenance.target.node !== node) continue;
    const stillStopped = [...(maintenance.runs ?? [])].filter(
      ([unit]) => !units.includes(unit) && !starts.includes(unit),
    );
    if (stillStopped.length === 0 || key === stopKey(target)) windows.delete(key);
    else windows.set(key, { ...maintenance, runs: new Map(stillStopped) });
  }
};

const endWindows = (windows: Map<string, Maintenance>, target: string): void => {
  for (const [key, maintenance] of windows)
    if (targetName(maintenance.target) === target) windows.delete(key);
};

/** Builds the window that the entry begins, which is either a stop or an explicit start of maintenance. */
const windowOf = (entry: AuditEntry, topology: Topology): Maintenance => {
  const { verb, user, reason, atMs, previousRuns: invocations, cause, lineKinds, end } = entry;
  const isStop = verb === 'stop';
  const defaultDurationMs = end ? DEFAULT_MAINTENANCE_MS : STOPPING_MS;
  return {
    target: recordedTarget(entry, topology),
    by: personOf(user),
    reason: reason ?? (isStop ? 'stopped' : undefined),
    untilMs: Math.min(entry.untilMs ?? atMs + defaultDurationMs, atMs + MAX_MAINTENANCE_MS),
    ...(invocations.size > 0 && { runs: invocations }),
    ...(isStop && { stoppedMs: end?.atMs ?? atMs }),
    ...(cause && { cause }),
    ...(lineKinds && { lineKinds: [...lineKinds] }),
  };
};

/** Returns the windows that nobody has ended, including expired ones. `entries` are oldest first. */
export const maintenanceIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: ClusterDescription,
): readonly Maintenance[] => {
  const windows = new Map<string, Maintenance>();
  for (const entry of entries) {
    const { verb, target, previousRuns: invocations, end } = entry;
    // Maintenance silences faults, so it needs proof that it is about this very machine.
    if (!isAboutMachineOf(entry, inventory)) continue;
    if (end !== undefined && end.outcome !== 'succeeded') continue;
    if (end !== undefined && STARTING_VERBS.includes(verb)) endStopWindows(windows, entry);
    if (verb === 'stop' && invocations.size > 0) windows.set(stopKey(target), windowOf(entry, topology));
    // Each kind of log line has a window of its own.
    const key = [target, ...(entry.lineKinds ?? [])].join(' ');
    if (verb === 'begin-maintenance') windows.set(key, windowOf(entry, topology));
    if (verb === 'end-maintenance' && entry.lineKinds) windows.delete(key);
    else if (verb === 'end-maintenance') endWindows(windows, target);
  }
  return [...windows.values()];
};

/** Returns the window of the last stop of each target that `operator` has made, even if it has expired or was ended. */
export const ownStopsIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: ClusterDescription,
  operator: string,
): readonly Maintenance[] => {
  const stops = entries.filter(
    (entry) =>
      entry.verb === 'stop' &&
      (entry.end === undefined || entry.end.exitCode === 0) &&
      personOf(entry.user) === operator &&
      isAboutMachineOf(entry, inventory),
  );
  return [...new Map(stops.map((entry) => [entry.target, windowOf(entry, topology)])).values()];
};

/**
 * Converts the unexpired windows to one observation for each node. The `previousNodes` nodes had windows before, and
 * get an observation even if they have none now.
 */
export const maintenanceObservations = (
  windows: readonly Maintenance[],
  nowMs: number,
  previousNodes: Iterable<string> = [],
): readonly ResultObservation<'maintenance'>[] => {
  const byNode = Map.groupBy(
    windows.filter(({ untilMs }) => untilMs > nowMs),
    ({ target }) => target.node,
  );
  return [...new Set([...byNode.keys(), ...previousNodes])].map((node) => ({
    kind: 'maintenance',
    node,
    response: byNode.get(node) ?? [],
  }));
};
