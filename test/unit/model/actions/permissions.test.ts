/**
 * Tests how the sudo and polkit rights of the ssh account decide which systemctl actions are refused, and that the
 * shipped sudoers rules match the supported verbs.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { shippedSoftware } from '../../../../src/config/topology/known-software.ts';
import {
  ANY_UNIT,
  hasNoRights,
  PRECHECKED_VERBS,
  polkitWarning,
  resettableUnitGroups,
  rightsCommand,
  rightsKey,
  rightsRefusals,
  rightsText,
  sudoPermittedUnits,
  verbDenialReason,
} from '../../../../src/model/actions/permissions.ts';
import { VERBS, type Verb } from '../../../../src/model/actions/verbs.ts';
import type { NodeRights, Privilege } from '../../../../src/model/observation.ts';

const UNITS = ['chainfire.service', 'iam.service'];

/** The sudo rights of a node, as `allows` decides for each verb and unit. */
const rightsAllowing = (allows: (verb: Verb, unit: string) => boolean): NodeRights => ({
  by: 'sudo',
  atMs: 0,
  may: new Map(
    [ANY_UNIT, ...UNITS].flatMap((unit) =>
      PRECHECKED_VERBS.map((verb) => [rightsKey(rightsCommand(verb, unit)), allows(verb, unit)] as const),
    ),
  ),
});

const sudo = (...args: string[]): readonly string[] => ['sudo', '-n', 'systemctl', ...args];

/** The sudoers rule for a verb, with `*` in place of the unit or job id. */
const ruleOf = (verb: Verb): string => rightsKey(rightsCommand(verb, '*')).replace(/ \d+$/u, ' *');

/** `thaw` has a second command, for a suspended process. `enable` accepts any file, so no rule for all units has it. */
const RULES = [...VERBS.filter((verb) => verb !== 'enable').map(ruleOf), 'systemctl kill -s CONT -- *'];

const readShared = (name: string): string =>
  readFileSync(new URL(`../../../../share/${name}`, import.meta.url), 'utf8');

