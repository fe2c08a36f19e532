import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  BACKOFF_CAP_MS,
  begin,
  delayAfter,
  FIRST_CONTACT_SPACING_MS,
  finish,
  firstSchedule,
  pollNow,
} from '../../../../src/observe/poll/schedule.ts';

const interval = fc.integer({ min: 100, max: 60_000 });
const unit = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });

describe('delayAfter', () => {
  it('stays within ten percent of the interval while failures are few', () => {
    fc.assert(
      fc.property(interval, fc.integer({ min: 0, max: 2 }), unit, (intervalMs, failures, random) => {
        const delay = delayAfter(intervalMs, failures, random);
        expect(delay).toBeGreaterThanOrEqual(intervalMs * 0.9 - 1e-6);
        expect(delay).toBeLessThanOrEqual(intervalMs * 1.1 + 1e-6);
      }),
    );
  });

  it('never exceeds the cap, unless the interval itself does', () => {
    fc.assert(
      fc.property(interval, fc.nat(10_000), unit, (intervalMs, failures, random) => {
        expect(delayAfter(intervalMs, failures, random)).toBeLessThanOrEqual(
          Math.max(BACKOFF_CAP_MS, intervalMs * 1.1) + 1e-6,
        );
      }),
    );
  });

  it('never shrinks as failures add up', () => {
    fc.assert(
      fc.property(interval, fc.nat(100), unit, (intervalMs, failures, random) => {
        expect(delayAfter(intervalMs, failures + 1, random)).toBeGreaterThanOrEqual(
          delayAfter(intervalMs, failures, random),
        );
      }),
    );
  });

  it('doubles from the third failure on, up to the cap', () => {
    const middle = 0.5;
    expect([0, 1, 2, 3, 4].map((failures) => delayAfter(2000, failures, middle))).toEqual([
      2000, 2000, 2000, 4000, 8000,
    ]);
    expect(delayAfter(2000, 50, 0.999_999)).toBeCloseTo(BACKOFF_CAP_MS, 0);
  });

  it('does not grow before as many failures as confirm a fault', () => {
    let schedule = firstSchedule(2000, 0, 0, 6);
    const begun = Array.from({ length: 8 }, () => {
      const beganMs = schedule.dueMs;
      schedule = finish(begin(schedule, beganMs), false, beganMs, 0.5);
      return beganMs;
    });
    expect(begun).toEqual([0, 2000, 4000, 6000, 8000, 10_000, 12_000, 16_000]);
  });
});

describe('a schedule', () => {
  it('starts a small cluster at once and spreads the first polls of a large one', () => {
    expect(firstSchedule(2000, 0, 7).dueMs).toBe(7);
    expect(firstSchedule(2000, 26, 0).dueMs).toBeLessThan(200);
    expect(firstSchedule(2000, 8999, 0).dueMs).toBe(8999 * FIRST_CONTACT_SPACING_MS);
  });

  it('returns to the normal interval after one success', () => {
    let schedule = firstSchedule(2000, 0, 0);
    for (let i = 0; i < 20; i += 1)
      schedule = finish(begin(schedule, schedule.dueMs), false, schedule.dueMs, 0.5);
    const nowMs = schedule.dueMs;
    schedule = finish(begin(schedule, nowMs), true, nowMs, 0.5);
    expect(schedule).toMatchObject({ failuresInRow: 0, dueMs: nowMs + 2000 });
  });

  it('counts the interval from the start of a run', () => {
    const schedule = finish(begin(firstSchedule(2000, 0, 0), 0), true, 500, 0.5);
    expect(schedule.dueMs).toBe(2000);
    expect(finish(begin(firstSchedule(2000, 0, 0), 0), true, 9000, 0.5).dueMs).toBe(9000);
  });

  it('runs once more at once if it was nudged during a run', () => {
    const nudged = pollNow(begin(firstSchedule(2000, 0, 0), 0), 100);
    const again = finish(nudged, true, 300, 0.5);
    expect(again.dueMs).toBe(300);
    expect(finish(begin(again, 300), true, 310, 0.5).dueMs).toBe(2300);
  });

  it('forgets its backoff if it was nudged', () => {
    let schedule = firstSchedule(2000, 0, 0);
    for (let i = 0; i < 20; i += 1)
      schedule = finish(begin(schedule, schedule.dueMs), false, schedule.dueMs, 0.5);
    const nowMs = schedule.dueMs - 10_000;
    const nudged = begin(pollNow(schedule, nowMs), nowMs);
    expect(finish(nudged, false, nowMs, 0.5).dueMs).toBe(nowMs + 2000);
  });

  it('keeps its limits through any sequence of events', () => {
    const step = fc.record({
      waitMs: fc.nat(20_000),
      event: fc.constantFrom('begin' as const, 'ok' as const, 'fail' as const, 'pollNow' as const),
      random: unit,
    });
    fc.assert(
      fc.property(interval, fc.array(step, { maxLength: 60 }), (intervalMs, steps) => {
        let nowMs = 0;
        let schedule = firstSchedule(intervalMs, 0, nowMs);
        for (const { waitMs, event, random } of steps) {
          nowMs += waitMs;
          const before = schedule;
          if (event === 'pollNow') schedule = pollNow(schedule, nowMs);
          else if (event === 'begin')
            schedule = schedule.runningSinceMs === undefined ? begin(schedule, nowMs) : schedule;
          else if (schedule.runningSinceMs !== undefined) {
            schedule = finish(schedule, event === 'ok', nowMs, random);
            expect(schedule.runningSinceMs).toBeUndefined();
            expect(schedule.dueMs).toBeGreaterThanOrEqual(nowMs);
            expect(schedule.dueMs - nowMs).toBeLessThanOrEqual(
              Math.max(BACKOFF_CAP_MS, intervalMs * 1.1) + 1e-6,
            );
            if (event === 'ok') expect(schedule.failuresInRow).toBe(0);
          }
          if (event === 'pollNow' && before.runningSinceMs === undefined) {
            expect(schedule.dueMs).toBeLessThanOrEqual(nowMs);
          }
        }
      }),
    );
  });
});
