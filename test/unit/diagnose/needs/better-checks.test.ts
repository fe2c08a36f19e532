/**
 * Tests the moment at which discovery replaces plain port checks with checks for the specific software, possibly
 * during an outage. Three nodes run db (Patroni), which needs the quorum service store.
 */

import { describe, expect, it } from 'vitest';
import { carryOverFacts } from '../../../../src/facts/fold-facts.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { lostQuorum, lostQuorumSentence, voteCount } from '../../../helpers/screen-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const patroni = knownSoftwareNamed('patroni');

const portCheck = (number: number) => ({ id: `port-${number}`, kind: 'tcp', port: number });

const worldWith = (storeChecks: readonly unknown[], dbChecks: readonly unknown[]): World => {
  const store = {
    name: 'store',
    unit: 'store.service',
    quorum: {},
    checks: storeChecks,
  };
  const db = { name: 'db', unit: 'db.service', quorum: patroni.quorum, checks: dbChecks, needs: ['store'] };
  return worldWithTopology(topologyFromYaml(JSON.stringify({ name: 'x', services: [store, db] })), {
    nodes: 3,
  });
};
const worldWithPortChecks = (): World => worldWith([portCheck(2380)], [portCheck(8008)]);

const withBetterChecks = (world: World): World => {
  const { topology, targets, inventory } = worldWith(
    [portCheck(2379), { id: 'health', kind: 'http', port: 2379, path: '/health' }],
    patroni.checks.slice(0, 2),
  );
  const facts = carryOverFacts(world.facts, targets, { before: inventory.nodes, now: inventory.nodes });
  return { ...world, topology, targets, facts, previous: evaluateWorld(world) };
};

const allReplicas: CheckResponder = (target, atMs) =>
  target.spec.id === 'role' ? passingProbe(target, atMs, { role: 'replica' }) : undefined;
const storeQuorumLost: CheckResponder = (target, atMs) =>
  target.service === 'store' && target.node !== 'node01'
    ? failingProbe(atMs, 'refused')
    : allReplicas(target, atMs);

const duringOutage = (): World => {
  const stopped = [
    makeUnit('store', { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 100_000 }),
    makeUnit('db'),
  ];
  const world = withSnapshot(afterPolls(worldWithPortChecks(), 2, storeQuorumLost), 'node01', [
    makeUnit('store'),
    makeUnit('db'),
  ]);
  return withSnapshot(withSnapshot(world, 'node02', stopped), 'node03', stopped);
};

describe('replacing port checks with software-specific checks', () => {
  it('after discovery replaces the checks, the headline keeps a lost quorum and says "at most 1 of 3 votes" until results arrive', () => {
    const world = duringOutage();
    const { headline } = evaluateWorld(world);
    expect(headline.sentence).toBe(lostQuorumSentence('store', 1, 3, 2));
    expect(evaluateWorld(withBetterChecks(world)).headline).toMatchObject({
      verdict: 'down',
      sentence: `${lostQuorum('store')}: at most ${voteCount(1, 3, 2)}.`,
      cause: headline.cause,
    });
  });

  it('a quorum member counts as a possible vote if its health check fails and its other check has no result yet', () => {
    const world = withBetterChecks(duringOutage());
    const targets = world.targets.filter(
      ({ instance, spec }) => instance === 'store@node01' && spec.id === 'health',
    );
    const { instances, headline } = evaluateWorld(
      afterPolls({ ...world, targets }, 2, (_, atMs) => unhealthyResponse(atMs, {})),
    );
    expect(instances.get('store@node01')?.verdict).toBe('degraded');
    expect(headline.sentence).toContain('at most 1 of 3 votes');
  });

  it('after discovery replaces the checks, a responding program with a failed unit is unknown, not down', () => {
    const withFailedUnit = withSnapshot(afterPolls(worldWithPortChecks(), 2), 'node01', [
      makeUnit('store', { active: 'failed', sub: 'failed' }),
    ]);
    const swapped = withBetterChecks(withFailedUnit);
    const verdicts = [withFailedUnit, swapped, { ...swapped, previous: evaluateWorld(swapped) }].map(
      (world) => instanceStateIn(world, 'store@node01').verdict,
    );
    expect(verdicts).toEqual(['ok', 'unknown', 'unknown']);
  });

  it('after discovery replaces the checks, a database without a leader is reported as starting, not as healthy', () => {
    const world = afterPolls(worldWithPortChecks(), 2);
    expect(evaluateWorld(world).verdict).toBe('ok');
    expect(evaluateWorld(afterPolls(withBetterChecks(world), 1, allReplicas)).verdict).toBe('starting');
  });

  it('after discovery replaces the checks, a database without a leader is down at once if its lock store has lost its quorum', () => {
    const { services } = evaluateWorld(afterPolls(withBetterChecks(duringOutage()), 1, storeQuorumLost));
    expect(services.get('db')).toMatchObject({ verdict: 'down', reason: { kind: 'no-leader' } });
  });
});
