/** Supplies the units view with its lists and the log of the selected unit, while that view is open. */

import type { CancelTimer, Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp } from '../model/lookup.ts';
import type { UnitList, UnitLog } from '../model/unit-list.ts';
import { createLogSessions } from '../observe/systemd/log-sessions.ts';
import { selectedUnit } from '../state/rows.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { UnitRow } from '../state/units.ts';
import type { App } from './app.ts';

const EVERY_MS = 5000;
/** The lists of a closed view are dropped at this age, so that it does not reopen with outdated states. */
const KEPT_MS = 120_000;
/** The interval is at least this many times the duration of the last listing, to limit the load on systemd. */
const REST_TIMES = 10;
const MAX_UNITS_OF_NODE = 2000;
const MAX_UNITS = 100_000;
const CURSOR_RESTS_MS = 250;
const PREVIEW_LINES = 60;

const isOpen = ({ ui }: AppState): boolean => topFrame(ui).view === 'units';

/** `close` stops asking the nodes. */
export const serveUnitLists = (app: App, clock: Clock) => {
  const { store } = app;
  const answers = new Map<NodeName, UnitList>();
  const asked = new Set<NodeName>();
  let log: UnitLog | undefined;
  let previewed: { node: NodeName; unit: string; cancel?: CancelTimer } = { node: '', unit: '' };

  const publish = (): void => {
    const { unitLists, unitLog, held } = store.getState();
    const hasChanged =
      answers.size !== unitLists.size || [...answers].some(([node, list]) => unitLists.get(node) !== list);
    const isNew = !held && hasChanged;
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
    const request = { maxUnits, lastList: answers.get(node) };
    const { unitList } = await app.collect(node, 'units-view', request);
    asked.delete(node);
    if (unitList !== undefined) answers.set(node, unitList);
    if (asked.size === 0) publish();
  };

  const askDue = (state: AppState): void => {
    const { nodes } = state.inventory;
    for (const { name } of nodes) {
      const { atMs = -Infinity, tookMs = 0, lack } = answers.get(name) ?? {};
      const dueMs = atMs + Math.max(EVERY_MS, REST_TIMES * tookMs);
      if (isLinkUp(state, name) && !asked.has(name) && lack !== 'refused' && clock.monotonic() >= dueMs)
        void ask(name, Math.min(MAX_UNITS_OF_NODE, Math.ceil(MAX_UNITS / nodes.length)));
    }
  };

  const dropOld = ({ ui }: AppState): void => {
    if (ui.stack.some(({ view }) => view === 'units')) return;
    for (const [node, { atMs }] of answers) if (clock.monotonic() - atMs > KEPT_MS) answers.delete(node);
  };

  // The store's clock ticks at least every five seconds, so this needs no timer. Many answers are shown together.
  const unsubscribe = store.subscribe((state, before) => {
    const isNewSecond = Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000);
    if (isOpen(state)) askDue(state);
    else dropOld(state);
    preview(selectedUnit(state));
    if (isNewSecond) queueMicrotask(publish);
  });

  const close = (): void => {
    unsubscribe();
    preview(undefined);
  };
  return { close };
};
