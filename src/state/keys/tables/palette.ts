/** Keys of the palette: characters search for an entry, these keys choose one. */
import type { Binding } from '../binding.ts';

export const PALETTE_KEYS: readonly Binding[] = [
  {
    chords: ['enter'],
    command: 'palette-choose',
    scopes: ['palette'],
    title: 'choose',
    help: 'Run the selected action, as its key would, or go to the selected place. If the action is off, it says why.',
    footer: true,
  },
  {
    chords: ['esc'],
    command: 'palette-close',
    scopes: ['palette'],
    title: 'close',
    help: 'Close the palette without doing anything.',
    footer: true,
  },
  {
    chords: ['down', 'ctrl-n', 'tab'],
    command: 'palette-down',
    scopes: ['palette'],
    title: 'next',
    help: 'Select the next entry.',
    footer: true,
  },
  {
    chords: ['up', 'ctrl-p', 'shift-tab'],
    command: 'palette-up',
    scopes: ['palette'],
    title: 'previous',
    help: 'Select the previous entry.',
    footer: true,
  },
  {
    chords: ['pagedown'],
    command: 'palette-page-down',
    scopes: ['palette'],
    title: 'page down',
    help: 'Move down one page.',
  },
  {
    chords: ['pageup'],
    command: 'palette-page-up',
    scopes: ['palette'],
    title: 'page up',
    help: 'Move up one page.',
  },
];
