import { describe, expect, it } from 'vitest';
import { activeTimeMs, afterActiveMs, createActiveClock } from '../../../src/lib/active-time.ts';

/** Blocks this process, as a busy host does. */
const sleepThrough = (ms: number): void => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
};

describe('served time', () => {
  it('runs like normal time while the beats are on time', () => {
    let nowMs = 1000;
    const served = createActiveClock(() => nowMs);
    for (let beats = 0; beats < 20; beats += 1) {
      nowMs += 50;
      served.beat();
    }
    expect(served.now()).toBe(2000);
  });

  it('stops when a beat is late, until the next beat', () => {
    let nowMs = 0;
    const served = createActiveClock(() => nowMs);
    nowMs = 40;
    expect(served.now()).toBe(40);
    nowMs = 3000;
    expect(served.now()).toBe(50);
    served.beat();
    nowMs = 3030;
    expect(served.now()).toBe(80);
  });
});

describe('a deadline', () => {
  it('does not count the time in which this process was blocked', async () => {
    let isOver = false;
    const begunMs = activeTimeMs();
    const over = new Promise<void>((resolve) => {
      afterActiveMs(400, () => {
        isOver = true;
        resolve();
      });
    });
    sleepThrough(1000);
    // Timers and then pending input are handled now. Neither may end a wait that has hardly begun.
    await new Promise((resolve) => setTimeout(resolve, 0));
    await new Promise((resolve) => setImmediate(resolve));
    expect(isOver).toBe(false);
    await over;
    expect(activeTimeMs() - begunMs).toBeGreaterThanOrEqual(398);
  });

  it('is never reached after it was cancelled', async () => {
    let isOver = false;
    const end = afterActiveMs(5, () => {
      isOver = true;
    });
    end();
    await new Promise<void>((resolve) => void afterActiveMs(30, resolve));
    expect(isOver).toBe(false);
  });
});
