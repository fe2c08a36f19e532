/**
 * Decides how often a health check replaces its kept-alive connection, because only a new connection detects a firewall
 * or a connection limit. A stable node, which has been healthy for a while, needs that less often.
 */
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';

/** Including the polls that confirm it, a fault is detected within 20 s. */
export const RENEW_MS = 10_000;
/** On a stable node of a small cluster, a fault is detected within this time. */
const STABLE_DETECTION_MS = 30_000;
const POLL_MS = 2000;
/** The mean time between two new connections, over all checks. Connections through ssh cost more. */
const SPACING_MS = { direct: 50, ssh: 200 };
/**
 * The same for stable nodes, if there are many checks, because a TLS handshake costs far more than a request. It never
 * stretches the mean period beyond `maxMs`.
 */
const STABLE_SPACING = { fromChecks: 150, ms: 300, maxMs: 100_000 };
/** The fractional parts of this number's multiples are spread evenly over [0, 1), however many there are. */
const GOLDEN_RATIO = 0.618_034;

/** Whether new connections to the node may be made less often. */
export type IsNodeStable = (node: NodeName) => boolean;

/** Gives the lifetime of a check's connection that was opened at `openedAtMs` (monotonic), ms. */
type RenewalPeriodOf = (target: CheckTarget, openedAtMs: number) => number;

/**
 * Returns a function that gives the time from `fromMs` until a node's next turn, which is at most `periodMs`. The turns
 * of the nodes are spread over the period, so a fault on all nodes is detected in a fraction of it at no extra cost.
 */
const createTurns = () => {
  const phases = new Map<NodeName, number>();
  return (node: NodeName, fromMs: number, periodMs: number): number => {
    const phase = phases.get(node) ?? (phases.size * GOLDEN_RATIO) % 1;
    phases.set(node, phase);
    return periodMs - ((fromMs + Math.round(phase * periodMs)) % periodMs);
  };
};

/** Creates the renewal schedule of a prober. With many checks, the periods grow and are staggered. */
export const createRenewalPeriods = (isStable?: IsNodeStable): RenewalPeriodOf => {
  const untilNextTurn = createTurns();
  /** For each check, a factor between 0.5 and 1.5, so that the checks do not all reconnect at once. */
  const staggerFactors = new Map<CheckId, number>();
  return ({ id, node, spec: { fall = 2, intervalMs }, via = 'direct' }, openedAtMs) => {
    if (!staggerFactors.has(id)) staggerFactors.set(id, 0.5 + ((staggerFactors.size * GOLDEN_RATIO) % 1));
    // `fall` is the number of failed polls in a row that confirm a fault, and the period leaves time for them.
    // A check with a long interval of its own would notice too late that a renewal is due.
    const stablePeriodMs =
      intervalMs === undefined && isStable?.(node) ? STABLE_DETECTION_MS - (fall + 0.5) * POLL_MS : 0;
    const isStretched = staggerFactors.size >= STABLE_SPACING.fromChecks && isStable?.(node);
    const stableMeanMs = isStretched
      ? Math.min(STABLE_SPACING.maxMs, staggerFactors.size * STABLE_SPACING.ms)
      : 0;
    const meanMs = Math.max(staggerFactors.size * SPACING_MS[via], stableMeanMs);
    const periodMs = Math.max(RENEW_MS, meanMs * (staggerFactors.get(id) ?? 1));
    if (stablePeriodMs <= periodMs) return periodMs;
    // A failed renewal makes the node unstable, and must still be due then.
    return Math.max(periodMs, untilNextTurn(node, openedAtMs, stablePeriodMs));
  };
};

/** A service with more checks keeps the regular schedule, because a burst of handshakes could cause timeouts. */
const MAX_EARLY_RENEWALS = 20;

/**
 * Makes the checks of a service reconnect early when new connections begin to fail for one of them. The same firewall
 * rule may be on the other nodes, so their older connections prove nothing. All times are monotonic ms.
 */
export const createEarlyRenewals = () => {
  const checksByService = new Map<ServiceName, Set<CheckId>>();
  const latestFaultMs = new Map<ServiceName, number>();
  /** For each check, when it last failed to replace its connection. */
  const failedAtMs = new Map<CheckId, number>();
  return {
    /** Notes that the connection from `openedAtMs` works, but a new one does not. Repeats have no effect. */
    recordFailure: ({ id, service }: CheckTarget, openedAtMs: number, nowMs: number): void => {
      const isRepeat = (failedAtMs.get(id) ?? -Infinity) > openedAtMs;
      if (!isRepeat) latestFaultMs.set(service, nowMs);
      failedAtMs.set(id, nowMs);
    },
    /** Whether the check's connection from `openedAtMs` must be replaced now. */
    isDue: ({ id, service }: CheckTarget, openedAtMs: number): boolean => {
      const checks = checksByService.getOrInsertComputed(service, () => new Set()).add(id);
      return checks.size <= MAX_EARLY_RENEWALS && openedAtMs < (latestFaultMs.get(service) ?? -Infinity);
    },
  };
};
