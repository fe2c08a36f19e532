/**
 * Discovers the services of nodes that no topology file describes, for the console and for single commands. If the
 * nodes turn out to run PlasmaCloud, the built-in topology of that platform is used instead.
 */

import { isDeepStrictEqual } from 'node:util';
import type { App } from '../../app/app.ts';
import { saveClusterIdentity } from '../../config/identity.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { statePath } from '../../config/paths.ts';
import { readServiceHistory } from '../../config/service-history.ts';
import { builtinTopology } from '../../config/topology/builtin.ts';
import type { Config } from '../../config/types.ts';
import { discover, hasUnits } from '../../discovery/discover.ts';
import type { DiscoveryResult } from '../../discovery/discovery-result.ts';
import type { DiscoverOptions } from '../../discovery/discovery-state.ts';
import { prepareToSave } from '../../discovery/last-result.ts';
import { syncDiscoveryMemory } from '../../discovery/memory-file.ts';
import { forgetRejections, skipRejected } from '../../discovery/rejections.ts';
import { isSettled } from '../../discovery/settling.ts';
import {
  type DiscoveredTopology,
  EMPTY_DISCOVERY,
  hasUnprobedServices,
  toDiscoveredTopology,
} from '../../discovery/to-topology.ts';
import type { CancelTimer } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import { pick } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import { plural } from '../../model/text/phrases.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { createProber, type Prober } from '../../observe/checks/prober.ts';
import type { KnownRoutes } from '../../observe/checks/routes.ts';
import type { SshPool } from '../../observe/ssh/pool.ts';
import { hasNoSignalSince } from '../../observe/systemd/signal-feed.ts';
import type { AppState } from '../../state/state.ts';
import type { CommandContext } from '../command.ts';
import { type ConfigLoader, followFiles, type StartUpdater } from '../console/watch-files.ts';
import { openConnections, untilState } from '../live.ts';

/** The time between two searches that found nothing. */
export const RETRY_MS = 5000;
const SNAPSHOT_WAIT_MS = 1000;
/** Each result that is shown restarts all readings. Where every unit runs, the ports get this long to be probed first. */
const PROBING_WAIT_MS = 2500;
/** The search for dependencies waits this long for the first verdict, which it would delay. */
const VERDICT_WAIT_MS = 5000;
/** How often an open console looks for new services. A service is added once it has been seen twice in a row. */
const WATCH_MS = 10_000;

/**
 * How many times the nodes' network connections are listed: for a console that stays open, for a single command, and to
 * write files, which takes half a minute. One round would miss the connections that are open for moments only.
 */
const ROUNDS = { console: 20, command: 2, files: 15 } as const;

/** The configuration and the connections are read on each use, because they may change while a console is open. */
type ClusterAccess = {
  readonly config: () => Config;
  readonly connections: SshPool | undefined;
  readonly knownRoutes?: KnownRoutes;
};

/** Yields the result so far whenever it changes. Yields nothing if no node can be reached. */
async function* findServices(
  cluster: ClusterAccess,
  options: Pick<DiscoverOptions, 'rounds' | 'watchMs' | 'isQuietFor' | 'isSensitive'>,
  { clock, random, stopped, ...environment }: CommandContext,
): AsyncGenerator<DiscoveryResult> {
  const { knownRoutes } = cluster;
  const connection = (node: NodeName) => cluster.connections?.connection(node);
  /** The settings on which the results of the prober depend. */
  const settings = () => pick(cluster.config(), 'tls', 'credentials');
  const openProber = (proberSettings = settings()) => {
    const { timeoutMs } = cluster.config().poll;
    return {
      proberSettings,
      prober: createProber({ ...proberSettings, timeoutMs, clock, random, connection, knownRoutes }),
    };
  };
  let latest = openProber();
  const probers = [latest.prober];
  const close = async (): Promise<void> => {
    await Promise.all(probers.map((prober) => prober.close()));
  };
  const probe: Prober['probe'] = (target, signal) => {
    if (!isDeepStrictEqual(latest.proberSettings, settings())) {
      latest = openProber();
      probers.push(latest.prober);
    }
    return latest.prober.probe(target, signal);
  };
  // This file lists the requests that services have rejected, so that later runs do not repeat them.
  const rejectedRequestsFile = `${statePath(environment, 'clusters')}/${cluster.config().inventory.id}.rejected`;
  // An operator who runs `discover` may have changed a service, so that command sends every request again.
  if (options.rounds === ROUNDS.files) forgetRejections(rejectedRequestsFile);
  try {
    yield* discover({
      nodes: () => cluster.config().inventory.nodes.map((node) => pick(node, 'name', 'address', 'via')),
      connection,
      prober: { probe: skipRejected(probe, rejectedRequestsFile, clock.now, settings), close },
      ignored: () => cluster.config().ignoredUnits,
      settings,
      signal: stopped,
      ...options,
    });
  } finally {
    await close();
  }
}

