/** Tests the formatting of ages, elapsed times, latencies, clock times, plurals and lists. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  formatAge,
  formatClock,
  formatDate,
  formatDateTime,
  formatElapsed,
  formatLatency,
  formatProgress,
} from '../../../../src/model/text/durations.ts';
import { plural, sentenceList } from '../../../../src/model/text/phrases.ts';

describe('formatting', () => {
  it.each([
    [0, '0 s'],
    [42_999, '42 s'],
    [60_000, '1 min'],
    [3_599_999, '59 min'],
    [3 * 3_600_000, '3 h'],
    [47 * 3_600_000, '47 h'],
    [12 * 86_400_000, '12 d'],
    [-5, '0 s'],
  ])('formatAge rounds an age down to a whole unit: %d ms is %s', (ms, text) =>
    expect(formatAge(ms)).toBe(text),
  );

  it.each([
    [7_000, '0:07'],
    [750_000, '12:30'],
    [3_723_000, '1:02:03'],
    [-1, '0:00'],
  ])('formatElapsed shows a duration in stopwatch format: %d ms is %s', (ms, text) =>
    expect(formatElapsed(ms)).toBe(text),
  );

  it.each([
    [7000, undefined, '0:07'],
    [7000, 30_000, '0:07 of about 0:30'],
    [30_999, 30_000, '0:30 of about 0:30'],
    [60_000, 30_000, '1:00 (expected 0:30)'],
  ])(
    'formatProgress shows the elapsed time with any expected duration: %d ms of %s is %s',
    (ms, expectedMs, text) => expect(formatProgress(ms, expectedMs)).toBe(text),
  );

  it.each([
    [0.2, '<1 ms'],
    [4.4, '4 ms'],
    [812, '812 ms'],
    [999.7, '1.0 s'],
    [1_430, '1.4 s'],
  ])('formatLatency shows a latency in milliseconds or seconds: %d ms is %s', (ms, text) =>
    expect(formatLatency(ms)).toBe(text),
  );

  it('formatClock shows the time of day in the time zone of the operator', () => {
    const noon = Date.UTC(2026, 10, 23, 12, 0, 5);
    expect(formatClock(noon, 0)).toBe('12:00:05');
    expect(formatClock(noon, 540)).toBe('21:00:05');
    expect(formatClock(noon, -750)).toBe('23:30:05');
  });

  it('timestamps outside the range of Date are formatted without throwing', () => {
    for (const atMs of [9e15, -9e15, Number.MAX_VALUE]) {
      for (const format of [formatClock, formatDateTime]) expect(format(atMs, 60)).toMatch(/:/u);
      expect(formatDate(atMs)).toMatch(/^[+-]\d/u);
    }
  });

  it('plural inflects a noun by its count, and sentenceList joins items with commas and "and"', () => {
    expect(plural(1, 'node')).toBe('1 node');
    expect(plural(3, 'node')).toBe('3 nodes');
    expect(plural(2, 'proxy', 'proxies')).toBe('2 proxies');
    expect(sentenceList([])).toBe('');
    expect(sentenceList(['a'])).toBe('a');
    expect(sentenceList(['a', 'b', 'c'])).toBe('a, b and c');
  });

  it('formatAge gives every age within a century a unit and at most 8 characters', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 100 * 365 * 86_400_000 }), (ms) => {
        expect(formatAge(ms)).toMatch(/^\d+ [smhd]$/);
        expect(formatAge(ms).length).toBeLessThanOrEqual(8);
      }),
    );
  });
});
