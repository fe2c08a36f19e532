/** "No user impact" needs evidence. Without it, the header counts what is left. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { hasNoUserImpact } from '../../../../src/diagnose/impact/evidence.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import { allHardDependencies } from '../../../../src/model/topology/graph.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { cases } from '../../../helpers/cases.ts';
import { NO_USER_IMPACT, pattern } from '../../../helpers/screen-text.ts';
import { firstOf, noServer, shop, topologyOf } from '../shop.ts';
import { type Answers, fail, judged, pass, rounds, seen, sick, silentOn, worldOf } from '../world.ts';

const after = (topology: Topology, answers?: Answers, count = 4) =>
  judged(rounds(rounds(worldOf(3, undefined, topology), 3), count, answers));

const IMPACT = 'impact: [{ severity: lost, text: Nobody can order }]';
const SPARE = 'mitigations: [{ text: Any instance serves, when: instances }]';
const ROLE = '{ name: role, role: raft, roles: { master: leader, slave: follower } }';
const store = (more: readonly string[], fields = ''): Topology =>
  topologyOf(`name: x
services: [{ name: db, unit: db.service, checks: [{ id: web, kind: http, port: 80, fields: [${fields}] }], ${more.join()} }]`);

const COUNT = 'db works on 2 of 3 nodes.';

test.each([
  ['the impact and who takes over are written down', store([IMPACT, SPARE]), `${NO_USER_IMPACT}: ${COUNT}`],
  ['the impact is not written down', store([SPARE]), COUNT],
  ['the others may be standbys', store([IMPACT]), COUNT],
  ['no file describes the cluster', { ...store([IMPACT, SPARE]), isDiscovered: true as const }, COUNT],
])('where %s', (_, topology, users) => {
  expect(after(topology, silentOn('db@node02')).headline.users).toBe(users);
});

test('a primary that refuses writes is felt, a replica is not', () => {
  const refusing =
    (node: string): Answers =>
    (target, atMs) => {
      const role = target.node === 'node01' ? 'master' : 'slave';
      return target.node === node ? sick(atMs, { role }) : pass(target, atMs, { role });
    };
  const users = (node: string) => after(store([IMPACT, SPARE], ROLE), refusing(node)).headline.users;
  expect([users('node01'), users('node02')]).toEqual([COUNT, `${NO_USER_IMPACT}: ${COUNT}`]);
});

test('a quorum proves nothing while no member takes changes', () => {
  const noSpace: Answers = (target, atMs) =>
    target.service === 'etcd' && target.spec.id === 'health' ? sick(atMs, { health: 'false' }) : undefined;
  const mute = { ...shop, services: shop.services.map((one) => ({ ...one, impact: [] })) };
  for (const topology of [shop, mute])
    expect(after(topology, noSpace).headline.users).not.toMatch(pattern`${NO_USER_IMPACT}`);
});

test('a database is missed while it fails over, and while what needs it fails elsewhere', () => {
  const lost =
    (primary: string): Answers =>
    (target, atMs) => {
      if (target.service !== 'patroni') return undefined;
      if (target.node === 'node01') return fail(atMs, 'refused');
      return pass(target, atMs, { role: target.node === primary ? 'primary' : 'replica' });
    };
  const proxy: Answers = (target, atMs) => (target.node === 'node03' ? noServer(target, atMs) : undefined);
  const claims = (answers: Answers) => hasNoUserImpact(after(shop, answers));
  expect([lost('node02'), lost('none'), firstOf(lost('node02'), proxy)].map(claims)).toEqual([
    true,
    false,
    false,
  ]);
});

test('the stop of a primary is not harmless, that of a replica is', () => {
  const cluster = after(shop);
  const harmless = membersOf(cluster, 'patroni').map(({ service, node, raft }) => [
    raft,
    whatIf(cluster, { kind: 'instance', service, node }).isHarmless,
  ]);
  expect(Object.fromEntries(harmless)).toEqual({ leader: false, follower: true });
});

test('whenever the header claims it, no capability suffers and nothing fails for want of another service', () => {
  const topology = builtinTopology();
  const ids = [...after(topology).instances.keys()];
  const states = fc.sample(fc.subarray(ids, { minLength: 1, maxLength: 4 }), cases(100));
  const claimed = states
    .map((out) => after(topology, silentOn(...out)))
    .filter(({ headline }) => pattern`${NO_USER_IMPACT}`.test(headline.users ?? ''));
  expect(claimed.length).toBeGreaterThan(0);
  for (const cluster of claimed) {
    const outOn = (service: string) =>
      membersOf(cluster, service).flatMap(({ verdict, node }) => (verdict === 'ok' ? [] : [node]));
    for (const { state } of cluster.capabilities) expect(['works', 'at-risk']).toContain(state);
    for (const { name } of topology.services) {
      expect(outOn(name).length).toBeLessThan(3);
      const below = allHardDependencies(topology, name).flatMap(outOn);
      if (below.length > 0) expect(below).toEqual(expect.arrayContaining(outOn(name)));
    }
  }
});

test.each([
  ['one that takes over', 'node01', false],
  ['the one that has failed', 'node02', true],
])('new errors in the journal of %s', (_, node, isProved) => {
  const start = worldOf(3, undefined, store([IMPACT, SPARE]));
  const linked = seen(start, [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: start.nowMs } },
  ]);
  const cluster = judged(rounds(rounds(linked, 3), 4, silentOn('db@node02')));
  const error = {
    unit: 'db.service',
    text: 'ERROR full',
    priority: 3,
    sinceMs: cluster.atMs,
    perMinute: 60,
    isNew: true,
  };
  const logErrors = new Map([[node, { errors: [error] }]]);
  expect(hasNoUserImpact({ ...cluster, facts: { ...cluster.facts, logErrors } })).toBe(isProved);
});
