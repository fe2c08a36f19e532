/**
 * Derives the maintenance windows from the audit log, so that every console that shares the file sees them. During a
 * window, the faults of its target are silenced. A window is begun explicitly, or by a deliberate stop of a service.
 * Pure.
 */

import { STARTING_VERBS } from '../../model/actions/verbs.ts';
import { DEFAULT_MAINTENANCE_MS, MAX_MAINTENANCE_MS } from '../../model/maintenance.ts';
import type { Maintenance } from '../../model/maintenance-schema.ts';
import type { AnswerObservation } from '../../model/observation.ts';
import {
  type AuditEntry,
  type ClusterDescription,
  isAboutMachineOf,
  personOf,
  recordedTarget,
} from './model.ts';

/** A stop without a recorded end counts as maintenance for this long, because its console may have died. */
const STOPPING_MS = 300_000;

/** Removes the units that this entry has started from the windows of earlier stops. */
const endStops = (windows: Map<string, Maintenance>, { target, node, units, starts }: AuditEntry): void => {
  for (const [key, maintenance] of windows) {
    if (maintenance.stoppedMs === undefined || maintenance.target.node !== node) continue;
    const stillStopped = [...(maintenance.runs ?? [])].filter(
      ([unit]) => !units.includes(unit) && !starts.includes(unit),
    );
    if (stillStopped.length === 0 || key === `stop ${target}`) windows.delete(key);
    else windows.set(key, { ...maintenance, runs: new Map(stillStopped) });
  }
};

/** Returns the windows that nobody has ended, including expired ones. `entries` are oldest first. */
export const maintenanceIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: ClusterDescription,
): readonly Maintenance[] => {
  const windows = new Map<string, Maintenance>();
  for (const entry of entries) {
    const { verb, target, user, reason, atMs, before, cause, end } = entry;
    // Maintenance silences faults, so it needs proof that it is about this very machine.
    if (!isAboutMachineOf(entry, inventory)) continue;
    if (end !== undefined && end.outcome !== 'succeeded') continue;
    if (end !== undefined && STARTING_VERBS.includes(verb)) endStops(windows, entry);
    const isStop = verb === 'stop' && before.size > 0;
    if (verb === 'end-maintenance') for (const key of [target, `stop ${target}`]) windows.delete(key);
    if (verb !== 'begin-maintenance' && !isStop) continue;
    // A stop does not shorten the maintenance that it is part of.
    windows.set(isStop ? `stop ${target}` : target, {
      target: recordedTarget(entry, topology),
      by: personOf(user),
      reason: reason ?? (isStop ? 'stopped' : undefined),
      untilMs: Math.min(
        entry.untilMs ?? atMs + (end ? DEFAULT_MAINTENANCE_MS : STOPPING_MS),
        atMs + MAX_MAINTENANCE_MS,
      ),
      ...(before.size > 0 && { runs: before }),
      ...(isStop && { stoppedMs: end?.atMs ?? atMs }),
      ...(cause && { cause }),
    });
  }
  return [...windows.values()];
};

/**
 * Converts the unexpired windows to one observation for each node. The `known` nodes had windows before, and get an
 * observation even if they have none now.
 */
export const maintenanceObservations = (
  windows: readonly Maintenance[],
  nowMs: number,
  known: Iterable<string> = [],
): readonly AnswerObservation<'maintenance'>[] => {
  const byNode = Map.groupBy(
    windows.filter(({ untilMs }) => untilMs > nowMs),
    ({ target }) => target.node,
  );
  return [...new Set([...byNode.keys(), ...known])].map((node) => ({
    kind: 'maintenance',
    node,
    answer: byNode.get(node) ?? [],
  }));
};
