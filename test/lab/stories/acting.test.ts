/** Tests actions where systemd or sudo stands in the way: start limit, conditions, rescue mode, and a password. */

import { describe, expect, it } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import { selectInstance } from '../../e2e/select.ts';
import { palette } from '../../helpers/keys.ts';
import { pattern, RECOVERED_IN, restartStep, restartTitle } from '../../helpers/screen-text.ts';
import { allActiveOn, confirm, desk, dropIn, healthy, plain, sh, shown, untilConnected } from '../hosts.ts';
import { installSudoers, namedUnitsRules } from '../sudoers.ts';

const NODE = 'node02';
const state = () => shown(NODE, 'fiberlb', 'ActiveState');

describe('an action', () => {
  it('restarts a healthy service more often than the start limit allows by hand', async () => {
    const at = desk();
    expect(await shown(NODE, 'fiberlb', 'StartLimitBurst')).toBe('5');
    for (let times = 0; times < 6; times += 1) {
      const end = await at.run('restart', `fiberlb@${NODE}`, '--yes');
      expect(end).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^succeeded/mu) as unknown });
    }
    expect(await state()).toBe('active');
  });

  it('names a condition that is not met, and starts the unit once it is', async () => {
    const file = '/run/fiberlb-may-start';
    await dropIn(NODE, 'fiberlb', `[Unit]\nConditionPathExists=${file}`);
    const at = desk();
    const session = await at.openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await session.press('r');
    await session.until((text) => plain(text).includes(`ConditionPathExists=${file} is not met`));
    if (session.text().includes('Type fiberlb')) await session.press(...'fiberlb');
    await sayYes(session);
    await session.until(/systemd did not start it: ConditionPathExists/);
    expect(await state()).toBe('inactive');
    await expect
      .poll(at.audit)
      .toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'failed', exitCode: 0 }]);

    await session.press(...palette('next steps'));
    await session.until((text) => plain(text).includes(`meet ConditionPathExists=${file}`));
    await sh(NODE, `touch ${file}`);
    await session.until(pattern`${restartStep('fiberlb', 'node02')}`);
    await session.press('esc');
    await confirm(session, palette('bring up'), `Bring up ${NODE}`);
    await session.until(/brought back fiberlb/);
    expect(await state()).toBe('active');
  });

  it('brings back a node in rescue mode over the connection that is left', async () => {
    const session = await desk().openHealthy();
    await session.press('2', 'j');
    await sh(NODE, 'systemctl isolate --no-block rescue.target');
    // Until the checks have failed, too, the palette says that nothing is down.
    await session.until(/next +bring up node02[\s\S]*❯node02.*no data/);
    await confirm(session, palette('bring up'), `Bring up ${NODE}`);
    await session.until(/brought back chainfire/);
    await session.until(healthy);
    await allActiveOn(NODE);
  });

  it('runs on a node whose sshd allows only two sessions, without its live log', async () => {
    const file = '/etc/ssh/sshd_config.d/0-sessions.conf';
    await sh(NODE, `echo MaxSessions 2 >${file}; systemctl reload ssh`);
    const at = desk();
    const session = await at.open();
    await session.until(healthy);
    // No session is left for systemd's signals.
    await untilConnected(session, 'ssh up|polled');
    await selectInstance(session, 'fiberlb', NODE);
    await confirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
  });

  it('acts with the sudoers for named units, which allows no other unit', async () => {
    await installSudoers(NODE, namedUnitsRules('fiberlb.service', 'flaredb.service'));
    const allowed = await sh(
      NODE,
      [
        'restart -- fiberlb.service flaredb.service',
        'start -- poweroff.target',
        'start -- poweroff.target fiberlb.service',
        'stop -- ssh.service',
      ]
        .map((words) => `sudo -l -U ops /usr/bin/systemctl ${words} || true`)
        .join('; '),
    );
    expect(allowed.trim().split('\n')).toEqual([
      '/usr/bin/systemctl restart -- fiberlb.service flaredb.service',
    ]);
    const session = await desk().openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await confirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
  });

  it('names who has used sudo on the node, and nobody for a forged line', async () => {
    const as = (user: string) => `setpriv --reuid ${user} --regid 65534 --init-groups`;
    const line = 'alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl kill fiberlb';
    await sh(
      NODE,
      `${as('ops')} sudo -n systemctl reset-failed -- fiberlb.service
      cp /usr/bin/logger /tmp/sudo; ${as('nobody')} /tmp/sudo -p authpriv.notice -t sudo '${line}'
      rm /tmp/sudo; journalctl --sync`,
    );
    const session = await desk().openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await session.press('r');
    // Both lines come in one answer, and the forged one would be shown first.
    await session.until((text) => /ops reset fiberlb@node02/.test(text) && !text.includes('alice'));
  });

  it('asks for the password of sudo, and uses it', { tags: 'gate' }, async () => {
    const sudoers = '/etc/sudoers.d/plasmatop';
    await sh(NODE, `echo ops:hunter2 | chpasswd; sed -i s/NOPASSWD:// ${sudoers}`);
    const at = desk({ sudoNeedsPassword: true });
    const session = await at.openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await confirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(/sudo on node02 asks for your password: *$/m);
    expect(session.alternate()).toBe(false);
    await session.press(...'hunter2', 'enter');
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
    await expect
      .poll(at.audit)
      .toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'succeeded' }]);
    expect(`${session.output()}${JSON.stringify(at.audit())}`).not.toContain('hunter2');
  });
});
