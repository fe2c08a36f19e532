/**
 * Rotates the audit file: FILE becomes FILE.1, FILE.1 becomes FILE.2 and so on. After each step every record is still
 * in one of the files, so an interrupted rotation loses nothing.
 */
import { constants } from 'node:fs';
import { chown, link, open, readdir, rename, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { withLock } from './lock.ts';

export type Rotation = {
  /** The file is rotated before it would grow beyond this size, in bytes. */
  readonly maxSize: number;
  /** How many rotated files are kept. */
  readonly keep: number;
};

const LOCK_WAIT_MS = 500;

const inodeOf = async (path: string): Promise<number | undefined> =>
  (await stat(path).catch(() => undefined))?.ino;

/** Syncs the directory: after a power cut, a file whose name was not synced would be lost with its records. */
export const syncDirectory = async (directory: string): Promise<void> => {
  const handle = await open(directory, constants.O_RDONLY).catch(() => undefined);
  await handle?.sync().catch(() => {});
  await handle?.close();
};

/** The first unused number. If an interrupted rotation left one file under two numbers, the lower one is freed. */
const freeNumber = async (file: string): Promise<number> => {
  for (let number = 1; ; number += 1) {
    const [inode, nextInode] = await Promise.all([
      inodeOf(`${file}.${number}`),
      inodeOf(`${file}.${number + 1}`),
    ]);
    if (inode === undefined) return number;
    if (inode === nextInode) {
      await unlink(`${file}.${number}`);
      return number;
    }
  }
};

/** The numbers of the rotated files, smallest first. */
const rotatedNumbers = async (file: string): Promise<readonly number[]> => {
  const prefix = `${basename(file)}.`;
  const names = await readdir(dirname(file)).catch(() => []);
  return names
    .filter((name) => name.startsWith(prefix))
    .map((name) => name.slice(prefix.length))
    .filter((suffix) => /^[1-9]\d{0,5}$/u.test(suffix))
    .map(Number)
    .toSorted((one, other) => one - other);
};

/** Puts an empty file with the same owner, group and mode in place of the full one. */
const replaceWithEmpty = async (file: string): Promise<void> => {
  const newPath = `${file}.new`;
  const oldStats = await stat(file);
  await unlink(newPath).catch(() => {});
  const { O_CREAT, O_EXCL, O_WRONLY } = constants;
  const handle = await open(newPath, O_CREAT | O_EXCL | O_WRONLY, 0o600);
  await handle.close();
  const newStats = await stat(newPath);
  if (newStats.uid !== oldStats.uid || newStats.gid !== oldStats.gid) {
    // Only root may change the owner. Without that right, keeping the group lets its other members go on writing.
    await chown(newPath, oldStats.uid, oldStats.gid).catch(() =>
      chown(newPath, newStats.uid, oldStats.gid).catch(() => {}),
    );
  }
  const chmodHandle = await open(newPath, O_WRONLY);
  await chmodHandle.chmod(oldStats.mode & 0o777);
  await chmodHandle.close();
  await rename(newPath, file);
};

/** Renumbers the files, replaces the current one with an empty file, and deletes those numbered above `keep`. */
const shiftFiles = async (file: string, keep: number): Promise<void> => {
  const firstFree = await freeNumber(file);
  // If both names are the same file, an interrupted rotation has already renumbered the files.
  if ((await inodeOf(file)) !== (await inodeOf(`${file}.1`))) {
    for (let number = firstFree; number > 1; number -= 1) {
      await link(`${file}.${number - 1}`, `${file}.${number}`);
      await unlink(`${file}.${number - 1}`);
    }
    await link(file, `${file}.1`);
  }
  await replaceWithEmpty(file);
  for (const number of await rotatedNumbers(file)) {
    if (number > keep) await unlink(`${file}.${number}`).catch(() => {});
  }
  await syncDirectory(dirname(file));
};

/** Rotates the file if it still has this inode. `busy`: another process holds the lock. Throws file system errors. */
export const rotate = (
  file: string,
  ino: number,
  { keep }: Rotation,
  clock: Clock,
): Promise<'rotated' | 'busy'> =>
  withLock(lockPathOf(file), clock, LOCK_WAIT_MS, async () => {
    if ((await inodeOf(file)) === ino) await shiftFiles(file, keep);
    return 'rotated' as const;
  });

/** The lock file for rotations and for records that only one process may write. */
export const lockPathOf = (file: string): string => join(dirname(file), `${basename(file)}.lock`);
