/** Renders components without a terminal: for a screen reader, a report or a test. */
import { Box, renderToString } from 'ink';
import type { ReactNode } from 'react';
import type { Size } from '../hooks/screen/layout.ts';
import type { Theme } from '../hooks/screen/theme.ts';
import { ViewportContext } from '../hooks/use-viewport.ts';
import type { AppState } from '../state/state.ts';
import { createStoreFrom } from '../state/store.ts';
import { Providers } from './providers.tsx';

type Options = Partial<Size> & { readonly state: AppState; readonly theme: Theme };

/** Returns the rendered lines, with the theme's escape codes. Without `rows`, the height is unlimited. */
export const renderLines = (
  node: ReactNode,
  { state, theme, columns = 80, rows = Infinity }: Options,
): readonly string[] =>
  renderToString(
    <Providers store={createStoreFrom(state)} theme={theme}>
      <ViewportContext value={{ columns, rows }}>
        <Box flexDirection="column" width={columns} height={rows === Infinity ? undefined : rows}>
          {node}
        </Box>
      </ViewportContext>
    </Providers>,
    { columns },
  ).split('\n');
