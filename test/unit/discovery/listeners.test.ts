/** Tests the dependencies that discovery derives when one HAProxy balances both a web server and its database. */
import { expect, test } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import type { Listener } from '../../../src/observe/servers/types.ts';
import { recordedShopNodes } from './shop.ts';

const backend = (name: string, ...addresses: readonly (readonly [string, number])[]) => ({
  name,
  servers: addresses.map(([host, port]) => ({ name: host, host, port, isBackup: false })),
});

const PAGES = backend('pages', ['10.77.0.11', 8080], ['10.77.0.12', 8081]);
const DATABASE = backend('postgresql', ['10.77.0.11', 5432], ['10.77.0.12', 5432], ['10.77.0.13', 5432]);
const LISTENERS: readonly Listener[] = [
  { name: 'web', mode: 'http', ports: [80], backends: [PAGES, backend('unknown_name')] },
  { name: 'postgresql', mode: 'tcp', ports: [5000], backends: [DATABASE] },
];

/** The shop, in which a unit on node01 has ten connections to a port of HAProxy. */
const shopWith = (client: string, port: number, listeners = LISTENERS): readonly NodeFindings[] => {
  const connections = Array.from(
    { length: 10 },
    (_, index) => `0 0 127.0.0.1:${50_000 + index} 127.0.0.1:${port} cgroup:/system.slice/${client}.service`,
  );
  const upstreams = listeners.flatMap(({ backends }) => backends.flatMap(({ servers }) => servers));
  const configuration = { sites: [], upstreams, problems: [], listeners };
  return recordedShopNodes((text, node) =>
    node === 'node01' ? text.replace('plasmatop:connections', ['$&', ...connections].join('\n')) : text,
  ).map((node) => ({
    ...node,
    units: node.units.map((unit) => (unit.unit === 'haproxy.service' ? { ...unit, configuration } : unit)),
  }));
};

const servicesOf = (nodes: readonly NodeFindings[]) => {
  const { topology } = describeCluster({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] });
  return Object.fromEntries(topology.services.map((service) => [service.name, service]));
};

test('a web server that reaches its database through HAProxy depends on the database, not on HAProxy', () => {
  const { nginx, haproxy, patroni } = servicesOf(shopWith('nginx', 5000));
  expect(nginx).toMatchObject({ needs: ['patroni'] });
  expect(haproxy?.backendNeeds?.toSorted((a, b) => a.service.localeCompare(b.service))).toEqual([
    { service: 'nginx', backends: ['pages'] },
    { service: 'patroni', backends: ['postgresql'] },
  ]);
  expect([patroni?.level, nginx?.level, haproxy?.level]).toEqual([2, 3, 4]);
});

test.each([
  [5000, 'patroni', 'postgresql'],
  [80, 'nginx', 'pages'],
])('a client of HAProxy port %d depends on %s and on the HAProxy backend %s', (port, service, name) => {
  expect(servicesOf(shopWith('dnsmasq', port)).dnsmasq).toMatchObject({
    needs: [service, 'haproxy'],
    backendNeeds: [{ service: 'haproxy', backends: [name] }],
  });
});

test('a client of a listener with several backends depends on all of those backends', () => {
  const routing: Listener = { name: 'web', mode: 'http', ports: [80], backends: [PAGES, DATABASE] };
  expect(servicesOf(shopWith('dnsmasq', 80, [routing])).dnsmasq).toMatchObject({
    needs: ['haproxy'],
    backendNeeds: [{ service: 'haproxy', backends: ['pages', 'postgresql'] }],
  });
});
