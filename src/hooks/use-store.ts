/** Gives components the store, and the parts of its state that they show. */
import { createContext, use, useSyncExternalStore } from 'react';
import type { AppState } from '../store/state.ts';
import type { AppStore } from '../store/store.ts';

export const StoreContext = createContext<AppStore | undefined>(undefined);

/** Throws without a `StoreContext` above. */
export const useStore = (): AppStore => {
  const store = use(StoreContext);
  if (store === undefined) throw new Error('useStore needs a StoreContext above it');
  return store;
};

/** Renders again when the selected value is another one. `select` must not build a new object at each call. */
export const useSelector = <Value>(select: (state: AppState) => Value): Value => {
  const store = useStore();
  return useSyncExternalStore(store.subscribe, () => select(store.getState()));
};

/** The whole state, for the pure functions that choose the words. Renders again at every change. */
export const useAppState = (): AppState => useSelector((state) => state);
