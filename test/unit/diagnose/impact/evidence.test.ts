/**
 * Tests that the header claims "No user impact" only with evidence, and otherwise just counts the working instances.
 * All clusters have three nodes.
 */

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
import {
  type Answers,
  fail,
  judged,
  pass,
  rounds,
  seen,
  sick,
  silentOn,
  worldWithTopology,
} from '../world.ts';

/** Evaluates a healthy cluster after further polls with these check results. */
const evaluateAfter = (topology: Topology, responder?: Answers, count = 4) =>
  judged(rounds(rounds(worldWithTopology(topology, { nodes: 3 }), 3), count, responder));

const IMPACT = 'impact: [{ severity: lost, text: Nobody can order }]';
const FAILOVER_MITIGATION = 'mitigations: [{ text: Any instance serves, when: instances }]';
const ROLE = '{ name: role, role: raft, roles: { master: leader, slave: follower } }';
/** A topology with the single service db, which has these extra YAML keys and check fields. */
const dbTopology = (more: readonly string[], fields = ''): Topology =>
  topologyOf(`name: x
services: [{ name: db, unit: db.service, checks: [{ id: web, kind: http, port: 80, fields: [${fields}] }], ${more.join()} }]`);

const INSTANCE_COUNT_TEXT = 'db works on 2 of 3 nodes.';

test.each([
  [
    'the topology declares both',
    dbTopology([IMPACT, FAILOVER_MITIGATION]),
    `${NO_USER_IMPACT}: ${INSTANCE_COUNT_TEXT}`,
  ],
  ['the impact is not declared', dbTopology([FAILOVER_MITIGATION]), INSTANCE_COUNT_TEXT],
  ['the failover is not declared', dbTopology([IMPACT]), INSTANCE_COUNT_TEXT],
  [
    'the topology was only discovered',
    { ...dbTopology([IMPACT, FAILOVER_MITIGATION]), isDiscovered: true as const },
    INSTANCE_COUNT_TEXT,
  ],
])('claims "No user impact" only with a declared impact and failover: %s', (_, topology, users) => {
  expect(evaluateAfter(topology, silentOn('db@node02')).headline.users).toBe(users);
});

test('claims "No user impact" for a failing replica, but not for a failing primary', () => {
  const refusing =
    (node: string): Answers =>
    (target, atMs) => {
      const role = target.node === 'node01' ? 'master' : 'slave';
      return target.node === node ? sick(atMs, { role }) : pass(target, atMs, { role });
    };
  const users = (node: string) =>
    evaluateAfter(dbTopology([IMPACT, FAILOVER_MITIGATION], ROLE), refusing(node)).headline.users;
  expect([users('node01'), users('node02')]).toEqual([
    INSTANCE_COUNT_TEXT,
    `${NO_USER_IMPACT}: ${INSTANCE_COUNT_TEXT}`,
  ]);
});

test('does not claim "No user impact" if a quorum holds but every member rejects writes', () => {
  const noSpace: Answers = (target, atMs) =>
    target.service === 'etcd' && target.spec.id === 'health' ? sick(atMs, { health: 'false' }) : undefined;
  const shopWithoutImpact = { ...shop, services: shop.services.map((one) => ({ ...one, impact: [] })) };
  for (const topology of [shop, shopWithoutImpact])
    expect(evaluateAfter(topology, noSpace).headline.users).not.toMatch(pattern`${NO_USER_IMPACT}`);
});

test('does not claim "No user impact" during a database failover, or while a dependant fails on another node', () => {
  const failoverTo =
    (primary: string): Answers =>
    (target, atMs) => {
      if (target.service !== 'patroni') return undefined;
      if (target.node === 'node01') return fail(atMs, 'refused');
      return pass(target, atMs, { role: target.node === primary ? 'primary' : 'replica' });
    };
  const proxyFailsOnNode03: Answers = (target, atMs) =>
    target.node === 'node03' ? noServer(target, atMs) : undefined;
  const claimsNoImpact = (responder: Answers) => hasNoUserImpact(evaluateAfter(shop, responder));
  expect(
    [failoverTo('node02'), failoverTo('none'), firstOf(failoverTo('node02'), proxyFailsOnNode03)].map(
      claimsNoImpact,
    ),
  ).toEqual([true, false, false]);
});

test('forecasts the stop of a replica as harmless, but not the stop of a primary', () => {
  const cluster = evaluateAfter(shop);
  const harmless = membersOf(cluster, 'patroni').map(({ service, node, raft }) => [
    raft,
    whatIf(cluster, { kind: 'instance', service, node }).isHarmless,
  ]);
  expect(Object.fromEntries(harmless)).toEqual({ leader: false, follower: true });
});

test('"No user impact" implies that no capability is degraded and no failure has spread to other nodes', () => {
  const topology = builtinTopology();
  const ids = [...evaluateAfter(topology).instances.keys()];
  const states = fc.sample(fc.subarray(ids, { minLength: 1, maxLength: 4 }), cases(100));
  const claimed = states
    .map((downInstances) => evaluateAfter(topology, silentOn(...downInstances)))
    .filter(({ headline }) => pattern`${NO_USER_IMPACT}`.test(headline.users ?? ''));
  expect(claimed.length).toBeGreaterThan(0);
  for (const cluster of claimed) {
    const unhealthyNodesOf = (service: string) =>
      membersOf(cluster, service).flatMap(({ verdict, node }) => (verdict === 'ok' ? [] : [node]));
    for (const { state } of cluster.capabilities) expect(['works', 'at-risk']).toContain(state);
    for (const { name } of topology.services) {
      expect(unhealthyNodesOf(name).length).toBeLessThan(3);
      const nodesWithFailedDependency = allHardDependencies(topology, name).flatMap(unhealthyNodesOf);
      if (nodesWithFailedDependency.length > 0)
        expect(nodesWithFailedDependency).toEqual(expect.arrayContaining(unhealthyNodesOf(name)));
    }
  }
});

test.each([
  ['a remaining instance prevent', 'node01', false],
  ['the failed instance do not prevent', 'node02', true],
])('new log errors on %s the claim "No user impact"', (_, node, isProved) => {
  const start = worldWithTopology(dbTopology([IMPACT, FAILOVER_MITIGATION]), { nodes: 3 });
  const connected = seen(start, [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: start.nowMs } },
  ]);
  const cluster = judged(rounds(rounds(connected, 3), 4, silentOn('db@node02')));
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
