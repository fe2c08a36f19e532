/** Gives the mouse its meaning: a click selects, and the wheel scrolls. Neither can answer a confirmation. */

import type { AppEvent, ClickTarget } from '../events.ts';
import { selectLogRow } from '../logs/reduce.ts';
import { moveCursor, selectId } from '../move.ts';
import { type StateChange, withTopView } from '../outcome.ts';
import { type AppState, isPage, topFrame } from '../state.ts';
import { liveScopes } from './bindings.ts';
import { paletteStepEvent } from './palette.ts';
import { runCommand } from './run-command.ts';

/** One step of the wheel scrolls this many lines of a page. In a list, it moves the cursor by one row. */
const WHEEL_LINES = 3;

const isListening = ({ ui }: AppState): boolean => !ui.isTerminalHandedOver && ui.ignored !== 'all';

/** Whether no dialog or input is open. A click that only gives the window its focus must not close one. */
const isViewOnTop = (state: AppState): boolean => liveScopes(state).includes('view');

export const clickEvent = (state: AppState, target: ClickTarget | undefined): AppEvent | undefined =>
  target && isListening(state) && isViewOnTop(state) ? { kind: 'clicked', target } : undefined;

export const wheelEvent = (state: AppState, direction: 1 | -1): AppEvent | undefined => {
  if (!isListening(state)) return undefined;
  if (state.ui.dialog !== undefined)
    return { kind: 'command', command: direction > 0 ? 'dialog-more' : 'dialog-less' };
  if (state.ui.palette !== undefined) return paletteStepEvent(state, direction);
  return isViewOnTop(state) ? { kind: 'wheel', direction } : undefined;
};

export const runWheel = (state: AppState, direction: 1 | -1): AppState =>
  moveCursor(state, direction * (isPage(topFrame(state.ui).view) ? WHEEL_LINES : 1));

export const runClick = (state: AppState, target: ClickTarget): StateChange => {
  switch (target.kind) {
    case 'row':
      // The list stays where it is, so that the row does not move away under the pointer.
      return withTopView(selectId(state, target.id), { scroll: target.scroll });
    case 'log-row':
      return selectLogRow(state, target.seq);
    case 'pane-tab':
      return withTopView(state, { tab: target.tab });
    case 'view':
      return runCommand(state, `view-${target.view}`);
  }
};
