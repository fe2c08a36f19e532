/** Tests how the permitted systemctl commands are determined with `sudo -l`, on a fake node. */
import { describe, expect, it } from 'vitest';
import {
  ANY_UNIT,
  PRECHECKED_VERBS,
  rightsCommand,
  rightsKey,
  sudoRemedy,
} from '../../../../src/model/actions/permissions.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { parseRights, readSudoRights, rightsLine } from '../../../../src/observe/sudo/rights.ts';
import { topology } from '../../act/world.ts';

const UNITS = ['chainfire.service', 'iam.service'];

/** A node whose sudo allows the commands that `allows` accepts, and which prints `stderr` at each call. */
const fakeNode = (allows: (command: string) => boolean, stderr = '', path = '/usr/bin/systemctl') => {
  const lines: string[] = [];
  const runLine = async (line: string): Promise<RunResult> => {
    lines.push(line);
    const queries = line.split('; ');
    expect(queries.splice(-2).join('; ')).toBe("sh -c 'command -v systemctl; sudo --version 2>&1'");
    const stdout = queries
      .map((one, index) => {
        const command = /^sudo -n -l -- (.*) >\/dev\/null && /u.exec(one)?.[1] ?? '';
        return `plasmatop:${allows(command) ? 'may' : 'not'} ${index}\n`;
      })
      .join('');
    return { ok: true, exitCode: 0, stdout: `${stdout}${path}\n`, stderr, truncated: false, durationMs: 1 };
  };
  const run = async () => ({ ok: true, stdout: 'ops\n' });
  const connection = { node: 'node01', run, runLine } as unknown as SshConnection;
  const rights = () => readSudoRights(shellOn(connection), topology, UNITS);
  return { lines, rights, may: async () => (await rights())?.may };
};

describe('the check of sudo rights', () => {
  it('rightsLine builds a sudo -l command line with shell-quoted arguments', () => {
    expect(rightsLine([['systemctl', 'restart', '--', "a';reboot.service"]])).toBe(
      "sudo -n -l -- systemctl restart -- 'a'\\'';reboot.service' >/dev/null && echo plasmatop:may 0 || echo plasmatop:not 0",
    );
  });

  it('parseRights reads valid result markers and ignores all other output', () => {
    const commands = [rightsCommand('restart', 'a.service'), rightsCommand('stop', 'a.service')];
    const stdout = 'motd\nplasmatop:may 7\nplasmatop:may 1x\n plasmatop:may 1\nplasmatop:may 0\n';
    expect([...parseRights(stdout, commands)]).toEqual([['systemctl restart -- a.service', true]]);
  });

  it('the check of sudo rights sends one query for each verb if everything is allowed', async () => {
    const permissiveNode = fakeNode(() => true);
    const may = await permissiveNode.may();
    expect(permissiveNode.lines).toHaveLength(1);
    expect([...(may?.values() ?? [])]).toEqual(Array(6).fill(true));
  });

  it('when sudo allows a verb on all units, the follow-up query for single units omits that verb', async () => {
    const restrictedNode = fakeNode((command) => command.startsWith('systemctl restart -- '));
    const may = await restrictedNode.may();
    expect(restrictedNode.lines).toHaveLength(2);
    expect(restrictedNode.lines[1]).not.toContain('systemctl restart -- ');
    expect(may?.get(rightsKey(rightsCommand('restart', ANY_UNIT)))).toBe(true);
    expect(may?.get(rightsKey(rightsCommand('stop', 'iam.service')))).toBe(false);
  });

  it('when sudo permits nothing but restarting iam.service, exactly that command is reported as allowed', async () => {
    const restrictedNode = fakeNode((command) => command === 'systemctl restart -- iam.service');
    const may = await restrictedNode.may();
    expect([...(may ?? [])].filter(([, allowed]) => allowed)).toEqual([
      ['systemctl restart -- iam.service', true],
    ]);
  });

  it('the check of sudo rights sends no further query if the user may not use sudo at all', async () => {
    const nodeWithoutSudo = fakeNode(() => false, 'sudo: a password is required\n');
    const may = await nodeWithoutSudo.may();
    expect(nodeWithoutSudo.lines).toHaveLength(1);
    expect(new Set(may?.values())).toEqual(new Set([false]));
  });

  it.each([
    ['sudo: sorry, you must have a tty to run sudo', true],
    ['sudo: a terminal is required to read the password', false],
  ])(
    'the remedy suggests !requiretty if sudo demands a tty to run at all, but not if sudo wants to read a password: "%s"',
    async (stderr, isCause) => {
      const rights = await fakeNode(() => false, stderr).rights();
      const remedy = rights && sudoRemedy('node01', { by: 'sudo', atMs: 0, ...rights });
      expect(remedy?.includes('"Defaults:ops !requiretty"')).toBe(isCause);
    },
  );

  it('the check of sudo rights finds the path of systemctl, and ignores a shell alias', async () => {
    const path = '/run/current-system/sw/bin/systemctl';
    expect((await fakeNode(() => false, '', path).rights())?.systemctl).toBe(path);
    expect((await fakeNode(() => true, '', 'alias systemctl=rm').rights())?.systemctl).toBeUndefined();
  });

  it('the check of sudo rights recognises the refusal messages of sudo-rs', async () => {
    const restrictedNode = fakeNode(
      (command) => command === 'systemctl restart -- iam.service',
      "sudo: I'm sorry ops. I'm afraid I can't do that\n",
    );
    expect([...((await restrictedNode.may()) ?? [])].filter(([, allowed]) => allowed)).toHaveLength(1);
    const nodeWithoutSudo = fakeNode(() => false, 'sudo: interactive authentication is required\n');
    await nodeWithoutSudo.may();
    expect(nodeWithoutSudo.lines).toHaveLength(1);
  });

  it('an unreadable sudoers file leaves the sudo rights unknown, but a warning about an unresolved host name is ignored', async () => {
    expect(
      await fakeNode(() => false, 'sudo: unable to open /etc/sudoers: I/O error\n').may(),
    ).toBeUndefined();
    const unresolved = fakeNode(
      () => true,
      'sudo: unable to resolve host node01: Name or service not known\n',
    );
    expect((await unresolved.may())?.size).toBe(PRECHECKED_VERBS.length);
  });
});
