/** Tests that clock times follow the end of summer time, also in a recording that began before it. */
import { expect, it } from 'vitest';
import { beginFile } from '../../../../src/history/recording/encode.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { decodeTimeZone } from '../../../../src/history/recording/zone.ts';
import { lastTimeOfDay } from '../../../../src/model/text/clock-time.ts';
import { formatClock } from '../../../../src/model/text/durations.ts';
import { initialState } from '../../../../src/state/store.ts';
import { worldOf } from '../../diagnose/world.ts';
import { linesOf } from './replayed.ts';

const CHANGE_MS = Date.parse('2026-10-25T01:00Z');
const HOUR_MS = 3_600_000;

it('shows each time with the offset that it had', () => {
  const mode = { readOnly: false, source: 'live' } as const;
  const state = initialState({
    ...worldOf(),
    mode,
    nowMs: CHANGE_MS - 30_000,
    timeZone: 'Europe/Berlin',
  });
  const { lines, encoder } = beginFile(state);
  const [moment] = momentsOf(linesOf(lines + encoder.moment([], state, { ...state, nowMs: CHANGE_MS })));
  const clocks = [CHANGE_MS - 1000, CHANGE_MS].map((atMs) => formatClock(atMs, moment?.timeZone ?? 0));
  expect(clocks).toEqual(['02:59:59', '02:00:00']);
  expect(formatClock(CHANGE_MS, 'America/St_Johns')).toBe('22:30:00');
});

it('takes the recorded offset for a zone that this host does not know', () => {
  expect(decodeTimeZone(JSON.parse('{"utcOffsetMinutes":120,"timeZone":"Mars/Olympus"}'))).toBe(120);
});

it('finds a time of day before the change, and the later of two', () => {
  const span = { fromMs: CHANGE_MS - 5 * HOUR_MS, toMs: CHANGE_MS + 5 * HOUR_MS };
  const hoursTo = (hours: number) =>
    ((lastTimeOfDay(hours * HOUR_MS, span, 'Europe/Berlin') ?? Number.NaN) - CHANGE_MS) / HOUR_MS;
  expect([23, 1, 2.5, 4].map(hoursTo)).toEqual([-4, -2, 0.5, 2]);
});
