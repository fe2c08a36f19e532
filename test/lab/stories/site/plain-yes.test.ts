/** Tests on real software that a plain yes neither repeats an unknown command nor relies on an unusable peer. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import {
  addDropIn,
  onHost,
  operatorWithConfig,
  operatorWithoutConfig,
  pressAndConfirm,
  sh,
  unitProperty,
  unwrapText,
} from '../../hosts.ts';
import { addUnit, ENABLED, refusedPlan } from './plans.ts';

const ONE_SHOT = ['[Service]', 'Type=oneshot', 'RemainAfterExit=yes'];

it('the rerun of a finished step needs the name, and shows its command, its result and its node', async () => {
  await addUnit(
    'node03',
    'schema-bootstrap.service',
    '[Unit]',
    'After=postgresql.service',
    ...ONE_SHOT,
    'ExecStart=touch /run/schema',
    ...ENABLED,
  );
  await sh('node03', 'systemctl enable --now schema-bootstrap');
  expect(await refusedPlan(operatorWithoutConfig(), 'restart', 'schema-bootstrap@node03')).toMatch(
    /Command: touch \/run\/schema Last run: succeeded.* node03 runs postgresql \(primary\)/u,
  );
});

it('the fix starts a crashed balancer, and leaves a failed job and an unrelated stop alone', async () => {
  await addUnit(
    'node03',
    'billing.service',
    '[Service]',
    'Type=oneshot',
    "ExecStart=sh -c 'echo once >>/run/charged; false'",
  );
  await addUnit(
    'node03',
    'billing.timer',
    '[Timer]',
    'OnActiveSec=30d',
    '[Install]',
    'WantedBy=timers.target',
  );
  await sh('node03', 'systemctl enable --now billing.timer; systemctl start billing');
  const session = await operatorWithoutConfig().open(160, 40);
  await session.until((text) => ['billing', 'haproxy', 'supervisor'].every((name) => text.includes(name)));
  await session.until(/billing on node03 \(not known to be safe\)/u);
  await sh('node03', 'systemctl stop supervisor');
  await addDropIn('node01', 'haproxy', '[Service]\nRestart=no');
  await sh('node01', 'systemctl kill -s KILL haproxy');
  await session.until(/next +\w+ haproxy on node01.*F fix/u);
  await pressAndConfirm(session, 'F', 'Fix: ');
  await session.until(/left alone/u);
  expect(await unitProperty('node01', 'haproxy', 'ActiveState')).toBe('active');
  expect(await sh('node03', 'cat /run/charged; systemctl is-active supervisor')).toBe('once\ninactive');
});

it.each(['state drain', 'weight 0'])('a peer does not count once HAProxy has set its %s', async (setting) => {
  const operator = operatorWithoutConfig();
  const { stdout } = await operator.run('restart', 'nginx@node01', '--dry-run');
  expect(unwrapText(stdout)).toContain('both are behind haproxy on node01');
  const drain = `s.connect("/run/haproxy/admin.sock"); s.send(b"set server web/node02 ${setting}\\n"); s.recv(99)`;
  await onHost('node01', 'python3', '-c', `import socket; s = socket.socket(socket.AF_UNIX); ${drain}`);
  expect(await refusedPlan(operator, 'restart', 'nginx@node01')).toContain('has taken node02 out of service');
});

it('a database needs the name to start while another node is unread or not named', async () => {
  await sh('node03', 'systemctl stop postgresql@15-main');
  await sh('node02', 'pg_ctlcluster 15 main promote; systemctl stop ssh');
  for (const names of ['node01,node02,node03', 'node03'])
    expect(
      await refusedPlan(operatorWithoutConfig(['--nodes', names]), 'start', 'postgresql@node03'),
    ).toContain('second primary');
});

it('a start needs the name after an edit of a database’s configuration', async () => {
  const operator = operatorWithoutConfig();
  await operator.status();
  await sh(
    'node03',
    'sed -i "s/^appendonly no/appendonly yes/" /etc/redis/redis.conf; systemctl stop redis-server',
  );
  expect(await refusedPlan(operator, 'start', 'redis-server@node03')).toContain('may not load the same data');
});

/** A daemon that is active at once, but connects to its peer only when /run/rejoin exists. */
const STORE = `import os, socket, sys, threading, time
while not os.path.exists('/run/rejoin'): time.sleep(0.1)
server, accepted = socket.create_server(('', 7300)), []
threading.Thread(target=lambda: [accepted.append(server.accept()) for _ in range(999)]).start()
while True:
    try: socket.create_connection((sys.argv[1], 7300)).recv(1)
    except OSError: time.sleep(0.1)`;

