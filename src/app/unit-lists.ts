/** Serves the view of all units: asks the nodes while it is open, and has a unit watched when a key needs that. */
import type { Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { unitOn } from '../model/lookup.ts';
import type { ViewData } from '../observe/poll/collectors.ts';
import type { EffectOf } from '../state/events.ts';
import { availability, liveBindings } from '../state/keys/bindings.ts';
import { selectedUnit } from '../state/rows.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { App } from './app.ts';

const EVERY_MS = 5000;
/** systemd answers for one unit after the other. A node with many spends at most a tenth of its time on that. */
const REST_TIMES = 10;
const MAX_UNITS_OF_NODE = 2000;
const MAX_UNITS = 100_000;
/** A key that has waited longer would come as a surprise. */
const KEY_WAITS_MS = 15_000;

type Answer = NonNullable<ViewData['unitList']>;
type WatchRequest = EffectOf<'watch-unit'>;

const NOT_CONNECTED: Answer = { list: { units: [], lack: 'not connected' }, atMs: -Infinity, tookMs: 0 };

/** When a node is asked again after this answer. */
const dueMs = ({ list, atMs, tookMs }: Answer): number =>
  list.lack === 'refused' ? Infinity : atMs + Math.max(EVERY_MS, REST_TIMES * tookMs);

/** `watchUnit` handles the effect `watch-unit`; `close` stops asking the nodes. */
export const serveUnitLists = (
  app: Pick<App, 'store' | 'collect' | 'watchUnit'>,
  clock: Clock,
): { readonly watchUnit: (request: WatchRequest) => void; readonly close: () => void } => {
  const { store } = app;
  const answers = new Map<NodeName, Answer>();
  const asked = new Set<NodeName>();
  let hasChanged = false;
  let waiting: (WatchRequest & { readonly untilMs: number }) | undefined;

  const isOpen = (state: AppState): boolean =>
    topFrame(state.ui).view === 'units' && state.held === undefined;

  const publish = (): void => {
    if (!hasChanged || !isOpen(store.getState())) return;
    hasChanged = false;
    store.dispatch({
      kind: 'unit-lists',
      lists: new Map([...answers].map(([node, { list }]) => [node, list])),
    });
  };

  const ask = async (node: NodeName, maxUnits: number): Promise<void> => {
    asked.add(node);
    const { unitList } = await app.collect(node, 'units-view', { maxUnits, lastList: answers.get(node) });
    asked.delete(node);
    if (unitList === undefined || !hasUnitsView(store.getState())) return;
    answers.set(node, unitList);
    hasChanged = true;
    if (asked.size === 0) publish();
  };

  const askDue = ({ inventory, facts }: AppState): void => {
    const maxUnits = Math.min(MAX_UNITS_OF_NODE, Math.ceil(MAX_UNITS / inventory.nodes.length));
    for (const { name } of inventory.nodes) {
      const last = answers.get(name);
      if (facts.links.get(name)?.state !== 'up') {
        hasChanged ||= last !== NOT_CONNECTED;
        answers.set(name, NOT_CONNECTED);
      } else if (!asked.has(name) && clock.monotonic() >= dueMs(last ?? NOT_CONNECTED))
        void ask(name, maxUnits);
    }
  };

  /** Presses the key again once systemd has reported its unit, unless the operator has gone on. */
  const resume = (state: AppState): void => {
    if (waiting === undefined) return;
    const { unit, nodes, command, untilMs } = waiting;
    const row = selectedUnit(state);
    const binding = liveBindings(state).find((one) => one.command === command);
    const isMeant =
      row?.listed.unit === unit && new Set(row.nodes).symmetricDifference(new Set(nodes)).size === 0;
    const isKnown = nodes.every((node) => unitOn(state, node, unit) !== undefined);
    if (isMeant && binding !== undefined && !isKnown && clock.monotonic() < untilMs) return;
    waiting = undefined;
    if (!isMeant || binding === undefined) return;
    const reason = isKnown ? availability(state, binding) : `no data of ${unit} yet: press the key again`;
    store.dispatch(reason === true ? { kind: 'command', command } : { kind: 'refused', reason });
  };

  // The store's clock ticks every second, so this needs no timer. Many answers are shown together.
  const unsubscribe = store.subscribe((state, before) => {
    if (waiting !== undefined) queueMicrotask(() => resume(store.getState()));
    if (isOpen(state)) {
      askDue(state);
      if (Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000)) queueMicrotask(publish);
    } else if (!hasUnitsView(state) && hasUnitsView(before)) {
      answers.clear();
      queueMicrotask(() => store.dispatch({ kind: 'unit-lists', lists: new Map() }));
    }
  });
  const watchUnit = (effect: WatchRequest): void => {
    const isWaiting = app.watchUnit(effect) === 'waits';
    if (!isWaiting) waiting = { ...effect, untilMs: clock.monotonic() + KEY_WAITS_MS };
    else
      store.dispatch({ kind: 'refused', reason: `${effect.unit} is not watched yet: an action still runs` });
  };

  return { watchUnit, close: unsubscribe };
};

const hasUnitsView = ({ ui }: AppState): boolean => ui.stack.some(({ view }) => view === 'units');
