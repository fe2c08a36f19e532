/** Distinguishes services that share a unit name, such as two Patroni clusters on different nodes. Pure. */

import type { ClusterHealth, InstanceState } from '../cluster.ts';
import type { ClusterNode, Inventory, NodeName } from '../inventory.ts';
import { instanceAt, nodeByName } from '../lookup.ts';
import type { Service, ServiceName, Topology, UnitName } from '../topology.ts';
import { serviceByUnit } from './graph.ts';
import { hasUnit, unitNames } from './service-units.ts';

/** The first unit, or pattern, that both services have. */
export const sharedUnitOf = (first: Service, second: Service): UnitName | undefined =>
  unitNames(first).find((unit) => unitNames(second).includes(unit));

type ServicesSharingUnit = ReadonlyMap<ServiceName, readonly ServiceName[]>;

const cache = new WeakMap<
  Topology,
  { readonly sharingUnit: ServicesSharingUnit; readonly byNode: Map<string, Topology> }
>();

const indexOf = (topology: Topology) => {
  const cached = cache.get(topology);
  if (cached !== undefined) return cached;
  const { services } = topology;
  const sharingUnit = new Map(
    services.flatMap((service): [ServiceName, readonly ServiceName[]][] => {
      const namesakes = services.filter((other) => other !== service && sharedUnitOf(service, other));
      return namesakes.length === 0 ? [] : [[service.name, namesakes.map(({ name }) => name)]];
    }),
  );
  const index = { sharingUnit, byNode: new Map() };
  cache.set(topology, index);
  return index;
};

/** For each service that shares a unit with others: the others. */
export const servicesSharingUnit = (topology: Topology): ServicesSharingUnit => indexOf(topology).sharingUnit;

/**
 * Returns the topology without the services whose unit name belongs to another service on this node. A lookup by unit
 * then finds the service that the node runs.
 */
export const topologyOn = (topology: Topology, node: Pick<ClusterNode, 'services'> | undefined): Topology => {
  const { sharingUnit, byNode } = indexOf(topology);
  if (sharingUnit.size === 0 || node === undefined) return topology;
  const nodeServices = new Set(node.services);
  const excludedServices = new Set(
    [...sharingUnit].flatMap(([name, namesakes]) =>
      !nodeServices.has(name) && namesakes.some((other) => nodeServices.has(other)) ? [name] : [],
    ),
  );
  if (excludedServices.size === 0) return topology;
  const key = [...excludedServices].join(' ');
  const nodeTopology = byNode.get(key) ?? {
    ...topology,
    services: topology.services.filter(({ name }) => !excludedServices.has(name)),
  };
  byNode.set(key, nodeTopology);
  return nodeTopology;
};

type ClusterLayout = { readonly topology: Topology; readonly inventory: Inventory };

/** `topologyOn` for the name of a node. */
export const topologyAt = ({ topology, inventory }: ClusterLayout, node: NodeName): Topology =>
  servicesSharingUnit(topology).size === 0 ? topology : topologyOn(topology, nodeByName(inventory, node));

/** The service that has this unit on this node. */
export const serviceAt = (layout: ClusterLayout, node: NodeName, unit: UnitName): Service | undefined =>
  serviceByUnit(topologyAt(layout, node), unit);

/** The instances on a node that have one of these units, in the topology's order. */
export const instancesWithUnits = (
  cluster: ClusterHealth,
  node: NodeName,
  units: readonly UnitName[],
): readonly InstanceState[] =>
  topologyAt(cluster, node)
    .services.filter((service) => units.some((unit) => hasUnit(service, unit)))
    .flatMap(({ name }) => instanceAt(cluster, { service: name, node }) ?? []);

/** Whether a unit belongs to the same service on both nodes, or to none on either. */
export const isSameService = (
  layout: ClusterLayout,
  unit: UnitName,
  node: NodeName,
  otherNode: NodeName,
): boolean =>
  node === otherNode || serviceAt(layout, node, unit)?.name === serviceAt(layout, otherNode, unit)?.name;
