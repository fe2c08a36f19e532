/** Tests the commands that read when the operator asks: `:replication`, `:queries`, `:disk usage` and `:updates`. */

import { expect, it } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { operatorWithoutConfig, sh } from '../../hosts.ts';

const psql = (statements: string): string => `runuser -u postgres -- psql -Xq -c "${statements}"`;

it('shows the lag of a replica, a blocked query and a large folder, once the account has sudo', async () => {
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 50);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.press(...paletteKeys('replication'));
  await session.until(/node\[02-03\] \(2\): not run\s+This needs root/u);

  for (const node of ['node02', 'node03'] as const)
    await sh(node, "echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/all");
  await sh('node02', psql('select pg_wal_replay_pause()'));
  await sh('node03', psql('create table filler as select generate_series(1, 200000) as n'));
  await session.press('esc', ...paletteKeys('replication'));
  await session.until(
    /node02 \(1\): exit 0\s+This is a replica\. It is streaming.*This is a primary.*: streaming, async, \d+ [kM]B behind/su,
  );
  await sh('node02', psql('select pg_wal_replay_resume()'));

  const lock = 'begin; lock table filler; select pg_sleep(600)';
  const waitForRows = (condition: string, count: number) =>
    `until [ "$(${psql(`select count(*) from pg_locks where relation = 'filler'::regclass and ${condition}`)} -At)" = ${count} ]; do sleep 0.1; done`;
  await sh('node03', `systemd-run -q ${psql(lock)}; ${waitForRows('granted', 1)}`);
  await sh('node03', `systemd-run -q ${psql('table filler')}; ${waitForRows('not granted', 1)}`);
  await session.press('esc', ...paletteKeys('queries'));
  await session.until(/pid (\d+) .*lock table filler.*blocked by pid \1 +table filler/su);

  await sh('node03', 'mkdir -m 700 /srv/dumps && head -c 900M /dev/zero >/srv/dumps/old');
  await session.press('esc', '2', 'G', ...paletteKeys('disk usage'));
  await session.until(/disk usage on node03.*Use%.*largest folders:.*90\dM +\/srv\/dumps/su);
  await sh('node03', 'rm -r /srv/dumps');

  // A later console reads sudo's log anew, and must not list the inspections as changes.
  await sh('node03', 'runuser -u ops -- sudo touch /run/changed');
  const laterSession = await operator.open(120, 90);
  // The events view is opened before the services are discovered, and must still get the earlier events.
  await laterSession.until(/3 nodes/u);
  await laterSession.press('4', '/', 'sudo', 'enter');
  await laterSession.until(/ops ran sudo touch/u);
  expect(laterSession.text().match(/ops ran sudo \w+/gu)).toEqual(['ops ran sudo touch']);
});

it('lists the pending updates without sudo, and does not take missing package lists for none', async () => {
  const repository = String.raw`
    mkdir -p /srv/apt && cd /srv/apt
    offer() {
      mkdir -p dists/$1/main/binary-all && cd dists/$1
      printf 'Package: %s\nVersion: 99:1\nArchitecture: %s\nFilename: x.deb\nSize: 1\n' $2 $(dpkg-query -Wf '$'{Architecture} $2) >main/binary-all/Packages
      sum="$(sha256sum <main/binary-all/Packages | cut -c-64) $(wc -c <main/binary-all/Packages)"
      printf 'Suite: %s\nDate: %s\nComponents: main\nArchitectures: all\nSHA256:\n %s main/binary-all/Packages\n' $1 "$(date -Ru)" "$sum" >Release
      cd ../.. && echo "deb [trusted=yes arch=all] file:/srv/apt $1 main"
    }
    { offer stable curl; offer stable-security nginx; } >/etc/apt/sources.list
    apt-get -qq update && touch /run/reboot-required`;
  await sh('node01', repository);
  const session = await operatorWithoutConfig().open(120, 40);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.press(...paletteKeys('updates'));
  await session.until(/node\[02-03\] \(2\): exit 1\s+This node has no package lists/u);
  expect(session.text()).toMatch(
    /Pending updates: 2, of which security updates: 1\..*needs a reboot\.\s+nginx\/stable-security .*curl\/stable /su,
  );

  const warning = 'The node has no list of security updates';
  expect(session.text()).not.toContain(warning);
  await sh('node01', 'sed -i /security/d /etc/apt/sources.list; apt-get -qq update');
  await session.press('esc', ...paletteKeys('updates'));
  await session.until(new RegExp(`of which security updates: 0\\.\\s+${warning}`, 'u'));
});
