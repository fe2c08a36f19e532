/** Converts between row ids and the targets of actions. */

import type { ActionTarget } from '../model/action.ts';
import { targetName } from '../model/actions/action-name.ts';
import type { NodeName } from '../model/inventory.ts';
import { parseResourceRef, type ResourceRef } from '../model/resource-ref.ts';
import { serviceByName, stepByName } from '../model/topology/graph.ts';
import { serviceAt } from '../model/topology/shared-unit-names.ts';
import { placedTargets } from '../model/topology/targets.ts';
import type { UnitName } from '../model/topology.ts';
import { type AppState, type ResourceId, topFrame } from './state.ts';

export const subjectOf = (target: ActionTarget): ResourceId => `${target.kind}:${targetName(target)}`;

export const nodeRowId = (node: NodeName): ResourceId => subjectOf({ kind: 'node', node });

/** The instance, step or node that a row id names; undefined for rows that cover several. */
export const targetOf = (id: ResourceId | undefined): ActionTarget | undefined => {
  const ref = parseResourceRef(id);
  return ref?.kind === 'instance' || ref?.kind === 'step' || ref?.kind === 'node' ? ref : undefined;
};

/** Returns the targets that a row covers: the one that it names, or its service on all nodes. */
export const targetsBelow = (
  { topology, inventory }: Pick<AppState, 'topology' | 'inventory'>,
  ref: ResourceRef | undefined,
): readonly ActionTarget[] => {
  if (ref !== undefined && 'node' in ref) return [ref];
  const service = ref?.kind === 'service' ? serviceByName(topology, ref.service) : undefined;
  return placedTargets(inventory, service ? [service] : []);
};

/** The row id of a unit in a node's boot; undefined for systemd targets, which have no row. */
export const unitSubject = (
  state: Pick<AppState, 'topology' | 'inventory'>,
  unit: UnitName,
  node: NodeName,
): ResourceId | undefined => {
  const step = stepByName(state.topology, unit);
  if (step !== undefined) return subjectOf({ kind: 'step', step: step.name, node });
  const service = serviceAt(state, node, unit);
  return service && subjectOf({ kind: 'instance', service: service.name, node });
};

/** The nodes that the open page is about; empty if no page of a node, a service or an instance is open. */
export const nodesOfOpenPage = (state: AppState): readonly NodeName[] => {
  const { view, subject } = topFrame(state.ui);
  const targets =
    view === 'detail' && state.mode.source !== 'past' ? targetsBelow(state, parseResourceRef(subject)) : [];
  return targets.flatMap(({ kind, node }) => (kind === 'step' ? [] : node));
};
