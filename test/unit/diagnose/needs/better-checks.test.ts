/**
 * Tests the moment at which discovery replaces plain port checks with checks for the specific software, possibly
 * during an outage. Three nodes run db (Patroni), which needs the quorum service store.
 */

import { describe, expect, it } from 'vitest';
import { carryOverFacts } from '../../../../src/facts/fold-facts.ts';
import { known } from '../../../helpers/known.ts';
import { lostQuorum, lostQuorumSentence, voteCount } from '../../../helpers/screen-text.ts';
import { topologyOf } from '../shop.ts';
import {
  type Answers,
  fail,
  instanceIn,
  judged,
  looked,
  NODE_CLOCK_MS,
  pass,
  rounds,
  sick,
  unit,
  type World,
  worldWithTopology,
} from '../world.ts';

const patroni = known('patroni');

const portCheck = (number: number) => ({ id: `port-${number}`, kind: 'tcp', port: number });

const worldWith = (storeChecks: readonly unknown[], dbChecks: readonly unknown[]): World => {
  const store = {
    name: 'store',
    unit: 'store.service',
    quorum: {},
    checks: storeChecks,
  };
  const db = { name: 'db', unit: 'db.service', quorum: patroni.quorum, checks: dbChecks, needs: ['store'] };
  return worldWithTopology(topologyOf(JSON.stringify({ name: 'x', services: [store, db] })), { nodes: 3 });
};
const worldWithPortChecks = (): World => worldWith([portCheck(2380)], [portCheck(8008)]);

const withBetterChecks = (world: World): World => {
  const { topology, targets, inventory } = worldWith(
    [portCheck(2379), { id: 'health', kind: 'http', port: 2379, path: '/health' }],
    patroni.checks.slice(0, 2),
  );
  const facts = carryOverFacts(world.facts, targets, { before: inventory.nodes, now: inventory.nodes });
  return { ...world, topology, targets, facts, previous: judged(world) };
};

const allReplicas: Answers = (target, atMs) =>
  target.spec.id === 'role' ? pass(target, atMs, { role: 'replica' }) : undefined;
const storeQuorumLost: Answers = (target, atMs) =>
  target.service === 'store' && target.node !== 'node01' ? fail(atMs, 'refused') : allReplicas(target, atMs);

const duringOutage = (): World => {
  const stopped = [
    unit('store', { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 100_000 }),
    unit('db'),
  ];
  const world = looked(rounds(worldWithPortChecks(), 2, storeQuorumLost), 'node01', [
    unit('store'),
    unit('db'),
  ]);
  return looked(looked(world, 'node02', stopped), 'node03', stopped);
};

describe('when discovery replaces port checks with software-specific checks', () => {
  it('keeps the cause until the new checks have results, and does not count an unpolled member as lost', () => {
    const world = duringOutage();
    const { headline } = judged(world);
    expect(headline.sentence).toBe(lostQuorumSentence('store', 1, 3, 2));
    expect(judged(withBetterChecks(world)).headline).toMatchObject({
      verdict: 'down',
      sentence: `${lostQuorum('store')}: at most ${voteCount(1, 3, 2)}.`,
      cause: headline.cause,
    });
  });

  it('counts a member with results from only one check as a possible vote', () => {
    const world = withBetterChecks(duringOutage());
    const targets = world.targets.filter(
      ({ instance, spec }) => instance === 'store@node01' && spec.id === 'health',
    );
    const { instances, headline } = judged(rounds({ ...world, targets }, 2, (_, atMs) => sick(atMs, {})));
    expect(instances.get('store@node01')?.verdict).toBe('degraded');
    expect(headline.sentence).toContain('at most 1 of 3 votes');
  });

  it('raises no alarm for a program that answers although its unit has failed', () => {
    const withFailedUnit = looked(rounds(worldWithPortChecks(), 2), 'node01', [
      unit('store', { active: 'failed', sub: 'failed' }),
    ]);
    const swapped = withBetterChecks(withFailedUnit);
    const verdicts = [withFailedUnit, swapped, { ...swapped, previous: judged(swapped) }].map(
      (world) => instanceIn(world, 'store@node01').verdict,
    );
    expect(verdicts).toEqual(['ok', 'unknown', 'unknown']);
  });

  it('reports a database without a leader as starting, not as a healthy switchover', () => {
    const world = rounds(worldWithPortChecks(), 2);
    expect(judged(world).verdict).toBe('ok');
    expect(judged(rounds(withBetterChecks(world), 1, allReplicas)).verdict).toBe('starting');
  });

  it('reports a database without a leader as down at once if its lock store has lost its quorum', () => {
    const { services } = judged(rounds(withBetterChecks(duringOutage()), 1, storeQuorumLost));
    expect(services.get('db')).toMatchObject({ verdict: 'down', reason: { kind: 'no-leader' } });
  });
});
