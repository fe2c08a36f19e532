/** Keys that edit typed text. */
import type { Binding } from '../binding.ts';

export const TYPING_KEYS: readonly Binding[] = [
  {
    chords: ['enter'],
    command: 'text-keep',
    scopes: ['filter'],
    title: 'keep',
    help: 'Keep the filter and return to the rows.',
    footer: true,
  },
  {
    chords: ['esc'],
    command: 'text-drop',
    scopes: ['filter'],
    title: 'clear',
    help: 'Clear the filter.',
    footer: true,
  },
  {
    chords: ['enter'],
    command: 'text-keep',
    scopes: ['help-search'],
    title: 'keep',
    help: 'Keep the search and return to the help.',
    footer: true,
  },
  {
    chords: ['esc'],
    command: 'text-drop',
    scopes: ['help-search'],
    title: 'clear',
    help: 'Clear the search.',
    footer: true,
  },
  {
    chords: ['backspace', 'delete'],
    command: 'text-erase',
    scopes: ['filter', 'palette', 'logs-search', 'help-search', 'confirm-typed', 'confirm-reason'],
    title: 'erase',
    help: 'Erase the last character.',
  },
  {
    chords: ['ctrl-u'],
    command: 'text-clear',
    scopes: ['filter', 'palette', 'logs-search', 'help-search', 'confirm-typed', 'confirm-reason'],
    title: 'erase all',
    help: 'Erase the whole input.',
  },
];
