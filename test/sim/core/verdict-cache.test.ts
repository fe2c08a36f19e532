/**
 * Tests that the verdict cache, which reuses parts of the previous evaluation, never changes a result. A `World` holds
 * a topology, the observations so far and the current time.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { caseCount, minMatchingCases } from '../../helpers/cases.ts';
import { arbitraryHistories } from '../../unit/diagnose/arbitrary.ts';
import {
  advanceClock,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  refuseConnections,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

/** A copy of the state, for which nothing is cached. */
const withoutCache = (state: Cluster): Cluster => ({ ...state });

type BatchFilter = (batch: readonly Observation[], chance: () => number) => readonly Observation[];

const nodeOf = (one: Observation): string =>
  one.kind === 'probe' ? one.check.slice(one.check.indexOf('@') + 1, one.check.indexOf('#')) : one.node;

/** Ways to select a random part of a batch of observations. `chance` returns 0, 1, 2 or 3. */
const BATCH_FILTERS: Readonly<Record<string, BatchFilter>> = {
  'some of the facts': (batch, chance) => batch.filter(() => chance() < 2),
  'all facts about some of the nodes': (batch, chance) => {
    const selected = new Set([...new Set(batch.map(nodeOf))].filter(() => chance() < 1));
    return batch.filter((one) => selected.has(nodeOf(one)));
  },
  'one kind of facts': (batch, chance) => {
    const kind = (['probe', 'units', 'connection', 'probe'] as const)[chance()];
    return batch.filter((one) => one.kind === kind && chance() < 2);
  },
  'very few facts': (batch, chance) => batch.filter(() => chance() + chance() + chance() < 1),
};

/**
 * `evaluateNext` evaluates a world with and without the cache, expects equal results, and makes it the current world.
 */
const cacheChecker = (
  world: World,
): { readonly evaluateNext: (next: World) => Cluster; readonly currentWorld: () => World } => {
  let current = world;
  const evaluateNext = (next: World): Cluster => {
    const state = evaluateWorld(next);
    expect(state).toEqual(evaluateWorld({ ...next, previous: next.previous && withoutCache(next.previous) }));
    current = { ...next, previous: state };
    return state;
  };
  return { evaluateNext, currentWorld: () => current };
};

test.each(Object.entries(BATCH_FILTERS))(
  'cached and uncached verdicts are equal after an update of %s',
  async (_, filterBatch) => {
    let okCount = 0;
    await fc.assert(
      fc.property(
        arbitraryHistories,
        fc.array(fc.integer({ min: 0, max: 30_000 }), { minLength: 1, maxLength: 5 }),
        fc.iterator(fc.integer({ min: 0, max: 3 }), { minLength: Infinity }),
        ({ world, batches }, waits, chances) => {
          const chance = () => chances.next().value ?? 0;
          const { evaluateNext, currentWorld } = cacheChecker(world);
          for (const [round, batch] of batches.entries()) {
            // Most batches are applied only in part, so that many cached verdicts stay valid.
            const selected = round === 0 && chance() > 0 ? batch : filterBatch(batch, chance);
            okCount += evaluateNext(withObservations(advanceClock(currentWorld(), 2000), selected)).counts.ok;
            evaluateNext(currentWorld());
          }
          for (const wait of waits) evaluateNext(advanceClock(currentWorld(), wait));
          // The first batch once more, with its old times.
          const [firstBatch = []] = batches;
          evaluateNext(withObservations(currentWorld(), firstBatch));
        },
      ),
      { numRuns: caseCount(100, 8) },
    );
    expect(okCount).toBeGreaterThan(minMatchingCases(200));
  },
);

const unreachable =
  (node: string): CheckResponder =>
  (target, atMs) =>
    target.node === node ? failingProbe(atMs, 'timeout') : undefined;

test('a node whose checks time out becomes unreachable once its last systemd snapshot is outdated', () => {
  const silent = afterPolls(worldWithNodes(3), 3, unreachable('node02'));
  const { evaluateNext, currentWorld } = cacheChecker(
    withSnapshot(advanceClock(silent, 1000), 'node02', [makeUnit('chainfire')]),
  );
  expect(evaluateNext(currentWorld()).nodes.get('node02')?.reachable).toBe(true);
  expect(evaluateNext(advanceClock(currentWorld(), 1000)).nodes.get('node02')?.reachable).toBe(true);
  expect(evaluateNext(advanceClock(currentWorld(), 60_000)).nodes.get('node02')?.reachable).toBe(false);
});

/** Polls only these instances, 100 ms later. */
const pollOnly = (world: World, ids: readonly string[], answers: CheckResponder = () => undefined): World => {
  const next = advanceClock(world, 100);
  return withObservations(
    next,
    next.targets.flatMap((target) => {
      if (!ids.includes(target.instance)) return [];
      const result = answers(target, next.nowMs) ?? passingProbe(target, next.nowMs);
      return [{ kind: 'probe' as const, check: target.id, result }];
    }),
  );
};

