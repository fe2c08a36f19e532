/**
 * Tracks which nodes are stable. The secondary checks and the collectors of a stable node run less often, while the
 * main check of each instance keeps its interval. Any sign of a change wakes the node, which restores the normal
 * intervals.
 */
import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';

/** How long a node stays awake after the last sign of a change, and in a small cluster after the start. */
const AWAKE_MS = 30_000;

export type NodeStability = ReturnType<typeof createNodeStability>;

/** `onWoken` is called when a stable node wakes, so that the caller can run the polls that were slowed down. */
export const createNodeStability = (clock: Clock, nodeCount: number, onWoken: (node: NodeName) => void) => {
  // A large cluster starts stable, because its logins already keep this process busy.
  const startMs = nodeCount <= SMALL_CLUSTER_NODES ? clock.monotonic() : -Infinity;
  const wokenMs = new Map<NodeName, number>();
  const isStable = (node: NodeName): boolean =>
    clock.monotonic() - (wokenMs.get(node) ?? startMs) >= AWAKE_MS;
  return {
    isStable,
    wake: (node: NodeName): void => {
      const wasStable = isStable(node);
      wokenMs.set(node, clock.monotonic());
      if (wasStable) onWoken(node);
    },
  };
};
