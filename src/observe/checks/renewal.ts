/** Says how often a check makes a new connection. Only that meets what a new client meets: a firewall, or a limit. */
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';

/** With the polls that confirm it, a fault shows within 20 s. */
export const RENEW_MS = 10_000;
/** On a calm node, it shows within this time. */
const CALM_DETECTION_MS = 30_000;
const POLL_MS = 2000;
/** The mean time between two new connections of all checks. One over ssh starts a process. */
const SPACING_MS = { direct: 50, ssh: 200 };
/** The multiples of this number are spread evenly between whole numbers, however many there are. */
const GOLDEN_RATIO = 0.618_034;

/** Whether new connections to the node may be made less often. */
export type IsCalm = (node: NodeName) => boolean;

/** Returns the period of a check, ms. Many checks get longer ones, each its own, so that they do not come at once. */
export const createPeriods = (isCalm?: IsCalm): ((target: CheckTarget) => number) => {
  const shares = new Map<CheckId, number>();
  return ({ id, node, spec: { fall = 2, intervalMs }, via = 'direct' }) => {
    if (!shares.has(id)) shares.set(id, 0.5 + ((shares.size * GOLDEN_RATIO) % 1));
    // A check with a long interval of its own would notice too late that a renewal is due.
    const calmMs =
      intervalMs === undefined && isCalm?.(node) ? CALM_DETECTION_MS - (fall + 0.5) * POLL_MS : 0;
    return Math.max(RENEW_MS, calmMs, shares.size * SPACING_MS[via] * (shares.get(id) ?? 1));
  };
};
