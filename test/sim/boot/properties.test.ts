/**
 * Properties of the boot progress that hold for every boot and for random facts. A `World` holds a topology, the
 * observations so far and the current time.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { BootProgress } from '../../../src/diagnose/first-boot/boot-types.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import type { Observation, UnitFacts } from '../../../src/model/observation.ts';
import { watchedUnits } from '../../../src/model/topology/graph.ts';
import type { UnitName } from '../../../src/model/topology.ts';
import { caseCount } from '../../helpers/cases.ts';
import { arbitraryHistories, replayHistory } from '../../unit/diagnose/arbitrary.ts';
import {
  evaluateWorld,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

const expectConsistentProgress = (progress: BootProgress): void => {
  expect(progress.done).toBeGreaterThanOrEqual(0);
  expect(progress.done).toBeLessThanOrEqual(progress.total);
  expect(progress.phase === 'ready').toBe(progress.done === progress.total && progress.phase !== 'unseen');
  if (progress.etaMs !== undefined) {
    expect(progress.etaMs).toBeGreaterThanOrEqual(0);
    expect(progress.etaMs).toBeLessThan(Number.POSITIVE_INFINITY);
    expect(progress.heldBy).toBeDefined();
  }
  if (progress.heldBy !== undefined) {
    const { node, unit: blockingUnit } = progress.heldBy;
    const entry = progress.nodes
      .find((one) => one.node === node)
      ?.entries.find((one) => one.unit === blockingUnit);
    expect(entry?.state).toBeDefined();
    expect(entry?.state).not.toBe('done');
  }
  for (const { entries, remainingMs } of progress.nodes) {
    expect(remainingMs ?? 0).toBeGreaterThanOrEqual(0);
    for (const { state, beginMs, endMs, elapsedMs, expectedMs, expected } of entries) {
      for (const ms of [beginMs, endMs, elapsedMs]) expect(ms ?? 0).toBeGreaterThanOrEqual(0);
      if (expected !== undefined) expect(expected.endMs).toBeGreaterThanOrEqual(expected.beginMs);
      if (state === 'late') expect(elapsedMs).toBeGreaterThan(2 * (expectedMs ?? 0));
    }
  }
};

describe('the boot progress of a random cluster', () => {
  test('the boot progress of a random cluster has step counts, times and a phase that agree with each other', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => {
        for (const world of replayHistory(history, evaluateWorld)) {
          expectConsistentProgress(bootProgress(evaluateWorld(world)));
        }
      }),
      { numRuns: caseCount(30, 4) },
    );
  });
});

/** When each unit of a node starts and is active, ms after the boot began, in an order that systemd allows. */
type Schedule = ReadonlyMap<UnitName, { readonly beginMs: number; readonly endMs: number }>;

/** Schedules each unit after its predecessors. `factors` scale the documented start times. */
const scheduleOf = (world: World, factors: readonly number[]): Schedule => {
  const { services, firstBoot } = world.topology;
  const definitions = [...services, ...firstBoot.steps];
  const schedule = new Map<UnitName, { beginMs: number; endMs: number }>();
  while (schedule.size < definitions.length) {
    for (const [index, one] of definitions.entries()) {
      const names = definitions.map((other) => other.unit);
      const after = [
        ...one.after,
        ...firstBoot.steps.filter((step) => step.before.includes(one.unit)).map((step) => step.unit),
      ];
      const predecessors = after.filter((name) => names.includes(name));
      if (schedule.has(one.unit) || predecessors.some((name) => !schedule.has(name))) continue;
      const beginMs = Math.max(0, ...predecessors.map((name) => schedule.get(name)?.endMs ?? 0));
      const tookMs = one.type === 'simple' ? 0 : (one.startMs ?? 1000) * (factors[index] ?? 1);
      schedule.set(one.unit, { beginMs, endMs: beginMs + tookMs });
    }
  }
  return schedule;
};

const BOOT_START_MS = 500_000;

/** The systemd state of a unit at this time of its schedule. */
const unitAt = (name: UnitName, schedule: Schedule, nowMs: number): UnitFacts => {
  const { beginMs, endMs } = schedule.get(name) ?? { beginMs: 0, endMs: 0 };
  const since = { inactiveExitMs: BOOT_START_MS + beginMs, stateChangeMs: BOOT_START_MS + beginMs };
  if (nowMs >= endMs) return makeUnit(name, { ...since, activeEnterMs: BOOT_START_MS + endMs });
  if (nowMs >= beginMs) return makeUnit(name, { ...since, active: 'activating', sub: 'start', job: 7 });
  return makeUnit(name, { active: 'inactive', sub: 'dead', job: 7 });
};

/** Adds a snapshot of each booting node, `afterMs` after START. `lags` says how much later each node boots. */
const withBootSnapshots = (
  world: World,
  schedules: readonly Schedule[],
  lags: readonly number[],
  afterMs: number,
) => {
  const nowMs = START_MS + afterMs;
  const polls = world.inventory.nodes.flatMap((node, index): Observation[] => {
    const sinceMs = afterMs - (lags[index] ?? 0);
    const schedule = schedules[index];
    if (sinceMs < 0 || schedule === undefined) return [];
    const units = watchedUnits(world.topology, node).map((name) => unitAt(name, schedule, sinceMs));
    const isOver = units.every((one) => one.active === 'active');
    const snapshot = {
      atMs: nowMs,
      monotonicMs: BOOT_START_MS + sinceMs,
      systemState: isOver ? 'running' : 'starting',
      units,
    };
    return [{ kind: 'units', node: node.name, snapshot }];
  });
  return { ...withObservations(world, polls), nowMs };
};

describe('a boot without faults', () => {
  const units = worldWithNodes().topology.services.length + worldWithNodes().topology.firstBoot.steps.length;
  const boots = fc.record({
    factors: fc.array(
      fc.array(fc.double({ min: 0.05, max: 1.95, noNaN: true }), { minLength: units, maxLength: units }),
      { minLength: 3, maxLength: 3 },
    ),
    lags: fc.array(fc.integer({ min: 0, max: 9000 }), { minLength: 3, maxLength: 3 }),
    stepMs: fc.integer({ min: 700, max: 5000 }),
  });

  test('a boot without faults never loses progress, and ends ready with its real duration', async () => {
    await fc.assert(
      fc.property(boots, ({ factors, lags, stepMs }) => {
        let world = worldWithNodes(3);
        const schedules = factors.map((list) => scheduleOf(world, list));
        const ends = schedules.map(
          (schedule, index) =>
            (lags[index] ?? 0) + Math.max(...[...schedule.values()].map(({ endMs }) => endMs)),
        );
        const readyMs = Math.max(...ends);
        const firstMs = Math.min(...lags);
        let done = 0;
        for (let afterMs = firstMs; afterMs < readyMs + 2 * stepMs; afterMs += stepMs) {
          world = withBootSnapshots(world, schedules, lags, afterMs);
          const progress = bootProgress(evaluateWorld(world));
          expectConsistentProgress(progress);
          expect(progress.done).toBeGreaterThanOrEqual(done);
          done = progress.done;
          for (const { state } of progress.nodes.flatMap((node) => node.entries)) {
            expect(['failed', 'not-started', 'late']).not.toContain(state);
          }
          // iam answers no check here, so it counts as starting for its documented time.
          if (afterMs >= readyMs + 5000) expect(progress.phase).toBe('ready');
          if (progress.phase === 'ready') expect(progress.tookMs).toBeCloseTo(readyMs - firstMs, 3);
        }
      }),
      { numRuns: caseCount(25, 4) },
    );
  });
});
