import fc from 'fast-check';
import { expect, test } from 'vitest';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { cases, enough } from '../../helpers/cases.ts';
import { histories } from '../../unit/diagnose/arbitrary.ts';
import {
  type Answers,
  fail,
  judged,
  later,
  looked,
  pass,
  rounds,
  seen,
  silentOn,
  unit,
  type World,
  worldOf,
} from '../../unit/diagnose/world.ts';

/** A copy of the state, for which nothing is cached. */
const forgotten = (state: Cluster): Cluster => ({ ...state });

type Tell = (batch: readonly Observation[], chance: () => number) => readonly Observation[];

const nodeOf = (one: Observation): string =>
  one.kind === 'probe' ? one.check.slice(one.check.indexOf('@') + 1, one.check.indexOf('#')) : one.node;

/** `chance` gives 0, 1, 2 or 3. */
const TELLS: Readonly<Record<string, Tell>> = {
  'some of the facts': (batch, chance) => batch.filter(() => chance() < 2),
  'all facts about some of the nodes': (batch, chance) => {
    const reported = new Set([...new Set(batch.map(nodeOf))].filter(() => chance() < 1));
    return batch.filter((one) => reported.has(nodeOf(one)));
  },
  'one kind of facts': (batch, chance) => {
    const kind = (['probe', 'units', 'connection', 'probe'] as const)[chance()];
    return batch.filter((one) => one.kind === kind && chance() < 2);
  },
  'very few facts': (batch, chance) => batch.filter(() => chance() + chance() + chance() < 1),
};

/** Judges each world with and without the cache of the previous one, and compares the results. */
const compared = (world: World): { readonly step: (next: World) => Cluster; readonly now: () => World } => {
  let current = world;
  const step = (next: World): Cluster => {
    const state = judged(next);
    expect(state).toEqual(judged({ ...next, previous: next.previous && forgotten(next.previous) }));
    current = { ...next, previous: state };
    return state;
  };
  return { step, now: () => current };
};

test.each(Object.entries(TELLS))('a cached verdict equals a new one after %s', (_, tell) => {
  let ok = 0;
  fc.assert(
    fc.property(
      histories,
      fc.array(fc.integer({ min: 0, max: 30_000 }), { minLength: 1, maxLength: 5 }),
      fc.infiniteStream(fc.integer({ min: 0, max: 3 })),
      ({ world, batches }, waits, chances) => {
        const chance = () => chances.next().value ?? 0;
        const { step, now } = compared(world);
        for (const [round, batch] of batches.entries()) {
          // Most batches are applied only in part, so that many cached verdicts stay valid.
          const reported = round === 0 && chance() > 0 ? batch : tell(batch, chance);
          ok += step(seen(later(now(), 2000), reported)).counts.ok;
          step(now());
        }
        for (const wait of waits) step(later(now(), wait));
        // The first batch once more, with its old times.
        const [thought = []] = batches;
        step(seen(now(), thought));
      },
    ),
    { numRuns: cases(100, 8) },
  );
  expect(ok).toBeGreaterThan(enough(200));
});

const unreachable =
  (node: string): Answers =>
  (target, atMs) =>
    target.node === node ? fail(atMs, 'timeout') : undefined;

test('a node that only its last snapshot shows as reachable becomes unreachable when that is outdated', () => {
  const silent = rounds(worldOf(3), 3, unreachable('node02'));
  const { step, now } = compared(looked(later(silent, 1000), 'node02', [unit('chainfire')]));
  expect(step(now()).nodes.get('node02')?.reachable).toBe(true);
  expect(step(later(now(), 1000)).nodes.get('node02')?.reachable).toBe(true);
  expect(step(later(now(), 60_000)).nodes.get('node02')?.reachable).toBe(false);
});

/** Polls only these instances, 100 ms later. */
const only = (world: World, ids: readonly string[], answers: Answers = () => undefined): World => {
  const next = later(world, 100);
  return seen(
    next,
    next.targets.flatMap((target) => {
      if (!ids.includes(target.instance)) return [];
      const result = answers(target, next.nowMs) ?? pass(target, next.nowMs);
      return [{ kind: 'probe' as const, check: target.id, result }];
    }),
  );
};

