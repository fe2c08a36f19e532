/** The keys of confirmations, of the palette and of text inputs. They are the same on every console. */

import { isAdHoc } from '../../../model/actions/custom-command.ts';
import { otherPaceRequest, planAdHoc, typedCommandLine, withCommandLine } from '../../ad-hoc.ts';
import {
  acknowledgeChange,
  canConfirm,
  confirm,
  isRefused,
  mayAcknowledge,
  submitReason,
  takesEarlyYes,
  toggleFullDetail,
  turnDialogPage,
  validateReason,
  WAITS_FOR_CHECKS,
  withDialog,
} from '../../dialog.ts';
import { droppableFixDialog, fixWithoutSelectedStep, selectNextFixStep } from '../../fix-dialog.ts';
import { olderSearch, recallCommand } from '../../input-history.ts';
import { withPlanRequest, withUi } from '../../outcome.ts';
import { otherCanaryRequest, reloadAlternative } from '../../rollouts.ts';
import { editText } from '../../text-input.ts';
import { commandWithTarget, type KeyRow } from '../binding.ts';
import { textKeyRefusal } from '../conditions.ts';

export const DIALOG_KEYS = [
  {
    chords: ['enter'],
    command: 'give-reason',
    scopes: ['confirm-reason'],
    title: 'continue',
    help: 'Continue to the confirmation, after a reason is typed.',
    risk: true,
    footer: true,
    enabled: validateReason,
    titleNow: ({ ui }) => ui.dialog?.kind === 'maintenance' && 'save',
    run: submitReason,
  },
  {
    chords: ['enter'],
    command: 'acknowledge-change',
    scopes: ['confirm-changed'],
    title: 'use the new plan',
    help: 'Acknowledge that the plan has changed. Nothing runs until you confirm it.',
    footer: true,
    enabled: mayAcknowledge,
    run: acknowledgeChange,
  },
  {
    chords: ['esc', 'n', 'enter', 'q'],
    command: 'cancel',
    scopes: ['confirm'],
    title: 'no',
    help: 'Close the dialog; nothing runs. Every key without a meaning here does the same.',
    footer: true,
    titleNow: (state) => isRefused(state) && 'close',
    run: withDialog,
  },
  {
    chords: ['esc'],
    command: 'cancel',
    scopes: ['confirm-typed', 'confirm-reason', 'confirm-changed'],
    title: 'no',
    help: 'Close the dialog; nothing runs.',
    footer: true,
    run: withDialog,
  },
  {
    // No typed text contains this key: if the `/` before "recovery" is lost, its letters must not restart anything.
    chords: ['ctrl-y'],
    command: 'confirm',
    scopes: ['confirm', 'confirm-typed', 'confirm-changed'],
    title: 'yes, run it',
    help: 'Run what the dialog shows. If it asks for a name, type the name first. A key that comes before the confirmation could be read is refused. One that comes while the nodes are being checked counts once they show nothing new.',
    risk: true,
    footer: true,
    titleNow: ({ ui: { dialog } }) =>
      dialog && (dialog.awaitsNodes || takesEarlyYes(dialog)) && WAITS_FOR_CHECKS,
    enabled: ({ ui }) => canConfirm(ui),
    run: confirm,
  },
  {
    chords: ['y'],
    command: 'confirm',
    scopes: ['confirm'],
    title: 'no answer',
    help: 'Runs nothing and names the key for yes: a letter could be part of text typed into the wrong window.',
    risk: true,
    enabled: textKeyRefusal,
    run: (state) => state,
  },
  {
    chords: ['enter'],
    command: 'confirm',
    scopes: ['confirm-typed'],
    title: 'no answer',
    help: 'Runs nothing and says what is missing.',
    risk: true,
    enabled: textKeyRefusal,
    run: (state) => state,
  },
  {
    chords: ['tab'],
    command: 'dialog-full',
    scopes: ['confirm', 'confirm-typed', 'confirm-reason', 'confirm-changed'],
    title: 'details',
    help: 'Show all warnings, the explanations, and every command as you could type it here; or the summary again.',
    footer: ({ ui: { dialog } }) => dialog?.kind === 'confirm',
    titleNow: ({ ui: { dialog } }) => dialog?.kind === 'confirm' && dialog.isInFull && 'summary',
    run: (state) => withDialog(state, toggleFullDetail(state.ui.dialog)),
  },
  {
    // A letter would be part of the name that a dangerous restart asks for.
    chords: ['ctrl-e'],
    command: 'reload-instead',
    scopes: ['confirm', 'confirm-typed'],
    title: 'reload instead',
    help: 'Replace this restart with a reload, if its units support one. Asks first.',
    risk: true,
    footer: true,
    when: (state) => reloadAlternative(state) !== undefined,
    ...commandWithTarget(
      (state) => reloadAlternative(state) ?? 'this action cannot be replaced with a reload',
      (state, request) => withPlanRequest(withDialog(state), request),
    ),
  },
  {
    // A cursor key would be pressed by habit while a name is typed.
    chords: ['ctrl-t'],
    command: 'shorten-canary',
    scopes: ['confirm', 'confirm-typed'],
    title: 'shorter wait',
    help: 'Shorten the time for which the first instance of a rollout must work, from 30 s to 10 s or to none.',
    footer: true,
    when: (state) => otherCanaryRequest(state) !== undefined,
    titleNow: ({ ui: { dialog } }) => dialog?.kind === 'confirm' && dialog.plan.canaryMs === 0 && 'full wait',
    ...commandWithTarget(
      (state) => otherCanaryRequest(state) ?? 'this action has no canary',
      (state, request) => withPlanRequest(withDialog(state), request),
    ),
  },
  {
    chords: ['ctrl-o'],
    isKeyOptional: true,
    command: 'one-at-a-time',
    scopes: ['confirm', 'confirm-typed'],
    title: 'one at a time',
    help: 'Run the typed command as a patch: on one drained node at a time, with the restarts or the reboot that it needs. Or switch back. Asks first.',
    footer: true,
    when: (state) => otherPaceRequest(state) !== undefined,
    titleNow: (state) => isAdHoc(otherPaceRequest(state)?.customCommand) && 'only the command',
    ...commandWithTarget(
      (state) => otherPaceRequest(state) ?? 'this is not a typed command',
      (state, request) => withPlanRequest(withDialog(state), request),
    ),
  },
  {
    chords: ['ctrl-x'],
    command: 'drop-fix-step',
    scopes: ['confirm', 'confirm-typed'],
    title: 'drop it',
    help: 'Remove the selected step from the fix, together with the steps that need it.',
    footer: true,
    when: (state) => fixWithoutSelectedStep(state) !== undefined,
    ...commandWithTarget(
      (state) => fixWithoutSelectedStep(state) ?? 'no step is selected',
      (state, request) => withPlanRequest(withDialog(state), request),
    ),
  },
  {
    chords: ['right'],
    command: 'select-fix-step',
    scopes: ['confirm', 'confirm-typed'],
    title: 'drop a step',
    help: 'Select the next step of a fix, in order to drop it.',
    footer: true,
    when: (state) => droppableFixDialog(state) !== undefined,
    titleNow: (state) => fixWithoutSelectedStep(state) !== undefined && 'next',
    run: selectNextFixStep,
  },
  {
    chords: ['down', 'pagedown'],
    command: 'dialog-more',
    scopes: ['confirm', 'confirm-typed', 'confirm-reason', 'confirm-changed'],
    title: 'scroll down',
    help: 'Scroll down, if the dialog is longer than the screen.',
    run: (state) => turnDialogPage(state, 1),
  },
  {
    chords: ['up', 'pageup'],
    command: 'dialog-less',
    scopes: ['confirm', 'confirm-typed', 'confirm-reason', 'confirm-changed'],
    title: 'scroll up',
    help: 'Scroll up.',
    run: (state) => turnDialogPage(state, -1),
  },
] as const satisfies readonly KeyRow[];

