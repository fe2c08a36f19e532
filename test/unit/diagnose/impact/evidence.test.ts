/**
 * Tests that the header claims "No user impact" only with evidence, and otherwise just counts the working instances.
 * All clusters have three nodes.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { hasNoUserImpact } from '../../../../src/diagnose/impact/evidence.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import { allHardDependencies } from '../../../../src/model/topology/graph.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { NO_USER_IMPACT, pattern } from '../../../helpers/screen-text.ts';
import { combineResponders, haproxyWithoutServer, shopTopology, topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  passingProbe,
  refuseConnections,
  unhealthyResponse,
  withObservations,
  worldWithTopology,
} from '../world.ts';

/** Evaluates a healthy cluster after further polls with these check results. */
const evaluateAfter = (topology: Topology, responder?: CheckResponder, count = 4) =>
  evaluateWorld(afterPolls(afterPolls(worldWithTopology(topology, { nodes: 3 }), 3), count, responder));

const IMPACT = 'impact: [{ severity: lost, text: Nobody can order }]';
const FAILOVER_MITIGATION = 'mitigations: [{ text: Any instance serves, when: instances }]';
const ROLE = '{ name: role, role: member-role, roles: { master: leader, slave: follower } }';
/** A topology with the single service db, which has these extra YAML keys and check fields. */
const dbTopology = (more: readonly string[], fields = ''): Topology =>
  topologyFromYaml(`name: x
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
  expect(evaluateAfter(topology, refuseConnections('db@node02')).headline.users).toBe(users);
});

test('claims "No user impact" for a failing replica, but not for a failing primary', () => {
  const refusing =
    (node: string): CheckResponder =>
    (target, atMs) => {
      const role = target.node === 'node01' ? 'master' : 'slave';
      return target.node === node ? unhealthyResponse(atMs, { role }) : passingProbe(target, atMs, { role });
    };
  const users = (node: string) =>
    evaluateAfter(dbTopology([IMPACT, FAILOVER_MITIGATION], ROLE), refusing(node)).headline.users;
  expect([users('node01'), users('node02')]).toEqual([
    'Writes to db fail: its primary on node01 does not serve.',
    `${NO_USER_IMPACT}: ${INSTANCE_COUNT_TEXT}`,
  ]);
});

test('does not claim "No user impact" if a quorum holds but every member rejects writes', () => {
  const noSpace: CheckResponder = (target, atMs) =>
    target.service === 'etcd' && target.spec.id === 'health'
      ? unhealthyResponse(atMs, { health: 'false' })
      : undefined;
  const shopWithoutImpact = {
    ...shopTopology,
    services: shopTopology.services.map((one) => ({ ...one, impact: [] })),
  };
  for (const topology of [shopTopology, shopWithoutImpact])
    expect(evaluateAfter(topology, noSpace).headline.users).not.toMatch(pattern`${NO_USER_IMPACT}`);
});

test('does not claim "No user impact" during a database failover, or while a dependant fails on another node', () => {
  const failoverTo =
    (primary: string): CheckResponder =>
    (target, atMs) => {
      if (target.service !== 'patroni') return undefined;
      if (target.node === 'node01') return failingProbe(atMs, 'refused');
      return passingProbe(target, atMs, { role: target.node === primary ? 'primary' : 'replica' });
    };
  const proxyFailsOnNode03: CheckResponder = (target, atMs) =>
    target.node === 'node03' ? haproxyWithoutServer(target, atMs) : undefined;
  const claimsNoImpact = (responder: CheckResponder) =>
    hasNoUserImpact(evaluateAfter(shopTopology, responder));
  expect(
    [
      failoverTo('node02'),
      failoverTo('none'),
      combineResponders(failoverTo('node02'), proxyFailsOnNode03),
    ].map(claimsNoImpact),
  ).toEqual([true, false, false]);
});

test('forecasts the stop of a replica as harmless, but not the stop of a primary', () => {
  const cluster = evaluateAfter(shopTopology);
  const harmless = membersOf(cluster, 'patroni').map(({ service, node, memberRole }) => [
    memberRole,
    whatIf(cluster, { kind: 'instance', service, node }).isHarmless,
  ]);
  expect(Object.fromEntries(harmless)).toEqual({ leader: false, follower: true });
});

test('"No user impact" implies that no capability is degraded and no failure has spread to other nodes', async () => {
  const topology = builtinTopology();
  const ids = [...evaluateAfter(topology).instances.keys()];
  const states = await fc.sample(fc.subarray(ids, { minLength: 1, maxLength: 4 }), {
    numRuns: caseCount(100),
  });
  const claimed = states
    .map((downInstances) => evaluateAfter(topology, refuseConnections(...downInstances)))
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
])(
  'with one of three instances down, new log errors on %s the claim "No user impact"',
  (_, node, isProved) => {
    const start = worldWithTopology(dbTopology([IMPACT, FAILOVER_MITIGATION]), { nodes: 3 });
    const connected = withObservations(start, [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: start.nowMs } },
    ]);
    const cluster = evaluateWorld(afterPolls(afterPolls(connected, 3), 4, refuseConnections('db@node02')));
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
  },
);
