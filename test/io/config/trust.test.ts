/**
 * Tests that a configuration in the current folder runs no program until it is trusted. Its ssh_config has a `Match
 * exec` that creates a marker file.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../e2e/in-process.ts';

let cwd = '';
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'pt-trust-'));
  writeFileSync(join(cwd, 'ssh_config'), `Match exec "touch ${cwd}/marker"\nHostName 127.0.0.1\nPort 1\n`);
  return () => rmSync(cwd, { recursive: true, force: true });
});

const run = (...args: string[]) => runInProcess(args, { cwd, env: { XDG_STATE_HOME: join(cwd, 'state') } });
const markerExists = (): boolean => existsSync(join(cwd, 'marker'));
const writeConfig = (): void =>
  writeFileSync(
    join(cwd, 'plasmatop.yaml'),
    'nodes: [{ name: a, address: 127.0.0.1, services: [iam], ports: { 8080: 1 } }]\nssh: { config: ssh_config }\n',
  );

it('runs nothing of a configuration in the current folder until it is trusted', async () => {
  writeConfig();
  const untrustedResult = await run('status', '--read-only');
  expect(untrustedResult).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('plasmatop trust') });
  chmodSync(join(cwd, 'ssh_config'), 0o666);
  expect(await run('trust')).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('chmod o-w') });
  chmodSync(join(cwd, 'ssh_config'), 0o644);

  const trustResult = await run('trust');
  expect(trustResult.stdout).toContain(
    'is trusted until it changes\n  ssh.config lets "ssh_config" run programs',
  );
  expect(markerExists()).toBe(false);
  await run('status');
  expect(markerExists()).toBe(true);
});

it('refuses a world-writable configuration even if it is deleted as soon as it is opened', async () => {
  writeConfig();
  chmodSync(join(cwd, 'plasmatop.yaml'), 0o666);
  // 1024 is F_SETLEASE: the holder of a lease gets SIGIO when somebody opens the file.
  const script = `$| = 1; open F, "+<", "plasmatop.yaml" or die; $SIG{IO} = sub { unlink "plasmatop.yaml"; exit };
    fcntl(F, 1024, 1) or die; print "held"; <STDIN>`;
  const holder = spawn('perl', ['-e', script], { cwd, stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(holder, 'close');
  onTestFinished(async () => {
    holder.kill();
    await closed;
  });
  await once(holder.stdout, 'data');
  const { stderr } = await run('status', '--config', 'plasmatop.yaml');
  expect(stderr).toContain('everybody may write to it: not used');
  expect(markerExists()).toBe(false);
});
