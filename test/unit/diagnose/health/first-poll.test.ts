/**
 * Tests the verdict on services that refuse connections before the first systemd snapshot of their node has arrived.
 * The cluster has 27 instances: nine services on three nodes. Polls are 2 s apart, and each check passes unless the
 * test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import type { SshFailureKind, SshState } from '../../../../src/model/observation.ts';
import { saying } from '../../../helpers/saying.ts';
import { mainProblemOf } from '../problems.ts';
import {
  type Answers,
  fail,
  instanceIn,
  judged,
  later,
  looked,
  round,
  rounds,
  START,
  seen,
  sick,
  silentOn,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const allRefused: Answers = (_target, atMs) => fail(atMs, 'refused');

const withSshState = (world: World, connection: SshState, nodes = ['node01', 'node02', 'node03']): World =>
  seen(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );
const connecting: SshState = { state: 'connecting', sinceMs: START };
const failedSsh = (kind: SshFailureKind): SshState => ({
  state: 'failed',
  sinceMs: START,
  failure: { kind, detail: '', remedy: '' },
});

describe('a service that refuses connections before the first systemd snapshot', () => {
  /** The cluster after two polls (4 s) in which every check was refused, with ssh in this state. */
  const refusingWorld = (connection: SshState) => rounds(withSshState(worldOf(3), connection), 2, allRefused);
  const verdictCounts = (world: World) => judged(world).counts;

  test('is unknown for ten seconds while ssh connects or is up', () => {
    for (const connection of [connecting, { state: 'up', sinceMs: START } as const]) {
      const world = refusingWorld(connection);
      expect(instanceIn(world, 'iam@node02')).toMatchObject({
        verdict: 'unknown',
        label: 'refused',
        reason: saying('refused, no systemd data yet'),
      });
      expect(judged(world)).toMatchObject({ verdict: 'unknown', counts: { unknown: 27 } });
      expect(judged(world).headline.sentence).toBe('Checking 3 nodes: 0 of 27 instances known.');
      expect(verdictCounts(later(world, 5999)).unknown).toBe(27);
      expect(mainProblemOf(judged(later(world, 6000)))).toMatchObject({
        priority: 'quorum-lost',
        subjects: ['chainfire'],
        reason: { kind: 'no-quorum' },
      });
    }
  });

  test('is unknown if its other check passes, unlike a service that responds with an error', () => {
    const start = withSshState(worldOf(3), connecting);
    const onlyDnsPasses: Answers = (target, atMs) =>
      target.spec.kind === 'dns' ? undefined : fail(atMs, 'refused');
    expect(instanceIn(rounds(start, 2, onlyDnsPasses), 'flashdns@node01')).toMatchObject({
      verdict: 'unknown',
      reason: saying('https check: refused, no systemd data yet'),
    });
    const returns503 = rounds(start, 2, (_target, atMs) => sick(atMs, { status: 'degraded' }));
    expect(instanceIn(returns503, 'fiberlb@node01')).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 status degraded'),
    });
    const expired = rounds(start, 2, (_target, atMs) => fail(atMs, 'tls-expired'));
    expect(instanceIn(expired, 'iam@node01')).toMatchObject({
      verdict: 'down',
      reason: saying('certificate expired'),
    });
  });

  test('is down when ssh is not configured or has failed', () => {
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

  test('is unknown when its node refuses everything and may boot, but down when other services answer', () => {
    const world = refusingWorld(failedSsh('refused'));
    expect(verdictCounts(world).unknown).toBe(27);
    expect(verdictCounts(withSshState(world, connecting)).unknown).toBe(27);
    // This lasts for a minute.
    expect(verdictCounts(later(world, 6000)).unknown).toBe(27);
    expect(verdictCounts(rounds(world, 30, allRefused)).unknown).toBe(0);
    // One service comes up.
    const first = round(world, (target, atMs) =>
      target.instance === 'flashdns@node02' ? undefined : allRefused(target, atMs),
    );
    expect(verdictCounts(first)).toMatchObject({ ok: 1, unknown: 26 });

    const oneServiceRefuses = rounds(
      withSshState(worldOf(3), failedSsh('refused')),
      2,
      silentOn('plasmavmc@node02'),
    );
    expect(instanceIn(oneServiceRefuses, 'plasmavmc@node02')).toMatchObject({
      verdict: 'down',
      reason: saying('refused'),
    });
  });

  test('is down at once when `firstPollMs` is 0', () => {
    const base = worldOf(3);
    const withoutGracePeriod = withSshState(
      { ...base, options: { ...base.options, firstPollMs: 0 } },
      connecting,
    );
    expect(mainProblemOf(judged(rounds(withoutGracePeriod, 2, allRefused)))).toMatchObject({
      priority: 'quorum-lost',
      subjects: ['chainfire'],
      reason: { kind: 'no-quorum' },
    });
  });

  test('gets its verdict from the first snapshot', () => {
    const world = looked(refusingWorld(connecting), 'node02', [
      unit('novanet', { active: 'inactive', sub: 'dead', job: 71 }),
      unit('plasmavmc', { active: 'failed', sub: 'failed' }),
    ]);
    expect(instanceIn(world, 'novanet@node02')).toMatchObject({
      verdict: 'starting',
      reason: saying('queued by systemd'),
    });
    expect(instanceIn(world, 'plasmavmc@node02')).toMatchObject({
      verdict: 'down',
      reason: saying('failed'),
    });
    expect(instanceIn(world, 'plasmavmc@node01').verdict).toBe('unknown');
  });
});
