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
const poll = (tasks: readonly PollTask[], options: Partial<PollerOptions> = {}): Poller => {
  const poller = createPoller({ tasks, clock: systemClock, random: () => 0.5, ...options });
  pollers.push(poller);
  return poller;
};

/** A task that counts its runs. `run` decides when and how a run ends. */
const counted = (id: string, run: () => boolean | Promise<boolean> = () => true) => {
  const seen = { runs: 0, inFlight: 0, most: 0 };
  const task: PollTask = {
    id,
    intervalMs: 1000,
    run: async () => {
      seen.runs += 1;
      seen.inFlight += 1;
      seen.most = Math.max(seen.most, seen.inFlight);
      try {
        return await run();
      } finally {
        seen.inFlight -= 1;
      }
    },
  };
  return { task, seen };
};
const forever = (): Promise<boolean> => new Promise(() => {});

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
  it('starts successful tasks together at a tick, and keeps their interval', async () => {
    const starts: number[][] = [[], [], []];
    const tasks = starts.map(
      (times, at) => counted(`${at}`, () => times.push(systemClock.monotonic()) > 0).task,
    );
    poll(tasks, { tickMs: 500, random: Math.random }).start();
    await vi.advanceTimersByTimeAsync(10_000);
    const [first = [], ...others] = starts.map((times) => times.slice(1, 6));
    expect(others).toEqual([first, first]);
    expect(first.slice(1).map((ms, at) => ms - (first[at] ?? 0))).toEqual([1000, 1000, 1000, 1000]);
  });

  it('spreads many tasks over the ticks again after they have all run at once', async () => {
    let starts: number[] = [];
    const tasks = Array.from(
      { length: 400 },
      (_, at) => counted(`${at}`, () => starts.push(systemClock.monotonic()) > 0).task,
    );
    const poller = poll(tasks, { tickMs: 125 });
    poller.start();
    await vi.advanceTimersByTimeAsync(5000);
    for (const { id } of tasks) void poller.pollNow([id]);
    await vi.advanceTimersByTimeAsync(3000);
    starts = [];
    await vi.advanceTimersByTimeAsync(1000);
    expect(starts).toHaveLength(400);
    const mostWithin = (spanMs: number) =>
      Math.max(
        ...[...Map.groupBy(starts, (ms) => Math.floor(ms / spanMs)).values()].map(({ length }) => length),
      );
    expect(mostWithin(125)).toBe(100);
    // Keys are read between the slices of a tick.
    expect(mostWithin(1)).toBe(10);
  });

  it('starts first runs in slices while its timers fire late', async () => {
    const all = Array.from({ length: 100 }, (_, at) => counted(`${at}`, forever));
    const after: typeof systemClock.after = (ms, then) =>
      systemClock.after(ms === STOP_GRACE_MS ? ms : 200, then);
    poll(
      all.map(({ task }) => task),
      { clock: { ...systemClock, after } },
    ).start();
    await vi.advanceTimersByTimeAsync(1000);
    expect(all.filter(({ seen }) => seen.runs > 0)).toHaveLength(1 + 4 * 10);
  });

  it('reports how late the tasks are that succeeded before', async () => {
    let isLate = false;
    const looks = {
      well: counted('well', () => (isLate ? forever() : true)),
      unhealthy: counted('ill', () => false),
    };
    const poller = poll([looks.well.task, looks.unhealthy.task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(20_000);
    expect(poller.lagMs()).toBe(0);
    isLate = true;
    await vi.advanceTimersByTimeAsync(10_000);
    expect(poller.lagMs()).toBeGreaterThan(7000);
  });

  it('runs healthy tasks less often if told to, but failing ones as often as before', async () => {
    const well = counted('well');
    const unhealthy = counted('ill', () => false);
    poll([well.task, unhealthy.task], { stretch: () => 3 }).start();
    await vi.advanceTimersByTimeAsync(2900);
    expect([well.seen.runs, unhealthy.seen.runs]).toEqual([1, 3]);
    await vi.advanceTimersByTimeAsync(200);
    expect(well.seen.runs).toBe(2);
  });

  it('answers a request after a run that began after it, or at the stop', async () => {
    const slow = counted('slow', () => new Promise((resolve) => setTimeout(resolve, 100, true)));
    const poller = poll([slow.task, counted('hanging', forever).task]);
    const answered: string[] = [];
    const request = (id: string) => void poller.pollNow([id]).then(() => answered.push(id));
    poller.start();
    await vi.advanceTimersByTimeAsync(50);
    for (const id of ['slow', 'slow', 'hanging']) request(id);
    await vi.advanceTimersByTimeAsync(100);
    expect(answered).toEqual([]);
    await vi.advanceTimersByTimeAsync(100);
    expect([answered, slow.seen.runs]).toEqual([['slow', 'slow'], 2]);
    void poller.stop();
    await vi.advanceTimersByTimeAsync(0);
    expect(answered).toContain('hanging');
  });

  it('runs a task at once and then at every interval', async () => {
    const { task, seen } = counted('a');
    const poller = poll([task]);
    await vi.advanceTimersByTimeAsync(5000);
    expect(seen.runs).toBe(0);
    poller.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(seen.runs).toBe(1);
    await vi.advanceTimersByTimeAsync(3000);
    expect(seen.runs).toBe(4);
  });

  it('changes the interval of a task as soon as the task asks for it', async () => {
    const { task, seen } = counted('a');
    poll([{ ...task, intervalMs: 60_000, nextIntervalMs: () => (seen.runs < 3 ? 1000 : 60_000) }]).start();
    await vi.advanceTimersByTimeAsync(2000);
    expect(seen.runs).toBe(3);
    await vi.advanceTimersByTimeAsync(59_999);
    expect(seen.runs).toBe(3);
    await vi.advanceTimersByTimeAsync(1);
    expect(seen.runs).toBe(4);
  });

  it('keeps every other task on time while one hangs', async () => {
    const hanging = counted('dead', forever);
    const lively = counted('alive');
    poll([hanging.task, lively.task]).start();
    await vi.advanceTimersByTimeAsync(10_010);
    expect(hanging.seen.runs).toBe(1);
    expect(lively.seen.runs).toBe(11);
  });

  it('never overlaps the runs of one task, even if it is requested', async () => {
    const slow = counted('slow', () => new Promise((resolve) => setTimeout(() => resolve(true), 3500)));
    const poller = poll([slow.task]);
    poller.start();
    for (let i = 0; i < 40; i += 1) {
      await vi.advanceTimersByTimeAsync(250);
      void poller.pollNow(['slow']);
    }
    expect(slow.seen.runs).toBe(3);
    expect(slow.seen.most).toBe(1);
  });

  it('goes on after a task throws, rejects or fails, more slowly after the third time', async () => {
    const throwing = { runs: 0 };
    const thrower: PollTask = {
      id: 'thrower',
      intervalMs: 1000,
      run: () => {
        throwing.runs += 1;
        throw new Error('synchronous');
      },
    };
    const rejecting = counted('rejecting', () => Promise.reject(new Error('later')));
    const failing = counted('failing', () => false);
    poll([thrower, rejecting.task, failing.task]).start();
    await vi.advanceTimersByTimeAsync(2900);
    expect([throwing.runs, rejecting.seen.runs, failing.seen.runs]).toEqual([3, 3, 3]);
    await vi.advanceTimersByTimeAsync(60_000);
    for (const runs of [throwing.runs, rejecting.seen.runs, failing.seen.runs]) {
      expect(runs).toBeGreaterThanOrEqual(7);
      expect(runs).toBeLessThan(15);
    }
  });

  it('returns to the normal interval as soon as a task recovers', async () => {
    let healthy = false;
    const { task, seen } = counted('a', () => healthy);
    poll([task]).start();
    await vi.advanceTimersByTimeAsync(60_000);
    healthy = true;
    await vi.advanceTimersByTimeAsync(15_000);
    const recovered = seen.runs;
    await vi.advanceTimersByTimeAsync(5000);
    expect(seen.runs).toBe(recovered + 5);
  });

  it('runs requested tasks at once and leaves the others alone', async () => {
    const one = counted('one');
    const two = counted('two');
    const poller = poll([one.task, two.task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(100);
    void poller.pollNow(['two', 'nobody']);
    await vi.advanceTimersByTimeAsync(0);
    expect([one.seen.runs, two.seen.runs]).toEqual([1, 2]);
  });

  it('runs a task without an interval once for each request, also if it fails', async () => {
    const { task, seen } = counted('a', () => false);
    const poller = poll([{ ...task, intervalMs: Infinity }]);
    poller.start();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(seen.runs).toBe(0);
    void poller.pollNow(['a']);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(seen.runs).toBe(1);
  });

  it('runs a task again if it was requested during a run', async () => {
    let end: ((ok: boolean) => void) | undefined;
    const { task, seen } = counted('a', () => new Promise((resolve) => (end = resolve)));
    const poller = poll([task]);
    poller.start();
    await vi.advanceTimersByTimeAsync(10);
    void poller.pollNow(['a']);
    await vi.advanceTimersByTimeAsync(10);
    expect(seen.runs).toBe(1);
    end?.(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(seen.runs).toBe(2);
  });

  it('aborts running tasks on stop and begins none afterwards', async () => {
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
    const poller = poll([task]);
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

  it('stops within a second even when a task ignores its signal', async () => {
    const { task } = counted('deaf', forever);
    const poller = poll([task]);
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
