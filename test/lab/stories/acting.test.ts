/** Tests actions where systemd or sudo stands in the way: start limit, conditions, rescue mode, and a password. */
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import { selectInstance } from '../../e2e/select.ts';
import { allActiveOn, asked, calm, desk, healthy, onHost, plain, shown } from '../hosts.ts';
import { expectReport } from '../report.ts';

const NODE = 'node02';
const state = () => shown(NODE, 'fiberlb', 'ActiveState');
const script = (text: string): Promise<string> => onHost(NODE, 'sh', '-c', text);

describe.skipIf(inject('whyNoLab') !== '')('an action', () => {
  beforeEach(calm);

  it('restarts a healthy service more often than the start limit allows by hand', {
    timeout: 300_000,
  }, async () => {
    const at = desk();
    expect(await shown(NODE, 'fiberlb', 'StartLimitBurst')).toBe('5');
    for (let times = 0; times < 6; times += 1) {
      const end = await at.run('restart', `fiberlb@${NODE}`, '--yes');
      expect(end).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^succeeded/mu) as unknown });
    }
    expect(await state()).toBe('active');
  });

  it('names a condition that is not met, and starts the unit once it is', async () => {
    const folder = '/run/systemd/system/fiberlb.service.d';
    const file = '/run/fiberlb-may-start';
    onTestFinished(async () => {
      await script(`rm -rf ${folder} ${file}; systemctl daemon-reload`);
    });
    await script(
      `mkdir -p ${folder}; printf '[Unit]\\nConditionPathExists=${file}\\n' >${folder}/may.conf; systemctl daemon-reload`,
    );
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    await selectInstance(session, 'fiberlb', NODE);
    await asked(session, 'r', `Restart fiberlb on ${NODE}`);
    await session.until((text) => plain(text).includes(`ConditionPathExists=${file} is not met`), 20_000);
    if (session.text().includes('Type fiberlb')) session.press(...'fiberlb');
    const stagedMs = Date.now();
    await sayYes(session);
    await session.until(/systemd did not start it: ConditionPathExists/, 40_000);
    expect(await state()).toBe('inactive');
    expect(at.audit()).toMatchObject([
      { phase: 'intent' },
      { phase: 'outcome', outcome: 'failed', exitCode: 0 },
    ]);

    session.press('N');
    await session.until((text) => plain(text).includes(`meet ConditionPathExists=${file}`), 30_000);
    await script(`touch ${file}`);
    // Conditions are asked for every 10 s, and every 30 s by a console on a busy machine.
    await session.until(/restart fiberlb on node02/, 60_000);
    session.press('esc');
    await asked(session, 'u', `Bring up ${NODE}`);
    await sayYes(session);
    await session.until(/brought back fiberlb/, 40_000);
    expect(await state()).toBe('active');
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^fiberlb on node02: systemd skipped its start[\s\S]*An action stopped fiberlb@node02: restart/m,
      mended: /fiberlb on node02 \| bring up node02,/,
    });
  });

  it('brings back a node in rescue mode over the connection that is left', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    session.press('2', 'j');
    await session.until(/❯node02.*ssh up/);
    const stagedMs = Date.now();
    await script('systemctl isolate --no-block rescue.target');
    await session.until(/❯node02.*no data/, 60_000);
    await asked(session, 'u', `Bring up ${NODE}`);
    await sayYes(session);
    await session.until(/brought back chainfire/, 90_000);
    await session.until(healthy, 60_000);
    await allActiveOn(NODE);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /node02: (?:refuse|stopped)/m,
      mended: /node02 \| bring up node02,/,
      checkedEveryMs: 2000,
    });
  });

  it('runs on a node whose sshd allows only two sessions, without its live log', async () => {
    const file = '/etc/ssh/sshd_config.d/0-sessions.conf';
    onTestFinished(async () => {
      await script(`rm -f ${file}; systemctl reload ssh`);
    });
    await script(`echo MaxSessions 2 >${file}; systemctl reload ssh`);
    const at = desk();
    const session = await at.open();
    await session.until(/node02 allows few ssh sessions/, 40_000);
    await session.until(healthy, 30_000);
    await selectInstance(session, 'fiberlb', NODE);
    await asked(session, 'r', `Restart fiberlb on ${NODE}`);
    await sayYes(session);
    await session.until(/restart fiberlb@node02[\s\S]*recovered in/, 40_000);
  });

  it('acts with the sudoers for named units, which allows no other unit', async () => {
    const sudoers = '/etc/sudoers.d/plasmatop';
    onTestFinished(async () => {
      await script(`mv /root/plasmatop.sudoers ${sudoers}`);
    });
    // The lab has both files of docs/rights.md in one; only the lines of the second have a star.
    await script(`cp -p ${sudoers} /root/plasmatop.sudoers; sed -i '/[*]/d; s/iam/fiberlb/' ${sudoers}`);
    const allowed = await script(
      [
        'restart -- fiberlb.service flaredb.service',
        'cancel -- 12',
        'start -- poweroff.target',
        'start -- poweroff.target fiberlb.service',
        'stop -- ssh.service',
      ]
        .map((words) => `sudo -l -U ops /usr/bin/systemctl ${words} || true`)
        .join('; '),
    );
    expect(allowed.trim().split('\n')).toEqual([
      '/usr/bin/systemctl restart -- fiberlb.service flaredb.service',
      '/usr/bin/systemctl cancel -- 12',
    ]);
    const session = await desk().open();
    await session.until(healthy, 30_000);
    await selectInstance(session, 'fiberlb', NODE);
    await asked(session, 'r', `Restart fiberlb on ${NODE}`);
    await sayYes(session);
    await session.until(/restart fiberlb@node02[\s\S]*recovered in/, 40_000);
  });

  it('names who has used sudo on the node, and nobody for a forged line', async () => {
    const as = (user: string) => `setpriv --reuid ${user} --regid 65534 --clear-groups`;
    const line = 'alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl kill fiberlb';
    await script(`${as('ops')} sudo -n systemctl reset-failed -- fiberlb.service
      cp /usr/bin/logger /tmp/sudo; ${as('nobody')} /tmp/sudo -p authpriv.notice -t sudo '${line}'
      rm /tmp/sudo; journalctl --sync`);
    const session = await desk().open();
    await session.until(healthy, 30_000);
    await selectInstance(session, 'fiberlb', NODE);
    await asked(session, 'r', `Restart fiberlb on ${NODE}`);
    // Both lines come in one answer, and the forged one would be shown first.
    await session.until((text) => /ops reset fiberlb@node02/.test(text) && !text.includes('alice'), 20_000);
  });

  it('asks for the password of sudo, and uses it', { tags: 'gate' }, async () => {
    const sudoers = '/etc/sudoers.d/plasmatop';
    onTestFinished(async () => {
      await script(`mv /root/plasmatop.sudoers ${sudoers}`);
    });
    await script(
      `cp -p ${sudoers} /root/plasmatop.sudoers; echo ops:hunter2 | chpasswd; sed -i s/NOPASSWD:// ${sudoers}`,
    );
    const at = desk({ sudoAsks: true });
    const session = await at.open();
    await session.until(healthy, 30_000);
    await selectInstance(session, 'fiberlb', NODE);
    await asked(session, 'r', `Restart fiberlb on ${NODE}`);
    await sayYes(session);
    await session.until(/sudo on node02 asks for your password: *$/m, 20_000);
    session.press(...'hunter2', 'enter');
    await session.until(/restart fiberlb@node02[\s\S]*recovered in/, 40_000);
    expect(at.audit()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'succeeded' }]);
    expect(`${session.output()}${JSON.stringify(at.audit())}`).not.toContain('hunter2');
  });
});
