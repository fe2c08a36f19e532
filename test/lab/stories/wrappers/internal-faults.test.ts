/** Tests on a lab host that `status` finds faults inside units that systemd reports as active. */

import { expect, it } from 'vitest';
import { onHost, operatorWithoutConfig, sh } from '../../hosts.ts';

const NODE = 'node01';

const writeHostFile = (path: string, ...lines: readonly string[]): Promise<string> =>
  onHost(NODE, 'sh', '-c', 'mkdir -p "$(dirname "$0")"; printf "%s\\n" "$@" >"$0"', path, ...lines);

it('names a program that supervisord has given up on, and a container that is unhealthy', async () => {
  await writeHostFile('/etc/sudoers.d/all', 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl');
  await writeHostFile(
    '/etc/supervisor/conf.d/a.conf',
    '[program:mailer]',
    'command=sh -c "test -e /srv/ok && exec sleep 900"',
  );
  await writeHostFile(
    '/etc/containers/systemd/rates.container',
    ...['[Container]', 'Image=localhost/box', 'Network=host', 'ContainerName=rates', 'Volume=/srv:/srv'],
    `Exec=/bin/sh -c "trap 'exit 143' TERM; while :; do busybox sleep 1; done"`,
    ...['HealthCmd=test -e /srv/ok', 'HealthInterval=3s', 'HealthRetries=1'],
    ...['[Install]', 'WantedBy=multi-user.target'],
  );
  await sh(
    NODE,
    `mkdir -p /opt/box/bin; cp /usr/bin/busybox /opt/box/bin; ln -s busybox /opt/box/bin/sh
    tar -C /opt/box -c . | podman import -q - localhost/box
    systemctl daemon-reload; systemctl start rates; systemctl enable --now supervisor`,
  );
  const states = () => sh(NODE, 'supervisorctl status; podman ps');
  await expect.poll(states).toMatch(/FATAL[\s\S]*unhealthy/);
  const operator = operatorWithoutConfig(['--nodes', NODE]);
  const { stdout } = await operator.run('status');
  expect(stdout).toContain('program mailer has failed and is not restarted (exit status 1)');
  expect(stdout).toContain('rates on node01: container rates fails its health check');
  expect(stdout).not.toMatch(/[0-9a-f]{64}\S* has failed/);

  await sh(NODE, 'touch /srv/ok; supervisorctl start mailer');
  await expect.poll(states).toMatch(/RUNNING[\s\S]*\(healthy/);
  expect(await operator.status()).toMatchObject({ causes: [] });

  expect(await operator.run('stop', `rates@${NODE}`, '--confirm', 'rates')).toMatchObject({ exitCode: 0 });
  expect((await operator.run('status')).stdout).not.toContain('exit 143');
});

it('status reports PostgreSQL faults: a lock wait, a standby that receives no WAL, and a killed main process', async () => {
  await sh(
    NODE,
    `cd /; as() { runuser -u postgres -- "$@"; }
    systemctl enable postgresql; systemctl start postgresql postgresql@17-main
    pg_createcluster 17 sb -p 5433 -- --no-sync; rm -r /var/lib/postgresql/17/sb
    as pg_basebackup --no-sync -c fast -R -D /var/lib/postgresql/17/sb
    for i in 1 2 3; do as psql -qc "create table t$i (); select pg_switch_wal()" -c checkpoint; done
    systemctl daemon-reload; systemctl start postgresql@17-sb
    systemd-run --uid=postgres sh -c '(echo "begin; lock t1;"; sleep 900) | psql'`,
  );
  const processTitles = () => onHost(NODE, 'ps', '-o', 'args', '-C', 'postgres');
  await expect.poll(processTitles).toContain('idle in transaction');
  await sh(NODE, `for i in 1 2; do systemd-run --uid=postgres psql -c 'insert into t1 default values'; done`);
  await expect.poll(processTitles).toMatch(/INSERT waiting.*INSERT waiting/s);
  const operator = operatorWithoutConfig(['--nodes', NODE]);
  const { stdout } = await operator.run('status');
  expect(stdout).toMatch(
    /17-main on node01: a query \(INSERT\) waits for a lock, .* \(idle in transaction\)/,
  );
  expect(stdout).toMatch(/17-sb on node01: the replica (?:receives no WAL|does not stream)/);

  await sh(NODE, 'systemctl kill -s KILL --kill-whom=main postgresql@17-main');
  await expect.poll(() => sh(NODE, 'systemctl show -P ActiveState postgresql@17-main')).toBe('failed');
  expect((await operator.run('status')).stdout).toContain('17-main on node01: failed, killed by SIGKILL');
});
