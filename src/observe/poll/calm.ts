/**
 * Tracks which nodes are stable. The secondary checks and the collectors of a stable node run less often, while the main
 * check of each instance keeps its interval. Any sign of a change wakes the node, which restores the normal intervals.
 */
import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import { SMALL_CLUSTER } from '../../model/topology/check-schedule.ts';

/** How long a node stays awake after the last sign of a change, and in a small cluster after the start. */
const AWAKE_MS = 30_000;

export type Calm = ReturnType<typeof createCalm>;

/** `onWoken` is called when a stable node wakes, so that the caller can run the polls that were slowed down. */
export const createCalm = (clock: Clock, nodeCount: number, onWoken: (node: NodeName) => void) => {
  // A large cluster starts stable, because its logins already keep this process busy.
  const startMs = nodeCount <= SMALL_CLUSTER ? clock.monotonic() : -Infinity;
  const wokenMs = new Map<NodeName, number>();
  const isCalm = (node: NodeName): boolean => clock.monotonic() - (wokenMs.get(node) ?? startMs) >= AWAKE_MS;
  return {
    isCalm,
    wake: (node: NodeName): void => {
      const wasStable = isCalm(node);
      wokenMs.set(node, clock.monotonic());
      if (wasStable) onWoken(node);
    },
  };
};
