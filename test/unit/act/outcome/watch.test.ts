/** Tests the recovery watch while the wall clock is changed. The polls advance a fake clock, so no time passes. */

import { afterEach, expect, it } from 'vitest';
import { type WatchEnd, watchRecovery } from '../../../../src/act/outcome/await-facts.ts';
import { type RecoveryStatus, recoveryStatusOf } from '../../../../src/act/outcome/recovery-status.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { healthyWorld, inventoryOf, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const HOUR = 3_600_000;
const STABLE_MS = 4000;
const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

const watching = () => {
  const world: World = healthyWorld(inventoryOf(1), NOW);
  const time = { wallMs: NOW + 100, monotonicMs: 5000 };
  const abort = new AbortController();
  cleanups.push(() => abort.abort());
  const greens: boolean[] = [];
  let polls = 0;
  let ended: WatchEnd<RecoveryStatus> | 'cancelled' | undefined;
  const watched = { instance: 'fiberlb@node01', node: 'node01', unit: 'fiberlb.service' } as const;
  const end = watchRecovery({
    status: (sinceMs) => recoveryStatusOf(world.cluster(), { ...watched, sinceMs }),
    sinceMs: time.wallMs,
    subscribe: world.subscribe,
    pollNow: () => {
      polls += 1;
    },
    clock: {
      ...systemClock,
      now: () => time.wallMs,
      monotonic: () => time.monotonicMs,
      served: () => time.monotonicMs,
    },
    stableMs: STABLE_MS,
    timeoutMs: 30_000,
    signal: abort.signal,
    needsSign: false,
    onStatus: ({ green }) => greens.push(green),
  });
  void end.then((result) => {
    ended = result;
  });
  return {
    end,
    greens,
    polls: () => polls,
    /** Lets time pass without a poll. */
    pass: (ms: number) => {
      time.wallMs += ms;
      time.monotonicMs += ms;
    },
    hasEnded: async () => {
      await Promise.resolve();
      return ended !== undefined;
    },
    setBack: (ms: number) => {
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
  const { end, poll, setBack, greens } = watching();
  setBack(HOUR);
  poll();
  for (let index = 0; index < 4; index += 1) poll();
  expect(greens.at(-1)).toBe(true);
  expect(await end).toEqual({ kind: 'recovered', healthyAtMs: expect.toSatisfy((ms) => ms - 5000 <= 4000) });
});

it('starts over when the clock is set back: earlier polls do not confirm the recovery', async () => {
  const { poll, setBack, hasEnded, end } = watching();
  poll();
  poll();
  setBack(HOUR);
  poll();
  poll();
  expect(await hasEnded()).toBe(false);
  poll();
  poll();
  expect(await end).toMatchObject({ kind: 'recovered' });
});

it('requests the confirming poll instead of waiting for the next regular one', async () => {
  const { end, poll, pass, greens, polls } = watching();
  poll();
  expect(greens.at(-1)).toBe(true);
  const before = polls();
  pass(STABLE_MS);
  await waitFor(() => expect(polls()).toBeGreaterThan(before));
  poll();
  expect(await end).toMatchObject({ kind: 'recovered' });
});
