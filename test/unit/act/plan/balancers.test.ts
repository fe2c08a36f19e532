/** Tests which balancers an action reads, and what their readings say. nginx has one server on each of two nodes. */

import { describe, expect, it } from 'vitest';
import {
  balancerNodesFor,
  longestExclusion,
  poolMemberships,
  rejectingPool,
} from '../../../../src/act/plan/balancers.ts';
import type { LiveServer, PoolServer } from '../../../../src/model/backends.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { UnitChange } from '../../../../src/model/planned-change.ts';
import { type CheckResponder, passingProbe, START_MS } from '../../diagnose/world.ts';
import { configuredServers, loggedServers, poolServer } from './balancer-facts.ts';
import { type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const SERVICES = {
  'php-fpm': {},
  nginx: { checks: [{ id: 'port', kind: 'tcp', port: 80 }], needs: [{ service: 'php-fpm', sameNode: true }] },
  haproxy: { needs: ['nginx'] },
};

/** HAProxy runs only on node01. */
const site = (setup: Setup = {}) =>
  smallCluster({ services: SERVICES, units: { 'haproxy@node02': STOPPED }, ...setup });

describe('the balancers that are read before a change', () => {
  const nodesFor = (cluster: Cluster, kind: UnitChange['kind'], service: string, node = 'node02') => [
    ...balancerNodesFor(cluster, [{ kind, node, unit: `${service}.service`, origin: 'named' }]),
  ];

  it.each(['start', 'restart', 'stop', 'reload', 'drain'] as const)(
    'are the running ones for a %s',
    (kind) => {
      expect(nodesFor(site(), kind, 'php-fpm')).toEqual(['node01']);
    },
  );

  it('are none for the only instance of a service, unless that is HAProxy itself', () => {
    const cluster = site({ nodes: 1 });
    expect(nodesFor(cluster, 'restart', 'nginx', 'node01')).toEqual([]);
    expect(nodesFor(cluster, 'reload', 'haproxy', 'node01')).toEqual(['node01']);
  });

  it('include an nginx only if it calls the service on other nodes', () => {
    const nodesWith = (needs: readonly unknown[]) =>
      nodesFor(smallCluster({ services: { app: {}, nginx: { needs } } }), 'restart', 'app');
    expect(nodesWith(['app'])).toEqual(['node01', 'node02']);
    expect(nodesWith([{ service: 'app', sameNode: true }])).toEqual([]);
    expect(nodesWith([])).toEqual([]);
  });

  it('include the instances of nginx before a change of nginx itself, because one may balance over the others', () => {
    expect(nodesFor(smallCluster({ services: { nginx: {} } }), 'restart', 'nginx')).toEqual([
      'node01',
      'node02',
    ]);
  });

  it('are at most four of one service', () => {
    expect(nodesFor(site({ nodes: 6, units: {} }), 'restart', 'nginx')).toHaveLength(4);
  });
});

describe('the state of a server', () => {
  /** Returns the states of each nginx in the pools, in the order of the nodes. */
  const statesIn = (cluster: Cluster) =>
    membersOf(cluster, 'nginx').map((one) => poolMemberships(cluster, one).map(({ state }) => state));

  const statesOf = (...servers: readonly PoolServer[]) =>
    statesIn(site({ observations: [loggedServers('node01'), configuredServers('node01', servers)] }));

  it("is that of the balancer's own node if its address is the loopback", () => {
    expect(statesOf(poolServer('node02', { hosts: ['127.0.0.1'] }))).toEqual([['in-use'], []]);
  });

  it('is found by any of its names and ports', () => {
    expect(statesOf(poolServer('node02', { hosts: ['web2', '10.0.0.2'], ports: [8080, 80] }))).toEqual([
      [],
      ['in-use'],
    ]);
  });

  it.each([
    [{ backend: 'web', name: 'web-node02', state: 'DRAIN' }, 'drained'],
    [{ backend: 'web', name: 'web-node02', state: 'MAINT (via a/b)' }, 'drained'],
    [{ backend: 'web', name: 'web-node02', state: 'UP' }, 'in-use'],
    [{ backend: 'api', name: 'web-node02', state: 'DRAIN' }, 'in-use'],
    [{ backend: 'web', name: 'other', state: 'DRAIN' }, 'in-use'],
  ])('follows the row %j of the statistics page, and is %s', (row, state) => {
    const servers = [{ ...row, count: 1 }];
    const responses: CheckResponder = (target, atMs) =>
      target.instance === 'haproxy@node01'
        ? { ...passingProbe(target, atMs), response: { kind: 'http', status: 200, body: '', servers } }
        : undefined;
    const haproxy = { ...SERVICES.haproxy, checks: [{ id: 'stats', kind: 'http', port: 8404 }] };
    const observations = [loggedServers('node01'), configuredServers('node01', [poolServer('node02')])];
    expect(statesIn(site({ services: { ...SERVICES, haproxy }, responses, observations }))[1]).toEqual([
      state,
    ]);
  });

  /** The log says that node02 has been down since `START_MS`, and the runtime API gives `live` at `atMs`. */
  const loggedDown = (live: LiveServer, atMs: number) => {
    const pools = [{ name: 'web', servers: [poolServer('node01'), poolServer('node02', { live })] }];
    const reading: Observation = {
      kind: 'pools',
      node: 'node01',
      response: [{ unit: 'haproxy.service', pools, runtime: { atMs, client: ['socat'] } }],
    };
    return site({ observations: [loggedServers('node01', { node02: 'down' }), reading] });
  };

  it.each<[LiveServer, laterByMs: number, string]>([
    [{ admin: 'ready', isUp: true }, 1, 'in-use'],
    [{ admin: 'ready', isUp: true }, -1, 'down'],
    [{ admin: 'ready', isUp: false }, 1, 'down'],
    [{ admin: 'drained', isUp: true }, 1, 'drained'],
  ])('that was logged as down, and read as %j %i ms later, is %s', (live, laterByMs, state) => {
    expect(statesIn(loggedDown(live, START_MS + laterByMs))).toEqual([['in-use'], [state]]);
  });

  it('names the pool only for the instance that fails its check', () => {
    const cluster = loggedDown({ admin: 'ready', isUp: false }, START_MS);
    expect(membersOf(cluster, 'nginx').map((one) => rejectingPool(cluster, one))).toEqual([
      undefined,
      'haproxy on node01 (web)',
    ]);
  });
});

describe('the time for which a server is left out after a failure', () => {
  const exclusionOf = (first: Partial<PoolServer>, second: Partial<PoolServer>) => {
    const servers = [poolServer('node01', first), poolServer('node02', second)];
    const cluster = site({ observations: [loggedServers('node01'), configuredServers('node01', servers)] });
    return longestExclusion(cluster, membersOf(cluster, 'nginx'));
  };

  it.each([
    [10_000, 30_000],
    [30_000, 10_000],
  ])('is the longest timeout of %i and %i ms, and one second for rounding', (first, second) => {
    expect(exclusionOf({ failTimeoutMs: first }, { failTimeoutMs: second })).toEqual({
      pool: 'haproxy on node01 (web)',
      ms: 31_000,
    });
  });

  it('does not apply to a server that has no timeout, or is disabled', () => {
    expect(exclusionOf({}, { failTimeoutMs: 30_000, isDisabled: true })).toBeUndefined();
  });
});
