/** Creates the store: events go in, effects come out. No React, no clock, no I/O. */

import { createStore } from 'zustand/vanilla';
import { evaluateCluster } from '../diagnose/evaluate.ts';
import { withFleet } from '../diagnose/fleet/headline.ts';
import { emptyFacts } from '../facts/fold-facts.ts';
import { isolateUnreadable } from '../facts/unreadable-observations.ts';
import type { Observation } from '../model/observation.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import type { Effect } from './effects.ts';
import type { AppEvent } from './events.ts';
import { reduce } from './reduce.ts';
import { type AppState, frameOf, isOneHost } from './state.ts';

type AppInit = Pick<AppState, 'topology' | 'inventory' | 'options' | 'mode' | 'nowMs' | 'timeZone'>;

/** Returns a state without data or selection, in which every verdict is unknown. */
export const initialState = (init: AppInit): AppState => {
  const { topology, inventory, options, nowMs } = init;
  const facts = emptyFacts(expectedTargets(topology, inventory), inventory.nodes, nowMs);
  const fleet = init.mode.isFleet ? {} : undefined;
  const cluster = evaluateCluster({ topology, inventory, facts, options, nowMs });
  return {
    ...init,
    facts,
    fleet,
    cluster: fleet === undefined ? cluster : withFleet(cluster, fleet, nowMs),
    events: [],
    rollouts: [],
    logs: undefined,
    logSessions: 0,
    unitLists: new Map(),
    config: undefined,
    pausedData: undefined,
    laterEvents: [],
    laterActions: [],
    journals: [],
    earlierIncident: undefined,
    earlierActions: [],
    manualActions: [],
    liveStatus: undefined,
    ui: {
      stack: [frameOf(isOneHost(init) && inventory.nodes[0]?.ssh !== undefined ? 'units' : 'tree')],
      remembered: new Map(),
      unfolded: new Set(),
      filter: { text: '', editing: false },
      savedFilters: new Map(),
      helpInFull: false,
      unitSort: 'state',
      marks: new Set(),
      treeMode: isOneHost(init) ? 'dependencies' : 'levels',
      autoBoot: 'due',
      dialog: undefined,
      palette: undefined,
      history: { palette: [], commandLine: [], search: [] },
      notice: undefined,
      acknowledged: new Set(),
      isTerminalHandedOver: false,
      ignored: undefined,
      isMoving: false,
      bodyRows: 16,
      pageLines: 0,
    },
  };
};

/** The part of a store that keys and drawing need. */
export type StateStore = {
  readonly getState: () => AppState;
  /** Applies the event, notifies subscribers, then calls the effect handlers, in that order. */
  readonly dispatch: (event: AppEvent) => void;
  /** Calls the listener after every change; returns a function that unsubscribes it. */
  readonly subscribe: (listener: (state: AppState, previous: AppState) => void) => () => void;
};

export type AppStore = StateStore & {
  /** Adds a handler, which may dispatch events; returns a function that removes it. */
  readonly onEffect: (handler: (effect: Effect) => void) => () => void;
};

export const createAppStore = (init: AppInit): AppStore => createStoreFrom(initialState(init));

export const createStoreFrom = (initial: AppState): AppStore => {
  const store = createStore<AppState>(() => initial);
  const handlers = new Set<(effect: Effect) => void>();
  return {
    getState: store.getState,
    subscribe: store.subscribe,
    onEffect: (handler) => {
      handlers.add(handler);
      return () => handlers.delete(handler);
    },
    dispatch: (event) => {
      const { state, effects } = reduce(store.getState(), event);
      store.setState(state, true);
      for (const effect of effects) for (const handler of handlers) handler(effect);
    },
  };
};

/**
 * Dispatches the observations, or a `tick` if there are none. If the reducer throws, the observations are filtered with
 * `isolateUnreadable` and a notice is shown. Returns the observations that were applied. Rethrows a subscriber's error.
 */
export const dispatchObserved = (
  store: AppStore,
  batch: readonly Observation[],
  moment: Omit<Extract<AppEvent, { readonly kind: 'tick' }>, 'kind'>,
): readonly Observation[] => {
  const stateBefore = store.getState();
  const eventOf = (observations: readonly Observation[]): AppEvent =>
    observations.length === 0 ? { kind: 'tick', ...moment } : { kind: 'observed', observations, ...moment };
  try {
    store.dispatch(eventOf(batch));
    return batch;
  } catch (error) {
    // The state has changed, so the error came from a subscriber and not from the observations.
    if (store.getState() !== stateBefore) throw error;
  }
  const { observations, faults } = isolateUnreadable(batch, (subset) => reduce(stateBefore, eventOf(subset)));
  store.dispatch(eventOf(observations));
  for (const text of new Set(faults)) store.dispatch({ kind: 'notice', text, tone: 'bad' });
  return observations;
};
