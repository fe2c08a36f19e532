/** Collects the accept queues of a node's listening sockets. No command needs rights. */

import { pause } from '../../lib/pause.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { AcceptQueue } from '../../model/traffic.ts';
import { ownerByName } from '../files/owner.ts';
import { type CollectorRun, defineCollector } from './collector.ts';
import type { Lines } from './parts.ts';
import { socketsIn } from './sockets.ts';
import { isPlainPath } from './unit-files.ts';
import { ABANDONED_COMMAND, queueContentOf } from './unused-ports.ts';

export const QUEUES_COMMAND = ['ss', '-H', '-n', '-l', '-t', '-x', '-e'];

/** A busy server has a queue for brief moments. A queue counts as persistent if it is never empty for this long, ms. */
const PERSISTENT_MS = { console: 6000, once: 3000 };
const RESAMPLE_MS = 1000;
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
