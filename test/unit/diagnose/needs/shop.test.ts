/**
 * Tests the headline and the service verdicts when dependencies cross nodes, and so are unknown to systemd. The
 * cluster is a web shop on three nodes, in which HAProxy needs nginx and Patroni, and Patroni needs etcd. Polls are 2
 * s apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import {
  combineResponders,
  etcdQuorumLost,
  patroniWithoutPrimary,
  shopWithoutCapabilities,
  topologyFromYaml,
} from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  refuseConnections,
  unhealthyResponse,
  worldWithTopology,
} from '../world.ts';

const evaluateAfter = (responder: CheckResponder, pollCount = 8): Cluster =>
  evaluateWorld(
    afterPolls(afterPolls(worldWithTopology(shopWithoutCapabilities, { nodes: 3 }), 3), pollCount, responder),
  );

const headlineAndVerdicts = ({ headline: { sentence, users, cause }, services }: Cluster) => ({
  sentence,
  users,
  cause,
  verdicts: Object.fromEntries([...services].map(([name, { verdict }]) => [name, verdict])),
});

describe('the diagnosis of a shop with dependencies across nodes', () => {
  it('the shop is healthy while all checks pass', () => {
    expect(headlineAndVerdicts(evaluateAfter(() => undefined))).toMatchInlineSnapshot(`
      {
        "cause": undefined,
        "sentence": "All 5 services on 3 nodes are healthy.",
        "users": undefined,
        "verdicts": {
          "etcd": "ok",
          "haproxy": "ok",
          "nginx": "ok",
          "patroni": "ok",
          "redis": "ok",
        },
      }
    `);
  });

  it('the quorum of a leaderless database is unknown, not lost, while a node is undiscovered', () => {
    const patroniQuorumStatus = (overrides: Partial<Topology>) =>
      evaluateWorld(
        afterPolls(
          worldWithTopology({ ...shopWithoutCapabilities, ...overrides }, { nodes: 3 }),
          12,
          patroniWithoutPrimary,
        ),
      ).services.get('patroni')?.quorum?.status;
    expect(patroniQuorumStatus({})).toBe('lost');
    expect(patroniQuorumStatus({ unreadNodes: ['node04'] })).toBe('unknown');
  });

  it('when etcd loses its quorum, the headline names the loss and its effect on the database', () => {
    const state = evaluateAfter(combineResponders(etcdQuorumLost, patroniWithoutPrimary));
    expect(headlineAndVerdicts(state)).toMatchInlineSnapshot(`
      {
        "cause": "etcd on node02, node03 · refused · first seen 12 s ago",
        "sentence": "etcd has lost its quorum: 1 of 3 votes, 2 needed.",
        "users": "PostgreSQL is read-only.",
        "verdicts": {
          "etcd": "down",
          "haproxy": "ok",
          "nginx": "ok",
          "patroni": "down",
          "redis": "ok",
        },
      }
    `);
  });

  it('the shop stays healthy while the database has no leader for three polls, as in a switchover', () => {
    expect(headlineAndVerdicts(evaluateAfter(patroniWithoutPrimary, 3))).toMatchInlineSnapshot(`
      {
        "cause": undefined,
        "sentence": "All 5 services on 3 nodes are healthy.",
        "users": undefined,
        "verdicts": {
          "etcd": "ok",
          "haproxy": "ok",
          "nginx": "ok",
          "patroni": "ok",
          "redis": "ok",
        },
      }
    `);
  });

  it('the headline names a lost load balancer before a lost cache', () => {
    const ids = ['node01', 'node02', 'node03'].flatMap((node) => [`haproxy@${node}`, `redis@${node}`]);
    expect(headlineAndVerdicts(evaluateAfter(refuseConnections(...ids)))).toMatchInlineSnapshot(`
      {
        "cause": "haproxy on node01, node02, node03 · refused · first seen 12 s ago · +1 more",
        "sentence": "HAProxy is down on all 3 nodes: refused.",
        "users": "Nobody reaches the shop.",
        "verdicts": {
          "etcd": "ok",
          "haproxy": "down",
          "nginx": "ok",
          "patroni": "ok",
          "redis": "down",
        },
      }
    `);
  });

  it('the impact of several lost instances begins with the service that is nearest to the users', () => {
    const { users } = evaluateAfter(
      refuseConnections('redis@node01', 'redis@node02', 'haproxy@node01'),
    ).headline;
    expect(users).toMatch(/^HAProxy works on 2 of 3 nodes/u);
  });

  it('a failed HAProxy is not blamed on nginx on the same node while nginx works on other nodes', () => {
    const state = evaluateAfter(refuseConnections('nginx@node01', 'haproxy@node01'));
    expect(headlineAndVerdicts(state)).toMatchInlineSnapshot(`
      {
        "cause": "nginx, haproxy on node01 · refused · first seen 12 s ago",
        "sentence": "2 services are down on node01: refused.",
        "users": "HAProxy works on 2 of 3 nodes; 1 other service also lost instances.",
        "verdicts": {
          "etcd": "ok",
          "haproxy": "degraded",
          "nginx": "degraded",
          "patroni": "ok",
          "redis": "ok",
        },
      }
    `);
  });

  it('healthy members count as votes if their group reports no roles', () => {
    const topologyWithoutRoles = topologyFromYaml(
      'name: x\nservices: [{ name: db, unit: db.service, quorum: {}, checks: [{ id: web, kind: http, port: 80 }] }]',
    );
    const world = afterPolls(worldWithTopology(topologyWithoutRoles, { nodes: 3 }), 3);
    const quorum = evaluateWorld(
      afterPolls(world, 3, (target, atMs) =>
        target.node === 'node01' ? undefined : unhealthyResponse(atMs, {}),
      ),
    ).services.get('db')?.quorum;
    expect(quorum).toMatchObject({ votes: 1, needed: 2, status: 'lost' });
    expect(evaluateWorld(world).services.get('db')?.quorum).toMatchObject({
      votes: 3,
      status: 'held',
      faults: [],
    });
  });
});
