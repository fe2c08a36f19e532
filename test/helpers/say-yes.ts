/** Answers yes like an operator who has read the question: the keyboard was quiet, and the key for yes comes alone. */
import { press } from '../../src/state/keys/resolve.ts';
import type { AppStore } from '../../src/state/store.ts';

export const sayYes = (store: Pick<AppStore, 'getState' | 'dispatch'>): void => {
  store.dispatch({ kind: 'quiet' });
  press(store, ['ctrl-y']);
};
