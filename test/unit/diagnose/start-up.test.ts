/**
 * Tests the grace period in which a unit that has just started counts as starting although its checks fail. The
 * expected start times are 10 s for chainfire and 3 s for flashdns. `activeFor(a, b)` describes a unit that has been
 * active for a ms, after a start that took b ms.
 */

import { describe, expect, test } from 'vitest';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { reasonWithText } from '../../helpers/reason-matcher.ts';
import {
  activeFor,
  advanceClock,
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  refuseConnections,
  START_MS,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);

describe('a service that has just started', () => {
  const FLASHDNS = 'flashdns@node02';
  const flashdnsWithUnit = (world: World, facts: Partial<UnitFacts>) =>
    instanceStateIn(withSnapshot(world, 'node02', [makeUnit('flashdns', facts)]), FLASHDNS);

  test('a newly started service counts as starting, even if its checks failed before the start', () => {
    const before = advanceClock(afterPolls(healthyWorld(), 2, refuseConnections(FLASHDNS)), 1500);
    expect(flashdnsWithUnit(before, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('just came up'),
    });
    const returns503 = advanceClock(
      afterPolls(healthyWorld(), 2, (target, atMs) =>
        target.instance === FLASHDNS ? unhealthyResponse(atMs, { status: 'degraded' }) : undefined,
      ),
      1500,
    );
    expect(flashdnsWithUnit(returns503, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('just came up'),
    });
    expect(flashdnsWithUnit(returns503, activeFor(5000, 90_000))).toMatchObject({ verdict: 'degraded' });
  });

  test('a newly started service counts as starting while one of its two checks has yet to pass', () => {
    const before = afterPolls(healthyWorld(), 2, refuseConnections(FLASHDNS));
    const now = advanceClock(before, 1500);
    const passing = withObservations(
      now,
      now.targets.flatMap((target) =>
        target.instance === FLASHDNS && target.spec.kind === 'dns'
          ? [{ kind: 'probe', check: target.id, result: passingProbe(target, now.nowMs) } as const]
          : [],
      ),
    );
    expect(instanceStateIn(passing, FLASHDNS)).toMatchObject({ verdict: 'degraded', label: 'https' });
    expect(flashdnsWithUnit(passing, activeFor(1000, 90_000))).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('just came up'),
    });
    // This snapshot is a moment older, from before the unit was active.
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 };
    expect(flashdnsWithUnit(passing, starting)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0:02 of about 0:03'),
    });
  });

  const CHAINFIRE = 'chainfire@node02';
  const reportsNoLeader: CheckResponder = (target, atMs) =>
    target.instance === CHAINFIRE ? unhealthyResponse(atMs, { raft: 'candidate', term: 1 }) : undefined;
  const chainfireWithUnit = (world: World, facts: Partial<UnitFacts>) =>
    instanceStateIn(withSnapshot(world, 'node02', [makeUnit('chainfire', facts)]), CHAINFIRE);

  test('a newly started service that returns 503 is starting, not degraded, until twice its expected start time has passed', () => {
    const world = afterPolls(healthyWorld(), 2, reportsNoLeader);
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('503 no leader, term 1'),
      label: 'no leader',
      memberRole: 'candidate',
    });
    // The expected start time is 10 s. After twice that, the 503 response counts.
    expect(chainfireWithUnit(world, activeFor(10_000, 10_000)).verdict).toBe('starting');
    expect(chainfireWithUnit(world, activeFor(10_001, 10_000))).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('503 no leader, term 1'),
    });
    expect(chainfireWithUnit(world, activeFor(2000, 10_000, { timeoutStartMs: 11_000 })).verdict).toBe(
      'degraded',
    );
  });

  test('a service with an activating unit is starting at first, and late after twice its expected start time', () => {
    const world = afterPolls(healthyWorld(), 2, reportsNoLeader);
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 7000 };
    expect(chainfireWithUnit(world, starting)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('503 no leader, term 1'),
    });
    expect(chainfireWithUnit(world, { ...starting, inactiveExitMs: NODE_CLOCK_MS - 21_000 })).toMatchObject({
      verdict: 'late',
      reason: reasonWithText('0:21 (expected 0:10)'),
    });
  });

  test('a newly started service that refuses connections is starting, with the elapsed time, until its grace period ends', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections(CHAINFIRE));
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0:12 (expected 0:10), refused'),
      label: '0:12',
    });
    expect(chainfireWithUnit(world, activeFor(11_000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('refused'),
    });
  });

  test('during a boot, a service that refuses connections past its grace period is late, and is down after 90 s', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections(CHAINFIRE));
    const verdictAfter = (upMs: number) => {
      const units = [makeUnit('chainfire', activeFor(upMs, 10_000))];
      const snapshot = { atMs: world.nowMs, monotonicMs: NODE_CLOCK_MS, units, systemState: 'starting' };
      return instanceStateIn(
        withObservations(world, [{ kind: 'units', node: 'node02', snapshot }]),
        CHAINFIRE,
      ).verdict;
    };
    expect([11_000, 81_000].map(verdictAfter)).toEqual(['late', 'down']);
  });

  test('during a boot, a service that refuses connections is starting if the clock of its node is not yet known', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections(CHAINFIRE));
    const snapshot = {
      atMs: world.nowMs,
      units: [makeUnit('chainfire', activeFor(100, 10_000))],
      systemState: 'starting',
    };
    expect(
      instanceStateIn(withObservations(world, [{ kind: 'units', node: 'node02', snapshot }]), CHAINFIRE)
        .verdict,
    ).toBe('starting');
  });

  test('a service whose 503 responses all date from its start-up stays starting past the grace period, until newer checks fail', () => {
    const world = withSnapshot(afterPolls(healthyWorld(), 2, reportsNoLeader), 'node02', [
      makeUnit('chainfire', activeFor(2000, 10_000)),
    ]);
    const afterGracePeriod = withSnapshot(
      advanceClock(world, 12_000),
      'node02',
      [makeUnit('chainfire', activeFor(2000, 10_000))],
      NODE_CLOCK_MS + 12_000,
    );
    expect(instanceStateIn(afterGracePeriod, CHAINFIRE).verdict).toBe('starting');
    expect(instanceStateIn(afterPolls(afterGracePeriod, 2, reportsNoLeader), CHAINFIRE).verdict).toBe(
      'degraded',
    );
  });

  test('a newly started service is down at once if its certificate has expired', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.instance === CHAINFIRE ? failingProbe(atMs, 'tls-expired') : undefined,
    );
    expect(chainfireWithUnit(world, activeFor(2000, 10_000))).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('certificate expired'),
    });
  });

  test('a service that has been healthy since its start gets no further grace period until its next start', () => {
    const chainfireActiveFor = (upMs: number) => makeUnit('chainfire', activeFor(upMs, 10_000));
    const started = withSnapshot(afterPolls(healthyWorld(), 2, reportsNoLeader), 'node02', [
      chainfireActiveFor(1000),
    ]);
    expect(instanceStateIn(started, CHAINFIRE).verdict).toBe('starting');
    const recovered = withSnapshot(afterPoll(started), 'node02', [chainfireActiveFor(3000)], NODE_CLOCK_MS);
    const provenHealthy = { ...recovered, previous: evaluateWorld(recovered) };
    expect(instanceStateIn(provenHealthy, CHAINFIRE)).toMatchObject({
      verdict: 'ok',
      healthyRunStartMs: 997_000,
    });
    const failingAgain = withSnapshot(
      afterPolls(provenHealthy, 2, reportsNoLeader),
      'node02',
      [chainfireActiveFor(3000)],
      NODE_CLOCK_MS + 2000,
    );
    expect(instanceStateIn(failingAgain, CHAINFIRE)).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('503 no leader, term 1'),
    });
    const restarted = withSnapshot(
      { ...failingAgain, previous: evaluateWorld(failingAgain) },
      'node02',
      [makeUnit('chainfire', activeFor(-1500, 0))],
      NODE_CLOCK_MS + 2000,
    );
    expect(instanceStateIn(restarted, CHAINFIRE).verdict).toBe('starting');
  });

  test('a passing check from before a start does not mark the new run as having been healthy', () => {
    const world = withSnapshot(advanceClock(healthyWorld(), 1500), 'node02', [
      makeUnit('chainfire', activeFor(1000, 90_000)),
    ]);
    expect(instanceStateIn(world, CHAINFIRE).verdict).toBe('ok');
    expect(instanceStateIn(world, CHAINFIRE).healthyRunStartMs).toBeUndefined();
  });

  test('a service gets no grace period in a crash loop', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections(CHAINFIRE));
    expect(chainfireWithUnit(world, activeFor(1000, 3000, { restarts: 1 })).verdict).toBe('starting');
    expect(chainfireWithUnit(world, activeFor(1000, 3000, { restarts: 2 })).verdict).toBe('down');
    expect(chainfireWithUnit(advanceClock(world, 1500), activeFor(1000, 3000, { restarts: 2 })).verdict).toBe(
      'down',
    );
    expect(
      chainfireWithUnit(
        afterPolls(healthyWorld(), 2, reportsNoLeader),
        activeFor(1000, 3000, { restarts: 2 }),
      ).verdict,
    ).toBe('degraded');
  });

  test('a failing service gets no grace period if the systemd snapshot or the clock of its node is missing', () => {
    expect(instanceStateIn(afterPolls(healthyWorld(), 2, reportsNoLeader), CHAINFIRE).verdict).toBe(
      'degraded',
    );
    expect(
      instanceStateIn(afterPolls(healthyWorld(), 2, refuseConnections(CHAINFIRE)), CHAINFIRE).verdict,
    ).toBe('down');
    // This snapshot lacks the node's clock.
    const clockless = withObservations(afterPolls(healthyWorld(), 2, reportsNoLeader), [
      {
        kind: 'units',
        node: 'node02',
        snapshot: { atMs: START_MS + 8000, units: [makeUnit('chainfire', activeFor(2000, 10_000))] },
      },
    ]);
    expect(instanceStateIn(clockless, CHAINFIRE).verdict).toBe('degraded');
  });
});
