/** Estimates how long an action takes from its confirmation to its result, which includes its verification. Pure. */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { instanceTraffic } from '../../diagnose/signals/requests.ts';
import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import { stabilityPeriodMs } from '../../model/topology/check-schedule.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { isUp } from '../../model/unit-state.ts';
import { longestExclusion } from './balancers.ts';
import { touchedUnits } from './conflicts.ts';

/** The readings before the command, and the first poll after it. */
const CHECKS_MS = 2000;

type EstimateInput = Pick<
  Plan,
  'verb' | 'target' | 'units' | 'propagatesTo' | 'starts' | 'expectedMs' | 'isJob' | 'drains'
>;

/** Returns how long the slowest of the running units needed for its last start, ms. */
const lastStartMs = (cluster: Cluster, { target, units }: EstimateInput): number =>
  Math.max(
    0,
    ...units.map((name) => {
      const unit = unitOn(cluster, target.node, name);
      return isUp(unit) && unit?.activeEnterMs && unit.inactiveExitMs
        ? Math.round(unit.activeEnterMs - unit.inactiveExitMs)
        : 0;
    }),
  );

/** Returns the duration in ms; 0 if it is not known, as for a reboot or a custom command. */
export const estimateMs = (cluster: Cluster, plan: EstimateInput): number => {
  const { verb, target, expectedMs } = plan;
  if (verb === 'run') return 0;
  const instances = instancesWithUnits(cluster, target.node, touchedUnits(plan));
  const mustStayHealthy = verbs[verb].needsHealth || verb === 'reload' || verb === 'undrain';
  if (!mustStayHealthy || plan.isJob || instances.length === 0) return expectedMs;
  // Without a health check, nothing is awaited but systemd's own start, of which the last one is known.
  const onlySystemdCounts = instances.every(({ checks, unit }) => checks.length === 0 && isUp(unit));
  const startMs = verbs[verb].needsHealth
    ? Math.max(onlySystemdCounts ? 0 : expectedMs, lastStartMs(cluster, plan))
    : 0;
  const services = instances.map(({ service }) => service);
  // Requests are watched while the unit proves that it stays healthy, unless it is drained at that time.
  const awaitsAccessLogs =
    plan.drains !== undefined &&
    instances.some(({ unit }) => isUp(unit)) &&
    instanceTraffic(cluster).some(({ perSecond }) => perSecond > 0);
  const stableMs = stabilityPeriodMs(cluster.topology, cluster.options, services);
  // nginx's exclusion of a server runs out while the unit proves that it stays healthy.
  const exclusionMs = verbs[verb].needsHealth ? (longestExclusion(cluster, instances)?.ms ?? 0) : 0;
  return CHECKS_MS + startMs + Math.max(stableMs, exclusionMs) + (awaitsAccessLogs ? INTERVAL_MS : 0);
};
