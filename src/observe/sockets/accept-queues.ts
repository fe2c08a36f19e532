/** Collects the accept queues of a node's listening sockets. No command needs rights. */

import { pause } from '../../lib/pause.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { AcceptQueue } from '../../model/traffic.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { ownerByName } from '../files/owner.ts';
import { type Listeners, readListeners, serviceOfSocket } from './tables.ts';
import { ABANDONED_COMMAND, queueContentOf } from './unused-ports.ts';

const RESAMPLE_MS = 1000;
const MAX_QUEUES = 16;

type Queue = Omit<AcceptQueue, 'sinceMs'>;

/** The listening sockets of these units with connections that wait to be accepted. */
export const queuesOf = ({ tcp, unix }: Listeners, units: readonly UnitName[]): readonly Queue[] =>
  [
    ...tcp.map(({ unit, port, waiting }) => ({
      unit: serviceOfSocket(unit),
      socket: `${port}`,
      length: waiting,
    })),
    ...unix.map(({ path, waiting }) => ({ unit: ownerByName(path, units), socket: path, length: waiting })),
  ]
    .flatMap(({ unit = '', ...queue }) =>
      queue.length > 0 && units.includes(unit) ? { unit, ...queue } : [],
    )
    .slice(0, MAX_QUEUES);

/**
 * Leaves out the queues that hold only the connections with which discovery has tested a port. A port with a health
 * check is expected to accept connections, so there any waiting connection shows that the service hangs.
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
  blindSpot: { subject: 'accept queues', hides: 'faults' },
  everyMs: 5000,
  // A request that hangs is not logged, so where real requests arrive, a queue is the first sign of a stall.
  maySlowDown: (_, { analysis, cluster }) => {
    if (analysis.queues.size > 0) return false;
    const traffic = [...(cluster?.facts.traffic.values() ?? [])].flat();
    return !traffic.some(({ perSecond }) => perSecond > 0);
  },
  limits: { isShared: true },
  read: async (run) => {
    const { shell, snapshot, clock, analyse } = run;
    const units = snapshot?.units.map(({ unit }) => unit) ?? [];
    while (units.length > 0 && !shell.signal.aborted) {
      const listeners = await readListeners(shell);
      const atMs = clock.now();
      const queues = await withoutProbes(listeners ? queuesOf(listeners, units) : [], run);
      const result = analyse({ kind: 'queues', atMs, queues }).queues;
      if (result !== undefined) return result;
      await pause(RESAMPLE_MS, shell.signal);
    }
    return undefined;
  },
});
