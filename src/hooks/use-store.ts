/** Gives components the store, and the parts of its state that they show. */
import { createContext, use, useSyncExternalStore } from 'react';
import type { AppState } from '../state/state.ts';
import { isStill } from '../state/still.ts';
import type { StateStore } from '../state/store.ts';

export const StoreContext = createContext<StateStore | undefined>(undefined);

/** Throws without a `StoreContext` above. */
export const useStore = (): StateStore => {
  const store = use(StoreContext);
  if (store === undefined) throw new Error('useStore needs a StoreContext above it');
  return store;
};

const drawn = new WeakMap<StateStore, AppState>();

/** The newest state that is worth a frame. Without this, a healthy screen would be rendered anew after each poll. */
const worthAFrame = (store: StateStore): AppState => {
  const [before, now] = [drawn.get(store), store.getState()];
  if (before === now || (before !== undefined && isStill(before, now))) return before;
  drawn.set(store, now);
  return now;
};

/** Renders again when the selected value is another one. `select` must not build a new object at each call. */
export const useSelector = <Value>(select: (state: AppState) => Value): Value => {
  const store = useStore();
  return useSyncExternalStore(store.subscribe, () => select(worthAFrame(store)));
};

/** The whole state, for the pure functions that choose the words. Renders again at every change. */
export const useAppState = (): AppState => useSelector((state) => state);

/** As `useAppState`, but also while the screen is still. It is for the clock, which shows that the console lives. */
export const useLiveState = (): AppState => {
  const store = useStore();
  return useSyncExternalStore(store.subscribe, store.getState);
};
