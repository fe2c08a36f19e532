/** Indexes which service runs on which node, so that the evaluation can use array indexes instead of names. */
import {
  type CheckId,
  checkId,
  type InstanceId,
  type Inventory,
  instanceId,
  type NodeName,
} from '../inventory.ts';
import type { Service, ServiceName, Topology } from '../topology.ts';
import { checksOn } from './graph.ts';

/** One service on one node, with the ids of its checks. */
export type Placement = {
  readonly id: InstanceId;
  readonly service: Service;
  readonly node: NodeName;
  readonly checks: readonly CheckId[];
  /** The index in `Placements.all`. */
  readonly index: number;
  /** The index of its node in the inventory. */
  readonly nodeIndex: number;
};

export type ServicePlacements = {
  readonly placements: readonly Placement[];
  readonly ids: readonly InstanceId[];
  /** By node index: the index in `placements` of the instance on that node. */
  readonly slots: readonly (number | undefined)[];
};

export type Placements = {
  /** Service by service in the topology's order, node by node in the inventory's. */
  readonly all: readonly Placement[];
  readonly byService: ReadonlyMap<ServiceName, ServicePlacements>;
  /** By node index; within a node in the node's own order of services. */
  readonly byNode: readonly (readonly Placement[])[];
};

const cache = new WeakMap<Inventory, { readonly topology: Topology; readonly placements: Placements }>();

const buildPlacements = (topology: Topology, inventory: Inventory): Placements => {
  const all: Placement[] = [];
  const byService = new Map<ServiceName, ServicePlacements>();
  for (const service of topology.services) {
    const placements: Placement[] = [];
    const slots = inventory.nodes.map(({ name: node, services }, nodeIndex) => {
      if (!services.includes(service.name)) return undefined;
      const id = instanceId(service.name, node);
      const checks = checksOn(service, node).map((spec) => checkId(id, spec.id));
      const slot = placements.length;
      placements.push({ id, service, node, checks, index: all.length + slot, nodeIndex });
      return slot;
    });
    all.push(...placements);
    byService.set(service.name, { placements, ids: placements.map(({ id }) => id), slots });
  }
  const byNodeIndex = Map.groupBy(all, ({ nodeIndex }) => nodeIndex);
  const byNode = inventory.nodes.map(({ services }, nodeIndex) => {
    const order = new Map(services.map((name, index) => [name, index]));
    const nodePlacements = byNodeIndex.get(nodeIndex) ?? [];
    return nodePlacements.toSorted(
      (a, b) => (order.get(a.service.name) ?? 0) - (order.get(b.service.name) ?? 0),
    );
  });
  return { all, byService, byNode };
};

/** Returns the same object for the same topology and inventory. */
export const placementsOf = (topology: Topology, inventory: Inventory): Placements => {
  const cached = cache.get(inventory);
  if (cached?.topology === topology) return cached.placements;
  const placements = buildPlacements(topology, inventory);
  cache.set(inventory, { topology, placements });
  return placements;
};

const NO_PLACEMENTS: ServicePlacements = { placements: [], ids: [], slots: [] };

export const placementsIn = ({ byService }: Placements, name: ServiceName): ServicePlacements =>
  byService.get(name) ?? NO_PLACEMENTS;
