/** Gives components the store, and the parts of its state that they show. */
import { createContext, use, useRef, useSyncExternalStore } from 'react';
import { share } from '../model/share.ts';
import type { AppState } from '../state/state.ts';
import type { DrawnStores } from '../state/still.ts';
import type { StateStore } from '../state/store.ts';

export const StoreContext = createContext<DrawnStores | undefined>(undefined);

type Pace = keyof DrawnStores;

/** Throws without a `StoreContext` above. */
export const useStore = (pace: Pace = 'live'): StateStore => {
  const stores = use(StoreContext);
  if (stores === undefined) throw new Error('useStore needs a StoreContext above it');
  return stores[pace];
};

/** Renders again when the selected value is another one. `select` must not build a new object at each call. */
export const useSelector = <Value>(select: (state: AppState) => Value, pace: Pace = 'rest'): Value => {
  const { subscribe, getState } = useStore(pace);
  return useSyncExternalStore(subscribe, () => select(getState()));
};

/** For a `select` that builds a few plain objects, such as words: renders again when their contents differ. */
export const useDerived = <Value>(select: (state: AppState) => Value, pace?: Pace): Value => {
  const last = useRef<Value>(undefined);
  let from: AppState | undefined;
  return useSelector((state) => {
    if (state !== from) last.current = share(last.current, select(state));
    from = state;
    return last.current as Value;
  }, pace);
};

/** The whole state, for a page that shows much of it. Renders again at every change. */
export const useAppState = (): AppState => useSelector((state) => state);
