/** Reads the services of nodes that no file describes, for the console and for single commands. */

import { rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { App } from '../../app/app.ts';
import { keepIdentity } from '../../config/identity.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { statePath } from '../../config/paths.ts';
import { readServiceHistory } from '../../config/service-history.ts';
import { builtinTopology } from '../../config/topology/builtin.ts';
import type { Config } from '../../config/types.ts';
import { type Discovered, describe, isAsking, NOTHING_YET } from '../../discovery/describe.ts';
import { type DiscoverOptions, discover, hasUnits } from '../../discovery/discover.ts';
import { remember } from '../../discovery/memory-file.ts';
import { skipRejected } from '../../discovery/rejections.ts';
import type { DiscoveryResult } from '../../discovery/write-files.ts';
import { pause } from '../../lib/pause.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import { pick } from '../../model/pick.ts';
import { plural } from '../../model/text/durations.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { createProber, type Prober } from '../../observe/checks/prober.ts';
import type { KnownRoutes } from '../../observe/checks/routes.ts';
import type { Links } from '../../observe/ssh/control.ts';
import { hasNoSignalSince } from '../../observe/systemd/signal-feed.ts';
import type { CommandContext } from '../command.ts';
import { type Follow, followFiles, type LoadWith } from '../console/watch-files.ts';
import { openLinks, untilState } from '../live.ts';

/** The time between two searches that found nothing. */
export const RETRY_MS = 5000;
const SNAPSHOTS_MS = 500;
/** How often an open console looks for new services. A service is added once it has been seen twice in a row. */
const WATCH_MS = 10_000;

/**
 * How often connections are listed: for a console that stays open, for a single command, and to write files, which
 * takes half a minute. Many connections are open for moments only.
 */
const ROUNDS = { console: 20, command: 2, files: 15 } as const;

/** The configuration and the links are read on each use, because they may change while a console is open. */
type Cluster = {
  readonly config: () => Config;
  readonly links: Links | undefined;
  readonly knownRoutes?: KnownRoutes;
};

/** Yields the result so far whenever it changes. Yields nothing if no node can be reached. */
async function* findServices(
  cluster: Cluster,
  options: Pick<DiscoverOptions, 'rounds' | 'watchMs' | 'isQuietFor'>,
  { clock, random, stopped, ...environment }: CommandContext,
): AsyncGenerator<DiscoveryResult> {
  const { knownRoutes } = cluster;
  const link = (node: NodeName) => cluster.links?.link(node);
  /** The settings on which the results of the prober depend. */
  const settings = () => pick(cluster.config(), 'tls', 'credentials');
  const open = (used = settings()) => {
    const { timeoutMs } = cluster.config().poll;
    return { used, prober: createProber({ ...used, timeoutMs, clock, random, link, knownRoutes }) };
  };
  let latest = open();
  const probers = [latest.prober];
  const close = async (): Promise<void> => {
    await Promise.all(probers.map((one) => one.close()));
  };
  const probe: Prober['probe'] = (target, signal) => {
    if (!isDeepStrictEqual(latest.used, settings())) {
      latest = open();
      probers.push(latest.prober);
    }
    return latest.prober.probe(target, signal);
  };
  const file = `${statePath(environment, 'clusters')}/${cluster.config().inventory.id}.rejected`;
  // An operator who runs `discover` may have changed a service, so that command sends every request again.
  if (options.rounds === ROUNDS.files) tryRead(() => rmSync(file));
  try {
    yield* discover({
      nodes: () => cluster.config().inventory.nodes.map((node) => pick(node, 'name', 'address', 'via')),
      link,
      prober: { probe: skipRejected(probe, file, clock.now, settings), close },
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
const withRemembered = (found: DiscoveryResult, config: Config, context: CommandContext): DiscoveryResult => {
  keepIdentity(config);
  const runs = new Map(readServiceHistory(config).map(({ name, lastRuns }) => [name, lastRuns]));
  const ignored = unitSet(config.ignoredUnits);
  const wasRunning: DiscoveryResult['wasRunning'] = ({ name, unit }, node) =>
    !ignored.has(unit) && runs.get(name)?.some((run) => run.node === node) === true;
  return remember({ ...found, wasRunning }, context, context.clock.now(), config.inventory.id);
};

/** Resolves with the result of the last round; undefined when no node could be asked. */
export const findAll = async (
  config: Config,
  context: CommandContext,
): Promise<DiscoveryResult | undefined> => {
  const links = openLinks(config, context);
  let last: DiscoveryResult | undefined;
  let count = 0;
  const cluster = { config: () => config, links };
  try {
    for await (const found of findServices(cluster, { rounds: ROUNDS.files }, context)) {
      // The first result has only one node and no services, so the progress line waits for the second.
      if (count === 1)
        context.stderr.write(
          `plasmatop: ${plural(found.draft.services.length, 'service')} on ${plural(found.nodes.length, 'node')}; detecting their dependencies, which takes half a minute …\n`,
        );
      last = found;
      count += 1;
    }
  } finally {
    await links?.close();
  }
  return last;
};

/** Returns true if the nodes run PlasmaCloud. `isComplete`: the other nodes have had time to answer, too. */
const isBuiltin = (found: DiscoveryResult, isComplete = true): boolean =>
  hasUnits(found, new Set(builtinTopology().services.map(({ unit }) => unit)), isComplete);

/**
 * Discovers the services for a one-off command. The first complete result is offered to `isEnough`, which can end the
 * search early. Resolves with `NOTHING_YET` if no node answers, and with undefined if the built-in topology fits.
 */
export const search = async (
  config: Config,
  links: Links | undefined,
  context: CommandContext,
  isEnough?: (found: Discovered) => Promise<boolean>,
): Promise<Discovered | undefined> => {
  let last: DiscoveryResult | undefined;
  let tryEarlyEnd = isEnough;
  const cluster = { config: () => config, links };
  for await (const found of findServices(cluster, { rounds: ROUNDS.command }, context)) {
    if (isBuiltin(found, last !== undefined)) return undefined;
    last = found;
    const isUnread = found.silent.length > 0 || found.nodes.some(({ hidesSockets }) => hidesSockets);
    if (isUnread || found.draft.services.length === 0 || isAsking(found)) continue;
    if (await tryEarlyEnd?.(describe(withRemembered(found, config, context)))) break;
    tryEarlyEnd = undefined;
  }
  return last === undefined ? NOTHING_YET : describe(withRemembered(last, config, context));
};

/** For a console that has opened with `NOTHING_YET`: shows the services as they are found. */
export const showAsFound = (load: LoadWith, context: CommandContext): Follow => {
  let discovered: Discovered | undefined = NOTHING_YET;
  const reload = (found?: string): LoadedConfig => load(found, discovered);
  const show = (app: App, found: DiscoveryResult): void => {
    try {
      discovered = describe(found);
      app.reload(reload(), `${plural(found.draft.services.length, 'service')} found`);
    } catch (error) {
      // The services that were found before stay on the screen.
      const text = error instanceof Error ? error.message.split('\n').slice(0, 2).join(' ') : String(error);
      app.store.dispatch({ kind: 'notice', text, tone: 'bad' });
    }
  };
  const end = new AbortController();
  const stopped = end.signal;

  /** Returns false when no node could be asked. */
  const watch = async (app: App): Promise<boolean> => {
    const isQuietFor = (node: NodeName, ms: number) =>
      hasNoSignalSince(app.signalFeed(node), context.clock.monotonic() - ms);
    const rest = findServices(
      app,
      { rounds: ROUNDS.console, watchMs: WATCH_MS, isQuietFor },
      { ...context, stopped },
    );
    const { done, value } = await rest.next();
    if (done) return false;
    // The first result has only one node, so it is used only to recognise PlasmaCloud and is not shown.
    let isPlasmaCloud = isBuiltin(value, false);
    if (isPlasmaCloud) await rest.return(undefined);
    for await (const found of rest) {
      isPlasmaCloud = isBuiltin(found);
      if (isPlasmaCloud || stopped.aborted) break;
      show(app, withRemembered(found, app.config(), context));
      // The systemd snapshots of these services come first, because probing the ports keeps this thread busy.
      await untilState(
        app.store,
        ({ facts }) => found.nodes.every(({ node }) => facts.units.has(node)),
        SNAPSHOTS_MS,
        context,
      );
    }
    if (isPlasmaCloud && !stopped.aborted) {
      discovered = undefined;
      app.reload(reload(), 'these nodes run PlasmaCloud');
    }
    return true;
  };
  const searchUntilFound = async (app: App): Promise<void> => {
    while (!stopped.aborted && !(await watch(app))) await pause(RETRY_MS, stopped);
  };
  return (app) => {
    void searchUntilFound(app);
    const files = followFiles(app, reload);
    const stop = (): void => {
      end.abort();
      files.stop();
    };
    return { ...files, stop };
  };
};
