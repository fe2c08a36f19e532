/** Decides which changes of the state need no new frame, to save CPU time and terminal output in a steady cluster. */

import { oncePerCluster } from '../model/lookup.ts';
import { isActivating, isStopping } from '../model/unit-state.ts';
import { openRollouts } from './actions.ts';
import { unchangedForMs } from './poll-rate.ts';
import { type AppState, topFrame } from './state.ts';
import type { StateStore } from './store.ts';

/** A healthy cluster that does not change is rendered at this interval. */
const IDLE_RENDER_MS = 10_000;
/** A cluster without news is evaluated at these intervals: while it changes, during a recent fault, and otherwise. */
const EVALUATION_MS = { changing: 1000, fault: 2000, steady: 5000 };
/** A cluster counts as changing for this long after an event, ms. */
const CHANGING_MS = 4000;

const isSamePeriod = (oneMs: number, otherMs: number, periodMs: number): boolean =>
  Math.floor(oneMs / periodMs) === Math.floor(otherMs / periodMs);

/** The fields that every poll changes. */
const POLLED_FIELDS = ['facts', 'cluster', 'trends', 'nowMs'] as const;

const differOnlyIn = <Value extends object>(one: Value, other: Value, keys: readonly (keyof Value)[]) =>
  (Object.keys(other) as (keyof Value)[]).every((key) => other[key] === one[key] || keys.includes(key));

/** From this age on, the screen shows the age of a change in minutes, ms. */
const RECENT_MS = 60_000;

/** True if a unit is starting, stopping or about to be retried. The screen then shows a counter of seconds. */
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

/** True if a main view is open, and no action runs. */
const isOnlyWatching = (state: AppState): boolean =>
  state.ui.stack.length === 1 && state.pausedData === undefined && openRollouts(state).length === 0;

const isIdle = (state: AppState): boolean => isOnlyWatching(state) && isSteady(state);

/** How often the cluster is evaluated while only routine observations arrive, ms; 0 for every tick. */
const evaluationIntervalMs = (state: AppState): number => {
  if (!isOnlyWatching(state) || (state.ui.dialog ?? state.ui.notice) !== undefined) return 0;
  if (isSteady(state)) return EVALUATION_MS.steady;
  const isChanging = unchangedForMs(state) < CHANGING_MS || hasTransition(state.cluster);
  return isChanging ? EVALUATION_MS.changing : EVALUATION_MS.fault;
};

/** True if a `tick` without new observations can be skipped at `nowMs`. */
export const canSkipTick = (state: AppState, nowMs: number): boolean => {
  const intervalMs = evaluationIntervalMs(state);
  return intervalMs > 0 && isSamePeriod(nowMs, state.nowMs, intervalMs);
};

/** A change of any of these fields is rendered at once. */
const VISIBLE_HEADLINE_FIELDS = ['verdict', 'sentence', 'cause', 'localProblem'] as const;
const VISIBLE_FACTS = ['connections', 'pushed', 'relations', 'rights', 'blindSpots'] as const;

/**
 * True if the home view of a healthy cluster is open, and only latencies and ages have changed since a moment ago. Any
 * change of a verdict is an event, and so never waits.
 */
export const canSkipRender = (rendered: AppState, next: AppState): boolean => {
  const oldHeadline = rendered.cluster.headline;
  const newHeadline = next.cluster.headline;
  return (
    newHeadline.verdict === 'ok' &&
    isIdle(next) &&
    isSamePeriod(next.nowMs, rendered.nowMs, IDLE_RENDER_MS) &&
    differOnlyIn(rendered, next, POLLED_FIELDS) &&
    VISIBLE_HEADLINE_FIELDS.every((key) => newHeadline[key] === oldHeadline[key]) &&
    VISIBLE_FACTS.every((key) => next.facts[key] === rendered.facts[key]) &&
    next.facts.hosts.size === rendered.facts.hosts.size &&
    next.trends?.measured.size === rendered.trends?.measured.size
  );
};

/** Like `canSkipRender`, but also ignores the steps of a cursor that is still moving. */
const canSkipRenderIgnoringCursor = (rendered: AppState, next: AppState): boolean => {
  const isOnlyCursorMove =
    next.ui.isMoving &&
    // Sorted rows may have changed places since they were drawn, and the cursor goes by the new order.
    topFrame(next.ui).sort === undefined &&
    differOnlyIn(rendered.ui, next.ui, ['stack', 'isMoving']) &&
    differOnlyIn(topFrame(rendered.ui), topFrame(next.ui), ['anchor', 'scroll']);
  const withoutCursorMove = isOnlyCursorMove ? { ...next, ui: rendered.ui } : next;
  return differOnlyIn(rendered, withoutCursorMove, []) || canSkipRender(rendered, withoutCursorMove);
};

/** Wraps the store so that its subscribers do not see the states for which `isSkipped` returns true. */
const filteredStore = (store: StateStore, isSkipped: typeof canSkipRender): StateStore => {
  let rendered = store.getState();
  let latest = rendered;
  const getState = (): AppState => {
    const next = store.getState();
    if (next !== latest && !isSkipped(rendered, next)) rendered = next;
    latest = next;
    return rendered;
  };
  const subscribe: StateStore['subscribe'] = (listener) => {
    let lastNotified = getState();
    return store.subscribe(() => {
      const previous = lastNotified;
      lastNotified = getState();
      if (lastNotified !== previous) listener(lastNotified, previous);
    });
  };
  return { getState, subscribe, dispatch: store.dispatch };
};

/** Returns three views of the store, which notify their subscribers at different rates. */
export const createRenderStores = (store: StateStore) => ({
  /** Has every state. Key handling uses this. */
  live: store,
  /** Has every step of the cursor. The rows of lists use this. */
  cursor: filteredStore(store, canSkipRender),
  /** Updates only when the cursor rests or the cluster changes. All other components use this. */
  rest: filteredStore(store, canSkipRenderIgnoringCursor),
});

export type RenderStores = ReturnType<typeof createRenderStores>;