/** Adds the services and dependencies that earlier runs saw, and saves the result for later runs. */
const mergeWithEarlierRuns = (
  result: DiscoveryResult,
  config: Config,
  context: CommandContext,
): DiscoveryResult => {
  saveClusterIdentity(config);
  const runs = new Map(readServiceHistory(config).map(({ name, lastRuns }) => [name, lastRuns]));
  const ignoredUnits = unitSet(config.ignoredUnits);
  const wasRunning: DiscoveryResult['wasRunning'] = ({ name, unit }, node) =>
    !ignoredUnits.has(unit) && runs.get(name)?.some((run) => run.node === node) === true;
  return syncDiscoveryMemory({ ...result, wasRunning }, context, context.clock.now(), config.inventory.id);
};

/** Resolves with the result of the last round; undefined when no node could be reached. */
export const discoverThoroughly = async (
  config: Config,
  context: CommandContext,
): Promise<DiscoveryResult | undefined> => {
  const connections = openConnections(config, context);
  let lastResult: DiscoveryResult | undefined;
  let resultCount = 0;
  const cluster = { config: () => config, connections };
  try {
    for await (const result of findServices(cluster, { rounds: ROUNDS.files }, context)) {
      // The first result has only one node and no services, so the progress line waits for the second.
      if (resultCount === 1)
        context.stderr.write(
          `plasmatop: ${plural(result.draft.services.length, 'service')} on ${plural(result.nodes.length, 'node')}; detecting their dependencies, which takes half a minute …\n`,
        );
      lastResult = result;
      resultCount += 1;
    }
  } finally {
    await connections?.close();
  }
  return lastResult;
};

/** Returns true if the nodes run PlasmaCloud. `isComplete`: the other nodes have had time to answer, too. */
const runsPlasmaCloud = (result: DiscoveryResult, isComplete = true): boolean =>
  hasUnits(result, new Set(builtinTopology().services.map(({ unit }) => unit)), isComplete);

/**
 * Discovers the services for a one-off command, and saves them for the next. The first complete result, which may still
 * lack dependencies, is offered to `isEnough`. If that accepts it, the search goes on only to be saved. Resolves with `EMPTY_DISCOVERY` if no node answers, and with undefined if
 * the built-in topology fits.
 */
export const discoverQuickly = async (
  config: Config,
  connections: SshPool | undefined,
  context: CommandContext,
  isEnough?: (result: DiscoveredTopology) => Promise<boolean>,
): Promise<DiscoveredTopology | undefined> => {
  let lastResult: DiscoveryResult | undefined;
  let offer = isEnough;
  const cluster = { config: () => config, connections };
  const { canSave, save } = prepareToSave(config, context, { connections, signal: context.stopped });
  for await (const result of findServices(cluster, { rounds: ROUNDS.command }, context)) {
    if (runsPlasmaCloud(result, lastResult !== undefined)) return undefined;
    lastResult = result;
    const isIncomplete = result.silent.length > 0 || result.nodes.some(({ hidesSockets }) => hidesSockets);
    if (isIncomplete || result.draft.services.length === 0 || hasUnprobedServices(result)) continue;
    const isAccepted = offer?.(toDiscoveredTopology(mergeWithEarlierRuns(result, config, context)));
    offer = undefined;
    if (isAccepted && !(await canSave(result)) && (await isAccepted)) break;
  }
  if (lastResult === undefined) return EMPTY_DISCOVERY;
  const discovered = toDiscoveredTopology(mergeWithEarlierRuns(lastResult, config, context));
  if (!context.stopped.aborted && !hasUnprobedServices(lastResult)) await save(lastResult, discovered);
  return discovered;
};

