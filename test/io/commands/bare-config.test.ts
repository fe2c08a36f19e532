/**
 * Tests commands with a configuration that lists only nodes, so services must be discovered. The node is a test SSH
 * server with a fake systemctl.
 */

import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { runInProcess } from '../../e2e/in-process.ts';
import { createTestDirectory } from '../../e2e/test-resources.ts';
import { type SshServer, startSshServer } from '../../helpers/ssh-server.ts';

/** A fake systemctl for which only web.service is installed. */
const SYSTEMCTL = `#!/bin/sh
case "$*" in
  *--user*) exit 1 ;;
  *Version,*) printf 'Version=252\\nSystemState=running\\n'; exit ;;
  *list-*) exit ;;
esac
while [ "$1" != -- ]; do shift || exit; done
shift
[ "$1" = '*.service' ] && set -- web.service
for unit; do
  case $unit in
    web.service) state='LoadState=loaded\\nActiveState=active\\nSubState=running\\nType=notify\\nUnitFileState=enabled' ;;
    *) state='LoadState=not-found\\nActiveState=inactive\\nSubState=dead' ;;
  esac
  printf "Id=$unit\\n$state\\nFragmentPath=/etc/systemd/system/$unit\\n\\n"
done
`;

let node: SshServer;
let file = '';
beforeAll(async () => {
  node = await startSshServer({
    exec: (command, channel) => {
      const env = { ...process.env, PATH: `${node.directory}:${process.env.PATH}` };
      const child = spawn('/bin/sh', ['-c', command], { env, stdio: ['ignore', 'pipe', 'ignore'] });
      child.stdout.pipe(channel, { end: false });
      child.on('close', (code) => {
        channel.exit(code ?? 1);
        channel.end();
      });
    },
  });
  writeFileSync(join(node.directory, 'systemctl'), SYSTEMCTL);
  chmodSync(join(node.directory, 'systemctl'), 0o755);
  file = join(node.directory, 'plasmatop.yaml');
  writeFileSync(
    file,
    `nodes: [{ name: node01, address: 127.0.0.1 , ssh: node01 }]\nssh: { config: ${node.configFile} }\n`,
  );
});
afterAll(() => node.close());

it('status reports the discovered services instead of the built-in PlasmaCloud topology', async () => {
  const { stdout } = await runInProcess(['status', '--json', '--config', file]);
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'ok',
    services: [{ name: 'web' }],
    instances: [{ id: 'web@node01', verdict: 'ok' }],
  });
});

it('record, wait and discover exit with an error when every ssh login is refused', async () => {
  const rejectingServer = await startSshServer({ wrongKey: true });
  onTestFinished(rejectingServer.close);
  const config = join(rejectingServer.directory, 'locked.yaml');
  const ssh = `{ config: ${rejectingServer.configFile} }`;
  writeFileSync(config, `nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]\nssh: ${ssh}\n`);
  const stderr = expect.stringContaining('Permission denied');
  expect(await runInProcess(['record', '--config', config])).toMatchObject({ exitCode: 78, stderr });
  const waitResult = await runInProcess(['wait', '--timeout', '1h', '--config', config]);
  expect(waitResult).toMatchObject({ exitCode: 1, stderr });
  expect(await runInProcess(['discover', '--out', '-', '--config', config])).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining('no node could be read over ssh'),
  });
});

it('discover --force backs up the old configuration, keeps its settings, and trusts the new file', async () => {
  const cwd = createTestDirectory();
  const env = { XDG_STATE_HOME: createTestDirectory(), XDG_CONFIG_HOME: cwd };
  const run = (...argv: readonly string[]) => runInProcess(argv, { cwd, env });
  expect(await run('discover')).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('--nodes') });
  const replacedFile = join(cwd, 'plasmatop.yaml');
  copyFileSync(file, replacedFile);
  expect(await run('audit')).toMatchObject({ exitCode: 78 });
  expect((await run('discover', '--force', '--config', replacedFile)).stdout).toContain(
    `kept ${replacedFile}.old`,
  );
  expect(readFileSync(`${replacedFile}.old`, 'utf8')).toBe(readFileSync(file, 'utf8'));
  expect(parse(readFileSync(replacedFile, 'utf8'))).toMatchObject({
    nodes: [{ ssh: 'node01', services: ['web'] }],
    ssh: { config: node.configFile },
  });
  expect(await run('audit')).toMatchObject({ exitCode: 0 });
});

it('discover --force replaces a topology with errors, and keeps the nodes and the ssh settings', async () => {
  const cwd = createTestDirectory();
  const env = { XDG_STATE_HOME: createTestDirectory(), XDG_CONFIG_HOME: cwd };
  const run = (...argv: readonly string[]) => runInProcess(argv, { cwd, env });
  const nodes = '[{ name: node01, address: 127.0.0.1, ssh: node01, services: [gone] }]';
  const ssh = `{ config: ${node.configFile}, sudoAsks: true }`;
  writeFileSync(join(cwd, 'plasmatop.yaml'), `topology: topology.yaml\nnodes: ${nodes}\nssh: ${ssh}\n`);
  writeFileSync(join(cwd, 'topology.yaml'), 'services: [');
  expect(await run('discover', '--force', '--config', 'plasmatop.yaml')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('unknown key "sudoAsks"'),
  });
  expect(readFileSync(join(cwd, 'topology.yaml.old'), 'utf8')).toBe('services: [');
  expect(JSON.parse((await run('status', '--json')).stdout).instances).toMatchObject([{ id: 'web@node01' }]);
});
