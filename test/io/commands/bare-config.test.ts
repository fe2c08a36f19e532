/** Tests single commands on a cluster of other software, of which the configuration names only the nodes. */
import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { runInside } from '../../e2e/inside.ts';
import { ownDirectory } from '../../e2e/owned.ts';
import { type SshServer, startSshServer } from '../../helpers/ssh-server.ts';

/** Only web.service is installed here. */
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

it('status knows the services of the nodes, not those of PlasmaCloud', async () => {
  const { stdout } = await runInside(['status', '--json', '--config', file]);
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'ok',
    services: [{ name: 'web' }],
    instances: [{ id: 'web@node01', verdict: 'ok' }],
  });
});

it('the search for services ends when every login is refused', async () => {
  const locked = await startSshServer({ wrongKey: true });
  onTestFinished(locked.close);
  const config = join(locked.directory, 'locked.yaml');
  const ssh = `{ config: ${locked.configFile} }`;
  writeFileSync(config, `nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]\nssh: ${ssh}\n`);
  const stderr = expect.stringContaining('Permission denied');
  expect(await runInside(['record', '--config', config])).toMatchObject({ exitCode: 78, stderr });
  const waited = await runInside(['wait', '--timeout', '1h', '--config', config]);
  expect(waited).toMatchObject({ exitCode: 1, stderr });
  expect(await runInside(['discover', '--out', '-', '--config', config])).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining('no node could be read over ssh'),
  });
});

it('discover keeps a configuration that it replaces and its settings, and trusts what it has written', async () => {
  const cwd = ownDirectory();
  const env = { XDG_STATE_HOME: ownDirectory(), XDG_CONFIG_HOME: cwd };
  const run = (...words: readonly string[]) => runInside(words, { cwd, env });
  expect(await run('discover')).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('--nodes') });
  const replaced = join(cwd, 'plasmatop.yaml');
  copyFileSync(file, replaced);
  expect(await run('audit')).toMatchObject({ exitCode: 78 });
  expect((await run('discover', '--force', '--config', replaced)).stdout).toContain(`kept ${replaced}.old`);
  expect(readFileSync(`${replaced}.old`, 'utf8')).toBe(readFileSync(file, 'utf8'));
  expect(parse(readFileSync(replaced, 'utf8'))).toMatchObject({
    nodes: [{ ssh: 'node01', services: ['web'] }],
    ssh: { config: node.configFile },
  });
  expect(await run('audit')).toMatchObject({ exitCode: 0 });
});
