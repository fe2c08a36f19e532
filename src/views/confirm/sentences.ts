/** Turns the labelled entries of a plan into the plain lines of its confirmation, which shows no labels. */

import type { Tone } from '../../hooks/screen/theme.ts';
import { isVerb } from '../../model/actions/verbs.ts';
import type { Entry } from './entry.ts';

/** The words that replace a label whose text is no sentence by itself. */
const OPENINGS: Readonly<Record<string, string>> = {
  refused: 'Refused: ',
  'not proved': 'Not known to be safe: ',
  command: 'Command: ',
  'last run': 'Last run: ',
  waits: 'Waits ',
  pending: 'Pending: ',
  nodes: 'Nodes: ',
  skips: 'Skips ',
  'for you': 'Left to you: ',
  safer: 'Safer: ',
  starts: 'Starts ',
  leaves: 'Leaves ',
  'left down': 'Left down: ',
  'to undo': 'To undo: ',
  'if it fails': 'If it fails, ',
  'counts as': 'Counts as ',
  'not checked': 'Not checked: ',
  state: 'State: ',
  selected: 'Selected: ',
};

const MARKERS: Partial<Record<Tone, Entry['marker']>> = {
  ok: 'check',
  degraded: 'warning',
  flag: 'warning',
  down: 'warning',
};

export const markerSymbol = (marker: NonNullable<Entry['marker']>, ascii: boolean): string =>
  ({ check: ascii ? '+' : '✓', warning: '!', danger: ascii ? 'X' : '✖', command: '$', none: '' })[marker];

const openingOf = (label: string): string => (isVerb(label) ? 'Applies to ' : (OPENINGS[label] ?? ''));

/** Each line gets the label of its kind, by which the layout ranks it. Its `marker` is shown instead. */
export const asSentences = (entries: readonly Entry[]): readonly Entry[] =>
  entries.map((entry, index) => {
    const label = entries.slice(0, index + 1).findLast((one) => one.label !== '')?.label ?? '';
    const opening = openingOf(label);
    const marker = entry.marker ?? (label === 'state' ? undefined : MARKERS[entry.tone]);
    return { ...entry, label, text: `${opening}${entry.text}`, marker: marker ?? 'none' };
  });
