/**
 * Collects where the units of a node wait, from the timers of their sockets. A healthy node is sampled rarely, to learn
 * what is usual and to notice a hang that nothing logs. No command needs rights.
 */

import { needsSockets } from '../../analyse/waits.ts';
import type { Measurement } from '../../model/measurement-schema.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { isLoopbackAddress } from '../../model/traffic.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import { isTracing } from '../trace.ts';
import { parseConnections, parseLookups } from './connections.ts';
import { readConnections, readListeners } from './tables.ts';

const MAX_LISTENERS = 256;

const TOO_MANY = { why: 'the node has too many to list them all', remedy: 'run ss -ti on the node' };

/**
 * Asks the node's resolver for the name of each host. Empty if ssh fails, which says nothing about the names. A lookup
 * that times out counts as "no name", so that a dead resolver does not delay every reading.
 */
const lookUpNames = async ({ shell }: CollectorRun, hosts: readonly string[]) => {
  const result = await shell.run(withKillTimeout(1, 'getent', 'hosts', ...hosts));
  if (!result.ok) return [];
  const rows = linesOf(result.stdout).map((line) => line.split(/\s+/u));
  return hosts.map((host) => ({
    host,
    name: rows.find(([address, name = '']) => address === host && /^[\w.-]{1,100}$/u.test(name))?.[1],
  }));
};

/** Returns a test for the addresses that belong to no node. */
const createIsOutside = ({ cluster, addresses }: CollectorRun) => {
  const knownAddresses = new Set(
    [...(cluster?.facts.processStats.values() ?? [])].flatMap((stats) => stats.addresses),
  );
  return (host: string): boolean =>
    !addresses?.has(host) && !isLoopbackAddress(host) && !knownAddresses.has(host);
};

const measureSockets = async (run: CollectorRun): Promise<Measurement> => {
  const { shell, clock, units } = run;
  const [listeners, { status, parts }] = await Promise.all([readListeners(shell), readConnections(shell)]);
  // Without the listeners, incoming connections would be taken for outgoing ones.
  if (status === 'not-run' || listeners === undefined) return { kind: 'sockets-unread', atMs: clock.now() };
  if (status === 'cut-off') shell.reportBlindSpot(TOO_MANY);
  const sockets = listeners.tcp;
  return {
    kind: 'sockets',
    atMs: clock.now(),
    watchedUnits: units,
    listeners: sockets.flatMap(({ unit, port }) => (unit ? { unit, port } : [])).slice(0, MAX_LISTENERS),
    connections: parseConnections(
      parts.connections,
      new Set(sockets.map(({ port }) => port)),
      createIsOutside(run),
    ),
    lookups: parseLookups(parts.lookups),
  };
};

export const waitsCollector = defineCollector({
  name: 'waits',
  blindSpot: { subject: 'the connections of units' },
  everyMs: 3000,
  // Where requests arrive, a wait is the first sign of a hang.
  maySlowDown: (_, { analysis }) =>
    analysis.waits.flows.episodes.size + analysis.requests.size === 0 && !isTracing(),
  limits: { isShared: true },
  read: async (run) => {
    const { analysis, analyse, clock, units } = run;
    if (units.length === 0) return undefined;
    if (!needsSockets(analysis.waits, clock.now(), run) && !isTracing()) return analysis.results.waits;
    const { waits } = analyse(await measureSockets(run));
    const hosts = new Set(waits?.waits.map(({ host }) => host));
    const unnamedHosts = [...hosts.difference(analysis.waits.names)].filter(createIsOutside(run));
    if (unnamedHosts.length === 0) return waits;
    return analyse({ kind: 'host-names', hosts: await lookUpNames(run, unnamedHosts) }).waits;
  },
});
