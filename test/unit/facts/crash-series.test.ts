/** Counts the crashes of a unit in the facts that systemd 252 gave about a process that ends after two seconds. */
import { describe, expect, test } from 'vitest';
import { applyObservations } from '../../../src/facts/fold-facts.ts';
import type { ClusterFacts } from '../../../src/model/cluster.ts';
import type { CrashSeries, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { START, unit, worldOf } from '../diagnose/world.ts';

const NODE = 'node01';
const NAME = 'fiberlb.service';
const { facts: empty } = worldOf(1);

/** The facts at this time on the node's clock, ms. */
type Shown = readonly [atMs: number, facts: Partial<UnitFacts>];

const waiting = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitHow: 1, exitCode: 3 };

const FIRST: readonly Shown[] = [
  [46_000, { restarts: 0, invocation: 'c7c7b', activeEnterMs: 45_521 }],
  [48_000, { ...waiting, restarts: 0, invocation: 'c7c7b', activeEnterMs: 45_521, activeExitMs: 47_546 }],
  [50_000, { restarts: 1, invocation: 'b4ecd', activeEnterMs: 49_674, activeExitMs: 47_546 }],
];
const SECOND: readonly Shown[] = [
  [52_000, { ...waiting, restarts: 1, invocation: 'b4ecd', activeEnterMs: 49_674, activeExitMs: 51_718 }],
  [54_000, { restarts: 2, invocation: 'a196c', activeEnterMs: 53_891, activeExitMs: 51_718 }],
];

const look = ([monotonicMs, facts]: Shown, bootId = 'a'): Observation => ({
  kind: 'units',
  node: NODE,
  snapshot: { atMs: START + monotonicMs, monotonicMs, bootId, units: [unit(NAME, facts)] },
});

const crashesIn = (facts: ClusterFacts): CrashSeries | undefined =>
  facts.units.get(NODE)?.units.find((one) => one.unit === NAME)?.crashes;

const counted = (...shown: readonly Shown[]): CrashSeries | undefined =>
  crashesIn(
    applyObservations(
      empty,
      shown.map((one) => look(one)),
    ),
  );

describe('the crashes of a unit', () => {
  test('are counted with the time between them and the last exit code', () => {
    expect(counted(...FIRST)).toMatchObject({ count: 1 });
    expect(counted(...FIRST, ...SECOND)).toMatchObject({
      count: 2,
      firstMs: 47_546,
      lastMs: 51_718,
      end: { result: 'exit-code', exitCode: 3 },
    });
  });

  test('are counted, too, when no snapshot shows the unit while it is down', () => {
    const up = [...FIRST, ...SECOND].filter(([, { active }]) => active === undefined);
    expect(counted(...up)).toMatchObject({ count: 2, firstMs: 47_546, lastMs: 51_718 });
  });

  test('are the same when systemd pushes each change', () => {
    const [first, ...more] = [...FIRST, ...SECOND];
    // systemd raises the count before the next run begins.
    const queued = { ...more[2]?.[1], restarts: 2, job: 7, stateChangeMs: 53_800 };
    const pushed = [...more.slice(0, 3), [53_800, queued] as const, ...more.slice(3)].map(
      ([atMs, facts]): Observation => ({
        kind: 'unit',
        node: NODE,
        atMs: START + atMs,
        unit: unit(NAME, { stateChangeMs: atMs, ...facts }),
      }),
    );
    expect(crashesIn(applyObservations(empty, [look(first as Shown), ...pushed]))).toMatchObject({
      count: 2,
    });
  });

  test.each([
    ['keeps the count of restarts (252)', 2],
    ['resets the count of restarts (257)', 0],
  ])('are forgotten after a restart by hand that %s', (_, restarts) => {
    const again = { restarts, invocation: '85dca', activeEnterMs: 60_789, activeExitMs: 60_164 };
    expect(counted(...FIRST, ...SECOND, [61_000, again])).toBeUndefined();
  });

  test('are forgotten after a stop, a reboot, and a while without a crash', () => {
    const [, up] = SECOND[1] as Shown;
    expect(counted(...FIRST, ...SECOND, [60_000, { active: 'inactive', sub: 'dead' }])).toBeUndefined();
    expect(counted(...FIRST, ...SECOND, [83_000, up])).toMatchObject({ count: 2 });
    expect(counted(...FIRST, ...SECOND, [84_000, up])).toBeUndefined();
    const booted = look([90_000, { ...up, restarts: 0 }], 'b');
    expect(
      crashesIn(applyObservations(empty, [...[...FIRST, ...SECOND].map((one) => look(one)), booted])),
    ).toBeUndefined();
  });

  test('are known at the first snapshot from the count of restarts', () => {
    const up = { restarts: 7, activeEnterMs: 53_000, activeExitMs: 50_000 };
    expect(counted([54_000, up])).toMatchObject({ count: 7 });
    expect(counted([90_000, up])).toMatchObject({ isPaused: true });
    expect(counted([360_000, up])).toBeUndefined();
    expect(counted([54_000, { ...up, restarts: 1 }])).toBeUndefined();
  });
});
