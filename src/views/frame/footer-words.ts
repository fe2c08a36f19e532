/** Chooses the keys that the footer names, and finds the texts of the rows around it. Pure. */

import { cutOffText, leftText } from '../../act/audit/cut-off.ts';
import type { Binding } from '../../state/keys/binding.ts';
import { availability, isRefused, keyLabel, liveBindings, titleOf } from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { isOwnKey } from '../../state/own-commands.ts';
import { unreadCutOff } from '../../state/rollouts.ts';
import type { AppState } from '../../state/state.ts';
import { width } from '../text.ts';

/** That a rollout was cut off, what is left of it, and which key goes on with it; undefined if none was. */
export const cutOffSentence = (state: AppState): string | undefined => {
  const rollout = unreadCutOff(state);
  if (rollout === undefined) return undefined;
  const key = state.mode.readOnly ? undefined : keyLabel(state, 'continue-rollout');
  return `${cutOffText(rollout)}: ${leftText(rollout)}.${key === undefined ? '' : ` ${key} continues.`}`;
};

/** The text of the open input; undefined if none is open. */
export const typedText = ({ logs, ui: { filter } }: AppState): string | undefined => {
  if (logs?.search.typing === true) return logs.search.text;
  return filter.editing ? filter.text : undefined;
};

export type FooterKey = { readonly label: string; readonly words: string; readonly isOn: boolean };

/** The keys for back and help are always shown. The palette's key joins them from this width on. */
const PALETTE_FROM_COLUMNS = 70;
const SHORT_BELOW_COLUMNS = 58;
export const KEY_GAP = 2;

/** The keys that do something here, the most likely one first. */
const offered = (state: AppState): readonly Binding[] => {
  const live = liveBindings(state);
  const near = live.filter(({ scopes }) => !scopes.includes('view')).flatMap(({ chords }) => chords);
  const isPast = state.mode.source === 'past';
  // A refused plan can only be closed, so the key for yes is hidden.
  const possible = live.filter(
    (binding) =>
      binding.footer !== undefined &&
      (binding.footer !== 'past' || isPast) &&
      !(binding.scopes.includes('view') && near.includes(binding.chords[0] ?? '')) &&
      !(binding.command === 'confirm' && isRefused(state)) &&
      !((isPast || binding.footer === 'live') && availability(state, binding) !== true),
  );
  // In the past nothing can be done but look, and go on from here.
  // The operator's own commands come first on a quiet day, and last in an outage.
  const isFirst = ({ footer, command }: Binding): number =>
    Number(footer === 'past' || (isOwnKey(command) && state.cluster.verdict === 'ok'));
  return possible.toSorted((one, other) => isFirst(other) - isFirst(one));
};

/** As many keys as fit into `columns`. */
export const footerKeys = (state: AppState, columns: number, ascii: boolean): readonly FooterKey[] => {
  const keyOf = (binding: Binding, isShort: boolean): FooterKey => {
    const isOn = availability(state, binding) === true;
    const words = isShort ? (binding.short ?? binding.title) : titleOf(state, binding);
    // The key for yes works only after a moment, or once a name is typed: without colours, only the words tell.
    const isTooEarly = binding.command === 'confirm' && !isOn;
    return { label: chordLabel(binding.chords[0] ?? '', ascii), words: isTooEarly ? 'is yes' : words, isOn };
  };
  const needs = ({ label, words }: FooterKey): number => width(`${label} ${words}`) + KEY_GAP;
  const isLast = ({ command }: Binding): boolean =>
    command === 'help' || command === 'back' || (command === 'palette' && columns >= PALETTE_FROM_COLUMNS);
  const all = offered(state);
  const last = all.filter(isLast).map((binding) => keyOf(binding, false));
  let space = last.reduce((left, key) => left - needs(key), columns + KEY_GAP);
  const first: FooterKey[] = [];
  for (const binding of all.filter((one) => !isLast(one))) {
    const key = keyOf(binding, columns < SHORT_BELOW_COLUMNS);
    if (needs(key) > space) continue;
    first.push(key);
    space -= needs(key);
  }
  return [...first, ...last];
};
