/** Computes what instances and nodes use, and sorts by it. What is not counted is undefined, never 0. Pure. */
import { sampleOf } from '../diagnose/facts/host-samples.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { HostHistory } from '../model/host.ts';
import type { InstanceId, NodeName } from '../model/inventory.ts';
import { unitsOf } from '../model/topology/service-units.ts';
import { elapsedOnNode, freshPoll, isRunning, isUp } from '../model/unit.ts';
import { oncePer, shownCluster } from './derived.ts';
import { type AppState, type Figure, shown } from './state.ts';

/** Of instances: bytes, percent of one core, ms, a count. Of nodes: percent of all that they have. */
export type Figures = { readonly [Name in Figure]?: number | undefined };

/** In the order in which the key sorts by them. */
export const UNIT_FIGURES = ['memory', 'cpu', 'uptime', 'restarts'] as const;
export const HOST_FIGURES = ['memory', 'cpu', 'disk'] as const;

/** Sums, and the shortest uptime. */
export const together = (all: readonly Figures[]): Figures => {
  const fold = (name: Figure, join = (one: number, other: number) => one + other): number | undefined => {
    const values = all.map((figures) => figures[name]).filter((value) => value !== undefined);
    return values.length === 0 ? undefined : values.reduce((one, other) => join(one, other));
  };
  return {
    memory: fold('memory'),
    cpu: fold('cpu'),
    uptime: fold('uptime', Math.min),
    restarts: fold('restarts'),
  };
};

export const instanceFiguresOf = oncePer(shownCluster, (state): ReadonlyMap<InstanceId, Figures> => {
  const { cluster, facts, nowMs } = shown(state);
  const services = new Map(state.topology.services.map((service) => [service.name, service]));
  const figuresOf = ({ node, service: name }: InstanceState): Figures => {
    const snapshot = freshPoll(facts.units.get(node), nowMs);
    const service = services.get(name);
    if (snapshot === undefined || service === undefined || !cluster.nodes.get(node)?.reachable) return {};
    return together(
      unitsOf(service, snapshot).map((unit) => ({
        ...(isUp(unit) && snapshot.usage?.find((usage) => usage.unit === unit.unit)),
        uptime: isRunning(unit) ? elapsedOnNode(snapshot, unit.activeEnterMs, nowMs) : undefined,
        restarts: unit.restarts,
      })),
    );
  };
  return new Map([...cluster.instances].map(([id, instance]) => [id, figuresOf(instance)]));
});

/** An older answer says nothing about the present. */
export const HOST_FRESH_MS = 60_000;

export const freshHost = (state: AppState, node: NodeName): HostHistory | undefined => {
  const { facts, nowMs } = shown(state);
  const readings = facts.hosts.get(node);
  return readings !== undefined && nowMs - readings.now.atMs <= HOST_FRESH_MS ? readings : undefined;
};

export const hostFigures = (state: AppState, node: NodeName): Figures => {
  const readings = freshHost(state, node);
  return readings === undefined ? {} : { ...sampleOf(readings.now), cpu: readings.cpu };
};

/** The most first, but the shortest uptime. Items without the figure come last. */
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
