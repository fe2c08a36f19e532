/**
 * Tests the grace period for an outage that resembles a boot: it counts as starting for at most a minute, and never
 * for a command that polls once. A `World` holds a topology, the observations so far and the current time.
 */
import { describe, expect, it } from 'vitest';
import type { ProbeFailureKind, UnitFacts } from '../../../src/model/observation.ts';
import {
  afterPoll,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

/** The node's monotonic clock in each snapshot. */
const NODE_UPTIME_MS = 1_000_000;

const NODES = ['node01', 'node02', 'node03'];

const withoutGracePeriod = (world: World): World => ({
  ...world,
  options: { ...world.options, firstPollMs: 0 },
});

const withFailedSsh = (kind: 'refused' | 'timeout', nodes: readonly string[]): World => {
  const connection = {
    state: 'failed',
    sinceMs: START_MS,
    failure: { kind, detail: kind, remedy: '' },
  } as const;
  return withObservations(
    worldWithNodes(3),
    nodes.map((node) => ({ kind: 'connection', node, connection })),
  );
};

const repeatFor = (world: World, ms: number, step: (world: World) => World): World => {
  let current = world;
  while (current.nowMs < world.nowMs + ms) current = step(current);
  return current;
};

describe('a cluster that refuses every connection', () => {
  const refusingCluster = () => withFailedSsh('refused', NODES);
  const pollFor = (world: World, ms: number, kind: ProbeFailureKind = 'refused', everyMs = 2000): World =>
    repeatFor(world, ms, (current) => afterPoll(current, (_, atMs) => failingProbe(atMs, kind), everyMs));

  it('a cluster that refuses every connection is down at once without a boot grace period, as in one-shot commands', () => {
    const { verdict, services } = evaluateWorld(pollFor(withoutGracePeriod(refusingCluster()), 4000));
    expect(verdict).toBe('down');
    expect(services.get('fiberlb')?.verdict).toBe('down');
  });

  it('a cluster that refuses every connection counts as starting for a minute and then as down, even with frequent polls', () => {
    const withinGracePeriod = pollFor(refusingCluster(), 50_000, 'refused', 500);
    expect(evaluateWorld(withinGracePeriod).verdict).toBe('starting');
    expect(evaluateWorld(pollFor(withinGracePeriod, 12_000, 'refused', 500)).verdict).toBe('down');
  });

  it.each([2000, 8000])(
    'a cluster that refuses every connection is down after a minute, even if brief timeouts interrupt the refusals (%i ms)',
    (silentMs) => {
      const afterTimeouts = pollFor(pollFor(refusingCluster(), 50_000), silentMs, 'timeout');
      expect(evaluateWorld(pollFor(afterTimeouts, 14_000)).verdict).toBe('down');
    },
  );

  it('a cluster that refuses every connection counts as starting again after more than a minute of timeouts', () => {
    const afterLongTimeouts = pollFor(pollFor(refusingCluster(), 70_000), 70_000, 'timeout');
    expect(evaluateWorld(pollFor(afterLongTimeouts, 6000)).verdict).toBe('starting');
  });
});

describe('a quorum of which two members are dead from the start', () => {
  const twoNodesUnreachable = () => withFailedSsh('timeout', NODES.slice(1));
  /** The survivor's member does not answer, and its unit is as given. */
  const pollFor = (world: World, ms: number, facts: Partial<UnitFacts>): World =>
    repeatFor(world, ms, (current) =>
      afterPoll(
        withSnapshot(current, 'node01', [makeUnit('chainfire', facts)]),
        ({ node, service }, atMs) => {
          if (node !== 'node01') return failingProbe(atMs, 'timeout');
          return service === 'chainfire' ? failingProbe(atMs, 'refused') : undefined;
        },
      ),
    );
  const survivorAndQuorum = (world: World) => {
    const { instances, services } = evaluateWorld(world);
    return [instances.get('chainfire@node01')?.verdict, services.get('chainfire')?.quorum?.status];
  };
  const ACTIVATING = { active: 'activating', sub: 'start', inactiveExitMs: NODE_UPTIME_MS - 1000 } as const;

  it('with two of three members unreachable, the quorum is lost if the third member has exceeded its start time', () => {
    expect(
      survivorAndQuorum(
        pollFor(twoNodesUnreachable(), 12_000, { ...ACTIVATING, inactiveExitMs: NODE_UPTIME_MS - 500_000 }),
      ),
    ).toEqual(['late', 'lost']);
  });

  it('with two of three members unreachable and the third starting, the quorum counts as forming, and a minute later as lost', () => {
    const withinGracePeriod = pollFor(twoNodesUnreachable(), 12_000, ACTIVATING);
    expect(survivorAndQuorum(withinGracePeriod)).toEqual(['starting', 'forming']);
    expect(survivorAndQuorum(pollFor(withinGracePeriod, 60_000, ACTIVATING))).toEqual(['starting', 'lost']);
  });

  it('without a boot grace period, a quorum with two unreachable members and one starting member is lost at once', () => {
    expect(survivorAndQuorum(pollFor(withoutGracePeriod(twoNodesUnreachable()), 6000, ACTIVATING))).toEqual([
      'starting',
      'lost',
    ]);
  });
});
