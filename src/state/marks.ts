/** Handles marks: instances that the next action applies to, instead of the selected row. */

import type { ActionTarget } from '../model/action.ts';
import { instanceSubject } from '../model/cause.ts';
import type { InstanceState } from '../model/cluster.ts';
import { type InstanceId, instanceId } from '../model/inventory.ts';
import { refOf } from '../model/resource-ref.ts';
import { isSystemOrJob, serviceByName } from '../model/topology/graph.ts';
import { withUi } from './outcome.ts';
import { selectedSubject } from './rows.ts';
import { type AppState, topFrame } from './state.ts';

const idOf = ({ service, node }: Pick<InstanceState, 'service' | 'node'>) => instanceId(service, node);

/** The instances that the selected row covers, in the topology's order. */
const belowSelected = (state: AppState): readonly InstanceId[] => {
  const ref = refOf(selectedSubject(state));
  return placedInstances(state)
    .filter(({ service: name, node }) => {
      if (ref?.kind === 'service') return name === ref.service;
      if (ref?.kind === 'node')
        return node === ref.node && !isSystemOrJob(serviceByName(state.topology, name));
      return ref?.kind === 'instance' && name === ref.service && node === ref.node;
    })
    .map(idOf);
};

/** Each service on each of its nodes, in the topology's order. */
export const placedInstances = ({ topology, inventory }: Pick<AppState, 'topology' | 'inventory'>) =>
  topology.services.flatMap(({ name: service }) =>
    inventory.nodes
      .filter(({ services }) => services.includes(service))
      .map(({ name: node }) => instanceSubject({ service, node })),
  );

export const canMark = (state: AppState): boolean => belowSelected(state).length > 0;

/** Marks all instances that the row covers. If all of them are marked already, removes their marks. */
export const toggleMarks = (state: AppState): AppState => {
  const below = new Set(belowSelected(state));
  const { marks } = state.ui;
  return withUi(state, { marks: below.isSubsetOf(marks) ? marks.difference(below) : marks.union(below) });
};

export const dropMarks = (state: AppState): AppState => withUi(state, { marks: new Set() });

/** Marks are set, shown and used in these views only; elsewhere an action applies to the selected row. */
const isMarking = (state: AppState): boolean => {
  const { view } = topFrame(state.ui);
  return view === 'tree' || view === 'nodes';
};

/** The marked instances in the topology's order; empty in views that ignore marks. */
export const markedTargets = (state: AppState): readonly ActionTarget[] =>
  !isMarking(state) || state.ui.marks.size === 0
    ? []
    : placedInstances(state).filter((target) => state.ui.marks.has(idOf(target)));
