/** Computes how long units take to come back, from the documented start times. */

import { ownerOfUnit } from '../topology/graph.ts';
import type { Topology, UnitName } from '../topology.ts';

/**
 * Documented time until the last of `units` is up, ms. Each unit starts once those of `units` that it depends on are
 * up.
 */
export const expectedMs = (topology: Topology, units: readonly UnitName[]): number => {
  const readyMs = new Map<UnitName, number>();
  const readyAt = (name: UnitName): number => {
    const known = readyMs.get(name);
    if (known !== undefined) return known;
    // Set before the dependencies are visited, so that a cycle ends.
    readyMs.set(name, 0);
    const unit = ownerOfUnit(topology, name);
    const waitsFor = [...(unit?.requires ?? []), ...(unit?.after ?? [])].filter((other) =>
      units.includes(other),
    );
    const ready = Math.max(0, ...waitsFor.map(readyAt)) + (unit?.startMs ?? 0);
    readyMs.set(name, ready);
    return ready;
  };
  return Math.max(0, ...units.map(readyAt));
};
