/** Reverts an Esc that turned out to be the first byte of another key, whose sequence arrived in parts. */
import { reopenLogs } from './logs/reduce.ts';
import { type Outcome, withoutEffects, withUi } from './outcome.ts';
import type { AppState, Dialog } from './state.ts';

/** A restored question waits for a quiet keyboard again before it accepts a yes. */
const askedAgain = (dialog: Dialog | undefined): Dialog | undefined =>
  dialog && { ...dialog, seen: undefined };

/** Restores from `before` everything that an Esc can change; changes from other sources stay. */
export const undoEsc = (state: AppState, before: AppState): Outcome => {
  // The Esc has led from the past to now.
  if (before.now !== undefined && state.now === undefined) {
    return { state, effects: [{ kind: 'travel', to: { beforeMs: before.nowMs + 1 } }] };
  }
  const {
    stack,
    remembered,
    filter,
    helpSearch,
    helpInFull,
    onlyBroken,
    marks,
    noted,
    palette,
    pageLines,
    dialog,
  } = before.ui;
  const restored = withUi(state, {
    ...{ stack, remembered, filter, helpSearch, helpInFull, onlyBroken, marks, noted, palette, pageLines },
    dialog: state.ui.dialog ?? askedAgain(dialog),
    ignored: before.ui.ignored,
  });
  return before.logs === undefined ? withoutEffects(restored) : reopenLogs(restored, before.logs);
};
