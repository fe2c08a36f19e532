/**
 * Tests misleading states on Debian 13: units that are active but do no work, and commands that succeed without the
 * usual sign of success.
 */

import { expect, it } from 'vitest';
import { IS_HEALTHY, pattern } from '../../../helpers/screen-text.ts';
import {
  operatorWithConfig,
  operatorWithServices,
  pressAndConfirm,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';

const NODE = 'node02';
const UNITS = '/etc/systemd/system';
const operatorWatching = (name: string) => operatorWithServices(NODE, [{ name, unit: `${name}.service` }]);

it('reports an OnUnitActiveSec= timer that will never fire, until its service has run once', async () => {
  await sh(
    NODE,
    `printf '[Service]\\nType=oneshot\\nExecStart=true\\n' >${UNITS}/backup.service
    printf '[Timer]\\nOnUnitActiveSec=1h\\n' >${UNITS}/backup.timer
    systemctl daemon-reload; systemctl start backup.timer`,
  );
  const session = await operatorWatching('backup').open();
  await session.until(/backup\.timer will not fire again/);
  await sh(NODE, 'systemctl start backup');
  await session.until(pattern`${IS_HEALTHY}`);
});

it('reports a dead main process while a child process keeps the unit active', async () => {
  await sh(
    NODE,
    `printf '[Service]\\nExitType=cgroup\\nExecStart=sh -c "sleep 9000 & exec sleep 9001"\\n' >${UNITS}/family.service
    systemctl daemon-reload; systemctl start family`,
  );
  const operator = operatorWatching('family');
  const session = await operator.open();
  await session.until(pattern`${IS_HEALTHY}`);
  await sh(NODE, 'systemctl kill --kill-whom=main -s KILL family');
  await session.until(/main process is gone/);
  expect(await operator.run('restart', `family@${NODE}`, '--confirm', 'family')).toMatchObject({
    exitCode: 0,
  });
  await waitForStatusHeadline(operator, pattern`${IS_HEALTHY}`);
});

it('reports a restart as successful although daemon-reexec made systemctl fail', async () => {
  await sh(
    NODE,
    `printf '[Service]\\nExecStartPre=sh -c "while [ -e /run/hold ]; do sleep .1; done"\\nExecStart=sleep 9000\\n' >${UNITS}/slow.service
    systemctl daemon-reload; systemctl start slow; touch /run/hold`,
  );
  const restart = operatorWatching('slow').run('restart', `slow@${NODE}`, '--confirm', 'slow');
  await expect.poll(() => unitProperty(NODE, 'slow', 'SubState')).toBe('start-pre');
  await sh(NODE, 'systemctl daemon-reexec; rm /run/hold');
  expect(await restart).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('systemctl ended with exit 1'),
  });
});

it('continues a rollout with the next node after a soft reboot', async () => {
  const twoNodes = ['node01', 'node02'] as const;
  for (const node of twoNodes)
    await sh(
      node,
      `echo 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl soft-reboot' >/etc/sudoers.d/soft
      printf '[Service]\\nExecStart=sleep 9000\\n[Install]\\nWantedBy=multi-user.target\\n' >${UNITS}/api.service
      systemctl daemon-reload; systemctl enable --now api`,
    );
  const softRebootCommand =
    '{ name: soft, key: B, run: [sudo, -n, systemctl, soft-reboot], changes: true, reboots: true }';
  const operator = operatorWithConfig(
    `topology: topology.yaml\nnodes: [${twoNodes}]\ncommands: [${softRebootCommand}]`,
    {
      'topology.yaml': JSON.stringify({ name: 'shop', services: [{ name: 'api', unit: 'api.service' }] }),
    },
  );
  const session = await operator.open();
  await session.until(pattern`${IS_HEALTHY}`);
  await session.press('B');
  await session.until(/Type "node01" to continue.*after the name/su);
  await pressAndConfirm(session, 'node01', 'Run soft on 2 nodes');
  await expect
    .poll(() => operator.audit().find(({ phase }) => phase === 'outcome'))
    .toMatchObject({ outcome: 'succeeded' });
  await expect.poll(() => operator.audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'done' });
  for (const node of twoNodes) expect(await sh(node, 'systemctl show -P SoftRebootsCount')).toBe('1');
});

it('reads dpkg.log past the zero bytes that a power loss has left', async () => {
  await sh(NODE, `{ head -c 512 /dev/zero; date '+%F %T upgrade api:amd64 1.0 2.0'; } >>/var/log/dpkg.log`);
  const session = await operatorWatching('iam').open();
  await session.until(pattern`${IS_HEALTHY}`);
  await session.press('4');
  await session.until(/api 1\.0 → 2\.0/);
});
