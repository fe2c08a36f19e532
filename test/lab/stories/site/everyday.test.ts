/** Tests everyday tasks on the web site, each with the keys of docs/guide.md. */

import { it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { operatorWithoutConfig, pressAndConfirm, sh } from '../../hosts.ts';

it("an operator can do daily tasks in one console: find a busy process, run a timer's job and view failed requests", async () => {
  // Without Type=, the job is a simple service, as on many hosts.
  await sh('node01', 'systemd-run -q --unit backup --on-calendar yearly touch /run/backup-done');
  const session = await operatorWithoutConfig().open(120, 50);
  await session.until(healthyPattern({ nodes: 3 }));

  await sh('node01', 'systemd-run -q --unit report sha256sum /dev/zero');
  await session.press('2', 'enter');
  await session.until(/COMMAND *\n +report +\d+ +[\d.]+ % .* \S*sha256sum/u);
  await sh('node01', 'systemctl stop report');

  await session.press('3', '/', 'backup.timer', 'enter');
  await session.until(/backup\.timer +next in /u);
  await session.press('r');
  await session.until(/Type "backup".*after the name/su);
  await pressAndConfirm(session, 'backup', 'Run backup on node01 now');
  await session.until(/backup@node01 +done in/u);
  await sh('node01', 'test -e /run/backup-done');
  await session.until(/backup\.timer +ok, next /u);
  await session.press('esc', '1', '/', 'backup', 'enter', 'g', 'enter');
  await session.until(/Nodes.*started by +backup\.timer.*next .*last run +ended .* with exit 0/su);
  await session.press('esc');

  await sh(
    'node02',
    `sed -i "s#case '/product':#& page('Broken', '', 500);#" /srv/www/current/public/index.php`,
  );
  await session.press('esc', '1', '/', 'nginx', 'enter', 'L');
  await session.until(/node02 500 {2}GET \/product\?id=\d+ /u);
});

it('shows versions, and finds what needs a restart, a reload or a reboot after an update', async () => {
  for (const node of ['node01', 'node02'] as const) await sh(node, 'touch /usr/sbin/php-fpm8.2');
  await sh('node02', 'echo >>/etc/nginx/nginx.conf && touch /run/reboot-required');
  const session = await operatorWithoutConfig().open(140, 50);
  await session.until(/postgresql .*● ok, primary node03 .* 15\.\d+/u);
  await session.until(/nginx .*● ok, needs a restart .* 1\.22\.1/u);
  await session.until(/A reboot is needed on node02/u);

  await sh('node02', 'systemctl reload nginx');
  await session.until(/▸ nginx .*● ok(?!, needs)/u);
  await session.press('/', 'restart', 'enter');
  await session.press('r');
  // No instance has started with the new program yet, so the restart needs the name.
  await session.until(/Type "php8\.2-fpm" to continue.*after the name/su);
  // Each new warning clears the typed name, so the files of both nodes and the load balancer must have been read.
  await session.press('tab');
  await session.until(
    /cannot drain.*After the confirmation, \S+ -t .*newer than the running process on node01, node02/su,
  );
  await pressAndConfirm(session, 'php8.2-fpm', 'php8.2-fpm on 2 nodes');
  await session.until(/No row matches.*node01 and node02 are running/su);
});

it('detail pages show the backends and requests of HAProxy, and the clients of the PostgreSQL port', async () => {
  const session = await operatorWithoutConfig().open(120, 90);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.press(':', 'haproxy node01', 'enter', 'enter');
  await session.until(/BACKEND +SERVER +STATE *\n.*● UP/u);
  await session.press('G');
  await session.until(/\/product +node01 +[\d.]+ +0 % +\d+ % +\d+ ms/u);
  await session.press('1', '/', '5432', 'enter', 'g', 'enter');
  await session.until(/node03 +5432\/tcp .* 1 from node02/u);
});
