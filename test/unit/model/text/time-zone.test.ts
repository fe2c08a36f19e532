/** Tests times in the local zone: around daylight saving changes, and for values of TZ that are no zone's name. */
import { afterEach, describe, expect, it } from 'vitest';
import { localZone } from '../../../../src/lib/clock.ts';
import { formatClock } from '../../../../src/model/text/durations.ts';
import { parsePastTime } from '../../../../src/model/text/past-time.ts';

const NOON_MS = Date.parse('2026-07-01T12:00Z');

describe('the variable TZ', () => {
  const { TZ } = process.env;
  afterEach(() => {
    process.env.TZ = TZ;
  });

  it.each([
    ['Europe/Berlin', '14:00:00'],
    ['Asia/Kolkata', '17:30:00'],
    ['EST5', '07:00:00'],
    ['JST-9', '21:00:00'],
    ['GMT+3', '09:00:00'],
    ['', '12:00:00'],
  ])('with TZ=%s, noon in UTC is shown and read as %s', (zone, clock) => {
    process.env.TZ = zone;
    expect(formatClock(NOON_MS, localZone(NOON_MS))).toBe(clock);
    expect(parsePastTime(clock, localZone)?.(NOON_MS)).toBe(NOON_MS);
  });
});

it.each([
  ['a time in winter, during the summer', '2026-01-10 12:00', '2026-07-01T12:00Z', '2026-01-10T11:00Z'],
  ['a time that occurs twice', '2026-10-25 02:30', '2026-11-01T12:00Z', '2026-10-25T00:30Z'],
  ['a time that is skipped', '2026-03-29 02:30', '2026-07-01T12:00Z', '2026-03-29T01:30Z'],
  ['the start of a day of 25 hours', 'yesterday', '2026-10-26T12:00Z', '2026-10-24T22:00Z'],
  ['a day that has not begun in UTC', 'today', '2026-07-01T23:00Z', '2026-07-01T22:00Z'],
  ['a day at another offset', 'today -05', '2026-07-02T03:00Z', '2026-07-01T05:00Z'],
])('a user in Berlin can name %s', (_case, text, now, moment) => {
  expect(parsePastTime(text, () => 'Europe/Berlin')?.(Date.parse(now))).toBe(Date.parse(moment));
});

it.each([
  [NOON_MS + 0.5, '14:00:00'],
  [1e300, expect.any(String)],
  [-1e300, expect.any(String)],
])('the time %d, which is no valid instant, is still displayed', (atMs, clock) => {
  expect(formatClock(atMs, 'Europe/Berlin')).toEqual(clock);
});
