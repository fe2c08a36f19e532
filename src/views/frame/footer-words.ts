/** Chooses the keys that the footer lists, and finds the text of the open input. Pure. */

import { interruptedText, leftText } from '../../act/audit/interrupted.ts';
import { isRefused } from '../../state/dialog.ts';
import {
  availability,
  type Binding,
  bindingLabel,
  type Command,
  keyLabel,
  liveBindings,
  titleOf,
} from '../../state/keys/bindings.ts';
import { isOwnKey } from '../../state/own-commands.ts';
import { runningRollout, unreadInterrupted } from '../../state/rollouts.ts';
import type { AppState } from '../../state/state.ts';
import { width } from '../text.ts';

/** Names the interrupted rollout, its remaining targets and the command that continues it; undefined if there is none. */
export const interruptedSentence = (state: AppState): string | undefined => {
  const rollout = unreadInterrupted(state);
  if (rollout === undefined) return undefined;
  const key = state.mode.readOnly ? undefined : keyLabel(state, 'continue-rollout');
  return `${interruptedText(rollout)}: ${leftText(rollout)}.${key === undefined ? '' : ` Type ${key}`}`;
};

/** The text of the open input; undefined if none is open. */
export const typedText = ({ logs, ui: { filter } }: AppState): string | undefined => {
  if (logs?.search.typing === true) return logs.search.text;
  return filter.editing ? filter.text : undefined;
};

export type FooterKey = { readonly label: string; readonly words: string; readonly isOn: boolean };

/** These keys stand at the end of the footer, however little space there is. */
const ALWAYS_NAMED: readonly Command[] = ['palette', 'help', 'back', 'cancel'];
export const KEY_GAP = 2;

/** Lower comes first; equal ones keep the order of the table. */
const rank = (state: AppState, { footer, command }: Binding): number => {
  const isSteering =
    command === 'cancel-action' ||
    (command === 'pause' && (state.held ?? state.logs ?? runningRollout(state)) !== undefined);
  if (footer === 'past' || command === 'log-in' || isSteering) return command === 'cancel-action' ? 1 : 0;
  // While the cluster is healthy, operators open pages and run their own commands more often than they restart.
  return state.cluster.verdict === 'ok' && (isOwnKey(command) || command === 'open' || command === 'logs')
    ? 2
    : 3;
};

/** The keys that do something here, the most likely one first. */
const offered = (state: AppState): readonly Binding[] =>
  liveBindings(state)
    .filter((binding) => {
      const { footer, command } = binding;
      if (footer === undefined || (footer === 'past' && state.mode.source !== 'past')) return false;
      if (typeof footer === 'function' && !footer(state)) return false;
      // The answers to a confirmation are named before they work. A refused plan can only be closed.
      if (state.ui.dialog !== undefined) return command !== 'confirm' || !isRefused(state);
      return availability(state, binding) === true;
    })
    .toSorted((one, other) => rank(state, one) - rank(state, other));

/** Why the key for yes does not work yet. */
const waitText = ({ ui: { dialog, unreadable } }: AppState): string => {
  if (dialog?.awaitsNodes) return 'waits: checking the nodes …';
  if (dialog?.kind === 'confirm' && dialog.update === 'changed') return 'after enter';
  if (dialog?.kind === 'confirm' && dialog.typed !== (dialog.plan.typed ?? '')) return 'after the name';
  return unreadable === undefined ? 'unlocks shortly' : 'after the last page';
};

/** Returns as many keys as fit into `columns`, with those in `ALWAYS_NAMED` last. */
export const footerKeys = (state: AppState, columns: number, ascii: boolean): readonly FooterKey[] => {
  const keyOf = (binding: Binding): FooterKey => {
    const isOn = state.ui.dialog === undefined || availability(state, binding) === true;
    const title = titleOf(state, binding);
    const label = bindingLabel(state, { ...binding, title }, ascii) ?? '';
    if (binding.chords.length === 0) return { label, words: '', isOn };
    // The confirm key works only after a moment or a typed name. Without colours, only its text can show that.
    const isTooEarly = binding.command === 'confirm' && !isOn;
    return { label, words: isTooEarly ? waitText(state) : title, isOn };
  };
  const widthOf = ({ label, words }: FooterKey): number => width(`${label} ${words}`.trim()) + KEY_GAP;
  const isLast = ({ command }: Binding): boolean => ALWAYS_NAMED.includes(command);
  const all = offered(state);
  const last = all.filter(isLast).map(keyOf);
  let space = last.reduce((left, key) => left - widthOf(key), columns + KEY_GAP);
  const first: FooterKey[] = [];
  for (const key of all.filter((one) => !isLast(one)).map(keyOf)) {
    if (widthOf(key) > space) continue;
    first.push(key);
    space -= widthOf(key);
  }
  return [...first, ...last].filter(({ label }) => label !== '');
};
