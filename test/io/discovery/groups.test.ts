/**
 * Tests how discovery separates several clusters (groups) of one program that all use the same unit name. Local
 * servers replay recorded responses.
 */

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { differences } from '../../../src/commands/discover/differences.ts';
import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import type { DiscoverOptions } from '../../../src/discovery/discovery-state.ts';
import { createDiscoveryState } from '../../../src/discovery/discovery-state.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { groupUnits } from '../../../src/discovery/group-units.ts';
import { type GroupReport, groupsIn, queryMemberGroup } from '../../../src/discovery/groups.ts';
import { probeServices } from '../../../src/discovery/probe-services.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { createServers } from '../../helpers/servers.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const readFixture = (name: string): { readonly body: string; readonly base64: string } =>
  JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

/** Answers each request over HTTP with this text. */
const httpResponder =
  (text: string) =>
  (socket: Socket): unknown =>
    socket.on('data', () =>
      socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ${text.length}\r\n\r\n${text}`),
    );

/** A node on which this unit listens on `port`. */
const connectionWithUnit = (unit: string, port: number): SshConnection => {
  const outputFor = (command: string): string => {
    if (command.includes('--user')) return '';
    if (command.includes('plasmatop:units'))
      return `plasmatop:units\nId=${unit}\nLoadState=loaded\nActiveState=active\nType=notify\nplasmatop:end`;
    if (!command.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    return [
      ...['plasmatop:addresses', 'plasmatop:open', 'plasmatop:listeners'],
      `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/${unit}`,
      ...['plasmatop:connections', 'plasmatop:closed', 'plasmatop:end'],
    ].join('\n');
  };
  return {
    state: () => ({ state: 'up' }),
    isIndirect: async () => false,
    runLine: async (command: string) => ({ ok: true, truncated: false, stdout: outputFor(command) }),
  } as unknown as SshConnection;
};

/** The options for discovery on nodes at 127.0.0.1, 127.0.0.2 and so on. */
const optionsFor = (
  unit: string,
  port: number,
  nodes: readonly string[],
  rounds: number,
): DiscoverOptions => {
  const connection = connectionWithUnit(unit, port);
  const prober = createProber({
    ...{
      tls: { insecure: false },
      timeoutMs: 5000,
      clock: systemClock,
      random: () => 0.5,
      connection: () => connection,
    },
  });
  const controller = new AbortController();
  onTestFinished(async () => {
    controller.abort();
    await prober.close();
  });
  return {
    nodes: () => nodes.map((name, index) => ({ name, address: `127.0.0.${index + 1}` })),
    ...{ connection: () => connection, prober, signal: controller.signal, rounds },
  };
};

const startDiscovery = (...args: Parameters<typeof optionsFor>) => discover(optionsFor(...args));

/** Runs one round of discovery and returns its final result. */
const discoverOnce = async (
  unit: string,
  port: number,
  nodes: readonly string[],
): Promise<DiscoveryResult> => {
  let last: DiscoveryResult | undefined;
  for await (const found of startDiscovery(unit, port, nodes, 1)) last = found;
  if (last === undefined) throw new Error('nothing was found');
  return last;
};

const servicesByNode = (found: DiscoveryResult): Readonly<Record<string, string>> => {
  const { nodes } = toDiscoveredTopology(found);
  return Object.fromEntries(nodes.map(({ name, services }) => [name, services?.join(' ') ?? '']));
};

/** Returns the configuration that would be written for a discovery result. */
const configOf = (found: DiscoveryResult): Parameters<typeof differences>[0] => {
  const { topology, nodes } = toDiscoveredTopology(found);
  const inventory = nodes.map(({ name, services = [] }) => ({
    ...{ name, address: name, services, ports: new Map(), tags: [] },
  }));
  return { topology, inventory: { cluster: 'x', nodes: inventory } };
};

/**
 * Starts one Patroni API per entry of `scopes` (cluster names) on consecutive loopback addresses. Returns the port.
 */
const servePatroni = async (scopes: readonly string[], port = 0, firstHost = 1): Promise<number> => {
  const { body } = readFixture('patroni-4-primary');
  let sharedPort = port;
  for (const [index, scope] of scopes.entries()) {
    const text = body.replace('"scope": "shop"', `"scope": "${scope}"`);
    sharedPort = (await servers.tcp(httpResponder(text), `127.0.0.${index + firstHost}`, sharedPort)).port;
  }
  return sharedPort;
};

it('creates one service per Patroni cluster, named after its scope', async () => {
  const port = await servePatroni(['orders', 'orders', 'users', 'users']);
  const found = await discoverOnce('patroni.service', port, ['a', 'b', 'c', 'd']);
  expect(servicesByNode(found)).toEqual({
    ...{ a: 'patroni-orders', b: 'patroni-orders', c: 'patroni-users', d: 'patroni-users' },
  });
  const { services } = toDiscoveredTopology(found).topology;
  expect(services.map(({ title, unit, quorum }) => [title, unit, quorum])).toEqual([
    ['Patroni orders', 'patroni.service', { votes: 1 }],
    ['Patroni users', 'patroni.service', { votes: 1 }],
  ]);
  expect(differences(configOf(found), found)).toEqual([]);
  // There is no difference either before any member has reported its scope.
  expect(differences(configOf(found), { ...found, draft: draftOf(found.nodes) })).toEqual([]);
});

it("Patroni's database port gets its check once the replica has opened it too", async () => {
  const api = await servePatroni(['orders', 'orders']);
  const { port: database } = await servers.tcp((socket) => socket.resume().end(), '0.0.0.0');
  const { nodes, draft } = await discoverOnce('patroni.service', api, ['a', 'b']);
  const state = createDiscoveryState(optionsFor('patroni.service', api, ['a', 'b'], 1));
  for (const findings of nodes) state.findingsByNode.set(findings.node, findings);

  for (const replicaPorts of [[api], [database, api]]) {
    const ports = new Map(Object.entries({ a: [database, api], b: replicaPorts }));
    await probeServices(
      state,
      draft.services.map((service) => ({ ...service, ports })),
    );
  }
  const clientsCheck = state.checks
    .get('patroni')
    ?.find(({ check, isOff }) => check.id === 'clients' && !isOff);
  expect(clientsCheck?.check.port).toBe(database);
});

it('assigns a node that is added later to its Patroni cluster', async () => {
  const port = await servePatroni(['orders', 'orders', 'users', 'users', 'users']);
  const nodes = ['a', 'b', 'c', 'd'];
  let placement = {};
  for await (const found of startDiscovery('patroni.service', port, nodes, 4)) {
    placement = servicesByNode(found);
    if (nodes.length === 4 && found.checks.has('patroni-users')) nodes.push('e');
  }
  expect(placement).toMatchObject({ d: 'patroni-users', e: 'patroni-users' });
});

it('separates two clusters even if one did not respond at first', async () => {
  const port = await servePatroni(['orders', 'orders']);
  let placement = {};
  let isSilent = true;
  for await (const found of startDiscovery('patroni.service', port, ['a', 'b', 'c', 'd'], 6)) {
    placement = servicesByNode(found);
    if (isSilent && found.checks.has('patroni')) {
      isSilent = false;
      await servePatroni(['users', 'users'], port, 3);
    }
  }
  expect(placement).toMatchObject({ a: 'patroni-orders', c: 'patroni-users', d: 'patroni-users' });
});

it('creates one service per MongoDB replica set, unless every set has only one member', async () => {
  const response = Buffer.from(readFixture('mongodb-primary').base64, 'base64').toString('latin1');
  const discoverSets = async (...sets: readonly string[]): Promise<DiscoveryResult> => {
    let port = 0;
    for (const [index, set] of sets.entries()) {
      const text = Buffer.from(response.replace('shop\0', `${set}\0`), 'latin1');
      const server = await servers.tcp((socket) => socket.resume().write(text), `127.0.0.${index + 1}`, port);
      port = server.port;
    }
    return await discoverOnce('mongod.service', port, ['a', 'b', 'c'].slice(0, sets.length));
  };
  const placement = { a: 'mongod-shop', b: 'mongod-cart', c: 'mongod-shop' };
  expect(servicesByNode(await discoverSets('shop', 'cart', 'shop'))).toEqual(placement);
  expect(servicesByNode(await discoverSets('shop', 'shop'))).toEqual({ a: 'mongod', b: 'mongod' });
  const singleMemberSets = await discoverSets('shop', 'cart');
  expect(servicesByNode(singleMemberSets)).toEqual({ a: 'mongod', b: 'mongod' });
  expect(toDiscoveredTopology(singleMemberSets).topology.services[0]).not.toHaveProperty('quorum');
});

/** Member lists recorded from etcd 3.4.16 and ZooKeeper 3.8.0. */
const MEMBERS = {
  etcd: '[{"id":235830627660697210,"peerURLs":["http://127.0.11.1:2380"],"name":"m1","clientURLs":["http://127.0.11.1:2379"]},{"id":7423980758227478800,"peerURLs":["http://127.0.11.2:2380"],"name":"m2","clientURLs":["http://127.0.11.2:2379"]}]',
  zookeeper: `{
  "current_config" : {
    "1" : {
      "server_addresses" : [ "127.0.21.1:2888" ],
      "election_addresses" : [ "127.0.21.1:3888" ],
      "client_address" : "127.0.21.1:2181",
      "learner_type" : "participant"
    },
    "2" : {
      "server_addresses" : [ "127.0.21.2:2888" ],
      "election_addresses" : [ "127.0.21.2:3888" ],
      "client_address" : "",
      "learner_type" : "participant"
    }
  },
  "command" : "voting_view",
  "error" : null
}`,
} as const;

const membersOf = async (name: keyof typeof MEMBERS, text: string): Promise<readonly string[]> => {
  const { port } = await servers.tcp(httpResponder(text));
  const known = knownSoftware(`${name}.service`);
  if (known?.group === undefined || 'check' in known.group) throw new Error(`${name} lists no members`);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
  });
  const service = { name, software: { ...known, group: { ...known.group, port } } };
  const member = { node: 'a', host: '127.0.0.1' };
  const { signal } = new AbortController();
  const response = await queryMemberGroup(service, [], member, (same) => same, prober, signal);
  await prober.close();
  return response?.ids ?? [];
};

it.each(['etcd', 'zookeeper'] as const)(
  'extracts two distinct member ids from the member list of %s',
  async (name) => {
    const ids = await membersOf(name, MEMBERS[name]);
    expect(ids).toHaveLength(2);
    expect(new Set(ids).size).toBe(2);
  },
);

it.each(['0.0.0.0', '127.0.0.1', 'localhost', '[::]', '0:0:0:0:0:0:0:0'])(
  'ignores the local address %s in a ZooKeeper member list',
  async (localAddress) => {
    const ids = await membersOf('zookeeper', MEMBERS.zookeeper.replaceAll('127.0.21.1', localAddress));
    expect(ids).toEqual([expect.stringContaining('127.0.21.2:2888')]);
  },
);

/** Builds etcd group reports from the member ids that each node lists. */
const groupReports = (members: Readonly<Record<string, readonly string[]>>) =>
  new Map([
    [
      'etcd.service',
      new Map(Object.entries(members).map(([node, ids]): [string, GroupReport] => [node, { ids }])),
    ],
  ]);

/** Returns the nodes of each group. The result is empty if all nodes form one group. */
const groupsOf = (members: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(
    (groupsIn(groupReports(members)).get('etcd.service') ?? []).map(({ label, nodes }) => [label, nodes]),
  );

it('groups nodes that list the same members, and derives the group label from the node names', () => {
  expect(groupsOf({ db1a: ['1', '2'], db2a: ['3', '4'], db1b: ['1', '2'], db2b: ['3', '4'] })).toEqual({
    db1: ['db1a', 'db1b'],
    db2: ['db2a', 'db2b'],
  });
  expect(groupsOf({ node01: ['1'], node02: ['1'], node03: ['2'], node04: ['2'] })).toEqual({
    1: ['node01', 'node02'],
    2: ['node03', 'node04'],
  });
});

it('truncates a long group name without splitting a character', () => {
  const name = `${'x'.repeat(38)}🦀🦀`;
  const members = new Map([
    ...['a', 'b'].map((node): [string, GroupReport] => [node, { name, ids: [name] }]),
    ['c', { name: 'cart', ids: ['cart'] }],
  ]);
  const [first] = groupsIn(new Map([['patroni.service', members]])).get('patroni.service') ?? [];
  expect(first?.label).toBe(`${'x'.repeat(38)}…`);
});

it('does not split a group during a network partition, even if one side has replaced a member', () => {
  // c is cut off, and still counts a as a member, which the others have replaced by d.
  expect(groupsOf({ c: ['a', 'b', 'c'], b: ['b', 'c', 'd'], d: ['b', 'c', 'd'] })).toEqual({});
  // The only common member was seen last.
  expect(groupsOf({ c: ['a', 'c'], d: ['b', 'd'], b: ['a', 'b'] })).toEqual({});
});

it('keeps the name etcd.service for a known etcd cluster, and gives a newly discovered second cluster a different name', () => {
  const groups = groupsIn(groupReports({ a: ['1'], b: ['2'], c: ['2'] }));
  const known = new Set(['etcd.service']);
  const unitNames = groupUnits(groups, (unit) => known.has(unit));
  expect([unitNames.nameOn('a', 'etcd.service'), unitNames.nameOn('b', 'etcd.service')]).toEqual([
    'etcd.service',
    'etcd@=b.service',
  ]);
  known.add('etcd@=b.service');
  expect(groupUnits(groups, (unit) => known.has(unit)).nameOn('a', 'etcd.service')).toBe('etcd.service');
});

it('notes in the topology which members did not report their group', async () => {
  const port = await servePatroni(['shop', 'shop', 'cart']);
  const found = await discoverOnce('patroni.service', port, ['a', 'b', 'c', 'd']);
  expect(servicesByNode(found)).toEqual({
    a: 'patroni-shop',
    b: 'patroni-shop',
    c: 'patroni-cart',
    d: 'patroni',
  });
  expect(topologyText(found, 'x')).toContain('These members did not say to which group they belong');
});
