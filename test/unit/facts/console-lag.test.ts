/**
 * Tests how the console compensates for being overloaded itself. From the delay of its timers (`lateMs`,
 * `lateShare`) it derives a tolerance for old data (`slackMs`) and a factor for the poll interval (`stretch`).
 */
import { describe, expect, it } from 'vitest';
import { lagOf, lagOfPoll, lagText } from '../../../src/facts/console-lag.ts';
import type { ConsoleLag, ConsoleLoad } from '../../../src/model/cluster.ts';
import { afterPolls, EVALUATION_OPTIONS, evaluateWorld, worldWithNodes } from '../diagnose/world.ts';

const IDLE_LOAD: ConsoleLoad = { lateShare: 0.01, lateMs: 80, behindMs: 0, cpuShare: 0.05 };
const { facts } = afterPolls(worldWithNodes(3), 5);

/** The lag after these consecutive load measurements. */
const lagAfter = (loads: readonly Partial<ConsoleLoad>[], clusterFacts = facts): ConsoleLag | undefined =>
  loads.reduce<ConsoleLag | undefined>(
    (lag, load) =>
      lagOf({ ...IDLE_LOAD, ...load }, clusterFacts, {
        ...EVALUATION_OPTIONS,
        ...(lag === undefined ? {} : { lag }),
      }),
    undefined,
  );

describe('the lag of this console', () => {
  it('is absent while the console keeps up', () => {
    expect(lagAfter([{}])).toBeUndefined();
    expect(lagAfter([{ lateShare: 0.9, lateMs: 27_000 }, {}])).toBeUndefined();
  });

  it('extends the tolerated age of data by the timer delay', () => {
    expect(lagAfter([{ lateMs: 900 }])).toEqual({ slackMs: 1000, stretch: 1, isCpuBound: false });
    expect(lagAfter([{ lateMs: 9000 }])?.slackMs).toBeGreaterThanOrEqual(9000);
    // The polls are further behind than the lost time: there are too many for one process.
    expect(lagAfter([{ lateMs: 30_000, behindMs: 100_000 }])?.slackMs).toBeGreaterThanOrEqual(100_000);
  });

  it('doubles the poll interval when timers are late 60 percent of the time, triples it at 80 percent, and restores it with hysteresis', () => {
    const stretches = [0.6, 0.8, 0.65, 0.55, 0.4, 0.3].map(
      (_share, index, all) =>
        lagAfter(all.slice(0, index + 1).map((share) => ({ lateShare: share, lateMs: 9000 })))?.stretch,
    );
    expect(stretches).toEqual([2, 3, 3, 2, 2, 1]);
  });

  it('stays the same object while nothing changes, so that cached verdicts stay valid', () => {
    const load = { ...IDLE_LOAD, lateShare: 0.9, lateMs: 25_000 };
    const lag = lagAfter([load]);
    expect(lag).toBeDefined();
    const next = { ...load, lateMs: 26_000 };
    expect(lag && lagOf(next, facts, { ...EVALUATION_OPTIONS, lag })).toBe(lag);
  });

  it('is reported as "each node is checked every 9 s" if a busy host delays the polls to that interval', () => {
    const slowlyPolled = Array.from({ length: 4 }).reduce<ReturnType<typeof worldWithNodes>>(
      (world) => afterPolls({ ...world, nowMs: world.nowMs + 7000 }, 1),
      afterPolls(worldWithNodes(3), 1),
    );
    expect(evaluateWorld(slowlyPolled).verdict).toBe('ok');
    const lag = lagAfter([{ lateShare: 0.9, lateMs: 25_000 }], slowlyPolled.facts);
    expect(lagText(lag, 3)).toBe('Local host is too busy: each node is checked every 9 s.');
  });

  it('blames the console, not the host, when the console uses a whole core', () => {
    const lag = lagAfter([{ lateShare: 0.6, lateMs: 9000, cpuShare: 0.97 }]);
    expect(lagText(lag, 1000)).toBe('This console is too slow for 1000 nodes: it checks each every 4 s.');
  });

  it('is reported if it accounts for 9 s of a 12 s poll, but not for 1 s of a 9 s poll or for most of a 1 s poll', () => {
    expect(lagOfPoll(9000, 1000)).toBeUndefined();
    expect(lagOfPoll(1000, 900)).toBeUndefined();
    expect(lagText(lagOfPoll(12_000, 9000), 3)).toBe(
      'Local host is too busy: one poll of 3 nodes took 12 s.',
    );
  });
});