it('unknown software that listens needs the name, and its rollout waits for the peer connections', async () => {
  for (const [node, peer] of [
    ['node01', '10.77.0.12'],
    ['node02', '10.77.0.11'],
  ] as const) {
    await onHost(node, 'sh', '-c', 'echo "$0" >/opt/store.py; touch /run/rejoin', STORE);
    await addUnit(node, 'store.service', '[Service]', `ExecStart=python3 /opt/store.py ${peer}`, ...ENABLED);
    await sh(node, 'systemctl enable --now store');
  }
  await expect.poll(() => sh('node01', 'ss -Htn | grep -c :7300')).toBe('2');
  const operator = operatorWithConfig('nodes: [node01, node02]\ntopology: ./store.yaml', {
    'store.yaml': 'name: storage\nservices: [{ name: store, unit: store.service }]',
  });
  expect(await refusedPlan(operator, 'restart', 'store', '--rolling')).toContain('"interchangeable: true"');

  const secondRun = await unitProperty('node02', 'store', 'InvocationID');
  await sh('node01', 'rm /run/rejoin');
  const session = await operator.open(160, 40);
  await session.until(/store on 2 nodes is healthy/u);
  await session.press('r');
  await session.until(/Type "store".*after the name/su);
  await session.press(...'store');
  await confirmDialog(session);
  await session.until(/0 of its 1 peer connection/u);
  expect(await unitProperty('node02', 'store', 'InvocationID')).toBe(secondRun);
  await sh('node01', 'touch /run/rejoin');
  await expect.poll(() => unitProperty('node02', 'store', 'InvocationID')).not.toBe(secondRun);
});

it('the fix reaches the second node while a unit on the first one waits for it', async () => {
  const members = ['node01', 'node02'] as const;
  for (const node of members) {
    await addUnit(node, 'enrol.service', ...ONE_SHOT, 'ExecStart=test -e /run/corrected');
    await addUnit(
      node,
      'member.service',
      '[Unit]',
      'Requires=enrol.service',
      'After=enrol.service',
      '[Service]',
      "ExecStartPre=sh -c 'until [ -e /run/all-there ]; do sleep .1; done'",
      'ExecStart=sleep infinity',
      'TimeoutStartSec=infinity',
      ...ENABLED,
    );
    await sh(node, 'systemctl enable --now member; touch /run/corrected');
  }
  const topology = {
    name: 'group',
    services: [
      { name: 'member', unit: 'member.service', requires: ['enrol.service'], after: ['enrol.service'] },
    ],
    firstBoot: {
      steps: [
        { name: 'enrol', title: 'Enrol', unit: 'enrol.service', service: 'member', safeToRepeat: true },
      ],
      ready: { unit: 'multi-user.target', title: 'Ready' },
    },
  };
  const operator = operatorWithConfig(`nodes: [${members}]\ntopology: ./group.yaml`, {
    'group.yaml': JSON.stringify(topology),
  });
  const session = await operator.open(160, 40);
  await session.until(/next +rerun enrol on node01 .*F fix\s+then +rerun enrol on node02/u);
  await pressAndConfirm(session, 'F', 'Fix: ');
  for (const node of members)
    await expect.poll(() => unitProperty(node, 'member', 'ActiveState')).toBe('activating');
  for (const node of members) await sh(node, 'touch /run/all-there');
  await session.until(/nothing is down/u);
});

it('the restart of a PostgreSQL standby needs the name, because it may be a synchronous one', async () => {
  expect(await refusedPlan(operatorWithoutConfig(), 'restart', 'postgresql@node02')).toContain(
    'writes to postgresql may stop until node02 is back',
  );
});

it('a container that is a job, and has failed halfway, runs again only with the name', async () => {
  await sh('node02', "usermod -aG docker ops; docker run --name billing shipping:1 sh -c 'exit 1' || true");
  expect(await refusedPlan(operatorWithoutConfig(), 'start', 'billing@node02')).toContain(
    'is not known to be safe to repeat',
  );
});
