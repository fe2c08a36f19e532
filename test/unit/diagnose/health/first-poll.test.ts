/**
 * Tests the verdict on services that refuse connections before the first systemd snapshot of their node has arrived.
 * The cluster has 27 instances: nine services on three nodes. Polls are 2 s apart, and each check passes unless the
 * test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import type { SshFailureKind, SshState } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { mainProblemOf } from '../problems.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  refuseConnections,
  START_MS,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const allRefused: CheckResponder = (_target, atMs) => failingProbe(atMs, 'refused');

const withSshState = (world: World, connection: SshState, nodes = ['node01', 'node02', 'node03']): World =>
  withObservations(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );
const connecting: SshState = { state: 'connecting', sinceMs: START_MS };
const failedSsh = (kind: SshFailureKind): SshState => ({
  state: 'failed',
  sinceMs: START_MS,
  failure: { kind, detail: '', remedy: '' },
});

describe('a service that refuses connections before the first systemd snapshot', () => {
  /** The cluster after two polls (4 s) in which every check was refused, with ssh in this state. */
  const refusingWorld = (connection: SshState) =>
    afterPolls(withSshState(worldWithNodes(3), connection), 2, allRefused);
  const verdictCounts = (world: World) => evaluateWorld(world).counts;

  test('a service that refuses connections is unknown for up to ten seconds while the first systemd snapshot is awaited', () => {
    for (const connection of [connecting, { state: 'up', sinceMs: START_MS } as const]) {
      const world = refusingWorld(connection);
      expect(instanceStateIn(world, 'iam@node02')).toMatchObject({
        verdict: 'unknown',
        label: 'refused',
        reason: reasonWithText('refused, no systemd data yet'),
      });
      expect(evaluateWorld(world)).toMatchObject({ verdict: 'unknown', counts: { unknown: 27 } });
      expect(evaluateWorld(world).headline.sentence).toBe('Checking 3 nodes: 0 of 27 instances known.');
      expect(verdictCounts(advanceClock(world, 5999)).unknown).toBe(27);
      expect(mainProblemOf(evaluateWorld(advanceClock(world, 6000)))).toMatchObject({
        priority: 'quorum-lost',
        subjects: ['chainfire'],
        reason: { kind: 'no-quorum' },
      });
    }
  });

  test('before the first systemd snapshot, a refused check leaves an instance unknown, but a 503 or an expired certificate is a fault', () => {
    const start = withSshState(worldWithNodes(3), connecting);
    const onlyDnsPasses: CheckResponder = (target, atMs) =>
      target.spec.kind === 'dns' ? undefined : failingProbe(atMs, 'refused');
    expect(instanceStateIn(afterPolls(start, 2, onlyDnsPasses), 'flashdns@node01')).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('https check: refused, no systemd data yet'),
    });
    const returns503 = afterPolls(start, 2, (_target, atMs) =>
      unhealthyResponse(atMs, { status: 'degraded' }),
    );
    expect(instanceStateIn(returns503, 'fiberlb@node01')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('503 status degraded'),
    });
    const expired = afterPolls(start, 2, (_target, atMs) => failingProbe(atMs, 'tls-expired'));
    expect(instanceStateIn(expired, 'iam@node01')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('certificate expired'),
    });
  });

  test('a service that refuses connections gets a verdict without a systemd snapshot when ssh is not configured or has failed', () => {
    const kinds = ['auth', 'host-key-unknown', 'timeout', 'unreachable', 'closed'] as const;
    for (const connection of [{ state: 'none' } as const, ...kinds.map(failedSsh)]) {
      expect(verdictCounts(refusingWorld(connection)).unknown, JSON.stringify(connection)).toBe(0);
    }
    // A new attempt to connect changes nothing.
    expect(verdictCounts(withSshState(refusingWorld(failedSsh('auth')), connecting)).unknown).toBe(0);
    expect(
      verdictCounts(withSshState(withSshState(refusingWorld(failedSsh('auth')), connecting), connecting))
        .unknown,
    ).toBe(0);
  });

  test('while ssh is refused, services are unknown if all ports refuse, as in a boot, but a single refusing service is down', () => {
    const world = refusingWorld(failedSsh('refused'));
    expect(verdictCounts(world).unknown).toBe(27);
    expect(verdictCounts(withSshState(world, connecting)).unknown).toBe(27);
    // This lasts for a minute.
    expect(verdictCounts(advanceClock(world, 6000)).unknown).toBe(27);
    expect(verdictCounts(afterPolls(world, 30, allRefused)).unknown).toBe(0);
    // One service comes up.
    const first = afterPoll(world, (target, atMs) =>
      target.instance === 'flashdns@node02' ? undefined : allRefused(target, atMs),
    );
    expect(verdictCounts(first)).toMatchObject({ ok: 1, unknown: 26 });

    const oneServiceRefuses = afterPolls(
      withSshState(worldWithNodes(3), failedSsh('refused')),
      2,
      refuseConnections('plasmavmc@node02'),
    );
    expect(instanceStateIn(oneServiceRefuses, 'plasmavmc@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('refused'),
    });
  });

  test('a service that refuses connections is down at once when `firstPollMs` is 0', () => {
    const base = worldWithNodes(3);
    const withoutGracePeriod = withSshState(
      { ...base, options: { ...base.options, firstPollMs: 0 } },
      connecting,
    );
    expect(mainProblemOf(evaluateWorld(afterPolls(withoutGracePeriod, 2, allRefused)))).toMatchObject({
      priority: 'quorum-lost',
      subjects: ['chainfire'],
      reason: { kind: 'no-quorum' },
    });
  });

  test('a service that refuses connections changes from unknown to starting or down when the first snapshot shows the state of its unit', () => {
    const world = withSnapshot(refusingWorld(connecting), 'node02', [
      makeUnit('novanet', { active: 'inactive', sub: 'dead', job: 71 }),
      makeUnit('plasmavmc', { active: 'failed', sub: 'failed' }),
    ]);
    expect(instanceStateIn(world, 'novanet@node02')).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('queued by systemd'),
    });
    expect(instanceStateIn(world, 'plasmavmc@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('failed'),
    });
    expect(instanceStateIn(world, 'plasmavmc@node01').verdict).toBe('unknown');
  });
});
