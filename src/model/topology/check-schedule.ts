/**
 * Computes the schedule of a health check: its own settings where it has them, else the common ones. `fall` is the
 * number of failures in a row after which a check counts as failing. A stable node is polled less often.
 */
import type { CheckFacts, CheckSchedule, ClusterFacts } from '../cluster.ts';
import type { CheckId, CheckTarget } from '../inventory.ts';
import type { CheckSpec, Service, ServiceName, Topology } from '../topology.ts';

/** The interval of secondary polls on a stable node, ms. With the confirming polls, a fault shows within 30 s. */
export const STABLE_INTERVAL_MS = 14_000;
/** The same for a poll whose first answer proves a fault, such as a full disk. */
export const RARE_INTERVAL_MS = 22_000;
/** A cluster of at most this many nodes is polled at the full rate as a whole, after the start and at a new fault. */
export const SMALL_CLUSTER_NODES = 10;

export const scheduleOf = (spec: CheckSpec, common: CheckSchedule): CheckSchedule => ({
  fall: spec.fall ?? common.fall,
  intervalMs: spec.intervalMs ?? common.intervalMs,
  timeoutMs: spec.timeoutMs ?? common.timeoutMs,
});

/** True when the check has passed, or has failed as many times in a row as its schedule requires. */
export const hasEnoughResults = (
  { target, passesInRow, failuresInRow }: CheckFacts,
  common: CheckSchedule,
): boolean => passesInRow > 0 || failuresInRow >= scheduleOf(target.spec, common).fall;

/** The interval of a service's most frequent check, ms; the common interval if it has none. */
export const fastestCheckIntervalMs = (
  { checks }: Pick<Service, 'checks'>,
  { intervalMs }: CheckSchedule,
): number =>
  checks.length === 0 ? intervalMs : Math.min(...checks.map((spec) => spec.intervalMs ?? intervalMs));

/** The shortest poll interval in the cluster, ms. `ssh` is true if systemd snapshots are taken as well. */
export const fastestPollIntervalMs = (
  { services }: Topology,
  common: CheckSchedule,
  ssh: boolean,
): number => {
  const intervals = services.flatMap((service) =>
    service.checks.length > 0 ? fastestCheckIntervalMs(service, common) : [],
  );
  return Math.min(...intervals, ssh || intervals.length === 0 ? common.intervalMs : Infinity);
};

/** The longest poll interval of any of these checks, ms. */
export const slowestCheckIntervalMs = (
  checks: readonly { readonly id: CheckId }[],
  facts: ClusterFacts,
  { intervalMs }: CheckSchedule,
): number =>
  checks.reduce(
    (maxMs, { id }) => Math.max(maxMs, facts.checks.get(id)?.target.spec.intervalMs ?? intervalMs),
    checks.length === 0 ? intervalMs : 0,
  );

/** The shortest timeout of any of these checks, ms: if all timed out, none answered within this time. */
export const shortestTimeoutMs = (
  checks: readonly { readonly id: CheckId }[],
  facts: ClusterFacts,
  { timeoutMs }: CheckSchedule,
): number =>
  checks.length === 0
    ? timeoutMs
    : Math.min(...checks.map(({ id }) => facts.checks.get(id)?.target.spec.timeoutMs ?? timeoutMs));

/** A recovered service must stay healthy for at least this many polls. */
const MIN_STABLE_POLLS = 2;

/**
 * How long these services must stay healthy to count as stable, ms: as long as it takes to detect a failure, and at
 * least two polls. Checks with a longer interval than the common one count with the common one, because a caller that
 * waits for them requests extra polls.
 */
export const stabilityPeriodMs = (
  topology: Topology,
  common: CheckSchedule,
  services: readonly ServiceName[],
): number => {
  const checks = topology.services.flatMap((service) =>
    services.includes(service.name) ? service.checks : [],
  );
  const schedules = checks.length === 0 ? [common] : checks.map((spec) => scheduleOf(spec, common));
  return Math.max(
    ...schedules.map(
      ({ fall, intervalMs }) => Math.max(MIN_STABLE_POLLS, fall) * Math.min(intervalMs, common.intervalMs),
    ),
  );
};

/** Whether the check is known to need the node's ssh connection. */
export const needsLogin = ({ spec, via }: CheckTarget): boolean => spec.kind === 'command' || via === 'ssh';

/** The latency limit of a check that sets none: half of the default timeout. */
export const DEFAULT_SLOW_MS = 750;
