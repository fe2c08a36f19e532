/** Computes the resource usage of instances and nodes. A figure that is not measured is undefined, never 0. Pure. */

import { failedShareOf, instanceTraffic } from '../diagnose/signals/requests.ts';
import { sampleOf } from '../facts/host-samples.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { InstanceId, NodeName } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { unitsOf } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import type { PathTraffic } from '../model/traffic.ts';
import { elapsedOnNode, freshPoll, isRunning, isUp } from '../model/unit.ts';
import { oncePer, shownCluster } from './derived.ts';
import { type AppState, type Figure, type Figures, shown } from './state.ts';

/** The sortable columns, in the order in which the sort key cycles through them. */
export const UNIT_FIGURES = ['memory', 'cpu', 'uptime', 'restarts'] as const;
export const HOST_FIGURES = ['memory', 'cpu', 'disk'] as const;

/** Aggregates figures. Most are summed; uptime is the minimum, durations the maximum, and errors the overall share. */
export const together = (all: readonly Figures[]): Figures => {
  const fold = (name: keyof Figures, join = (one: number, other: number) => one + other) => {
    const values = all.map((figures) => figures[name]).filter((value) => value !== undefined);
    return values.length === 0 ? undefined : values.reduce((one, other) => join(one, other));
  };
  const traffic = all.flatMap(({ requests, errors = 0 }) =>
    requests === undefined ? [] : { perSecond: requests, failedShare: errors },
  );
  return {
    requests: fold('requests'),
    errors: traffic.length === 0 ? undefined : failedShareOf(traffic),
    memory: fold('memory'),
    cpu: fold('cpu'),
    uptime: fold('uptime', Math.min),
    disk: fold('disk'),
    latency: fold('latency', Math.max),
    p95: fold('p95', Math.max),
    restarts: fold('restarts'),
  };
};

const usageOf = ({ usage }: NodeUnits, unit: UnitName): Figures => {
  const { memory, cpu } = usage?.find((one) => one.unit === unit) ?? {};
  return { memory, cpu };
};

export const instanceFiguresOf = oncePer(shownCluster, (state): ReadonlyMap<InstanceId, Figures> => {
  const { cluster, facts, nowMs } = shown(state);
  const services = new Map(state.topology.services.map((service) => [service.name, service]));
  const figuresOf = ({ node, service: name }: InstanceState): Figures => {
    const snapshot = freshPoll(facts.units.get(node), nowMs);
    const service = services.get(name);
    if (snapshot === undefined || service === undefined || !cluster.nodes.get(node)?.reachable) return {};
    const ofUnits = unitsOf(service, snapshot).map((unit) => ({
      ...(isUp(unit) && usageOf(snapshot, unit.unit)),
      uptime: isRunning(unit) ? elapsedOnNode(snapshot, unit.activeEnterMs, nowMs) : undefined,
      restarts: unit.restarts,
    }));
    return (ofUnits.length === 1 && ofUnits[0]) || together(ofUnits);
  };
  const traffic = new Map(instanceTraffic(cluster).map((one) => [one.instance.id, one]));
  const allFiguresOf = (one: InstanceState) => ({
    ...figuresOf(one),
    requests: traffic.get(one.id)?.perSecond,
    errors: traffic.get(one.id)?.errorShare ?? traffic.get(one.id)?.failedShare,
    p95: traffic.get(one.id)?.p95Ms,
    latency: one.stale ? undefined : one.latencyMs,
  });
  return new Map([...cluster.instances].map(([id, instance]) => [id, allFiguresOf(instance)]));
});

/** Host figures that are older than this are stale. */
export const HOST_FRESH_MS = 60_000;

export const hostFigures = (state: AppState, node: NodeName): Figures => {
  const { facts, nowMs } = shown(state);
  const host = facts.hosts.get(node);
  return host && nowMs - host.now.atMs <= HOST_FRESH_MS ? { ...sampleOf(host.now), cpu: host.cpu } : {};
};

/** Sorts by a figure in descending order, but by uptime in ascending order. Items without the figure come last. */
export const sortedBy = <Item>(
  items: readonly Item[],
  by: Figure,
  figuresOf: (item: Item) => Figures | undefined,
): readonly Item[] =>
  items
    .map((item) => {
      const value = figuresOf(item)?.[by];
      return { item, rank: value === undefined ? Number.MAX_VALUE : by === 'uptime' ? value : -value };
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
  const before = state.trends?.measured;
  if (before?.size === TREE_FIGURES.length) return before;
  const all = [...instanceFiguresOf(state).values()];
  return new Set(
    TREE_FIGURES.filter((name) => before?.has(name) || all.some((one) => one[name] !== undefined)),
  );
};
