/** Renders a view, its rows or a confirmation as lines for a screen reader. */

import type { ReactNode } from 'react';
import { rolloutName } from '../../act/plan/rollout-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import type { Size } from '../../hooks/screen/layout.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { plural } from '../../model/text/phrases.ts';
import { CONFIRMED_EARLY, hasEarlyYes } from '../../state/dialog.ts';
import { availability, type Command, liveBindings, titleOf } from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { paletteHits, paletteIndex } from '../../state/keys/palette.ts';
import { withTopView } from '../../state/outcome.ts';
import { rowText } from '../../state/row-text.ts';
import {
  instanceOfSubject,
  rowIds,
  selectedRollout,
  selectedRow,
  selectedSubject,
} from '../../state/rows.ts';
import { type AppState, type Dialog, displayedData, isPage, topFrame } from '../../state/state.ts';
import { targetOf } from '../../state/subjects.ts';
import { PromptRows, Title } from '../confirm/confirm.tsx';
import { dialogEntries, promptFor } from '../confirm/confirmation.ts';
import { type Entry, LABEL_COLUMNS } from '../confirm/entry.ts';
import { CurrentView } from '../current-view.tsx';
import { VIEWS } from '../registry.ts';
import { renderLines } from '../render-lines.tsx';
import { asciiOnly } from '../text.ts';
import { SCREEN_READER, SCREEN_READER_COLUMNS, screenReaderLine } from './theme.ts';

/** More rows than these are only counted; the operator can move through them. */
const ROWS_MAX = 40;
const LOG_LINES = 20;
/** This width forces the help to list one key on each line. */
const NARROW = { columns: 30 };

const renderForScreenReader = (
  node: ReactNode,
  state: AppState,
  size: Partial<Size> = {},
): readonly string[] =>
  renderLines(node, { state, theme: SCREEN_READER, columns: SCREEN_READER_COLUMNS, ...size });

const toSentences = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => asciiOnly(screenReaderLine(line), true)).filter((line) => line !== '');

const selectedText = (state: AppState): string => {
  const { view, column } = topFrame(state.ui);
  const id = selectedRow(state);
  const rollout = view === 'events' ? selectedRollout(state) : undefined;
  const rolloutText = rollout && `${rolloutName(rollout.plan)}, ${rollout.message}`;
  // In the nodes view, the cursor may be on one of the row's services.
  const cell =
    view === 'nodes' && column !== undefined && parseResourceRef(id)?.kind === 'node'
      ? cellText(state)
      : undefined;
  const subject = selectedSubject(state);
  const isMarked = [...state.ui.marks].some((one) => `instance:${one}` === subject);
  return screenReaderLine(`${isMarked ? 'marked, ' : ''}${cell ?? rolloutText ?? rowText(state) ?? ''}`);
};

const cellText = (state: AppState): string | undefined => {
  const subject = selectedSubject(state);
  const target = targetOf(subject);
  const instance = instanceOfSubject(displayedData(state), subject);
  return instance === undefined
    ? `${target === undefined ? '' : targetName(target)} does not run there`
    : `${instance.id} ${instance.verdict} ${reasonText(instance.reason)}`;
};

/** "chainfire on node02 down exit 3, row 4 of 13". */
export const describeRow = (state: AppState): string => {
  const ids = rowIds(state, topFrame(state.ui));
  const index = ids.indexOf(selectedRow(state) ?? '');
  return index < 0 ? 'No row.' : `${selectedText(state)}; row ${index + 1} of ${ids.length}`;
};

/** The first rows of a list, each as a line. */
export const describeRows = (state: AppState): readonly string[] => {
  const ids = rowIds(state, topFrame(state.ui));
  const rows = ids
    .slice(0, ROWS_MAX)
    .map((id, index) => selectedText(withTopView(state, { anchor: { id, index }, column: undefined })));
  return [...rows, ...(ids.length > ROWS_MAX ? [`and ${ids.length - ROWS_MAX} more`] : [])];
};

/** The whole view as lines, then the row under the cursor. */
export const describeView = (state: AppState): readonly string[] => {
  const { view } = topFrame(state.ui);
  const { name } = VIEWS[view];
  if (view === 'logs') return toSentences(renderForScreenReader(<CurrentView />, state, { rows: LOG_LINES }));
  if (isPage(view))
    return toSentences(
      renderForScreenReader(<CurrentView />, state, view === 'help' && !state.ui.helpInFull ? NARROW : {}),
    );
  const ids = rowIds(state, topFrame(state.ui));
  if (ids.length === 0) return [`${name}: nothing here.`];
  return [`${name}: ${plural(ids.length, 'row')}.`, ...describeRows(state), `On: ${describeRow(state)}`];
};

/** The keys that now answer a confirmation, including the default. */
const describeKeys = (state: AppState, command?: Command): string =>
  liveBindings(state)
    .filter((binding) => binding.footer === true && availability(state, binding) === true)
    .filter((binding) => command === undefined || binding.command === command)
    .map((binding) => `${chordLabel(binding.chords[0] ?? '', true)} for ${titleOf(state, binding)}`)
    .join('; ');

/** The key for yes, as soon as it works: some time after the confirmation appears, or once a name is typed. */
export const describeConfirmKey = (before: AppState, after: AppState): readonly string[] => {
  const [wasConfirmed, isConfirmed] = [before, after].map(
    ({ ui: { dialog } }) => dialog && hasEarlyYes(dialog),
  );
  if (isConfirmed) return wasConfirmed ? [] : [CONFIRMED_EARLY];
  const keyText = describeKeys(after, 'confirm');
  return keyText === '' || keyText === describeKeys(before, 'confirm') ? [] : [`${keyText}.`];
};

const SPOKEN_MARKERS = {
  danger: 'Danger: ',
  warning: 'Warning: ',
  command: 'Command: ',
  check: '',
  none: '',
} as const;

/** One line for each label, with the entries below it. An entry with a marker is a sentence, and has its own line. */
const entryLines = (entries: readonly Entry[]): readonly string[] => {
  const lines: string[] = [];
  for (const { label, text, marker } of entries) {
    if (marker !== undefined) lines.push(`${SPOKEN_MARKERS[marker]}${text}`);
    else lines.push(label === '' ? `${lines.pop() ?? ''} ${text}` : `${label.padEnd(LABEL_COLUMNS)}${text}`);
  }
  return lines;
};

/** Returns the whole confirmation at once, without paging. */
export const describeDialog = (state: AppState, dialog: Dialog): readonly string[] => {
  const columns = SCREEN_READER_COLUMNS;
  return [
    'Confirmation.',
    ...toSentences([
      ...renderForScreenReader(<Title dialog={dialog} columns={columns} />, state),
      ...entryLines(dialogEntries(state, dialog, 'full')),
      ...renderForScreenReader(
        <PromptRows labelColumns={LABEL_COLUMNS} reason={dialog.why} prompt={promptFor(dialog)} />,
        state,
      ),
    ]),
    `Keys: ${describeKeys(state)}.`,
  ];
};

/** The entry under the palette's cursor, and its position in the list. */
export const describePalette = (state: AppState): string => {
  const hits = paletteHits(state);
  const index = paletteIndex(state);
  const entry = hits[index]?.item;
  if (entry === undefined) return 'no match';
  const available = entry.available();
  const key = entry.chord === undefined ? '' : `, key ${chordLabel(entry.chord, true)}`;
  const disabledNote = available === true ? '' : `, off: ${available}`;
  const kind = entry.kind === '' ? '' : `, ${entry.kind}`;
  return `${entry.text}${kind}${key}${disabledNote}; ${index + 1} of ${hits.length}`;
};