/** Builds a row for the palette. By default `run` does nothing, because `paletteEvent` handles the key instead. */
const paletteKey = <const Name extends string>(
  key: Omit<KeyRow, 'scopes' | 'run'> & Partial<Pick<KeyRow, 'run'>> & { readonly command: Name },
): KeyRow<Name> => ({
  run: (state) => state,
  ...key,
  kind: 'move',
  scopes: ['palette'],
  footer: true,
});

export const PALETTE_KEYS = [
  paletteKey({
    chords: ['enter'],
    command: 'palette-choose',
    title: 'choose',
    help: 'Run the selected action, as its key would, or go to the selected place. If the action is off, it says why.',
  }),
  paletteKey({
    chords: ['esc'],
    command: 'palette-close',
    title: 'close',
    help: 'Close the palette without doing anything.',
    run: (state) => withUi(state, { palette: undefined }),
  }),
  paletteKey({
    chords: ['down', 'ctrl-n'],
    command: 'palette-down',
    title: 'next',
    help: 'Select the next entry.',
  }),
  paletteKey({
    chords: ['up', 'ctrl-p'],
    command: 'palette-up',
    title: 'previous',
    help: 'Select the previous entry. On the first one, recall what was chosen before.',
  }),
] as const satisfies readonly KeyRow[];

