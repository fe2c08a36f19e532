/**
 * Tests quorums, dependent services and the headline while services start. The cluster is the built-in PlasmaCloud
 * topology, in which iam requires flaredb, which requires chainfire. Polls are 2 s apart, and each check passes
 * unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { ProbeResult, SshState, UnitFacts } from '../../../../src/model/observation.ts';
import { saying } from '../../../helpers/saying.ts';
import {
  type Answers,
  activeFor,
  fail,
  instanceIn,
  judged,
  looked,
  NODE_CLOCK_MS,
  rounds,
  START,
  seen,
  sick,
  silentOn,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const healthyWorld = (): World => rounds(worldOf(3), 3);
const allRefused: Answers = (_target, atMs) => fail(atMs, 'refused');
const refusedOnNode =
  (node: string): Answers =>
  (target, atMs) =>
    target.node === node ? fail(atMs, 'refused') : undefined;

const withSshState = (world: World, connection: SshState, nodes = ['node01', 'node02', 'node03']): World =>
  seen(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );
const connecting: SshState = { state: 'connecting', sinceMs: START };
describe('a quorum during start-up', () => {
  const chainfireActiveFor = (upMs: number, startedMs = 10_000) =>
    unit('chainfire', activeFor(upMs, startedMs));
  const activating = unit('chainfire', {
    active: 'activating',
    sub: 'start',
    inactiveExitMs: NODE_CLOCK_MS - 4000,
  });
  const forming: Answers = (target, atMs) => {
    if (target.service !== 'chainfire') return allRefused(target, atMs);
    return target.node === 'node01' ? sick(atMs, { raft: 'candidate' }) : fail(atMs, 'refused');
  };
  const withUnitOnEachNode = (world: World, ...units: readonly UnitFacts[]): World =>
    units.reduce((state, one, index) => looked(state, `node0${index + 1}`, [one]), world);

  test('is forming while its members start, and lost once their start time has passed', () => {
    const boot = rounds(withSshState(worldOf(3), connecting), 2, forming);
    expect(
      judged(withUnitOnEachNode(boot, chainfireActiveFor(1000), activating, activating)).services.get(
        'chainfire',
      ),
    ).toMatchObject({
      verdict: 'starting',
      reason: saying('1 of 3 votes, no quorum yet'),
    });
    const old = withUnitOnEachNode(
      boot,
      chainfireActiveFor(90_000),
      chainfireActiveFor(90_000),
      chainfireActiveFor(90_000),
    );
    expect(judged(old).services.get('chainfire')).toMatchObject({
      verdict: 'down',
      reason: { kind: 'no-quorum', votes: 1, expected: 3 },
    });
  });

  test('counts a follower that is starting as one vote, not two', () => {
    const world = rounds(withSshState(worldOf(3), connecting), 2, (target, atMs) => {
      if (target.service !== 'chainfire') return allRefused(target, atMs);
      return target.node === 'node01' ? sick(atMs, { raft: 'follower' }) : fail(atMs, 'refused');
    });
    const failedUnit = unit('chainfire', { active: 'failed', sub: 'failed' });
    const state = judged(
      withUnitOnEachNode(world, chainfireActiveFor(1000), failedUnit, failedUnit),
    ).services.get('chainfire');
    expect(state?.quorum).toMatchObject({ votes: 1, status: 'lost' });
  });

  test('holds while one member restarts, and only units on that node are starting', () => {
    const ids = ['chainfire@node02', 'flaredb@node02', 'iam@node02'];
    const down = rounds(healthyWorld(), 2, silentOn(...ids));
    const world = looked(down, 'node02', [
      activating,
      unit('flaredb', { active: 'inactive', sub: 'dead', job: 63 }),
      unit('iam', { active: 'inactive', sub: 'dead', job: 64 }),
    ]);
    const state = judged(world);
    expect(ids.map((id) => reasonText(state.instances.get(id as InstanceId)?.reason))).toEqual([
      '0:04 of about 0:10',
      'waits for chainfire',
      'waits for flaredb',
    ]);
    expect(state.services.get('chainfire')).toMatchObject({
      verdict: 'starting',
      reason: saying('2 of 3 votes, leader node01'),
    });
    expect(state.counts).toMatchObject({ ok: 24, starting: 3 });
    expect(state.headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'Chainfire and 2 more are starting on node02: 24 of 27 instances ready.',
      cause: 'chainfire on node02 · 0:04 of about 0:10',
    });
    const back = looked(rounds(healthyWorld(), 2, silentOn('flaredb@node02')), 'node02', [
      chainfireActiveFor(1000),
      unit('flaredb', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 1000 }),
    ]);
    expect(judged(back).counts).toMatchObject({ ok: 26, starting: 1 });
  });

  test('is lost at once if it was held before, even while members are starting', () => {
    const world = rounds(healthyWorld(), 2, forming);
    expect(
      judged(withUnitOnEachNode(world, chainfireActiveFor(1000), activating, activating)).services.get(
        'chainfire',
      ),
    ).toMatchObject({
      verdict: 'down',
      reason: { kind: 'no-quorum', votes: 1, expected: 3 },
    });
  });
});

describe('dependent services during start-up', () => {
  /** node01 boots: chainfire began to start `elapsedMs` ago, and all others wait. */
  const booting = (elapsedMs: number): World => {
    const base = rounds(healthyWorld(), 2, refusedOnNode('node01'));
    const chainfireStarting = {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - elapsedMs,
    };
    return looked(
      base,
      'node01',
      base.topology.services.map(({ name }, index) =>
        unit(
          name,
          name === 'chainfire' ? chainfireStarting : { active: 'inactive', sub: 'dead', job: 60 + index },
        ),
      ),
    );
  };

  test('are starting, not blocked, as long as no service is late', () => {
    expect(judged(booting(20_000)).counts).toMatchObject({ ok: 18, starting: 9 });
  });

  test('are blocked when the service that they require is late, which the headline names', () => {
    const state = judged(booting(21_000));
    expect(state.counts).toMatchObject({ ok: 18, late: 1, blocked: 2, starting: 6 });
    expect(state.headline).toEqual({
      causeLabel: 'cause',
      verdict: 'late',
      sentence: 'Chainfire is late on node01: 18 of 27 instances ready.',
      cause: 'chainfire on node01 · 0:21 (expected 0:10)',
    });
  });

  test('are starting while the quorum that they need is forming, and blocked once it is lost', () => {
    const responder =
      (chainfire: (atMs: number) => ProbeResult): Answers =>
      (target, atMs) => {
        if (target.service === 'chainfire') return chainfire(atMs);
        if (target.service !== 'flaredb') return undefined;
        return sick(atMs, { raft: 'candidate', chainfire: 'disconnected' });
      };
    const units = (chainfire: UnitFacts) => [chainfire, unit('flaredb', activeFor(1000, 15_000))];
    const all = (world: World, chainfire: UnitFacts): World =>
      ['node01', 'node02', 'node03'].reduce((state, node) => looked(state, node, units(chainfire)), world);
    const chainfireRefused = responder((atMs) => fail(atMs, 'refused'));
    const start = unit('chainfire', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 4000,
    });
    const forming = all(rounds(withSshState(worldOf(3), connecting), 2, chainfireRefused), start);
    expect(instanceIn(forming, 'flaredb@node02')).toMatchObject({
      verdict: 'starting',
      reason: saying('503 no leader, chainfire disconnected'),
    });
    const lost = all(
      rounds(withSshState(worldOf(3), connecting), 2, chainfireRefused),
      unit('chainfire', { active: 'failed', sub: 'failed' }),
    );
    expect(instanceIn(lost, 'flaredb@node02')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire' },
    });
  });
});

