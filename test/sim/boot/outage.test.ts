/** An outage that looks like a boot is excused for a minute at most, and not at all by a single poll. */
import { describe, expect, it } from 'vitest';
import type { ProbeFailureKind, UnitFacts } from '../../../src/model/observation.ts';
import {
  fail,
  judged,
  looked,
  round,
  START,
  seen,
  unit,
  type World,
  worldOf,
} from '../../unit/diagnose/world.ts';

const NODES = ['node01', 'node02', 'node03'];

const oneShot = (world: World): World => ({ ...world, options: { ...world.options, firstPollMs: 0 } });

const withoutSsh = (kind: 'refused' | 'timeout', nodes: readonly string[]): World => {
  const connection = {
    state: 'failed',
    sinceMs: START,
    failure: { kind, detail: kind, remedy: '' },
  } as const;
  return seen(
    worldOf(3),
    nodes.map((node) => ({ kind: 'connection', node, connection })),
  );
};

const during = (world: World, ms: number, step: (world: World) => World): World => {
  let now = world;
  while (now.nowMs < world.nowMs + ms) now = step(now);
  return now;
};

describe('a cluster that refuses every connection', () => {
  const rejecting = () => withoutSsh('refused', NODES);
  const polled = (world: World, ms: number, kind: ProbeFailureKind = 'refused', everyMs = 2000): World =>
    during(world, ms, (now) => round(now, (_, atMs) => fail(atMs, kind), everyMs));

  it('is down for a command that polls once', () => {
    const { verdict, services } = judged(polled(oneShot(rejecting()), 4000));
    expect(verdict).toBe('down');
    expect(services.get('fiberlb')?.verdict).toBe('down');
  });

  it('is down after a minute, also if the history of a check is shorter', () => {
    const early = polled(rejecting(), 50_000, 'refused', 500);
    expect(judged(early).verdict).toBe('starting');
    expect(judged(polled(early, 12_000, 'refused', 500)).verdict).toBe('down');
  });

  it.each([2000, 8000])('gets no new minute from timeouts for %i ms', (silentMs) => {
    const paused = polled(polled(rejecting(), 50_000), silentMs, 'timeout');
    expect(judged(polled(paused, 14_000)).verdict).toBe('down');
  });

  it('may boot again after a long silence', () => {
    const dark = polled(polled(rejecting(), 70_000), 70_000, 'timeout');
    expect(judged(polled(dark, 6000)).verdict).toBe('starting');
  });
});

describe('a quorum of which two members are dead from the start', () => {
  const dead = () => withoutSsh('timeout', NODES.slice(1));
  /** The survivor's member does not answer, and its unit is as given. */
  const polled = (world: World, ms: number, facts: Partial<UnitFacts>): World =>
    during(world, ms, (now) =>
      round(looked(now, 'node01', [unit('chainfire', facts)]), ({ node, service }, atMs) => {
        if (node !== 'node01') return fail(atMs, 'timeout');
        return service === 'chainfire' ? fail(atMs, 'refused') : undefined;
      }),
    );
  const outcome = (world: World) => {
    const { instances, services } = judged(world);
    return [instances.get('chainfire@node01')?.verdict, services.get('chainfire')?.quorum?.status];
  };
  const STARTS = { active: 'activating', sub: 'start', inactiveExitMs: 999_000 } as const;

  it('is lost if the survivor is late', () => {
    expect(outcome(polled(dead(), 12_000, { ...STARTS, inactiveExitMs: 500_000 }))).toEqual(['late', 'lost']);
  });

  it('is lost after a minute if the survivor never ends its start', () => {
    const early = polled(dead(), 12_000, STARTS);
    expect(outcome(early)).toEqual(['starting', 'forming']);
    expect(outcome(polled(early, 60_000, STARTS))).toEqual(['starting', 'lost']);
  });

  it('is lost at once for a command that polls once', () => {
    expect(outcome(polled(oneShot(dead()), 6000, STARTS))).toEqual(['starting', 'lost']);
  });
});
