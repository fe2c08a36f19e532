/**
 * Counts the episodes of each cause from one evaluation of the cluster to the next. An episode ends when the cause's
 * subjects are healthy again. The detector for recurring faults reads the counts in the next evaluation. A series holds
 * the episodes of one cause, and has `endedMs` between two of them. Pure.
 */

import { nodeTimeAt } from '../../facts/node-clock.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import type { FaultSeries } from '../../model/fault-series.ts';
import { AFTER_BOOT_GRACE_MS, hasSeriesEnded } from '../../model/fault-series.ts';
import type { Finding } from '../../model/finding.ts';
import { causeId } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import { allHardDependencies, dependenciesOf } from '../../model/topology/graph.ts';
import { detectorOf } from '../detectors/list.ts';
import { isSignOf } from '../link/recurrence.ts';
import { lastStarts } from '../signals/starts.ts';

/** A shorter pause does not end an episode, ms. */
const MIN_PAUSE_MS = 5000;
/** A failure this soon after a start belongs to that start, ms. */
const AFTER_START_MS = 15_000;

/**
 * True if a node of the series has booted, or one of its services or their dependencies was started. That either
 * explains the last episode, or may have fixed the fault.
 */
const wasRestartedSince = ({ services, nodes, lastMs }: FaultSeries, cluster: ClusterHealth): boolean => {
  const { topology, facts } = cluster;
  const relatedServices = services.flatMap((name) => [
    name,
    ...allHardDependencies(topology, name),
    ...dependenciesOf(topology, name).map(({ service }) => service),
  ]);
  // The monotonic clock of a container is that of its host, so it does not begin at the boot.
  const isOfBoot = (node: NodeName): boolean =>
    (nodeTimeAt(facts.clocks.get(node) ?? [], lastMs) ?? Infinity) <
    Math.max(AFTER_BOOT_GRACE_MS, facts.units.get(node)?.bootStartedMs ?? 0);
  return (
    nodes.some(isOfBoot) ||
    relatedServices.some((name) => (lastStarts(cluster).get(name) ?? 0) > lastMs - AFTER_START_MS)
  );
};

const isHealthyAgain = ({ services, nodes }: FaultSeries, cluster: ClusterHealth): boolean =>
  services.every((name) =>
    membersOf(cluster, name).every(
      ({ node, verdict }) => verdict === 'ok' || (nodes.length > 0 && !nodes.includes(node)),
    ),
  );

/** Records the cause's present episode in its series, which is the history of one recurring fault. */
const withEpisode = (series: FaultSeries | undefined, cause: Finding, nowMs: number): FaultSeries => {
  const { count = 0, firstMs = nowMs, lastMs = nowMs, endedMs } = series ?? {};
  if (series !== undefined && endedMs === undefined) return series;
  const isNewEpisode = endedMs === undefined || nowMs - endedMs >= MIN_PAUSE_MS;
  const recurrence = isNewEpisode ? { count: count + 1, firstMs, lastMs: nowMs } : { count, firstMs, lastMs };
  return { ...pick(cause, 'kind', 'subjects', 'nodes', 'services', 'why'), ...recurrence };
};

/** Whether the cause counts as an episode. A start is no fault, and systemd counts the failures of units itself. */
const isCounted = (cause: Finding): boolean => {
  const { isStarting, isRecovery, hasUnitsDown, onlyQuotesLog } = detectorOf(cause);
  // A cause that only quotes a log comes and goes as other records are chosen, and one with suspects as they do.
  return (
    !onlyQuotesLog &&
    !isStarting &&
    !hasUnitsDown &&
    cause.verdict !== 'unknown' &&
    !isRecovery &&
    cause.suspects === undefined
  );
};

/** Returns the histories of recurring faults for the next evaluation. */
export const nextSeries = (
  previousSeries: readonly FaultSeries[],
  allCauses: readonly Finding[],
  cluster: ClusterHealth,
): readonly FaultSeries[] => {
  const { atMs } = cluster;
  const causes = allCauses.filter((cause) => !detectorOf(cause).isBetweenEpisodes);
  const seriesById = new Map(
    previousSeries.filter((one) => !hasSeriesEnded(one, atMs)).map((one) => [causeId(one), one]),
  );
  // A series whose cause is gone is kept, unless a restart or a definite fault accounts for it. `isSignOf(a, b)` means
  // that `a` is transient, such as a failing check, and `b` is a definite fault of the same service and node.
  const seriesWithoutCause = [...seriesById].flatMap(([id, series]) => {
    if (causes.some((cause) => causeId(cause) === id) || wasRestartedSince(series, cluster)) return [];
    if (series.endedMs !== undefined) return series;
    if (causes.some((cause) => isSignOf(series, cause))) return [];
    return isHealthyAgain(series, cluster) ? { ...series, endedMs: atMs } : series;
  });
  const ongoingFaults = [...causes, ...seriesWithoutCause.filter(({ endedMs }) => endedMs === undefined)];
  const countedCauses = causes.filter(
    (cause) => isCounted(cause) && !ongoingFaults.some((other) => isSignOf(cause, other)),
  );
  return [
    ...countedCauses.map((cause) => withEpisode(seriesById.get(causeId(cause)), cause, atMs)),
    ...seriesWithoutCause,
  ];
};
