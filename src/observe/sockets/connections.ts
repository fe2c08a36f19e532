/** Parses the connections that `ss` lists. Pure. */

import { isIP } from 'node:net';
import type { DnsQuery, TcpConnection } from '../../model/measurement-schema.ts';
import type { Lines } from '../collect/parts.ts';
import { parseSocketTable, unitOfCgroup } from './sockets.ts';
import { serviceOfSocket } from './tables.ts';

/** Parses the second line of `ss -i`, which omits the numbers that are 0. */
const parseInfo = (text: string): TcpConnection['info'] => {
  const field = (name: string): number =>
    Number.parseInt(text.split(` ${name}:`)[1]?.slice(0, 15) ?? '', 10) || 0;
  return {
    lastsnd: field('lastsnd'),
    lastrcv: field('lastrcv'),
    lastack: field('lastack'),
    data_segs_out: field('data_segs_out'),
    data_segs_in: field('data_segs_in'),
    bytes_sent: field('bytes_sent'),
    bytes_received: field('bytes_received'),
    bytes_retrans: field('bytes_retrans'),
    unacked: field('unacked'),
    backoff: field('backoff'),
    retrans: field('retrans'),
    dsack_dups: field('dsack_dups'),
    rtt: field('rtt'),
  };
};

/** By default, Linux gives outgoing connections a port from this one on. */
const FIRST_CLIENT_PORT = 32_768;

/** Parses the two lines that `ss -t -e -i` prints for each connection. `ports` are those on which the node listens. */
export const parseConnections = (
  lines: Lines,
  ports: ReadonlySet<number>,
  isOutside: (host: string) => boolean,
): readonly TcpConnection[] =>
  lines.flatMap((line, index): TcpConnection | [] => {
    const [row] = /^[A-Z]/u.test(line) ? parseSocketTable([line]) : [];
    const unit = serviceOfSocket(unitOfCgroup(row?.detail('cgroup')));
    if (row?.peer === undefined || unit === undefined || isIP(row.peer.host) === 0) return [];
    const { local, peer } = row;
    // A server that drains its connections has already closed its listener.
    const isIncoming = ports.has(local.port) || (local.port < FIRST_CLIENT_PORT && local.port < peer.port);
    return {
      unit,
      host: peer.host,
      port: isIncoming ? local.port : peer.port,
      state: line.slice(0, line.indexOf(' ')),
      isIncoming,
      isOutside: isOutside(peer.host),
      id: `${peer.host} ${peer.port} ${local.port}`,
      info: parseInfo((lines[index + 1] ?? '').slice(0, 2000)),
    };
  });

/** Parses the open DNS queries in the output of `ss -u -e`. */
export const parseLookups = (lines: Lines): readonly DnsQuery[] =>
  parseSocketTable(lines).flatMap(({ local, peer, detail }) => {
    const unit = unitOfCgroup(detail('cgroup'));
    return unit && peer && isIP(peer.host) !== 0 ? { unit, ...peer, id: `${local.port}` } : [];
  });
