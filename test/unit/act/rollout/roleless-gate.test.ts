/** Tests the health gate for a group whose members report no roles, such as RabbitMQ or Redis Sentinel. */

import { expect, it } from 'vitest';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import { refuseConnections } from '../../diagnose/world.ts';
import { type Setup, smallCluster } from '../plan/small-cluster.ts';

const GROUP: Setup = {
  nodes: 3,
  services: { app: { quorum: {}, checks: [{ id: 'page', kind: 'http', port: 80 }] } },
};

it('counts each working member as a vote', () => {
  const healthy = smallCluster(GROUP);
  const baseline = baselineOf(healthy, undefined, [{ kind: 'instance', service: 'app', node: 'node01' }]);
  const gateOf = (setup: Setup) =>
    whyGateIsClosed(baseline, smallCluster(setup), 0, new Set(['node01']), ['node02']);
  expect(gateOf(GROUP)).toBeUndefined();
  expect(gateOf({ ...GROUP, responses: refuseConnections('app@node03') })).toBe(
    'waiting for 3 of 3 votes: app has 2',
  );
});
