/** Dates the starts of services that a person or a tool has asked for. Pure. */

import { oncePerCluster } from '../../model/lookup.ts';
import { elapsedOnNode, hasFailed, isTriggeredOneshot } from '../../model/unit-state.ts';

/** When somebody last started each service, by our clock. */
export const lastStarts = oncePerCluster(({ instances, facts, atMs }) => {
  const starts = new Map<string, number>();
  for (const { service, node, unit } of instances.values()) {
    const snapshot = facts.units.get(node);
    if (!snapshot || !unit?.inactiveExitMs || unit.crashes !== undefined || isTriggeredOneshot(unit))
      continue;
    if (unit.exitsCleanly) continue;
    // The series of crashes ends when systemd gives up, but the last start was still an automatic one.
    if (hasFailed(unit) && unit.restarts) continue;
    const agoMs = elapsedOnNode(snapshot, unit.inactiveExitMs, atMs) ?? Infinity;
    starts.set(service, Math.max(starts.get(service) ?? 0, atMs - agoMs));
  }
  return starts;
});
