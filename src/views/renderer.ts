/** Defines the types of a view's renderer: a pure function from the state to lines, for a given viewport. */
import type { AppState } from '../store/state.ts';
import type { Viewport } from './layout.ts';
import type { Line } from './paint.ts';
import type { Theme } from './theme.ts';

export type { Viewport };

/** Renders a list, and keeps its own cursor visible: at most `viewport.rows` lines. */
export type ListRenderer = (state: AppState, viewport: Viewport, theme: Theme) => readonly Line[];

/** Renders one long page: a title and all of its lines. The caller scrolls them. */
export type PageRenderer = (
  state: AppState,
  viewport: Viewport,
  theme: Theme,
) => { readonly title: Line; readonly lines: readonly Line[] };