/** For a console that has opened with `EMPTY_DISCOVERY`: shows the services as they are found. */
export const discoverInBackground = (load: ConfigLoader, context: CommandContext): StartUpdater => {
  let discovered: DiscoveredTopology | undefined = EMPTY_DISCOVERY;
  const reload = (configFile?: string): LoadedConfig => load(configFile, discovered);
  const show = (app: App, result: DiscoveryResult): void => {
    try {
      discovered = toDiscoveredTopology(result);
      app.reload(reload(), `${plural(result.draft.services.length, 'service')} found`);
    } catch (error) {
      // The services that were found before stay on the screen.
      const text = error instanceof Error ? error.message.split('\n').slice(0, 2).join(' ') : String(error);
      app.store.dispatch({ kind: 'notice', text, tone: 'bad' });
    }
  };
  const stopController = new AbortController();
  const stopped = stopController.signal;

  let awaitsFirstVerdict = true;
  /** Lets the console read the services that it has just been given, because discovery keeps this thread busy. */
  const yieldToReadings = async ({ store }: App, result: DiscoveryResult): Promise<void> => {
    // The snapshots from before the first result have no units.
    const hasSnapshots = ({ facts }: AppState) =>
      result.nodes.every(({ node }) => (facts.units.get(node)?.units.length ?? 0) > 0);
    await untilState(store, hasSnapshots, SNAPSHOT_WAIT_MS, context);
    if (!awaitsFirstVerdict || hasUnprobedServices(result)) return;
    awaitsFirstVerdict = false;
    await untilState(
      store,
      ({ cluster }) => cluster.headline.verdict !== 'unknown',
      VERDICT_WAIT_MS,
      context,
    );
  };

  /** Applies each discovery result to the app until the search ends. Resolves with false if no node was reached. */
  const discoverContinuously = async (app: App): Promise<boolean> => {
    const isQuietFor = (node: NodeName, ms: number) =>
      hasNoSignalSince(app.signalFeed(node), context.clock.monotonic() - ms);
    const results = findServices(
      app,
      { rounds: ROUNDS.console, watchMs: WATCH_MS, isQuietFor, isSensitive: app.isSensitive },
      { ...context, stopped },
    );
    const { done, value: firstResult } = await results.next();
    if (done) return false;
    // The first result has only one node, so it is used only to recognise PlasmaCloud and is not shown.
    let isPlasmaCloud = runsPlasmaCloud(firstResult, false);
    if (isPlasmaCloud) await results.return(undefined);
    let cancelShowing: CancelTimer | undefined;
    stopped.addEventListener('abort', () => cancelShowing?.(), { once: true });
    for await (const result of results) {
      const mayWait = cancelShowing === undefined && discovered === EMPTY_DISCOVERY;
      cancelShowing?.();
      isPlasmaCloud = runsPlasmaCloud(result);
      if (isPlasmaCloud || stopped.aborted) break;
      const showResult = () => show(app, mergeWithEarlierRuns(result, app.config(), context));
      if (mayWait && hasUnprobedServices(result) && isSettled(result)) {
        cancelShowing = context.clock.after(PROBING_WAIT_MS, showResult);
        continue;
      }
      showResult();
      await yieldToReadings(app, result);
    }
    if (isPlasmaCloud && !stopped.aborted) {
      discovered = undefined;
      app.reload(reload(), 'these nodes run PlasmaCloud');
    }
    return true;
  };
  const searchUntilFound = async (app: App): Promise<void> => {
    while (!stopped.aborted && !(await discoverContinuously(app))) await pause(RETRY_MS, stopped);
  };
  return (app) => {
    void searchUntilFound(app);
    const fileWatcher = followFiles(app, reload);
    const stop = (): void => {
      stopController.abort();
      fileWatcher.stop();
    };
    return { ...fileWatcher, stop };
  };
};
