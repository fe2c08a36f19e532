/**
 * Tests how the right to manage units without sudo is detected: as root, through polkit, not at all, or undetermined
 * ('untold').
 */
import { describe, expect, it } from 'vitest';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { ACCOUNT_LINE, parseAccount, rightsCollector } from '../../../../src/observe/sudo/rights.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { runScriptOn } from '../../demo/shells.ts';
import { simulatedWorld } from '../../demo/worlds.ts';

const BUS = 'org.freedesktop.DBus 1 dbus-daemon root :1.0 - - -\n';
const POLKIT = 'org.freedesktop.PolicyKit1 912 polkitd polkitd :1.4 - - -\n';
const commandOutput = (
  uid: string,
  polkitResult: string,
  busNames: string,
  end = 'plasmatop:end\n',
): string =>
  `motd\n1\nplasmatop:uid\n${uid}\nplasmatop:polkit\n${polkitResult}plasmatop:bus\n${busNames}${end}`;

describe('the check of an account’s rights', () => {
  it('an account with user id 0 is recognised as root, even without polkit', () => {
    expect(parseAccount(commandOutput('0', '', BUS))).toBe('root');
    expect(parseAccount(commandOutput('1000', '', BUS))).toBe('none');
  });

  it('an account has rights for all units if pkcheck approves, and undetermined rights if polkit runs but gives no approval', () => {
    expect(parseAccount(commandOutput('1000', 'plasmatop:may\n', BUS + POLKIT))).toBe('polkit');
    expect(parseAccount(commandOutput('1000', '', BUS + POLKIT))).toBe('untold');
  });

  it('a non-root account on a node without polkit has no rights, while incomplete output leaves the rights unknown', () => {
    expect(parseAccount(commandOutput('1000', '', BUS))).toBe('none');
    expect(parseAccount(commandOutput('1000', '', BUS.replace('DBus', 'PolicyKit12')))).toBe('none');
    expect(parseAccount(commandOutput('1000', '', '', ''))).toBeUndefined();
    expect(parseAccount(commandOutput('id: not found', '', BUS))).toBeUndefined();
    expect(parseAccount('plasmatop:uid\n1000\n')).toBeUndefined();
    expect(parseAccount('')).toBeUndefined();
  });

  it('the check of account rights runs one command, and reports unknown rights if the output is truncated', async () => {
    const lines: string[] = [];
    const connectionReturning = (result: RunResult): SshConnection =>
      ({
        runLine: async (line: string) => {
          lines.push(line);
          return result;
        },
      }) as unknown as SshConnection;
    const resultDefaults = { exitCode: 0, stderr: '', truncated: false, durationMs: 1 };
    const rootConnection = connectionReturning({
      ok: true,
      ...resultDefaults,
      stdout: commandOutput('0', '', BUS),
    });
    expect(await collectorOn(rightsCollector, rootConnection)()).toMatchObject({
      by: 'account',
      privilege: 'root',
    });
    expect(lines).toEqual([ACCOUNT_LINE]);
    const truncatedConnection = connectionReturning({
      ok: true,
      ...resultDefaults,
      truncated: true,
      stdout: commandOutput('0', '', BUS),
    });
    expect(await collectorOn(rightsCollector, truncatedConnection)()).toMatchObject({ by: 'unknown' });
  });

  it('the check of account rights detects the privileges on the simulated nodes of the demo', () => {
    const world = simulatedWorld('no-sudo');
    const privilegeOf = (node: string, user: string) =>
      parseAccount(runScriptOn(world, node, ACCOUNT_LINE, user).out);
    expect(['node01', 'node02', 'node03'].map((node) => privilegeOf(node, 'ops'))).toEqual([
      'polkit',
      'none',
      'untold',
    ]);
    expect(privilegeOf('node02', 'root')).toBe('root');
  });
});
