/** Tests which of the other members an interruption may rely on. */

import { expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { fail, pass } from '../../diagnose/world.ts';
import { WITH_ROLES } from './situations.ts';
import { FAILED, planOn, smallCluster } from './small-cluster.ts';

const STOPPING = { active: 'deactivating', sub: 'stop' };

it.each<[string, Partial<UnitFacts>, string | undefined]>([
  ['app@node02', STOPPING, 'app'],
  ['app@node02', { active: 'activating', sub: 'start' }, 'app'],
  ['web@node02', STOPPING, undefined],
])('the restart of a voter while %s has %j needs the name: %s', (name, facts, typed) => {
  const services = { app: { ...WITH_ROLES, quorum: {} }, web: {} };
  expect(
    planOn(smallCluster({ services, nodes: 3, units: { [name]: facts } }), 'restart').confirmationText,
  ).toBe(typed);
});

it.each([
  [3, 'node03 may not vote while unhealthy'],
  [5, undefined],
])('in a group of %i, a follower with a silent port raises the doubt: %s', (nodes, doubt) => {
  const cluster = smallCluster({
    services: { app: { quorum: {}, checks: [...WITH_ROLES.checks, { id: 'peer', kind: 'tcp', port: 81 }] } },
    nodes,
    answers: ({ node, spec }, atMs) =>
      node === 'node03' && spec.id === 'peer' ? fail(atMs, 'timeout') : undefined,
  });
  const { quorum, changes } = planOn(cluster, 'restart');
  expect([quorum[0]?.uncertainty, changes[0]?.reason]).toEqual([
    doubt,
    doubt ?? 'the quorum holds without it',
  ]);
});

it.each([
  ['that reports its role', true, 'node03 may not vote while unhealthy'],
  ['of something else', false, undefined],
])('decides whether to doubt a follower with a bad status in a check %s', (_, isSameCheck, doubt) => {
  const status = { name: 'state', role: 'status', equals: 'running' };
  const role = { name: 'role', role: 'raft' };
  const checks = (isSameCheck ? [[role, status], []] : [[role], [status]]).map((fields, index) => ({
    id: `check${index}`,
    kind: 'http',
    port: 80,
    fields,
  }));
  const cluster = smallCluster({
    services: { app: { quorum: {}, checks } },
    nodes: 3,
    answers: (target, atMs) => pass(target, atMs, target.node === 'node03' ? { state: 'stopped' } : {}),
  });
  expect(planOn(cluster, 'restart').quorum.map((one) => one.uncertainty)).toEqual([doubt]);
});

it.each([
  [false, 'last-instance'],
  [true, undefined],
])('a degraded instance without a peer, which refuses requests: %s, has the risk %s', (refuses, kind) => {
  const fields = [
    { name: 'disk', role: 'fault', equals: 'full', means: 'cannot save', ...(refuses && { refuses }) },
  ];
  const cluster = smallCluster({
    services: { app: { checks: [{ id: 'state', kind: 'http', port: 80, fields }] } },
    nodes: 1,
    answers: (target, atMs) => pass(target, atMs, { disk: 'full' }),
  });
  expect(planOn(cluster, 'restart').risk?.kind).toBe(kind);
});

it('blames an action only for the losses that it causes', () => {
  const losing = (text: string) => ({ impact: [{ severity: 'lost', text }] });
  const services = { app: losing('No orders'), web: losing('No pages') };
  const units = { 'web@node01': FAILED, 'web@node02': FAILED };
  expect(planOn(smallCluster({ services, units, nodes: 1 }), 'stop')).toMatchObject({
    users: [expect.stringContaining('No orders')],
    risk: { kind: 'capability', titles: ['app'] },
  });
  expect(planOn(smallCluster({ services, units }), 'stop').users.join()).not.toMatch(/pages|web/u);
});
