import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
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
const rightsThat = (allows: (verb: Verb, unit: string) => boolean): NodeRights => ({
  by: 'sudo',
  atMs: 0,
  may: new Map(
    [ANY_UNIT, ...UNITS].flatMap((unit) =>
      PRECHECKED_VERBS.map((verb) => [rightsKey(rightsCommand(verb, unit)), allows(verb, unit)] as const),
    ),
  ),
});

const sudo = (...words: string[]): readonly string[] => ['sudo', '-n', 'systemctl', ...words];

/** The question about a job names its id, for which a rule has a pattern. */
const ruleOf = (verb: Verb): string => rightsKey(rightsCommand(verb, '*')).replace(/ \d+$/u, ' *');

/** `thaw` has a second command, for a suspended process. */
const RULES = [...VERBS.map(ruleOf), 'systemctl kill -s CONT -- *'];

const readShared = (name: string): string =>
  readFileSync(new URL(`../../../../share/${name}`, import.meta.url), 'utf8');

describe('sudo rights', () => {
  it('have one line in share/sudoers.all-units for each verb, and no other', () => {
    const lines = readShared('sudoers.all-units').match(/^[^#\n].*$/gmu);
    const expected = RULES.map((rule) => `%plasmatop ALL=(root) NOPASSWD: /usr/bin/${rule}`);
    expect(lines?.toSorted()).toEqual(expected.toSorted());
  });

  it('have the same commands in the list of verbs for NixOS', () => {
    const listed: string[] = JSON.parse(readShared('systemctl-verbs.json'));
    const rules = [...listed.map((verb) => `systemctl ${verb} -- *`), 'systemctl daemon-reload'];
    expect(rules.toSorted()).toEqual(RULES.toSorted());
  });

  it('name the place of the rules on the node', () => {
    const rights = { ...rightsThat(() => false), systemctl: '/run/current-system/sw/bin/systemctl' };
    const [refusal] = rightsRefusals('node02', rights, [sudo('restart', '--', 'iam.service')]);
    expect(refusal).toContain(
      'allow it in security.sudo.extraRules of node02, or set ssh.sudoNeedsPassword: true if sudo asks for your password',
    );
  });

  it('refuse exactly the command that sudo refuses', () => {
    const rights = rightsThat((verb, unit) => verb === 'restart' && unit === 'iam.service');
    const refusals = (...words: string[]) => rightsRefusals('node02', rights, [sudo(...words)]);
    expect(refusals('restart', '--', 'iam.service')).toEqual([]);
    expect(refusals('restart', '--', 'chainfire.service')).toEqual([
      'no permission for `sudo -n systemctl restart -- chainfire.service` on node02: allow it in /etc/sudoers.d on node02, see docs/rights.md',
    ]);
    expect(refusals('stop', '--', 'iam.service')).toHaveLength(1);
    // Rights for several units at once are not queried: the sudoers may allow exactly this command.
    expect(refusals('restart', '--', 'iam.service', 'chainfire.service')).toEqual([]);
  });

  it('refuse one command of several, but none that runs without sudo or when the rights are unknown', () => {
    const rights = rightsThat((verb) => verb === 'reset-failed');
    const rerun = [
      sudo('reset-failed', '--', 'iam.service'),
      sudo('restart', '--no-block', '--', 'iam.service'),
    ];
    expect(rightsRefusals('node02', rights, rerun)[0]).toContain('restart --no-block -- iam.service');
    expect(rightsRefusals('node02', rights, [['systemctl', 'restart', '--', 'iam.service']])).toEqual([]);
    expect(rightsRefusals('node02', undefined, rerun)).toEqual([]);
  });

  it('allow a command on several units when any unit is allowed, and refuse it when none is', () => {
    const several = [sudo('restart', '--', ...UNITS)];
    expect(
      rightsRefusals(
        'n',
        rightsThat(() => true),
        several,
      ),
    ).toEqual([]);
    expect(
      rightsRefusals(
        'n',
        rightsThat(() => false),
        several,
      ),
    ).toHaveLength(1);
  });

  it('decide which start limits are cleared before a start, and do not forbid the start', () => {
    expect(resettableUnitGroups(undefined, UNITS)).toEqual([UNITS]);
    expect(
      resettableUnitGroups(
        rightsThat(() => true),
        UNITS,
      ),
    ).toEqual([UNITS]);
    // sudo compares whole command lines, so a rule for one unit needs a command of its own.
    const each = rightsThat((_, unit) => unit !== ANY_UNIT);
    expect(resettableUnitGroups(each, UNITS)).toEqual(UNITS.map((unit) => [unit]));
    const onlyRestart = rightsThat((verb) => verb === 'restart');
    expect(resettableUnitGroups(onlyRestart, UNITS)).toEqual([]);
    expect(rightsRefusals('n', onlyRestart, [sudo('restart', '--', 'iam.service')])).toEqual([]);
  });

  it('bar a verb on a unit, and on a whole node only when no unit allows it', () => {
    const rights = rightsThat((verb, unit) => verb === 'restart' && unit === 'iam.service');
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
        rightsThat(() => false),
        'stop',
      ),
    ).toMatch(/anything with sudo on n/);
  });

  it('are summarised in a line that names the missing rights, empty when none are missing', () => {
    expect(rightsText(rightsThat(() => true))).toBe('');
    expect(rightsText(rightsThat(() => false))).toMatch(/allows no action/);
    expect(rightsText(rightsThat((verb) => verb === 'restart' || verb === 'start'))).toBe(
      'sudo: restart and start allowed; stop, reset-failed, rerun and bring-up denied',
    );
    expect(rightsText(rightsThat((verb, unit) => verb !== 'stop' && unit !== 'iam.service'))).toMatch(
      /stop denied/,
    );
  });

  it('names the units only of rules that allow the usual verbs on some units', () => {
    expect(sudoPermittedUnits(rightsThat((_, unit) => unit === 'iam.service'))).toEqual(['iam.service']);
    expect(sudoPermittedUnits(rightsThat((verb, unit) => verb !== 'stop' && unit === 'iam.service'))).toEqual(
      [],
    );
    expect(sudoPermittedUnits(rightsThat(() => true))).toEqual([]);
  });
});

