/** Tests the meter of the console's CPU usage and of the time in which it could not run, on a fake clock. */

import { expect, it } from 'vitest';
import { createLoadMeter } from '../../../src/app/load-meter.ts';
import { systemClock } from '../../../src/lib/clock.ts';

/**
 * Creates a meter with functions that advance its clock and return its reading. The process cannot run for `lostMs` of
 * each step, and uses `cpuMs` of CPU time.
 */
const createTestMeter = () => {
  const time = { atMs: 0, lostMs: 0, cpuMs: 0 };
  const clock = {
    ...systemClock,
    now: () => time.atMs,
    monotonic: () => time.atMs,
    activeMs: () => time.atMs - time.lostMs,
  };
  const read = createLoadMeter(
    clock,
    () => 0,
    () => time.cpuMs,
  );
  const advance = (ms: number, lostMs: number, cpuMs = 0) => {
    time.atMs += ms;
    time.lostMs += lostMs;
    time.cpuMs += cpuMs;
    return read();
  };
  return {
    advance,
    advanceSeconds: (count: number, lostMs: number) =>
      Array.from({ length: count }, () => advance(1000, lostMs)).at(-1),
  };
};

it('reports the share of time in which the process could not run', () => {
  const { advanceSeconds } = createTestMeter();
  expect(advanceSeconds(2, 900)?.lateShare).toBeCloseTo(0.3);
  expect(advanceSeconds(8, 900)).toMatchObject({ lateShare: expect.closeTo(0.9), lateMs: 9000 });
  expect(advanceSeconds(6, 0)?.lateShare).toBe(0);
});

it('counts a single long sleep as lost time, but not as a busy host', () => {
  const { advance, advanceSeconds } = createTestMeter();
  advanceSeconds(10, 0);
  const { lateShare, lateMs } = advance(20_000, 19_950);
  expect(lateShare).toBeLessThan(0.2);
  expect(lateMs).toBe(19_950);
  expect(advanceSeconds(40, 0)?.lateMs).toBe(0);
});

it('reports the CPU share of the process itself', () => {
  const { advance } = createTestMeter();
  for (let second = 0; second < 6; second += 1) advance(1000, 400, 950);
  expect(advance(1000, 400, 950).cpuShare).toBeCloseTo(0.95);
});
