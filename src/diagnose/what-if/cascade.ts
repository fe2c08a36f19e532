/**
 * Computes what systemd stops together with a unit on one node: everything that requires it, in reverse start order.
 * Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { instanceAt, unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  ownerOfUnit,
  requiredBy,
  requirementsOf,
  serviceByUnit,
  watchedUnits,
} from '../../model/topology/graph.ts';
import { topologyAt, topologyOn } from '../../model/topology/same-unit.ts';
import { fits, unitsThere } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { hasFailed, hasJob, isActivating, isInactive, isMissing } from '../../model/unit.ts';
import type { Cascade, StopFrom, StoppedUnit } from './model.ts';

/** For each unit, those of `units` that it starts after, including through their Before=. */
const afterWithin = (
  topology: Topology,
  units: readonly UnitName[],
): ReadonlyMap<UnitName, readonly UnitName[]> =>
  new Map(
    units.map((unit) => {
      const reported = ownerOfUnit(topology, unit)?.after ?? [];
      const isBefore = (other: UnitName): boolean => {
        const one = ownerOfUnit(topology, other);
        return one !== undefined && 'before' in one && one.before.includes(unit);
      };
      return [unit, units.filter((other) => other !== unit && (reported.includes(other) || isBefore(other)))];
    }),
  );

/**
 * Sorts the units so that each comes after those that it starts after. A cycle is cut where it closes; otherwise the
 * topology's order holds.
 */
const startOrder = (
  units: readonly UnitName[],
  after: ReadonlyMap<UnitName, readonly UnitName[]>,
): UnitName[] => {
  const ordered = new Set<UnitName>();
  const entered = new Set<UnitName>();
  const visit = (unit: UnitName): void => {
    if (entered.has(unit)) return;
    entered.add(unit);
    for (const earlier of after.get(unit) ?? []) visit(earlier);
    ordered.add(unit);
  };
  for (const unit of units) visit(unit);
  return [...ordered];
};

const fromFacts = (unit: UnitFacts): StopFrom | undefined => {
  if (isMissing(unit)) return undefined;
  if (isInactive(unit) || hasFailed(unit)) return hasJob(unit) ? 'coming' : undefined;
  return isActivating(unit) ? 'coming' : 'runs';
};

/** The unit's state before the stop; undefined when it is already down or does not exist. */
const stopFrom = (cluster: Cluster, node: NodeName, unit: UnitName): StopFrom | undefined => {
  const seen = unitOn(cluster, node, unit);
  const service = serviceByUnit(topologyAt(cluster, node), unit)?.name;
  const instance = service === undefined ? undefined : instanceAt(cluster, { service, node });
  // An instance has unit facts only while the snapshot is fresh; otherwise its checks are newer than the snapshot.
  if (instance?.unit !== undefined) return fromFacts(seen ?? instance.unit);
  const reported = (instance?.checks ?? []).map(({ verdict }) => verdict);
  if (reported.includes('ok') || reported.includes('degraded')) return 'runs';
  if (reported.includes('failing')) return undefined;
  return seen === undefined ? 'unseen' : fromFacts(seen);
};

/** What stopping `targets` does on this node; undefined when there is nothing to stop. */
export const cascadeOn = (
  cluster: Cluster,
  node: ClusterNode,
  targets: readonly UnitName[],
): Cascade | undefined => {
  const topology = topologyOn(cluster.topology, node);
  const snapshot = cluster.facts.units.get(node.name);
  const here = watchedUnits(topology, node, snapshot);
  const isKnown = (unit: UnitName): boolean => here.some((one) => fits(unit, one));
  const required = targets.flatMap((target) => requiredBy(topology, target, isKnown));
  const closure = new Set([...targets, ...unitsThere(required, snapshot)]);
  const froms = new Map(here.map((unit) => [unit, stopFrom(cluster, node.name, unit)] as const));
  const touched = here.filter((unit) => closure.has(unit));
  const stopping = touched.filter((unit) => froms.get(unit) !== undefined);
  // Steps without a snapshot are not worth reporting on their own.
  const isReported = (unit: UnitName): boolean =>
    froms.get(unit) !== 'unseen' || serviceByUnit(topology, unit) !== undefined;
  if (!stopping.some(isReported)) return undefined;

  const order = startOrder(stopping, afterWithin(topology, stopping));
  const toStopped = (unit: UnitName): StoppedUnit => {
    const required = requirementsOf(topology, unit);
    const under = order.findLast((other) => other !== unit && required.includes(other));
    return {
      unit,
      name: unitLabel(unit),
      kind: serviceByUnit(topology, unit) === undefined ? 'step' : 'service',
      from: froms.get(unit) ?? 'unseen',
      under,
    };
  };
  const isTied = (unit: UnitName): boolean => {
    const { wants = [], after = [] } = ownerOfUnit(topology, unit) ?? {};
    return [...wants, ...after].some((other) => stopping.includes(other));
  };
  return {
    node: node.name,
    stops: order.map(toStopped).toReversed(),
    stays: here.filter((unit) => !closure.has(unit) && froms.get(unit) === 'runs' && isTied(unit)),
    leftDown: stopping.filter((unit) => !targets.includes(unit)),
    idle: touched.filter((unit) => froms.get(unit) === undefined),
  };
};
