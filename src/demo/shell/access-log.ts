/**
 * Simulates the access log of the service that clients call first. The log is never written: its size follows from the
 * time, and the counts that the console's awk program would print follow from the range that is asked for.
 */

import { marker } from '../../observe/systemd/parts.ts';
import { done, type Reply, type Shell } from './reply.ts';

const BYTES_PER_SECOND = 4096;
const USUAL_MS = 35;
/** Each path with its average requests per second, and the capability of the topology that its requests need. */
const PATHS = [
  { path: '/api/v1/vms', rate: 9, capability: 'create-vms' },
  { path: '/api/v1/volumes', rate: 6, capability: 'volumes' },
  { path: '/api/v1/networks', rate: 3, capability: 'networks' },
  { path: '/api/v1/tokens', rate: 4, capability: 'authentication' },
];

/** The node logs requests while its front service is serving, and has no log before that service's first start. */
const logOf = ({ world, manager }: Shell) => {
  const service = world.scenario.front;
  const unit = service && manager.unit(service.unit);
  if (!service || unit?.activeEnterMs === undefined) return undefined;
  const writtenMs = unit.serving ? world.nowMs : (unit.activeExitMs ?? unit.activeEnterMs);
  const seconds = Math.floor((writtenMs - manager.bootAtMs) / 1000);
  return { path: `/var/log/${service.name}/access.log`, writtenMs, bytes: seconds * BYTES_PER_SECOND };
};

export const isLogListing = (args: readonly string[]): boolean => args.includes('-readable');

export const listLogs = (shell: Shell): Reply => {
  const log = logOf(shell);
  const record =
    log && `254:1 ${log.bytes} ${shell.wallMs(log.writtenMs) / 1000} +0000 root adm 640 ${log.path}`;
  return done(record ? `${record}\0readable\0` : '');
};

/** Returns the request counts for one second of the node's uptime, in the format of the awk program. */
const countsAt = ({ world, node, manager, wallMs }: Shell, second: number, isDated: boolean): string => {
  const atMs = manager.bootAtMs + second * 1000;
  const time = isDated ? Math.floor(wallMs(atMs) / 5000) * 5 : 0;
  const slow = world.faultsOn(node, 'slow').find(({ sinceMs = Infinity }) => sinceMs <= atMs);
  const rows = PATHS.map(({ path, rate, capability }, index) => {
    const count = Math.round(rate * (1 + 0.3 * Math.sin(second / 40 + index)));
    const fails = world.faultsOn(node, 'bad-gateway').some((one) => one.path === path && one.sinceMs <= atMs);
    const status = world.outages.failsAt(capability, atMs) ? 503 : 200;
    return `requests ${time} 1 ${path} ${fails ? 502 : status} - - ${count} ${USUAL_MS + (slow?.delayMs ?? 0)}\n`;
  });
  return rows.join('');
};

/** Answers the script of observe/files/read-ranges.ts. `args` are its six arguments for each range. */
export const readLogs = (shell: Shell, args: readonly string[]): Reply => {
  const [source = '', from, , bytes, flags, , ...rest] = args;
  if (flags === undefined) return done('');
  // The simulated services log no request to the journal.
  const size = source.startsWith('/') ? Number(bytes) : 0;
  const first = Math.floor(Number(from) / BYTES_PER_SECOND);
  const seconds = Array.from({ length: size / BYTES_PER_SECOND }, (_, at) => first + at);
  const rows = seconds.map((second) => countsAt(shell, second, flags.includes('d'))).join('');
  const others = readLogs(shell, rest);
  const summary = `read ${size} 0 ${seconds.length * PATHS.length} 0 ${seconds.length} 0`;
  return done(`${marker('range')}\n${rows}${summary}\n${others.kind === 'done' ? others.out : ''}`);
};
