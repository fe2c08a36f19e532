/** Connects components with the keyboard and the key table. */
import { useApp, useStdin, useStdout } from 'ink';
import { use, useLayoutEffect } from 'react';
import { createKeyboard } from './keyboard.ts';
import { ClickAreasContext, clickTargetAt } from './use-click.ts';
import { useSelector, useStore } from './use-store.ts';

/**
 * Passes keys to the key table. Ink's `useInput` is not used: it treats the rest of an escape sequence that a slow link
 * has split as text, and it does not report which keys arrived together.
 */
export const useKeys = ({ isActive = true, acksKeys = false } = {}): void => {
  const store = useStore();
  const stdin = useStdin().stdin as NodeJS.ReadStream;
  const { stdout } = useStdout();
  const { waitUntilRenderFlush: drawn } = useApp();
  const clickAreas = use(ClickAreasContext);
  const hasMouse = useSelector(({ mode }) => mode.hasMouse === true);
  // Not a passive effect: the terminal must be free the moment that another program gets it.
  useLayoutEffect(() => {
    if (!isActive) return;
    const keyboard = createKeyboard({
      store,
      stdin,
      stdout,
      drawn,
      acksKeys,
      targetAt: hasMouse && clickAreas ? (column, row) => clickTargetAt(clickAreas, column, row) : undefined,
      supportsEscapeCodes: 'isTTY' in stdout,
    });
    keyboard.take();
    return keyboard.release;
  }, [isActive, acksKeys, store, stdin, stdout, drawn, hasMouse, clickAreas]);
};
