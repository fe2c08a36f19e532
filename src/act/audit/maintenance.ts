/** Keeps maintenance in the audit, so that every console with that file sees it. Pure. */

import type { Inventory } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { DEFAULT_MAINTENANCE_MS, MAX_MAINTENANCE_MS } from '../../model/maintenance.ts';
import type { Maintenance } from '../../model/maintenance-schema.ts';
import type { AnswerObservation } from '../../model/observation.ts';
import type { Topology } from '../../model/topology.ts';
import { type AuditEntry, isOfCluster, personOf, recordedTarget } from './model.ts';

type Described = { readonly topology: Topology; readonly inventory: Inventory };

/** A stop without an end is no longer under way after this time: its console has died. */
const STOPPING_MS = 300_000;
const STARTS = ['start', 'restart', 'rerun', 'bring-up'];

/** Takes what was started out of the stops before it. */
const endStops = (windows: Map<string, Maintenance>, { target, node, units, starts }: AuditEntry): void => {
  for (const [key, maintenance] of windows) {
    if (maintenance.stoppedMs === undefined || maintenance.target.node !== node) continue;
    const left = [...(maintenance.runs ?? [])].filter(
      ([unit]) => !units.includes(unit) && !starts.includes(unit),
    );
    if (left.length === 0 || key === `stop ${target}`) windows.delete(key);
    else windows.set(key, { ...maintenance, runs: new Map(left) });
  }
};

/** The maintenance that nobody has ended, also if it has run out. A stop counts as maintenance. `entries`: oldest first. */
export const maintenanceIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: Described,
): readonly Maintenance[] => {
  const windows = new Map<string, Maintenance>();
  for (const entry of entries) {
    const { verb, target, targets, user, reason, atMs, before, cause, end } = entry;
    // Each step of a rollout has its own entry.
    if (!isOfCluster(entry, inventory) || targets !== undefined) continue;
    // Maintenance silences faults, so it needs proof that it is about this very machine. An entry without ids has none.
    const node = nodeByName(inventory, entry.node);
    if (node !== undefined && node.id !== entry.nodeId) continue;
    if (end !== undefined && end.outcome !== 'succeeded') continue;
    if (end !== undefined && STARTS.includes(verb)) endStops(windows, entry);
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

/** The maintenance that has not run out, as facts of its nodes. `known`: nodes that had some, and may have none now. */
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
