/** Serves the view of all units: asks the nodes while it is open, and has a unit watched when a key needs that. */
import PQueue from 'p-queue';
import type { Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { unitOn } from '../model/lookup.ts';
import type { UnitList } from '../model/unit-list.ts';
import { askUnitList } from '../observe/systemd/unit-list.ts';
import type { EffectOf } from '../state/events.ts';
import { availability, liveBindings } from '../state/keys/bindings.ts';
import { selectedUnit } from '../state/rows.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { App } from './app.ts';

/** The polls of the nodes go on meanwhile. */
const AT_ONCE = 4;
const EVERY_MS = 5000;
/** systemd answers for one unit after the other. A node with many spends at most a tenth of its time on that. */
const REST_TIMES = 10;
const MOST_OF_NODE = 2000;
const MOST_OF_ALL = 100_000;
/** A key that has waited longer would come as a surprise. */
const KEY_WAITS_MS = 15_000;

type Answer = { readonly list: UnitList; readonly atMs: number; readonly dueMs: number };
type Wish = EffectOf<'watch-unit'>;

const NOT_CONNECTED: Answer = { list: { units: [], lack: 'not connected' }, atMs: 0, dueMs: 0 };

/** `watchUnit` handles the effect `watch-unit`; `close` stops asking the nodes. */
export const serveUnitLists = (
  app: Pick<App, 'store' | 'links' | 'watchUnit'>,
  clock: Clock,
): { readonly watchUnit: (wish: Wish) => void; readonly close: () => void } => {
  const { store } = app;
  const queue = new PQueue({ concurrency: AT_ONCE });
  const answers = new Map<NodeName, Answer>();
  const asked = new Set<NodeName>();
  let visit = new AbortController();
  let isNews = false;
  let waiting: (Wish & { readonly untilMs: number }) | undefined;

  const isOpen = (state: AppState): boolean =>
    topFrame(state.ui).view === 'units' && state.held === undefined;

  const publish = (): void => {
    if (!isNews || !isOpen(store.getState())) return;
    isNews = false;
    store.dispatch({
      kind: 'unit-lists',
      lists: new Map([...answers].map(([node, { list }]) => [node, list])),
    });
  };

  const ask = async (node: NodeName, signal: AbortSignal): Promise<void> => {
    const link = app.links?.link(node);
    const state = store.getState();
    if (link === undefined || !isOpen(state)) return;
    const [last, atMs] = [answers.get(node), clock.monotonic()];
    const list = await askUnitList(link, {
      most: Math.min(MOST_OF_NODE, Math.ceil(MOST_OF_ALL / state.inventory.nodes.length)),
      before: last && { list: last.list, ageMs: atMs - last.atMs },
      signal,
    });
    if (signal.aborted) return;
    const restMs = Math.max(EVERY_MS, REST_TIMES * (clock.monotonic() - atMs));
    answers.set(node, { list, atMs, dueMs: list.lack === 'refused' ? Infinity : atMs + restMs });
    isNews = true;
  };

  const askDue = ({ inventory, facts }: AppState): void => {
    const { signal } = visit;
    for (const { name } of inventory.nodes) {
      const last = answers.get(name);
      if (facts.links.get(name)?.state !== 'up') {
        isNews ||= last !== NOT_CONNECTED;
        answers.set(name, NOT_CONNECTED);
      } else if (!asked.has(name) && clock.monotonic() >= (last?.dueMs ?? 0)) {
        asked.add(name);
        void queue.add(async () => {
          await ask(name, signal);
          asked.delete(name);
          if (asked.size === 0) publish();
        });
      }
    }
  };

  /** Presses the key again once systemd has told of its unit, unless the operator has gone on. */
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

  const endVisit = (): void => {
    visit.abort();
    visit = new AbortController();
    answers.clear();
  };

  // The store's clock ticks every second, so this needs no timer. Many answers are shown together.
  const unsubscribe = store.subscribe((state, before) => {
    if (waiting !== undefined) queueMicrotask(() => resume(store.getState()));
    if (isOpen(state)) {
      askDue(state);
      if (Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000)) queueMicrotask(publish);
    } else if (!hasUnits(state) && hasUnits(before)) {
      endVisit();
      queueMicrotask(() => store.dispatch({ kind: 'unit-lists', lists: new Map() }));
    }
  });
  const watchUnit = (effect: Wish): void => {
    const isWaiting = app.watchUnit(effect) === 'waits';
    if (!isWaiting) waiting = { ...effect, untilMs: clock.monotonic() + KEY_WAITS_MS };
    else
      store.dispatch({ kind: 'refused', reason: `${effect.unit} is not watched yet: an action still runs` });
  };

  const close = (): void => {
    unsubscribe();
    queue.clear();
    endVisit();
  };
  return { watchUnit, close };
};

const hasUnits = ({ ui }: AppState): boolean => ui.stack.some(({ view }) => view === 'units');
