/** Keeps the versions of the services and their pending updates current, by reading one node at a time. */

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp } from '../model/lookup.ts';
import type { NodeUnits } from '../model/observation.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { SMALL_CLUSTER } from '../model/topology/check-schedule.ts';
import { hasProcesses } from '../model/unit.ts';
import { lowPriority } from '../observe/ssh/low-priority.ts';
import { shellOn } from '../observe/systemd/shell.ts';
import { readVersions } from '../observe/systemd/versions.ts';
import type { AppState } from '../state/state.ts';
import { topFrame } from '../state/state.ts';
import { nodesOfOpenPage } from '../state/subjects.ts';
import { isFilteringForUpdates } from '../state/versions.ts';
import type { App } from './app.ts';

/** No signal reports an update, so a node is read again after this time, ms. */
const IDLE_EVERY_MS = 900_000;
/** The same while the operator looks at the versions. In a large cluster, `perNodeMs` for each node is longer. */
const IN_USE = { everyMs: 20_000, perNodeMs: 3000 };
/** The same after a unit of the node has changed its state. A crash loop does that all the time. */
const CHANGED_EVERY_MS = 10_000;
/** In a large cluster, readings that nobody waits for begin at least this far apart, ms. */
const SPACING_MS = 3000;

/** `atMs` is monotonic. `units` shows whether the node has changed since. */
type Reading = { readonly atMs: number; readonly units: string };

const unitStates = ({ bootId, units }: NodeUnits): string =>
  [bootId, ...units.filter(hasProcesses).map(({ stateChangeMs }) => stateChangeMs)].join();

const isInUse = (state: AppState): boolean =>
  topFrame(state.ui).tab === 'versions' || isFilteringForUpdates(state);

const intervalMs = (state: AppState, snapshot: NodeUnits, last: Reading): number => {
  if (state.cluster.verdict === 'ok' && unitStates(snapshot) !== last.units) return CHANGED_EVERY_MS;
  if (!isInUse(state)) return IDLE_EVERY_MS;
  return Math.max(IN_USE.everyMs, IN_USE.perNodeMs * state.inventory.nodes.length);
};

/** Returns the function that stops the reading. */
export const serveVersions = (app: App, clock: Clock): (() => void) => {
  const { store } = app;
  const readings = new Map<NodeName, Reading>();
  const closing = new AbortController();
  let isReading = false;
  let lastBegunMs = -Infinity;

  const readIfDue = async (node: NodeName): Promise<void> => {
    const state = store.getState();
    const snapshot = state.facts.units.get(node);
    const link = isLinkUp(state, node) && app.links?.link(node);
    const last = readings.get(node);
    if (!link || !snapshot || closing.signal.aborted) return;
    if (last && clock.monotonic() - last.atMs < intervalMs(state, snapshot, last)) return;
    const isSpaced = state.inventory.nodes.length > SMALL_CLUSTER && !isInUse(state);
    if (isSpaced && clock.monotonic() - lastBegunMs < SPACING_MS) return;
    lastBegunMs = clock.monotonic();
    readings.set(node, { atMs: clock.monotonic(), units: unitStates(snapshot) });
    const answer = await readVersions(
      shellOn(lowPriority(link), { signal: closing.signal }),
      snapshot,
      clock,
    );
    const { versions } = store.getState();
    if (answer && !closing.signal.aborted && !isDeepStrictEqual(answer, versions?.get(node)))
      store.dispatch({ kind: 'loaded', data: { versions: new Map(versions).set(node, answer) } });
  };
  const dueMs = (state: AppState, node: NodeName): number => {
    const snapshot = state.facts.units.get(node);
    const last = readings.get(node);
    if (last && snapshot) return last.atMs + intervalMs(state, snapshot, last);
    return nodesOfOpenPage(state).includes(node) ? -1 : 0;
  };
  const readAll = async (state: AppState): Promise<void> => {
    isReading = true;
    for (const { name } of sortByScores(state.inventory.nodes, (node) => [-dueMs(state, node.name)]))
      await readIfDue(name);
    isReading = false;
  };
  // The store's clock ticks every few seconds. The first verdict and a boot need the nodes' time more.
  const unsubscribe = store.subscribe((state, before) => {
    const isNewSecond = Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000);
    if (isNewSecond && !isReading && !['unknown', 'starting'].includes(state.cluster.verdict))
      void readAll(state);
  });
  return () => {
    unsubscribe();
    closing.abort();
  };
};
