/** Names the keys that tests press, and builds the key sequences for the command palette. */

import { press } from '../../src/state/keys/resolve.ts';

/** The bytes of the named keys. Any other text is typed as it is. */
export const KEY_BYTES: Readonly<Record<string, string>> = {
  enter: '\r',
  esc: '\u001b',
  up: '\u001b[A',
  down: '\u001b[B',
  right: '\u001b[C',
  left: '\u001b[D',
  tab: '\t',
  backspace: '\u007f',
  'ctrl-c': '\u0003',
  'ctrl-o': '\u000f',
  'ctrl-t': '\u0014',
  'ctrl-x': '\u0018',
  'ctrl-y': '\u0019',
  'ctrl-z': '\u001a',
  pgup: '\u001b[5~',
  pgdn: '\u001b[6~',
};

/** The keys that run a command of the palette: `press(...palette('next steps'))`. Each must be a read of its own. */
export const paletteKeys = (query: string): readonly string[] => [':', query, '\r'];

/** The same for a store without a terminal. */
export const runPaletteCommand = (store: Parameters<typeof press>[0], query: string): void => {
  press(store, [':', ...query]);
  press(store, ['enter']);
};
