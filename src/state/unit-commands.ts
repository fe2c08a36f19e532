import { UNIT_SORTS } from '../model/unit-list.ts';
import type { Command } from './events.ts';
import type { Binding } from './keys/binding.ts';
import { withFolded } from './move.ts';
import { type Outcome, replaceTop, withoutEffects, withUi } from './outcome.ts';
import { showRemotePage } from './remote-page.ts';
import { selectedUnit } from './rows.ts';
import { type AppState, frameOf } from './state.ts';
import { type UnitRow, watchedAs } from './units.ts';

/** These need no service: looking at a unit must change no verdict. */
export const LOOKING: readonly Command[] = ['open', 'logs', 'unit-file', 'differences'];

/** The keys of a service work on its page, too. Those that also work in a view without rows are about the cluster. */
const needsService = ({ command, scopes }: Binding): boolean =>
  command === 'open' || (scopes.includes('units') && scopes.includes('detail') && !scopes.includes('impact'));

/** The selected row, if its unit must be watched before this key can act. */
export const unitToWatch = (state: AppState, binding: Binding): UnitRow | undefined => {
  const row = needsService(binding) ? selectedUnit(state) : undefined;
  return row !== undefined && watchedAs(state, row).includes(undefined) ? row : undefined;
};

/** Undefined if the command does the same as in other views. */
export const runUnitsCommand = (
  state: AppState,
  command: Command,
  bindings: readonly Binding[],
): Outcome | undefined => {
  if (command === 'sort') {
    const unitSort = UNIT_SORTS[UNIT_SORTS.indexOf(state.ui.unitSort) + 1] ?? 'state';
    return withoutEffects(withUi(state, { unitSort, stack: replaceTop(state.ui, frameOf('units')) }));
  }
  const row = selectedUnit(state);
  if (row === undefined) return undefined;
  if (command === 'fold' || command === 'unfold')
    return withoutEffects(withFolded(state, row.parent ?? row.id, command === 'unfold'));
  if (!bindings.some((one) => one.command === command && unitToWatch(state, one))) return undefined;
  if (command === 'logs') return undefined;
  if (LOOKING.includes(command))
    return showRemotePage(state, { kind: 'unit', service: row.listed.unit, node: row.node });
  return { state, effects: [{ kind: 'watch-unit', unit: row.listed.unit, nodes: row.nodes, command }] };
};
