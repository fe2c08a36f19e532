/** Checks whether a local process is running, and finds the private directories that dead processes left behind. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** The fields of `/proc/PID/stat` after the process name; the first is the state. */
const statFields = (pid: number): readonly string[] => {
  try {
    // The name is in brackets and may itself contain spaces and brackets.
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
};

const START_TIME_INDEX = 19;

/** Returns the start time of a process in clock ticks since boot, which detects a reused pid (proc(5)). Linux only. */
export const processStart = (pid: number): string | undefined => statFields(pid).at(START_TIME_INDEX);

/** True if the process exists. If `start` (from `processStart`) is given, a reused pid does not count. */
export const isRunning = (pid: number, start?: string): boolean => {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // Any error other than "no such process" means that it exists, perhaps owned by another user.
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false;
  }
  // A zombie has ended too. In a container without an init process, it may never be reaped.
  if (['Z', 'X'].includes(statFields(pid)[0] ?? '')) return false;
  const actualStart = start === undefined ? undefined : processStart(pid);
  return actualStart === undefined || actualStart === start;
};

/** Creates `PREFIX-PID-` plus six random characters in `parent`, for this user only; throws as mkdtemp does. */
export const makeProcessDirectory = (parent: string, prefix: string): string =>
  mkdtempSync(join(parent, `${prefix}-${process.pid}-`));

/**
 * Lists the directories from `makeProcessDirectory` whose process has ended. Only private directories of this user
 * count, because anybody can create such a name in /tmp, and callers act on the contents. Never rejects.
 */
export const abandonedDirectories = async (parent: string, prefix: string): Promise<string[]> => {
  const namePattern = new RegExp(`^${prefix}-(\\d{1,10})-[A-Za-z0-9]{6}$`, 'u');
  const names = await readdir(parent).catch(() => []);
  const abandoned = names.map(async (name): Promise<string[]> => {
    const pid = namePattern.exec(name)?.[1];
    if (pid === undefined || isRunning(Number(pid))) return [];
    const path = join(parent, name);
    // lstat, because a symbolic link of this name could lead elsewhere.
    const stats = await lstat(path).catch(() => undefined);
    const isPrivate = stats?.isDirectory() && stats.uid === process.getuid?.() && (stats.mode & 0o077) === 0;
    return isPrivate ? [path] : [];
  });
  return (await Promise.all(abandoned)).flat();
};
