/** Tests how the state and the log of systemd user units are read. Their names have the prefix `user/`. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { unitNotes } from '../../../../src/model/load-faults.ts';
import { unitSet } from '../../../../src/model/topology/service-units.ts';
import { parseJournalLine, unitOfRawLine } from '../../../../src/observe/journal/journal-line.ts';
import { parseUserUnits } from '../../../../src/observe/systemd/user-units.ts';

const runningUnitOutput = readFileSync(
  new URL('../../../fixtures/systemd/show-notify-running.out', import.meta.url),
  'utf8',
);
const commandOutput = (...lines: readonly string[]): string => `${[...lines, 'plasmatop:end'].join('\n')}\n`;

describe('the user units of the ssh account', () => {
  const units = ['user/sync.service', 'user/cast.service'];

  it('an unreadable user unit does not prevent the next user unit from being parsed', () => {
    const lines = ['plasmatop:lingers', 'plasmatop:unit', 'plasmatop:unit', runningUnitOutput.trimEnd()];
    expect(parseUserUnits(commandOutput(...lines), units)).toMatchObject([
      { unit: 'user/sync.service', load: 'unreadable' },
      { unit: 'user/cast.service', load: 'loaded', active: 'active', account: { lingers: true } },
    ]);
  });

  it('user units get a note if systemctl --user prints nothing, as under a forced ssh command', () => {
    const [sync] = parseUserUnits('', units);
    expect(sync && unitNotes(sync)[0]?.advice).toMatch(/^systemctl --user gives no answer/u);
  });

  it('when the account does not linger, a running user unit gets a note about stopping at logout', () => {
    const [, cast] = parseUserUnits(
      commandOutput('plasmatop:unit', 'plasmatop:unit', runningUnitOutput.trimEnd()),
      units,
    );
    expect(cast && unitNotes(cast)).toMatchObject([{ how: 'until-logout' }]);
  });

  it('user units are marked "no-manager" if the account has no systemd user instance', () => {
    const lines = ['plasmatop:runtime /run/user/1000', 'plasmatop:none', 'plasmatop:unit', 'plasmatop:unit'];
    expect(parseUserUnits(commandOutput(...lines), units)).toMatchObject([
      { load: 'no-manager', account: { lingers: false, runtimeDir: '/run/user/1000' } },
      { load: 'no-manager' },
    ]);
  });

  it('parseUserUnits ignores a reported runtime directory that contains a space', () => {
    const [sync] = parseUserUnits(commandOutput('plasmatop:runtime /run/user/1 x', 'plasmatop:none'), units);
    expect(sync?.account).toEqual({ lingers: false });
  });
});

describe('the log of a user unit', () => {
  const watched = unitSet(['user/sync.service', 'db.service']);
  const line = (fields: Readonly<Record<string, string>>): string =>
    JSON.stringify({ MESSAGE: 'hello', __REALTIME_TIMESTAMP: '1798108753171661', _UID: '1000', ...fields });
  const userManagerFields = { _SYSTEMD_UNIT: 'user@1000.service' };

  it.each([
    ['its own processes', { ...userManagerFields, _SYSTEMD_USER_UNIT: 'sync.service' }, 'unit'],
    [
      'the user manager about the unit',
      { ...userManagerFields, _SYSTEMD_USER_UNIT: 'init.scope', USER_UNIT: 'sync.service' },
      'systemd',
    ],
  ])(
    'the log of a user unit includes lines from both the unit and systemd: lines logged by %s',
    (_, fields, from) => {
      const text = line(fields);
      expect(unitOfRawLine(text, watched)).toBe('user/sync.service');
      expect(parseJournalLine(text, watched)?.line).toMatchObject({ unit: 'user/sync.service', from });
    },
  );

  it.each([
    { ...userManagerFields, _SYSTEMD_USER_UNIT: 'db.service' },
    { ...userManagerFields, _SYSTEMD_USER_UNIT: 'other.service', USER_UNIT: 'sync.service' },
    { _SYSTEMD_UNIT: 'sync.service' },
  ])('the log of a user unit excludes lines of other units: %j', (fields) => {
    expect(parseJournalLine(line(fields), watched)).toBeUndefined();
  });
});