test('a healthy instance mentions a dependency that is down only as long as it is down', () => {
  const { evaluateNext, currentWorld } = cacheChecker(afterPolls(worldWithNodes(3), 2));
  const dependant = () => currentWorld().previous?.instances.get('flaredb@node02');
  const dependency = ['chainfire@node02'];
  evaluateNext(currentWorld());
  expect(reasonText(dependant()?.reason)).toBe('');
  evaluateNext(pollOnly(currentWorld(), dependency, refuseConnections(...dependency)));
  evaluateNext(pollOnly(currentWorld(), dependency, refuseConnections(...dependency)));
  const okDespiteDependency = dependant();
  expect(reasonText(okDespiteDependency?.reason)).toBe('ok, but chainfire is down');
  evaluateNext(currentWorld());
  expect(dependant()).toBe(okDespiteDependency);
  evaluateNext(pollOnly(currentWorld(), dependency));
  expect(reasonText(dependant()?.reason)).toBe('');
});

test('a failed instance keeps its cached verdict, except for the seconds until its next restart', () => {
  const down = afterPolls(worldWithNodes(3), 3, refuseConnections('flaredb@node02', 'iam@node03'));
  const retried = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 3 } as const;
  const restartingUnit = makeUnit('flaredb', {
    ...retried,
    restarts: 4,
    inactiveEnterMs: 999_500,
    stateChangeMs: 999_500,
    restartMs: 10_000,
  });
  const failed = makeUnit('iam', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 });
  const { evaluateNext, currentWorld } = cacheChecker(
    withSnapshot(withSnapshot(down, 'node02', [restartingUnit]), 'node03', [failed]),
  );
  const instanceOf = (id: 'flaredb@node02' | 'iam@node03') => currentWorld().previous?.instances.get(id);
  evaluateNext(currentWorld());
  const restartingBefore = instanceOf('flaredb@node02');
  const failedBefore = instanceOf('iam@node03');
  expect([restartingBefore?.verdict, failedBefore?.verdict]).toEqual(['down', 'down']);
  expect(reasonText(restartingBefore?.reason)).toMatch(/next try in/u);
  evaluateNext(advanceClock(currentWorld(), 1000));
  expect(reasonText(instanceOf('flaredb@node02')?.reason)).not.toBe(restartingBefore?.reason);
  expect(instanceOf('iam@node03')).toBe(failedBefore);
});

test('an instance cached with an active unit shows the unit as failed as soon as systemd signals the failure', () => {
  const units = ['chainfire', 'flaredb', 'iam'].map((name) => makeUnit(name));
  const { evaluateNext, currentWorld } = cacheChecker(
    withSnapshot(afterPolls(worldWithNodes(3), 2), 'node02', units),
  );
  expect(evaluateNext(currentWorld()).instances.get('iam@node02')?.unit?.active).toBe('active');
  const { nowMs } = currentWorld();
  const failedUnit = makeUnit('iam', { active: 'failed', sub: 'failed', result: 'exit-code' });
  evaluateNext(
    withObservations(currentWorld(), [{ kind: 'unit', node: 'node02', unit: failedUnit, atMs: nowMs }]),
  );
  expect(currentWorld().previous?.instances.get('iam@node02')?.unit?.active).toBe('failed');
});

test('a new inventory, topology or set of options clears the cache', () => {
  const base = afterPolls(worldWithNodes(3), 2, refuseConnections('chainfire@node02'));
  const { evaluateNext, currentWorld } = cacheChecker(base);
  evaluateNext(currentWorld());
  const [first, ...others] = base.inventory.nodes;
  evaluateNext({ ...currentWorld(), inventory: { ...base.inventory, nodes: others } });
  expect(currentWorld().previous?.instances.has(`chainfire@${first?.name ?? ''}`)).toBe(false);
  evaluateNext({ ...currentWorld(), inventory: base.inventory });
  const withoutDependencies = base.topology.services.map((service) => ({ ...service, requires: [] }));
  const state = evaluateNext({
    ...currentWorld(),
    topology: { ...base.topology, services: withoutDependencies },
  });
  expect(reasonText(state.instances.get('flaredb@node02')?.reason)).toBe('');
  expect(
    evaluateNext({ ...advanceClock(base, 5000), options: { ...base.options, intervalMs: 500 } }).counts.ok,
  ).toBe(0);
});

test('the cache does not hide a certificate that is about to expire or data that becomes stale', () => {
  const certificate = { subject: 'CN=x', issuer: 'CN=y', names: [], notBeforeMs: 0 };
  const base = worldWithNodes(1);
  const endMs = base.nowMs + base.options.certificateWarnMs + 5000;
  const healthyWorld = afterPolls(base, 2, (target, atMs) => ({
    ...passingProbe(target, atMs),
    certificate: { ...certificate, notAfterMs: endMs },
  }));
  const first = evaluateWorld(healthyWorld);
  expect(first.headline.cause).toBeUndefined();
  const soon = advanceClock({ ...healthyWorld, previous: first }, 1500);
  expect(evaluateWorld(soon).headline.cause).toMatch(/certificate expires in/u);
  expect(evaluateWorld(advanceClock({ ...healthyWorld, previous: first }, 6500)).counts.unknown).toBe(9);
});
