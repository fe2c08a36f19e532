/** Decides whether a key may act now. */
import type { Command } from '../events.ts';
import type { AppState } from '../state.ts';
import type { Binding } from './binding.ts';
import { withKeyLabels } from './bindings.ts';

/** Commands that change no node, but the actions of this console, or prepare one. */
const ACTS_HERE: readonly Command[] = ['cancel-job', 'hold-operation', 'mark'];

/**
 * True when the binding may act now, otherwise the reason. This is the only read-only check among the keys;
 * actions/policy.ts enforces read-only for every action.
 */
export const availability = (state: AppState, binding: Binding): true | string => {
  if (state.mode.source === 'past') {
    const way = state.now === undefined ? '' : '; {now} returns to now';
    if (binding.risk || ACTS_HERE.includes(binding.command)) {
      return withKeyLabels(state, `this is the past: nothing can be changed${way}`);
    }
    if (binding.command === 'logs') return withKeyLabels(state, `a recording holds no logs${way}`);
  }
  if (binding.risk && state.mode.readOnly) return 'read-only: nothing can be changed from here';
  const answer = binding.enabled?.(state) ?? true;
  return answer === true ? true : withKeyLabels(state, answer);
};
