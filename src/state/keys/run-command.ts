/** Runs a command of the key table. Whether its key is enabled has been checked before, in resolve.ts. */

import { type StateChange, withEffect } from '../outcome.ts';
import { showRemotePage } from '../remote-page.ts';
import { type AppState, topFrame } from '../state.ts';
import { READING_COMMANDS, unitToWatch } from '../unit-commands.ts';
import { bindingsOf, type Command } from './bindings.ts';

/** Runs the command's row for the view on the screen. A command that does not apply changes nothing. */
export const runCommand = (state: AppState, command: Command): StateChange => {
  const rows = bindingsOf(state).filter((row) => row.command === command);
  const binding = rows.find(({ scopes }) => scopes.includes(topFrame(state.ui).view)) ?? rows[0];
  if (binding === undefined) return state;
  // The units view also lists units that belong to no watched service. An action on one is planned on a preview of
  // the state, in which that unit is watched.
  const unwatchedUnit = unitToWatch(state, binding);
  if (unwatchedUnit === undefined || command === 'logs') return binding.run(state);
  const { listed, node, nodes } = unwatchedUnit;
  return READING_COMMANDS.includes(command)
    ? showRemotePage(state, { kind: 'unit', service: listed.unit, job: listed.job, node })
    : withEffect(state, { kind: 'preview-unit', unit: listed.unit, nodes, command });
};
