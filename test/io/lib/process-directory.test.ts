/** Tests per-process temporary directories, and the detection of those whose process has exited. */

import { spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { abandonedDirectories, makeProcessDirectory } from '../../../src/lib/process-alive.ts';

/** The pid of a process that has ended. */
const deadPid = (): number => spawnSync(process.execPath, ['-e', '']).pid;

describe('per-process temporary directories', () => {
  let parent: string;
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'pt-lib-'));
  });
  afterEach(() => rmSync(parent, { recursive: true, force: true }));

  const makeDirectory = (name: string, mode = 0o700): string => {
    const path = join(parent, name);
    mkdirSync(path, { mode });
    return path;
  };

  it('the temporary directory of a running process is private, has the pid in its name, and is not listed as abandoned', async () => {
    const path = makeProcessDirectory(parent, 'plasmatop');
    expect(basename(path)).toMatch(new RegExp(`^plasmatop-${process.pid}-\\w{6}$`));
    expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
  });

  it('the directory of an exited process is listed as abandoned for its own prefix, and not for a similar prefix', async () => {
    const pid = deadPid();
    const consoleDirectory = makeDirectory(`plasmatop-${pid}-aB3dE6`);
    const demoDirectory = makeDirectory(`plasmatop-demo-${pid}-aB3dE6`);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([consoleDirectory]);
    expect(await abandonedDirectories(parent, 'plasmatop-demo')).toEqual([demoDirectory]);
  });

  it('symlinks, world-readable directories and names other than PREFIX-PID-XXXXXX are never listed as abandoned', async () => {
    const pid = deadPid();
    makeDirectory(`plasmatop-${pid}-aaaaaa`, 0o755);
    symlinkSync(makeDirectory('elsewhere'), join(parent, `plasmatop-${pid}-bbbbbb`));
    makeDirectory(`plasmatop-${pid}`);
    makeDirectory(`plasmatop-${pid}-cc`);
    makeDirectory('plasmatop-x-dddddd');
    makeDirectory(`other-${pid}-eeeeee`);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
  });

  it.runIf(process.getuid?.() === 0)(
    'a directory that belongs to another user is not listed as abandoned',
    async () => {
      const path = makeDirectory(`plasmatop-${deadPid()}-aB3dE6`);
      expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([path]);
      chownSync(path, 65_534, 65_534);
      expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
    },
  );

  it('abandonedDirectories returns an empty list if the parent directory does not exist', async () => {
    expect(await abandonedDirectories(join(parent, 'nowhere'), 'plasmatop')).toEqual([]);
  });
});
