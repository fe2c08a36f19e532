/** Appends one line to the audit file: complete, synced to disk, and only if other users cannot alter the file. */
import { accessSync, constants, existsSync, lstatSync, type Stats, statfsSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { type Rotation, rotate, syncDirectory } from './rotate.ts';

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_RDWR, R_OK, W_OK, X_OK } = constants;

const GROUP_WRITABLE = 0o020;
const WORLD_WRITABLE = 0o002;
const STICKY_BIT = 0o1000;
const NEWLINE = 0x0a;

/** How often to start again because the file was rotated or deleted while it was being written. */
const MAX_ATTEMPTS = 20;

/** An incomplete last line that does not grow for this long has no writer any more. */
const TORN_AFTER_MS = 200;

/** The audit file is not safe to write to. Carries what is wrong and how to fix it. */
export class UnsafeLocation extends Error {
  readonly remedy: string;
  constructor(message: string, remedy: string) {
    super(message);
    this.remedy = remedy;
  }
}

export type AuditLocation = Rotation & {
  readonly file: string;
  readonly clock: Clock;
  /** User ids, besides root, that may own the file: this process's user and the one who called sudo. */
  readonly owners: readonly number[];
};

/** Refuses a file that other users can change or replace: such a record proves nothing. */
const refuseSharedFile = (
  { file, owners }: AuditLocation,
  { mode, uid }: Pick<Stats, 'mode' | 'uid'>,
): void => {
  if ((mode & WORLD_WRITABLE) !== 0) {
    throw new UnsafeLocation('every user can write to it', `chmod o-w ${file}, or set audit.file to another`);
  }
  // A foreign owner is accepted when the file is group-writable: then it is shared on purpose.
  if (uid !== 0 && !owners.includes(uid) && (mode & GROUP_WRITABLE) === 0) {
    throw new UnsafeLocation(
      `it belongs to another user (uid ${uid})`,
      'set audit.file to your own file, or ask its owner to share it with a group: chmod g+w',
    );
  }
  const directory = dirname(file);
  const { mode: directoryMode, uid: directoryOwner } = statSync(directory);
  if (directoryOwner !== 0 && !owners.includes(directoryOwner) && (mode & GROUP_WRITABLE) === 0) {
    throw new UnsafeLocation(
      `another user (uid ${directoryOwner}) owns its directory and can replace it`,
      'set audit.file to a file in a directory of your own',
    );
  }
  if ((directoryMode & WORLD_WRITABLE) !== 0 && (directoryMode & STICKY_BIT) === 0) {
    throw new UnsafeLocation(
      'every user can replace it: its directory is writable for all',
      `chmod o-w ${directory}, or set audit.file to a file elsewhere`,
    );
  }
};

const errorWithCode = (code: string, message: string): Error => Object.assign(new Error(message), { code });

/** The path itself, or its nearest parent that exists. */
const existingParent = (path: string): string =>
  existsSync(path) || dirname(path) === path ? path : existingParent(dirname(path));

const refuseFullDisk = (path: string): void => {
  const { blocks, bfree, bavail } = statfsSync(path);
  // root may use the reserved blocks, and some file systems report no size at all.
  const freeBlocks = process.geteuid?.() === 0 ? bfree : bavail;
  if (blocks > 0 && freeBlocks === 0) throw errorWithCode('ENOSPC', 'no space left on device');
};

/** Throws the error with which `appendLine` would fail, as far as that is known without writing anything. */
export const checkAppendable = (location: AuditLocation): void => {
  const { file } = location;
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (stats?.isSymbolicLink()) throw errorWithCode('ELOOP', 'it is a symbolic link');
  if (stats?.isFile() === false) throw errorWithCode('EINVAL', 'it is not a regular file');
  const existingPath = existingParent(file);
  if (!stats && !statSync(existingPath).isDirectory()) throw errorWithCode('ENOTDIR', 'not a directory');
  accessSync(existingPath, W_OK | (stats ? R_OK : X_OK));
  if (existsSync(dirname(file)))
    refuseSharedFile(location, stats ?? { mode: 0o600, uid: process.geteuid?.() ?? 0 });
  refuseFullDisk(existingPath);
};

const endsMidLine = async (handle: FileHandle, size: number): Promise<boolean> => {
  if (size === 0) return false;
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(1), 0, 1, size - 1);
  return bytesRead === 1 && buffer[0] !== NEWLINE;
};

/**
 * Whether the last line stays incomplete, as after a crash. The next record must then start on a new line. One look is
 * not enough: the kernel extends the file page by page, so another console's record can be visible in part.
 */
const endsWithTornLine = async (handle: FileHandle, size: number, clock: Clock): Promise<boolean> => {
  if (!(await endsMidLine(handle, size))) return false;
  await new Promise<void>((resolve) => clock.after(TORN_AFTER_MS, resolve));
  const { size: laterSize } = await handle.stat();
  return laterSize === size || endsWithTornLine(handle, laterSize, clock);
};

const writeAndSync = async (handle: FileHandle, text: string): Promise<void> => {
  const bytes = Buffer.from(text);
  // One write call per record, so that lines from several consoles never mix.
  const { bytesWritten } = await handle.write(bytes);
  if (bytesWritten < bytes.length) {
    throw errorWithCode('ENOSPC', 'the disk took only part of the record');
  }
  await handle.sync();
};

/**
 * Appends `line` and resolves when it is on the disk. Resolves with the error if a rotation was due and failed: a
 * record in an oversized file is better than none. Throws file system errors and UnsafeLocation.
 */
export const appendLine = async (location: AuditLocation, line: string): Promise<unknown> => {
  const { file, clock, maxSize } = location;
  let rotationError: unknown;
  let mayRotate = true;
  const attempt = async (): Promise<'written' | 'again'> => {
    // The file is opened for each attempt, so that a rotated file is not written to.
    const handle = await open(file, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW, 0o600);
    try {
      const stats = await handle.stat();
      const { size, ino } = stats;
      if (stats.isFile()) refuseSharedFile(location, stats);
      if (mayRotate && stats.isFile() && size > 0 && size + Buffer.byteLength(line) > maxSize) {
        mayRotate = false;
        try {
          if ((await rotate(file, ino, location, clock)) === 'rotated') return 'again';
        } catch (error) {
          rotationError = error;
        }
      }
      await writeAndSync(handle, (await endsWithTornLine(handle, size, clock)) ? `\n${line}` : line);
      if (size === 0) await syncDirectory(dirname(file));
      // If the file was rotated meanwhile, the record still exists. If it was deleted, the record must be written
      // again.
      return (await handle.stat()).nlink === 0 ? 'again' : 'written';
    } finally {
      await handle.close();
    }
  };
  for (let tries = 0; tries < MAX_ATTEMPTS; tries += 1) {
    if ((await attempt()) === 'written') return rotationError;
  }
  throw new Error('another process kept removing it');
};
