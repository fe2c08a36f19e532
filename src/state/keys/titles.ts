/** Names a key's command as the footer and the palette show it in the current state. */
import { isUnfolded, matrixRows } from '../boot.ts';
import { planOf } from '../dialog.ts';
import { selectedJob } from '../job-page.ts';
import { selectedOperation, stepsLike } from '../operations.ts';
import { selectedGroup, selectedRow, selectedStep } from '../rows.ts';
import type { AppState } from '../state.ts';
import type { Binding } from './binding.ts';

/** The plan in the dialog is refused, so there is nothing to confirm. */
export const isRefused = ({ ui: { dialog } }: AppState): boolean =>
  dialog !== undefined && (planOf(dialog)?.refusals.length ?? 0) > 0;

/** A row of the first-boot view's matrix unfolds; its other rows open a page. */
const toggleTitle = (state: AppState, { title }: Binding): string => {
  const id = selectedRow(state);
  const row = matrixRows(state).find((one) => one.id === id);
  if (row === undefined) return 'open';
  return isUnfolded(state, row) ? 'fold' : title;
};

/** One question is about all steps that are alike. */
const stepTitle = (state: AppState, { title }: Binding): string => {
  const step = selectedStep(state);
  const count = (step && stepsLike(state, step)?.targets.length) ?? 1;
  return count === 1 ? title : count === 2 ? 'do both' : `do all ${count}`;
};

/** A key that toggles something is named after what it would do now. */
export const titleOf = (state: AppState, binding: Binding): string => {
  if (binding.command === 'cancel' && isRefused(state)) return 'close';
  if (binding.command === 'cancel-job' && selectedOperation(state) !== undefined) return 'end';
  if (binding.command === 'cancel-job' && selectedJob(state)?.phase === 'waiting') return 'cancel';
  if (binding.command === 'hold-operation' && selectedOperation(state)?.asked === 'pause') return 'continue';
  if (binding.command === 'now' && state.mode.source === 'past' && state.now === undefined) return 'end';
  if (binding.command === 'pause' && state.held !== undefined) return 'continue';
  if (binding.command === 'logs-follow' && state.logs?.held !== undefined) return 'follow';
  if (binding.command === 'logs-previous' && state.logs?.mode === 'previous') return 'this boot';
  if (binding.command === 'logs-run' && state.logs?.mode === 'run') return 'whole boot';
  if (binding.command === 'logs-only' && state.logs?.onlyFound === true) return 'all lines';
  if (binding.command === 'logs-wrap' && state.logs?.wrap === true) return 'cut';
  if (binding.command === 'only-broken' && state.ui.onlyBroken) return 'show all';
  const group = selectedGroup(state);
  if (group && binding.command === 'open') return group.isFolded ? 'unfold' : 'fold';
  if (group && binding.command === 'column-right') return 'unfold';
  if (group && binding.command === 'column-left') return 'fold';
  if (binding.command === 'take-step') return stepTitle(state, binding);
  if (binding.command === 'toggle') return toggleTitle(state, binding);
  if (binding.command === 'tree-mode' && state.ui.treeMode === 'dependencies') return 'by level';
  if (binding.command === 'by-tag' && state.ui.byTag) return 'one list';
  return binding.title;
};
