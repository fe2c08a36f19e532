/** Runs the entry chosen in the palette: goes to its row, or sends the same command that a key sends. */

import { refOf } from '../model/resource-ref.ts';
import { serviceByName } from '../model/topology/graph.ts';
import type { ServiceName } from '../model/topology.ts';
import type { Choice } from './events.ts';
import type { Command } from './keys/bindings.ts';
import { runCommand } from './keys/run-command.ts';
import { selectId } from './move.ts';
import { type Change, type Outcome, outcomeOf, push, withTop, withUi } from './outcome.ts';
import { rowIds } from './rows.ts';
import { parentOf } from './selection.ts';
import { back, show, unsorted } from './stack.ts';
import { type AppState, frameOf, type ResourceId, topFrame, type ViewId } from './state.ts';
import { withFold } from './unfolded.ts';

/** Puts the cursor on the row; undefined if the view has no such row. */
const onRow = (state: AppState, id: ResourceId): AppState | undefined =>
  rowIds(state, topFrame(state.ui)).includes(id) ? selectId(state, id) : undefined;

/** Opens the view at the row, and clears the filters and the order if they hide it. */
const showAtRow = (state: AppState, view: ViewId, id: ResourceId): AppState | undefined => {
  const opened = show(state, view);
  return onRow(opened, id) ?? onRow(withUi(unsorted(opened), { filter: { text: '', editing: false } }), id);
};

/** Unfolds what hides the row of an instance or a service. */
const revealed = (state: AppState, id: ResourceId, service: ServiceName): AppState => {
  const above = [`level:${serviceByName(state.topology, service)?.level}`, parentOf(id) ?? []].flat();
  return withUi(state, { unfolded: above.reduce((now, one) => withFold(now, one, true), state.ui.unfolded) });
};

const showRowOf = (state: AppState, id: ResourceId): AppState | undefined => {
  const ref = refOf(id);
  switch (ref?.kind) {
    case 'node': {
      // The anchor brings the node out of a folded group. It selects the node itself, not one of its services.
      const anchored = withTop(show(state, 'nodes'), { anchor: { id, index: 0 }, column: undefined });
      return showAtRow(anchored, 'nodes', id);
    }
    case 'step':
      return showAtRow(withUi(state, { bootNode: ref.node }), 'first-boot', id);
    case 'instance':
    case 'service':
      return showAtRow(revealed(state, id, ref.service), 'tree', id);
    default:
      return undefined;
  }
};

/** Moves the cursor to the row. Opens the detail page instead if there is no row, as for an unlisted boot step. */
export const goTo = (state: AppState, id: ResourceId): AppState =>
  showRowOf(state, id) ?? withDetailOf(state, id);

/** The state with the detail page of `id` on top: commands then apply to `id`. */
export const withDetailOf = (state: AppState, id: ResourceId): AppState => push(state, frameOf('detail', id));

/** Runs the command as if `id` were selected. The detail page that this takes is removed from the stack afterwards. */
const runOn = (state: AppState, command: Command, id: ResourceId): Outcome => {
  // Only one log is read at a time: a second one replaces the first.
  const from = topFrame(state.ui).view === 'logs' ? back(state) : state;
  const outcome = outcomeOf(runCommand(withDetailOf(from, id), command));
  const [first, ...rest] = outcome.state.ui.stack;
  const depth = from.ui.stack.length;
  const stack = [first, ...rest.filter((_, index) => index + 1 !== depth)] as const;
  const isBack = stack.length === depth;
  return {
    ...outcome,
    state: withUi(outcome.state, { stack, ...(isBack ? { pageLines: from.ui.pageLines } : {}) }),
  };
};

export const runChoice = (state: AppState, choice: Choice): Change => {
  const closed = withUi(state, { palette: undefined });
  switch (choice.kind) {
    case 'travel':
      return { state: closed, effects: [{ kind: 'travel', to: { ofDayMs: choice.ofDayMs } }] };
    case 'go':
      return goTo(closed, choice.to);
    case 'command':
      return choice.on === undefined
        ? runCommand(closed, choice.command)
        : runOn(closed, choice.command, choice.on);
  }
};
