/** Decides when a new state is not worth a frame. */

import { oncePerCluster } from '../model/lookup.ts';
import { isActivating, isStopping } from '../model/unit.ts';
import { openRollouts } from './actions.ts';
import { unchangedForMs } from './poll-rate.ts';
import { type AppState, topFrame } from './state.ts';
import type { StateStore } from './store.ts';

/** A cluster that does not change is judged once every JUDGE_MS. A healthy one is rendered once every FRAME_MS. */
const FRAME_MS = 10_000;
const JUDGE_MS = 5000;

const isSamePeriod = (oneMs: number, otherMs: number, periodMs: number): boolean =>
  Math.floor(oneMs / periodMs) === Math.floor(otherMs / periodMs);

/** The fields that every poll changes. */
const POLLED = ['facts', 'cluster', 'trends', 'nowMs'] as const;

const differOnlyIn = <Value extends object>(one: Value, other: Value, keys: readonly (keyof Value)[]) =>
  (Object.keys(other) as (keyof Value)[]).every((key) => other[key] === one[key] || keys.includes(key));

/** From this age on, the screen shows the age of a change in minutes, ms. */
const RECENT_MS = 60_000;

/** The screen counts the seconds of a start or a stop, and those until systemd's next attempt. */
const hasTransition = oncePerCluster(({ instances }) =>
  instances
    .values()
    .some(
      ({ verdict, unit }) =>
        verdict === 'starting' || (verdict !== 'ok' && (isActivating(unit) || isStopping(unit))),
    ),
);

/** True if the cluster is healthy, or if its faults are not changing. */
const isSteady = (state: AppState): boolean =>
  state.cluster.headline.verdict === 'ok' ||
  (unchangedForMs(state) >= RECENT_MS && !hasTransition(state.cluster));

/** True if a main view of a steady cluster is open, and no action runs. */
const isAtRest = (state: AppState): boolean =>
  state.ui.stack.length === 1 &&
  state.held === undefined &&
  openRollouts(state).length === 0 &&
  isSteady(state);

/** True if a `tick` without new observations can be skipped at `nowMs`. */
export const canSkipTick = (state: AppState, nowMs: number): boolean =>
  isAtRest(state) &&
  (state.ui.dialog ?? state.ui.notice) === undefined &&
  isSamePeriod(nowMs, state.nowMs, JUDGE_MS);

/**
 * True if the home view of a healthy cluster is open, and only latencies and ages have changed since a moment ago. Any
 * change of a verdict is an event, and so never waits.
 */
export const isStill = (drawn: AppState, next: AppState): boolean => {
  const [was, is] = [drawn.cluster.headline, next.cluster.headline];
  return (
    is.verdict === 'ok' &&
    isAtRest(next) &&
    isSamePeriod(next.nowMs, drawn.nowMs, FRAME_MS) &&
    differOnlyIn(drawn, next, POLLED) &&
    (['verdict', 'sentence', 'cause', 'here'] as const).every((key) => is[key] === was[key]) &&
    (['links', 'pushed', 'relations', 'rights', 'blindSpots'] as const).every(
      (key) => next.facts[key] === drawn.facts[key],
    ) &&
    next.facts.hosts.size === drawn.facts.hosts.size &&
    next.trends?.measured.size === drawn.trends?.measured.size
  );
};

/** Like `isStill`, but also ignores the steps of a cursor that is still moving. */
const isStillAtRest = (drawn: AppState, next: AppState): boolean => {
  const isMove =
    next.ui.isMoving &&
    // Sorted rows may have changed places since they were drawn, and the cursor goes by the new order.
    topFrame(next.ui).sort === undefined &&
    differOnlyIn(drawn.ui, next.ui, ['stack', 'isMoving']) &&
    differOnlyIn(topFrame(drawn.ui), topFrame(next.ui), ['anchor', 'scroll']);
  const rested = isMove ? { ...next, ui: drawn.ui } : next;
  return differOnlyIn(drawn, rested, []) || isStill(drawn, rested);
};

/** Wraps the store so that its subscribers do not see the states for which `isSkipped` returns true. */
const skipping = (store: StateStore, isSkipped: typeof isStill): StateStore => {
  let drawn = store.getState();
  let latest = drawn;
  const getState = (): AppState => {
    const next = store.getState();
    if (next !== latest && !isSkipped(drawn, next)) drawn = next;
    latest = next;
    return drawn;
  };
  const subscribe: StateStore['subscribe'] = (listener) => {
    let notified = getState();
    return store.subscribe(() => {
      const before = notified;
      notified = getState();
      if (notified !== before) listener(notified, before);
    });
  };
  return { getState, subscribe, dispatch: store.dispatch };
};

/** Returns three views of the store, which notify their subscribers at different rates. */
export const drawnStores = (store: StateStore) => ({
  /** Has every state. Key handling uses this. */
  live: store,
  /** Has every step of the cursor. The rows of lists use this. */
  cursor: skipping(store, isStill),
  /** Updates only when the cursor rests or the cluster changes. All other components use this. */
  rest: skipping(store, isStillAtRest),
});

export type DrawnStores = ReturnType<typeof drawnStores>;
