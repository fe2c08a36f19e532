/**
 * Switches the screen between the live store and a store that shows a recorded moment. The stores are separate, so that
 * new observations never mix with the past, and no action can be started from there.
 */
import type { AppState } from './state.ts';
import type { StateStore } from './store.ts';

/** Keys and drawing use whichever store is shown. */
export type ScreenStore = StateStore & {
  /** Shows this store of the past, or the live store if there is none. */
  readonly show: (past: StateStore | undefined) => void;
};

export const createScreenStore = (liveStore: StateStore): ScreenStore => {
  let activeStore = liveStore;
  const listeners = new Set<(state: AppState, previous: AppState) => void>();
  const notify = (state: AppState, previous: AppState): void => {
    for (const listener of listeners) listener(state, previous);
  };
  const forwardChanges = (store: StateStore): (() => void) =>
    store.subscribe((state, previous) => {
      if (store === activeStore) notify(state, previous);
    });
  forwardChanges(liveStore);
  let unsubscribePast: (() => void) | undefined;
  return {
    getState: () => activeStore.getState(),
    dispatch: (event) => activeStore.dispatch(event),
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    show: (past) => {
      const previousState = activeStore.getState();
      unsubscribePast?.();
      activeStore = past ?? liveStore;
      unsubscribePast = past && forwardChanges(past);
      notify(activeStore.getState(), previousState);
    },
  };
};
