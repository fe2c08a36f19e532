/** Supplies the units view with its lists and the log of the selected unit, and watches a unit that a key acts on. */

import type { CancelTimer, Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp, unitOn } from '../model/lookup.ts';
import type { UnitList, UnitLog } from '../model/unit-list.ts';
import { createLogSessions } from '../observe/systemd/log-sessions.ts';
import { hasNoSignalSince } from '../observe/systemd/signal-feed.ts';
import type { EffectOf } from '../state/effects.ts';
import { availability, liveBindings } from '../state/keys/bindings.ts';
import { selectedUnit } from '../state/rows.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { UnitRow } from '../state/units.ts';
import type { App } from './app.ts';

const OPEN_EVERY_MS = 5000;
const CLOSED_EVERY_MS = 120_000;
/** While the view is closed, only timers are shown. systemd signals their changes, so a quiet node is asked seldom. */
const QUIET_EVERY_MS = 900_000;
/** In a large cluster, the interval grows so that on average one node is asked in this time. */
const CLOSED_MS_PER_NODE = 3000;
const CLOSED_NODES_PER_SECOND = 3;
/** The interval is at least this many times the duration of the last listing, to limit the load on systemd. */
const REST_TIMES = 10;
const MAX_UNITS_OF_NODE = 2000;
const MAX_UNITS = 100_000;
/** A key press is dropped after waiting this long for its unit, because a later action would surprise the operator. */
const KEY_WAITS_MS = 15_000;
const CURSOR_RESTS_MS = 250;
const PREVIEW_LINES = 60;

const isOpen = ({ ui }: AppState): boolean => topFrame(ui).view === 'units';

/** `watchUnit` handles the effect `watch-unit`; `close` stops asking the nodes. */
export const serveUnitLists = (app: App, clock: Clock) => {
  const { store } = app;
  const answers = new Map<NodeName, UnitList>();
  const asked = new Set<NodeName>();
  let waiting: (EffectOf<'watch-unit'> & { readonly untilMs: number }) | undefined;
  let log: UnitLog | undefined;
  let previewed: { node: NodeName; unit: string; cancel?: CancelTimer } = { node: '', unit: '' };

  const publish = (): void => {
    const { unitLists, unitLog, held } = store.getState();
    const isNew = !held && [...answers].some(([node, list]) => unitLists.get(node) !== list);
    // A paused screen keeps its lines until the cursor moves.
    if (isNew || (log !== unitLog && !(held && log && unitLog?.lines.length)))
      store.dispatch({
        kind: 'loaded',
        data: { unitLists: isNew ? new Map(answers) : unitLists, unitLog: log },
      });
  };

  const journal = createLogSessions({
    link: (node) => app.links?.link(node),
    // Each move of the cursor would be a line in the sudo log, and each refusal perhaps a mail.
    sudo: () => false,
    clock,
    use: 'preview',
    ask: (_, { units }) => ({ units, follow: true, lines: PREVIEW_LINES }),
    deliver: ({ batches: [batch], sources }) => {
      const lines = [...(log?.lines ?? []), ...(batch?.entries ?? []).map(({ line }) => line)];
      log = { lines: lines.slice(-PREVIEW_LINES), source: [...sources.values()][0] ?? log?.source };
      publish();
    },
  });

  const preview = (row: UnitRow | undefined): void => {
    const [node, unit] = row?.listed.isWatchable ? [row.node, row.listed.unit] : ['', ''];
    // The connection may have changed.
    journal.rebind();
    if (node === previewed.node && unit === previewed.unit) return;
    previewed.cancel?.();
    journal.close();
    log = undefined;
    const open = () => journal.open({ session: 0, mode: 'boot', parts: [{ node, units: [unit] }] });
    previewed = { node, unit, cancel: unit ? clock.after(CURSOR_RESTS_MS, open) : undefined };
    queueMicrotask(publish);
  };

  const ask = async (node: NodeName, maxUnits: number): Promise<void> => {
    asked.add(node);
    const request = { maxUnits, lastList: answers.get(node), withUnloaded: isOpen(store.getState()) };
    const { unitList } = await app.collect(node, 'units-view', request);
    asked.delete(node);
    if (unitList !== undefined) answers.set(node, unitList);
    if (asked.size === 0) publish();
  };

  const askDue = (state: AppState): void => {
    const { nodes } = state.inventory;
    const closedMs = Math.max(CLOSED_EVERY_MS, nodes.length * CLOSED_MS_PER_NODE);
    for (const { name } of nodes) {
      if (!isOpen(state) && asked.size >= CLOSED_NODES_PER_SECOND) return;
      const { atMs = -Infinity, tookMs = 0, lack } = answers.get(name) ?? {};
      const quietMs = !lack && hasNoSignalSince(app.signalFeed(name), atMs) ? QUIET_EVERY_MS : 0;
      const everyMs = isOpen(state) ? OPEN_EVERY_MS : Math.max(closedMs, quietMs);
      const dueMs = atMs + Math.max(everyMs, REST_TIMES * tookMs);
      if (isLinkUp(state, name) && !asked.has(name) && lack !== 'refused' && clock.monotonic() >= dueMs)
        void ask(name, Math.min(MAX_UNITS_OF_NODE, Math.ceil(MAX_UNITS / nodes.length)));
    }
  };

  /** Repeats the waiting key's command once systemd has reported its unit, unless the selection has changed. */
  const resume = (state: AppState): void => {
    if (waiting === undefined) return;
    const { unit, nodes, command, untilMs } = waiting;
    const row = selectedUnit(state);
    const binding = liveBindings(state).find((one) => one.command === command);
    const isStillSelected =
      row !== undefined &&
      [row.listed.unit, row.listed.job].includes(unit) &&
      new Set(row.nodes).symmetricDifference(new Set(nodes)).size === 0;
    const isKnown = nodes.every((node) => unitOn(state, node, unit) !== undefined);
    if (isStillSelected && binding !== undefined && !isKnown && clock.monotonic() < untilMs) return;
    waiting = undefined;
    if (!isStillSelected || binding === undefined) return;
    const reason = isKnown ? availability(state, binding) : `no data of ${unit} yet: press the key again`;
    store.dispatch(
      reason === true ? { kind: 'command', command: binding.command } : { kind: 'refused', reason },
    );
  };

  // The store's clock ticks at least every five seconds, so this needs no timer. Many answers are shown together.
  const unsubscribe = store.subscribe((state, before) => {
    if (waiting !== undefined) queueMicrotask(() => resume(store.getState()));
    const isNewSecond = Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000);
    if (isNewSecond || isOpen(state)) askDue(state);
    preview(selectedUnit(state));
    if (isNewSecond) queueMicrotask(publish);
  });
  const watchUnit = (effect: EffectOf<'watch-unit'>): void => {
    const reason = `${effect.unit} is not watched yet: an action still runs`;
    if (app.watchUnit(effect) === 'waits') store.dispatch({ kind: 'refused', reason });
    else waiting = { ...effect, untilMs: clock.monotonic() + KEY_WAITS_MS };
  };

  const close = (): void => {
    unsubscribe();
    preview(undefined);
  };
  return { watchUnit, close };
};
