/** Tests how the period of a systemd timer is derived from `systemctl show`. */
import { expect, it } from 'vitest';
import { parseTriggers } from '../../../../src/observe/systemd/triggers.ts';

const HOUR_MS = 3_600_000;

/** The output of systemd 257 for a timer with these settings, while its service runs. */
const timerOutput = (...settings: readonly string[]): string =>
  [
    ...settings,
    'NextElapseUSecRealtime=',
    'NextElapseUSecMonotonic=infinity',
    'LastTriggerUSecMonotonic=8h 10min 43.448611s',
    'Id=backup.timer',
    'ActiveState=active',
    '',
  ].join('\n');

const calendar = (spec: string): string =>
  `TimersCalendar={ OnCalendar=${spec} ; next_elapse=Thu 2026-12-24 14:41:55 UTC }`;

it.each([
  ['each night', [calendar('*-*-* 02:00:00')], 24 * HOUR_MS],
  ['on working days', [calendar('Mon..Fri *-*-* 02:00:00 Europe/Berlin')], 168 * HOUR_MS],
  ['each quarter of an hour', [calendar('*-*-* *:00/15:00')], HOUR_MS],
  ['every few seconds', [calendar('*-*-* *:*:00/5')], 60_000],
  ['on two schedules', [calendar('*-*-* 02:00:00'), calendar('*-*-* *:30:00')], HOUR_MS],
  [
    'some time after its last start',
    [
      'TimersMonotonic={ OnUnitActiveUSec=1h 30min ; next_elapse=0 }',
      'TimersMonotonic={ OnActiveUSec=1s ; next_elapse=8h 10min 40.068669s }',
    ],
    1.5 * HOUR_MS,
  ],
  ['each month', [calendar('*-*-01 02:00:00')], undefined],
  ['only after the boot', ['TimersMonotonic={ OnBootUSec=15min ; next_elapse=15min }'], undefined],
])(
  'derives the longest time between runs, where one exists, for a timer that fires %s',
  (_, settings, everyMs) => {
    expect(parseTriggers(timerOutput(...settings))[0]?.everyMs).toBe(everyMs);
  },
);

it.each([
  ['2020..2024-*-* 02:00:00', true],
  ['2024-01,07-01 02:00:00', true],
  ['2024-06-01 02:00:00', false],
])('detects whether OnCalendar=%s is recurring: %s', (spec, repeats) => {
  expect(parseTriggers(timerOutput(calendar(spec)))[0]?.repeatingSub !== undefined).toBe(repeats);
});
