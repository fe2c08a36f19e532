/** Tests two special kinds of service on a real systemd: a pool of template instances, and a user unit. */

import { describe, expect, it } from 'vitest';
import { confirmDialog } from '../../e2e/confirm.ts';
import { KILLED, pattern, RECOVERED_IN, restartTitle } from '../../helpers/screen-text.ts';
import { operatorWithServices, sh, unitProperty, unwrapText, waitForStatusHeadline } from '../hosts.ts';

const NODE = 'node02';
const invocationIdOf = (id: number): Promise<string> => unitProperty(NODE, `worker@${id}`, 'InvocationID');

describe('a pool of workers', () => {
  it('restarts only its failed worker, and picks up new workers automatically', async () => {
    await sh(
      NODE,
      `cat >/run/systemd/system/worker@.service <<'X'
[Service]
ExecStart=/bin/sh -c 'echo number %i is at work; exec sleep infinity'
X
      systemctl daemon-reload; systemctl start worker@1 worker@2 worker@3`,
    );
    const before = [await invocationIdOf(1), await invocationIdOf(2), await invocationIdOf(3)];
    const operator = operatorWithServices(NODE, [{ name: 'worker', unit: 'worker@*.service' }]);
    const session = await operator.open();
    await session.until(/healthy/);

    await sh(NODE, 'systemctl kill --signal=KILL worker@2');
    await session.until(/1 of 3 units down: worker@2 failed/);
    await session.press('1', 'r');
    await session.until(/systemctl restart -- worker@2\.service +│/);
    await confirmDialog(session);
    await session.until(pattern`${RECOVERED_IN}`);
    const after = [await invocationIdOf(1), await invocationIdOf(2), await invocationIdOf(3)];
    expect(after.map((invocationId, index) => invocationId === before[index])).toEqual([true, false, true]);
    await expect.poll(operator.audit).toMatchObject([
      { phase: 'intent', units: ['worker@2.service'] },
      { phase: 'outcome', outcome: 'succeeded' },
    ]);

    await sh(NODE, 'systemctl start worker@4');
    await session.press('esc', '1', 'g', 'l', 'j', 'enter');
    await session.until(/4 units/);
    await session.press('G');
    await session.until(/worker@4: number 4 is at work/);
    await session.press('g');

    // A stopped instance that is not enabled is no fault, for both the open console and a new `status`.
    await sh(NODE, 'systemctl stop worker@4');
    await session.until(/stopped and not enabled: worker@4/);
    await session.press('esc');
    await session.until(/healthy/);
    await waitForStatusHeadline(operator, /healthy/);
  });
});

describe('a user unit of the ssh account', () => {
  it('is restarted without sudo, on a host without pam_systemd', async () => {
    const settings = '/run/systemd/system/user@.service.d';
    const asAccount = (command: string): Promise<string> =>
      sh(NODE, `su ops -c 'export XDG_RUNTIME_DIR=/run/user/$(id -u); ${command}'`);
    await sh(
      NODE,
      `su ops -c 'mkdir -p ~/.config/systemd/user; cat >~/.config/systemd/user/sync.service' <<'X'
[Service]
ExecStart=/bin/sh -c 'echo hello from %n; exec sleep infinity'
[Install]
WantedBy=default.target
X`,
    );
    const operator = operatorWithServices(NODE, [{ name: 'sync', unit: 'sync.service', scope: 'user' }]);
    const session = await operator.open();
    await session.until(/systemd does not run for its account/);
    // Without pam_systemd, the user manager needs XDG_RUNTIME_DIR to be set explicitly.
    await sh(
      NODE,
      `mkdir -p ${settings}; printf '[Service]\\nEnvironment=XDG_RUNTIME_DIR=/run/user/%%i\\n' >${settings}/where.conf
      systemctl daemon-reload; systemd-run -q --wait loginctl enable-linger ops; systemctl start user@$(id -u ops)`,
    );
    await asAccount('systemctl --user enable --now sync');
    await session.until(/healthy/);

    await asAccount('systemctl --user kill --signal=KILL sync');
    await session.until(pattern`failed, ${KILLED}`);
    await session.press('r');
    // Without a port and without Restart=, the unit may be a job.
    const dialog = unwrapText(await session.until(/Type "sync".*after the name/su));
    expect(dialog).toContain(restartTitle('sync', NODE));
    await session.press(...'sync');
    await confirmDialog(session);
    expect(dialog).toMatch(/XDG_RUNTIME_DIR=\/run\/user\/\d+\S* systemctl --user restart -- sync\.service/u);
    await session.until(pattern`${RECOVERED_IN}`);
    expect(await asAccount('systemctl --user is-active sync')).toBe('active');
    await session.press('esc', '1', 'g', 'l', 'j', 'enter');
    await session.until(/hello from sync\.service/);
  });
});
