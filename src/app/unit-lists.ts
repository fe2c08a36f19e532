/** Supplies the units view with its lists and the log of the selected unit, while that view is open. */

import type { CancelTimer, Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { isSshUp } from '../model/lookup.ts';
import type { UnitList, UnitLog } from '../model/unit-list.ts';
import { createLogSessions } from '../observe/journal/log-sessions.ts';
import { selectedUnit } from '../state/rows.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { UnitRow } from '../state/unit-rows.ts';
import type { App } from './app.ts';

const MIN_INTERVAL_MS = 5000;
/** The lists of a closed view are dropped at this age, so that it does not reopen with outdated states. */
const MAX_AGE_MS = 120_000;
/** The interval is at least this many times the duration of the last listing, to limit the load on systemd. */
const INTERVAL_FACTOR = 10;
const MAX_UNITS_OF_NODE = 2000;
const MAX_UNITS = 100_000;
const PREVIEW_DELAY_MS = 250;
const PREVIEW_LINES = 60;

const isUnitsViewOpen = ({ ui }: AppState): boolean => topFrame(ui).view === 'units';

/** Polls the unit lists, and follows the selected unit's log, into the store until `close` is called. */
export const pollUnitLists = (app: App, clock: Clock) => {
  const { store } = app;
  const listByNode = new Map<NodeName, UnitList>();
  const nodesBeingRead = new Set<NodeName>();
  let log: UnitLog | undefined;
  let previewTarget: { node: NodeName; unit: string; cancel?: CancelTimer } = { node: '', unit: '' };

  /** Copies the lists and the log to the store if they have changed, and the operator has not paused them. */
  const publish = (): void => {
    const { unitLists, unitLog, pausedData } = store.getState();
    const hasChanged =
      listByNode.size !== unitLists.size ||
      [...listByNode].some(([node, list]) => unitLists.get(node) !== list);
    const updatesLists = !pausedData && hasChanged;
    // A paused screen keeps its lines until the cursor moves, which clears `log`.
    const isLogFrozen = pausedData && log && unitLog?.lines.length;
    const updatesLog = log !== unitLog && !isLogFrozen;
    if (updatesLists || updatesLog)
      store.dispatch({
        kind: 'loaded',
        data: { unitLists: updatesLists ? new Map(listByNode) : unitLists, unitLog: log },
      });
  };

  const journal = createLogSessions({
    connection: (node) => app.connections?.connection(node),
    // Each move of the cursor would be a line in the sudo log, and each refusal perhaps a mail.
    sudo: () => false,
    clock,
    use: 'preview',
    buildQuery: (_, { units }) => ({ units, follow: true, lines: PREVIEW_LINES }),
    deliver: ({ batches: [batch], sources }) => {
      const lines = [...(log?.lines ?? []), ...(batch?.entries ?? []).map(({ line }) => line)];
      log = { lines: lines.slice(-PREVIEW_LINES), source: [...sources.values()][0] ?? log?.source };
      publish();
    },
  });

  /** Follows the log of this row's unit once the cursor has stopped on it. Empty names mean that no log is shown. */
  const previewLog = (row: UnitRow | undefined): void => {
    const [node, unit] = row?.listed.isWatchable ? [row.node, row.listed.unit] : ['', ''];
    // The connection may have changed.
    journal.rebind();
    if (node === previewTarget.node && unit === previewTarget.unit) return;
    previewTarget.cancel?.();
    journal.close();
    log = undefined;
    const open = () => journal.open({ session: 0, mode: 'latest', parts: [{ node, units: [unit] }] });
    previewTarget = { node, unit, cancel: unit ? clock.after(PREVIEW_DELAY_MS, open) : undefined };
    queueMicrotask(publish);
  };

  const readList = async (node: NodeName, maxUnits: number): Promise<void> => {
    nodesBeingRead.add(node);
    const request = { maxUnits, lastList: listByNode.get(node) };
    const { unitList } = await app.collect(node, 'units-view', request);
    nodesBeingRead.delete(node);
    if (unitList !== undefined) listByNode.set(node, unitList);
    if (nodesBeingRead.size === 0) publish();
  };

  const readDueLists = (state: AppState): void => {
    const { nodes } = state.inventory;
    for (const { name } of nodes) {
      const { atMs = -Infinity, tookMs = 0, failure } = listByNode.get(name) ?? {};
      const dueMs = atMs + Math.max(MIN_INTERVAL_MS, INTERVAL_FACTOR * tookMs);
      const canQuery = isSshUp(state, name) && !nodesBeingRead.has(name) && failure !== 'refused';
      if (canQuery && clock.monotonic() >= dueMs)
        void readList(name, Math.min(MAX_UNITS_OF_NODE, Math.ceil(MAX_UNITS / nodes.length)));
    }
  };

  const dropOldLists = ({ ui }: AppState): void => {
    if (ui.stack.some(({ view }) => view === 'units')) return;
    for (const [node, { atMs }] of listByNode)
      if (clock.monotonic() - atMs > MAX_AGE_MS) listByNode.delete(node);
  };

  // The store's clock ticks at least every five seconds, so this needs no timer. New lists are published in batches.
  const unsubscribe = store.subscribe((state, before) => {
    const isNewSecond = Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000);
    if (isUnitsViewOpen(state)) readDueLists(state);
    else dropOldLists(state);
    previewLog(selectedUnit(state));
    if (isNewSecond) queueMicrotask(publish);
  });

  const close = (): void => {
    unsubscribe();
    previewLog(undefined);
  };
  return { close };
};
