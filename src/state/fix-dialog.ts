/** Lets the operator select a step in the confirmation of a fix, and drop it. */

import { targetName } from '../model/actions/action-name.ts';
import type { FixRequest } from '../model/rollout.ts';
import { withDialog } from './dialog.ts';
import type { ActionDialog, AppState } from './state.ts';

/** Returns the open confirmation if it is that of a fix with several steps. */
export const droppableFixDialog = ({ ui: { dialog } }: AppState): ActionDialog | undefined =>
  dialog?.kind === 'confirm' && dialog.plan.verb === 'fix' && dialog.plan.steps.length > 1
    ? dialog
    : undefined;

/** Selects the first step, or the one after the selected step. */
export const selectNextFixStep = (state: AppState): AppState => {
  const dialog = droppableFixDialog(state);
  if (dialog === undefined) return state;
  const names = dialog.plan.targets.map(targetName);
  const selectedStep = names[(names.indexOf(dialog.selectedStep ?? '') + 1) % names.length];
  return withDialog(state, { ...dialog, selectedStep });
};

/** Returns the request for the fix without its selected step; undefined if none is selected. */
export const fixWithoutSelectedStep = (state: AppState): FixRequest | undefined => {
  const { plan, selectedStep } = droppableFixDialog(state) ?? {};
  const target = plan?.targets.find((one) => targetName(one) === selectedStep);
  return target && { verb: 'fix', dropped: [...(plan?.dropped ?? []), target] };
};
