/**
 * Decides what the screen shows: now, or a moment of the past. Both have a store of their own, so that observations never
 * mix with the past, and the effect handlers of now cannot be reached from there.
 */
import type { AppState } from './state.ts';
import type { StateStore } from './store.ts';

/** Keys and drawing use whichever store is shown. */
export type ScreenStore = StateStore & {
  /** Shows this store of the past, or now again if there is none. */
  readonly show: (past: StateStore | undefined) => void;
};

export const createScreenStore = (now: StateStore): ScreenStore => {
  let active = now;
  const listeners = new Set<(state: AppState, previous: AppState) => void>();
  const notify = (state: AppState, previous: AppState): void => {
    for (const listener of listeners) listener(state, previous);
  };
  const follow = (store: StateStore): (() => void) =>
    store.subscribe((state, previous) => {
      if (store === active) notify(state, previous);
    });
  follow(now);
  let unfollowPast: (() => void) | undefined;
  return {
    getState: () => active.getState(),
    dispatch: (event) => active.dispatch(event),
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    show: (past) => {
      const before = active.getState();
      unfollowPast?.();
      active = past ?? now;
      unfollowPast = past && follow(past);
      notify(active.getState(), before);
    },
  };
};
