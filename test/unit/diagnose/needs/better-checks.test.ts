/** A console that is opened during an outage knows only ports at first. Then the search brings better checks. */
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
  pass,
  rounds,
  sick,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const patroni = known('patroni');

const port = (number: number) => ({ id: `port-${number}`, kind: 'tcp', port: number });

const worldWith = (storeChecks: readonly unknown[], dbChecks: readonly unknown[]): World => {
  const store = {
    name: 'store',
    unit: 'store.service',
    quorum: {},
    checks: storeChecks,
  };
  const db = { name: 'db', unit: 'db.service', quorum: patroni.quorum, checks: dbChecks, needs: ['store'] };
  return worldOf(3, undefined, topologyOf(JSON.stringify({ name: 'x', services: [store, db] })));
};
const atFirst = (): World => worldWith([port(2380)], [port(8008)]);

const withBetterChecks = (world: World): World => {
  const { topology, targets, inventory } = worldWith(
    [port(2379), { id: 'health', kind: 'http', port: 2379, path: '/health' }],
    patroni.checks.slice(0, 2),
  );
  const facts = carryOverFacts(world.facts, targets, { before: inventory.nodes, now: inventory.nodes });
  return { ...world, topology, targets, facts, previous: judged(world) };
};

const replicas: Answers = (target, atMs) =>
  target.spec.id === 'role' ? pass(target, atMs, { role: 'replica' }) : undefined;
const outage: Answers = (target, atMs) =>
  target.service === 'store' && target.node !== 'node01' ? fail(atMs, 'refused') : replicas(target, atMs);

const duringOutage = (): World => {
  const stopped = [unit('store', { active: 'inactive', sub: 'dead', inactiveEnterMs: 900_000 }), unit('db')];
  const world = looked(rounds(atFirst(), 2, outage), 'node01', [unit('store'), unit('db')]);
  return looked(looked(world, 'node02', stopped), 'node03', stopped);
};

describe('when better checks replace the first ones', () => {
  it('keeps the cause before they have answered, and does not count an unseen member as lost', () => {
    const world = duringOutage();
    const { headline } = judged(world);
    expect(headline.sentence).toBe(lostQuorumSentence('store', 1, 3, 2));
    expect(judged(withBetterChecks(world)).headline).toMatchObject({
      verdict: 'down',
      sentence: `${lostQuorum('store')}: at most ${voteCount(1, 3, 2)}.`,
      cause: headline.cause,
    });
  });

  it('allows for the vote of a member of which only one check has answered', () => {
    const world = withBetterChecks(duringOutage());
    const targets = world.targets.filter(
      ({ instance, spec }) => instance === 'store@node01' && spec.id === 'health',
    );
    const { instances, headline } = judged(rounds({ ...world, targets }, 2, (_, atMs) => sick(atMs, {})));
    expect(instances.get('store@node01')?.verdict).toBe('degraded');
    expect(headline.sentence).toContain('at most 1 of 3 votes');
  });

  it('raises no alarm for a program that answers although its unit has failed', () => {
    const byHand = looked(rounds(atFirst(), 2), 'node01', [
      unit('store', { active: 'failed', sub: 'failed' }),
    ]);
    const swapped = withBetterChecks(byHand);
    const verdicts = [byHand, swapped, { ...swapped, previous: judged(swapped) }].map(
      (world) => instanceIn(world, 'store@node01').verdict,
    );
    expect(verdicts).toEqual(['ok', 'unknown', 'unknown']);
  });

  it('does not take a database without a leader for one that hands its leadership over', () => {
    const world = rounds(atFirst(), 2);
    expect(judged(world).verdict).toBe('ok');
    expect(judged(rounds(withBetterChecks(world), 1, replicas)).verdict).toBe('starting');
  });

  it('waits for no new leader while the store of the locks has lost its quorum', () => {
    const { services } = judged(rounds(withBetterChecks(duringOutage()), 1, outage));
    expect(services.get('db')).toMatchObject({ verdict: 'down', reason: { kind: 'no-leader' } });
  });
});
