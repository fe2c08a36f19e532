/** Keeps the versions of the services and their pending updates current, by reading one node at a time. */

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../lib/clock.ts';
import { hasNoRights } from '../model/actions/permissions.ts';
import type { NodeName } from '../model/inventory.ts';
import { isSshUp } from '../model/lookup.ts';
import type { NodeUnits } from '../model/observation.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { SMALL_CLUSTER_NODES } from '../model/topology/check-schedule.ts';
import { hasProcesses } from '../model/unit-state.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { readVersions } from '../observe/software/versions.ts';
import { lowPriority } from '../observe/ssh/low-priority.ts';
import type { RootAccess } from '../observe/sudo/as-root.ts';
import type { AppState } from '../state/state.ts';
import { topFrame } from '../state/state.ts';
import { nodesOfOpenPage } from '../state/subjects.ts';
import { isFilteringForUpdates } from '../state/versions.ts';
import type { App } from './app.ts';
import { shouldCheckRights } from './polling.ts';

/** No signal reports an update, so a node is read again after this time, ms. */
const IDLE_EVERY_MS = 900_000;
/** The interval while the operator looks at the versions. In a large cluster, `perNodeMs` for each node is longer. */
const WHILE_DISPLAYED = { everyMs: 20_000, perNodeMs: 3000 };
/** The interval after a unit of the node has changed its state. A crash loop does that all the time. */
const CHANGED_EVERY_MS = 10_000;
/** In a large cluster, readings that nobody waits for begin at least this far apart, ms. */
const SPACING_MS = 3000;

/** `atMs` is monotonic. `units` is a fingerprint of the unit states, which shows whether they have changed since. */
type Reading = { readonly atMs: number; readonly units: string };

const unitsFingerprint = ({ bootId, units }: NodeUnits): string =>
  [bootId, ...units.filter(hasProcesses).map(({ stateChangeMs }) => stateChangeMs)].join();

const areVersionsDisplayed = (state: AppState): boolean =>
  topFrame(state.ui).tab === 'versions' || isFilteringForUpdates(state);

const intervalMs = (state: AppState, snapshot: NodeUnits, lastReading: Reading): number => {
  if (state.cluster.verdict === 'ok' && unitsFingerprint(snapshot) !== lastReading.units)
    return CHANGED_EVERY_MS;
  if (!areVersionsDisplayed(state)) return IDLE_EVERY_MS;
  return Math.max(WHILE_DISPLAYED.everyMs, WHILE_DISPLAYED.perNodeMs * state.inventory.nodes.length);
};

/** sudo is asked only where plasmatop checks the account's rights anyway, and has found some. */
const unattendedRootAccess = (app: App, { facts }: AppState, node: NodeName): RootAccess | undefined => {
  const config = app.config();
  const rights = facts.rights.get(node);
  const mayUseSudo = config.ssh.sudo && shouldCheckRights(config) && rights && !hasNoRights(rights);
  return config.readOnly ? undefined : { mode: mayUseSudo ? 'silent' : 'none' };
};

/** Reads the versions of each node into the store when they are due. Returns the function that stops this. */
export const pollVersions = (app: App, clock: Clock): (() => void) => {
  const { store } = app;
  const readings = new Map<NodeName, Reading>();
  const closeController = new AbortController();
  let isReading = false;
  let lastStartMs = -Infinity;

  const readIfDue = async (node: NodeName): Promise<void> => {
    const state = store.getState();
    const snapshot = state.facts.units.get(node);
    const connection = isSshUp(state, node) && app.connections?.connection(node);
    const lastReading = readings.get(node);
    if (!connection || !snapshot || closeController.signal.aborted) return;
    if (lastReading && clock.monotonic() - lastReading.atMs < intervalMs(state, snapshot, lastReading))
      return;
    const isSpaced = state.inventory.nodes.length > SMALL_CLUSTER_NODES && !areVersionsDisplayed(state);
    if (isSpaced && clock.monotonic() - lastStartMs < SPACING_MS) return;
    lastStartMs = clock.monotonic();
    readings.set(node, { atMs: clock.monotonic(), units: unitsFingerprint(snapshot) });
    const nodeVersions = await readVersions(
      shellOn(lowPriority(connection), { signal: closeController.signal }),
      snapshot,
      clock,
      { access: unattendedRootAccess(app, state, node), previous: state.versions?.get(node)?.libraries },
    );
    const { versions } = store.getState();
    if (
      nodeVersions &&
      !closeController.signal.aborted &&
      !isDeepStrictEqual(nodeVersions, versions?.get(node))
    )
      store.dispatch({ kind: 'loaded', data: { versions: new Map(versions).set(node, nodeVersions) } });
  };
  /** Returns the monotonic time at which the node is due. The values -1 and 0 sort before every real time. */
  const dueMs = (state: AppState, node: NodeName): number => {
    const snapshot = state.facts.units.get(node);
    const lastReading = readings.get(node);
    if (lastReading && snapshot) return lastReading.atMs + intervalMs(state, snapshot, lastReading);
    // Nodes that were never read come first, beginning with those on the open page.
    return nodesOfOpenPage(state).includes(node) ? -1 : 0;
  };
  const readAll = async (state: AppState): Promise<void> => {
    isReading = true;
    for (const { name } of sortByScores(state.inventory.nodes, (node) => [-dueMs(state, node.name)]))
      await readIfDue(name);
    isReading = false;
  };
  // The store's clock ticks every few seconds. Reading waits for the first verdict and for the end of a boot.
  const unsubscribe = store.subscribe((state, before) => {
    const isNewSecond = Math.floor(state.nowMs / 1000) !== Math.floor(before.nowMs / 1000);
    if (isNewSecond && !isReading && !['unknown', 'starting'].includes(state.cluster.headline.verdict))
      void readAll(state);
  });
  return () => {
    unsubscribe();
    closeController.abort();
  };
};
