/** Tests the parsing of a typed time of day, and its resolution to a moment within a time span. */
import { describe, expect, test } from 'vitest';
import { lastTimeOfDay, parseClock } from '../../../../src/model/text/clock-time.ts';

const HOUR = 3_600_000;

describe('a time of day', () => {
  test.each([
    ['03:10', 3 * HOUR + 600_000],
    ['3:10', 3 * HOUR + 600_000],
    ['23:59:59', 24 * HOUR - 1000],
    ['24:00', undefined],
    ['12:60', undefined],
    ['12', undefined],
    ['', undefined],
  ])(
    'a valid time of day is parsed into milliseconds since midnight, and an invalid time is rejected: "%s"',
    (text, ms) => expect(parseClock(text)).toBe(ms),
  );

  test('a time of day resolves to its last occurrence within a time span, in the given time zone', () => {
    const span = { fromMs: Date.parse('2026-12-23T20:00Z'), toMs: Date.parse('2026-12-24T07:00Z') };
    const resolveHour = (hours: number, utcOffsetMinutes = 0): string | undefined => {
      const atMs = lastTimeOfDay(hours * HOUR, span, utcOffsetMinutes);
      return atMs === undefined ? undefined : new Date(atMs).toISOString().slice(0, 16);
    };
    expect(resolveHour(3)).toBe('2026-12-24T03:00');
    expect(resolveHour(22)).toBe('2026-12-23T22:00');
    expect(resolveHour(12)).toBeUndefined();
    expect(resolveHour(3, 60)).toBe('2026-12-24T02:00');
    expect(resolveHour(22, -480)).toBe('2026-12-24T06:00');
  });
});
