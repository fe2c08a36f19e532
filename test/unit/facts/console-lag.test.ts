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
  it("no lag is reported when the console's timers run on time, even directly after an overload", () => {
    expect(lagAfter([{}])).toBeUndefined();
    expect(lagAfter([{ lateShare: 0.9, lateMs: 27_000 }, {}])).toBeUndefined();
  });

  it("when the console's timers are late, the tolerated age of data grows by at least the delay", () => {
    expect(lagAfter([{ lateMs: 900 }])).toEqual({ slackMs: 1000, stretch: 1, isCpuBound: false });
    expect(lagAfter([{ lateMs: 9000 }])?.slackMs).toBeGreaterThanOrEqual(9000);
    // The polls are further behind than the lost time: there are too many for one process.
    expect(lagAfter([{ lateMs: 30_000, behindMs: 100_000 }])?.slackMs).toBeGreaterThanOrEqual(100_000);
  });

  it('the poll interval doubles when timers are late 60 percent of the time, triples at 80 percent, and recovers with hysteresis', () => {
    const stretches = [0.6, 0.8, 0.65, 0.55, 0.4, 0.3].map(
      (_share, index, all) =>
        lagAfter(all.slice(0, index + 1).map((share) => ({ lateShare: share, lateMs: 9000 })))?.stretch,
    );
    expect(stretches).toEqual([2, 3, 3, 2, 2, 1]);
  });

  it('a small change in timer delay returns the same lag object, so that cached verdicts stay valid', () => {
    const load = { ...IDLE_LOAD, lateShare: 0.9, lateMs: 25_000 };
    const lag = lagAfter([load]);
    expect(lag).toBeDefined();
    const next = { ...load, lateMs: 26_000 };
    expect(lag && lagOf(next, facts, { ...EVALUATION_OPTIONS, lag })).toBe(lag);
  });

  it('when a busy local host delays the polls, the lag message states the actual poll interval', () => {
    const slowlyPolled = Array.from({ length: 4 }).reduce<ReturnType<typeof worldWithNodes>>(
      (world) => afterPolls({ ...world, nowMs: world.nowMs + 7000 }, 1),
      afterPolls(worldWithNodes(3), 1),
    );
    expect(evaluateWorld(slowlyPolled).verdict).toBe('ok');
    const lag = lagAfter([{ lateShare: 0.9, lateMs: 25_000 }], slowlyPolled.facts);
    expect(lagText(lag, 3)).toBe('Local host is too busy: each node is checked every 9 s.');
  });

  it('the lag message blames the console, not the host, when the console uses a whole core', () => {
    const lag = lagAfter([{ lateShare: 0.6, lateMs: 9000, cpuShare: 0.97 }]);
    expect(lagText(lag, 1000)).toBe('This console is too slow for 1000 nodes: it checks each every 4 s.');
  });

  it('a poll that takes 12 s mostly because of local delay is reported as lag, but a quick poll or a small local delay is not', () => {
    expect(lagOfPoll(9000, 1000)).toBeUndefined();
    expect(lagOfPoll(1000, 900)).toBeUndefined();
    expect(lagText(lagOfPoll(12_000, 9000), 3)).toBe(
      'Local host is too busy: one poll of 3 nodes took 12 s.',
    );
  });
});
