/** The topology of a web shop whose dependencies cross nodes, and check results for its typical faults. */

import { loadTopology } from '../../../src/config/topology/load.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import type { Topology } from '../../../src/model/topology.ts';
import { type CheckResponder, failingProbe, passingProbe, unhealthyResponse } from './world.ts';

const SHOP = `
name: shop
capabilities: [{ id: orders, title: Orders }, { id: pages, title: Shop pages }]
services:
  - { name: redis, title: Redis, unit: redis.service, checks: [{ id: port, kind: tcp, port: 6379 }] }
  - name: etcd
    unit: etcd.service
    quorum: {}
    checks:
      - id: metrics
        kind: http
        port: 2379
        path: /metrics
        fields:
          - { name: etcd_server_has_leader, role: member-role, roles: { 0: candidate } }
          - { name: etcd_server_is_leader, role: member-role, roles: { 0: follower, 1: leader } }
      - { id: health, kind: http, port: 2379, path: /health, fields: [{ name: health, role: status, equals: 'true' }] }
    impact: [{ severity: lost, text: PostgreSQL is read-only, capabilities: [orders] }]
  - name: patroni
    title: Patroni
    unit: patroni@15-shop.service
    needs: [etcd]
    quorum: { votes: 1 }
    checks:
      - id: role
        kind: http
        port: 8008
        path: /patroni
        fields: [{ name: role, role: member-role, roles: { primary: leader, replica: follower } }]
    impact: [{ severity: lost, text: No data can be read or written, capabilities: [orders] }]
  - { name: nginx, unit: nginx.service, checks: [{ id: port, kind: tcp, port: 8080 }] }
  - name: haproxy
    title: HAProxy
    unit: haproxy.service
    needs: [patroni, nginx]
    checks:
      - { id: web, kind: http, port: 80 }
      - { id: backends, kind: http, port: 8404, path: /up, fields: [{ name: postgresql, role: status, equals: up }] }
    impact: [{ severity: lost, text: Nobody reaches the shop, capabilities: [pages, orders] }]
`;

export const topologyFromYaml = (text: string): Topology => {
  const loaded = loadTopology({ text });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.topology;
};

export const shopTopology = topologyFromYaml(SHOP);

/** The shop without capabilities: its impact texts stand alone. */
export const shopWithoutCapabilities: Topology = {
  ...shopTopology,
  capabilities: [],
  services: shopTopology.services.map((service) => ({
    ...service,
    impact: service.impact.map((row) => ({ ...row, capabilities: [] })),
  })),
};

/** An etcd member that reaches no other member. */
export const isolatedEtcd: CheckResponder = (target, atMs) =>
  target.spec.id === 'health'
    ? unhealthyResponse(atMs, { health: 'false' })
    : passingProbe(target, atMs, { etcd_server_has_leader: '0', etcd_server_is_leader: '0' });

/** Only one of three members of etcd is left. */
export const etcdQuorumLost: CheckResponder = (target, atMs) => {
  if (target.service !== 'etcd') return undefined;
  return target.node === 'node01' ? isolatedEtcd(target, atMs) : failingProbe(atMs, 'refused');
};

/** Every PostgreSQL is a replica. */
export const patroniWithoutPrimary: CheckResponder = (target, atMs) =>
  target.service === 'patroni' ? passingProbe(target, atMs, { role: 'replica' }) : undefined;

/** HAProxy finds no server for the database. */
export const haproxyWithoutServer: CheckResponder = (target, atMs) =>
  target.spec.id === 'backends' ? unhealthyResponse(atMs, { postgresql: 'down' }) : undefined;

/** Combines responders: the first one that returns a result for a check wins. */
export const combineResponders =
  (...all: readonly CheckResponder[]): CheckResponder =>
  (target, atMs) =>
    all.map((responder) => responder(target, atMs)).find((result) => result !== undefined);
