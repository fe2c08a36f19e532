import { expect, it } from 'vitest';
import { createLoadMeter } from '../../../src/app/load-meter.ts';
import { systemClock } from '../../../src/lib/clock.ts';

/** For `lostMs` of the time that passes, the process cannot run. `cpuMs` is the CPU time that it uses. */
const started = () => {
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
  const pass = (ms: number, lostMs: number, cpuMs = 0) => {
    time.atMs += ms;
    time.lostMs += lostMs;
    time.cpuMs += cpuMs;
    return read();
  };
  return {
    pass,
    seconds: (count: number, lostMs: number) =>
      Array.from({ length: count }, () => pass(1000, lostMs)).at(-1),
  };
};

it('reports the share of time in which the process could not run', () => {
  const { seconds } = started();
  expect(seconds(2, 900)?.lateShare).toBeCloseTo(0.3);
  expect(seconds(8, 900)).toMatchObject({ lateShare: expect.closeTo(0.9), lateMs: 9000 });
  expect(seconds(6, 0)?.lateShare).toBe(0);
});

it('counts a single long sleep as lost time, but not as a busy host', () => {
  const { pass, seconds } = started();
  seconds(10, 0);
  const { lateShare, lateMs } = pass(20_000, 19_950);
  expect(lateShare).toBeLessThan(0.2);
  expect(lateMs).toBe(19_950);
  expect(seconds(40, 0)?.lateMs).toBe(0);
});

it('reports the CPU share of the process itself', () => {
  const { pass } = started();
  for (let second = 0; second < 6; second += 1) pass(1000, 400, 950);
  expect(pass(1000, 400, 950).cpuShare).toBeCloseTo(0.95);
});
