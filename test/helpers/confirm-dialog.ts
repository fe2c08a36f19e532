/** Confirms the open dialog as an operator does: with a pause in typing, and then Ctrl-Y. */

import { press } from '../../src/state/keys/resolve.ts';
import type { AppStore } from '../../src/state/store.ts';

export const confirmDialog = (store: Pick<AppStore, 'getState' | 'dispatch'>): void => {
  store.dispatch({ kind: 'quiet' });
  press(store, ['ctrl-y']);
};
