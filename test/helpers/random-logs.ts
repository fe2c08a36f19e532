/** Simulates healthy logs whose lines come at random, and counts the false alarms about lost work. */
import { addEvents, type Bin } from '../../src/analyse/episodes.ts';
import { lostSuccessOf } from '../../src/analyse/lost-success.ts';
import type { LogLine } from '../../src/model/observation.ts';

const HOUR_MS = 3_600_000;
const RUN_MS = 3 * HOUR_MS;
/** The journal's lines are judged this long after their time, ms. */
const DELAY_MS = 2000;

const WORK_EVERY_MS = [5000, 10_000, 15_000, 30_000, 60_000];
/** How many successes there are for each harmless failure. */
const WORK_PER_FAILURE = [1, 2, 4, 10];
const FAILURES = [
  { text: 'ERROR invoice 17 was not sent: no such address', isError: true },
  { text: 'INFO invoice 17 was skipped', isError: false },
  { text: 'login failed for user alice', isError: true },
];

/** Returns numbers between 0 and 1. The generator is Mulberry32, whose neighbouring seeds are unrelated. */
const randomNumbers = (seed: number): (() => number) => {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), 61 | bits);
    return (((bits ^ (bits >>> 14)) >>> 0) + 0.5) / 2 ** 32;
  };
};

const kindOf = (text: string, isError: boolean) => {
  const line: LogLine = { unit: 'worker.service', from: 'unit', priority: 6, text, atMs: 0 };
  return { bins: [] as Bin[], line, isError };
};

/**
 * Watches one log for three hours, and describes its first false alarm; undefined if it has none. The seed chooses the
 * rates, the kind of failure, and whether the failures have always been there or begin during the run.
 */
export const falseAlarmOf = (seed: number): string | undefined => {
  const random = randomNumbers(seed);
  const oneOf = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)] as Item;
  const pauseMs = (meanMs: number): number => -meanMs * Math.log(random());
  const workEveryMs = oneOf(WORK_EVERY_MS);
  const failureEveryMs = workEveryMs * oneOf(WORK_PER_FAILURE);
  const { text, isError } = oneOf(FAILURES);
  const failuresFromMs = oneOf([0, HOUR_MS * random()]);
  const work = kindOf('INFO invoice 17 was sent', false);
  const failure = kindOf(text, isError);
  let failureMs = failuresFromMs + pauseMs(failureEveryMs);
  for (let lastMs = 0; lastMs < RUN_MS;) {
    const workMs = lastMs + pauseMs(workEveryMs);
    // A console looks all the time. The work seems rarest after a long pause: at a failure, and just before a success.
    for (let nowMs = lastMs; nowMs < workMs;) {
      nowMs = Math.min(failureMs, workMs);
      if (failureMs < workMs) {
        addEvents(failure.bins, failureMs);
        failureMs += pauseMs(failureEveryMs);
      }
      if (nowMs - lastMs < workEveryMs || failure.bins.length === 0 || work.bins.length === 0) continue;
      if (lostSuccessOf([work, failure], { fromMs: 0, unread: [] }, nowMs + DELAY_MS)?.state === 'failing')
        return `seed ${seed}: at ${Math.round(nowMs / 1000)} s, with work every ${workEveryMs} ms, and "${text}" every ${failureEveryMs} ms from ${Math.round(failuresFromMs / 1000)} s on`;
    }
    addEvents(work.bins, workMs);
    lastMs = workMs;
  }
  return undefined;
};
