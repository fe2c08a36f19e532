/**
 * Decides what the screen shows: now, or a moment of the past. Both have a store of their own, so that observations never
 * mix with the past, and nothing that listens to the store of now can be reached from there.
 */
import type { Effect } from './events.ts';
import type { AppState } from './state.ts';
import type { AppStore } from './store.ts';

/** Keys and drawing use whichever store is shown. */
export type ScreenStore = AppStore & {
  /** Shows this store of the past, or now again if there is none. */
  readonly show: (past: AppStore | undefined) => void;
};

export const createScreenStore = (now: AppStore): ScreenStore => {
  let shown = now;
  const listeners = new Set<(state: AppState, previous: AppState) => void>();
  const handlers = new Set<(effect: Effect) => void>();
  const tell = (state: AppState, previous: AppState): void => {
    for (const listener of listeners) listener(state, previous);
  };
  const pass = (effect: Effect): void => {
    for (const handler of handlers) handler(effect);
  };
  const followed = (store: AppStore): (() => void) => {
    const ends = [
      store.onEffect(pass),
      store.subscribe((state, previous) => {
        if (store === shown) tell(state, previous);
      }),
    ];
    return () => {
      for (const end of ends) end();
    };
  };
  followed(now);
  let unfollow = (): void => {};
  return {
    getState: () => shown.getState(),
    dispatch: (event) => shown.dispatch(event),
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    onEffect: (handler) => {
      handlers.add(handler);
      return () => handlers.delete(handler);
    },
    show: (past) => {
      const before = shown.getState();
      unfollow();
      shown = past ?? now;
      unfollow = past === undefined ? () => {} : followed(past);
      tell(shown.getState(), before);
    },
  };
};
