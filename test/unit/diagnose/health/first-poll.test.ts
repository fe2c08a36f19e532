/** The verdict on silent services before the first snapshot of their node. */
import { describe, expect, test } from 'vitest';
import type { SshFailureKind, SshState } from '../../../../src/model/observation.ts';
import { saying } from '../../../helpers/saying.ts';
import { mainProblemOf } from '../problems.ts';
import {
  type Answers,
  fail,
  judged,
  later,
  looked,
  instanceIn as of,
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

const silent: Answers = (_target, atMs) => fail(atMs, 'refused');

const linked = (world: World, connection: SshState, nodes = ['node01', 'node02', 'node03']): World =>
  seen(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );
const connecting: SshState = { state: 'connecting', sinceMs: START };
const failed = (kind: SshFailureKind): SshState => ({
  state: 'failed',
  sinceMs: START,
  failure: { kind, detail: '', remedy: '' },
});

describe('a silent service before the first snapshot', () => {
  const asked = (connection: SshState) => rounds(linked(worldOf(3), connection), 2, silent);
  const verdictsAt = (world: World) => judged(world).counts;

  test('is unknown for ten seconds while ssh connects or is up', () => {
    for (const connection of [connecting, { state: 'up', sinceMs: START } as const]) {
      const world = asked(connection);
      expect(of(world, 'iam@node02')).toMatchObject({
        verdict: 'unknown',
        label: 'refused',
        reason: saying('refused, no systemd data yet'),
      });
      expect(judged(world)).toMatchObject({ verdict: 'unknown', counts: { unknown: 27 } });
      expect(judged(world).headline.sentence).toBe('Checking 3 nodes: 0 of 27 instances known.');
      expect(verdictsAt(later(world, 5999)).unknown).toBe(27);
      expect(mainProblemOf(judged(later(world, 6000)))).toMatchObject({
        priority: 'quorum-lost',
        subjects: ['chainfire'],
        reason: { kind: 'no-quorum' },
      });
    }
  });

  test('is unknown beside a passing check, but not when it answers with an error', () => {
    const start = linked(worldOf(3), connecting);
    const half: Answers = (target, atMs) => (target.spec.kind === 'dns' ? undefined : fail(atMs, 'refused'));
    expect(of(rounds(start, 2, half), 'flashdns@node01')).toMatchObject({
      verdict: 'unknown',
      reason: saying('https check: refused, no systemd data yet'),
    });
    const wrong = rounds(start, 2, (_target, atMs) => sick(atMs, { status: 'degraded' }));
    expect(of(wrong, 'fiberlb@node01')).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 status degraded'),
    });
    const expired = rounds(start, 2, (_target, atMs) => fail(atMs, 'tls-expired'));
    expect(of(expired, 'iam@node01')).toMatchObject({
      verdict: 'down',
      reason: saying('certificate expired'),
    });
  });

  test('is down when there is no ssh or the link has failed', () => {
    const kinds = ['auth', 'host-key-unknown', 'timeout', 'unreachable', 'closed'] as const;
    for (const connection of [{ state: 'none' } as const, ...kinds.map(failed)]) {
      expect(verdictsAt(asked(connection)).unknown, JSON.stringify(connection)).toBe(0);
    }
    // A new attempt to connect changes nothing.
    expect(verdictsAt(linked(asked(failed('auth')), connecting)).unknown).toBe(0);
    expect(verdictsAt(linked(linked(asked(failed('auth')), connecting), connecting)).unknown).toBe(0);
  });

  test('is unknown when its node refuses everything and may boot, but down when other services answer', () => {
    const world = asked(failed('refused'));
    expect(verdictsAt(world).unknown).toBe(27);
    expect(verdictsAt(linked(world, connecting)).unknown).toBe(27);
    // This lasts for a minute.
    expect(verdictsAt(later(world, 6000)).unknown).toBe(27);
    expect(verdictsAt(rounds(world, 30, silent)).unknown).toBe(0);
    // One service comes up.
    const first = round(world, (target, atMs) =>
      target.instance === 'flashdns@node02' ? undefined : silent(target, atMs),
    );
    expect(verdictsAt(first)).toMatchObject({ ok: 1, unknown: 26 });

    const served = rounds(linked(worldOf(3), failed('refused')), 2, silentOn('plasmavmc@node02'));
    expect(of(served, 'plasmavmc@node02')).toMatchObject({ verdict: 'down', reason: saying('refused') });
  });

  test('is down at once when `firstPollMs` is 0', () => {
    const base = worldOf(3);
    const hasty = linked({ ...base, options: { ...base.options, firstPollMs: 0 } }, connecting);
    expect(mainProblemOf(judged(rounds(hasty, 2, silent)))).toMatchObject({
      priority: 'quorum-lost',
      subjects: ['chainfire'],
      reason: { kind: 'no-quorum' },
    });
  });

  test('gets its verdict from the first snapshot', () => {
    const world = looked(asked(connecting), 'node02', [
      unit('novanet', { active: 'inactive', sub: 'dead', job: 71 }),
      unit('plasmavmc', { active: 'failed', sub: 'failed' }),
    ]);
    expect(of(world, 'novanet@node02')).toMatchObject({
      verdict: 'starting',
      reason: saying('queued by systemd'),
    });
    expect(of(world, 'plasmavmc@node02')).toMatchObject({ verdict: 'down', reason: saying('failed') });
    expect(of(world, 'plasmavmc@node01').verdict).toBe('unknown');
  });
});
