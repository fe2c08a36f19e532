/** Renders components without a terminal: for a screen reader, a report or a test. */
import { Box, renderToString } from 'ink';
import type { ReactNode } from 'react';
import { ViewportContext } from '../hooks/use-viewport.ts';
import type { AppState } from '../store/state.ts';
import { createStoreFrom } from '../store/store.ts';
import type { Viewport } from './layout.ts';
import { Providers } from './providers.tsx';
import type { Theme } from './theme.ts';

type Options = Partial<Viewport> & { readonly state: AppState; readonly theme: Theme };

/** The rows, with the theme's escape codes. Without `rows` there are as many as needed, and nothing scrolls. */
export const renderLines = (
  node: ReactNode,
  { state, theme, columns = 80, rows = Infinity, compact = false }: Options,
): readonly string[] =>
  renderToString(
    <Providers store={createStoreFrom(state)} theme={theme}>
      <ViewportContext value={{ columns, rows, compact }}>
        <Box flexDirection="column" width={columns} height={rows === Infinity ? undefined : rows}>
          {node}
        </Box>
      </ViewportContext>
    </Providers>,
    { columns },
  ).split('\n');
