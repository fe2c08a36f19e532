/** Gives components the store, and the parts of its state that they show. */
import { createContext, use, useRef, useSyncExternalStore } from 'react';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import type { RenderStores } from '../state/should-render.ts';
import type { AppState } from '../state/state.ts';
import type { StateStore } from '../state/store.ts';

export const StoreContext = createContext<RenderStores | undefined>(undefined);

/** How often a component updates: at every state (`live`), at each `cursor` move, or once the cursor is at `rest`. */
type UpdateRate = keyof RenderStores;

/** Returns the store that updates at this pace (see `createRenderStores`). Throws outside a `StoreContext`. */
export const useStore = (rate: UpdateRate = 'live'): StateStore => {
  const stores = use(StoreContext);
  if (stores === undefined) throw new Error('useStore needs a StoreContext above it');
  return stores[rate];
};

/** Selects a value, and renders again when its identity changes. `select` must not build a new object on each call. */
export const useSelector = <Value>(select: (state: AppState) => Value, rate: UpdateRate = 'rest'): Value => {
  const { subscribe, getState } = useStore(rate);
  return useSyncExternalStore(subscribe, () => select(getState()));
};

/** Like `useSelector`, for a `select` that builds small plain objects. The results are compared deeply. */
export const useDerived = <Value>(select: (state: AppState) => Value, rate?: UpdateRate): Value => {
  const last = useRef<Value>(undefined);
  let lastState: AppState | undefined;
  return useSelector((state) => {
    if (state !== lastState) last.current = reuseIfEqual(last.current, select(state));
    lastState = state;
    return last.current as Value;
  }, rate);
};

/** The whole state, for a page that shows much of it. Renders again at every change. */
export const useAppState = (): AppState => useSelector((state) => state);
