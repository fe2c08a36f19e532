/** Chooses the checks of RabbitMQ from real answers of several versions, which a local server repeats. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';

/** Serves the named fixture at /metrics, and returns the discovered quorum setting. `{}` means a plain majority. */
const quorumWith = async (fixtureName: string, hasUnconnectedMembers = false) => {
  const file = new URL(`../../fixtures/known/${fixtureName}.json`, import.meta.url);
  const { status, body } = JSON.parse(readFileSync(file, 'utf8'));
  const server = createServer(({ url }, reply) => {
    reply.writeHead(url === '/metrics' ? status : 404).end(body);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0;

  const nodes = recordedShopNodes();
  const templateService = draftOf(nodes).services.find(({ name }) => name === 'etcd');
  const known = knownSoftware('rabbitmq-server.service');
  if (templateService === undefined || known === undefined) throw new Error('etcd or RabbitMQ is not known');
  const ports = new Map([...templateService.ports.keys()].map((node) => [node, [port]]));
  const service = {
    ...templateService,
    name: 'rabbitmq',
    software: known,
    ports,
    localPorts: [],
    peerPorts: [25672],
    hasUnconnectedMembers,
  };

  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
  });
  const endpoint = { node: 'node01', host: '127.0.0.1' };
  const chosen = await chooseChecks(service, endpoint, prober, new AbortController().signal);
  await prober.close();
  server.close();
  expect(chosen.map(({ check }) => [check.id, check.port])).toEqual([['alarms', port]]);
  const draft = { services: [service], gaps: [] };
  const found = { draft, checks: new Map([['rabbitmq', chosen]]), nodes, silent: [] };
  return describeCluster(found).topology.services[0]?.quorum;
};

it('gives RabbitMQ a quorum if its members are connected, whatever its metadata store', async () => {
  expect(await quorumWith('rabbitmq-4-no-majority')).toEqual({});
  expect(await quorumWith('rabbitmq-4-no-majority', true)).toBeUndefined();
  expect(await quorumWith('rabbitmq-4-mnesia')).toEqual({});
  expect(await quorumWith('rabbitmq')).toEqual({});
});
