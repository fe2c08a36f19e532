/** Decides how often a check opens a new connection. Only a new one detects a firewall or a connection limit. */
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';

/** Including the polls that confirm it, a fault is detected within 20 s. */
export const RENEW_MS = 10_000;
/** On a calm node of a small cluster, a fault is detected within this time. */
const CALM_DETECTION_MS = 30_000;
const POLL_MS = 2000;
/** The mean time between two new connections, over all checks. Connections through ssh cost more. */
const SPACING_MS = { direct: 50, ssh: 200 };
/**
 * The same for calm nodes, if there are many checks, because a TLS handshake costs far more than a request. It never
 * stretches the mean period beyond `maxMs`.
 */
const CALM_SPACING = { fromChecks: 150, ms: 300, maxMs: 100_000 };
/** The fractional parts of this number's multiples are spread evenly over [0, 1), however many there are. */
const GOLDEN_RATIO = 0.618_034;

/** Whether new connections to the node may be made less often. */
export type IsCalm = (node: NodeName) => boolean;

/** Returns a function that gives a check's renewal period, ms. With many checks, the periods grow and are staggered. */
export const createPeriods = (isCalm?: IsCalm): ((target: CheckTarget) => number) => {
  const shares = new Map<CheckId, number>();
  return ({ id, node, spec: { fall = 2, intervalMs }, via = 'direct' }) => {
    if (!shares.has(id)) shares.set(id, 0.5 + ((shares.size * GOLDEN_RATIO) % 1));
    // A check with a long interval of its own would notice too late that a renewal is due.
    const calmMs =
      intervalMs === undefined && isCalm?.(node) ? CALM_DETECTION_MS - (fall + 0.5) * POLL_MS : 0;
    const isStretched = shares.size >= CALM_SPACING.fromChecks && isCalm?.(node);
    const calmMeanMs = isStretched ? Math.min(CALM_SPACING.maxMs, shares.size * CALM_SPACING.ms) : 0;
    const meanMs = Math.max(shares.size * SPACING_MS[via], calmMeanMs);
    return Math.max(RENEW_MS, calmMs, meanMs * (shares.get(id) ?? 1));
  };
};
