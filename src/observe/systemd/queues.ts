/**
 * Collects the accept queues of a node's listening sockets and, while something hangs, the outgoing connections on
 * which its units wait for an answer. No command needs rights.
 */

import { isIP } from 'node:net';
import { isWorthAskingForWaits } from '../../diagnose/detectors/queues.ts';
import { pause } from '../../lib/pause.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { AcceptQueue, NodeWaits, PeerWait } from '../../model/traffic.ts';
import { ownerByName } from '../files/owner.ts';
import { type CollectorRun, defineCollector } from './collector.ts';
import { type Lines, linesOf } from './parts.ts';
import { parseSocketTable, socketsIn, unitOfCgroup } from './sockets.ts';
import { isPlainPath } from './unit-files.ts';
import { ABANDONED_COMMAND, queueContentOf } from './unused-ports.ts';

export const QUEUES_COMMAND = ['ss', '-H', '-n', '-l', '-t', '-x', '-e'];
/** Outgoing connections have a local port that the kernel has chosen. A busy server has far more incoming ones. */
export const OUTGOING_COMMAND = 'ss -H -n -t -e -i state established state syn-sent sport gt :32767'.split(
  ' ',
);

/** A busy server has a queue for brief moments. A queue counts as persistent if it is never empty for this long, ms. */
const PERSISTENT_MS = { console: 6000, once: 3000 };
const RESAMPLE_MS = 1000;
/** A connection without data for this long may be waiting, ms. */
const QUIET_MS = 1000;
/** A connection that has received no more segments may have had only its TLS handshake. */
const HANDSHAKE_SEGMENTS = 8;
const KEPT = 16;

type Queue = Omit<AcceptQueue, 'sinceMs'>;

/** The listening sockets of these units with connections that wait to be accepted. */
export const parseQueues = (lines: Lines, units: readonly UnitName[]): readonly Queue[] => {
  const tcpQueues = socketsIn(lines.filter((line) => line.startsWith('tcp'))).map(
    ({ unit, port, waiting }) => ({
      // systemd holds the socket of a service that it starts on demand.
      unit: unit?.replace(/\.socket$/u, '.service'),
      socket: `${port}`,
      length: waiting,
    }),
  );
  const unixQueues = lines.flatMap((line) => {
    const [, length, socket = ''] = /^u_(?:str|seq) +LISTEN +([1-9]\d{0,9}) +\d+ +(\S+)/u.exec(line) ?? [];
    return isPlainPath(socket) ? { unit: ownerByName(socket, units), socket, length: Number(length) } : [];
  });
  return [...tcpQueues, ...unixQueues]
    .flatMap(({ unit = '', ...queue }) =>
      queue.length > 0 && units.includes(unit) ? { unit, ...queue } : [],
    )
    .slice(0, KEPT);
};

/**
 * Leaves out the queues that hold only discovery's test of a port. A port with a check is expected to accept
 * connections, so there even plasmatop's own show that the service hangs.
 */
const withoutProbes = async (queues: readonly Queue[], { shell, topology, node }: CollectorRun) => {
  const isUnchecked = ({ unit, socket }: Queue): boolean =>
    !socket.startsWith('/') &&
    !serviceByUnit(topology, unit)?.checks.some(({ port }) => `${node.ports.get(port) ?? port}` === socket);
  const lines = queues.some(isUnchecked) ? await shell.lines(ABANDONED_COMMAND) : undefined;
  return queues.filter(
    (queue) => !isUnchecked(queue) || queueContentOf(lines ?? [], Number(queue.socket)) !== 'probes',
  );
};

export const queuesCollector = defineCollector({
  name: 'queues',
  sees: { subject: 'accept queues', hides: 'faults' },
  everyMs: 5000,
  // A request that hangs is not logged, so where real requests arrive, a queue is the first sign of a stall.
  maySlowDown: (since, cluster) =>
    since.size === 0 && ![...(cluster?.facts.traffic.values() ?? [])].flat().some((one) => one.perSecond > 0),
  limits: { isShared: true },
  keepsState: true,
  /** By socket: since when its queue has never been seen empty. */
  newState: () => new Map<string, number>(),
  read: async (run, since) => {
    const { shell, snapshot, clock, isOnce } = run;
    const units = snapshot?.units.map(({ unit }) => unit) ?? [];
    const leastMs = isOnce ? PERSISTENT_MS.once : PERSISTENT_MS.console;
    while (units.length > 0 && !shell.signal.aborted) {
      const lines = await shell.lines(QUEUES_COMMAND);
      const nowMs = clock.now();
      const queues = (await withoutProbes(parseQueues(lines ?? [], units), run)).map((queue) => ({
        ...queue,
        sinceMs: Math.min(nowMs, since.get(queue.socket) ?? nowMs),
      }));
      since.clear();
      for (const { socket, sinceMs } of queues) since.set(socket, sinceMs);
      const persistent = queues.filter(({ sinceMs }) => nowMs - sinceMs >= leastMs);
      if (persistent.length > 0 || queues.length === 0) return persistent;
      await pause(RESAMPLE_MS, shell.signal);
    }
    return undefined;
  },
});

