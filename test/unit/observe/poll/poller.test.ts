/**
 * Tests the scheduler of periodic tasks with fake timers. A task runs every second, and returns whether it
 * succeeded.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import {
  createPoller,
  type Poller,
  type PollerOptions,
  type PollTask,
  STOP_GRACE_MS,
} from '../../../../src/observe/poll/poller.ts';

const pollers: Poller[] = [];
const createTestPoller = (tasks: readonly PollTask[], options: Partial<PollerOptions> = {}): Poller => {
  const poller = createPoller({ tasks, clock: systemClock, random: () => 0.5, ...options });
  pollers.push(poller);
  return poller;
};

/** A task that counts its runs. `run` decides when and how a run ends. */
const countingTask = (id: string, run: () => boolean | Promise<boolean> = () => true) => {
  const stats = { runs: 0, inFlight: 0, maxInFlight: 0 };
  const task: PollTask = {
    id,
    intervalMs: 1000,
    run: async () => {
      stats.runs += 1;
      stats.inFlight += 1;
      stats.maxInFlight = Math.max(stats.maxInFlight, stats.inFlight);
      try {
        return await run();
      } finally {
        stats.inFlight -= 1;
      }
    },
  };
  return { task, stats };
};
const neverResolves = (): Promise<boolean> => new Promise(() => {});

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(async () => {
  const stopped = Promise.all(pollers.splice(0).map((poller) => poller.stop()));
  await vi.advanceTimersByTimeAsync(STOP_GRACE_MS);
  await stopped;
  vi.useRealTimers();
});