export const TYPING_KEYS = [
  {
    chords: ['enter'],
    command: 'command-line-submit',
    scopes: ['command-line'],
    title: 'continue',
    help: 'Continue to the confirmation of the typed command.',
    risk: true,
    footer: true,
    ...commandWithTarget(typedCommandLine, planAdHoc),
  },
  {
    chords: ['esc'],
    command: 'command-line-close',
    scopes: ['command-line'],
    title: 'cancel',
    help: 'Discard the typed command.',
    footer: true,
    run: withCommandLine,
  },
  {
    chords: ['up', 'ctrl-p'],
    command: 'command-line-older',
    scopes: ['command-line'],
    title: 'history',
    help: 'Recall the previous command.',
    footer: ({ ui }) => ui.history.commandLine.length > 0,
    run: (state) => recallCommand(state, 1),
  },
  {
    chords: ['down', 'ctrl-n'],
    command: 'command-line-newer',
    scopes: ['command-line'],
    title: 'newer',
    help: 'Recall the next command.',
    run: (state) => recallCommand(state, -1),
  },
  {
    chords: ['enter'],
    command: 'text-keep',
    scopes: ['filter'],
    title: 'keep',
    help: 'Keep the filter and return to the rows.',
    footer: true,
    run: (state) => withUi(state, { filter: { ...state.ui.filter, editing: false } }),
  },
  {
    chords: ['esc'],
    command: 'text-drop',
    scopes: ['filter'],
    title: 'clear',
    help: 'Clear the filter.',
    footer: true,
    run: (state) => withUi(state, { filter: { text: '', editing: false } }),
  },
  {
    chords: ['up'],
    command: 'text-older',
    scopes: ['filter', 'logs-search'],
    title: 'history',
    help: 'Recall the filter or search that this one replaces, and then older ones.',
    footer: ({ ui }) => ui.history.search.length > 0,
    run: (state) => editText(state, (text) => olderSearch(state, text)),
  },
  {
    chords: ['backspace', 'delete'],
    command: 'text-erase',
    scopes: ['filter', 'palette', 'command-line', 'logs-search', 'confirm-typed', 'confirm-reason'],
    title: 'erase',
    help: 'Erase the last character.',
    run: (state) => editText(state, (text) => [...text].slice(0, -1).join('')),
  },
  {
    chords: ['ctrl-u'],
    command: 'text-clear',
    scopes: ['filter', 'palette', 'command-line', 'logs-search', 'confirm-typed', 'confirm-reason'],
    title: 'erase all',
    help: 'Erase the whole input.',
    run: (state) => editText(state, () => ''),
  },
] as const satisfies readonly KeyRow[];
