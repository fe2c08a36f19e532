/** Tests that clock times follow the end of summer time, also in a recording that began before it. */
import { expect, it } from 'vitest';
import { beginFile } from '../../../../src/history/recording/encode.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { decodeTimeZone } from '../../../../src/history/recording/zone.ts';
import { lastTimeOfDay } from '../../../../src/model/text/clock-time.ts';
import { formatClock } from '../../../../src/model/text/durations.ts';
import { initialState } from '../../../../src/state/store.ts';
import { worldWithNodes } from '../../diagnose/world.ts';
import { linesOf } from './record-batches.ts';

const DST_END_MS = Date.parse('2026-10-25T01:00Z');
const HOUR_MS = 3_600_000;

it('formats each time with the UTC offset that applied at that moment', () => {
  const mode = { readOnly: false, source: 'live' } as const;
  const state = initialState({
    ...worldWithNodes(),
    mode,
    nowMs: DST_END_MS - 30_000,
    timeZone: 'Europe/Berlin',
  });
  const { lines, encoder } = beginFile(state);
  const [moment] = momentsOf(linesOf(lines + encoder.moment([], state, { ...state, nowMs: DST_END_MS })));
  const clocks = [DST_END_MS - 1000, DST_END_MS].map((atMs) => formatClock(atMs, moment?.timeZone ?? 0));
  expect(clocks).toEqual(['02:59:59', '02:00:00']);
  expect(formatClock(DST_END_MS, 'America/St_Johns')).toBe('22:30:00');
});

it('falls back to the recorded UTC offset for an unknown time zone', () => {
  expect(decodeTimeZone(JSON.parse('{"utcOffsetMinutes":120,"timeZone":"Mars/Olympus"}'))).toBe(120);
});

it('resolves a time of day around the end of summer time, and picks the later one if it occurs twice', () => {
  const span = { fromMs: DST_END_MS - 5 * HOUR_MS, toMs: DST_END_MS + 5 * HOUR_MS };
  const hoursFromDstEnd = (hours: number) =>
    ((lastTimeOfDay(hours * HOUR_MS, span, 'Europe/Berlin') ?? Number.NaN) - DST_END_MS) / HOUR_MS;
  expect([23, 1, 2.5, 4].map(hoursFromDstEnd)).toEqual([-4, -2, 0.5, 2]);
});
