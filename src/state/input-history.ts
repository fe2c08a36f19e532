/** Remembers what was entered in the palette, as a shell command and as a filter or search, until the console closes. Pure. */

import { withUi } from './outcome.ts';
import type { AppState, Ui } from './state.ts';

type Input = keyof Ui['history'];

const ENTRIES_KEPT = 100;

export const withHistoryEntry = (state: AppState, input: Input, text: string | undefined): AppState => {
  if (text === undefined || text === '') return state;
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

/** Returns the filter or search that was used before `text`, or the newest one if `text` is new. */
export const olderSearch = ({ ui: { history } }: AppState, text: string): string =>
  history.search[history.search.indexOf(text) + 1] ?? text;
