import { describe, expect, it } from 'vitest';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { ACCOUNT_LINE, parseAccount, rightsCollector } from '../../../../src/observe/sudo/rights.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { run } from '../../demo/shells.ts';
import { worldOf } from '../../demo/worlds.ts';

const BUS = 'org.freedesktop.DBus 1 dbus-daemon root :1.0 - - -\n';
const POLKIT = 'org.freedesktop.PolicyKit1 912 polkitd polkitd :1.4 - - -\n';
const answer = (uid: string, may: string, names: string, end = 'plasmatop:end\n'): string =>
  `motd\n1\nplasmatop:uid\n${uid}\nplasmatop:polkit\n${may}plasmatop:bus\n${names}${end}`;

describe('the check of an account’s rights', () => {
  it('recognises root by its user id, whatever polkit says', () => {
    expect(parseAccount(answer('0', '', BUS))).toBe('root');
    expect(parseAccount(answer('1000', '', BUS))).toBe('none');
  });

  it('takes a yes of polkit as a right for all units, and anything else as uncertain', () => {
    expect(parseAccount(answer('1000', 'plasmatop:may\n', BUS + POLKIT))).toBe('polkit');
    expect(parseAccount(answer('1000', '', BUS + POLKIT))).toBe('untold');
  });

  it('finds no rights on a bus without polkit, and returns nothing without a complete answer', () => {
    expect(parseAccount(answer('1000', '', BUS))).toBe('none');
    expect(parseAccount(answer('1000', '', BUS.replace('DBus', 'PolicyKit12')))).toBe('none');
    expect(parseAccount(answer('1000', '', '', ''))).toBeUndefined();
    expect(parseAccount(answer('id: not found', '', BUS))).toBeUndefined();
    expect(parseAccount('plasmatop:uid\n1000\n')).toBeUndefined();
    expect(parseAccount('')).toBeUndefined();
  });

  it('asks once, and returns nothing if the answer was cut', async () => {
    const lines: string[] = [];
    const linkThat = (result: RunResult): SshConnection =>
      ({
        runLine: async (line: string) => {
          lines.push(line);
          return result;
        },
      }) as unknown as SshConnection;
    const ran = { exitCode: 0, stderr: '', truncated: false, durationMs: 1 };
    const root = linkThat({ ok: true, ...ran, stdout: answer('0', '', BUS) });
    expect(await collectorOn(rightsCollector, root)()).toMatchObject({ by: 'account', privilege: 'root' });
    expect(lines).toEqual([ACCOUNT_LINE]);
    const cut = linkThat({ ok: true, ...ran, truncated: true, stdout: answer('0', '', BUS) });
    expect(await collectorOn(rightsCollector, cut)()).toMatchObject({ by: 'unknown' });
  });

  it('works on the nodes of the demo', () => {
    const world = worldOf('no-sudo');
    const standing = (node: string, user: string) => parseAccount(run(world, node, ACCOUNT_LINE, user).out);
    expect(['node01', 'node02', 'node03'].map((node) => standing(node, 'ops'))).toEqual([
      'polkit',
      'none',
      'untold',
    ]);
    expect(standing('node02', 'root')).toBe('root');
  });
});
