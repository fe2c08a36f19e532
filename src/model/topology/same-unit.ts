/** Distinguishes services that share a unit name, such as two Patroni clusters on different nodes. Pure. */

import type { ClusterHealth, InstanceState } from '../cluster.ts';
import type { ClusterNode, Inventory, NodeName } from '../inventory.ts';
import { instanceAt, nodeByName } from '../lookup.ts';
import type { Service, ServiceName, Topology, UnitName } from '../topology.ts';
import { serviceByUnit } from './graph.ts';
import { hasUnit, unitNames } from './service-units.ts';

/** The first unit, or pattern, that both services have. */
export const unitInBoth = (one: Service, other: Service): UnitName | undefined =>
  unitNames(one).find((unit) => unitNames(other).includes(unit));

type Alike = ReadonlyMap<ServiceName, readonly ServiceName[]>;

const cache = new WeakMap<Topology, { readonly alike: Alike; readonly byNode: Map<string, Topology> }>();

const indexOf = (topology: Topology) => {
  const cached = cache.get(topology);
  if (cached !== undefined) return cached;
  const { services } = topology;
  const alike = new Map(
    services.flatMap((service): [ServiceName, readonly ServiceName[]][] => {
      const others = services.filter((other) => other !== service && unitInBoth(service, other));
      return others.length === 0 ? [] : [[service.name, others.map(({ name }) => name)]];
    }),
  );
  const found = { alike, byNode: new Map() };
  cache.set(topology, found);
  return found;
};

/** For each service that shares a unit with others: the others. */
export const servicesAlike = (topology: Topology): Alike => indexOf(topology).alike;

/**
 * Returns the topology without the services whose unit name belongs to another service on this node. A lookup by unit
 * then finds the service that the node runs.
 */
export const topologyOn = (topology: Topology, node: Pick<ClusterNode, 'services'> | undefined): Topology => {
  const { alike, byNode } = indexOf(topology);
  if (alike.size === 0 || node === undefined) return topology;
  const runs = new Set(node.services);
  const absent = new Set(
    [...alike].flatMap(([name, others]) =>
      !runs.has(name) && others.some((other) => runs.has(other)) ? [name] : [],
    ),
  );
  if (absent.size === 0) return topology;
  const key = [...absent].join(' ');
  const here = byNode.get(key) ?? {
    ...topology,
    services: topology.services.filter(({ name }) => !absent.has(name)),
  };
  byNode.set(key, here);
  return here;
};

type Placed = { readonly topology: Topology; readonly inventory: Inventory };

/** `topologyOn` for the name of a node. */
export const topologyAt = ({ topology, inventory }: Placed, node: NodeName): Topology =>
  servicesAlike(topology).size === 0 ? topology : topologyOn(topology, nodeByName(inventory, node));

/** The service that has this unit on this node. */
export const serviceAt = (placed: Placed, node: NodeName, unit: UnitName): Service | undefined =>
  serviceByUnit(topologyAt(placed, node), unit);

/** The instances on a node that have one of these units, in the topology's order. */
export const instancesWith = (
  cluster: ClusterHealth,
  node: NodeName,
  units: readonly UnitName[],
): readonly InstanceState[] =>
  topologyAt(cluster, node)
    .services.filter((service) => units.some((unit) => hasUnit(service, unit)))
    .flatMap(({ name }) => instanceAt(cluster, { service: name, node }) ?? []);

/** Whether a unit belongs to the same service on both nodes, or to none on either. */
export const isSameService = (placed: Placed, unit: UnitName, one: NodeName, other: NodeName): boolean =>
  one === other || serviceAt(placed, one, unit)?.name === serviceAt(placed, other, unit)?.name;
