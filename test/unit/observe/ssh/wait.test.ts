/** Tests the wait for the answers of many nodes, in virtual time. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { waitWhileAnswersCome } from '../../../../src/observe/ssh/wait.ts';

it.each([
  { answersMs: [900, 1800, 2700], haveAllCome: true, endMs: 2700 },
  { answersMs: [100, 200, 5000], haveAllCome: false, endMs: 1200 },
  { answersMs: [], haveAllCome: true, endMs: 0 },
])(
  'with a gap of 1 s, the wait for answers at $answersMs ms ends at $endMs ms',
  async ({ answersMs, ...expected }) => {
    vi.useFakeTimers({ now: 0 });
    onTestFinished(() => void vi.useRealTimers());
    const clock = { ...systemClock, afterActiveMs: systemClock.after };
    const answers = answersMs.map((ms) => new Promise((resolve) => setTimeout(resolve, ms)));
    const end = waitWhileAnswersCome(answers, 1000, undefined, clock).then((haveAllCome) => ({
      haveAllCome,
      endMs: Date.now(),
    }));
    await vi.advanceTimersByTimeAsync(6000);
    expect(await end).toEqual(expected);
  },
);
