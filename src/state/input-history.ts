/** Remembers what was entered in the palette and as a shell command, until the console closes. Pure. */

import { withUi } from './outcome.ts';
import type { AppState, Ui } from './state.ts';

type Input = keyof Ui['history'];

const ENTRIES_KEPT = 100;

export const withHistoryEntry = (state: AppState, input: Input, text: string | undefined): AppState => {
  if (text === undefined) return state;
  const { history } = state.ui;
  const entries = [...new Set([text, ...history[input]])].slice(0, ENTRIES_KEPT);
  return withUi(state, { history: { ...history, [input]: entries } });
};

/** Replaces the typed command with an older (1) or a newer one (-1). The newest is the text that was being typed. */
export const recallCommand = (state: AppState, step: 1 | -1): AppState => {
  const { commandLine, history } = state.ui;
  if (commandLine === undefined) return state;
  const index = history.commandLine.indexOf(commandLine.text);
  const draft = index < 0 ? commandLine.text : (commandLine.draft ?? '');
  const text = [draft, ...history.commandLine][index + 1 + step] ?? commandLine.text;
  return withUi(state, { commandLine: { ...commandLine, text, draft } });
};
