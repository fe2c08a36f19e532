/**
 * Finds where the units of a node wait. A flow is all connections between one unit and one server port, and an episode
 * is a period in which a flow exceeds its usual level. A history is changed in place.
 */

import { pick } from '../model/collections.ts';
import type { MeasurementOf, TcpConnection } from '../model/measurement-schema.ts';
import type { FlowLevel, NodeWaits, PeerWait } from '../model/traffic.ts';
import type { AnalysisContext } from './context.ts';
import {
  addReading,
  type Episode,
  type FlowHistory,
  hasRecentEpisode,
  newFlowHistory,
} from './flow-history.ts';
import { measureFlows, measureLookups } from './flows.ts';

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
  definiteMs,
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
  definiteWaitMs: definiteMs,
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

/** The listeners are always reported: another node may wait for one, and Ceph's ports differ from node to node. */
const withoutWaits = (listeners: NodeWaits['listeners']): NodeWaits => ({ waits: [], listeners });

export type WaitHistory = {
  readonly flows: FlowHistory;
  /** The names of the outside hosts that have been looked up; undefined for a host that has none. */
  readonly names: Map<string, string | undefined>;
  /** The time of the last reading, ms, and the number of connections in it. */
  readMs: number;
  connectionCount: number;
  latest: NodeWaits;
};

export const newWaitHistory = (): WaitHistory => ({
  flows: newFlowHistory(),
  names: new Map(),
  readMs: -Infinity,
  connectionCount: 0,
  latest: withoutWaits([]),
});

/** Whether the minimum time between two readings has passed. Earlier readings, such as those of a trace, are ignored. */
export const needsSockets = (
  { flows, connectionCount, readMs }: WaitHistory,
  nowMs: number,
  { focus }: AnalysisContext,
): boolean => {
  const pauseMs =
    (focus?.suspicion() ?? 'none') === 'none'
      ? Math.max(flows.episodes.size > 0 ? 0 : SAMPLE_MS, MS_PER_CONNECTION * connectionCount)
      : SUSPECT_MS_PER_CONNECTION * connectionCount;
  return Math.abs(nowMs - readMs) >= pauseMs;
};

const addSockets = (
  history: WaitHistory,
  sockets: MeasurementOf<'sockets'>,
  { focus, isOnce }: AnalysisContext,
): NodeWaits => {
  const { atMs, connections, lookups, listeners, watchedUnits } = sockets;
  const suspicion = focus?.suspicion() ?? 'none';
  // Any unit may hold a server's connections, but only the waits of watched units matter.
  const readings = [...measureFlows(connections), ...measureLookups(lookups)].filter(
    ({ kind, unit }) => kind === 'outgoing' || watchedUnits.includes(unit),
  );
  const episodes = addReading(history.flows, readings, suspicion, atMs);
  history.connectionCount = connections.length;
  if (episodes.length === 0 && suspicion === 'none' && !isOnce) {
    history.names.clear();
    return withoutWaits(listeners);
  }
  return {
    ...listEpisodes(episodes, connections, isOnce ? 1 : 2),
    listeners,
    hasBaseline: history.flows.hasBaseline,
  };
};

/** Adds a measurement, and returns the waits that are unusual now. */
export const analyseWaits = (
  history: WaitHistory,
  measurement: MeasurementOf<'sockets' | 'sockets-unread' | 'host-names'>,
  context: AnalysisContext,
): NodeWaits => {
  if (measurement.kind === 'host-names') {
    for (const { host, name } of measurement.hosts) history.names.set(host, name);
  } else if (needsSockets(history, measurement.atMs, context)) {
    history.readMs = measurement.atMs;
    if (measurement.kind === 'sockets') history.latest = addSockets(history, measurement, context);
    // The waits that were last seen stay valid across one failed reading, but not for good.
    else if (!hasRecentEpisode(history.flows, measurement.atMs))
      history.latest = withoutWaits(history.latest.listeners);
  }
  const { latest, names } = history;
  return { ...latest, waits: latest.waits.map((wait) => ({ ...wait, name: names.get(wait.host) })) };
};
