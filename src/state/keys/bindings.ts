/**
 * The key table, and the queries on it. Dispatch, footer, help and docs/keys.md are all derived from it. Keys are
 * named only in the folder `tables` and in the `keys` of the configuration. A scope is the view or input in which a
 * key works, and "the past" means that the screen shows a recording.
 */

import { unitSet } from '../../model/topology/service-units.ts';
import type { CustomCommandKey } from '../custom-commands.ts';
import { awaitedInput } from '../dialog.ts';
import { type AppState, topFrame } from '../state.ts';
import { READING_COMMANDS, unitToWatch } from '../unit-commands.ts';
import type { KeyRow, Scope } from './binding.ts';
import { chordLabel } from './chords.ts';
import { withKeys } from './remap.ts';
import { ACTION_KEYS, RARE_ACTION_KEYS } from './tables/actions.ts';
import { BROWSING_KEYS } from './tables/browsing.ts';
import { customCommandBinding } from './tables/custom-commands.ts';
import { GLOBAL_KEYS, LOG_IN_KEY } from './tables/global.ts';
import { DIALOG_KEYS, PALETTE_KEYS, TYPING_KEYS } from './tables/inputs.ts';
import { INSPECTION_KEYS } from './tables/inspections.ts';
import { LOGS_KEYS } from './tables/logs.ts';

const ROWS = [
  ...DIALOG_KEYS,
  ...PALETTE_KEYS,
  LOG_IN_KEY,
  ...ACTION_KEYS,
  ...LOGS_KEYS,
  ...BROWSING_KEYS,
  ...INSPECTION_KEYS,
  ...RARE_ACTION_KEYS,
  ...TYPING_KEYS,
  ...GLOBAL_KEYS,
];

export type Command = (typeof ROWS)[number]['command'] | CustomCommandKey;

export type Binding = KeyRow<Command>;

type WithMode = Pick<AppState, 'mode'>;

/** The default table, without the configured keys. The footer shows keys in this order. */
export const BINDINGS: readonly Binding[] = ROWS;

/** Returns the table with the configured keys and custom commands. */
export const bindingsOf = ({ mode }: WithMode): readonly Binding[] =>
  withKeys(mode.commands ? [...BINDINGS, ...mode.commands.map(customCommandBinding)] : BINDINGS, mode.keys);

/** How to reach a command: its first key, or `:reload` without one. Undefined if the palette has no key either. */
export const keyLabel = (state: WithMode, command: string, ascii = false): string | undefined => {
  const binding = bindingsOf(state).find((one) => one.command === command);
  return binding && bindingLabel(state, binding, ascii);
};

/** As `keyLabel`, for one row of the table. */
export const bindingLabel = (
  state: WithMode,
  { chords: [chord], kind, title }: Binding,
  ascii = false,
): string | undefined => {
  if (chord !== undefined) return chordLabel(chord, ascii);
  const paletteKey = kind === 'move' ? undefined : keyLabel(state, 'palette', ascii);
  return paletteKey && (paletteKey === ':' ? `:${title}` : `${paletteKey} ${title}`);
};

/** Replaces each `{command}` in a text by the way to reach it. */
export const withKeyLabels = (state: WithMode, text: string, ascii = false): string =>
  text.replace(/\{([a-z-]+)\}/gu, (placeholder, name: string) =>
    BINDINGS.some(({ command }) => command === name) ? (keyLabel(state, name, ascii) ?? name) : placeholder,
  );

const DIALOG_SCOPES = {
  reason: 'confirm-reason',
  review: 'confirm-changed',
  typed: 'confirm-typed',
  yes: 'confirm',
} as const;

/** The scopes that are active now, nearest first. An open input or dialog hides the view beneath it. */
export const liveScopes = (state: AppState): readonly Scope[] => {
  const { dialog, filter, palette, commandLine } = state.ui;
  if (dialog !== undefined) return [DIALOG_SCOPES[awaitedInput(dialog)]];
  if (commandLine !== undefined) return ['command-line'];
  if (palette !== undefined) return ['palette'];
  if (state.logs?.search.typing === true && topFrame(state.ui).view === 'logs') return ['logs-search'];
  return filter.editing ? ['filter'] : [topFrame(state.ui).view, 'view'];
};

/** Returns the rows that exist in the open view or input, whether they are enabled or not. */
export const liveBindings = (state: AppState): readonly Binding[] => {
  const scopes = liveScopes(state);
  const isPast = state.mode.source === 'past';
  return bindingsOf(state).filter(
    (binding) =>
      (isPast || !binding.past) &&
      (binding.when === undefined || binding.when(state)) &&
      binding.scopes.some((scope) => scopes.includes(scope)),
  );
};

/** Commands that change no node, but that cancel or prepare an action. They are disabled in the past. */
const ACTION_CONTROLS: readonly Command[] = ['cancel-action', 'mark'];

/**
 * True when the binding may act now, otherwise the reason. This is the only read-only check among the keys;
 * act/run/policy.ts enforces read-only for every action.
 */
export const availability = (state: AppState, binding: Binding): true | string => {
  if (state.mode.source === 'past') {
    const returnHint = state.liveStatus === undefined ? '' : '; {now} returns to the present';
    if (binding.risk || ACTION_CONTROLS.includes(binding.command)) {
      return withKeyLabels(state, `a recording is shown, so nothing can be changed${returnHint}`);
    }
    if (binding.command === 'logs' || binding.command === 'search-journals')
      return withKeyLabels(state, `a recording holds no logs${returnHint}`);
  }
  if (binding.risk && state.mode.readOnly) return 'read-only: nothing can be changed from here';
  const unwatchedUnit = unitToWatch(state, binding);
  if (unwatchedUnit?.listed.isWatchable && READING_COMMANDS.includes(binding.command)) return true;
  // An action would make the unit watched, and its failure would then affect the verdict.
  if (unwatchedUnit && unitSet(state.options.ignoredUnits ?? []).has(unwatchedUnit.listed.unit))
    return 'a unit in ignoreUnits can only be looked at';
  if (unwatchedUnit)
    return (
      unwatchedUnit.listed.isWatchable || 'the type or the name of this unit is not supported for actions'
    );
  const result = binding.enabled?.(state) ?? true;
  return result === true ? true : withKeyLabels(state, result);
};

export const titleOf = (state: AppState, { title, titleNow }: Binding): string => titleNow?.(state) || title;
