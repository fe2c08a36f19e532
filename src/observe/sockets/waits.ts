/**
 * Collects where the units of a node wait, from the timers of their sockets. A healthy node is sampled rarely, to learn
 * what is usual and to notice a hang that nothing logs. A flow is all connections between one unit and one server port,
 * and an episode is a period in which a flow exceeds its usual level. No command needs rights.
 */

import type { Suspicion } from '../../diagnose/signals/waits.ts';
import { suspicionOf } from '../../diagnose/signals/waits.ts';
import { pick } from '../../model/collections.ts';
import { assessmentOf } from '../../model/lookup.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import type { FlowLevel, NodeWaits, PeerWait } from '../../model/traffic.ts';
import { isLoopbackAddress } from '../../model/traffic.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import { measureFlows, measureLookups, parseConnections, type TcpConnection } from './connections.ts';
import type { FlowHistory } from './flow-history.ts';
import { addReading, type Episode, hasRecentEpisode, newFlowHistory } from './flow-history.ts';
import { socketsIn } from './sockets.ts';

export const WAIT_PARTS = {
  listening: ['ss -H -n -l -t -e'.split(' ')],
  lookups: ['ss -H -n -u -e state established dport :53'.split(' ')],
  connections: ['ss -H -n -t -e -i state established state syn-sent state close-wait'.split(' ')],
};

/** The least time between two readings while nothing is suspect, ms. */
const SAMPLE_MS = 8000;
/** A node with many connections is sampled less often, so that its output stays below about 7 KB a second, ms. */
const MS_PER_CONNECTION = 100;
/** The same while something on the node is suspect, for about 70 KB a second, ms. */
const SUSPECT_MS_PER_CONNECTION = 10;
/** This many abandoned requests need no second reading. */
const MANY_ABANDONED = 5;
const MIN_LOSSES = 3;
const MAX_FLOWS = 16;
const MAX_LISTENERS = 256;

const TOO_MANY = { why: 'the node has too many to list them all', remedy: 'run ss -ti on the node' };

/**
 * Asks the node's resolver for the name of each host. Empty if ssh fails, which says nothing about the names. A lookup
 * that times out counts as "no name", so that a dead resolver does not delay every reading.
 */
const lookUpNames = async ({ shell }: CollectorRun, hosts: readonly string[]) => {
  if (hosts.length === 0) return [];
  const result = await shell.run(withKillTimeout(1, 'getent', 'hosts', ...hosts));
  if (!result.ok) return [];
  const rows = linesOf(result.stdout).map((line) => line.split(/\s+/u));
  return hosts.map((host) => ({
    host,
    name: rows.find(([address, name = '']) => address === host && /^[\w.-]{1,100}$/u.test(name))?.[1],
  }));
};

/** Adds the names that the node's resolver has for hosts outside the cluster. `names` caches them. */
const withNames = async (
  run: CollectorRun,
  waits: readonly PeerWait[],
  names: Map<string, string | undefined>,
  isOutside: (host: string) => boolean,
): Promise<readonly PeerWait[]> => {
  const unresolvedHosts = [...new Set(waits.map(({ host }) => host))].filter(
    (host) => isOutside(host) && !names.has(host),
  );
  for (const { host, name } of await lookUpNames(run, unresolvedHosts)) names.set(host, name);
  return waits.map((wait) => ({ ...wait, name: names.get(wait.host) }));
};

/** Converts an episode to a wait. Its `ids` have the form `CONNECTION#REQUEST`. */
const waitOf = ({
  kind,
  unit,
  host,
  port,
  count,
  ms,
  ids,
  sinceMs,
  lastMs,
  hasProgress,
}: Episode): PeerWait => ({
  unit,
  host,
  port,
  count,
  sinceMs,
  lastMs,
  hasProgress,
  isConnecting: kind === 'connect',
  waitMs: ms,
  requests: ids.size,
  connections: new Set([...ids].map((id) => id.split('#')[0])).size,
});

const levelOf = (episode: Episode): FlowLevel =>
  pick(episode, 'unit', 'host', 'port', 'count', 'ms', 'sinceMs');

