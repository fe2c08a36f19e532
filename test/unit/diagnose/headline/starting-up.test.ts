/**
 * Tests quorums, dependent services and the headline while services start. The cluster is the built-in PlasmaCloud
 * topology, in which iam requires flaredb, which requires chainfire. Polls are 2 s apart, and each check passes
 * unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { ProbeResult, SshState, UnitFacts } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  activeFor,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);
const allRefused: CheckResponder = (_target, atMs) => failingProbe(atMs, 'refused');
const refusedOnNode =
  (node: string): CheckResponder =>
  (target, atMs) =>
    target.node === node ? failingProbe(atMs, 'refused') : undefined;

const withSshState = (world: World, connection: SshState, nodes = ['node01', 'node02', 'node03']): World =>
  withObservations(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );
const connecting: SshState = { state: 'connecting', sinceMs: START_MS };
describe('a quorum during start-up', () => {
  const chainfireActiveFor = (upMs: number, startedMs = 10_000) =>
    makeUnit('chainfire', activeFor(upMs, startedMs));
  const activating = makeUnit('chainfire', {
    active: 'activating',
    sub: 'start',
    inactiveExitMs: NODE_CLOCK_MS - 4000,
  });
  const forming: CheckResponder = (target, atMs) => {
    if (target.service !== 'chainfire') return allRefused(target, atMs);
    return target.node === 'node01'
      ? unhealthyResponse(atMs, { raft: 'candidate' })
      : failingProbe(atMs, 'refused');
  };
  const withUnitOnEachNode = (world: World, ...units: readonly UnitFacts[]): World =>
    units.reduce((state, one, index) => withSnapshot(state, `node0${index + 1}`, [one]), world);

  test('a quorum with too few votes is forming while the members start, and lost after the expected start time', () => {
    const boot = afterPolls(withSshState(worldWithNodes(3), connecting), 2, forming);
    expect(
      evaluateWorld(withUnitOnEachNode(boot, chainfireActiveFor(1000), activating, activating)).services.get(
        'chainfire',
      ),
    ).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('1 of 3 votes, no quorum yet'),
    });
    const old = withUnitOnEachNode(
      boot,
      chainfireActiveFor(90_000),
      chainfireActiveFor(90_000),
      chainfireActiveFor(90_000),
    );
    expect(evaluateWorld(old).services.get('chainfire')).toMatchObject({
      verdict: 'down',
      reason: { kind: 'no-quorum', votes: 1, expected: 3 },
    });
  });

  test('a quorum is lost if one member is starting and the other two have failed', () => {
    const world = afterPolls(withSshState(worldWithNodes(3), connecting), 2, (target, atMs) => {
      if (target.service !== 'chainfire') return allRefused(target, atMs);
      return target.node === 'node01'
        ? unhealthyResponse(atMs, { raft: 'follower' })
        : failingProbe(atMs, 'refused');
    });
    const failedUnit = makeUnit('chainfire', { active: 'failed', sub: 'failed' });
    const state = evaluateWorld(
      withUnitOnEachNode(world, chainfireActiveFor(1000), failedUnit, failedUnit),
    ).services.get('chainfire');
    expect(state?.quorum).toMatchObject({ votes: 1, status: 'lost' });
  });

  test('a quorum holds while one member restarts, and instances on other nodes stay ok', () => {
    const ids = ['chainfire@node02', 'flaredb@node02', 'iam@node02'];
    const down = afterPolls(healthyWorld(), 2, refuseConnections(...ids));
    const world = withSnapshot(down, 'node02', [
      activating,
      makeUnit('flaredb', { active: 'inactive', sub: 'dead', job: 63 }),
      makeUnit('iam', { active: 'inactive', sub: 'dead', job: 64 }),
    ]);
    const state = evaluateWorld(world);
    expect(ids.map((id) => reasonText(state.instances.get(id as InstanceId)?.reason))).toEqual([
      '0:04 of about 0:10',
      'waits for chainfire',
      'waits for flaredb',
    ]);
    expect(state.services.get('chainfire')).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('2 of 3 votes, leader node01'),
    });
    expect(state.counts).toMatchObject({ ok: 24, starting: 3 });
    expect(state.headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'Chainfire and 2 more are starting on node02: 6 of 9 instances ready.',
      cause: 'chainfire on node02 · 0:04 of about 0:10',
    });
    const back = withSnapshot(afterPolls(healthyWorld(), 2, refuseConnections('flaredb@node02')), 'node02', [
      chainfireActiveFor(1000),
      makeUnit('flaredb', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 1000 }),
    ]);
    expect(evaluateWorld(back).counts).toMatchObject({ ok: 26, starting: 1 });
  });

  test('a previously held quorum with too few votes is lost at once, even while members are starting', () => {
    const world = afterPolls(healthyWorld(), 2, forming);
    expect(
      evaluateWorld(withUnitOnEachNode(world, chainfireActiveFor(1000), activating, activating)).services.get(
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
    const base = afterPolls(healthyWorld(), 2, refusedOnNode('node01'));
    const chainfireStarting = {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - elapsedMs,
    };
    return withSnapshot(
      base,
      'node01',
      base.topology.services.map(({ name }, index) =>
        makeUnit(
          name,
          name === 'chainfire' ? chainfireStarting : { active: 'inactive', sub: 'dead', job: 60 + index },
        ),
      ),
    );
  };

  test('waiting services on a booting node are starting, not blocked, while no service is late', () => {
    expect(evaluateWorld(booting(20_000)).counts).toMatchObject({ ok: 18, starting: 9 });
  });

  test('a late service blocks its dependants and is named in the headline', () => {
    const state = evaluateWorld(booting(21_000));
    expect(state.counts).toMatchObject({ ok: 18, late: 1, blocked: 2, starting: 6 });
    expect(state.headline).toEqual({
      causeLabel: 'cause',
      verdict: 'late',
      sentence: 'Chainfire is late on node01: 2 of 3 instances ready.',
      cause: 'chainfire on node01 · 0:21 (expected 0:10)',
    });
  });

  test('a service is starting while a required quorum forms, and blocked once that quorum is lost', () => {
    const responder =
      (chainfire: (atMs: number) => ProbeResult): CheckResponder =>
      (target, atMs) => {
        if (target.service === 'chainfire') return chainfire(atMs);
        if (target.service !== 'flaredb') return undefined;
        return unhealthyResponse(atMs, { raft: 'candidate', chainfire: 'disconnected' });
      };
    const units = (chainfire: UnitFacts) => [chainfire, makeUnit('flaredb', activeFor(1000, 15_000))];
    const all = (world: World, chainfire: UnitFacts): World =>
      ['node01', 'node02', 'node03'].reduce(
        (state, node) => withSnapshot(state, node, units(chainfire)),
        world,
      );
    const chainfireRefused = responder((atMs) => failingProbe(atMs, 'refused'));
    const start = makeUnit('chainfire', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 4000,
    });
    const forming = all(afterPolls(withSshState(worldWithNodes(3), connecting), 2, chainfireRefused), start);
    expect(instanceStateIn(forming, 'flaredb@node02')).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('503 no leader, chainfire disconnected'),
    });
    const lost = all(
      afterPolls(withSshState(worldWithNodes(3), connecting), 2, chainfireRefused),
      makeUnit('chainfire', { active: 'failed', sub: 'failed' }),
    );
    expect(instanceStateIn(lost, 'flaredb@node02')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire' },
    });
  });
});

describe('the headline during start-up', () => {
  const all = ['node01', 'node02', 'node03'];
  const units = (world: World, state: (service: string) => Partial<UnitFacts>): UnitFacts[] =>
    world.topology.services.map(({ name }) => makeUnit(name, state(name)));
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
        withSnapshot(
          next,
          node,
          units(next, (service) => state(service, node)),
        ),
      world,
    );
  const worldWithAllRefused = (): World =>
    afterPolls(withSshState(worldWithNodes(3), connecting), 2, allRefused);

  test('the start-up headline names the forming quorum and the service that all others wait for', () => {
    const world = withUnitsOnAllNodes(worldWithAllRefused(), (service) =>
      service === 'chainfire' ? activating(3000) : waiting,
    );
    expect(evaluateWorld(world).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'Cluster is starting: 0 of 27 instances ready.',
      users: 'Chainfire has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node01 · 0:03 of about 0:10',
    });
    expect(reasonText(evaluateWorld(world).services.get('flaredb')?.reason)).toBe(
      '0 of 3 votes, no quorum yet',
    );
  });

  test('the headline reports a forming quorum although some members have no unit data yet', () => {
    const world = withSnapshot(
      afterPolls(withSshState(worldWithNodes(3), connecting), 2, allRefused),
      'node01',
      units(worldWithNodes(3), (service) => (service === 'chainfire' ? activating(3000) : waiting)),
    );
    expect(evaluateWorld(world).services.get('chainfire')).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0 of 3 votes, no quorum yet'),
    });
    expect(evaluateWorld(world).headline.users).toBe('Chainfire has no quorum yet: 0 of 3 votes, 2 needed.');
  });

  test('the headline names the starting service that most other services on its node wait for', () => {
    const ready: CheckResponder = (target, atMs) =>
      target.service === 'chainfire' && target.node !== 'node03' ? undefined : failingProbe(atMs, 'refused');
    const world = withUnitsOnAllNodes(
      afterPolls(withSshState(worldWithNodes(3), connecting), 2, ready),
      (service, node) => {
        if (service === 'chainfire') return node === 'node03' ? activating(5000) : activeFor(5000, 10_000);
        return service === 'flaredb' && node !== 'node03' ? activating(2000) : waiting;
      },
    );
    expect(evaluateWorld(world).headline).toMatchObject({
      sentence: 'Cluster is starting: 2 of 27 instances ready.',
      users: 'FlareDB has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node03 · 0:05 of about 0:10',
    });
  });

  test('the start-up headline says "no leader yet" if all members respond but none has been elected', () => {
    const responder: CheckResponder = (target, atMs) =>
      target.service === 'chainfire'
        ? unhealthyResponse(atMs, { raft: 'candidate' })
        : failingProbe(atMs, 'refused');
    const world = withUnitsOnAllNodes(
      afterPolls(withSshState(worldWithNodes(3), connecting), 2, responder),
      (service) => (service === 'chainfire' ? activeFor(1000, 10_000) : waiting),
    );
    expect(evaluateWorld(world).headline).toMatchObject({
      users: 'Chainfire has no quorum yet: 3 of 3 members answer, no leader yet.',
      cause: 'chainfire on node01 · 503 no leader',
    });
  });

  test('the start-up headline does not mention quorums that are held', () => {
    const k8shostRefused: CheckResponder = (target, atMs) =>
      target.service === 'k8shost' ? failingProbe(atMs, 'refused') : undefined;
    const world = withUnitsOnAllNodes(
      afterPolls(withSshState(worldWithNodes(3), connecting), 2, k8shostRefused),
      (service) => (service === 'k8shost' ? activating(4000) : activeFor(60_000, 10_000)),
    );
    expect(evaluateWorld(world).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'starting',
      sentence: 'K8sHost is starting on all 3 nodes: 0 of 3 instances ready.',
      cause: 'k8shost on node01 · 0:04 of about 0:15',
    });
  });

  test('the headline names all nodes on which a service is late', () => {
    const world = withUnitsOnAllNodes(worldWithAllRefused(), (service, node) => {
      if (service !== 'chainfire') return waiting;
      return activating(node === 'node01' ? 8000 : 25_000);
    });
    expect(evaluateWorld(world).headline).toMatchObject({
      verdict: 'late',
      sentence: 'Chainfire is late on node02 and node03: 0 of 3 instances ready.',
      users: 'Chainfire has no quorum yet: 0 of 3 votes, 2 needed.',
      cause: 'chainfire on node02 · 0:25 (expected 0:10)',
    });
  });
});
