/** Relates the services and first-boot steps of a topology to the nodes that run them, and to their units. */

import type { ActionTarget } from '../action.ts';
import type { Inventory, NodeName } from '../inventory.ts';
import type { Service, Step, Topology, UnitName } from '../topology.ts';
import { isStep, runsOn, serviceByName, stepByName, watchedUnits } from './graph.ts';
import { unitNames } from './service-units.ts';

/** Returns the nodes that run a service or step, in the inventory's order. */
export const nodesRunning = (inventory: Inventory, owner: Service | Step): readonly NodeName[] =>
  inventory.nodes.filter((node) => runsOn(owner, node)).map(({ name }) => name);

export const targetOn = (owner: Service | Step, node: NodeName): ActionTarget =>
  isStep(owner) ? { kind: 'step', step: owner.name, node } : { kind: 'instance', service: owner.name, node };

/** Returns a target for each of these services and steps on each node that runs it. */
export const placedTargets = (inventory: Inventory, owners: readonly (Service | Step)[]) =>
  owners.flatMap((owner) => nodesRunning(inventory, owner).map((node) => targetOn(owner, node)));

/** Returns the units of a target, which may be patterns. The units of a node are all that are watched there. */
export const unitsOfTarget = (
  { topology, inventory }: { readonly topology: Topology; readonly inventory: Inventory },
  target: ActionTarget,
): readonly UnitName[] => {
  if (target.kind === 'node')
    return inventory.nodes.flatMap((node) => (node.name === target.node ? watchedUnits(topology, node) : []));
  const owner =
    target.kind === 'step' ? stepByName(topology, target.step) : serviceByName(topology, target.service);
  return owner === undefined ? [] : unitNames(owner);
};
