/**
 * Collects the servers among which a node's load balancers choose, before an action relies on one of them. The
 * configuration is read for each action, because a server may have been removed from it a moment ago.
 */

import { isIP } from 'node:net';
import type { BalancerPools, LiveServer, Pool } from '../../model/backends.ts';
import { DRAIN_WAIT_MS } from '../../model/drain.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { distinct } from './directives.ts';
import {
  findClient,
  hasOldWorker,
  queryServers,
  type RuntimeServer,
  serversWithLastingWork,
} from './haproxy-runtime.ts';
import { readConfiguration } from './read-configuration.ts';
import type { Backend, InterpretedConfiguration, Syntax } from './types.ts';

/** A name goes back to the node as an argument, so it must not look like an option. */
const HOST = /^[\w:][\w.:-]{0,252}$/u;
const MAX_LOOKUPS = 200;
const LOOKUP_SECONDS = 2;

/** A server without a port of its own is reached on the `listenerPorts`. */
const poolOf = ({ servers, ...backend }: Backend, listenerPorts: readonly number[] = []): Pool => ({
  ...backend,
  servers: servers.map(({ host, port, isDisabled = false, ...server }) => ({
    ...server,
    hosts: [host],
    ports: port === undefined ? listenerPorts : [port],
    isDisabled,
  })),
});

/** Several listeners may use the same backend, which is listed once. */
const poolsIn = ({ listeners = [], upstreamGroups = [] }: InterpretedConfiguration): readonly Pool[] =>
  distinct([
    ...listeners.flatMap(({ backends, ports }) => backends.map((backend) => poolOf(backend, ports))),
    ...upstreamGroups.map((group) => poolOf(group)),
  ]);

/** Adds the addresses and aliases that the node's resolver has for each server, by which its node is recognised. */
const withResolvedHosts = async (shell: NodeShell, pools: readonly Pool[]): Promise<readonly Pool[]> => {
  const hosts = new Set(pools.flatMap(({ servers }) => servers.flatMap((server) => server.hosts)));
  const names = [...hosts].filter((host) => HOST.test(host) && isIP(host) === 0).slice(0, MAX_LOOKUPS);
  if (names.length === 0) return pools;
  const stdout = await shell.stdout(withKillTimeout(LOOKUP_SECONDS, 'getent', 'hosts', ...names));
  const rows = linesOf(stdout)
    .slice(0, 2 * MAX_LOOKUPS)
    .map((line) => line.split(/\s+/u, 10).filter((word) => HOST.test(word)));
  // The resolver may have appended a search domain.
  const aliasesOf = (host: string): readonly string[] =>
    rows.filter((row) => row.some((word) => word === host || word.startsWith(`${host}.`))).flat();
  return pools.map((pool) => ({
    ...pool,
    servers: pool.servers.map((server) => ({
      ...server,
      hosts: [...new Set([...server.hosts, ...server.hosts.flatMap(aliasesOf)])],
    })),
  }));
};

/** `lasting` has the servers with old connections, as "BACKEND/SERVER". */
const withLiveStates = (
  pools: readonly Pool[],
  liveServers: readonly RuntimeServer[],
  lasting: ReadonlySet<string>,
): readonly Pool[] => {
  const states = new Map(
    liveServers.map(({ backend, name, admin, isUp, disabledBy, isIdle, sessions }): [string, LiveServer] => {
      const key = `${backend}/${name}`;
      const openWork = lasting.has(key) ? 'lasting' : 'recent';
      return [key, { admin, isUp, disabledBy, isIdle, ...(sessions > 0 && { openWork }) }];
    }),
  );
  return pools.map((pool) => ({
    ...pool,
    servers: pool.servers.map((server) => ({ ...server, live: states.get(`${pool.name}/${server.name}`) })),
  }));
};

type PoolsRun = Pick<CollectorRun, 'shell' | 'clock' | 'rootAccess'>;

/** Adds the present states of HAProxy's servers, and the way to change them. */
const withRuntime = async (
  { shell, clock, rootAccess }: PoolsRun,
  pools: readonly Pool[],
  socket: string | undefined,
): Promise<Omit<BalancerPools, 'unit'>> => {
  const access = rootAccess
    ? await findClient(shell, socket, rootAccess)
    : { problem: 'the console is read-only' };
  const atMs = clock.now();
  if ('problem' in access) return { pools, runtime: { atMs, ...access } };
  const [liveServers, isOldWorkerRunning] = await Promise.all([
    queryServers(shell, access.client),
    hasOldWorker(shell, access.client),
  ]);
  const runtime = { atMs, ...access, ...(isOldWorkerRunning && { hasOldWorker: isOldWorkerRunning }) };
  if (liveServers === undefined)
    return { pools, runtime: { atMs, problem: 'its runtime API does not answer' } };
  const lasting = liveServers.some(({ sessions }) => sessions > 0)
    ? await serversWithLastingWork(shell, access.client, DRAIN_WAIT_MS)
    : new Set<string>();
  return { pools: withLiveStates(pools, liveServers, lasting), runtime };
};

/** Resolves with the pools in the unit's configuration; with undefined if that could not be read. Never rejects. */
export const readConfiguredPools = async (shell: NodeShell, syntax: Syntax, unit: UnitName) => {
  const { configuration } = await readConfiguration(shell, syntax, unit);
  const configured = configuration ? poolsIn(configuration) : [];
  if (configuration === undefined || (configured.length === 0 && configuration.problems.length > 0))
    return undefined;
  return { pools: await withResolvedHosts(shell, configured), adminSocket: configuration.adminSocket };
};

/** The result has no pools if the configuration could not be read. Never rejects. */
export const readPools = async (run: PoolsRun, syntax: Syntax, unit: UnitName): Promise<BalancerPools> => {
  const { pools, adminSocket } = (await readConfiguredPools(run.shell, syntax, unit)) ?? {};
  if (pools === undefined) return { unit };
  return { unit, ...(syntax === 'haproxy' ? await withRuntime(run, pools, adminSocket) : { pools }) };
};

export const poolsCollector = defineCollector({
  name: 'pools',
  dueAt: ['balanced-action'],
  read: async (run) => {
    const { topology, node, plans = [] } = run;
    if (plans.length === 0) return undefined;
    const readings = [];
    for (const { name, unit, proxySyntax } of topology.services) {
      if (proxySyntax !== undefined && node.services.includes(name))
        readings.push(await readPools(run, proxySyntax, unit));
    }
    return readings;
  },
});
