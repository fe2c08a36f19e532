/** Tests that watching does no harm: it locks no account at a jump host, and piles up no `df` at a mount that hangs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { calm, configDesk, desk, type Node, onHost, ownDirectory, plain } from '../hosts.ts';
import { labDirectory } from '../script.ts';

const sh = (node: Node, script: string): Promise<string> => onHost(node, 'sh', '-c', script);

describe.skipIf(inject('whyNoLab') !== '')('watching', () => {
  beforeEach(calm);

  it('asks once for the code of a jump host, sends no wrong one, and asks again at a key', async () => {
    const settings = '/etc/ssh/sshd_config.d/00-code.conf';
    const password = await sh('node02', 'getent shadow ops | cut -d: -f2');
    onTestFinished(async () => {
      await sh('node02', `rm ${settings}; echo 'ops:${password}' | chpasswd -e; systemctl reload ssh`);
    });
    const since = await sh(
      'node02',
      `printf 'KbdInteractiveAuthentication yes\\nAuthenticationMethods publickey,keyboard-interactive\\n' >${settings}
      echo ops:123456 | chpasswd; systemctl reload ssh; date +@%s.%6N`,
    );
    const directory = ownDirectory();
    const write = (name: string, text: string): string => {
      writeFileSync(join(directory, name), text);
      return join(directory, name);
    };
    // An operator's ssh_config has no BatchMode.
    const usual = readFileSync(join(labDirectory(), 'ssh_config'), 'utf8').replace(/.*BatchMode.*/, '');
    write('ssh_config', `Host node01 node03\n  ProxyJump node02\n${usual}`);
    write('one.yaml', '{ name: shop, services: [{ name: iam, unit: iam.service }] }');
    const config =
      '{ topology: one.yaml, nodes: [node01, node03], ssh: { config: ssh_config }, recordHours: 0 }';
    const at = configDesk(write('plasmatop.yaml', config));
    expect((await at.run('status')).stdout).toContain('it wants a code or a password');

    const session = await at.open(80, 24);
    const giveCode = async (question: number): Promise<void> => {
      // The earlier questions are still on the terminal.
      await session.until((text) => text.match(/Password:/g)?.length === question, 30_000);
      session.press('123456\r');
      await session.until(/is healthy/, 30_000);
    };
    const bothUp = /node01 .* ssh up[\s\S]*node03 .* ssh up/;
    // On a busy machine the screen may open before the jump host has answered.
    if (/A log in/.test(await session.until(/Password:|A log in/, 30_000))) session.press('A');
    await giveCode(1);
    await expect
      .poll(
        () => {
          session.press('2');
          return session.text();
        },
        { interval: 1500 },
      )
      .toMatch(bothUp);
    await sh('node02', 'pkill -u ops sshd');
    await session.until(/fails at the jump host · wants a code[\s\S]*A log in/, 30_000);
    session.press('A');
    await giveCode(2);
    await session.until(bothUp, 30_000);

    // Not by unit: the journal cannot tell the unit of a process that has ended right after its line.
    const log = await sh('node02', `journalctl -t sshd -t sshd-session -o cat --since ${since}`);
    expect(log).not.toContain('authentication failure');
    expect(log.match(/^Accepted /gm)).toHaveLength(2);
    // Each has learnt that a code is needed: status, the console, and the console after the cut.
    expect(log.match(/by authenticating user/g)).toHaveLength(3);
  });

  it('names a mount that hangs, keeps the other disks, and leaves no further df while one is there', async () => {
    onTestFinished(async () => {
      await sh('node02', 'rm -f /run/hangs /usr/local/bin/df /tmp/df-calls; umount /mnt /var/tmp');
    });
    // Like a df that waits for a mount, it outlives the KILL of `timeout` and keeps its output open.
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
    const at = desk();
    const session = await at.open(100, 50);
    await session.until(/node02 · \/var\/tmp is full/, 40_000);
    session.press('2', 'j', 'enter');
    await session.until(/df does not answer for \/mnt/);
    const [told, doctor] = await Promise.all([at.status(), at.run('doctor', '--node', 'node02')]);
    expect(told.nodes[1]?.hostFaults).toMatchObject([{ kind: 'full' }, { kind: 'hanging', path: '/mnt' }]);
    expect(plain(doctor.stdout)).toContain('df does not answer for /mnt');
    // One about all mounts, and one about this one.
    expect(await sh('node02', 'wc -l </tmp/df-calls')).toBe('2');
    await sh('node02', 'rm /run/hangs');
    await session.until(
      (text) => /\/var\/tmp is full/.test(text) && !/df does not answer/.test(text),
      40_000,
    );
  });
});
