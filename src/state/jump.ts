/** Goes to the row of a service, a node, an instance or a step, in the view that it belongs to. */
import { refOf } from '../model/resource-ref.ts';
import { serviceByName } from '../model/topology/graph.ts';
import type { ServiceName } from '../model/topology.ts';
import { unfoldBoot } from './boot.ts';
import { selectId } from './move.ts';
import { replaceTop, withUi } from './outcome.ts';
import { rowIds } from './rows.ts';
import { parentOf } from './selection.ts';
import { push, show } from './stack.ts';
import { type AppState, frameOf, type ResourceId, topFrame, type ViewId } from './state.ts';
import { targetOf } from './subjects.ts';
import { withFold } from './unfolded.ts';

/** Puts the cursor on the row; undefined if the view has no such row. */
const onRow = (state: AppState, id: ResourceId): AppState | undefined =>
  rowIds(state, topFrame(state.ui)).includes(id) ? selectId(state, id) : undefined;

/** Opens the view at the row, and clears the filters if they hide it. */
const at = (state: AppState, view: ViewId, id: ResourceId): AppState | undefined => {
  const there = show(state, view);
  return (
    onRow(there, id) ?? onRow(withUi(there, { filter: { text: '', editing: false }, onlyBroken: false }), id)
  );
};

/** Unfolds what hides the row of an instance or a service. */
const revealed = (state: AppState, id: ResourceId, service: ServiceName): AppState => {
  const above = [`level:${serviceByName(state.topology, service)?.level}`, parentOf(id) ?? []].flat();
  return withUi(state, { unfolded: above.reduce((now, one) => withFold(now, one, true), state.ui.unfolded) });
};

const place = (state: AppState, id: ResourceId): AppState | undefined => {
  const target = targetOf(id);
  switch (target?.kind) {
    case 'node': {
      const there = show(state, 'nodes');
      // The anchor brings the node out of a folded group. It selects the node itself, not one of its services.
      const frame = { ...topFrame(there.ui), anchor: { id, index: 0 }, column: undefined };
      return at(withUi(there, { stack: replaceTop(there.ui, frame) }), 'nodes', id);
    }
    case 'step':
      return at(withUi(state, { unfolded: unfoldBoot(state, target.node) }), 'first-boot', id);
    case 'instance':
      return at(revealed(state, id, target.service), 'tree', id);
    case undefined: {
      const ref = refOf(id);
      return ref?.kind === 'service' ? at(revealed(state, id, ref.service), 'tree', id) : undefined;
    }
    default:
      return target satisfies never;
  }
};

/** Opens the detail page of something without a row of its own, such as a boot step in a small terminal. */
export const goTo = (state: AppState, id: ResourceId): AppState =>
  place(state, id) ?? push(state, frameOf('detail', id));
