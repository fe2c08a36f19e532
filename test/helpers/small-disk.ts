/** Mounts a small tmpfs until the test ends, and fills it. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

/** A disk of 4 MB; undefined where it cannot be mounted. */
export const mountSmallDisk = (...options: readonly string[]): string | undefined => {
  const directory = mkdtempSync(join(tmpdir(), 'plasmatop-full-'));
  onTestFinished(() => {
    spawnSync('umount', ['-l', directory]);
    rmSync(directory, { recursive: true, force: true });
  });
  const { status } = spawnSync('mount', [
    '-t',
    'tmpfs',
    '-o',
    ['size=4m', ...options].join(','),
    'tmpfs',
    directory,
  ]);
  return status === 0 ? directory : undefined;
};

/** Writes until nothing more fits. */
export const fillDisk = (directory: string): string => {
  const path = join(directory, 'of-somebody-else');
  try {
    writeFileSync(path, Buffer.alloc(8_000_000));
  } catch (error) {
    expect(error).toMatchObject({ code: 'ENOSPC' });
  }
  return path;
};