describe('the headline during start-up', () => {
  const all = ['node01', 'node02', 'node03'];
  const units = (world: World, state: (service: string) => Partial<UnitFacts>): UnitFacts[] =>
    world.topology.services.map(({ name }) => unit(name, state(name)));
  const waiting = { active: 'inactive', sub: 'dead', job: 60 };
  const activating = (elapsedMs: number): Partial<UnitFacts> => ({
    active: 'activating',
    sub: 'start',
    inactiveExitMs: NODE_CLOCK_MS - elapsedMs,
  });
  const withUnitsOnAllNodes = (
    world: World,
    state: (service: string, node: string) => Partial<UnitFacts>,
  ): World =>
    all.reduce(
      (next, node) =>
        looked(
          next,
          node,
          units(next, (service) => state(service, node)),
        ),
      world,
    );
  const worldWithAllRefused = (): World => rounds(withSshState(worldOf(3), connecting), 2, allRefused);

  test('names the quorum that is forming and the service that all others wait for', () => {
    const world = withUnitsOnAllNodes(worldWithAllRefused(), (service) =>
      service === 'chainfire' ? activating(3000) : waiting,
    );
    expect(judged(world).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'Cluster is starting: 0 of 27 instances ready.',
      users: 'Chainfire has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node01 · 0:03 of about 0:10',
    });
    expect(reasonText(judged(world).services.get('flaredb')?.reason)).toBe('0 of 3 votes, no quorum yet');
  });

  test('reports a forming quorum although some members have no data yet', () => {
    const world = looked(
      rounds(withSshState(worldOf(3), connecting), 2, allRefused),
      'node01',
      units(worldOf(3), (service) => (service === 'chainfire' ? activating(3000) : waiting)),
    );
    expect(judged(world).services.get('chainfire')).toMatchObject({
      verdict: 'starting',
      reason: saying('0 of 3 votes, no quorum yet'),
    });
    expect(judged(world).headline.users).toBe('Chainfire has no quorum yet: 0 of 3 votes, 2 needed.');
  });

  test('names the starting service that most other services on its node wait for', () => {
    const ready: Answers = (target, atMs) =>
      target.service === 'chainfire' && target.node !== 'node03' ? undefined : fail(atMs, 'refused');
    const world = withUnitsOnAllNodes(
      rounds(withSshState(worldOf(3), connecting), 2, ready),
      (service, node) => {
        if (service === 'chainfire') return node === 'node03' ? activating(5000) : activeFor(5000, 10_000);
        return service === 'flaredb' && node !== 'node03' ? activating(2000) : waiting;
      },
    );
    expect(judged(world).headline).toMatchObject({
      sentence: 'Cluster is starting: 2 of 27 instances ready.',
      users: 'FlareDB has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node03 · 0:05 of about 0:10',
    });
  });

  test('says that enough members answer but none leads yet', () => {
    const responder: Answers = (target, atMs) =>
      target.service === 'chainfire' ? sick(atMs, { raft: 'candidate' }) : fail(atMs, 'refused');
    const world = withUnitsOnAllNodes(
      rounds(withSshState(worldOf(3), connecting), 2, responder),
      (service) => (service === 'chainfire' ? activeFor(1000, 10_000) : waiting),
    );
    expect(judged(world).headline).toMatchObject({
      users: 'Chainfire has no quorum yet: 3 of 3 members answer, no leader yet.',
      cause: 'chainfire on node01 · 503 no leader',
    });
  });

  test('does not mention quorums that are held', () => {
    const k8shostRefused: Answers = (target, atMs) =>
      target.service === 'k8shost' ? fail(atMs, 'refused') : undefined;
    const world = withUnitsOnAllNodes(
      rounds(withSshState(worldOf(3), connecting), 2, k8shostRefused),
      (service) => (service === 'k8shost' ? activating(4000) : activeFor(60_000, 10_000)),
    );
    expect(judged(world).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'Cluster is starting: 24 of 27 instances ready.',
      cause: 'k8shost on node01 · 0:04 of about 0:15',
    });
  });

  test('names all nodes on which a service is late', () => {
    const world = withUnitsOnAllNodes(worldWithAllRefused(), (service, node) => {
      if (service !== 'chainfire') return waiting;
      return activating(node === 'node01' ? 8000 : 25_000);
    });
    expect(judged(world).headline).toMatchObject({
      verdict: 'late',
      sentence: 'Chainfire is late on node02 and node03: 0 of 27 instances ready.',
      users: 'Chainfire has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node02 · 0:25 (expected 0:10)',
    });
  });
});
