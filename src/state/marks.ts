/** Handles marks: instances that the next action applies to, instead of the selected row. */

import type { ActionTarget } from '../model/action.ts';
import { type InstanceId, instanceId } from '../model/inventory.ts';
import { refOf } from '../model/resource-ref.ts';
import { isSystemOrJob, serviceByName } from '../model/topology/graph.ts';
import { withUi } from './outcome.ts';
import { selectedSubject } from './rows.ts';
import { type AppState, topFrame } from './state.ts';

/** The instances that the selected row covers, in the topology's order. */
const belowSelected = (state: AppState): readonly InstanceId[] => {
  const ref = refOf(selectedSubject(state));
  return placed(state)
    .filter(([name, node]) => {
      if (ref?.kind === 'service') return name === ref.service;
      if (ref?.kind === 'node')
        return node === ref.node && !isSystemOrJob(serviceByName(state.topology, name));
      return ref?.kind === 'instance' && name === ref.service && node === ref.node;
    })
    .map(([name, node]) => instanceId(name, node));
};

const placed = ({ topology, inventory }: AppState): readonly (readonly [string, string])[] =>
  topology.services.flatMap(({ name }) =>
    inventory.nodes
      .filter(({ services }) => services.includes(name))
      .map((node) => [name, node.name] as const),
  );

export const canMark = (state: AppState): boolean => belowSelected(state).length > 0;

/** Marks all instances that the row covers. If all of them are marked already, removes their marks. */
export const toggleMarks = (state: AppState): AppState => {
  const below = belowSelected(state);
  const marks = new Set(state.ui.marks);
  const hasAll = below.every((id) => marks.has(id));
  for (const id of below) {
    if (hasAll) marks.delete(id);
    else marks.add(id);
  }
  return withUi(state, { marks });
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
    : placed(state)
        .filter(([service, node]) => state.ui.marks.has(instanceId(service, node)))
        .map(([service, node]) => ({ kind: 'instance', service, node }));
