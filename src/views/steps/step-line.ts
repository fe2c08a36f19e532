/** Writes the line of a next step in the header, and chooses the keys that stand beside it. Pure. */

import { hasUnsafeStart } from '../../act/plan/fix-steps.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { Size } from '../../hooks/screen/layout.ts';
import type { ActionTarget } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { localRunningRollouts } from '../../state/actions.ts';
import { displayedCluster } from '../../state/derived.ts';
import { availability, type Command, keyLabel, liveBindings } from '../../state/keys/bindings.ts';
import { selectNextProblem } from '../../state/next-problem.ts';
import { withUi } from '../../state/outcome.ts';
import { selectedSubject } from '../../state/rows.ts';
import type { AppState } from '../../state/state.ts';
import { targetsBelow } from '../../state/subjects.ts';
import { spanText } from '../confirm/entry.ts';
import { wrapTo } from '../text.ts';

export const stepText = (state: AppState, step: NextStep): string => {
  const { message, why, action, retry, expectedMs } = step;
  // Without its reason, a refused step would read as advice to do it by hand.
  if (step.isRefused) return `${message} (held back: ${why})`;
  if (retry !== undefined) return `${message}: ${why}`;
  if (action && hasUnsafeStart(displayedCluster(state), action)) return `${message} (not known to be safe)`;
  return action && expectedMs ? `${message} (about ${spanText(expectedMs)})` : message;
};

export type StepKey = { readonly command: Command; readonly label: string };

const isUsable = (state: AppState, command: Command): boolean =>
  liveBindings(state).some((binding) => binding.command === command && availability(state, binding) === true);

const isSelected = (state: AppState, target: ActionTarget): boolean =>
  targetsBelow(state, parseResourceRef(selectedSubject(state)))
    .map(targetName)
    .includes(targetName(target));

/** The keys of the log act on the selected row, so from another row the first key is the one that goes there. */
const keyToLog = (state: AppState, target: ActionTarget): StepKey | undefined => {
  if (isSelected(state, target))
    return isUsable(state, 'logs') ? { command: 'logs', label: 'logs' } : undefined;
  const afterJump = isUsable(state, 'next-problem') && selectNextProblem(state);
  return afterJump && isSelected(afterJump, target)
    ? { command: 'next-problem', label: 'goes there' }
    : undefined;
};

/** An open input disables the keys of the view. The line must not change, and be wrapped anew, meanwhile. */
const withoutInput = (state: AppState): AppState => {
  const { dialog, palette, commandLine, filter } = state.ui;
  if ((dialog ?? palette ?? commandLine) === undefined && !filter.editing) return state;
  const closed = { dialog: undefined, palette: undefined, commandLine: undefined };
  return withUi(state, { ...closed, filter: { ...filter, editing: false } });
};

/** The keys that lead to the step's log and that repair. Without either, it is the command that explains all steps. */
export const keysOfStep = (
  shownState: AppState,
  { action, retry, manualTarget }: NextStep,
): readonly StepKey[] => {
  const state = withoutInput(shownState);
  if (action?.verb === 'undrain') return [{ command: 'undrain', label: '' }];
  const canFix = localRunningRollouts(state).length === 0 && isUsable(state, 'fix');
  const fixKey: StepKey | undefined = canFix ? { command: 'fix', label: retry ? 'retry' : 'fix' } : undefined;
  // The text of a retry is long, and has quoted the log already.
  const logKey = manualTarget && !(retry && canFix) ? keyToLog(state, manualTarget) : undefined;
  const keys = [logKey, fixKey].filter((key) => key !== undefined);
  return keys.length > 0 ? keys : [{ command: 'next-steps', label: '' }];
};

/** The keys with their labels as plain text, with the gap before them. */
export const stepKeysText = (state: AppState, keys: readonly StepKey[]): string =>
  `  ${keys.map(({ command, label }) => `${keyLabel(state, command) ?? ''} ${label}`.trim()).join('  ')}`;

/** Wraps the text of a step into at most `rows` lines, of which the last leaves room for `keyColumns`. */
export const stepLines = (text: string, { columns, rows }: Size, keyColumns: number): readonly string[] => {
  const lines = wrapTo(text, columns, rows);
  const upperLines = lines.slice(0, -1);
  return [...upperLines, ...wrapTo(lines.at(-1) ?? '', columns - keyColumns, rows - upperLines.length)];
};
