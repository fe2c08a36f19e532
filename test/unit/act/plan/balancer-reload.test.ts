/** Tests what a reload of HAProxy says about the servers that were taken out of service at run time. */

import { expect, it } from 'vitest';
import type { PoolServer } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';
import { configuredServers, loggedServers, poolServer } from './balancer-facts.ts';
import { planOn, smallCluster } from './small-cluster.ts';

const FORGETS_NODE02 = 'haproxy on node01 may forget that web/web-node02 is out of service';

const reloadAfter = (...observations: readonly Observation[]) =>
  planOn(smallCluster({ services: { haproxy: {} }, observations }), 'reload', 'haproxy@node01');

const readThroughSocket = (...servers: readonly PoolServer[]): Observation => ({
  kind: 'pools',
  node: 'node01',
  response: [
    { unit: 'other.service', pools: [] },
    {
      unit: 'haproxy.service',
      pools: [{ name: 'web', servers }],
      runtime: { atMs: START_MS, client: ['socat'] },
    },
  ],
});

it('the runtime API outranks the log', () => {
  const reading = readThroughSocket(
    poolServer('node01', { live: { admin: 'ready', isUp: true } }),
    poolServer('node02', { live: { admin: 'drained', isUp: true } }),
  );
  expect(reloadAfter(loggedServers('node01', { node01: 'maintenance' }), reading).hazards).toEqual([
    FORGETS_NODE02,
  ]);
});

it('a server that only fails its check is no hazard', () => {
  expect(reloadAfter(loggedServers('node01', { node01: 'down', node02: 'maintenance' })).hazards).toEqual([
    FORGETS_NODE02,
  ]);
});

it('a server that the configuration disables is no hazard', () => {
  const plan = reloadAfter(
    loggedServers('node01', { node01: 'maintenance', node02: 'maintenance' }),
    configuredServers('node01', [poolServer('node01', { isDisabled: true }), poolServer('node02')]),
  );
  expect(plan.hazards).toEqual([FORGETS_NODE02]);
});

it('the plan says so if neither the log nor the runtime API could be read', () => {
  expect(reloadAfter().effects).toEqual([
    'haproxy on node01 forgets which servers were disabled by hand. Whether there are any could not be read.',
  ]);
  expect(reloadAfter(loggedServers('node01')).effects).toBeUndefined();
});
