/** What the files in the current folder make the built program run. The programs in them only create a marker. */
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { runProgram } from './demo-cluster.ts';

let cwd = '';
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'pt-trust-'));
  writeFileSync(join(cwd, 'ssh_config'), `Match exec "touch ${cwd}/marker"\nHostName 127.0.0.1\nPort 1\n`);
  return () => rmSync(cwd, { recursive: true, force: true });
});

const run = (...args: string[]) => runProgram(args, { cwd, env: { XDG_STATE_HOME: join(cwd, 'state') } });
const hasRun = (): boolean => existsSync(join(cwd, 'marker'));
const configure = (): void =>
  writeFileSync(
    join(cwd, 'plasmatop.yaml'),
    'nodes: [{ name: a, address: 127.0.0.1, services: [iam], ports: { 8080: 1 } }]\nssh: { config: ssh_config }\n',
  );

it('runs nothing of a configuration in the current folder until it is trusted', async () => {
  configure();
  const refused = await run('status', '--read-only');
  expect(refused).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('plasmatop trust') });
  expect(hasRun()).toBe(false);

  const trusted = await run('trust');
  expect(trusted.stdout).toContain(
    'is trusted until it changes\n  ssh.config lets "ssh_config" run programs',
  );
  expect(hasRun()).toBe(false);
  await run('status');
  expect(hasRun()).toBe(true);
});

it('does not trust what others can change', async () => {
  configure();
  chmodSync(join(cwd, 'ssh_config'), 0o666);
  expect(await run('trust')).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('chmod o-w') });
});

it('trusts what init has written', async () => {
  await run('init', 'a=127.0.0.1', '--yes', '--ssh-config', 'ssh_config', '--out', 'plasmatop.yaml');
  expect(await run('audit')).toMatchObject({ exitCode: 0 });
});
