/**
 * Resolves a chord (the name of a key, such as `ctrl-y`) to its meaning in the current state, and dispatches the event
 * for it. No other code decides this. Several rules here keep text that was typed ahead or pasted from confirming an
 * action.
 */

import { awaitedInput, confirmationIdentity } from '../dialog.ts';
import type { AppEvent } from '../events.ts';
import type { AppState, Dialog } from '../state.ts';
import { availability, bindingsOf, type Command, liveScopes, withKeyLabels } from './bindings.ts';
import { type Chord, chordLabel, isAlt, textOf } from './chords.ts';
import { paletteEvent } from './palette.ts';
import { INPUTS } from './remap.ts';

type Resolution =
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'refused'; readonly command: Command; readonly reason: string }
  | { readonly kind: 'text'; readonly text: string }
  /** The key has no meaning in the open confirmation, and so cancels it. */
  | { readonly kind: 'stray' }
  | { readonly kind: 'none' };

/** True for characters, and for the keys that end or correct typed text. */
const isTextKey = (chord: Chord): boolean =>
  textOf(chord) !== undefined || chord === 'enter' || chord === 'tab' || chord === 'backspace';

/** True for a letter or Enter that cancels a confirmation. Pressed twice, it would act on the view behind it. */
const isTextKeyThatCancels = (state: AppState, chord: Chord): boolean =>
  isTextKey(chord) &&
  bindingsOf(state).some(
    ({ command, scopes, chords }) =>
      command === 'cancel' && scopes.includes('confirm') && chords.includes(chord),
  );

/** Handles keys that are ignored until the keyboard has been quiet for a moment. */
const resolveIfIgnored = (state: AppState, chord: Chord): Resolution | undefined => {
  switch (state.ui.ignored) {
    case 'all':
      return { kind: 'none' };
    case 'text':
      return isTextKey(chord) ? { kind: 'none' } : undefined;
    case 'cancel-keys':
      return isTextKeyThatCancels(state, chord)
        ? {
            kind: 'refused',
            command: 'cancel',
            reason: `The confirmation is closed. ${chordLabel(chord)} works again in a moment.`,
          }
        : undefined;
    default:
      return undefined;
  }
};

/** Tells the operator that a character, a function key or the key of an action does nothing here. */
const resolveUnbound = (state: AppState, chord: Chord): Resolution => {
  const label = chordLabel(chord);
  const elsewhere = bindingsOf(state).find(
    ({ scopes, chords }) => chords.includes(chord) && !scopes.some((scope) => INPUTS.includes(scope)),
  );
  const isAction = elsewhere?.risk === true && elsewhere.scopes.includes('tree');
  if (!isAction && textOf(chord) === undefined && !/^f\d+$/u.test(chord)) return { kind: 'none' };
  if (elsewhere !== undefined)
    return {
      kind: 'refused',
      command: elsewhere.command,
      reason: `The key ${label} does not work in this view.`,
    };
  const advice = withKeyLabels(state, '{help} lists the keys, and {palette} finds a command.');
  return { kind: 'refused', command: 'help', reason: `The key ${label} does nothing. ${advice}` };
};

export const resolve = (state: AppState, chord: Chord): Resolution => {
  if (state.ui.isTerminalHandedOver) return { kind: 'none' };
  const ignored = resolveIfIgnored(state, chord);
  if (ignored !== undefined) return ignored;
  const table = bindingsOf(state);
  const scopes = liveScopes(state);
  for (const scope of scopes) {
    const binding = table.find((row) => row.scopes.includes(scope) && row.chords.includes(chord));
    if (binding === undefined) continue;
    const available = availability(state, binding);
    return available === true
      ? { kind: 'command', command: binding.command }
      : { kind: 'refused', command: binding.command, reason: available };
  }
  if (scopes.includes('confirm')) return { kind: 'stray' };
  if (!takesText(state)) return resolveUnbound(state, chord);
  const text = textOf(chord);
  return text === undefined ? { kind: 'none' } : { kind: 'text', text };
};

const takesText = (state: AppState): boolean =>
  liveScopes(state).some((scope) => INPUTS.includes(scope) && scope !== 'confirm');

