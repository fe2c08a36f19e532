/**
 * Tests the counting of crashes, with unit states that systemd 252 reported for a process that exits after two
 * seconds.
 */
import { describe, expect, test } from 'vitest';
import { linesSinceFreshStart } from '../../../src/facts/crash-series.ts';
import { applyObservations } from '../../../src/facts/fold-facts.ts';
import type { ClusterFacts } from '../../../src/model/cluster.ts';
import type { CrashSeries, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { makeUnit, START_MS, worldWithNodes } from '../diagnose/world.ts';

const NODE = 'node01';
const NAME = 'fiberlb.service';
const { facts: initialFacts } = worldWithNodes(1);

/** The facts at this time on the node's clock, ms. */
type TimedState = readonly [atMs: number, facts: Partial<UnitFacts>];

const awaitingRestart = {
  active: 'activating',
  sub: 'auto-restart',
  result: 'exit-code',
  execMainCode: 1,
  exitCode: 3,
};

const FIRST_CRASH: readonly TimedState[] = [
  [46_000, { restarts: 0, invocation: 'c7c7b', activeEnterMs: 45_521 }],
  [
    48_000,
    { ...awaitingRestart, restarts: 0, invocation: 'c7c7b', activeEnterMs: 45_521, activeExitMs: 47_546 },
  ],
  [50_000, { restarts: 1, invocation: 'b4ecd', activeEnterMs: 49_674, activeExitMs: 47_546 }],
];
const SECOND_CRASH: readonly TimedState[] = [
  [
    52_000,
    { ...awaitingRestart, restarts: 1, invocation: 'b4ecd', activeEnterMs: 49_674, activeExitMs: 51_718 },
  ],
  [54_000, { restarts: 2, invocation: 'a196c', activeEnterMs: 53_891, activeExitMs: 51_718 }],
];

const snapshotOf = ([monotonicMs, facts]: TimedState, bootId = 'a'): Observation => ({
  kind: 'units',
  node: NODE,
  snapshot: { atMs: START_MS + monotonicMs, monotonicMs, bootId, units: [makeUnit(NAME, facts)] },
});

const crashesIn = (facts: ClusterFacts): CrashSeries | undefined =>
  facts.units.get(NODE)?.units.find((one) => one.unit === NAME)?.crashes;

const crashesAfter = (...states: readonly TimedState[]): CrashSeries | undefined =>
  crashesIn(
    applyObservations(
      initialFacts,
      states.map((one) => snapshotOf(one)),
    ),
  );

describe('the failures in the log that belong to the present series', () => {
  const FAILURE = "notes.service: Failed with result 'exit-code'.";
  const failureTimesIn = (...lines: readonly (readonly [monotonicMs: number, text: string])[]) =>
    linesSinceFreshStart(
      lines.map(([monotonicMs, text]) => ({
        unit: NAME,
        atMs: 0,
        priority: 6,
        from: 'systemd',
        monotonicMs,
        text,
      })),
    ).flatMap(({ text, monotonicMs }) => (text === FAILURE ? monotonicMs : []));

  test('an error at a requested stop is no crash', () => {
    const stop = [
      [742_737, 'Stopping notes.service...'],
      [742_772, FAILURE],
      [742_773, 'Stopped notes.service.'],
    ] as const;
    expect(failureTimesIn(...stop, [744_800, 'Started notes.service.'], [750_000, FAILURE])).toEqual([
      750_000,
    ]);
    expect(failureTimesIn(...stop.slice(0, 2))).toEqual([]);
  });

  test('the crashes of an earlier boot are left out', () => {
    expect(failureTimesIn([90_000, FAILURE], [5000, 'Started notes.service.'], [70_000, FAILURE])).toEqual([
      70_000,
    ]);
  });
});

describe('the crashes of a unit', () => {
  test('the exit code of a crash is kept when systemd 257 resets it just before the next start', () => {
    const queued = { ...FIRST_CRASH[1]?.[1], sub: 'auto-restart-queued', result: 'success', restarts: 1 };
    expect(crashesAfter(...FIRST_CRASH.slice(0, 2), [49_600, queued])?.end).toMatchObject({
      result: 'exit-code',
    });
  });

  test('repeated crashes of a unit are recorded with their count, first and last times, and last exit code', () => {
    expect(crashesAfter(...FIRST_CRASH)).toMatchObject({ count: 1 });
    expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH)).toMatchObject({
      count: 2,
      firstMs: 47_546,
      lastMs: 51_718,
      end: { result: 'exit-code', exitCode: 3 },
    });
  });

  test('crashes are counted even if every snapshot shows the unit as running', () => {
    const running = [...FIRST_CRASH, ...SECOND_CRASH].filter(([, { active }]) => active === undefined);
    expect(crashesAfter(...running)).toMatchObject({ count: 2, firstMs: 47_546, lastMs: 51_718 });
  });

  test('each crash is counted once when systemd pushes the state changes of a unit', () => {
    const [first, ...more] = [...FIRST_CRASH, ...SECOND_CRASH];
    // systemd raises the count before the next run begins.
    const queued = { ...more[2]?.[1], restarts: 2, job: 7, stateChangeMs: 53_800 };
    const pushed = [...more.slice(0, 3), [53_800, queued] as const, ...more.slice(3)].map(
      ([atMs, facts]): Observation => ({
        kind: 'unit',
        node: NODE,
        atMs: START_MS + atMs,
        unit: makeUnit(NAME, { stateChangeMs: atMs, ...facts }),
      }),
    );
    expect(
      crashesIn(applyObservations(initialFacts, [snapshotOf(first as TimedState), ...pushed])),
    ).toMatchObject({
      count: 2,
    });
  });

  test.each([
    ['keeps the count of restarts (252)', 2],
    ['resets the count of restarts (257)', 0],
  ])(
    'a manual restart clears the recorded crashes of a unit in any systemd version: systemd %s',
    (_, restarts) => {
      const manuallyRestarted = {
        restarts,
        invocation: '85dca',
        activeEnterMs: 60_789,
        activeExitMs: 60_164,
      };
      expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [61_000, manuallyRestarted])).toBeUndefined();
    },
  );

  test('a loop of starts that fail at once is over after 8 s of running, however long RestartSec= is', () => {
    const running = { ...SECOND_CRASH[1]?.[1], restartMs: 4000 };
    expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [61_000, running])).toMatchObject({ count: 2 });
    expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [62_000, running])).toBeUndefined();
  });

  test('the recorded crashes of a unit are cleared by a stop, a reboot or a run of five times the usual length', () => {
    const [, running] = SECOND_CRASH[1] as TimedState;
    expect(
      crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [60_000, { active: 'inactive', sub: 'dead' }]),
    ).toBeUndefined();
    expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [74_000, running])).toMatchObject({ count: 2 });
    expect(crashesAfter(...FIRST_CRASH, ...SECOND_CRASH, [75_000, running])).toBeUndefined();
    const booted = snapshotOf([90_000, { ...running, restarts: 0 }], 'b');
    expect(
      crashesIn(
        applyObservations(initialFacts, [
          ...[...FIRST_CRASH, ...SECOND_CRASH].map((one) => snapshotOf(one)),
          booted,
        ]),
      ),
    ).toBeUndefined();
  });

  test("if the first snapshot shows several recent restarts, the crash count is taken from systemd's restart counter", () => {
    const running = { restarts: 7, activeEnterMs: 53_000, activeExitMs: 50_000 };
    expect(crashesAfter([54_000, running])).toMatchObject({ count: 7 });
    expect(crashesAfter([90_000, running])).toMatchObject({ isPaused: true });
    expect(crashesAfter([360_000, running])).toBeUndefined();
    expect(crashesAfter([54_000, { ...running, restarts: 1 }])).toMatchObject({ count: 1 });
    expect(crashesAfter([54_000, { ...running, restarts: 0 }])).toBeUndefined();
  });
});