test('a healthy instance mentions a dependency that is down only as long as it is down', () => {
  const { step, now } = compared(rounds(worldOf(3), 2));
  const child = () => now().previous?.instances.get('flaredb@node02');
  const parent = ['chainfire@node02'];
  step(now());
  expect(reasonText(child()?.reason)).toBe('');
  step(only(now(), parent, silentOn(...parent)));
  step(only(now(), parent, silentOn(...parent)));
  const defiant = child();
  expect(reasonText(defiant?.reason)).toBe('ok, but chainfire is down');
  step(now());
  expect(child()).toBe(defiant);
  step(only(now(), parent));
  expect(reasonText(child()?.reason)).toBe('');
});

test('a failed instance keeps its cached verdict, except for the seconds until its next restart', () => {
  const down = rounds(worldOf(3), 3, silentOn('flaredb@node02', 'iam@node03'));
  const retried = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 3 } as const;
  const trying = unit('flaredb', {
    ...retried,
    restarts: 4,
    inactiveEnterMs: 999_500,
    stateChangeMs: 999_500,
    restartMs: 10_000,
  });
  const failed = unit('iam', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 });
  const { step, now } = compared(looked(looked(down, 'node02', [trying]), 'node03', [failed]));
  const at = (id: 'flaredb@node02' | 'iam@node03') => now().previous?.instances.get(id);
  step(now());
  const counted = at('flaredb@node02');
  const still = at('iam@node03');
  expect([counted?.verdict, still?.verdict]).toEqual(['down', 'down']);
  expect(reasonText(counted?.reason)).toMatch(/next try in/u);
  step(later(now(), 1000));
  expect(reasonText(at('flaredb@node02')?.reason)).not.toBe(counted?.reason);
  expect(at('iam@node03')).toBe(still);
});

test('a pushed unit state replaces the cached one', () => {
  const units = ['chainfire', 'flaredb', 'iam'].map((name) => unit(name));
  const { step, now } = compared(looked(rounds(worldOf(3), 2), 'node02', units));
  expect(step(now()).instances.get('iam@node02')?.unit?.active).toBe('active');
  const { nowMs } = now();
  const gone = unit('iam', { active: 'failed', sub: 'failed', result: 'exit-code' });
  step(seen(now(), [{ kind: 'unit', node: 'node02', unit: gone, atMs: nowMs }]));
  expect(now().previous?.instances.get('iam@node02')?.unit?.active).toBe('failed');
});

test('a new inventory, topology or set of options clears the cache', () => {
  const base = rounds(worldOf(3), 2, silentOn('chainfire@node02'));
  const { step, now } = compared(base);
  step(now());
  const [first, ...others] = base.inventory.nodes;
  step({ ...now(), inventory: { ...base.inventory, nodes: others } });
  expect(now().previous?.instances.has(`chainfire@${first?.name ?? ''}`)).toBe(false);
  step({ ...now(), inventory: base.inventory });
  const loose = base.topology.services.map((service) => ({ ...service, requires: [] }));
  const state = step({ ...now(), topology: { ...base.topology, services: loose } });
  expect(reasonText(state.instances.get('flaredb@node02')?.reason)).toBe('');
  expect(step({ ...later(base, 5000), options: { ...base.options, intervalMs: 500 } }).counts.ok).toBe(0);
});

test('the cache does not hide a certificate that is about to expire or data that becomes stale', () => {
  const certificate = { subject: 'CN=x', issuer: 'CN=y', names: [], notBeforeMs: 0 };
  const base = worldOf(1);
  const endMs = base.nowMs + base.options.certificateWarnMs + 5000;
  const well = rounds(base, 2, (target, atMs) => ({
    ...pass(target, atMs),
    certificate: { ...certificate, notAfterMs: endMs },
  }));
  const first = judged(well);
  expect(first.headline.cause).toBeUndefined();
  const soon = later({ ...well, previous: first }, 1500);
  expect(judged(soon).headline.cause).toMatch(/certificate expires in/u);
  expect(judged(later({ ...well, previous: first }, 6500)).counts.unknown).toBe(9);
});
