/** Tests single commands on a cluster of other software, of which the configuration names only the nodes. */
import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type SshServer, startSshServer } from '../helpers/ssh-server.ts';
import { runInside } from './inside.ts';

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

it('status shows the services of the nodes, not those of PlasmaCloud', async () => {
  const { stdout } = await runInside(['status', '--json', '--config', file]);
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'ok',
    services: [{ name: 'web' }],
    instances: [{ id: 'web@node01', verdict: 'ok' }],
  });
});

it('explain knows a service that only the nodes know', async () => {
  const { exitCode, stdout } = await runInside(['explain', 'web', '--config', file]);
  expect(stdout).toMatch(/web\.service/u);
  expect(exitCode).toBe(0);
});

it('no command takes nodes that cannot be read for PlasmaCloud', async () => {
  const closed = join(node.directory, 'closed.yaml');
  const options = `{ config: ${node.configFile}, options: [Port=1] }`;
  writeFileSync(closed, `nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]\nssh: ${options}\n`);
  const run = (...words: readonly string[]) => runInside([...words, '--config', closed]);
  expect(await run('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringMatching(/^cluster: node01 cannot be read over ssh: connection refused/u),
  });
  const refused = expect.stringMatching(/no service was found[\s\S]*Connection refused/u);
  expect(await run('restart', 'iam@node01', '--yes')).toMatchObject({ exitCode: 78, stderr: refused });
  const waited = await run('wait', '--timeout', '1s', '--json');
  expect(waited).toMatchObject({ exitCode: 1, stderr: refused });
  expect(JSON.parse(waited.stdout.split('\n').at(-1) ?? '')).toMatchObject({ outcome: 'timeout' });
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
});

it('discover keeps a configuration that it replaces, and the ssh settings of its nodes', async () => {
  const directory = join(node.directory, 'again');
  const replaced = join(directory, 'plasmatop.yaml');
  mkdirSync(directory);
  copyFileSync(file, replaced);
  const { stdout } = await runInside(['discover', '--force', '--out', directory, '--config', replaced]);
  const lines = stdout.trimEnd().split('\n');
  expect(lines.slice(-2)).toEqual([
    `kept ${replaced}.old`,
    `next: correct what is wrong, then plasmatop --config ${replaced}`,
  ]);
  expect(readFileSync(`${replaced}.old`, 'utf8')).toBe(readFileSync(file, 'utf8'));
  expect(readFileSync(replaced, 'utf8')).toMatch(/ssh: .*services: \[web\]|services: \[web\].*ssh: /);
});