/** Sorts the episodes into the lists of an answer. `minReadings` keeps one slow packet from being a slow path. */
const listEpisodes = (
  episodes: readonly Episode[],
  connections: readonly TcpConnection[],
  minReadings: number,
) => {
  const ofKind = (...kinds: readonly Episode['kind'][]) =>
    episodes
      .filter(({ kind }) => kinds.includes(kind))
      .toSorted((a, b) => b.count - a.count)
      .slice(0, MAX_FLOWS);
  // The address of an outside client is personal data, so it is replaced with an empty `host` below.
  const outsideHosts = new Set(connections.flatMap(({ host, isOutside }) => (isOutside ? host : [])));
  const totalOn = (port: number): number =>
    connections.filter(
      (connection) => connection.isIncoming && connection.port === port && connection.state === 'ESTAB',
    ).length;
  return {
    waits: ofKind('wait', 'connect').map(waitOf),
    abandoned: ofKind('abandoned')
      .filter(({ readings, count }) => readings >= minReadings || count >= MANY_ABANDONED)
      .map((flow) => ({ ...levelOf(flow), count: flow.ids.size })),
    slowPaths: ofKind('slow-path', 'lossy-path')
      .filter(
        ({ kind, readings, ids }) =>
          readings >= minReadings && (kind === 'slow-path' || ids.size >= MIN_LOSSES),
      )
      .map(levelOf),
    pools: ofKind('outgoing').map(levelOf),
    mainClients: ofKind('incoming')
      .filter(({ host }) => connections.some((flow) => flow.host === host))
      .map((flow) => ({
        ...levelOf(flow),
        host: outsideHosts.has(flow.host) ? '' : flow.host,
        total: totalOn(flow.port),
      }))
      .filter(({ count, total }) => count > total / 2 && count <= total),
  };
};

const NO_WAITS: NodeWaits = { waits: [], listeners: [] };

type State = {
  readonly history: FlowHistory;
  readonly names: Map<string, string | undefined>;
  /** The time of the last reading, monotonic ms, and the number of connections in it. */
  readMs: number;
  connectionCount: number;
};

/** The minimum time between two readings of the node. */
const pauseMsOf = ({ history, connectionCount }: State, suspicion: Suspicion): number =>
  suspicion === 'none'
    ? Math.max(history.episodes.size > 0 ? 0 : SAMPLE_MS, MS_PER_CONNECTION * connectionCount)
    : SUSPECT_MS_PER_CONNECTION * connectionCount;

export const waitsCollector = defineCollector({
  name: 'waits',
  blindSpot: { subject: 'the connections of units' },
  everyMs: 3000,
  maySlowDown: ({ history }) => history.episodes.size === 0,
  limits: { maxBytes: 2 * 1024 ** 2, isShared: true },
  keepsState: true,
  newState: (): State => ({
    history: newFlowHistory(),
    names: new Map(),
    readMs: -Infinity,
    connectionCount: 0,
  }),
  read: async (run, state) => {
    const { shell, cluster, node, addresses, clock, units, isOnce } = run;
    const { history, names } = state;
    const suspicion = cluster ? suspicionOf(assessmentOf(cluster), node.name) : 'none';
    if (units.length === 0) return undefined;
    if (clock.monotonic() - state.readMs < pauseMsOf(state, suspicion))
      return cluster?.facts.waits.get(node.name);
    const { status, parts } = await shell.parts(WAIT_PARTS);
    state.readMs = clock.monotonic();
    // What was last seen stays valid across one failed reading, but not for good.
    if (status === 'not-run') return hasRecentEpisode(history, clock.now()) ? undefined : NO_WAITS;
    if (status === 'cut-off') shell.reportBlindSpot(TOO_MANY);
    const knownAddresses = new Set(
      [...(cluster?.facts.processStats.values() ?? [])].flatMap((stats) => stats.addresses),
    );
    const isOutside = (host: string): boolean =>
      !addresses?.has(host) && !isLoopbackAddress(host) && !knownAddresses.has(host);
    const sockets = socketsIn(parts.listening);
    const connections = parseConnections(
      parts.connections,
      new Set(sockets.map(({ port }) => port)),
      isOutside,
    );
    // Any unit may hold a server's connections, but only the waits of watched units matter.
    const measurements = [...measureFlows(connections), ...measureLookups(parts.lookups)].filter(
      ({ kind, unit }) => kind === 'outgoing' || units.includes(unit),
    );
    const episodes = addReading(history, measurements, suspicion, clock.now());
    state.connectionCount = connections.length;
    if (episodes.length === 0 && suspicion === 'none' && !isOnce) {
      names.clear();
      return NO_WAITS;
    }
    const lists = listEpisodes(episodes, connections, isOnce ? 1 : 2);
    return {
      ...lists,
      waits: await withNames(run, lists.waits, names, isOutside),
      listeners: sockets.flatMap(({ unit, port }) => (unit ? { unit, port } : [])).slice(0, MAX_LISTENERS),
      hasBaseline: history.hasBaseline,
    };
  },
});
