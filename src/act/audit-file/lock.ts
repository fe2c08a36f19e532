/** Locks a file against other processes of any user, with a lock file. The lock of a dead process is removed. */
import { link, readdir, readFile, stat, unlink, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { codeOf } from '../../lib/error-code.ts';
import { isRunning, processStart } from '../../lib/process-alive.ts';

/**
 * Whether a process on another machine still runs cannot be checked, so its lock expires after this time. A lock is
 * normally held far more briefly.
 */
const OTHER_HOST_EXPIRY_MS = 60_000;
const RETRY_MS = 20;

/** Whether the process that holds the lock has died. False if there is no such lock. */
const hasDeadHolder = async (path: string, clock: Clock): Promise<boolean> => {
  const [stats, text] = await Promise.all([
    stat(path).catch(() => undefined),
    readFile(path, 'utf8').catch(() => ''),
  ]);
  if (stats === undefined) return false;
  const [, pid = '', start = '', host = ''] = /^(\d{1,10}) (\d*) (\S+)\n$/u.exec(text) ?? [];
  if (host !== hostname()) return clock.now() - stats.mtimeMs > OTHER_HOST_EXPIRY_MS;
  return !isRunning(Number(pid), start === '' ? undefined : start);
};

/** Makes the names of this process's temporary files unique. */
let attemptCount = 0;

/** Returns the content of this process's lock files: its pid, its start time if known, and the host name. */
const holderLine = (): string => `${process.pid} ${processStart(process.pid) ?? ''} ${hostname()}\n`;

/**
 * Removes the lock of a dead process. One process at a time may do so: between the check and the removal, another one
 * could remove the dead lock and a third take a new one.
 */
const removeStaleLock = async (path: string, clock: Clock): Promise<void> => {
  const removalLock = `${path}.removal`;
  try {
    await writeFile(removalLock, holderLine(), { flag: 'wx' });
  } catch {
    if (await hasDeadHolder(removalLock, clock)) await unlink(removalLock);
    return;
  }
  try {
    if (await hasDeadHolder(path, clock)) await unlink(path);
  } finally {
    await unlink(removalLock);
  }
};

/** Deletes temporary files of processes that were killed while they created a lock. */
const removeLeftovers = async (path: string): Promise<void> => {
  const prefix = `${basename(path)}.`;
  for (const name of await readdir(dirname(path)).catch(() => [])) {
    const pid = name.startsWith(prefix)
      ? /^(\d{1,10})-\d+$/u.exec(name.slice(prefix.length))?.[1]
      : undefined;
    if (pid !== undefined && !isRunning(Number(pid))) await unlink(join(dirname(path), name)).catch(() => {});
  }
};

/** Returns the lock's inode if this process got it, undefined if another one holds it. Throws file system errors. */
const tryLock = async (path: string, clock: Clock): Promise<number | undefined> => {
  attemptCount += 1;
  // Written under another name and then linked, so that a lock file always names its holder.
  const temporaryPath = `${path}.${process.pid}-${attemptCount}`;
  await writeFile(temporaryPath, holderLine(), { flag: 'wx' });
  try {
    const { ino } = await stat(temporaryPath);
    await link(temporaryPath, path);
    return ino;
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  } finally {
    await unlink(temporaryPath).catch(() => {});
  }
  if (await hasDeadHolder(path, clock)) await removeStaleLock(path, clock).catch(() => {});
  return undefined;
};

/**
 * Runs `work` while holding the lock. Resolves with `busy` if the lock is not free within `waitMs`. Throws if no lock
 * can be created, and whatever `work` throws.
 */
export const withLock = async <T>(
  path: string,
  clock: Clock,
  waitMs: number,
  work: () => Promise<T>,
): Promise<T | 'busy'> => {
  const untilMs = clock.monotonic() + waitMs;
  let lockInode = await tryLock(path, clock);
  while (lockInode === undefined && clock.monotonic() < untilMs) {
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    lockInode = await tryLock(path, clock);
  }
  if (lockInode === undefined) return 'busy';
  try {
    await removeLeftovers(path);
    return await work();
  } finally {
    const stats = await stat(path).catch(() => undefined);
    if (stats?.ino === lockInode) await unlink(path).catch(() => {});
  }
};
