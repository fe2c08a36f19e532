/**
 * Creates the part of a session that watches the cluster: the checks, the snapshots and the collectors, and the poller
 * that runs them. The console keeps it running (session.ts). A one-shot command such as `status` runs it until the
 * verdict is settled (settle.ts). Both use the same tasks and triggers, but only the console has feeds.
 */

import { probeOptionsOf } from '../config/evaluation-options.ts';
import { focusOn } from '../diagnose/focus.ts';
import type { NodeName } from '../model/inventory.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { KnownRoutes } from '../observe/checks/routes.ts';
import type { Network } from '../observe/network.ts';
import { type NodeCollector, nodeCollectors } from '../observe/poll/node-collector.ts';
import { createNodeStability } from '../observe/poll/node-stability.ts';
import { createPoller, tickMsFor } from '../observe/poll/poller.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { consoleActionsReader } from './console-actions.ts';
import type { PollTaskOptions } from './poll-options.ts';
import { pollTasks } from './polling.ts';

type CollectorOptions = Parameters<typeof nodeCollectors>[2];

type WatchOptions = Omit<PollTaskOptions, 'nodes' | 'probe' | 'stability' | 'pollNow' | 'onResponse'> &
  Pick<CollectorOptions, 'memories' | 'signalFeed' | 'takeLogs'> & {
    /** Undefined when ssh is off in the configuration. */
    readonly connections: SshPool | undefined;
    readonly createProber: Network['createProber'];
    readonly knownRoutes?: KnownRoutes;
    /** In [0, 1). */
    readonly random: () => number;
    /** The opt-in collectors that are wanted beside those that find the evidence of a fault. */
    readonly extraCollectors?: readonly string[];
    /** Returns the function that polls a check, which is based on `probe`. */
    readonly wrapProbe: (probe: Prober['probe'], nodes: readonly NodeCollector[]) => Prober['probe'];
  };

export type Watch = ReturnType<typeof createWatch>;

/** Creates everything. Nothing runs before the poller is started. */
export const createWatch = (options: WatchOptions) => {
  const { config, connections, knownRoutes, clock, random, cluster, isOnce, extraCollectors = [] } = options;
  const connection = (node: NodeName) => connections?.connection(node);
  // The parts below refer to each other, but only in callbacks that run after all of them exist.
  const stability = createNodeStability(clock, config.inventory.nodes.length, (node) =>
    tasks.pollSecondary(node),
  );
  const prober = options.createProber({
    ...probeOptionsOf(config),
    clock,
    random,
    connection,
    knownRoutes,
    isStable: isOnce ? undefined : stability.isStable,
  });
  const nodes = nodeCollectors(config, connection, {
    ...options,
    focusOn,
    readConsoleActions: consoleActionsReader(config),
    optInCollectors: ['backlog', 'logSamples', ...extraCollectors],
  });
  const tasks = pollTasks({
    ...options,
    nodes,
    probe: options.wrapProbe(prober.probe, nodes),
    stability: isOnce ? undefined : stability,
    pollNow: (ids) => poller.pollNow(ids),
    onResponse: (node) => connections?.noteResponse(node),
  });
  const poller = createPoller({
    // With an infinite interval, a task runs only when it is requested.
    tasks: isOnce ? tasks.all.map(({ id, run }) => ({ id, run, intervalMs: Infinity })) : tasks.all,
    clock,
    random,
    stretch: () => cluster().options.lag?.stretch ?? 1,
    tickMs: tickMsFor(tasks.checkCount, config.poll.intervalMs),
  });
  return { stability, prober, nodes, tasks, poller };
};
