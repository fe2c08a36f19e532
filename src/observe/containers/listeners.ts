/**
 * Finds out whether a container listens where Docker forwards its published ports. A check cannot tell, because
 * Docker's proxy accepts every connection. The sockets of a container are in /proc, which needs no rights.
 */

import type { ContainerFacts } from '../../model/container-schema.ts';
import { type Command, type Lines, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import type { Container } from './inspect.ts';

/** The kernel lists the listening sockets first, so the connections of a busy container need not be read. */
export const listenersCommand = (pids: readonly number[]): Command => [
  ...['head', '-v', '-n', '100', '--'],
  ...pids.flatMap((pid) => [`/proc/${pid}/net/tcp`, `/proc/${pid}/net/tcp6`]),
];

type InnerListener = { readonly address: string; readonly port: number };

const LISTENING_ROW = /^ *\d+: ([0-9A-F]{8,32}):([0-9A-F]{4}) \S+ 0A /u;
/** 127.0.0.0/8 and ::1, as a little-endian machine writes them. */
const LOOPBACK = /^(?:(?:0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000)$/u;
/** Docker's name server listens at 127.0.0.11 in each container. */
const DOCKER_DNS = '0B00007F';

/** Parses the output of `listenersCommand`. A process whose table could not be read has no entry. */
export const parseListeners = (lines: Lines): ReadonlyMap<number, readonly InnerListener[]> => {
  const byPid = new Map<number, InnerListener[]>();
  let listeners: InnerListener[] = [];
  for (const line of lines) {
    const pid = Number(/^==> \/proc\/(\d{1,9})\//u.exec(line)?.[1]);
    if (pid > 0) listeners = byPid.getOrInsert(pid, []);
    const [, address, port = ''] = LISTENING_ROW.exec(line) ?? [];
    if (address !== undefined && address !== DOCKER_DNS)
      listeners.push({ address, port: Number.parseInt(port, 16) });
  }
  return byPid;
};

const forwardedPorts = ({ ports }: Container): readonly number[] =>
  ports.flatMap(({ protocol, target }) => (protocol === 'tcp' ? target : []));

/** Undefined if the container serves any of its forwarded ports. Many images publish more ports than they use. */
export const unservedPort = (
  container: Container,
  listeners: readonly InnerListener[],
): ContainerFacts['unserved'] => {
  const targets = forwardedPorts(container);
  const atTargets = listeners.filter(({ port }) => targets.includes(port));
  const [port] = targets;
  if (port === undefined || atTargets.some(({ address }) => !LOOPBACK.test(address))) return undefined;
  const [onLoopback] = atTargets;
  if (onLoopback !== undefined) return { port: onLoopback.port, other: onLoopback.port };
  return { port, other: listeners[0]?.port };
};

/** How long a program may take to open its port if it listens elsewhere already, and if it listens nowhere, ms. */
const OPENING_MS = { elsewhere: 10_000, nowhere: 60_000 };

const runOf = ({ id, startedMs }: Container): string => `${id} ${startedMs}`;

/**
 * Returns a function that examines a node's containers, and resolves with a look-up of their unserved ports. A run that
 * has served a port is not examined again, and a failed reading changes nothing. `nowMs` is on the node's wall clock.
 */
export const createUnservedReader = () => {
  /** Undefined for a run that serves. */
  const faultByRun = new Map<string, ContainerFacts['unserved']>();
  const hasServed = (one: Container): boolean => faultByRun.has(runOf(one)) && !faultByRun.get(runOf(one));
  const note = (container: Container, fault: ContainerFacts['unserved'], nowMs: number): void => {
    const openingMs = fault?.other === undefined ? OPENING_MS.nowhere : OPENING_MS.elsewhere;
    if (fault === undefined || nowMs - (container.startedMs ?? 0) > openingMs)
      faultByRun.set(runOf(container), fault);
  };
  return async (shell: NodeShell, containers: readonly Container[], nowMs: number) => {
    for (const run of new Set(faultByRun.keys()).difference(new Set(containers.map(runOf))))
      faultByRun.delete(run);
    const candidates = containers.filter(
      (one) => one.status === 'running' && forwardedPorts(one).length > 0 && !hasServed(one),
    );
    const pids = candidates.map(({ pid }) => pid);
    const stdout = pids.length > 0 ? await shell.stdout(listenersCommand(pids)) : '';
    const listenersByPid = parseListeners(linesOf(stdout));
    for (const container of candidates) {
      const listeners = listenersByPid.get(container.pid);
      if (listeners !== undefined) note(container, unservedPort(container, listeners), nowMs);
    }
    return (container: Container) => faultByRun.get(runOf(container));
  };
};
