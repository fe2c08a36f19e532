/**
 * Tests `awaitGoal`, which watches a restarted service until it has been healthy for `STABLE_MS`, including when the
 * wall clock is set back. Each poll advances a fake clock.
 */

import { afterEach, expect, it } from 'vitest';
import type { Goal } from '../../../../src/act/outcome/goal.ts';
import { awaitGoal } from '../../../../src/act/outcome/track.ts';
import { healthStatus } from '../../../../src/act/outcome/unit-status.ts';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { healthyWorld, inventoryOf, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
const STABLE_MS = 4000;
const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

/** Starts watching a restart of fiberlb on node01, and returns the pending result and controls for the clock. */
const startWatch = () => {
  const world: World = healthyWorld(inventoryOf(1), NOW);
  const time = { wallMs: NOW + 100, monotonicMs: 5000 };
  const abort = new AbortController();
  cleanups.push(() => abort.abort());
  const stages: string[] = [];
  let polls = 0;
  let tookMs: number | undefined;
  const options: Pick<RunnerOptions, 'cluster' | 'subscribe' | 'pollNow' | 'clock'> = {
    cluster: world.cluster,
    subscribe: world.subscribe,
    pollNow: () => {
      polls += 1;
    },
    clock: {
      ...systemClock,
      now: () => time.wallMs,
      monotonic: () => time.monotonicMs,
      activeMs: () => time.monotonicMs,
    },
  };
  const goal: Goal = {
    units: ['fiberlb.service'],
    statusOf: (_, { cluster, sinceMs }) => healthStatus(cluster, 'fiberlb', 'node01', sinceMs),
    showsEffect: () => true,
    stableMs: STABLE_MS,
    timeoutMs: 30_000,
    conclude: (afterMs) => {
      tookMs = afterMs;
      return { outcome: 'succeeded', message: '' };
    },
  };
  const end = awaitGoal(
    {
      options: options as RunnerOptions,
      plan: planRestart({ cluster: world.cluster(), instance: 'fiberlb@node01', sudo: true }),
      snapshotBefore: undefined,
      lostResult: undefined,
      sentAtMs: time.monotonicMs,
      sinceMs: time.wallMs,
      signal: abort.signal,
      onProgress: (_, stage = '') => stages.push(stage),
      onRuns: () => {},
    },
    goal,
  );
  return {
    end,
    stages,
    polls: () => polls,
    /** Lets time pass without a poll. */
    advanceClock: (ms: number) => {
      time.wallMs += ms;
      time.monotonicMs += ms;
    },
    /** Undefined until the goal is reached. */
    tookMs: () => tookMs,
    setClockBack: (ms: number) => {
      time.wallMs -= ms;
    },
    /** Lets two seconds pass, then polls every check of the node as healthy. */
    poll: () => {
      time.wallMs += 2000;
      time.monotonicMs += 2000;
      world.poll(time.wallMs);
    },
  };
};

it('counts polls after the clock was set back, and measures durations by the monotonic clock', async () => {
  const { end, poll, setClockBack, tookMs } = startWatch();
  setClockBack(HOUR_MS);
  poll();
  for (let index = 0; index < 4; index += 1) poll();
  expect(await end).toMatchObject({ outcome: 'succeeded' });
  expect(tookMs()).toBeLessThanOrEqual(4000);
});

it('polls from before the clock was set back do not count towards confirming a recovery', async () => {
  const { poll, setClockBack, tookMs, end } = startWatch();
  poll();
  poll();
  setClockBack(HOUR_MS);
  poll();
  poll();
  expect(tookMs()).toBeUndefined();
  poll();
  poll();
  expect(await end).toMatchObject({ outcome: 'succeeded' });
});

it('requests the confirming poll instead of waiting for the next regular one', async () => {
  const { end, poll, advanceClock, stages, polls } = startWatch();
  poll();
  expect(stages.at(-1)).toBe('stable');
  const pollsBefore = polls();
  advanceClock(STABLE_MS);
  await waitFor(() => expect(polls()).toBeGreaterThan(pollsBefore));
  poll();
  expect(await end).toMatchObject({ outcome: 'succeeded' });
});

it('a recovery does not succeed if no second poll confirms it before the timeout', async () => {
  const { end, poll, advanceClock } = startWatch();
  poll();
  advanceClock(HOUR_MS);
  expect(await end).toMatchObject({ outcome: 'not-healthy' });
});
