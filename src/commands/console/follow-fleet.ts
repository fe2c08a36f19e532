/** Updates a console whose nodes are known only from Prometheus, and adds the nodes that the operator opens. */

import type { App } from '../../app/app.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { NodeEntry } from '../../config/schema.ts';
import { evaluateFleet } from '../../diagnose/fleet/evaluate-fleet.ts';
import { pause } from '../../lib/pause.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { createPrometheusClient } from '../../observe/prometheus/client.ts';
import { findNodeWithPeers } from '../../observe/prometheus/node-with-peers.ts';
import type { CommandContext } from '../command.ts';
import { type ConfigLoader, followFiles, type StartUpdater } from './watch-files.ts';

/** Querying more often brings no new data, even if Prometheus scrapes every second. */
const MIN_INTERVAL_MS = 2000;
const MAX_INTERVAL_MS = 30_000;
/** Data counts as stale after this many scrape intervals. */
const SCRAPES_TO_STALE = 3;
const MIN_STALE_MS = 60_000;

/**
 * Returns the updater that queries Prometheus periodically, and watches the configuration files. `load` reads the
 * configuration, with the nodes that were opened.
 */
export const followFleet =
  (load: ConfigLoader, { clock }: Pick<CommandContext, 'clock'>): StartUpdater =>
  (app: App) => {
    const { store } = app;
    const stopController = new AbortController();
    let watchedNodes: ReadonlyMap<NodeName, NodeEntry> = new Map();
    const loadWith = (configFile: string | undefined, nodes: Iterable<NodeEntry>): LoadedConfig =>
      load(configFile, { topology: app.config().topology, nodes: [...nodes] });
    const reload = (configFile?: string): LoadedConfig => loadWith(configFile, watchedNodes.values());
    /** Queries Prometheus once. Resolves with the pause before the next query, ms. */
    const refresh = async (): Promise<number> => {
      const { prometheus, topology, cluster } = app.config();
      if (prometheus === undefined) return MAX_INTERVAL_MS;
      const startedMs = clock.monotonic();
      // A changed configuration may name another Prometheus, so no client is kept.
      const client = createPrometheusClient(prometheus);
      const result = await client.pollFleet({ prometheus, topology, cluster });
      await client.close();
      if (stopController.signal.aborted) return 0;
      const { fleet: lastReport } = store.getState();
      if (result.ok) {
        const { node, group } = prometheus;
        const fleet = evaluateFleet({ topology, labels: { node, group }, results: result.answers });
        const staleAfterMs = Math.max(MIN_STALE_MS, SCRAPES_TO_STALE * prometheus.scrapeMs);
        const dataMs = clock.now() - result.ageMs;
        store.dispatch({ kind: 'fleet', report: { fleet, dataMs, staleAfterMs } });
      } else {
        // The last report stays on the screen, with its age.
        const { problem, remedy } = result;
        store.dispatch({ kind: 'fleet', report: { ...lastReport, queryFailure: { problem, remedy } } });
      }
      // A query that takes long is sent less often.
      const tookMs = clock.monotonic() - startedMs;
      const intervalMs = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, prometheus.scrapeMs / 2));
      return Math.max(intervalMs - tookMs, 2 * tookMs);
    };
    const refreshUntilStopped = async (): Promise<void> => {
      while (!stopController.signal.aborted) {
        const pauseMs = await refresh();
        await pause(pauseMs, stopController.signal);
      }
    };
    const notify = (text: string): void => store.dispatch({ kind: 'notice', text, tone: 'bad' });
    /** Adds a node, and the nodes that are opened with it, to those that the console polls itself. */
    const watchNode = async (node: NodeName): Promise<void> => {
      const { prometheus, topology, cluster, file } = app.config();
      if (prometheus === undefined || watchedNodes.has(node)) return;
      const client = createPrometheusClient(prometheus);
      const lookup = await findNodeWithPeers(node, { prometheus, topology, cluster }, client.runQuery);
      await client.close();
      if (stopController.signal.aborted) return;
      if (!lookup.ok) {
        notify(`${lookup.problem}: ${lookup.remedy}`);
        return;
      }
      const nextNodes = new Map(watchedNodes);
      for (const [name, services] of lookup.nodes) nextNodes.set(name, { name, services: [...services] });
      const loaded = loadWith(file, nextNodes.values());
      // A name that cannot be an address must not keep later changes of the file from being loaded.
      if (!loaded.ok && reload(file).ok) {
        notify(`${node} cannot be watched: ${loaded.problems[0]?.message}`);
        return;
      }
      watchedNodes = nextNodes;
      const omittedText =
        lookup.leftOut.length === 0 ? '' : `, without ${sentenceList(lookup.leftOut)}: too many members`;
      app.reload(loaded, `${node} is watched directly now${omittedText}`);
    };
    const fileWatcher = followFiles(app, reload);
    void refreshUntilStopped();
    return {
      ...fileWatcher,
      'watch-node': ({ node }) => watchNode(node),
      stop: () => {
        stopController.abort();
        fileWatcher.stop();
      },
    };
  };
