/**
 * Simulates the access log of the service that clients call first. The log is never written: its size follows from the
 * time, and the counts that the console's awk program would print follow from the range that is asked for.
 */

import { marker } from '../../observe/collect/parts.ts';
import { PATHS, requestsAt } from '../sim/usage.ts';
import { done, type Reply, type Shell } from './reply.ts';

const BYTES_PER_SECOND = 4096;
/** Dated requests are counted in intervals of this length. */
const BUCKET_SECONDS = 5;

/**
 * The path, size and time of the last write of the node's access log. The node logs requests while its front service is
 * serving, and has no log before that service's first start.
 */
const logOf = ({ world, manager }: Shell) => {
  const service = world.scenario.front;
  const unit = service && manager.unit(service.unit);
  if (!service || unit?.activeEnterMs === undefined) return undefined;
  const writtenMs = unit.serving ? world.nowMs : (unit.activeExitMs ?? unit.activeEnterMs);
  const seconds = Math.floor((writtenMs - manager.bootAtMs) / 1000);
  return { path: `/var/log/${service.name}/access.log`, writtenMs, bytes: seconds * BYTES_PER_SECOND };
};

export const isLogListing = (args: readonly string[]): boolean => args.includes('-readable');

/** Prints the log as the console's `find` does: file id, size, time, time zone, owner, group, mode and path. */
export const listLogs = (shell: Shell): Reply => {
  const log = logOf(shell);
  const record =
    log && `254:1 ${log.bytes} ${shell.wallMs(log.writtenMs) / 1000} +0000 root adm 640 ${log.path}`;
  return done(record ? `${record}\0readable\0` : '');
};

/** Returns the request counts for one second of the node's uptime, in the format of the awk program. */
const countsAt = ({ world, node, manager, wallMs }: Shell, second: number, isDated: boolean): string => {
  const atMs = manager.bootAtMs + second * 1000;
  const time = isDated ? Math.floor(wallMs(atMs) / (BUCKET_SECONDS * 1000)) * BUCKET_SECONDS : 0;
  const slowFault = world.faultsOn(node, 'slow').find(({ sinceMs = Infinity }) => sinceMs <= atMs);
  const rows = requestsAt(second).map(({ path, count, ms, capability }) => {
    const tookMs = ms + (slowFault?.delayMs ?? 0);
    const isBadGateway = world
      .faultsOn(node, 'bad-gateway')
      .some((fault) => fault.path === path && fault.sinceMs <= atMs);
    const status = world.outages.failsAt(capability, atMs) ? 503 : 200;
    return `requests ${time} 1 ${path} ${isBadGateway ? 502 : status} - - ${count} ${tookMs} ${tookMs}:${count}\n`;
  });
  return rows.join('');
};

/** Answers the script of observe/files/read-ranges.ts. `args` are its six arguments for each range. */
export const readLogs = (shell: Shell, args: readonly string[]): Reply => {
  const [source = '', offset, , bytes, flags, , ...remainingArgs] = args;
  if (flags === undefined) return done('');
  // The simulated services log no request to the journal.
  const size = source.startsWith('/') ? Number(bytes) : 0;
  const firstSecond = Math.floor(Number(offset) / BYTES_PER_SECOND);
  const seconds = Array.from({ length: size / BYTES_PER_SECOND }, (_, index) => firstSecond + index);
  const rows = seconds.map((second) => countsAt(shell, second, flags.includes('d'))).join('');
  const remainingRanges = readLogs(shell, remainingArgs);
  const summary = `read ${size} 0 ${seconds.length * PATHS.length} 0 ${seconds.length} 0`;
  return done(
    `${marker('range')}\n${rows}${summary}\n${remainingRanges.kind === 'done' ? remainingRanges.out : ''}`,
  );
};
