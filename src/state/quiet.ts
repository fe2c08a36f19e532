/** Controls what waits until the keyboard is quiet: a yes to a new question, and keys typed for something else. */
import { askedOf, isSeen, questionOf } from './dialog.ts';
import { withUi } from './outcome.ts';
import type { AppState } from './state.ts';

/** Longer than the pause between two letters of a typed word. */
const QUIET_MS = 400;
/** On a slow link, a user may press the key for no again within this time, because the screen has not changed yet. */
const AGAIN_MS = 1500;

/** `of` identifies the wait: another value starts a new one. */
type Wait = { readonly of: unknown; readonly ms: number };

/** What waits for a quiet keyboard, and how long it must be quiet; undefined if nothing waits. */
export const awaitedQuiet = ({ ui: { dialog, ignored } }: AppState): Wait | undefined => {
  if (dialog !== undefined && questionOf(dialog) !== 'reason' && !isSeen(dialog)) {
    return { of: askedOf(dialog), ms: QUIET_MS };
  }
  return ignored && { of: ignored, ms: ignored === 'answers' ? AGAIN_MS : QUIET_MS };
};

/** Runs when the keyboard was quiet: the open question accepts an answer, and ignored keys count again. */
export const afterQuiet = (state: AppState): AppState => {
  const { dialog } = state.ui;
  const isAsked = dialog !== undefined && questionOf(dialog) !== 'reason';
  return withUi(state, {
    ignored: undefined,
    ...(isAsked ? { dialog: { ...dialog, seen: askedOf(dialog) } } : {}),
  });
};
