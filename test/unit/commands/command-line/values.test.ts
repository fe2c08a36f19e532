/** Tests how flag values are parsed (durations, times, numbers and choices), using commands that have such flags. */

import { describe, expect, it } from 'vitest';
import { parseCommandLine } from '../../../../src/commands/command-line/parse.ts';
import { durationSchema } from '../../../../src/config/topology/fields.ts';
import { refusalText } from '../../../helpers/refusal.ts';

const NOW = new Date(2026, 10, 23, 12).getTime();

/** The value of the flag, or the refusal. A time is resolved. */
const parseFlagValue = (command: string, flag: string, input: string): Promise<unknown> =>
  parseCommandLine([
    command,
    ...(input.startsWith('-') ? [`--${flag}=${input}`] : [`--${flag}`, input]),
  ]).then(({ flags }) => {
    const value = flags[flag];
    return typeof value === 'function' ? value(NOW) : value;
  }, refusalText);

describe('a duration', () => {
  it.each([
    ['500ms', 0.5],
    ['90s', 90],
    ['1.5m', 90],
    ['10min', 600],
    ['1h30m', 5400],
    ['1h1m1s', 3661],
    ['1d', 86_400],
  ])(
    'the duration %s is parsed to the same length of time by --timeout, --since and the configuration',
    async (input, seconds) => {
      const ms = seconds * 1000;
      for (const command of ['wait', 'restart'])
        expect(await parseFlagValue(command, 'timeout', input)).toBe(ms);
      for (const command of ['logs', 'audit', 'report'])
        expect(await parseFlagValue(command, 'since', input)).toBe(NOW - ms);
      expect(durationSchema.parse(input)).toBe(ms);
    },
  );

  it('--timeout accepts both 0 and a full week', async () => {
    expect(await parseFlagValue('wait', 'timeout', '0')).toBe(0);
    expect(await parseFlagValue('wait', 'timeout', '168h')).toBe(604_800_000);
  });

  it.each(['', ' ', '45', '-1', 'm', '1h30', '1..5s', '169h', 'never'])(
    '--timeout rejects the invalid duration %j',
    async (input) => {
      expect(await parseFlagValue('wait', 'timeout', input)).toMatch(
        /^--timeout .* is not a duration\. Write it like 90s/u,
      );
    },
  );
});

describe('a time', () => {
  it.each([
    ['7d', NOW - 7 * 86_400_000],
    ['today', new Date(2026, 10, 23).getTime()],
    ['yesterday', new Date(2026, 10, 22).getTime()],
    ['09:41', new Date(2026, 10, 23, 9, 41).getTime()],
    ['23:50', new Date(2026, 10, 22, 23, 50).getTime()],
    ['2026-11-23', new Date(2026, 10, 23).getTime()],
    ['2026-11-23T09:30', new Date(2026, 10, 23, 9, 30).getTime()],
    ['2026-11-23 09:30:05', new Date(2026, 10, 23, 9, 30, 5).getTime()],
    ['2026-11-23T09:30Z', Date.UTC(2026, 10, 23, 9, 30)],
    ['-2h', NOW - 7_200_000],
    ['1 hour ago', NOW - 3_600_000],
    ['2days 30min ago', NOW - 2 * 86_400_000 - 1_800_000],
    ['+5min', NOW + 300_000],
    ['now', NOW],
    ['tomorrow', new Date(2026, 10, 24).getTime()],
    ['yesterday 18:00', new Date(2026, 10, 22, 18).getTime()],
    ['@1795426200', 1_795_426_200_000],
    ['Mon 2026-11-23 09:30:05.25 UTC', Date.UTC(2026, 10, 23, 9, 30, 5, 250)],
    ['26-11-23 09:30', new Date(2026, 10, 23, 9, 30).getTime()],
    ['2026-11-23T09:30:00+01:00', Date.UTC(2026, 10, 23, 8, 30)],
  ])('--since accepts the relative or absolute time %s', async (input, atMs) => {
    expect(await parseFlagValue('logs', 'since', input)).toBe(atMs);
  });

  it.each([
    '2026-02-31',
    '2026-13-01',
    '2026-11-23T09:75',
    '2026-11-23T24:00',
    '2026-11-23T09:30+25:00',
    '',
    '2 fortnights ago',
    '$(reboot)',
    '--file=/etc/shadow',
  ])('--since rejects the invalid time %j', async (input) => {
    expect(await parseFlagValue('logs', 'since', input)).toMatch(
      /^--since .* is not a time\. Write it like 2h/u,
    );
  });
});

it.each([
  ['logs', 'priority', 'err', 3],
  ['logs', 'priority', '4', 4],
  ['logs', 'boot', '-1', -1],
  ['logs', 'lines', '0', 0],
  ['demo', 'speed', '0.5', 0.5],
  ['watch', 'view', 'first-boot', 'first-boot'],
])('parses the valid flag value in "plasmatop %s --%s %s"', async (command, flag, input, value) => {
  expect(await parseFlagValue(command, flag, input)).toBe(value);
});

it.each([
  ['logs', 'lines', 'many', /is not a number from 0 to 100000/u],
  ['logs', 'lines', '1000000', /is not a number/u],
  ['logs', 'priority', 'loud', /is not a level\. Choose one of: emerg/u],
  ['logs', 'boot', '1', /is not a number from -9999 to 0/u],
  ['logs', 'boot', '-1; reboot', /is not a number/u],
  ['audit', 'lines', '0', /is not a number/u],
  ['audit', 'verb', 'restrat', /is not a verb\. did you mean restart\?/u],
  ['audit', 'outcome', 'faild', /is not an outcome\. did you mean failed\?/u],
  ['restart', 'batch', '0', /is not a number/u],
  ['restart', 'batch', '1.5', /is not a number/u],
  ['demo', 'scenario', 'nosuch', /is not a scenario\. use one of steady, first-boot/u],
  ['demo', 'nodes', '201', /is not a number from 1 to 200/u],
  ['demo', 'speed', '0', /is not a speed/u],
  ['watch', 'view', '\u001b[2Jx', /^--view ·x is not a view/u],
])(
  'explains why the flag value in "plasmatop %s --%s %j" is invalid',
  async (command, flag, input, expectedError) => {
    expect(await parseFlagValue(command, flag, input)).toMatch(expectedError);
  },
);
