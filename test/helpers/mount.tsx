/** Renders components for tests of their text and their keys. Colours, widths and resizing need `frame.tsx`. */

import { Box } from 'ink';
import { render } from 'ink-testing-library';
import type { ReactNode } from 'react';
import { onTestFinished } from 'vitest';
import type { Size } from '../../src/hooks/screen/layout.ts';
import { createTheme, type Theme } from '../../src/hooks/screen/theme.ts';
import { useKeys } from '../../src/hooks/use-keys.ts';
import { debugError } from '../../src/lib/debug-channel.ts';
import { pendingQuietWait } from '../../src/state/dialog.ts';
import type { AppState } from '../../src/state/state.ts';
import type { AppStore } from '../../src/state/store.ts';
import { App } from '../../src/views/app.tsx';
import { Providers } from '../../src/views/providers.tsx';
import { renderLines } from '../../src/views/render-lines.tsx';

const PLAIN = createTheme({ ascii: false, color: 'none' });

/** What a component shows of this state: by default in 80 columns, without colours, and with all of its rows. */
export const textOf = (
  node: ReactNode,
  state: AppState,
  options: Partial<Size & { theme: Theme }> = {},
): string => renderLines(node, { state, theme: PLAIN, ...options }).join('\n');

const WithKeys = () => {
  useKeys();
  return <App />;
};

export type Mounted = {
  /** The frame that shows the store's present state. */
  readonly text: () => string;
  /** Types each key in a read of its own, and lets a confirmation's pause pass. Returns the frame after it. */
  readonly press: (...keys: readonly string[]) => string;
  /** For a test that mounts many. */
  readonly unmount: () => void;
};

/** Mounts the whole app with ink-testing-library, until the test ends. */
export const mount = (store: AppStore, columns = 80, rows = 24): Mounted => {
  const { stdin, stdout, lastFrame, rerender, unmount } = render(<Box />);
  // Its terminal has 100 columns and no rows.
  Object.defineProperties(stdout, { columns: { value: columns }, rows: { value: rows } });
  onTestFinished(unmount);
  const text = (): string => {
    // React would render a change of the store only in a later task.
    rerender(
      <Providers store={store} theme={PLAIN} onDrawError={debugError}>
        <WithKeys />
      </Providers>,
    );
    return stdout.frames.findLast((frame) => frame !== '') ?? lastFrame() ?? '';
  };
  text();
  return {
    text,
    unmount,
    press: (...keys) => {
      for (const key of keys) {
        stdin.write(key);
        text();
        if (pendingQuietWait(store.getState()) !== undefined) store.dispatch({ kind: 'quiet' });
      }
      return text();
    },
  };
};
