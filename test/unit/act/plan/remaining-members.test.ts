/** Tests which of the other members count as working when a plan interrupts app on node01. */

import { expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { failingProbe, passingProbe } from '../../diagnose/world.ts';
import { WITH_ROLES } from './situations.ts';
import { FAILED, planOn, smallCluster } from './small-cluster.ts';

const STOPPING = { active: 'deactivating', sub: 'stop' };

it.each<[name: string, facts: Partial<UnitFacts>, typedName: string | undefined]>([
  ['app@node02', STOPPING, 'app'],
  ['app@node02', { active: 'activating', sub: 'start' }, 'app'],
  ['web@node02', STOPPING, undefined],
])(
  'restarting a voter requires a typed name while another voter stops or starts (unit: %s, state: %j, name: %s)',
  (name, facts, typedName) => {
    const services = { app: { ...WITH_ROLES, quorum: {} }, web: {} };
    expect(
      planOn(smallCluster({ services, nodes: 3, units: { [name]: facts } }), 'restart').confirmationText,
    ).toBe(typedName);
  },
);

it.each([
  [3, 'node03 may not vote while unhealthy'],
  [5, undefined],
])(
  'a follower whose peer port times out makes the forecast uncertain only if its vote is needed (%i members: %s)',
  (nodes, uncertainty) => {
    const cluster = smallCluster({
      services: {
        app: { quorum: {}, checks: [...WITH_ROLES.checks, { id: 'peer', kind: 'tcp', port: 81 }] },
      },
      nodes,
      responses: ({ node, spec }, atMs) =>
        node === 'node03' && spec.id === 'peer' ? failingProbe(atMs, 'timeout') : undefined,
    });
    const { quorum, changes } = planOn(cluster, 'restart');
    expect([quorum[0]?.uncertainty, changes[0]?.reason]).toEqual([
      uncertainty,
      uncertainty ?? 'the quorum holds without it',
    ]);
  },
);

it.each([
  ['same check', true, 'node03 may not vote while unhealthy'],
  ['other check', false, undefined],
])(
  'the plan of a restart doubts the vote of a peer that reports "stopped" only if the same check also reports its role (%s)',
  (_, isSameCheck, uncertainty) => {
    const status = { name: 'state', role: 'status', equals: 'running' };
    const role = { name: 'role', role: 'member-role' };
    const checks = (isSameCheck ? [[role, status], []] : [[role], [status]]).map((fields, index) => ({
      id: `check${index}`,
      kind: 'http',
      port: 80,
      fields,
    }));
    const cluster = smallCluster({
      services: { app: { quorum: {}, checks } },
      nodes: 3,
      responses: (target, atMs) =>
        passingProbe(target, atMs, target.node === 'node03' ? { state: 'stopped' } : {}),
    });
    expect(planOn(cluster, 'restart').quorum.map((one) => one.uncertainty)).toEqual([uncertainty]);
  },
);

it.each([
  [false, 'last-instance'],
  [true, undefined],
])(
  'restarting a degraded sole instance is a risk unless it already rejects clients (rejects: %s, risk: %s)',
  (rejectsClients, kind) => {
    const fields = [
      {
        name: 'disk',
        role: 'fault',
        equals: 'full',
        message: 'cannot save',
        ...(rejectsClients && { rejectsClients }),
      },
    ];
    const cluster = smallCluster({
      services: { app: { checks: [{ id: 'state', kind: 'http', port: 80, fields }] } },
      nodes: 1,
      responses: (target, atMs) => passingProbe(target, atMs, { disk: 'full' }),
    });
    expect(planOn(cluster, 'restart').risk?.kind).toBe(kind);
  },
);

it('lists only the user impact that the action causes, not that of existing failures', () => {
  const serviceWithImpact = (text: string) => ({ impact: [{ severity: 'lost', text }] });
  const services = { app: serviceWithImpact('No orders'), web: serviceWithImpact('No pages') };
  const units = { 'web@node01': FAILED, 'web@node02': FAILED };
  expect(planOn(smallCluster({ services, units, nodes: 1 }), 'stop')).toMatchObject({
    users: [expect.stringContaining('No orders')],
    risk: { kind: 'capability', titles: ['app'] },
  });
  expect(planOn(smallCluster({ services, units }), 'stop').users.join()).not.toMatch(/pages|web/u);
});
