/** Decides when a new state is not worth a frame. */
import type { NodeName } from '../model/inventory.ts';
import { openRollouts } from './actions.ts';
import { type AppState, topFrame } from './state.ts';
import type { StateStore } from './store.ts';
import { nodesOfOpenPage } from './subjects.ts';

/** A healthy cluster is drawn at each multiple of the first time, and judged at each multiple of the second. */
const FRAME_MS = 10_000;
const JUDGE_MS = 5000;

const isSamePeriod = (oneMs: number, otherMs: number, periodMs: number): boolean =>
  Math.floor(oneMs / periodMs) === Math.floor(otherMs / periodMs);

/** The fields that every poll changes. */
const POLLED = ['facts', 'cluster', 'trends', 'nowMs'] as const;

const differOnlyIn = <Value extends object>(one: Value, other: Value, keys: readonly (keyof Value)[]) =>
  (Object.keys(other) as (keyof Value)[]).every((key) => other[key] === one[key] || keys.includes(key));

/** True if the home view of a healthy cluster is open, and no action runs. */
const isAtRest = (state: AppState): boolean =>
  state.cluster.headline.verdict === 'ok' &&
  state.ui.stack.length === 1 &&
  state.held === undefined &&
  openRollouts(state).length === 0;

/** Whether a judgement without news can be left out at `nowMs`. */
export const canSkipTick = (state: AppState, nowMs: number): boolean =>
  isAtRest(state) &&
  (state.ui.dialog ?? state.ui.notice) === undefined &&
  isSamePeriod(nowMs, state.nowMs, JUDGE_MS);

/**
 * The nodes that must be asked at full speed. During a fault or an action these are all nodes, because a cause may be on
 * any of them. Otherwise they are the nodes of the open page, and those with a finding that `before` did not have.
 */
export const nodesToWake = (state: AppState, before: AppState): readonly NodeName[] => {
  const { findings, counts, instances } = state.cluster;
  const isTroubled =
    counts.ok < instances.size || findings.some(({ role }) => role !== 'warning' && role !== 'notice');
  const isActing = state.ui.dialog !== undefined || openRollouts(state).length > 0;
  if (isTroubled || isActing) return state.inventory.nodes.map(({ name }) => name);
  const added = findings.filter(({ id }) => !before.cluster.findings.some((known) => known.id === id));
  return [...nodesOfOpenPage(state, Infinity), ...added.flatMap(({ nodes }) => nodes)];
};

/**
 * True if the home view of a healthy cluster is open, and only latencies and ages have changed since a moment ago. Any
 * change of a verdict is an event, and so never waits.
 */
export const isStill = (shown: AppState, next: AppState): boolean => {
  const [was, is] = [shown.cluster.headline, next.cluster.headline];
  return (
    isAtRest(next) &&
    isSamePeriod(next.nowMs, shown.nowMs, FRAME_MS) &&
    differOnlyIn(shown, next, POLLED) &&
    (['verdict', 'sentence', 'cause', 'here'] as const).every((key) => is[key] === was[key]) &&
    (['links', 'pushed', 'relations', 'rights', 'changes'] as const).every(
      (key) => next.facts[key] === shown.facts[key],
    ) &&
    next.facts.hosts.size === shown.facts.hosts.size
  );
};

/** As `isStill`, but a cursor that is on its way is no change either. */
const isStillAtRest = (shown: AppState, next: AppState): boolean => {
  const isMove =
    next.ui.isMoving &&
    // Sorted rows may have changed places since they were drawn, and the cursor goes by the new order.
    topFrame(next.ui).sort === undefined &&
    differOnlyIn(shown.ui, next.ui, ['stack', 'isMoving']) &&
    differOnlyIn(topFrame(shown.ui), topFrame(next.ui), ['anchor', 'scroll']);
  const rested = isMove ? { ...next, ui: shown.ui } : next;
  return differOnlyIn(shown, rested, []) || isStill(shown, rested);
};

/** The store without the states that `isSkipped` finds not worth a frame. */
const skipping = (store: StateStore, isSkipped: typeof isStill): StateStore => {
  let shown = store.getState();
  let seen = shown;
  const getState = (): AppState => {
    const next = store.getState();
    if (next !== seen && !isSkipped(shown, next)) shown = next;
    seen = next;
    return shown;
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

/** The store at the three paces at which the screen follows it. */
export const drawnStores = (store: StateStore) => ({
  /** Every state: for keys. */
  live: store,
  /** Every step of the cursor: for its rows. */
  cursor: skipping(store, isStill),
  /** For all else. It follows the cursor when that rests, or with the next change of the cluster. */
  rest: skipping(store, isStillAtRest),
});

export type DrawnStores = ReturnType<typeof drawnStores>;