describe('an account without sudo', () => {
  const privilege = (of: Privilege): NodeRights => ({ by: 'account', atMs: 0, privilege: of });
  const restart = ['systemctl', 'restart', '--', 'iam.service'];

  it('is refused only when it is not root and the node has no polkit', () => {
    expect(rightsRefusals('node02', privilege('none'), [restart])).toEqual([
      'no permission for `systemctl restart -- iam.service` on node02: without polkit only root can do it: set ssh.sudo: true, or let ssh log in as root, see docs/rights.md',
    ]);
    expect(verbDenialReason('node02', privilege('none'), 'restart', 'iam.service')).toBe(
      'only root may run systemctl restart on node02, there is no polkit: see docs/rights.md',
    );
    for (const of of ['root', 'polkit', 'untold'] as const) {
      expect(rightsRefusals('node02', privilege(of), [restart])).toEqual([]);
      expect(verbDenialReason('node02', privilege(of), 'restart', 'iam.service')).toBeUndefined();
      expect(hasNoRights(privilege(of))).toBe(false);
    }
    // Polkit does not decide about commands that run with sudo.
    expect(rightsRefusals('node02', privilege('none'), [['sudo', '-n', ...restart]])).toEqual([]);
  });

  it('gets a warning when rights are missing or only an attempt can show them', () => {
    expect(rightsText(privilege('root'))).toBe('');
    expect(rightsText(privilege('polkit'))).toBe('');
    expect(rightsText(privilege('untold'))).toMatch(/it may allow some$/);
    expect(rightsText(privilege('none'))).toMatch(/^no polkit:/);
    expect(polkitWarning('node02', privilege('untold'))).toMatch(/^polkit on node02 may refuse it/);
    expect(polkitWarning('node02', privilege('polkit'))).toBeUndefined();
    expect(polkitWarning('node02', undefined)).toBeUndefined();
  });

  it('is neither barred nor refused when its rights are unknown', () => {
    const unknown: NodeRights = { by: 'unknown', atMs: 0 };
    expect(rightsRefusals('node02', unknown, [restart, ['sudo', '-n', ...restart]])).toEqual([]);
    expect(verbDenialReason('node02', unknown, 'stop')).toBeUndefined();
    expect(rightsText(unknown)).toBe('');
    expect(hasNoRights(unknown)).toBe(false);
  });
});
