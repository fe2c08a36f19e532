/** Computes the resource usage of instances and nodes. A figure that is not measured is undefined, never 0. Pure. */

import { failedShareOf, instanceTraffic } from '../diagnose/signals/requests.ts';
import { sampleOf } from '../facts/host-samples.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { InstanceId, NodeName } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { unitsOf } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import type { PathTraffic } from '../model/traffic.ts';
import { elapsedOnNode, isRunning, isUp, snapshotIfFresh } from '../model/unit-state.ts';
import { displayedCluster, oncePer } from './derived.ts';
import { type AppState, displayedData, type Figure, type Figures } from './state.ts';

/** The sortable columns, in the order in which the sort key cycles through them. */
export const UNIT_FIGURES = ['memory', 'cpu', 'uptime', 'restarts'] as const;
export const HOST_FIGURES = ['memory', 'cpu', 'disk'] as const;

/** A share of failed requests from which the figure is red. */
export const NOTABLE_ERROR_SHARE = 0.05;

/** From this percentage on, a host's memory, CPU or disk counts as full. */
export const FULL_PERCENT = 90;

/** Aggregates figures. Most are summed; uptime is the minimum, durations the maximum, and errors the overall share. */
export const aggregateFigures = (parts: readonly Figures[]): Figures => {
  const aggregate = (name: keyof Figures, combine = (one: number, other: number) => one + other) => {
    const values = parts.map((figures) => figures[name]).filter((value) => value !== undefined);
    return values.length === 0 ? undefined : values.reduce((one, other) => combine(one, other));
  };
  const traffic = parts.flatMap(({ requests, errors = 0 }) =>
    requests === undefined ? [] : { perSecond: requests, failedShare: errors },
  );
  return {
    requests: aggregate('requests'),
    errors: traffic.length === 0 ? undefined : failedShareOf(traffic),
    memory: aggregate('memory'),
    cpu: aggregate('cpu'),
    uptime: aggregate('uptime', Math.min),
    disk: aggregate('disk'),
    latency: aggregate('latency', Math.max),
    p95: aggregate('p95', Math.max),
    restarts: aggregate('restarts'),
  };
};

const usageOf = ({ usage }: NodeUnits, unit: UnitName): Figures => {
  const { memory, cpu } = usage?.find((one) => one.unit === unit) ?? {};
  return { memory, cpu };
};

/** The figures of every instance: the resource usage of its units, its traffic, and the latency of its checks. */
export const instanceFiguresOf = oncePer(displayedCluster, (state): ReadonlyMap<InstanceId, Figures> => {
  const { cluster, facts, nowMs } = displayedData(state);
  const services = new Map(state.topology.services.map((service) => [service.name, service]));
  const resourceFiguresOf = ({ node, service: name }: InstanceState): Figures => {
    const snapshot = snapshotIfFresh(facts.units.get(node), nowMs);
    const service = services.get(name);
    if (snapshot === undefined || service === undefined || !cluster.nodes.get(node)?.reachable) return {};
    const unitFigures = unitsOf(service, snapshot).map((unit) => ({
      ...(isUp(unit) && usageOf(snapshot, unit.unit)),
      uptime: isRunning(unit) ? elapsedOnNode(snapshot, unit.activeEnterMs, nowMs) : undefined,
      restarts: unit.restarts,
    }));
    return (unitFigures.length === 1 && unitFigures[0]) || aggregateFigures(unitFigures);
  };
  const traffic = new Map(instanceTraffic(cluster).map((one) => [one.instance.id, one]));
  const allFiguresOf = (instance: InstanceState) => ({
    ...resourceFiguresOf(instance),
    requests: traffic.get(instance.id)?.perSecond,
    errors: traffic.get(instance.id)?.errorShare ?? traffic.get(instance.id)?.failedShare,
    p95: traffic.get(instance.id)?.p95Ms,
    latency: instance.stale ? undefined : instance.latencyMs,
  });
  return new Map([...cluster.instances].map(([id, instance]) => [id, allFiguresOf(instance)]));
});

/** Host figures that are older than this are stale. */
export const HOST_FRESH_MS = 60_000;

export const hostFigures = (state: AppState, node: NodeName): Figures => {
  const { facts, nowMs } = displayedData(state);
  const host = facts.hosts.get(node);
  return host && nowMs - host.now.atMs <= HOST_FRESH_MS ? { ...sampleOf(host.now), cpu: host.cpu } : {};
};

/** Sorts by a figure in descending order, but by uptime in ascending order. Items without the figure come last. */
export const sortByFigure = <Item>(
  items: readonly Item[],
  figure: Figure,
  figuresOf: (item: Item) => Figures | undefined,
): readonly Item[] =>
  items
    .map((item) => {
      const value = figuresOf(item)?.[figure];
      if (value === undefined) return { item, rank: Number.MAX_VALUE };
      return { item, rank: figure === 'uptime' ? value : -value };
    })
    .toSorted((one, other) => one.rank - other.rank)
    .map(({ item }) => item);

export const pathFigures = ({ perSecond, errorShare, p95Ms }: PathTraffic): Figures => ({
  requests: perSecond,
  errors: errorShare,
  p95: p95Ms,
});

const TREE_FIGURES = ['requests', 'errors', 'p95', ...UNIT_FIGURES] as const;

/** The figures that any instance has now, or has had since the console opened. */
export const measuredFigures = (state: AppState): ReadonlySet<keyof Figures> => {
  const previouslyMeasured = state.trends?.measured;
  if (previouslyMeasured?.size === TREE_FIGURES.length) return previouslyMeasured;
  const instanceFigures = [...instanceFiguresOf(state).values()];
  return new Set(
    TREE_FIGURES.filter(
      (name) => previouslyMeasured?.has(name) || instanceFigures.some((one) => one[name] !== undefined),
    ),
  );
};
