/**
 * Tests `delayAfter(intervalMs, failures, random)`, the delay before the next poll, with jitter and exponential
 * backoff.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BACKOFF_CAP_MS, delayAfter } from '../../../../src/observe/poll/poller.ts';

const interval = fc.integer({ min: 100, max: 60_000 });
const randomFraction = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });

describe('delayAfter', () => {
  it('stays within ten percent of the interval while failures are few', async () => {
    await fc.assert(
      fc.property(
        interval,
        fc.integer({ min: 0, max: 2 }),
        randomFraction,
        (intervalMs, failures, random) => {
          const delay = delayAfter(intervalMs, failures, random);
          expect(delay).toBeGreaterThanOrEqual(intervalMs * 0.9 - 1e-6);
          expect(delay).toBeLessThanOrEqual(intervalMs * 1.1 + 1e-6);
        },
      ),
    );
  });

  it('never exceeds the cap, unless the interval itself does', async () => {
    await fc.assert(
      fc.property(interval, fc.nat(10_000), randomFraction, (intervalMs, failures, random) => {
        expect(delayAfter(intervalMs, failures, random)).toBeLessThanOrEqual(
          Math.max(BACKOFF_CAP_MS, intervalMs * 1.1) + 1e-6,
        );
      }),
    );
  });

  it('never shrinks as failures add up', async () => {
    await fc.assert(
      fc.property(interval, fc.nat(100), randomFraction, (intervalMs, failures, random) => {
        expect(delayAfter(intervalMs, failures + 1, random)).toBeGreaterThanOrEqual(
          delayAfter(intervalMs, failures, random),
        );
      }),
    );
  });

  it('doubles from the third failure on, up to the cap', () => {
    const noJitter = 0.5;
    expect([0, 1, 2, 3, 4].map((failures) => delayAfter(2000, failures, noJitter))).toEqual([
      2000, 2000, 2000, 4000, 8000,
    ]);
    expect(delayAfter(2000, 50, 0.999_999)).toBeCloseTo(BACKOFF_CAP_MS, 0);
  });

  it('does not back off until the configured failure threshold is exceeded', () => {
    expect([6, 7].map((failures) => delayAfter(2000, failures, 0.5, 6))).toEqual([2000, 4000]);
  });
});
