/** Tests routine changes on real software: configuration tests, drains, failed reloads and changed unit files. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  addDropIn,
  holdStart,
  operatorWithConfig,
  operatorWithoutConfig,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';
import { allowDraining, serverStatus } from './balancer.ts';

const HEALTHY = healthyPattern({ nodes: 3 });

it('a syntax error refuses every reload and restart with its file and line, and nothing is touched', async () => {
  const operator = operatorWithoutConfig();
  for (const [node, unit, file] of [
    ['node02', 'nginx', '/etc/nginx/conf.d/typo.conf'],
    ['node02', 'php8.2-fpm', '/etc/php/8.2/fpm/pool.d/www.conf'],
    ['node01', 'haproxy', '/etc/haproxy/haproxy.cfg'],
    ['node03', 'ssh', '/etc/ssh/sshd_config'],
  ] as const) {
    const line = await sh(node, `echo 'bogus = on;' >>${file}; wc -l <${file}`);
    const changedAt = await unitProperty(node, unit, 'StateChangeTimestampMonotonic');
    for (const verb of ['reload', 'restart']) {
      const { exitCode, stdout } = await operator.run(verb, `${unit}@${node}`, '--confirm', unit);
      expect(stdout).toMatch(new RegExp(`^refused(?: after \\S+)?: .*${file}(?::|: line )${line}\\b`, 'mu'));
      expect(exitCode).toBe(2);
    }
    expect(await unitProperty(node, unit, 'StateChangeTimestampMonotonic')).toBe(changedAt);
  }
});

it('the test of nginx needs the name if it would take the folders of the workers, and is audited', async () => {
  const operator = operatorWithoutConfig();
  const folderOwner = () => sh('node02', 'stat -c %U /var/lib/nginx/body');
  // Without this line, `nginx -t` gives the temporary folders to nobody.
  await sh('node02', "sed -i '/^user /d' /etc/nginx/nginx.conf");
  const { stdout } = await operator.run('reload', 'nginx@node02', '--dry-run');
  expect(stdout).toContain('/usr/sbin/nginx -t runs first');
  expect(await folderOwner()).toBe('www-data');

  await sh('node02', "echo 'access_log /missing/access.log;' >/etc/nginx/conf.d/log.conf");
  const plainYes = await operator.run('reload', 'nginx@node02', '--yes');
  expect(plainYes.stdout).toContain('runs as www-data, but its configuration now has the user nobody');
  expect(await folderOwner()).toBe('www-data');

  await operator.run('reload', 'nginx@node02', '--confirm', 'nginx');
  expect(operator.audit().slice(-2)).toMatchObject([
    { phase: 'intent', configTests: [{ state: 'pending', argv: ['sudo', '-n', '/usr/sbin/nginx', '-t'] }] },
    { phase: 'outcome', outcome: 'refused', message: expect.stringContaining('/missing/access.log') },
  ]);
  expect(await folderOwner()).toBe('nobody');
});

it('a configuration that takes values from the environment of its unit is not refused', async () => {
  const operator = operatorWithoutConfig();
  await sh(
    'node01',
    `echo EXTRA_ADDRESS=127.0.0.1:8099 >>/etc/default/haproxy
    printf 'frontend extra\\n  bind "$EXTRA_ADDRESS"\\n  default_backend web\\n' >>/etc/haproxy/haproxy.cfg
    mkdir /etc/systemd/system/php8.2-fpm.service.d
    printf '[Service]\\nEnvironment=WORKERS=9\\n' >/etc/systemd/system/php8.2-fpm.service.d/workers.conf
    echo 'pm.max_children = \${WORKERS}' >>/etc/php/8.2/fpm/pool.d/www.conf
    systemctl daemon-reload && systemctl restart haproxy php8.2-fpm`,
  );
  await waitForStatusHeadline(operator, HEALTHY);
  for (const unit of ['haproxy', 'php8.2-fpm']) {
    const { exitCode, stdout } = await operator.run('reload', `${unit}@node01`, '--yes');
    expect(stdout).toMatch(/lacks\s+the\s+unit's\s+environment/u);
    expect(exitCode, stdout).toBe(0);
  }
});

it('a rolling restart warns without the rights to drain, and fails no request with them', async () => {
  const operator = operatorWithoutConfig();
  const restart = async (flag: string) =>
    (await operator.run('restart', 'php8.2-fpm', '--rolling', flag)).stdout;
  expect(await restart('--dry-run')).toMatch(
    /Some requests will probably fail, .* may not use \/run\/haproxy/u,
  );
  await allowDraining();
  // Without a drain, the requests of these seconds would fail.
  for (const node of ['node01', 'node02'] as const)
    await addDropIn(node, 'php8.2-fpm', '[Service]\nExecStopPost=sleep 4');
  const { stdout } = await operator.run('restart', 'php8.2-fpm', '--rolling', '--confirm', 'php8.2-fpm');
  expect(stdout).toMatch(/^succeeded: .*; none of \d+ requests to haproxy failed$/mu);
  expect([await serverStatus('node01'), await serverStatus('node02')]).toEqual(['UP', 'UP']);
  expect(operator.audit()).toContainEqual(
    expect.objectContaining({ phase: 'intent', drains: ['web/node02 in haproxy on node01'] }),
  );
});

it('the next console shows the server that a killed one has left drained, and puts it back', async () => {
  await allowDraining();
  const operator = operatorWithoutConfig();
  const releaseStart = await holdStart('node02', 'php8.2-fpm');
  const killedRun = operator.run('restart', 'php8.2-fpm@node02', '--confirm', 'php8.2-fpm');
  await expect.poll(() => serverStatus('node02')).toBe('DOWN');
  process.kill(Number(operator.audit()[0]?.pid), 'SIGKILL');
  await killedRun;
  await releaseStart();
  await expect.poll(() => serverStatus('node02')).toBe('DRAIN');
  await waitForStatusHeadline(operator, /php8\.2-fpm on node02 is still drained/u);

  const session = await operator.open(120, 40);
  await session.until(/is still drained.*haproxy/su);
  await session.press(':', ...'undrain', 'enter');
  await confirmDialog(session);
  await session.until(HEALTHY);
  await expect.poll(() => serverStatus('node02')).toBe('UP');
});

it('a drained node stays out of service through a restart, and its peer cannot be drained too', async () => {
  await allowDraining();
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 40);
  await session.until(HEALTHY);
  await session.press('2', 'g', 'j', ...paletteKeys('drain'));
  await session.until(/Drain node02.*│ +web\/node02 in haproxy on node01 gets no new requests/su);
  await confirmDialog(session);
  await session.until(/node02 is drained from its load balancer/u);
  expect(await serverStatus('node02')).toBe('DRAIN');

  await session.press('g', ...paletteKeys('drain'));
  await session.until(/node01 is the last server/u);
  await session.press('esc');

  const { exitCode, stdout } = await operator.run('restart', 'nginx@node02', '--confirm', 'nginx');
  expect(exitCode, stdout).toBe(0);
  await expect.poll(() => serverStatus('node02')).toBe('DRAIN');
  // As in a reboot, HAProxy logs that the server goes down and comes up again.
  await sh('node02', 'systemctl stop nginx');
  await expect.poll(() => serverStatus('node02')).toBe('DOWN');
  await sh('node02', 'systemctl start nginx');
  await expect.poll(() => serverStatus('node02')).toBe('DRAIN');
  await waitForStatusHeadline(operator, /node02 is drained from its load balancer/u);

  await sh('node02', 'systemctl stop php8.2-fpm');
  await session.until(/PHP is down on node02/u);
  await session.press(...paletteKeys('undrain'));
  await session.until(/php8\.2-fpm does not run on node02, so requests.*Type "node02"/su);
  await session.press('esc');
  await sh('node02', 'systemctl start php8.2-fpm');
  await session.until(/^ \S node02 is drained from its load balancer/mu);

  await session.press(...paletteKeys('undrain'));
  await confirmDialog(session);
  await session.until(HEALTHY);
  await expect.poll(() => serverStatus('node02')).toBe('UP');
});

it('the commands of the topology drain a server around its restart', async () => {
  const note = (step: string) => [
    'sh',
    '-c',
    `echo ${step} $0 $(systemctl show -P MainPID nginx) >>/tmp/lb`,
    '{node}',
  ];
  const service = { name: 'nginx', unit: 'nginx.service', drain: { run: note('out'), undo: note('in') } };
  const operator = operatorWithConfig('topology: topology.yaml\nnodes: [node01, node02]', {
    'topology.yaml': JSON.stringify({ name: 'site', services: [service] }),
  });
  const oldPid = await unitProperty('node02', 'nginx', 'MainPID');
  const { exitCode, stdout } = await operator.run('restart', 'nginx@node02', '--confirm', 'nginx');
  expect(exitCode, stdout).toBe(0);
  const newPid = await unitProperty('node02', 'nginx', 'MainPID');
  expect(await sh('node02', 'cat /tmp/lb')).toBe(`out node02 ${oldPid}\nin node02 ${newPid}`);
});

it('a reload that PgBouncer rejects fails each time, and stays the headline until one works', async () => {
  const operator = operatorWithoutConfig();
  const reload = async () => (await operator.run('reload', 'pgbouncer', '--confirm', 'pgbouncer')).stdout;
  await sh('node03', 'echo "bogus = 1" >>/etc/pgbouncer/pgbouncer.ini');
  for (const _ of ['first', 'second']) expect(await reload()).toMatch(/^failed .*bogus/mu);
  expect((await operator.status()).headline.summary).toBe('The last reload of PgBouncer on node03 failed.');
  await sh('node03', 'sed -i /^bogus/d /etc/pgbouncer/pgbouncer.ini');
  await reload();
  expect((await operator.status()).headline.summary).toMatch(HEALTHY);
});

it('restarts of cron, sshd and journald take a plain yes', async () => {
  const operator = operatorWithoutConfig();
  for (const unit of ['cron', 'ssh', 'systemd-journald']) {
    const { exitCode, stdout } = await operator.run('restart', `${unit}@node03`, '--yes');
    expect(exitCode, stdout).toBe(0);
  }
});

it('a corrected unit file is loaded before the restart, and the service can be enabled and edited', async () => {
  const unitFile = '/etc/systemd/system/desk.service';
  const lines = ['[Service]', 'User=tickets', 'Restart=on-failure', 'ExecStart=/bin/sleep 1d'];
  await sh(
    'node03',
    `printf '%s\\n' ${[...lines, '[Install]', 'WantedBy=multi-user.target'].map((line) => `'${line}'`).join(' ')} >${unitFile}
    printf '#!/bin/sh\\nsed -i "3a [Service]\\\\\\\\nEnvironment=A=1" "$1"\\n' >/usr/local/bin/editor
    chmod +x /usr/local/bin/editor
    echo 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl' >/etc/sudoers.d/all; systemctl enable --now desk`,
  );
  await expect.poll(() => unitProperty('node03', 'desk', 'ActiveState')).toBe('failed');
  await sh('node03', `sed -i s/tickets/ops/ ${unitFile}`);
  const operator = operatorWithoutConfig();
  const { stdout } = await operator.run('status');
  expect(stdout).toContain('restart desk on node03 with its changed unit file');
  expect(stdout).not.toContain('User=');
  expect(await operator.run('restart', 'desk', '--yes')).toMatchObject({ exitCode: 0 });

  await sh('node03', 'systemctl disable desk');
  expect(await operator.run('systemctl', 'enable', 'desk', '--yes')).toMatchObject({ exitCode: 0 });
  expect(await unitProperty('node03', 'desk', 'UnitFileState')).toBe('enabled');

  const session = await operator.open(120, 40);
  await session.until(HEALTHY);
  await session.press('/', ...'desk', 'enter', ':', ...'unit file', 'enter');
  await session.until(/ExecStart=\/bin\/sleep/u);
  await session.press('e');
  await confirmDialog(session);
  await session.until(/Environment=A=1.*Restart desk on node03\?/su);
  expect(await unitProperty('node03', 'desk', 'Environment')).toBe('A=1');
});