/**
 * Whether the process waits for an answer on this connection, judged by the kernel's times of the last data in each
 * direction. On an idle connection in a pool, the last data was received rather than sent.
 */
const isWaiting = (info: string, isOutside: boolean): boolean => {
  const value = (name: string): number => Number(new RegExp(` ${name}:(\\d+)`, 'u').exec(info)?.[1] ?? 0);
  const [sentMs, receivedMs, segments] = [value('lastsnd'), value('lastrcv'), value('data_segs_in')];
  if (Math.min(sentMs, receivedMs) < QUIET_MS) return false;
  // The times are coarse. If they are equal, an ACK after the last received data shows that a request came later.
  const isUnanswered = receivedMs > sentMs || (receivedMs === sentMs && value('lastack') < receivedMs);
  // A TLS 1.3 server sends its session tickets after the first request, which looks like an answer.
  return isUnanswered || segments <= (isOutside ? HANDSHAKE_SEGMENTS : 0);
};

/** The waits in the output of `OUTGOING_COMMAND`, the most numerous first. `ss` prints two lines for a connection. */
export const parseWaits = (lines: Lines, isOutside: (host: string) => boolean): readonly PeerWait[] => {
  const waiting = lines.flatMap((line, at) => {
    const [{ peer, detail } = {}] = parseSocketTable([line]);
    const unit = unitOfCgroup(detail?.('cgroup'));
    if (peer === undefined || unit === undefined || isIP(peer.host) === 0) return [];
    const isConnecting = line.startsWith('SYN-SENT');
    const info = (lines[at + 1] ?? '').slice(0, 2000);
    const waits = isConnecting ? / retrans:/u.test(info) : isWaiting(info, isOutside(peer.host));
    return waits ? { unit, ...peer, isConnecting } : [];
  });
  return [...Map.groupBy(waiting, ({ unit, host, port }) => `${unit} ${host} ${port}`).values()]
    .flatMap((same) => (same[0] ? { ...same[0], count: same.length } : []))
    .toSorted((one, other) => other.count - one.count)
    .slice(0, KEPT);
};

/** Adds the names that the node's resolver has for hosts outside the cluster. `names` caches them. */
const withNames = async (
  { shell }: CollectorRun,
  waits: readonly PeerWait[],
  names: Map<string, string | undefined>,
  isOutside: (host: string) => boolean,
): Promise<readonly PeerWait[]> => {
  const unknown = [...new Set(waits.map(({ host }) => host))].filter(
    (host) => isOutside(host) && !names.has(host),
  );
  const ran = unknown.length > 0 ? await shell.run(killedAfter(1, 'getent', 'hosts', ...unknown)) : undefined;
  const rows = linesOf(ran?.ok ? ran.stdout : '').map((line) => line.split(/\s+/u));
  for (const host of unknown)
    names.set(
      host,
      rows.find(([address, name = '']) => address === host && /^[\w.-]{1,100}$/u.test(name))?.[1],
    );
  return waits.map((wait) => ({ ...wait, name: names.get(wait.host) }));
};

const NO_WAITS: NodeWaits = { waits: [], listeners: [] };

export const waitsCollector = defineCollector({
  name: 'waits',
  sees: { subject: 'the connections of units' },
  // While all is well, no command is sent.
  everyMs: 3000,
  maySlowDown: () => true,
  dueAt: ['fault'],
  limits: { maxBytes: 2 * 1024 ** 2 },
  newState: () => new Map<string, string | undefined>(),
  read: async (run, names) => {
    const { shell, cluster, node, addresses, isOnce } = run;
    if (cluster === undefined || !isWorthAskingForWaits(cluster, isOnce ? undefined : node.name)) {
      names.clear();
      return cluster?.facts.waits.has(node.name) ? NO_WAITS : undefined;
    }
    const { status, parts } = await shell.parts({
      listening: [QUEUES_COMMAND],
      outgoing: [OUTGOING_COMMAND],
    });
    if (status === 'not-run') return undefined;
    const isOutside = (host: string): boolean => !addresses?.has(host) && !/^(?:127\.|::1$)/u.test(host);
    const listeners = socketsIn(parts.listening.filter((line) => line.startsWith('tcp')))
      .flatMap(({ unit, port }) => (unit === undefined ? [] : { unit, port }))
      .slice(0, KEPT * KEPT);
    return {
      waits: await withNames(run, parseWaits(parts.outgoing, isOutside), names, isOutside),
      listeners,
    };
  },
});
