/** Runs the entry chosen in the palette: goes to its row, or sends the same command that a key sends. */

import { parseResourceRef } from '../model/resource-ref.ts';
import { serviceByName } from '../model/topology/graph.ts';
import type { ServiceName } from '../model/topology.ts';
import type { PaletteChoice } from './events.ts';
import type { Command } from './keys/bindings.ts';
import { runCommand } from './keys/run-command.ts';
import { selectId } from './move.ts';
import { type Outcome, outcomeOf, pushView, type StateChange, withTopView, withUi } from './outcome.ts';
import { rowIds, selectedRow } from './rows.ts';
import { parentOf } from './selection.ts';
import { type AppState, frameOf, type ResourceId, topFrame, type ViewId } from './state.ts';
import { withFold } from './tree-folding.ts';
import { resetSort, showView, stepBack } from './view-stack.ts';

/** Puts the cursor on the row; undefined if the view has no such row. */
const selectIfListed = (state: AppState, id: ResourceId): AppState | undefined =>
  rowIds(state, topFrame(state.ui)).includes(id) ? selectId(state, id) : undefined;

/** Opens the view at the row, and clears the filters and the order if they hide it. */
const showAtRow = (state: AppState, view: ViewId, id: ResourceId): AppState | undefined => {
  const openedState = showView(state, view);
  return (
    selectIfListed(openedState, id) ??
    selectIfListed(withUi(resetSort(openedState), { filter: { text: '', editing: false } }), id)
  );
};

/** Unfolds what hides the row of an instance or a service. */
const unfoldAncestors = (state: AppState, id: ResourceId, service: ServiceName): AppState => {
  const ancestorIds = [`level:${serviceByName(state.topology, service)?.level}`, parentOf(id) ?? []].flat();
  return withUi(state, {
    unfolded: ancestorIds.reduce(
      (unfolded, ancestorId) => withFold(unfolded, ancestorId, true),
      state.ui.unfolded,
    ),
  });
};

const showRowOf = (state: AppState, id: ResourceId): AppState | undefined => {
  const ref = parseResourceRef(id);
  switch (ref?.kind) {
    case 'node': {
      // The anchor brings the node out of a folded group. It selects the node itself, not one of its services.
      const anchored = withTopView(showView(state, 'nodes'), { anchor: { id, index: 0 }, column: undefined });
      return showAtRow(anchored, 'nodes', id);
    }
    case 'step':
      return showAtRow(withUi(state, { bootNode: ref.node }), 'first-boot', id);
    case 'instance':
    case 'service':
      return showAtRow(unfoldAncestors(state, id, ref.service), 'tree', id);
    default:
      return id.startsWith('job:') ? showAtRow(state, 'tree', id) : undefined;
  }
};

/** Moves the cursor to the row. Opens the detail page instead if there is no row, as for an unlisted boot step. */
export const goTo = (state: AppState, id: ResourceId): AppState =>
  showRowOf(state, id) ?? withDetailOf(state, id);

/** Puts the cursor back on its row if the change to `after`, such as a cleared filter, has moved it within the view. */
export const keepSelection = (before: AppState, after: AppState): AppState => {
  const id = selectedRow(before);
  const { view } = topFrame(before.ui);
  if (id === undefined || topFrame(after.ui).view !== view || selectedRow(after) === id) return after;
  return (
    selectIfListed(after, id) ??
    (view === 'tree' || view === 'nodes' ? showRowOf(after, id) : undefined) ??
    after
  );
};

/** The state with the detail page of `id` on top: commands then apply to `id`. */
export const withDetailOf = (state: AppState, id: ResourceId): AppState =>
  pushView(state, frameOf('detail', id));

/** Runs the command as if `id` were selected. The detail page that this takes is removed from the stack afterwards. */
const runCommandOn = (state: AppState, command: Command, id: ResourceId): Outcome => {
  // Only one log is read at a time: a second one replaces the first.
  const baseState = topFrame(state.ui).view === 'logs' ? stepBack(state) : state;
  const outcome = outcomeOf(runCommand(withDetailOf(baseState, id), command));
  const [home, ...upperViews] = outcome.state.ui.stack;
  // The temporary detail page is at this index of the stack.
  const depth = baseState.ui.stack.length;
  const stack = [home, ...upperViews.filter((_, index) => index + 1 !== depth)] as const;
  const openedNoPage = stack.length === depth;
  return {
    ...outcome,
    state: withUi(outcome.state, { stack, ...(openedNoPage ? { pageLines: baseState.ui.pageLines } : {}) }),
  };
};

export const runChoice = (state: AppState, choice: PaletteChoice): StateChange => {
  const closedState = withUi(state, { palette: undefined });
  switch (choice.kind) {
    case 'travel':
      return { state: closedState, effects: [{ kind: 'travel', to: { ofDayMs: choice.ofDayMs } }] };
    case 'scenario':
      return { state: closedState, effects: [{ kind: 'start-scenario', name: choice.name }] };
    case 'cluster':
      return { state: closedState, effects: [{ kind: 'switch-cluster', name: choice.name }] };
    case 'go':
      return goTo(closedState, choice.to);
    case 'command':
      return choice.on === undefined
        ? runCommand(closedState, choice.command)
        : runCommandOn(closedState, choice.command, choice.on);
  }
};
