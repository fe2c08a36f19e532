/** The console for a screen reader: it only appends lines, on the main screen, and takes the same keys. */

import type { Screen, ScreenOptions } from '../../app/terminal/render.tsx';
import { createTerminalControl, drainStdin, releaseStdin } from '../../app/terminal/terminal-control.ts';
import { createKeyboard } from '../../hooks/keyboard.ts';
import { announce, sayHeadline } from '../../views/screen-reader/announce.ts';
import { sayView } from '../../views/screen-reader/say-view.tsx';

type ScreenReaderOptions = Pick<ScreenOptions, 'store' | 'stdin' | 'stdout'> & {
  /** False for a dumb terminal, which prints escape codes as text. */
  readonly hasCodes: boolean;
};

/** Rows that PgUp and PgDn move by. */
const PAGE_ROWS = 12;

/** Reads out the current state, then each change, until closed. */
export const openScreenReader = ({ store, stdin, stdout, hasCodes }: ScreenReaderOptions): Screen => {
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>();
  let isAway = false;
  const say = (lines: readonly string[]): void => {
    if (lines.length > 0 && !isAway) stdout.write(`${lines.join('\n')}\n`);
  };
  // There is no frame to wait for: a change of the store is written at once.
  const keyboard = createKeyboard({ store, stdin, stdout, hasCodes, drawn: async () => {} });
  store.dispatch({ kind: 'resized', bodyRows: PAGE_ROWS });
  const { cluster, mode } = store.getState();
  const modes = `${mode.readOnly ? ' Read-only.' : ''}${mode.source === 'demo' ? ' Demo.' : mode.source === 'past' ? ' A recording of the past.' : ''}`;
  say([
    `plasmatop, ${store.getState().inventory.cluster}.${modes} Changes are read out as they happen.`,
    ...(cluster.dataAgeMs === undefined ? sayHeadline(store.getState()) : sayView(store.getState())),
    'Keys: ? for help, : to find anything by name, enter to open, q to quit.',
  ]);
  const unsubscribe = store.subscribe((after, before) => say(announce(before, after)));
  keyboard.take();
  const terminalControl = createTerminalControl({
    stopReading: () => releaseStdin(stdin),
    takeBack: async () => {
      if (await drainStdin(stdin)) store.dispatch({ kind: 'returned', isSudden: true });
    },
  });
  const leave = terminalControl.begin(async () => {
    keyboard.release();
    isAway = true;
    return {
      resume: async () => {
        isAway = false;
        keyboard.take();
        say(sayView(store.getState()));
      },
    };
  });
  const closed = ended.then(() => {
    leave();
    unsubscribe();
    keyboard.release();
  });
  return {
    closed,
    close: () => terminalControl.end(finish),
    runInForeground: terminalControl.runInForeground,
    suspend: terminalControl.suspend,
    // Nothing is drawn, so no theme applies.
    retheme: () => {},
  };
};
