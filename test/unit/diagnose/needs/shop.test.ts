/** A cluster in which systemd does not know who needs whom: what fails is told with what it means for the others. */
import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { etcdLost, firstOf, noPrimary, shopWithoutCapabilities, topologyOf } from '../shop.ts';
import { type Answers, judged, rounds, sick, silentOn, worldOf } from '../world.ts';

const judgedWith = (answers: Answers, count = 8): Cluster =>
  judged(rounds(rounds(worldOf(3, undefined, shopWithoutCapabilities), 3), count, answers));

const told = ({ headline: { sentence, users, cause }, services }: Cluster) => ({
  sentence,
  users,
  cause,
  verdicts: Object.fromEntries([...services].map(([name, { verdict }]) => [name, verdict])),
});

describe('a cluster whose services need each other on any node', () => {
  it('is healthy', () => {
    expect(told(judgedWith(() => undefined))).toMatchInlineSnapshot(`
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

  it('does not say that a database has no leader while nobody knows what runs on a node', () => {
    const standing = (more: Partial<Topology>) =>
      judged(
        rounds(worldOf(3, undefined, { ...shopWithoutCapabilities, ...more }), 12, noPrimary),
      ).services.get('patroni')?.quorum?.status;
    expect(standing({})).toBe('lost');
    expect(standing({ unreadNodes: ['node04'] })).toBe('unknown');
  });

  it('names the lost quorum below a database, and what the database can no longer do', () => {
    const state = judgedWith(firstOf(etcdLost, noPrimary));
    expect(told(state)).toMatchInlineSnapshot(`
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

  it('raises no alarm while a database hands its leadership over', () => {
    expect(told(judgedWith(noPrimary, 3))).toMatchInlineSnapshot(`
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

  it('names what all users need before what few need', () => {
    const ids = ['node01', 'node02', 'node03'].flatMap((node) => [`haproxy@${node}`, `redis@${node}`]);
    expect(told(judgedWith(silentOn(...ids)))).toMatchInlineSnapshot(`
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

  it('does not blame a service that works elsewhere', () => {
    const state = judgedWith(silentOn('nginx@node01', 'haproxy@node01'));
    expect(told(state)).toMatchInlineSnapshot(`
      {
        "cause": "nginx, haproxy on node01 · refused · first seen 12 s ago",
        "sentence": "2 services are down on node01: refused.",
        "users": "nginx works on 2 of 3 nodes; 1 other service also lost instances.",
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

  it('counts the healthy members of a group that tells no roles', () => {
    const plain = topologyOf(
      'name: x\nservices: [{ name: db, unit: db.service, quorum: {}, checks: [{ id: web, kind: http, port: 80 }] }]',
    );
    const world = rounds(worldOf(3, undefined, plain), 3);
    const quorum = judged(
      rounds(world, 3, (target, atMs) => (target.node === 'node01' ? undefined : sick(atMs, {}))),
    ).services.get('db')?.quorum;
    expect(quorum).toMatchObject({ votes: 1, needed: 2, status: 'lost' });
    expect(judged(world).services.get('db')?.quorum).toMatchObject({
      votes: 3,
      status: 'held',
      faults: [],
    });
  });
});
