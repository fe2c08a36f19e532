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

  it('are private, named after their process, and never abandoned while it runs', async () => {
    const path = makeProcessDirectory(parent, 'plasmatop');
    expect(basename(path)).toMatch(new RegExp(`^plasmatop-${process.pid}-\\w{6}$`));
    expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
  });

  it('are listed as abandoned once their process has ended, but only for the requested prefix', async () => {
    const pid = deadPid();
    const consoleDirectory = makeDirectory(`plasmatop-${pid}-aB3dE6`);
    const demoDirectory = makeDirectory(`plasmatop-demo-${pid}-aB3dE6`);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([consoleDirectory]);
    expect(await abandonedDirectories(parent, 'plasmatop-demo')).toEqual([demoDirectory]);
  });

  it('are not listed as abandoned if others can read them, if they are symlinks, or if they are not named PREFIX-PID-XXXXXX', async () => {
    const pid = deadPid();
    makeDirectory(`plasmatop-${pid}-aaaaaa`, 0o755);
    symlinkSync(makeDirectory('elsewhere'), join(parent, `plasmatop-${pid}-bbbbbb`));
    makeDirectory(`plasmatop-${pid}`);
    makeDirectory(`plasmatop-${pid}-cc`);
    makeDirectory('plasmatop-x-dddddd');
    makeDirectory(`other-${pid}-eeeeee`);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
  });

  it.runIf(process.getuid?.() === 0)('are left alone when they belong to another user', async () => {
    const path = makeDirectory(`plasmatop-${deadPid()}-aB3dE6`);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([path]);
    chownSync(path, 65_534, 65_534);
    expect(await abandonedDirectories(parent, 'plasmatop')).toEqual([]);
  });

  it('are not listed, without an error, if the parent directory does not exist', async () => {
    expect(await abandonedDirectories(join(parent, 'nowhere'), 'plasmatop')).toEqual([]);
  });
});
