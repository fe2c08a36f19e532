/** Renders the open question or the palette; nothing if neither is open. */

import type { AppState } from '../store/state.ts';
import { confirmLines } from './confirm/confirm-lines.ts';
import type { Line } from './paint.ts';
import { paletteLines } from './palette/palette-lines.ts';
import { listOfLines } from './parts/lines.tsx';
import type { Viewport } from './renderer.ts';
import type { Theme } from './theme.ts';

const dialogLines = (state: AppState, viewport: Viewport, theme: Theme): readonly Line[] => {
  const { dialog, palette } = state.ui;
  if (dialog !== undefined) return confirmLines(state, dialog, viewport, theme);
  return palette === undefined ? [] : paletteLines(state, palette.text, viewport, theme);
};

/** It is below the view, not over it, so that the rows that it is about stay visible if there is space. */
export const Dialog = listOfLines((state, viewport, theme) =>
  dialogLines(state, viewport, theme).slice(0, viewport.rows),
);
