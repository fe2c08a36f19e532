/**
 * Keeps the recordings within their limits, and deletes the oldest when the disk is full. Retention is measured by the
 * files' serial numbers and recorded hours, not by the current time: a wrong clock would delete them all.
 */
import { mkdir, readdir, stat, statfs, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { codeOf } from '../../lib/error-code.ts';
import { ENOUGH_BYTES } from '../../lib/full-disk.ts';
import { type RecordingFile, recordedFiles } from './format.ts';

const HOUR_MS = 3_600_000;

export type Limits = { readonly hours: number; readonly bytes: number };

type StoredFile = RecordingFile & { readonly size: number; readonly mtimeMs: number };

const recordingFilesIn = async (directory: string): Promise<readonly RecordingFile[]> =>
  recordedFiles((await readdir(directory)).map((name) => join(directory, name)));

/** The number of the file that was begun last; 0 if there is none. */
export const newestNumber = async (directory: string): Promise<number> =>
  (await recordingFilesIn(directory)).reduce((newest, { number }) => Math.max(newest, number), 0);

/** Like `mkdir -p`. Node's `recursive` option is not used, because it reports ENOENT on a read-only disk. */
export const createDirectory = async (directory: string): Promise<void> => {
  const create = (): Promise<void> =>
    mkdir(directory, { mode: 0o700 }).catch((error: unknown) => {
      if (codeOf(error) !== 'EEXIST') throw error;
    });
  try {
    await create();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
    await createDirectory(dirname(directory));
    await create();
  }
};

/** Lists the files, newest first. Files that another console deletes meanwhile are skipped. */
const listWithSizes = async (directory: string): Promise<readonly StoredFile[]> => {
  const files = await Promise.all(
    (await recordingFilesIn(directory)).map(async (file) => {
      const stats = await stat(file.path).catch(() => undefined);
      return stats === undefined ? [] : [{ ...file, size: stats.size, mtimeMs: stats.mtimeMs }];
    }),
  );
  return files.flat().toSorted((one, other) => other.number - one.number || other.startMs - one.startMs);
};

/** Deletes a file, which may be gone already. */
export const remove = (path: string): Promise<void> => unlink(path).catch(() => {});

/**
 * Keeps the last `hours` in which something was recorded, and deletes the oldest files beyond `bytes`. `openPath` is the
 * path of the open file, which is never deleted and may still grow by `reserved` bytes.
 */
export const prune = async (
  directory: string,
  { hours, bytes }: Limits,
  openPath: string,
  reserved: number,
): Promise<void> => {
  const recordedHours = new Set<number>();
  let totalBytes = reserved;
  for (const { path, size, startMs } of await listWithSizes(directory)) {
    totalBytes += size;
    recordedHours.add(Math.floor(startMs / HOUR_MS));
    // The current, incomplete hour does not count towards the limit.
    if (path !== openPath && (totalBytes > bytes || recordedHours.size > hours + 1)) await remove(path);
  }
};

/** Makes room by deleting the oldest files, but none of the last hour. False if that frees nothing. */
export const deleteOldest = async (directory: string, clock: Clock): Promise<boolean> => {
  let freedBytes = 0;
  for (const { path, size, mtimeMs } of (await listWithSizes(directory)).toReversed()) {
    if (freedBytes >= 2 * ENOUGH_BYTES || Math.abs(clock.now() - mtimeMs) < HOUR_MS) break;
    await remove(path);
    freedBytes += size;
  }
  return freedBytes > 0;
};

export const hasRoom = async (directory: string): Promise<boolean> => {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize >= ENOUGH_BYTES;
};