const eventOf = (state: AppState, chord: Chord, resolution: Resolution): AppEvent | undefined => {
  switch (resolution.kind) {
    case 'command':
      if (resolution.command === 'cancel') {
        return { kind: 'declined', ignored: isTextKeyThatCancels(state, chord) ? 'cancel-keys' : undefined };
      }
      return paletteEvent(state, resolution.command) ?? { kind: 'command', command: resolution.command };
    case 'stray':
      return {
        kind: 'declined',
        ignored: isTextKey(chord) ? 'text' : undefined,
        notice: withKeyLabels(state, 'Cancelled. Nothing was run. Only {confirm} confirms an action.'),
      };
    case 'refused':
      // The operator may already be typing the command line, whose letters would then act as keys.
      return {
        kind: 'refused',
        reason: resolution.reason,
        ...(resolution.command === 'run-command' && { ignored: 'text' }),
      };
    case 'text':
      return { kind: 'text', text: resolution.text };
    case 'none':
      return undefined;
    default:
      return resolution satisfies never;
  }
};

/** True if a new confirmation has opened. Keys that were typed before it appeared must not answer it. */
export const isNewConfirmation = (current: Dialog | undefined, previous: Dialog | undefined): boolean =>
  current !== undefined &&
  (previous === undefined ||
    confirmationIdentity(current) !== confirmationIdentity(previous) ||
    awaitedInput(current) !== awaitedInput(previous));

type Store = { readonly getState: () => AppState; readonly dispatch: (event: AppEvent) => void };

/** Splits an Alt chord that no command uses into Esc and the key, because terminals send both in the same way. */
const splitAlt = (state: AppState, chord: Chord): readonly Chord[] =>
  isAlt(chord) && ['stray', 'none'].includes(resolve(state, chord).kind)
    ? ['esc', chord.slice('alt-'.length)]
    : [chord];

/** Presses one key; `isAlone` if no other arrived with it. Returns false if the following keys must be dropped. */
const pressOne = (store: Store, chord: Chord, isAlone: boolean): boolean => {
  const state = store.getState();
  const resolution = resolve(state, chord);
  const command = resolution.kind === 'command' ? resolution.command : undefined;
  const event: AppEvent | undefined =
    command === 'confirm' && !isAlone
      ? {
          kind: 'refused',
          reason: withKeyLabels(
            state,
            'Nothing was run, because other keys arrived with {confirm}. Press it again.',
          ),
        }
      : eventOf(state, chord, resolution);
  if (event !== undefined) store.dispatch(event);
  // An action's confirmation appears only when its plan is ready, so keys after the choice were not meant for it.
  const chosenCommand =
    event?.kind === 'chosen' && event.choice.kind === 'command' ? event.choice.command : undefined;
  const isAction = bindingsOf(state).some((binding) => binding.command === chosenCommand && binding.risk);
  return !isAction && !isNewConfirmation(store.getState().ui.dialog, state.ui.dialog);
};

/**
 * Presses the chords of one chunk of input in turn, and drops the rest once a new confirmation opens. A yes counts only
 * if it is the chunk's only key: keys that arrive together were typed or pasted at an earlier screen.
 */
export const press = (store: Store, chords: readonly Chord[]): void => {
  for (const chord of chords) {
    for (const key of splitAlt(store.getState(), chord)) {
      if (!pressOne(store, key, chords.length === 1)) return;
    }
  }
};

/** Puts the first line of pasted text into the open input, without control characters, or ignores the paste. */
export const paste = (store: Store, pasted: string): void => {
  if (!takesText(store.getState())) return;
  // A command without its tabs or its later lines may do something else.
  if (store.getState().ui.commandLine !== undefined && /\p{Control}/u.test(pasted.trimEnd())) {
    store.dispatch({
      kind: 'refused',
      reason: 'Nothing was pasted: a command must be one line, without tabs.',
    });
    return;
  }
  const line = pasted.split(/[\r\n]/u)[0] ?? '';
  const text = line.replace(/\p{Control}/gu, '');
  if (text !== '') store.dispatch({ kind: 'text', text });
};
