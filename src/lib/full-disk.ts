/**
 * Finds out when the disk with plasmatop's own files is full. The writers of those files report each result, because a
 * quota shows only in a failed write. The free space is polled too, because the next write may be that of an action.
 */

import { channel } from 'node:diagnostics_channel';
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Clock } from './clock.ts';
import { codeOf } from './error-code.ts';

const POLL_MS = 1000;
/** With less, a disk is full. Some file systems never hand out their last blocks. */
const FULL_BELOW_BYTES = 32 * 1024;
/** With this much, a write that has failed for lack of space is taken to fit again. */
export const ENOUGH_BYTES = 1_000_000;

export const isFullDisk = (error: unknown): boolean => ['ENOSPC', 'EDQUOT'].includes(codeOf(error));

/** `code` is ENOSPC or EDQUOT, and absent after a success. */
type WriteReport = { readonly folder: string; readonly name: string; readonly code?: string };

const writes = channel('plasmatop:writes');

/** Reports that the file `name` in `folder` was written, or the `error` of that write. */
export const reportWrite = (folder: string, name: string, error?: unknown): void => {
  if (error === undefined) writes.publish({ folder, name } satisfies WriteReport);
  else if (isFullDisk(error)) writes.publish({ folder, name, code: codeOf(error) } satisfies WriteReport);
};

/** Collects the files whose last write has failed for lack of space, until it is disposed of. */
export const collectFailedWrites = (onChange: () => void = () => {}) => {
  const failures = new Map<string, WriteReport>();
  const onReport = (message: unknown): void => {
    const report = message as WriteReport;
    const path = `${report.folder}/${report.name}`;
    if (report.code === undefined) failures.delete(path);
    else failures.set(path, report);
    onChange();
  };
  writes.subscribe(onReport);
  return { failures, [Symbol.dispose]: () => void writes.unsubscribe(onReport) };
};

/** The bytes that this account can write to a folder, which need not exist yet. Infinite if that is unknown. */
const freeBytesAt = async (folder: string): Promise<number> => {
  try {
    const { blocks, bfree, bavail, bsize, files, ffree } = await statfs(folder);
    if (files > 0 && ffree === 0) return 0;
    // root may use the reserved blocks, and some file systems report no size at all.
    return blocks === 0 ? Infinity : (process.geteuid?.() === 0 ? bfree : bavail) * bsize;
  } catch (error) {
    return codeOf(error) === 'ENOENT' && dirname(folder) !== folder ? freeBytesAt(dirname(folder)) : Infinity;
  }
};

/**
 * Calls `onChange` with the folders in which nothing can be stored, whenever that list changes. `folders` is called for
 * each poll. Returns the function that stops this.
 */
export const watchFullFolders = (
  folders: () => readonly string[],
  clock: Pick<Clock, 'every'>,
  onChange: (fullFolders: readonly string[]) => void,
): (() => void) => {
  let freeBytes = new Map<string, number>();
  let reported = '';
  let isPolling = false;
  let isStopped = false;
  const report = (): void => {
    const failures = [...failedWrites.failures.values()];
    const fullFolders = [...new Set(folders())].filter(
      (folder) =>
        (freeBytes.get(folder) ?? Infinity) < FULL_BELOW_BYTES ||
        failures.some((failure) => failure.folder === folder),
    );
    if (isStopped || fullFolders.join('\0') === reported) return;
    reported = fullFolders.join('\0');
    onChange(fullFolders);
  };
  const failedWrites = collectFailedWrites(report);
  const poll = async (): Promise<void> => {
    // A file server may not answer.
    if (isPolling) return;
    isPolling = true;
    const readings = [...new Set(folders())].map(
      async (folder) => [folder, await freeBytesAt(folder)] as const,
    );
    freeBytes = new Map(await Promise.all(readings));
    isPolling = false;
    for (const [path, { folder, code }] of failedWrites.failures)
      if (code === 'ENOSPC' && (freeBytes.get(folder) ?? 0) >= ENOUGH_BYTES)
        failedWrites.failures.delete(path);
    report();
  };
  const stopPolling = clock.every(POLL_MS, () => void poll());
  return () => {
    isStopped = true;
    stopPolling();
    failedWrites[Symbol.dispose]();
  };
};