describe('sudo rights', () => {
  it('share/sudoers.all-units has exactly one rule for each systemctl command and each configuration test that plasmatop uses', () => {
    const lines = readShared('sudoers.all-units').match(/^[^#\n].*$/gmu);
    const tests = shippedSoftware().flatMap(({ configTest }) =>
      configTest ? Object.values(configTest.packaged ?? {}) : [],
    );
    const commands = [...RULES.map((rule) => `/usr/bin/${rule}`), ...tests];
    const expected = commands.map((command) => `%plasmatop ALL=(root) NOPASSWD: ${command}`);
    expect(lines?.toSorted()).toEqual(expected.toSorted());
  });

  it('share/systemctl-verbs.json, which NixOS reads, lists exactly the verbs that plasmatop uses', () => {
    const listed: string[] = JSON.parse(readShared('systemctl-verbs.json'));
    const rules = [...listed.map((verb) => `systemctl ${verb} -- *`), 'systemctl daemon-reload'];
    expect(rules.toSorted()).toEqual(RULES.toSorted());
  });

  it('on NixOS, a refusal for missing sudo rights points to security.sudo.extraRules', () => {
    const rights = { ...rightsAllowing(() => false), systemctl: '/run/current-system/sw/bin/systemctl' };
    const [refusal] = rightsRefusals('node02', rights, [sudo('restart', '--', 'iam.service')]);
    expect(refusal).toContain(
      'allow it in security.sudo.extraRules of node02, or set ssh.sudoNeedsPassword: true if sudo asks for your password',
    );
  });

  it('sudo rights for one verb on one unit do not permit another verb or another unit', () => {
    const rights = rightsAllowing((verb, unit) => verb === 'restart' && unit === 'iam.service');
    const refusals = (...args: string[]) => rightsRefusals('node02', rights, [sudo(...args)]);
    expect(refusals('restart', '--', 'iam.service')).toEqual([]);
    expect(refusals('restart', '--', 'chainfire.service')).toEqual([
      'no permission for `sudo -n systemctl restart -- chainfire.service` on node02: allow it in /etc/sudoers.d on node02, see docs/rights.md',
    ]);
    expect(refusals('stop', '--', 'iam.service')).toHaveLength(1);
    // Rights for several units at once are not queried: the sudoers may allow exactly this command.
    expect(refusals('restart', '--', 'iam.service', 'chainfire.service')).toEqual([]);
  });

  it('a sequence of sudo commands is refused if one command is not permitted, while commands without sudo are unaffected', () => {
    const rights = rightsAllowing((verb) => verb === 'reset-failed');
    const rerun = [
      sudo('reset-failed', '--', 'iam.service'),
      sudo('restart', '--no-block', '--', 'iam.service'),
    ];
    expect(rightsRefusals('node02', rights, rerun)[0]).toContain('restart --no-block -- iam.service');
    expect(rightsRefusals('node02', rights, [['systemctl', 'restart', '--', 'iam.service']])).toEqual([]);
    expect(rightsRefusals('node02', undefined, rerun)).toEqual([]);
  });

  it('a command on several units is accepted when sudo permits every unit, and refused when sudo permits no unit', () => {
    const multiUnitCommands = [sudo('restart', '--', ...UNITS)];
    expect(
      rightsRefusals(
        'n',
        rightsAllowing(() => true),
        multiUnitCommands,
      ),
    ).toEqual([]);
    expect(
      rightsRefusals(
        'n',
        rightsAllowing(() => false),
        multiUnitCommands,
      ),
    ).toHaveLength(1);
  });

  it('sudo rights limit which units get a reset-failed before a start, without blocking the start', () => {
    expect(resettableUnitGroups(undefined, UNITS)).toEqual([UNITS]);
    expect(
      resettableUnitGroups(
        rightsAllowing(() => true),
        UNITS,
      ),
    ).toEqual([UNITS]);
    // sudo compares whole command lines, so a rule for one unit needs a command of its own.
    const perUnitRights = rightsAllowing((_, unit) => unit !== ANY_UNIT);
    expect(resettableUnitGroups(perUnitRights, UNITS)).toEqual(UNITS.map((unit) => [unit]));
    const onlyRestart = rightsAllowing((verb) => verb === 'restart');
    expect(resettableUnitGroups(onlyRestart, UNITS)).toEqual([]);
    expect(rightsRefusals('n', onlyRestart, [sudo('restart', '--', 'iam.service')])).toEqual([]);
  });

  it('a sudo rule for restarting iam enables restart for iam and its node, but enables neither a chainfire restart nor a stop', () => {
    const rights = rightsAllowing((verb, unit) => verb === 'restart' && unit === 'iam.service');
    expect(verbDenialReason('n', rights, 'restart', 'iam.service')).toBeUndefined();
    expect(verbDenialReason('n', rights, 'restart', 'chainfire.service')).toMatch(
      /sudo systemctl restart on n/,
    );
    expect(verbDenialReason('n', rights, 'restart')).toBeUndefined();
    expect(verbDenialReason('n', rights, 'stop')).toMatch(/sudo systemctl stop on n/);
    expect(verbDenialReason('n', undefined, 'stop')).toBeUndefined();
    expect(
      verbDenialReason(
        'n',
        rightsAllowing(() => false),
        'stop',
      ),
    ).toMatch(/anything with sudo on n/);
  });

  it('the summary of sudo rights names the denied actions, and is empty when all actions are allowed', () => {
    expect(rightsText(rightsAllowing(() => true))).toBe('');
    expect(rightsText(rightsAllowing(() => false))).toMatch(/allows no action/);
    expect(rightsText(rightsAllowing((verb) => verb === 'restart' || verb === 'start'))).toBe(
      'sudo: restart and start allowed; stop, reset-failed, rerun and bring-up denied',
    );
    expect(rightsText(rightsAllowing((verb, unit) => verb !== 'stop' && unit !== 'iam.service'))).toMatch(
      /stop denied/,
    );
  });

  it('sudoPermittedUnits lists the units on which every verb is allowed, and returns an empty list if sudo is unrestricted', () => {
    expect(sudoPermittedUnits(rightsAllowing((_, unit) => unit === 'iam.service'))).toEqual(['iam.service']);
    expect(
      sudoPermittedUnits(rightsAllowing((verb, unit) => verb !== 'stop' && unit === 'iam.service')),
    ).toEqual([]);
    expect(sudoPermittedUnits(rightsAllowing(() => true))).toEqual([]);
  });
});

describe('an account without sudo', () => {
  const accountRights = (privilege: Privilege): NodeRights => ({ by: 'account', atMs: 0, privilege });
  const restart = ['systemctl', 'restart', '--', 'iam.service'];

  it('an action without sudo is refused if the account is not root and the node has no polkit', () => {
    expect(rightsRefusals('node02', accountRights('none'), [restart])).toEqual([
      'no permission for `systemctl restart -- iam.service` on node02: without polkit only root can do it: set ssh.sudo: true, or let ssh log in as root, see docs/rights.md',
    ]);
    expect(verbDenialReason('node02', accountRights('none'), 'restart', 'iam.service')).toBe(
      'only root may run systemctl restart on node02, there is no polkit: see docs/rights.md',
    );
    for (const privilege of ['root', 'polkit', 'untold'] as const) {
      expect(rightsRefusals('node02', accountRights(privilege), [restart])).toEqual([]);
      expect(verbDenialReason('node02', accountRights(privilege), 'restart', 'iam.service')).toBeUndefined();
      expect(hasNoRights(accountRights(privilege))).toBe(false);
    }
    // Polkit does not decide about commands that run with sudo.
    expect(rightsRefusals('node02', accountRights('none'), [['sudo', '-n', ...restart]])).toEqual([]);
  });

  it('an account without sudo gets a warning if its rights are missing or cannot be determined in advance', () => {
    expect(rightsText(accountRights('root'))).toBe('');
    expect(rightsText(accountRights('polkit'))).toBe('');
    expect(rightsText(accountRights('untold'))).toMatch(/it may allow some$/);
    expect(rightsText(accountRights('none'))).toMatch(/^no polkit:/);
    expect(polkitWarning('node02', accountRights('untold'))).toMatch(/^polkit on node02 may refuse it/);
    expect(polkitWarning('node02', accountRights('polkit'))).toBeUndefined();
    expect(polkitWarning('node02', undefined)).toBeUndefined();
  });

  it("no action is refused for lack of permission while the account's rights are unknown", () => {
    const unknown: NodeRights = { by: 'unknown', atMs: 0 };
    expect(rightsRefusals('node02', unknown, [restart, ['sudo', '-n', ...restart]])).toEqual([]);
    expect(verbDenialReason('node02', unknown, 'stop')).toBeUndefined();
    expect(rightsText(unknown)).toBe('');
    expect(hasNoRights(unknown)).toBe(false);
  });
});
