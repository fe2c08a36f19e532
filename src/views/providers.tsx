/** Provides the contexts that every component needs: the store, the theme, the click areas and the error handler. */

import { type PropsWithChildren, useMemo } from 'react';
import type { Theme } from '../hooks/screen/theme.ts';
import { ClickAreasContext } from '../hooks/use-click.ts';
import { StoreContext } from '../hooks/use-store.ts';
import { ThemeContext } from '../hooks/use-theme.ts';
import { createRenderStores } from '../state/should-render.ts';
import type { StateStore } from '../state/store.ts';
import { DrawErrorContext, type OnDrawError } from './parts/error-boundary.tsx';

type Props = PropsWithChildren<{
  readonly store: StateStore;
  readonly theme: Theme;
  readonly onDrawError?: OnDrawError;
}>;

export const Providers = ({ store, theme, onDrawError, children }: Props) => (
  <StoreContext value={useMemo(() => createRenderStores(store), [store])}>
    <ThemeContext value={theme}>
      <ClickAreasContext value={useMemo(() => new Set(), [])}>
        <DrawErrorContext value={onDrawError}>{children}</DrawErrorContext>
      </ClickAreasContext>
    </ThemeContext>
  </StoreContext>
);
