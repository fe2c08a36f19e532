/**
 * The key table. Dispatch, footer, help and docs/keys.md are all derived from it. Keys are named only in `tables` and
 * in the operator's own `keys` in the configuration.
 */
import { questionOf } from '../dialog.ts';
import { type AppState, searchesHelp, topFrame } from '../state.ts';
import type { Binding, Scope } from './binding.ts';
import { chordLabel } from './chords.ts';
import { withKeys } from './remap.ts';
import { ACTING_KEYS, SELDOM_KEYS } from './tables/acting.ts';
import { DIALOG_KEYS } from './tables/dialog.ts';
import { EVERYWHERE_KEYS, LOG_IN_KEY } from './tables/everywhere.ts';
import { LOGS_KEYS } from './tables/logs.ts';
import { LOOKING_KEYS } from './tables/looking.ts';
import { PALETTE_KEYS } from './tables/palette.ts';
import { TYPING_KEYS } from './tables/typing.ts';

/** The default table, without the configured keys. The footer shows keys in this order. */
export const BINDINGS: readonly Binding[] = [
  ...DIALOG_KEYS,
  ...PALETTE_KEYS,
  LOG_IN_KEY,
  ...ACTING_KEYS,
  ...LOGS_KEYS,
  ...LOOKING_KEYS,
  ...SELDOM_KEYS,
  ...TYPING_KEYS,
  ...EVERYWHERE_KEYS,
];

/** The key table with the configured keys. */
export const bindingsOf = ({ mode }: Pick<AppState, 'mode'>): readonly Binding[] =>
  withKeys(BINDINGS, mode.keys);

/** Label of a command's first key; undefined when the configuration removed its keys. */
export const keyLabel = (
  state: Pick<AppState, 'mode'>,
  command: string,
  ascii = false,
): string | undefined => {
  const chord = bindingsOf(state).find((one) => one.command === command)?.chords[0];
  return chord === undefined ? undefined : chordLabel(chord, ascii);
};

/** Replaces each `{command}` in a text by its key, or by its name where it has no key. */
export const withKeyLabels = (state: Pick<AppState, 'mode'>, text: string, ascii = false): string =>
  text.replace(/\{([a-z-]+)\}/gu, (mark, name: string) =>
    BINDINGS.some(({ command }) => command === name) ? (keyLabel(state, name, ascii) ?? name) : mark,
  );

const SCOPES = { reason: 'confirm-reason', typed: 'confirm-typed', yes: 'confirm' } as const;

/** The scopes that are active now, nearest first. An open input or dialog hides the view beneath it. */
export const liveScopes = (state: AppState): readonly Scope[] => {
  const { dialog, filter, palette } = state.ui;
  if (dialog !== undefined) return [SCOPES[questionOf(dialog)]];
  if (palette !== undefined) return ['palette'];
  if (state.logs?.search.typing === true && topFrame(state.ui).view === 'logs') return ['logs-search'];
  if (searchesHelp(state)) return ['help-search'];
  return filter.editing ? ['filter'] : [topFrame(state.ui).view, 'view'];
};

/** The bindings of the active scopes. Where a chord is bound in two of them, the nearer scope wins. */
export const liveBindings = (state: AppState): readonly Binding[] => {
  const scopes = liveScopes(state);
  const isPast = state.mode.source === 'past';
  return bindingsOf(state).filter(
    (binding) =>
      (isPast || !binding.past) &&
      binding.when?.(state) !== false &&
      binding.scopes.some((scope) => scopes.includes(scope)),
  );
};

/** True when nearer bindings use all keys of this binding, so that it is not listed again. */
export const hiddenBy = (nearer: readonly Binding[], binding: Binding): boolean =>
  binding.chords.length > 0 &&
  nearer.some((near) => binding.chords.every((chord) => near.chords.includes(chord)));
