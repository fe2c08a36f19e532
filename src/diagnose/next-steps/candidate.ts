/** The input for finding next steps, and a step that is still being put together. */

import type { ClusterFacts, ClusterState } from '../../model/cluster.ts';
import type { InstanceId, Inventory } from '../../model/inventory.ts';
import { stepByName } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { unitOfInstance } from '../causes/judgement.ts';
import type { NextStep } from './model.ts';

export type NextStepsInput = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly cluster: ClusterState;
  readonly facts: ClusterFacts;
};

export type Candidate = Omit<NextStep, 'regains' | 'clears'> & {
  /** The position of its first unit in the order in which units start. */
  readonly place: number;
  /** Instances that the step should bring back. */
  readonly brings: readonly InstanceId[];
};

/** The unit that the action is about; undefined for a whole node, and for steps that a person does. */
export const unitOf = (
  { topology, cluster }: NextStepsInput,
  { action }: Candidate,
): UnitName | undefined => {
  if (action === undefined || action.target.kind === 'node') return undefined;
  const { target } = action;
  return target.kind === 'step'
    ? stepByName(topology, target.step)?.unit
    : unitOfInstance(topology, cluster, target.service, target.node);
};
