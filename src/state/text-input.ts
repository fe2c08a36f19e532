/** Edits the text of whichever input is open: a confirmation, a command line, the palette, a log's search, or the filter. */

import { withCommandLine } from './ad-hoc.ts';
import { editDialog, INVISIBLE_CHARACTERS } from './dialog.ts';
import { withLogs } from './logs/reduce.ts';
import { withUi } from './outcome.ts';
import type { AppState } from './state.ts';

/** The longest text of a filter or a search, in characters. */
const TEXT_MAX = 80;

/** Adds typed text to the open input; without one the text is dropped. */
export const typeText = (state: AppState, text: string): AppState =>
  state.ui.dialog === undefined && state.ui.commandLine === undefined
    ? editText(state, (current) => [...current, ...text].slice(0, TEXT_MAX).join(''))
    : editText(state, (current) => `${current}${text}`);

export const editText = (state: AppState, edit: (text: string) => string): AppState => {
  const { dialog, filter, palette, commandLine } = state.ui;
  if (dialog !== undefined) return withUi(state, { dialog: editDialog(dialog, edit) });
  if (commandLine !== undefined)
    return withCommandLine(state, {
      ...commandLine,
      text: edit(commandLine.text).replace(INVISIBLE_CHARACTERS, ''),
    });
  if (palette !== undefined) {
    const text = edit(palette.text).replace(INVISIBLE_CHARACTERS, '');
    return withUi(state, { palette: { text, selectedId: undefined }, notice: undefined });
  }
  const search = state.logs?.search;
  if (search?.typing)
    return withLogs(state, { search: { ...search, text: edit(search.text) }, selectedSeq: undefined });
  if (!filter.editing) return state;
  return withUi(state, { filter: { ...filter, text: edit(filter.text) } });
};
