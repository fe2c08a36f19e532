/** Checks how failing checks are judged when the unit has just started. */
import { describe, expect, test } from 'vitest';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { saying } from '../../helpers/saying.ts';
import {
  type Answers,
  activeFor,
  fail,
  judged,
  later,
  looked,
  instanceIn as of,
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

const healthy = (): World => rounds(worldOf(3), 3);

describe('a service that has just started', () => {
  const DNS = 'flashdns@node02';
  const dnsUp = (world: World, facts: Partial<UnitFacts>) =>
    of(looked(world, 'node02', [unit('flashdns', facts)]), DNS);

  test('is starting, whatever its checks showed before the start', () => {
    const before = later(rounds(healthy(), 2, silentOn(DNS)), 1500);
    expect(dnsUp(before, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    const wrong = later(
      rounds(healthy(), 2, (target, atMs) =>
        target.instance === DNS ? sick(atMs, { status: 'degraded' }) : undefined,
      ),
      1500,
    );
    expect(dnsUp(wrong, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    expect(dnsUp(wrong, activeFor(5000, 90_000))).toMatchObject({ verdict: 'degraded' });
  });

  test('is still starting when only one of its two checks passes', () => {
    const before = rounds(healthy(), 2, silentOn(DNS));
    const now = later(before, 1500);
    const passing = seen(
      now,
      now.targets.flatMap((target) =>
        target.instance === DNS && target.spec.kind === 'dns'
          ? [{ kind: 'probe', check: target.id, result: pass(target, now.nowMs) } as const]
          : [],
      ),
    );
    expect(of(passing, DNS)).toMatchObject({ verdict: 'degraded', label: 'https' });
    expect(dnsUp(passing, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('just came up'),
    });
    // This snapshot is a moment older, from before the unit was active.
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: 998_000 };
    expect(dnsUp(passing, starting)).toMatchObject({
      verdict: 'starting',
      reason: saying('0:02 of about 0:03'),
    });
  });

  const CHAIN = 'chainfire@node02';
  const candidate: Answers = (target, atMs) =>
    target.instance === CHAIN ? sick(atMs, { raft: 'candidate', term: 1 }) : undefined;
  const chainUp = (world: World, facts: Partial<UnitFacts>) =>
    of(looked(world, 'node02', [unit('chainfire', facts)]), CHAIN);

  test('is starting, not degraded, on a wrong answer until twice its start time has passed', () => {
    const world = rounds(healthy(), 2, candidate);
    expect(chainUp(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('503 no leader, term 1'),
      label: 'no leader',
      raft: 'candidate',
    });
    // The expected start time is 10 s. After twice that, the wrong answer counts.
    expect(chainUp(world, activeFor(10_000, 10_000)).verdict).toBe('starting');
    expect(chainUp(world, activeFor(10_001, 10_000))).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 no leader, term 1'),
    });
    expect(chainUp(world, activeFor(2000, 10_000, { timeoutStartMs: 11_000 })).verdict).toBe('degraded');
  });

  test('is starting while its unit is still activating, and late after twice its start time', () => {
    const world = rounds(healthy(), 2, candidate);
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: 993_000 };
    expect(chainUp(world, starting)).toMatchObject({
      verdict: 'starting',
      reason: saying('503 no leader, term 1'),
    });
    expect(chainUp(world, { ...starting, inactiveExitMs: 979_000 })).toMatchObject({
      verdict: 'late',
      reason: saying('0:21 (expected 0:10)'),
    });
  });

  test('is starting while it refuses connections, and shows how long the start takes', () => {
    const world = rounds(healthy(), 2, silentOn(CHAIN));
    expect(chainUp(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: saying('0:12 (expected 0:10), refused'),
      label: '0:12',
    });
    expect(chainUp(world, activeFor(11_000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: saying('refused'),
    });
  });

  test('is late, not down, while it refuses connections in a boot, for 90 s at most', () => {
    const world = rounds(healthy(), 2, silentOn(CHAIN));
    const verdictAfter = (upMs: number) => {
      const units = [unit('chainfire', activeFor(upMs, 10_000))];
      const snapshot = { atMs: world.nowMs, monotonicMs: 1_000_000, units, systemState: 'starting' };
      return of(seen(world, [{ kind: 'units', node: 'node02', snapshot }]), CHAIN).verdict;
    };
    expect([11_000, 81_000].map(verdictAfter)).toEqual(['late', 'down']);
  });

  test('is starting while it refuses connections in a boot, before the clock of its node is known', () => {
    const world = rounds(healthy(), 2, silentOn(CHAIN));
    const snapshot = {
      atMs: world.nowMs,
      units: [unit('chainfire', activeFor(100, 10_000))],
      systemState: 'starting',
    };
    expect(of(seen(world, [{ kind: 'units', node: 'node02', snapshot }]), CHAIN).verdict).toBe('starting');
  });

  test('is not degraded by wrong answers from its start-up until a newer check fails', () => {
    const world = looked(rounds(healthy(), 2, candidate), 'node02', [
      unit('chainfire', activeFor(2000, 10_000)),
    ]);
    const much = looked(
      later(world, 12_000),
      'node02',
      [unit('chainfire', activeFor(2000, 10_000))],
      1_012_000,
    );
    expect(of(much, CHAIN).verdict).toBe('starting');
    expect(of(rounds(much, 2, candidate), CHAIN).verdict).toBe('degraded');
  });

  test('is down at once if its certificate has expired', () => {
    const world = rounds(healthy(), 2, (target, atMs) =>
      target.instance === CHAIN ? fail(atMs, 'tls-expired') : undefined,
    );
    expect(chainUp(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: saying('certificate expired'),
    });
  });

  test('gets no more start-up time once it was healthy, until it starts again', () => {
    const up = (upMs: number) => unit('chainfire', activeFor(upMs, 10_000));
    const started = looked(rounds(healthy(), 2, candidate), 'node02', [up(1000)]);
    expect(of(started, CHAIN).verdict).toBe('starting');
    const well = looked(round(started), 'node02', [up(3000)], 1_000_000);
    const kept = { ...well, previous: judged(well) };
    expect(of(kept, CHAIN)).toMatchObject({ verdict: 'ok', provenMs: 997_000 });
    const fallen = looked(rounds(kept, 2, candidate), 'node02', [up(3000)], 1_002_000);
    expect(of(fallen, CHAIN)).toMatchObject({ verdict: 'degraded', reason: saying('503 no leader, term 1') });
    const anew = looked(
      { ...fallen, previous: judged(fallen) },
      'node02',
      [unit('chainfire', activeFor(-1500, 0))],
      1_002_000,
    );
    expect(of(anew, CHAIN).verdict).toBe('starting');
  });

  test('is not proven healthy by a check that passed before the start', () => {
    const world = looked(later(healthy(), 1500), 'node02', [unit('chainfire', activeFor(1000, 90_000))]);
    expect(of(world, CHAIN).verdict).toBe('ok');
    expect(of(world, CHAIN).provenMs).toBeUndefined();
  });

  test('gets no start-up time in a crash loop', () => {
    const world = rounds(healthy(), 2, silentOn(CHAIN));
    expect(chainUp(world, activeFor(1000, 3000, { restarts: 1 })).verdict).toBe('starting');
    expect(chainUp(world, activeFor(1000, 3000, { restarts: 2 })).verdict).toBe('down');
    expect(chainUp(later(world, 1500), activeFor(1000, 3000, { restarts: 2 })).verdict).toBe('down');
    expect(chainUp(rounds(healthy(), 2, candidate), activeFor(1000, 3000, { restarts: 2 })).verdict).toBe(
      'degraded',
    );
  });

  test('gets no start-up time without systemd data and the clock of the node', () => {
    expect(of(rounds(healthy(), 2, candidate), CHAIN).verdict).toBe('degraded');
    expect(of(rounds(healthy(), 2, silentOn(CHAIN)), CHAIN).verdict).toBe('down');
    // This snapshot lacks the node's clock.
    const clockless = seen(rounds(healthy(), 2, candidate), [
      {
        kind: 'units',
        node: 'node02',
        snapshot: { atMs: START + 8000, units: [unit('chainfire', activeFor(2000, 10_000))] },
      },
    ]);
    expect(of(clockless, CHAIN).verdict).toBe('degraded');
  });
});
