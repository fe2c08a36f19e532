/** Tests everyday tasks on the web site, each with the keys of docs/daily.md. */

import { it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { bareDesk, confirm, sh } from '../../hosts.ts';

it('finds the busy process, runs the job of a timer, and shows the failed requests', async () => {
  // Without Type=, the job is a simple service, as on many hosts.
  await sh('node01', 'systemd-run -q --unit backup --on-calendar yearly touch /run/backup-done');
  const session = await bareDesk().open(120, 50);
  await session.until(healthyPattern({ nodes: 3 }));

  await sh('node01', 'systemd-run -q --unit report sha256sum /dev/zero');
  await session.press('2', 'enter');
  await session.until(/COMMAND *\n +\d+ +[\d.]+ % .* report +\S*sha256sum/u);
  await sh('node01', 'systemctl stop report');

  await session.press('3', '/', 'backup.timer', 'enter');
  await session.until(/backup\.timer +next in /u);
  await confirm(session, 'r', 'Run backup on node01 now');
  await session.until(/backup@node01 +done in/u);
  await sh('node01', 'test -e /run/backup-done');

  await sh(
    'node02',
    `sed -i "s#case '/product':#& page('Broken', '', 500);#" /srv/www/current/public/index.php`,
  );
  await session.press('esc', '1', '/', 'nginx', 'enter', 'L');
  await session.until(/node02 .*"GET \/product\?id=\d+ HTTP\/1\.1" 500 /u);
});
