/** Keys that answer a question. */
import { reasonGiven } from '../../dialog.ts';
import type { Binding } from '../binding.ts';
import { confirmable, textIsNoYes } from '../conditions.ts';

export const DIALOG_KEYS: readonly Binding[] = [
  {
    chords: ['enter'],
    command: 'give-reason',
    scopes: ['confirm-reason'],
    title: 'continue',
    help: 'Continue to the question, after a reason is typed.',
    risk: true,
    footer: true,
    enabled: reasonGiven,
  },
  {
    chords: ['n', 'esc', 'enter', 'q'],
    command: 'cancel',
    scopes: ['confirm'],
    title: 'no (default)',
    help: 'Close the dialog; nothing runs. Every other key that does not scroll does the same.',
    footer: true,
  },
  {
    chords: ['esc'],
    command: 'cancel',
    scopes: ['confirm-typed', 'confirm-reason'],
    title: 'cancel (default)',
    help: 'Close the dialog; nothing runs.',
    footer: true,
  },
  {
    // No typed text contains this key: if the `/` before "recovery" is lost, its letters must not restart anything.
    chords: ['ctrl-y'],
    command: 'confirm',
    scopes: ['confirm', 'confirm-typed'],
    title: 'yes, run it',
    short: 'yes',
    help: 'Run what the dialog shows. If it asks for a name, type the name first. Wait a moment after the question appears: a key pressed too early does not count.',
    risk: true,
    footer: true,
    enabled: confirmable,
  },
  {
    chords: ['y'],
    command: 'confirm',
    scopes: ['confirm'],
    title: 'no answer',
    help: 'Runs nothing and names the key for yes: a letter could be part of text typed into the wrong window.',
    risk: true,
    enabled: textIsNoYes,
  },
  {
    chords: ['enter'],
    command: 'confirm',
    scopes: ['confirm-typed'],
    title: 'no answer',
    help: 'Runs nothing and says what is missing.',
    risk: true,
    enabled: textIsNoYes,
  },
  {
    chords: ['down', 'pagedown'],
    command: 'dialog-more',
    scopes: ['confirm', 'confirm-typed', 'confirm-reason'],
    title: 'scroll down',
    help: 'Scroll down, if the dialog is longer than the screen.',
  },
  {
    chords: ['up', 'pageup'],
    command: 'dialog-less',
    scopes: ['confirm', 'confirm-typed', 'confirm-reason'],
    title: 'scroll up',
    help: 'Scroll up.',
  },
];
