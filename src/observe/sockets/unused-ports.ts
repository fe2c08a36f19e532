/**
 * Detects ports whose program accepts no connection, and for which no client waits. A program may listen on a port only
 * to keep a second copy of itself from starting. A connection to such a port stays in its accept queue for ever.
 */
import type { Lines } from '../collect/parts.ts';
import { parseSocketTable } from './sockets.ts';

/** Lists the listening sockets, and the connections that the client has closed. Needs no rights. */
export const ABANDONED_COMMAND = 'ss -H -n -t -e state listening state close-wait'.split(' ');

/** Each discovery leaves at most one connection, but several may run at once. More are clients that have given up. */
const PROBES_MAX = 3;
/** Clients that reach an unused port by mistake, such as a port scanner. */
const STRAY_CLIENTS_MAX = 2;

/**
 * `empty`: no connection waits to be accepted. `probes`: the few that wait were closed without any data, as plasmatop's
 * test of a port is. `clients`: any other queue.
 */
export type QueueContent = 'empty' | 'probes' | 'clients';

/** The connections that the client has closed before they were accepted. A socket has no inode until it is accepted. */
const abandonedAt = (lines: Lines, port: number) =>
  parseSocketTable(lines).filter((row) => row.local.port === port && row.peer && row.detail('ino') === '0');

/** Whether the client has sent no data. The client's FIN counts as one received byte. */
const isEmpty = ({ receiveQueue }: { readonly receiveQueue: number }): boolean => receiveQueue <= 1;

/**
 * The client ports of the connections in the accept queue that may be earlier tests of the port. Empty once more
 * clients have given up than a port that nobody uses would have, because the program is then a server that hangs.
 */
export const waitingProbesOf = (lines: Lines, port: number): readonly number[] => {
  const abandoned = abandonedAt(lines, port);
  if (abandoned.length > PROBES_MAX + STRAY_CLIENTS_MAX) return [];
  return abandoned.filter(isEmpty).flatMap(({ peer }) => peer?.port ?? []);
};

/** Classifies the accept queue of a port from the output of `ABANDONED_COMMAND`. */
export const queueContentOf = (lines: Lines, port: number): QueueContent => {
  const rows = parseSocketTable(lines).filter(({ local }) => local.port === port);
  const length = rows.reduce((sum, { peer, receiveQueue }) => sum + (peer ? 0 : receiveQueue), 0);
  if (length === 0) return 'empty';
  const probes = abandonedAt(lines, port).filter(isEmpty);
  return length <= Math.min(probes.length, PROBES_MAX) ? 'probes' : 'clients';
};
