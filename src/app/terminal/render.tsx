/** Mounts the app on the terminal, and suspends or unmounts it. */

import { isDeepStrictEqual } from 'node:util';
import { render, useApp, useWindowSize } from 'ink';
import { useLayoutEffect } from 'react';
import { createTheme, type ThemeOptions } from '../../hooks/screen/theme.ts';
import { useKeys } from '../../hooks/use-keys.ts';
import { debugError } from '../../lib/debug-channel.ts';
import type { StateStore } from '../../state/store.ts';
import { App } from '../../views/app.tsx';
import { Providers } from '../../views/providers.tsx';
import { asciiOnly } from '../../views/text.ts';
import { createFrameStream } from './frame-stream.ts';
import { createTerminalControl, drainStdin, releaseStdin, type TerminalControl } from './terminal-control.ts';

export type Screen = Pick<TerminalControl, 'runInForeground' | 'suspend'> & {
  /** Resolves when the screen has left the terminal; rejects with an error that no part of the screen has caught. */
  readonly closed: Promise<void>;
  /** Closes the screen. While another program has the terminal, this waits until the terminal is back. */
  readonly close: () => void;
  /** Draws with other colours or symbols from now on. */
  readonly retheme: (theme: ThemeOptions) => void;
};

export type DrawnScreen = Screen & {
  /** Resolves when the terminal has received the current state. */
  readonly drawn: () => Promise<void>;
};

export type ScreenOptions = {
  readonly store: StateStore;
  readonly theme: ThemeOptions;
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  /** For tests: see `KEYS_DRAWN`. */
  readonly acksKeys?: boolean;
};

type ConsoleProps = {
  readonly control: TerminalControl;
  /** No other program has the terminal. */
  readonly hasTerminal: boolean;
  readonly acksKeys?: boolean;
  readonly onResize: () => void;
};

const Console = ({ control, hasTerminal, acksKeys, onResize }: ConsoleProps) => {
  const { suspendTerminal } = useApp();
  const size = useWindowSize();
  useKeys({ isActive: hasTerminal, acksKeys });
  useLayoutEffect(() => control.begin(suspendTerminal), [control, suspendTerminal]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each resize, also to the same size, gives a new object
  useLayoutEffect(onResize, [size]);
  return hasTerminal && <App />;
};

/**
 * Emits `resize` at every SIGWINCH: a terminal that shrank and grew back before this process noticed has the same size,
 * but has lost lines. Returns the function that removes the listeners.
 */
const resizeOnSignal = (stdout: NodeJS.WriteStream): (() => void) => {
  let hasResized = false;
  const onResize = (): void => {
    hasResized = true;
  };
  const onSignal = (): void => {
    if (!hasResized) stdout.emit('resize');
    hasResized = false;
  };
  stdout.on('resize', onResize);
  process.on('SIGWINCH', onSignal);
  return () => {
    stdout.off('resize', onResize);
    process.off('SIGWINCH', onSignal);
  };
};

/** Draws in the alternate screen until closed. */
export const openScreen = ({
  store,
  theme: initialTheme,
  stdin,
  stdout,
  acksKeys,
}: ScreenOptions): DrawnScreen => {
  let themeOptions = initialTheme;
  let theme = createTheme(themeOptions);
  let hasTerminal = true;
  let isClosed = false;
  // In ASCII mode no other character may reach the terminal, not even the ellipsis with which Ink truncates text.
  const stream = createFrameStream(stdout, (frame) => (theme.ascii ? asciiOnly(frame, theme.isUtf8) : frame));
  const tree = () => (
    <Providers store={store} theme={theme} onDrawError={debugError}>
      <Console control={control} hasTerminal={hasTerminal} acksKeys={acksKeys} onResize={stream.redraw} />
    </Providers>
  );
  // After unmounting, a rerender would mount the app again and take the keyboard.
  const update = (): void => {
    if (!isClosed) ink.rerender(tree());
  };
  const setHasTerminal = (value: boolean): void => {
    hasTerminal = value;
    update();
  };
  const control = createTerminalControl({
    stopReading: () => {
      setHasTerminal(false);
      return releaseStdin(stdin);
    },
    takeBack: async () => {
      const hasDroppedKeys = await drainStdin(stdin);
      // Changes of size were signalled to the program that had the terminal, not to this process.
      process.emit('SIGWINCH');
      if (hasDroppedKeys) store.dispatch({ kind: 'returned', isSudden: true });
      setHasTerminal(true);
    },
  });
  const stopResizing = resizeOnSignal(stdout);
  const ink = render(tree(), {
    stdin,
    stdout: stream.stdout,
    alternateScreen: true,
    // This makes Ink write whole frames without throttling. Its own updates send several times as many bytes.
    debug: true,
    // The caller has checked that both are terminals. By default Ink would look for CI in the environment.
    interactive: true,
    // Ctrl-C goes through the key table like any other key, so that the terminal is always restored in the same way.
    exitOnCtrlC: false,
    patchConsole: false,
    // The console has a screen reader of its own, which only appends lines.
    isScreenReaderEnabled: false,
  });
  return {
    drawn: ink.waitUntilRenderFlush,
    closed: ink
      .waitUntilExit()
      .then(() => undefined)
      .finally(() => {
        isClosed = true;
        stopResizing();
      }),
    close: () =>
      control.end(() => {
        isClosed = true;
        ink.unmount();
      }),
    runInForeground: control.runInForeground,
    suspend: control.suspend,
    retheme: (next) => {
      if (isDeepStrictEqual(next, themeOptions)) return;
      themeOptions = next;
      theme = createTheme(next);
      update();
    },
  };
};
