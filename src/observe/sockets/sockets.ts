/** Lists the sockets of a node, and parses the tables that `ss -n` prints. */
import { isIP } from 'node:net';
import type { ListeningSocket } from '../../model/diagnostics.ts';
import type { Lines } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';

const LINE_CHARS = 2000;
const NUMBER = /^\d{1,10}$/u;

export type HostPort = { readonly host: string; readonly port: number };

export type SocketRow = {
  /** `ss` names the protocol only if it lists several; a table of one is always of TCP here. */
  readonly protocol: 'tcp' | 'udp';
  readonly local: HostPort;
  /** Undefined for a socket that listens. */
  readonly peer: HostPort | undefined;
  /** For a listening TCP socket: the length and the limit of its accept queue. For other sockets: bytes. */
  readonly receiveQueue: number;
  readonly sendQueue: number;
  /** The value of a column such as `uid:33`, which the options `-e`, `-o` and `--cgroup` add. */
  readonly detail: (name: 'uid' | 'ino' | 'timer' | 'cgroup') => string | undefined;
};

/** Parses `[::1]:53`, `127.0.0.53%lo:53` or `*:80`. An IPv4-mapped IPv6 address is converted to IPv4. */
const hostPortOf = (text = ''): HostPort | undefined => {
  const [, host = '', port = ''] =
    /^\[?([0-9a-fA-F.:*]+)(?:%[\w.-]+)?\]?(?:%[\w.-]+)?:(\d+)$/u.exec(text) ?? [];
  const isPort = Number(port) >= 1 && Number(port) <= 65_535;
  return !isPort ? undefined : { host: host.replace(/^::ffff:(?=\d+\.)/iu, ''), port: Number(port) };
};

/** Skips headings and all other lines. Depending on the options, the protocol and the state precede the queues. */
export const parseSocketTable = (lines: Lines): readonly SocketRow[] =>
  lines.flatMap((line): SocketRow | [] => {
    const columns = line.slice(0, LINE_CHARS).trim().split(/\s+/u);
    const queuesAt = columns.slice(0, 3).findIndex((column) => NUMBER.test(column));
    const [received, sent = '', localText, peerText, ...details] =
      queuesAt === -1 ? [] : columns.slice(queuesAt);
    const local = hostPortOf(localText);
    if (local === undefined || !NUMBER.test(sent)) return [];
    return {
      protocol: columns[0] === 'udp' ? 'udp' : 'tcp',
      local,
      peer: hostPortOf(peerText),
      receiveQueue: Number(received),
      sendQueue: Number(sent),
      detail: (name) => details.find((column) => column.startsWith(`${name}:`))?.slice(name.length + 1),
    };
  });

/** Lists all sockets that listen, with their owners. Needs no rights. */
export const LISTENING_COMMAND = ['ss', '-n', '-l', '-t', '-u', '-e'];

/** Lists the listening sockets of a node; undefined if `ss` gives no answer. Never rejects. */
export const listSockets = async (shell: NodeShell) => {
  const lines = await shell.lines(LISTENING_COMMAND);
  return lines && socketsIn(lines);
};

/** The innermost unit in the path of a control group. */
export const unitOfCgroup = (path = ''): string | undefined =>
  path
    .split('/')
    .findLast((part) => /^[\w@:\\.-]+$/u.test(part) && /\.(?:service|scope|socket)$/u.test(part));

export const socketsIn = (lines: Lines): readonly ListeningSocket[] =>
  parseSocketTable(lines).map(({ protocol, local: { host, port }, receiveQueue, detail }) => {
    const isOneAddress = isIP(host) !== 0 && host !== '0.0.0.0' && host !== '::';
    const unit = unitOfCgroup(detail('cgroup'));
    return {
      port,
      protocol,
      waiting: receiveQueue,
      uid: Number(NUMBER.exec(detail('uid') ?? '')?.[0] ?? 0),
      ...(isOneAddress && { address: host }),
      ...(unit !== undefined && { unit }),
    };
  });

/** An established TCP connection of a unit. Both ends are written as `ADDRESS PORT`. */
export type UnitConnection = { readonly unit: string; readonly local: string; readonly remote: string };

const CONNECTIONS_COMMAND = 'ss -H -n -t -e state established'.split(' ');
const CONNECTIONS_LIMITS = { timeoutMs: 8000, maxBytes: 16 * 1024 ** 2 };

/** Lists the connections of a node's units; undefined if `ss` gives no complete answer. Never rejects. */
export const listConnections = async (shell: NodeShell): Promise<readonly UnitConnection[] | undefined> => {
  const lines = await shell.lines(CONNECTIONS_COMMAND, CONNECTIONS_LIMITS);
  if (lines === undefined) return undefined;
  return parseSocketTable(lines).flatMap(({ local, peer, detail }) => {
    const unit = unitOfCgroup(detail('cgroup'));
    return unit && peer
      ? { unit, local: `${local.host} ${local.port}`, remote: `${peer.host} ${peer.port}` }
      : [];
  });
};
