/**
 * Tests that watching does not harm the lab hosts: it causes no failed logins, and does not pile up hung processes.
 */

import { describe, expect, it } from 'vitest';
import { untilKeysAccepted } from '../../e2e/confirm.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { IS_HEALTHY, pattern } from '../../helpers/screen-text.ts';
import { operatorHost, operatorWithConfig, sh, sshConfig, unwrapText } from '../hosts.ts';

describe('watching a cluster', () => {
  it("the console prompts once for a jump host's password without a failed login, and :log in prompts again after a disconnection", async () => {
    const settings = '/etc/ssh/sshd_config.d/00-code.conf';
    const since = await sh(
      'node02',
      `printf 'KbdInteractiveAuthentication yes\\nAuthenticationMethods publickey,keyboard-interactive\\n' >${settings}
      echo ops:123456 | chpasswd; systemctl reload ssh; date +@%s.%6N`,
    );
    // An operator's ssh_config has no BatchMode.
    const operator = operatorWithConfig('topology: one.yaml\nnodes: [node01, node03]\nrecordHours: 0', {
      ssh_config: `Host node01 node03\n  ProxyJump node02\n${sshConfig().replace(/.*BatchMode.*/, '')}`,
      'one.yaml': '{ name: shop, services: [{ name: iam, unit: iam.service }] }',
    });
    expect((await operator.run('status')).stdout).toContain('the node requires a code or a password');

    const session = await operator.open(80, 24);
    const enterPassword = async (promptCount: number): Promise<void> => {
      // The earlier prompts are still on the terminal.
      await session.until((text) => text.match(/Password:/g)?.length === promptCount);
      // ssh reads this, not the console.
      session.terminal.input('123456\r');
      await session.until(pattern`${IS_HEALTHY}`);
    };
    const bothUp = /node01 .* ssh up[\s\S]*node03 .* ssh up/;
    // On a busy machine the screen may open before the jump host has answered.
    if (/:log in/.test(await session.until(/Password:|:log in/)))
      await session.press(...paletteKeys('log in'));
    await enterPassword(1);
    await untilKeysAccepted(session);
    await session.press('2');
    await session.until(bothUp);
    await sh('node02', 'pkill -u ops sshd');
    await session.until(/wants a code or password at the jump host[\s\S]*:log in/);
    await session.press(...paletteKeys('log in'));
    await enterPassword(2);
    await session.until(bothUp);

    // Not by unit: the journal cannot tell the unit of a process that has ended right after its line.
    const log = await sh('node02', `journalctl -t sshd -t sshd-session -o cat --since ${since}`);
    expect(log).not.toContain('authentication failure');
    expect(log.match(/^Accepted /gm)).toHaveLength(2);
    // Three logins ended at the password prompt: those of status, of the console, and of its reconnection.
    expect(log.match(/by authenticating user/g)).toHaveLength(3);
  });

  it('when df hangs on a mount, plasmatop reports the mount, reads the other disks, and does not pile up df processes', async () => {
    // Like a real df on a hung mount, this fake survives the KILL of `timeout` and keeps its output open.
    await sh(
      'node02',
      `mount -t tmpfs share /mnt; mount -t tmpfs -o size=1m small /var/tmp; head -c 2m /dev/zero >/var/tmp/big
      touch /run/hangs; cat >/usr/local/bin/df <<'END'
#!/bin/sh
case "$*" in -l* | */mnt) [ ! -e /run/hangs ] || {
  [ -n "$IS_STUCK" ] || IS_STUCK=1 exec setsid -fw "$0" "$@"
  echo "$*" >>/tmp/df-calls
  while [ -e /run/hangs ]; do sleep 1; done
} ;; esac
exec /usr/bin/df "$@"
END
      chmod +x /usr/local/bin/df`,
    );
    const operator = operatorHost();
    const session = await operator.open(100, 50);
    await session.until(/\/var\/tmp is full on node02/);
    await session.press('2', 'j', 'enter');
    await session.until(/df does not answer for \/mnt/);
    const [status, doctor] = await Promise.all([
      operator.status(),
      operator.run('doctor', '--node', 'node02'),
    ]);
    expect(status.nodes[1]?.hostFaults).toMatchObject([{ kind: 'full' }, { kind: 'hanging', path: '/mnt' }]);
    expect(unwrapText(doctor.stdout)).toContain('df does not answer for /mnt');
    // One df ran for all mounts, and one for /mnt.
    expect(await sh('node02', 'wc -l </tmp/df-calls')).toBe('2');
    await sh('node02', 'rm /run/hangs');
    await session.until((text) => /\/var\/tmp is full/.test(text) && !/df does not answer/.test(text));
  });
});