describe('the poller', () => {
  it('the poller aligns successful tasks to start at the same time, without changing their interval', async () => {
    const starts: number[][] = [[], [], []];
    const tasks = starts.map(
      (times, index) => countingTask(`${index}`, () => times.push(systemClock.monotonic()) > 0).task,
    );
    createTestPoller(tasks, { tickMs: 500, random: Math.random }).start();
    await vi.advanceTimersByTimeAsync(10_000);
    const [first = [], ...others] = starts.map((times) => times.slice(1, 6));
    expect(others).toEqual([first, first]);
    expect(first.slice(1).map((ms, index) => ms - (first[index] ?? 0))).toEqual([1000, 1000, 1000, 1000]);
  });

  it('the poller spreads 400 tasks over the poll interval again after pollNow has run them all at the same moment', async () => {
    let starts: number[] = [];
    const tasks = Array.from(
      { length: 400 },
      (_, index) => countingTask(`${index}`, () => starts.push(systemClock.monotonic()) > 0).task,
    );
    const poller = createTestPoller(tasks, { tickMs: 125 });
    poller.start();
    await vi.advanceTimersByTimeAsync(5000);
    for (const { id } of tasks) void poller.pollNow([id]);
    await vi.advanceTimersByTimeAsync(3000);
    starts = [];
    await vi.advanceTimersByTimeAsync(1000);
    expect(starts).toHaveLength(400);
    const maxStartsWithin = (spanMs: number) =>
      Math.max(
        ...[...Map.groupBy(starts, (ms) => Math.floor(ms / spanMs)).values()].map(({ length }) => length),
      );
    expect(maxStartsWithin(125)).toBe(100);
    // Tasks start in batches of ten, so that keyboard input is handled in between.
    expect(maxStartsWithin(1)).toBe(10);
  });

  it('the poller starts the first runs in batches of ten if timers fire late', async () => {
    const all = Array.from({ length: 100 }, (_, index) => countingTask(`${index}`, neverResolves));
    const after: typeof systemClock.after = (ms, then) =>
      systemClock.after(ms === STOP_GRACE_MS ? ms : 200, then);
    createTestPoller(
      all.map(({ task }) => task),
      { clock: { ...systemClock, after } },
    ).start();
    await vi.advanceTimersByTimeAsync(1000);
    expect(all.filter(({ stats }) => stats.runs > 0)).toHaveLength(1 + 4 * 10);
  });

  it('the poller reports lag when a previously successful task hangs, but no lag for a task that keeps failing', async () => {
    let isLate = false;
    const tasks = {
      healthy: countingTask('healthy', () => (isLate ? neverResolves() : true)),
      unhealthy: countingTask('unhealthy', () => false),
    };
    const poller = createTestPoller([tasks.healthy.task, tasks.unhealthy.task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(20_000);
    expect(poller.lagMs()).toBe(0);
    isLate = true;
    await vi.advanceTimersByTimeAsync(10_000);
    expect(poller.lagMs()).toBeGreaterThan(7000);
  });

  it('the poller applies the slowdown factor to healthy tasks, but not to failing tasks', async () => {
    const healthy = countingTask('healthy');
    const unhealthy = countingTask('unhealthy', () => false);
    createTestPoller([healthy.task, unhealthy.task], { stretch: () => 3 }).start();
    await vi.advanceTimersByTimeAsync(2900);
    expect([healthy.stats.runs, unhealthy.stats.runs]).toEqual([1, 3]);
    await vi.advanceTimersByTimeAsync(200);
    expect(healthy.stats.runs).toBe(2);
  });

  it('pollNow resolves once a run that started after the call has ended, or when the poller stops', async () => {
    const slow = countingTask('slow', () => new Promise((resolve) => setTimeout(resolve, 100, true)));
    const poller = createTestPoller([slow.task, countingTask('hanging', neverResolves).task]);
    const resolvedIds: string[] = [];
    const request = (id: string) => void poller.pollNow([id]).then(() => resolvedIds.push(id));
    poller.start();
    await vi.advanceTimersByTimeAsync(50);
    for (const id of ['slow', 'slow', 'hanging']) request(id);
    await vi.advanceTimersByTimeAsync(100);
    expect(resolvedIds).toEqual([]);
    await vi.advanceTimersByTimeAsync(100);
    expect([resolvedIds, slow.stats.runs]).toEqual([['slow', 'slow'], 2]);
    void poller.stop();
    await vi.advanceTimersByTimeAsync(0);
    expect(resolvedIds).toContain('hanging');
  });

  it('a started poller runs a task at once and then at every interval', async () => {
    const { task, stats } = countingTask('a');
    const poller = createTestPoller([task]);
    await vi.advanceTimersByTimeAsync(5000);
    expect(stats.runs).toBe(0);
    poller.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(stats.runs).toBe(1);
    await vi.advanceTimersByTimeAsync(3000);
    expect(stats.runs).toBe(4);
  });

  it('the poller applies a changed nextIntervalMs of a task immediately', async () => {
    const { task, stats } = countingTask('a');
    createTestPoller([
      { ...task, intervalMs: 60_000, nextIntervalMs: () => (stats.runs < 3 ? 1000 : 60_000) },
    ]).start();
    await vi.advanceTimersByTimeAsync(2000);
    expect(stats.runs).toBe(3);
    await vi.advanceTimersByTimeAsync(59_999);
    expect(stats.runs).toBe(3);
    await vi.advanceTimersByTimeAsync(1);
    expect(stats.runs).toBe(4);
  });

  it('a hanging task does not delay the runs of another task', async () => {
    const hanging = countingTask('dead', neverResolves);
    const responsive = countingTask('alive');
    createTestPoller([hanging.task, responsive.task]).start();
    await vi.advanceTimersByTimeAsync(10_010);
    expect(hanging.stats.runs).toBe(1);
    expect(responsive.stats.runs).toBe(11);
  });

  it('the runs of a slow task never overlap, even if pollNow keeps requesting the task', async () => {
    const slow = countingTask('slow', () => new Promise((resolve) => setTimeout(() => resolve(true), 3500)));
    const poller = createTestPoller([slow.task]);
    poller.start();
    for (let i = 0; i < 40; i += 1) {
      await vi.advanceTimersByTimeAsync(250);
      void poller.pollNow(['slow']);
    }
    expect(slow.stats.runs).toBe(3);
    expect(slow.stats.maxInFlight).toBe(1);
  });

  it('the poller keeps running a task that throws, rejects or fails, and backs off after the third failure', async () => {
    const throwing = { runs: 0 };
    const thrower: PollTask = {
      id: 'thrower',
      intervalMs: 1000,
      run: () => {
        throwing.runs += 1;
        throw new Error('synchronous');
      },
    };
    const rejecting = countingTask('rejecting', () => Promise.reject(new Error('later')));
    const failing = countingTask('failing', () => false);
    createTestPoller([thrower, rejecting.task, failing.task]).start();
    await vi.advanceTimersByTimeAsync(2900);
    expect([throwing.runs, rejecting.stats.runs, failing.stats.runs]).toEqual([3, 3, 3]);
    await vi.advanceTimersByTimeAsync(60_000);
    for (const runs of [throwing.runs, rejecting.stats.runs, failing.stats.runs]) {
      expect(runs).toBeGreaterThanOrEqual(7);
      expect(runs).toBeLessThan(15);
    }
  });

  it('the poller returns to the normal interval as soon as a task recovers', async () => {
    let healthy = false;
    const { task, stats } = countingTask('a', () => healthy);
    createTestPoller([task]).start();
    await vi.advanceTimersByTimeAsync(60_000);
    healthy = true;
    await vi.advanceTimersByTimeAsync(15_000);
    const recovered = stats.runs;
    await vi.advanceTimersByTimeAsync(5000);
    expect(stats.runs).toBe(recovered + 5);
  });

  it('pollNow runs the requested task at once, and no other task', async () => {
    const one = countingTask('one');
    const two = countingTask('two');
    const poller = createTestPoller([one.task, two.task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(100);
    void poller.pollNow(['two', 'nobody']);
    await vi.advanceTimersByTimeAsync(0);
    expect([one.stats.runs, two.stats.runs]).toEqual([1, 2]);
  });

  it('a task without an interval runs once on request, and is not retried after a failure', async () => {
    const { task, stats } = countingTask('a', () => false);
    const poller = createTestPoller([{ ...task, intervalMs: Infinity }]);
    poller.start();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(stats.runs).toBe(0);
    void poller.pollNow(['a']);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(stats.runs).toBe(1);
  });

  it('a task that is requested while running runs again as soon as the current run ends', async () => {
    let end: ((ok: boolean) => void) | undefined;
    const { task, stats } = countingTask('a', () => new Promise((resolve) => (end = resolve)));
    const poller = createTestPoller([task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(10);
    void poller.pollNow(['a']);
    await vi.advanceTimersByTimeAsync(10);
    expect(stats.runs).toBe(1);
    end?.(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(stats.runs).toBe(2);
  });

  it('stopping the poller aborts the running task and prevents any further run', async () => {
    let aborted = false;
    let runs = 0;
    const task: PollTask = {
      id: 'a',
      intervalMs: 1000,
      run: (signal) =>
        new Promise((resolve) => {
          runs += 1;
          signal.addEventListener('abort', () => {
            aborted = true;
            resolve(false);
          });
        }),
    };
    const poller = createTestPoller([task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(0);
    // Resolves without any time passing: the task heeds its signal.
    await poller.stop();
    expect(aborted).toBe(true);
    poller.start();
    void poller.pollNow(['a']);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(runs).toBe(1);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('the poller stops within a second even when a task ignores its signal', async () => {
    const { task } = countingTask('deaf', neverResolves);
    const poller = createTestPoller([task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(0);
    let stopped = false;
    const stop = poller.stop().then(() => (stopped = true));
    await vi.advanceTimersByTimeAsync(STOP_GRACE_MS - 1);
    expect(stopped).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    await stop;
    expect(STOP_GRACE_MS).toBeLessThan(1000);
    expect(vi.getTimerCount()).toBe(0);
  });
});
