/** The console for a screen reader: it only appends lines, on the main screen, and takes the same keys. */

import type { Screen, ScreenOptions } from '../../app/terminal/render.tsx';
import { createTerminalControl, drainStdin, releaseStdin } from '../../app/terminal/terminal-control.ts';
import { createKeyboard } from '../../hooks/keyboard.ts';
import { announce, describeHeadline } from '../../views/screen-reader/announce.ts';
import { describeView } from '../../views/screen-reader/describe-view.tsx';

type ScreenReaderOptions = Pick<ScreenOptions, 'store' | 'stdin' | 'stdout'> & {
  /** False for a dumb terminal, which prints escape codes as text. */
  readonly supportsEscapeCodes: boolean;
};

/** Rows that PgUp and PgDn move by. */
const PAGE_ROWS = 12;

const SOURCE_TEXTS = { live: '', demo: ' Demo.', past: ' A recording of the past.' };

/** Reads out the current state, then each change, until closed. */
export const openScreenReader = ({
  store,
  stdin,
  stdout,
  supportsEscapeCodes,
}: ScreenReaderOptions): Screen => {
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>();
  let isSuspended = false;
  const writeLines = (lines: readonly string[]): void => {
    if (lines.length > 0 && !isSuspended) stdout.write(`${lines.join('\n')}\n`);
  };
  // There is no frame to wait for: a change of the store is written at once.
  const keyboard = createKeyboard({ store, stdin, stdout, supportsEscapeCodes, drawn: async () => {} });
  store.dispatch({ kind: 'resized', bodyRows: PAGE_ROWS });
  const { cluster, mode } = store.getState();
  const modes = `${mode.readOnly ? ' Read-only.' : ''}${SOURCE_TEXTS[mode.source]}`;
  writeLines([
    `plasmatop, ${store.getState().inventory.cluster}.${modes} Changes are read out as they happen.`,
    ...(cluster.dataAgeMs === undefined
      ? describeHeadline(store.getState())
      : describeView(store.getState())),
    'Keys: ? for help, : to find anything by name, enter to open, q to quit.',
  ]);
  const unsubscribe = store.subscribe((after, before) => writeLines(announce(before, after)));
  keyboard.take();
  const terminalControl = createTerminalControl({
    stopReading: () => releaseStdin(stdin),
    takeBack: async () => {
      if (await drainStdin(stdin)) store.dispatch({ kind: 'returned', isSudden: true });
    },
  });
  const removeSignalHandlers = terminalControl.begin(async () => {
    keyboard.release();
    isSuspended = true;
    return {
      resume: async () => {
        isSuspended = false;
        keyboard.take();
        writeLines(describeView(store.getState()));
      },
    };
  });
  const closed = ended.then(() => {
    removeSignalHandlers();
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
