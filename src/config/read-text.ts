/** Reads a text file, or returns the reason why it cannot be read. */
import { closeSync, constants, fstatSync, openSync, readFileSync, type Stats, statSync } from 'node:fs';
import { codeOf } from '../lib/error-code.ts';

/** Enough for a thousand nodes with all their settings. Parsing a larger file may take minutes and all memory. */
const MAX_KIB = 256;

/** For an ssh_config: some tools write a host for each machine of a large company into one file. */
export const SSH_CONFIG_MAX_KIB = 16 * 1024;

export const NO_SUCH_FILE = 'no such file';
export const NOT_TEXT = 'it is not a text file';

/** `reason`: "no such file", "permission denied". */
export type FileReadFailure = { readonly reason: string };

const failureFromStats = (stats: Stats, maxKib: number): FileReadFailure | undefined => {
  if (stats.isDirectory()) return { reason: 'it is a directory' };
  // Reading a pipe or a device may never end, and signals are not handled meanwhile.
  if (!stats.isFile()) return { reason: 'it is not a regular file' };
  return stats.size > maxKib * 1024 ? { reason: `it is larger than ${maxKib} KiB` } : undefined;
};

const failureFromError = (error: unknown): FileReadFailure => {
  if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return { reason: NO_SUCH_FILE };
  if (['EACCES', 'EPERM'].includes(codeOf(error))) return { reason: 'permission denied' };
  return { reason: error instanceof Error ? error.message : 'it cannot be read' };
};

/** Returns why the file cannot be read, based on stat alone, because opening a device may have side effects. */
export const checkReadable = (path: string, maxKib = MAX_KIB): FileReadFailure | undefined => {
  try {
    return failureFromStats(statSync(path), maxKib);
  } catch (error) {
    return failureFromError(error);
  }
};

/** Opens the file once: `stats` are those of the very file that `text` comes from. Never throws. */
export const readText = (
  path: string,
  maxKib = MAX_KIB,
): { readonly text: string; readonly stats: Stats } | FileReadFailure => {
  const statFailure = checkReadable(path, maxKib);
  if (statFailure !== undefined) return statFailure;
  let handle: number | undefined;
  try {
    handle = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const stats = fstatSync(handle);
    const openedFileFailure = failureFromStats(stats, maxKib);
    if (openedFileFailure !== undefined) return openedFileFailure;
    const text = readFileSync(handle, 'utf8');
    return text.includes('\0') ? { reason: NOT_TEXT } : { text, stats };
  } catch (error) {
    return failureFromError(error);
  } finally {
    if (handle !== undefined) closeSync(handle);
  }
};
