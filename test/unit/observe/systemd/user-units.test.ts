import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { unitNotes } from '../../../../src/model/load-faults.ts';
import { unitSet } from '../../../../src/model/topology/service-units.ts';
import { parseJournalLine, unitOfRawLine } from '../../../../src/observe/journal/journal-line.ts';
import { parseUserUnits } from '../../../../src/observe/systemd/user-units.ts';

const said = readFileSync(
  new URL('../../../fixtures/systemd/show-notify-running.out', import.meta.url),
  'utf8',
);
const answer = (...lines: readonly string[]): string => `${[...lines, 'plasmatop:end'].join('\n')}\n`;

describe('the units of the account that logs in', () => {
  const units = ['user/sync.service', 'user/cast.service'];

  it('are each asked for by themselves, so that one that cannot be shown hides no other', () => {
    const lines = ['plasmatop:lingers', 'plasmatop:unit', 'plasmatop:unit', said.trimEnd()];
    expect(parseUserUnits(answer(...lines), units)).toMatchObject([
      { unit: 'user/sync.service', load: 'unreadable' },
      { unit: 'user/cast.service', load: 'loaded', active: 'active', account: { lingers: true } },
    ]);
  });

  it('say that nothing is known of them where a forced command refuses the question', () => {
    const [sync] = parseUserUnits('', units);
    expect(sync && unitNotes(sync)[0]?.advice).toMatch(/^systemctl --user gives no answer/u);
  });

  it('are known to end with the last login, unless the account lingers', () => {
    const [, cast] = parseUserUnits(answer('plasmatop:unit', 'plasmatop:unit', said.trimEnd()), units);
    expect(cast && unitNotes(cast)).toMatchObject([{ how: 'until-logout' }]);
  });

  it('cannot run where systemd does not run for the account', () => {
    const lines = ['plasmatop:runtime /run/user/1000', 'plasmatop:none', 'plasmatop:unit', 'plasmatop:unit'];
    expect(parseUserUnits(answer(...lines), units)).toMatchObject([
      { load: 'no-manager', account: { lingers: false, runtimeDir: '/run/user/1000' } },
      { load: 'no-manager' },
    ]);
  });

  it('take no directory from a node that could be more than one word of a command', () => {
    const [sync] = parseUserUnits(answer('plasmatop:runtime /run/user/1 x', 'plasmatop:none'), units);
    expect(sync?.account).toEqual({ lingers: false });
  });
});

describe('the log of a unit of the account', () => {
  const watched = unitSet(['user/sync.service', 'db.service']);
  const line = (fields: Readonly<Record<string, string>>): string =>
    JSON.stringify({ MESSAGE: 'hello', __REALTIME_TIMESTAMP: '1798108753171661', _UID: '1000', ...fields });
  const inside = { _SYSTEMD_UNIT: 'user@1000.service' };

  it.each([
    ['its own processes', { ...inside, _SYSTEMD_USER_UNIT: 'sync.service' }, 'unit'],
    [
      'systemd about it',
      { ...inside, _SYSTEMD_USER_UNIT: 'init.scope', USER_UNIT: 'sync.service' },
      'systemd',
    ],
  ])('has the lines of %s', (_, fields, from) => {
    const text = line(fields);
    expect(unitOfRawLine(text, watched)).toBe('user/sync.service');
    expect(parseJournalLine(text, watched)?.line).toMatchObject({ unit: 'user/sync.service', from });
  });

  it.each([
    { ...inside, _SYSTEMD_USER_UNIT: 'db.service' },
    { ...inside, _SYSTEMD_USER_UNIT: 'other.service', USER_UNIT: 'sync.service' },
    { _SYSTEMD_UNIT: 'sync.service' },
  ])('has no line of another one: %j', (fields) => {
    expect(parseJournalLine(line(fields), watched)).toBeUndefined();
  });
});
