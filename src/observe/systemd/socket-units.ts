/**
 * The rule for socket units: plasmatop connects to a socket that systemd holds only just after the node has said that
 * the socket's service is running. systemd would otherwise start the service, even if somebody has stopped it. What the
 * console has learned earlier is not enough, because the service may have been stopped since.
 */

import { isIP } from 'node:net';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import { userUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { linesOf, marker } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { parseBlocks, raw, repeated, showCommand, showUnits } from './properties.ts';

/** An address of a socket unit. `host` is absent if it listens on all addresses. */
export type SocketAddress = {
  readonly host?: string;
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
};

/** A socket unit that starts one service. `addresses` has no Unix sockets. */
export type SocketUnit = {
  readonly socket: UnitName;
  readonly service: UnitName;
  readonly addresses: readonly SocketAddress[];
  /** The XDG_RUNTIME_DIR for a user unit. */
  readonly runtimeDir?: string;
};

const SOCKET_PROPERTIES = { listen: ['Listen', repeated], service: ['Triggers', raw] } as const;
const STATE_PROPERTIES = { active: ['ActiveState', raw] } as const;

/** The states for which `systemctl is-active` succeeds. */
const RUNNING_STATES = ['active', 'reloading', 'refreshing'];
const MAX_SOCKET_UNITS = 500;
const UNIT_NAME = /^[\w@:.\\-]{1,250}\.(?:socket|service)$/u;

/** The rule as a shell command, for a client that runs on the node. It succeeds if one of the services is running. */
export const runningTest = (services: readonly UnitName[]): string =>
  `systemctl is-active -q ${services.join(' ')}`;

/** Parses `[::]:8300 (Stream)` or `127.0.0.1:53%lo (Datagram)`. */
const addressIn = (listen: string): SocketAddress | [] => {
  const [, host = '', port, type] =
    /^\[?([0-9a-f.:]{2,45})\]?:(\d{1,5})(?:%\S{1,20})? \((Stream|Datagram)\)$/u.exec(listen) ?? [];
  if (isIP(host) === 0) return [];
  const isAnyAddress = host === '::' || host === '0.0.0.0';
  return { ...(!isAnyAddress && { host }), port: Number(port), protocol: type === 'Stream' ? 'tcp' : 'udp' };
};

/** A unit with `Accept=yes` is left out: each connection gets a process of its own, so it has no service to stop. */
export const parseSocketUnits = (stdout: string): readonly SocketUnit[] =>
  parseBlocks(SOCKET_PROPERTIES, linesOf(stdout))
    .filter(({ id, service }) => UNIT_NAME.test(id) && UNIT_NAME.test(service))
    .slice(0, MAX_SOCKET_UNITS)
    .map(({ id, service, listen }) => ({ socket: id, service, addresses: listen.flatMap(addressIn) }));

/** The marker ends any unfinished line of a login script. */
const BEGIN_COMMAND = ['echo', marker('begin')];
/** Without `--all`, the pattern would match no stopped unit. */
const LIST_COMMAND = showCommand(SOCKET_PROPERTIES, ['*.socket']).toSpliced(2, 0, '--all');
export const SOCKET_UNITS_LINE = remoteSequence([BEGIN_COMMAND, LIST_COMMAND]);

export type Manager = 'system' | 'user';

/** A forced command exits with this code if it refuses the line, and will do so again. */
const REFUSED = 126;

const listSocketUnits = async (
  shell: NodeShell,
  line: string,
): Promise<readonly SocketUnit[] | undefined> => {
  const result = await shell.run(line);
  return result.ok && [0, REFUSED].includes(result.exitCode) ? parseSocketUnits(result.stdout) : undefined;
};

/** A login without pam_systemd does not know where the account's own systemd listens. */
const listUserSocketUnits = async (shell: NodeShell): Promise<readonly SocketUnit[] | undefined> => {
  const uid = (await shell.lines(['id', '-u']))?.findLast((line) => /^\d{1,10}$/u.test(line));
  if (uid === undefined) return undefined;
  const runtimeDir = `/run/user/${uid}`;
  const command = ['env', `XDG_RUNTIME_DIR=${runtimeDir}`, ...LIST_COMMAND.toSpliced(1, 0, '--user')];
  const units = await listSocketUnits(shell, remoteSequence([BEGIN_COMMAND, command]));
  return units?.map(({ socket, service, addresses }) => ({
    socket: userUnit(socket),
    service: userUnit(service),
    addresses,
    runtimeDir,
  }));
};

/** Lists the loaded socket units of a manager. Undefined if ssh or systemd fails. Never rejects. */
export const readSocketUnits = (
  shell: NodeShell,
  manager: Manager,
): Promise<readonly SocketUnit[] | undefined> =>
  manager === 'user' ? listUserSocketUnits(shell) : listSocketUnits(shell, SOCKET_UNITS_LINE);

/** Asks the node whether a connection would now start the service. Undefined if it does not answer. Never rejects. */
export const wouldStartService = async (
  shell: NodeShell,
  { socket, service, runtimeDir }: SocketUnit,
): Promise<boolean | undefined> => {
  // The service comes last, so that its state is as new as possible.
  const { fieldsByUnit } = await showUnits(shell, STATE_PROPERTIES, [socket, service], runtimeDir);
  const [socketState, serviceState] = [socket, service].map((unit) => fieldsByUnit.get(unit)?.active);
  if (!socketState || !serviceState) return undefined;
  return !RUNNING_STATES.includes(serviceState) && !['inactive', 'failed'].includes(socketState);
};
