/** Computes the footer's keys, the text of its open input, and the sentence about an interrupted rollout. Pure. */

import { interruptedText, remainingTargetsText } from '../../act/audit/interrupted.ts';
import { isCustomCommandKey } from '../../state/custom-commands.ts';
import { isRefused, WAITS_FOR_CHECKS } from '../../state/dialog.ts';
import {
  availability,
  type Binding,
  bindingLabel,
  type Command,
  keyLabel,
  liveBindings,
  titleOf,
} from '../../state/keys/bindings.ts';
import { runningRollout, unacknowledgedInterruption } from '../../state/rollouts.ts';
import type { AppState } from '../../state/state.ts';
import { width } from '../text.ts';

/**
 * Names the interrupted rollout, its remaining targets and the command that continues it; undefined if there is none.
 */
export const interruptedSentence = (state: AppState): string | undefined => {
  const rollout = unacknowledgedInterruption(state);
  if (rollout === undefined) return undefined;
  const key = state.mode.readOnly ? undefined : keyLabel(state, 'continue-rollout');
  return `${interruptedText(rollout)}: ${remainingTargetsText(rollout)}.${key === undefined ? '' : ` Type ${key}`}`;
};

/** The text of the open input; undefined if none is open. */
export const typedText = ({ logs, ui: { filter } }: AppState): string | undefined => {
  if (logs?.search.typing === true) return logs.search.text;
  return filter.editing ? filter.text : undefined;
};

export type FooterKey = { readonly label: string; readonly title: string; readonly isEnabled: boolean };

/** These keys stand at the end of the footer, however little space there is. */
const ALWAYS_LISTED: readonly Command[] = ['palette', 'help', 'back', 'cancel'];
export const KEY_GAP = 2;

/** The order of the keys in the footer. Keys of equal rank keep the order of the key table. */
const RANK = { urgent: 0, cancel: 1, frequent: 2, other: 3 };

const rank = (state: AppState, { footer, command }: Binding): number => {
  if (command === 'cancel-action') return RANK.cancel;
  const isPauseRelevant =
    command === 'pause' && (state.pausedData ?? state.logs ?? runningRollout(state)) !== undefined;
  if (footer === 'past' || command === 'log-in' || isPauseRelevant) return RANK.urgent;
  // While the cluster is healthy, operators open pages and run custom commands more often than they restart.
  const isRoutine = isCustomCommandKey(command) || command === 'open' || command === 'logs';
  return state.cluster.verdict === 'ok' && isRoutine ? RANK.frequent : RANK.other;
};

/** The keys that do something here, the most likely one first. */
const offeredBindings = (state: AppState): readonly Binding[] =>
  liveBindings(state)
    .filter((binding) => {
      const { footer, command } = binding;
      if (footer === undefined || (footer === 'past' && state.mode.source !== 'past')) return false;
      if (typeof footer === 'function' && !footer(state)) return false;
      // The keys of a confirmation are listed even before they are enabled. A refused plan can only be closed.
      if (state.ui.dialog !== undefined) return command !== 'confirm' || !isRefused(state);
      return availability(state, binding) === true;
    })
    .toSorted((one, other) => rank(state, one) - rank(state, other));

const UNLOCKS_SHORTLY = 'unlocks shortly';

/** Why the key for yes does not work yet. */
const confirmDisabledText = ({ ui: { dialog, unreadable } }: AppState): string => {
  if (dialog?.awaitsNodes) return WAITS_FOR_CHECKS;
  if (dialog?.kind === 'confirm' && dialog.update === 'changed') return 'after enter';
  if (dialog?.kind === 'confirm' && dialog.typed !== (dialog.plan.confirmationText ?? ''))
    return 'after the name';
  return unreadable === undefined ? UNLOCKS_SHORTLY : 'after the last page';
};

/** The keys that accept a plan work only after a moment or a typed name. Without colours, only text can show that. */
const tooEarlyText = (state: AppState, { command }: Binding): string | undefined => {
  if (command === 'confirm') return confirmDisabledText(state);
  return command === 'acknowledge-change' ? UNLOCKS_SHORTLY : undefined;
};

/** Titles that depend on the layout, and replace those of the key table. */
export type KeyTitles = Readonly<Partial<Record<Command, string>>>;

/** Returns as many keys as fit into `columns`, with those in `ALWAYS_LISTED` last. */
export const footerKeys = (
  state: AppState,
  columns: number,
  ascii: boolean,
  titles: KeyTitles = {},
): readonly FooterKey[] => {
  const keyOf = (binding: Binding): FooterKey => {
    const isEnabled = state.ui.dialog === undefined || availability(state, binding) === true;
    const title = titles[binding.command] ?? titleOf(state, binding);
    const label = bindingLabel(state, { ...binding, title }, ascii) ?? '';
    if (binding.chords.length === 0) return { label, title: '', isEnabled };
    return { label, title: isEnabled ? title : (tooEarlyText(state, binding) ?? title), isEnabled };
  };
  const widthOf = ({ label, title }: FooterKey): number => width(`${label} ${title}`.trim()) + KEY_GAP;
  const isTrailing = ({ command }: Binding): boolean => ALWAYS_LISTED.includes(command);
  const bindings = offeredBindings(state);
  const trailingKeys = bindings.filter(isTrailing).map(keyOf);
  let space = trailingKeys.reduce((remaining, key) => remaining - widthOf(key), columns + KEY_GAP);
  const leadingKeys: FooterKey[] = [];
  for (const key of bindings.filter((one) => !isTrailing(one)).map(keyOf)) {
    if (widthOf(key) > space) continue;
    leadingKeys.push(key);
    space -= widthOf(key);
  }
  return [...leadingKeys, ...trailingKeys].filter(({ label }) => label !== '');
};
