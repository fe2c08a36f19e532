/** Renders the whole screen: header, rule, the current view, the open dialog, footer. Pure. */
import { withRoom } from '../store/room.ts';
import { type AppState, topFrame } from '../store/state.ts';
import { bottomLines, lastLine } from './bottom.ts';
import { cutOffLines } from './cut-off-line.ts';
import { headerLines, tinyLines } from './header.ts';
import { type Frame, frameFor, roomOf, type Size } from './layout.ts';
import { type Line, spacer, span, spread } from './paint.ts';
import type { View } from './registry.ts';
import type { ListRenderer, Viewport } from './renderer.ts';
import { ruleLine } from './rule.ts';
import type { Theme } from './theme.ts';

/** `length`: how many lines the current view has in all, for those that scroll. */
export type Drawn = { readonly lines: readonly Line[]; readonly length?: number };

/** The state with what the size of the terminal decides: paging and scrolling need the number of rows. */
export const fitted = (state: AppState, size: Size): AppState => withRoom(state, roomOf(frameFor(size)));

/** Exactly `rows` rows: further lines are left out, missing ones are blank. */
const fill = (lines: readonly Line[], rows: number): readonly Line[] =>
  Array.from({ length: rows }, (_, row) => lines[row] ?? []);

/** Which lines of a page are visible, if it is longer than its viewport. */
const placeLine = (top: number, shownRows: number, total: number): Line =>
  total <= shownRows || shownRows <= 0
    ? []
    : [span(`${top + 1}–${Math.min(total, top + shownRows)} of ${total}`, 'faint'), spacer(1)];

/** A list keeps its cursor visible. Of a page, the title stays and the lines scroll. */
const viewLines = (state: AppState, view: View, viewport: Viewport, theme: Theme): Drawn => {
  if ('list' in view)
    return {
      lines: view.list(state, viewport, theme),
      length: view.pageRows?.(state, viewport, theme),
    };
  const { title, lines } = view.page(state, viewport, theme);
  const shownRows = Math.max(0, viewport.rows - 1);
  const top = Math.min(topFrame(state.ui).scroll, Math.max(0, lines.length - shownRows));
  const head = spread(title, placeLine(top, shownRows, lines.length), viewport.columns);
  return { lines: [head, ...lines.slice(top, top + shownRows)], length: lines.length };
};

export type Parts = {
  readonly view: View;
  /** The open dialog. It is below the view, not over it, so that the rows that it is about stay visible if there is space. */
  readonly dialog: ListRenderer;
};

/** One line for each row of the terminal. */
export const drawScreen = (state: AppState, frame: Frame, theme: Theme, parts: Parts): Drawn => {
  const { columns, bodyRows, headerRows, kind } = frame;
  if (kind === 'tiny') return { lines: fill(tinyLines(state, frame, theme), frame.rows) };
  const bottom = bottomLines(state, frame, theme);
  const top = cutOffLines(state, columns);
  const left = Math.max(0, bodyRows + (kind === 'full' ? 1 : 0) - bottom.length - top.length);
  const viewport = { columns, rows: left, compact: kind === 'compact' };
  const dialog = parts.dialog(state, viewport, theme).slice(0, left);
  const rows = left - dialog.length;
  const view = rows > 0 ? viewLines(state, parts.view, { ...viewport, rows }, theme) : { lines: [] };
  return {
    ...view,
    lines: [
      ...fill(headerLines(state, frame, theme), headerRows),
      ...top,
      ruleLine(state, columns, theme),
      ...fill(view.lines, rows),
      ...dialog,
      ...bottom,
      lastLine(state, frame, theme),
    ],
  };
};
