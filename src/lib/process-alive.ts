/** Tells whether a process on this machine still runs, and finds the private directories that ended ones have left. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** The fields of `/proc/PID/stat` after the process name; the first is the state. */
const statArgs = (pid: number): readonly string[] => {
  try {
    // The name is in brackets and may itself contain spaces and brackets.
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
};

/**
 * When the process started, in clock ticks since the boot; together with the pid it identifies the process. Linux only.
 */
export const processStart = (pid: number): string | undefined => statArgs(pid).at(19);

/**
 * True for a zombie: the process has ended, but its parent has not collected its exit code. In a container without an
 * init it may stay so forever.
 */
const hasEnded = (pid: number): boolean => ['Z', 'X'].includes(statArgs(pid)[0] ?? '');

/** `start`, when known, is compared with that of the process that has the pid now. */
export const isRunning = (pid: number, start?: string): boolean => {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // Any error other than "no such process" means that it exists, perhaps owned by another user.
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false;
  }
  if (hasEnded(pid)) return false;
  const now = start === undefined ? undefined : processStart(pid);
  return now === undefined || now === start;
};

/** Creates `PREFIX-PID-` plus six random characters in `parent`, for this user only; throws as mkdtemp does. */
export const makeProcessDirectory = (parent: string, prefix: string): string =>
  mkdtempSync(join(parent, `${prefix}-${process.pid}-`));

/**
 * The paths of such directories in `parent` whose process has ended. Only those that this user owns and no other may
 * enter: in a shared /tmp anybody can create a directory of this name, and its contents are acted upon. Never rejects.
 */
export const abandonedDirectories = async (parent: string, prefix: string): Promise<string[]> => {
  const named = new RegExp(`^${prefix}-(\\d{1,10})-[A-Za-z0-9]{6}$`, 'u');
  const names = await readdir(parent).catch(() => []);
  const abandoned = names.map(async (name): Promise<string[]> => {
    const pid = named.exec(name)?.[1];
    if (pid === undefined || isRunning(Number(pid))) return [];
    const path = join(parent, name);
    return (await isOursAlone(path)) ? [path] : [];
  });
  return (await Promise.all(abandoned)).flat();
};

const isOursAlone = async (path: string): Promise<boolean> => {
  // lstat, because a link of this name could lead elsewhere.
  const found = await lstat(path).catch(() => undefined);
  return found?.isDirectory() === true && found.uid === process.getuid?.() && (found.mode & 0o077) === 0;
};
