/**
 * Tests actions on real lab hosts where systemd, sshd or sudo is an obstacle: the start limit, unmet conditions,
 * rescue mode, a session limit and a sudo password.
 */

import { describe, expect, it } from 'vitest';
import { confirmDialog } from '../../e2e/confirm.ts';
import { selectInstance } from '../../e2e/select.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { pattern, RECOVERED_IN, restartStep, restartTitle } from '../../helpers/screen-text.ts';
import {
  addDropIn,
  HEALTHY_HEADLINE,
  operatorHost,
  pressAndConfirm,
  sh,
  unitProperty,
  untilAllActiveOn,
  untilConnected,
  unwrapText,
} from '../hosts.ts';
import { installSudoers, namedUnitsRules } from '../sudoers.ts';

const NODE = 'node02';
const fiberlbState = () => unitProperty(NODE, 'fiberlb', 'ActiveState');

describe('an action', () => {
  it('six restarts in a row succeed on a healthy service whose start limit is five', async () => {
    const operator = operatorHost();
    expect(await unitProperty(NODE, 'fiberlb', 'StartLimitBurst')).toBe('5');
    for (let times = 0; times < 6; times += 1) {
      const result = await operator.run('restart', `fiberlb@${NODE}`, '--yes');
      expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^succeeded/mu) as unknown });
    }
    expect(await fiberlbState()).toBe('active');
  });

  it('a restart fails and names ConditionPathExists= while the required file is missing, and a bring-up works once the file exists', async () => {
    const file = '/run/fiberlb-may-start';
    await addDropIn(NODE, 'fiberlb', `[Unit]\nConditionPathExists=${file}`);
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await session.press('r');
    await session.until((text) => unwrapText(text).includes(`ConditionPathExists=${file} is not met`));
    if (session.text().includes('Type "fiberlb"')) await session.press(...'fiberlb');
    await confirmDialog(session);
    await session.until(/systemd did not start it: ConditionPathExists/);
    expect(await fiberlbState()).toBe('inactive');
    await expect
      .poll(operator.audit)
      .toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'failed', exitCode: 0 }]);

    await session.press(...paletteKeys('next steps'));
    await session.until((text) => unwrapText(text).includes(`meet ConditionPathExists=${file}`));
    await sh(NODE, `touch ${file}`);
    await session.until(pattern`${restartStep('fiberlb', 'node02')}`);
    await session.press('esc');
    await pressAndConfirm(session, paletteKeys('bring up'), `Bring up ${NODE}`);
    await session.until(/brought back fiberlb/);
    expect(await fiberlbState()).toBe('active');
  });

  it('a node in rescue mode can be brought up over the ssh connection that was opened earlier', async () => {
    const session = await operatorHost().openHealthy();
    await session.press('2', 'j');
    await sh(NODE, 'systemctl isolate --no-block rescue.target');
    // Until the checks have failed, too, the palette says that nothing is down.
    await session.until(/next +bring up node02[\s\S]*❯node02.*no data/);
    await pressAndConfirm(session, paletteKeys('bring up'), `Bring up ${NODE}`);
    await session.until(/brought back chainfire/);
    await session.until(HEALTHY_HEADLINE);
    await untilAllActiveOn(NODE);
  });

  it('a restart succeeds on a node whose sshd allows at most two sessions', async () => {
    const file = '/etc/ssh/sshd_config.d/0-sessions.conf';
    await sh(NODE, `echo MaxSessions 2 >${file}; systemctl reload ssh`);
    const operator = operatorHost();
    const session = await operator.open();
    await session.until(HEALTHY_HEADLINE);
    // No session is left for systemd's signals.
    await untilConnected(session, 'ssh up|polled');
    await selectInstance(session, 'fiberlb', NODE);
    await pressAndConfirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
  });

  it('sudoers.named-units permits the restart of a listed unit, and denies commands on unlisted units', async () => {
    await installSudoers(NODE, namedUnitsRules('fiberlb.service', 'flaredb.service'));
    const allowedCommands = await sh(
      NODE,
      [
        'restart -- fiberlb.service flaredb.service',
        'start -- poweroff.target',
        'start -- poweroff.target fiberlb.service',
        'stop -- ssh.service',
      ]
        .map((args) => `sudo -l -U ops /usr/bin/systemctl ${args} || true`)
        .join('; '),
    );
    expect(allowedCommands.trim().split('\n')).toEqual([
      '/usr/bin/systemctl restart -- fiberlb.service flaredb.service',
    ]);
    const session = await operatorHost().openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await pressAndConfirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
  });

  it('the restart confirmation names a recent sudo user, but ignores a forged sudo log line', async () => {
    const runAs = (user: string) => `setpriv --reuid ${user} --regid 65534 --init-groups`;
    const forgedLine = 'alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl kill fiberlb';
    await sh(
      NODE,
      `${runAs('ops')} sudo -n systemctl reset-failed -- fiberlb.service
      cp /usr/bin/logger /tmp/sudo; ${runAs('nobody')} /tmp/sudo -p authpriv.notice -t sudo '${forgedLine}'
      rm /tmp/sudo; journalctl --sync`,
    );
    const session = await operatorHost().openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await session.press('r');
    // Both lines come in one answer, and the forged one would be shown first.
    await session.until(
      (text) => /ops cleared the failed state of fiberlb@node02/.test(text) && !text.includes('alice'),
    );
  });

  it('when sudo needs a password, a restart prompts for the password and keeps it out of the output and the audit log', {
    tags: 'gate',
  }, async () => {
    const sudoers = '/etc/sudoers.d/plasmatop';
    await sh(NODE, `echo ops:hunter2 | chpasswd; sed -i s/NOPASSWD:// ${sudoers}`);
    const operator = operatorHost({ sudoNeedsPassword: true });
    const session = await operator.openHealthy();
    await selectInstance(session, 'fiberlb', NODE);
    await pressAndConfirm(session, 'r', restartTitle('fiberlb', NODE));
    await session.until(/sudo on node02 asks for your password: *$/m);
    expect(session.isAlternateScreen()).toBe(false);
    await session.press(...'hunter2', 'enter');
    await session.until(pattern`restart fiberlb@node02[\s\S]*${RECOVERED_IN}`);
    await expect
      .poll(operator.audit)
      .toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'succeeded' }]);
    expect(`${session.output()}${JSON.stringify(operator.audit())}`).not.toContain('hunter2');
  });
});
