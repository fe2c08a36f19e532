/** Tests that single commands reuse the last discovery only while the nodes are as they were. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { addDropIn, operatorWithoutConfig, sh, temporaryDirectory } from '../../hosts.ts';

const operator = () => {
  const host = operatorWithoutConfig();
  /** Runs a command, and returns its output and the descriptions of its logins and ssh commands. */
  const run = async (...args: readonly string[]) => {
    const file = join(temporaryDirectory(), 'debug.log');
    const { stdout } = await host.run(...args, '--debug-log', file);
    const log = readFileSync(file, 'utf8');
    return { stdout, log, hasDiscovered: log.includes('/var/lib -mindepth') };
  };
  const untilKnown = () => expect.poll(async () => (await run('status')).hasDiscovered).toBe(false);
  return { run, untilKnown };
};

it('status skips discovery on unchanged hosts, and still sees each kind of change', async () => {
  const { run, untilKnown } = operator();
  expect((await run('status')).hasDiscovered).toBe(true);
  await untilKnown();
  expect((await run('status')).stdout).toMatch(/All 9 services on 3 nodes are healthy/u);

  // systemd knows nothing of this site until nginx is reloaded, and nothing of a reload by nginx itself.
  const site = 'server { listen 8080; server_name blog.larkspur.example; return 200; }';
  await sh('node02', `echo '${site}' >/etc/nginx/conf.d/blog.conf; nginx -s reload`);
  expect((await run('status')).hasDiscovered).toBe(true);
  await untilKnown();

  await addDropIn('node01', 'nginx', '[Service]\nNice=1');
  expect((await run('status')).hasDiscovered).toBe(true);
  await untilKnown();

  const unit = '[Service]\nExecStart=/bin/true\nRestart=on-failure\n[Install]\nWantedBy=multi-user.target';
  await sh('node03', `echo '${unit}' >/etc/systemd/system/quitter.service; systemctl enable --now quitter`);
  expect((await run('status')).stdout).toMatch(/^quitter +(?!ok)\S/mu);
});

it('an action on known hosts logs in to each of them once, and skips discovery', async () => {
  const { run, untilKnown } = operator();
  await untilKnown();
  const { stdout, log, hasDiscovered } = await run('restart', 'php8.2-fpm', '--rolling', '--yes');
  expect(stdout).toMatch(/^succeeded: .* node0\d and node0\d are running/mu);
  expect(hasDiscovered).toBe(false);
  expect(log.split('\n').filter((line) => /\bssh\b.*node01.*state\W+up\b/u.test(line))).toHaveLength(1);
});

it('status explains a fault with the recent discovery if the units and ports have not changed', async () => {
  const { run, untilKnown } = operator();
  await untilKnown();
  await sh('node03', 'pkill -STOP -x redis-server');
  const { stdout, hasDiscovered } = await run('status');
  expect(stdout).toMatch(/^cluster: .*Redis.* node03/mu);
  expect(hasDiscovered).toBe(false);
});
