/**
 * Tests the probing of peer (replication) ports before a restart, on three nodes. Each node has two addresses of its
 * own, and the Docker bridge address 172.17.0.1.
 */
import { expect, it } from 'vitest';
import type { ConnectResult } from '../../../../src/model/diagnostics.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { Endpoint } from '../../../../src/model/process-stats.ts';
import { closedPeerPorts, peersOf } from '../../../../src/observe/sockets/peer-ports.ts';
import { planOn, type Setup, STOPPED, smallCluster } from '../../act/plan/small-cluster.ts';

const app = {
  interchangeable: true,
  ports: [{ port: 4567, name: 'peers' }],
  checks: [{ id: 'port', kind: 'tcp', port: 3306 }],
};

/** The cluster in which node01 cannot connect to the `unanswered` endpoints. */
const clusterWith = (unanswered: readonly Endpoint[], setup: Setup = {}) =>
  smallCluster({
    nodes: 3,
    services: { app },
    observations: [1, 2, 3].map(
      (index): Observation => ({
        kind: 'processStats',
        node: `node0${index}`,
        response: {
          processes: [],
          addresses: ['172.17.0.1', `10.0.0.${index}`, `10.1.0.${index}`],
          unanswered: index === 1 ? unanswered : [],
        },
      }),
    ),
    ...setup,
  });

/** Tests the peers of node01, while only these addresses accept connections. */
const closedPortsWhenOpen = async (
  openHosts: readonly string[],
  setup?: Setup,
): Promise<readonly Endpoint[]> => {
  const cluster = clusterWith([], setup);
  const resultOf = (path: string): ConnectResult =>
    openHosts.some((host) => path === `${host}/4567`) ? 'accepted' : 'refused';
  const peers = peersOf(cluster, [planOn(cluster, 'restart')]);
  const closed = await closedPeerPorts(
    cluster,
    peers,
    async (paths) => new Map(paths.map((path) => [path, resultOf(path)])),
  );
  return [...(closed?.values() ?? [])];
};

it('degrades a member whose peer port is closed, and requires typed confirmation to restart another member', async () => {
  const closed = await closedPortsWhenOpen(['172.17.0.1', '10.1.0.2']);
  expect(closed).toEqual([{ host: '10.0.0.3', port: 4567 }]);
  const cluster = clusterWith(closed);
  expect(cluster.instances.get('app@node03')?.verdict).toBe('degraded');
  expect(
    ['app@node01', 'app@node03'].map((name) => planOn(cluster, 'restart', name).confirmationText),
  ).toEqual(['app', undefined]);
});

it.each<[string, Setup]>([
  ['a stopped member', { units: { 'app@node03': STOPPED } }],
  [
    'a port that a health check covers',
    { services: { app: { ...app, ports: [{ port: 3306, name: 'peers' }] } } },
  ],
])('skips the peer port probe for %s', async (_, setup) => {
  expect(await closedPortsWhenOpen(['10.0.0.2'], setup)).toEqual([]);
});
