/**
 * Collects the servers among which a node's load balancers choose, before an action relies on one of them. The
 * configuration is read for each action, because a server may have been removed from it a moment ago.
 */

import { isIP } from 'node:net';
import type { BalancerPools, Pool } from '../../model/backends.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { distinct } from './directives.ts';
import { findClient, hasOldWorker, queryServers, type RuntimeServer } from './haproxy-runtime.ts';
import { readConfiguration } from './read-configuration.ts';
import type { Backend, InterpretedConfiguration, Syntax } from './types.ts';

/** A name goes back to the node as an argument, so it must not look like an option. */
const HOST = /^[\w:][\w.:-]{0,252}$/u;
const MAX_LOOKUPS = 200;
const LOOKUP_SECONDS = 2;

/** A server without a port of its own is reached on the `listenerPorts`. */
const poolOf = ({ name, servers }: Backend, listenerPorts: readonly number[] = []): Pool => ({
  name,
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
  return pools.map(({ name, servers }) => ({
    name,
    servers: servers.map((server) => ({
      ...server,
      hosts: [...new Set([...server.hosts, ...server.hosts.flatMap(aliasesOf)])],
    })),
  }));
};

const withLiveStates = (pools: readonly Pool[], liveServers: readonly RuntimeServer[]): readonly Pool[] => {
  const states = new Map(
    liveServers.map(({ backend, name, admin, isUp }) => [`${backend}/${name}`, { admin, isUp }]),
  );
  return pools.map(({ name, servers }) => ({
    name,
    servers: servers.map((server) => ({ ...server, live: states.get(`${name}/${server.name}`) })),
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
  return liveServers === undefined
    ? { pools, runtime: { atMs, problem: 'its runtime API does not answer' } }
    : { pools: withLiveStates(pools, liveServers), runtime };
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
