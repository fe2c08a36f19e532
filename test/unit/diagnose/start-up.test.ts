/**
 * Tests the grace period in which a unit that has just started counts as starting although its checks fail. The
 * expected start times are 10 s for chainfire and 3 s for flashdns. `activeFor(a, b)` describes a unit that has been
 * active for a ms, after a start that took b ms.
 */

import { describe, expect, test } from 'vitest';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { saying } from '../../helpers/saying.ts';
import {
  type Answers,
  activeFor,
  fail,
  instanceIn,
  judged,
  later,
  looked,
  NODE_CLOCK_MS,
  pass,
  round,
  rounds,
  START,
  seen,
  sick,
  silentOn,
  unit,
  type World,
  worldOf,
} from './world.ts';

const healthyWorld = (): World => rounds(worldOf(3), 3);

describe('a service that has just started', () => {
  const FLASHDNS = 'flashdns@node02';
  const flashdnsWithUnit = (world: World, facts: Partial<UnitFacts>) =>
    instanceIn(looked(world, 'node02', [unit('flashdns', facts)]), FLASHDNS);

  test('is starting, whatever its checks showed before the start', () => {
    const before = later(rounds(healthyWorld(), 2, silentOn(FLASHDNS)), 1500);
    expect(flashdnsWithUnit(before, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    const returns503 = later(
      rounds(healthyWorld(), 2, (target, atMs) =>
        target.instance === FLASHDNS ? sick(atMs, { status: 'degraded' }) : undefined,
      ),
      1500,
    );
    expect(flashdnsWithUnit(returns503, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    expect(flashdnsWithUnit(returns503, activeFor(5000, 90_000))).toMatchObject({ verdict: 'degraded' });
  });

  test('is still starting when only one of its two checks passes', () => {
    const before = rounds(healthyWorld(), 2, silentOn(FLASHDNS));
    const now = later(before, 1500);
    const passing = seen(
      now,
      now.targets.flatMap((target) =>
        target.instance === FLASHDNS && target.spec.kind === 'dns'
          ? [{ kind: 'probe', check: target.id, result: pass(target, now.nowMs) } as const]
          : [],
      ),
    );
    expect(instanceIn(passing, FLASHDNS)).toMatchObject({ verdict: 'degraded', label: 'https' });
    expect(flashdnsWithUnit(passing, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    // This snapshot is a moment older, from before the unit was active.
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 };
    expect(flashdnsWithUnit(passing, starting)).toMatchObject({
      verdict: 'starting',
      reason: saying('0:02 of about 0:03'),
    });
  });

  const CHAINFIRE = 'chainfire@node02';
  const reportsNoLeader: Answers = (target, atMs) =>
    target.instance === CHAINFIRE ? sick(atMs, { raft: 'candidate', term: 1 }) : undefined;
  const chainfireWithUnit = (world: World, facts: Partial<UnitFacts>) =>
    instanceIn(looked(world, 'node02', [unit('chainfire', facts)]), CHAINFIRE);

  test('is starting, not degraded, on a 503 response until twice its start time has passed', () => {
    const world = rounds(healthyWorld(), 2, reportsNoLeader);
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('503 no leader, term 1'),
      label: 'no leader',
      raft: 'candidate',
    });
    // The expected start time is 10 s. After twice that, the 503 response counts.
    expect(chainfireWithUnit(world, activeFor(10_000, 10_000)).verdict).toBe('starting');
    expect(chainfireWithUnit(world, activeFor(10_001, 10_000))).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 no leader, term 1'),
    });
    expect(chainfireWithUnit(world, activeFor(2000, 10_000, { timeoutStartMs: 11_000 })).verdict).toBe(
      'degraded',
    );
  });

  test('is starting while its unit is still activating, and late after twice its start time', () => {
    const world = rounds(healthyWorld(), 2, reportsNoLeader);
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 7000 };
    expect(chainfireWithUnit(world, starting)).toMatchObject({
      verdict: 'starting',
      reason: saying('503 no leader, term 1'),
    });
    expect(chainfireWithUnit(world, { ...starting, inactiveExitMs: NODE_CLOCK_MS - 21_000 })).toMatchObject({
      verdict: 'late',
      reason: saying('0:21 (expected 0:10)'),
    });
  });

  test('is starting while it refuses connections, and shows how long the start takes', () => {
    const world = rounds(healthyWorld(), 2, silentOn(CHAINFIRE));
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('0:12 (expected 0:10), refused'),
      label: '0:12',
    });
    expect(chainfireWithUnit(world, activeFor(11_000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: saying('refused'),
    });
  });

  test('is late, not down, while it refuses connections in a boot, for 90 s at most', () => {
    const world = rounds(healthyWorld(), 2, silentOn(CHAINFIRE));
    const verdictAfter = (upMs: number) => {
      const units = [unit('chainfire', activeFor(upMs, 10_000))];
      const snapshot = { atMs: world.nowMs, monotonicMs: NODE_CLOCK_MS, units, systemState: 'starting' };
      return instanceIn(seen(world, [{ kind: 'units', node: 'node02', snapshot }]), CHAINFIRE).verdict;
    };
    expect([11_000, 81_000].map(verdictAfter)).toEqual(['late', 'down']);
  });

  test('is starting while it refuses connections in a boot, before the clock of its node is known', () => {
    const world = rounds(healthyWorld(), 2, silentOn(CHAINFIRE));
    const snapshot = {
      atMs: world.nowMs,
      units: [unit('chainfire', activeFor(100, 10_000))],
      systemState: 'starting',
    };
    expect(instanceIn(seen(world, [{ kind: 'units', node: 'node02', snapshot }]), CHAINFIRE).verdict).toBe(
      'starting',
    );
  });

  test('is not degraded by 503 responses from its start-up until a newer check fails', () => {
    const world = looked(rounds(healthyWorld(), 2, reportsNoLeader), 'node02', [
      unit('chainfire', activeFor(2000, 10_000)),
    ]);
    const afterGracePeriod = looked(
      later(world, 12_000),
      'node02',
      [unit('chainfire', activeFor(2000, 10_000))],
      NODE_CLOCK_MS + 12_000,
    );
    expect(instanceIn(afterGracePeriod, CHAINFIRE).verdict).toBe('starting');
    expect(instanceIn(rounds(afterGracePeriod, 2, reportsNoLeader), CHAINFIRE).verdict).toBe('degraded');
  });

  test('is down at once if its certificate has expired', () => {
    const world = rounds(healthyWorld(), 2, (target, atMs) =>
      target.instance === CHAINFIRE ? fail(atMs, 'tls-expired') : undefined,
    );
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: saying('certificate expired'),
    });
  });

  test('gets no more grace period once it was healthy, until it starts again', () => {
    const chainfireActiveFor = (upMs: number) => unit('chainfire', activeFor(upMs, 10_000));
    const started = looked(rounds(healthyWorld(), 2, reportsNoLeader), 'node02', [chainfireActiveFor(1000)]);
    expect(instanceIn(started, CHAINFIRE).verdict).toBe('starting');
    const recovered = looked(round(started), 'node02', [chainfireActiveFor(3000)], NODE_CLOCK_MS);
    const provenHealthy = { ...recovered, previous: judged(recovered) };
    expect(instanceIn(provenHealthy, CHAINFIRE)).toMatchObject({ verdict: 'ok', healthyRunStartMs: 997_000 });
    const failingAgain = looked(
      rounds(provenHealthy, 2, reportsNoLeader),
      'node02',
      [chainfireActiveFor(3000)],
      NODE_CLOCK_MS + 2000,
    );
    expect(instanceIn(failingAgain, CHAINFIRE)).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 no leader, term 1'),
    });
    const restarted = looked(
      { ...failingAgain, previous: judged(failingAgain) },
      'node02',
      [unit('chainfire', activeFor(-1500, 0))],
      NODE_CLOCK_MS + 2000,
    );
    expect(instanceIn(restarted, CHAINFIRE).verdict).toBe('starting');
  });

  test('is not proven healthy by a check that passed before the start', () => {
    const world = looked(later(healthyWorld(), 1500), 'node02', [unit('chainfire', activeFor(1000, 90_000))]);
    expect(instanceIn(world, CHAINFIRE).verdict).toBe('ok');
    expect(instanceIn(world, CHAINFIRE).healthyRunStartMs).toBeUndefined();
  });

  test('gets no grace period in a crash loop', () => {
    const world = rounds(healthyWorld(), 2, silentOn(CHAINFIRE));
    expect(chainfireWithUnit(world, activeFor(1000, 3000, { restarts: 1 })).verdict).toBe('starting');
    expect(chainfireWithUnit(world, activeFor(1000, 3000, { restarts: 2 })).verdict).toBe('down');
    expect(chainfireWithUnit(later(world, 1500), activeFor(1000, 3000, { restarts: 2 })).verdict).toBe(
      'down',
    );
    expect(
      chainfireWithUnit(rounds(healthyWorld(), 2, reportsNoLeader), activeFor(1000, 3000, { restarts: 2 }))
        .verdict,
    ).toBe('degraded');
  });

  test('gets no grace period without systemd data and the clock of the node', () => {
    expect(instanceIn(rounds(healthyWorld(), 2, reportsNoLeader), CHAINFIRE).verdict).toBe('degraded');
    expect(instanceIn(rounds(healthyWorld(), 2, silentOn(CHAINFIRE)), CHAINFIRE).verdict).toBe('down');
    // This snapshot lacks the node's clock.
    const clockless = seen(rounds(healthyWorld(), 2, reportsNoLeader), [
      {
        kind: 'units',
        node: 'node02',
        snapshot: { atMs: START + 8000, units: [unit('chainfire', activeFor(2000, 10_000))] },
      },
    ]);
    expect(instanceIn(clockless, CHAINFIRE).verdict).toBe('degraded');
  });
});
