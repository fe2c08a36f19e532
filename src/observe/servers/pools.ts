/**
 * Collects the servers among which a node's load balancers choose, before an action relies on one of them. The
 * configuration is read for each action, because a server may have been removed from it a moment ago.
 */

import { isIP } from 'node:net';
import type { Pool } from '../../model/backends.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { distinct } from './directives.ts';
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
  const result = await shell.run(withKillTimeout(LOOKUP_SECONDS, 'getent', 'hosts', ...names));
  const rows = linesOf(result.ok ? result.stdout : '')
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

/** Resolves with undefined if the configuration could not be read. Never rejects. */
export const readPools = async (
  shell: NodeShell,
  syntax: Syntax,
  unit: UnitName,
): Promise<readonly Pool[] | undefined> => {
  const { configuration } = await readConfiguration(shell, syntax, unit);
  if (configuration === undefined) return undefined;
  const pools = poolsIn(configuration);
  return pools.length === 0 && configuration.problems.length > 0
    ? undefined
    : withResolvedHosts(shell, pools);
};

export const poolsCollector = defineCollector({
  name: 'pools',
  dueAt: ['balanced-action'],
  read: async ({ shell, topology, node, plans = [] }) => {
    if (plans.length === 0) return undefined;
    const readings = [];
    for (const { name, unit, proxySyntax } of topology.services) {
      if (proxySyntax !== undefined && node.services.includes(name))
        readings.push({ unit, pools: await readPools(shell, proxySyntax, unit) });
    }
    return readings;
  },
});
