/**
 * Tests the active clock, which excludes the time in which this process was blocked, and timeouts based on it. The
 * clock detects blocking through a heartbeat that is due every 50 ms.
 */
import { describe, expect, it } from 'vitest';
import { activeTimeMs, afterActiveMs, createActiveClock } from '../../../src/lib/active-time.ts';

/** Blocks this process, as a busy host does. */
const blockFor = (ms: number): void => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
};

describe('the active clock', () => {
  it('the active clock follows real time while heartbeats arrive on time', () => {
    let nowMs = 1000;
    const clock = createActiveClock(() => nowMs);
    for (let beats = 0; beats < 20; beats += 1) {
      nowMs += 50;
      clock.beat();
    }
    expect(clock.now()).toBe(2000);
  });

  it('the active clock pauses from an overdue heartbeat until the next heartbeat', () => {
    let nowMs = 0;
    const clock = createActiveClock(() => nowMs);
    nowMs = 40;
    expect(clock.now()).toBe(40);
    nowMs = 3000;
    expect(clock.now()).toBe(50);
    clock.beat();
    nowMs = 3030;
    expect(clock.now()).toBe(80);
  });
});

describe('a deadline', () => {
  it('a deadline does not count the time in which this process was blocked', async () => {
    let hasExpired = false;
    const startMs = activeTimeMs();
    const expiry = new Promise<void>((resolve) => {
      afterActiveMs(400, () => {
        hasExpired = true;
        resolve();
      });
    });
    blockFor(1000);
    // Timers and then pending input are handled now. Neither may end a wait that has hardly begun.
    await new Promise((resolve) => setTimeout(resolve, 0));
    await new Promise((resolve) => setImmediate(resolve));
    expect(hasExpired).toBe(false);
    await expiry;
    expect(activeTimeMs() - startMs).toBeGreaterThanOrEqual(398);
  });

  it('a cancelled deadline never calls its callback', async () => {
    let hasExpired = false;
    const cancel = afterActiveMs(5, () => {
      hasExpired = true;
    });
    cancel();
    await new Promise<void>((resolve) => void afterActiveMs(30, resolve));
    expect(hasExpired).toBe(false);
  });
});
