/**
 * The units view also lists units that are not watched, which means that they belong to no service of the topology.
 * This module decides which keys need such a unit to be watched first, and how the job of a timer is run.
 */

import { unitLabel } from '../model/actions/action-name.ts';
import type { RolloutRequest } from '../model/rollout.ts';
import { plural } from '../model/text/phrases.ts';
import { customCommandByKey } from './custom-commands.ts';
import type { KeyRow } from './keys/binding.ts';
import { selectedUnit } from './rows.ts';
import type { AppState } from './state.ts';
import { targetOf } from './subjects.ts';
import { siblingsRefusal, type UnitRow, watchedSubjectIds } from './unit-rows.ts';

/** These commands work on an unwatched unit, because looking at a unit must not change any verdict. */
export const READING_COMMANDS: readonly string[] = ['open', 'logs', 'unit-file', 'differences'];

const NODE_COMMANDS: readonly string[] = ['run-command', 'reboot', 'shell'];

const needsOnlyNodes = (state: AppState, command: string): boolean =>
  NODE_COMMANDS.includes(command) || customCommandByKey(state, command)?.services.length === 0;

/** True for keys that act on a service. A key that also works in the impact view acts on the whole cluster. */
const needsService = (state: AppState, { command, scopes }: KeyRow): boolean =>
  command === 'open' ||
  (!needsOnlyNodes(state, command) &&
    scopes.includes('units') &&
    scopes.includes('detail') &&
    !scopes.includes('impact'));

/** If the cursor is on an active timer: its row, with the timer's job as the unit. */
const timerJobRow = (state: AppState): UnitRow | undefined => {
  const row = selectedUnit(state);
  return row?.listed.job === undefined
    ? undefined
    : { ...row, listed: { ...row.listed, unit: row.listed.job } };
};

/** The request that runs the job of the selected timer now, on the nodes of its row; undefined for other rows. */
export const timerJobRequest = (state: AppState): RolloutRequest | undefined => {
  const row = timerJobRow(state);
  if (row === undefined) return undefined;
  const targets = watchedSubjectIds(state, row).flatMap((id) => targetOf(id) ?? []);
  const name = `${unitLabel(row.listed.unit)} on ${plural(targets.length, 'node')}`;
  return { verb: 'rerun', targets, name, batch: 1 };
};

/** True if the job of the selected timer can be run alone, or else why not; undefined for other rows. */
export const mayRunTimerJob = (state: AppState): true | string | undefined => {
  const row = timerJobRow(state);
  return row && (siblingsRefusal(state, row) ?? true);
};

/** The selected row, if its unit must be watched before this key can act. */
export const unitToWatch = (state: AppState, binding: KeyRow): UnitRow | undefined => {
  if (!needsService(state, binding)) return undefined;
  const row = (binding.command === 'act' && timerJobRow(state)) || selectedUnit(state);
  return row !== undefined && watchedSubjectIds(state, row).includes(undefined) ? row : undefined;
};
