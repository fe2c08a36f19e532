/** Finds several clusters of one program, whose members all run as the same unit, with answers that real ones gave. */
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { differences } from '../../../src/commands/discover/differences.ts';
import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { groupUnits } from '../../../src/discovery/group-units.ts';
import { type GroupReport, groupsIn, queryMemberGroup } from '../../../src/discovery/groups.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { createServers } from '../../helpers/servers.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const recorded = (name: string): { readonly body: string; readonly base64: string } =>
  JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

/** Answers each request over HTTP with this text. */
const page =
  (text: string) =>
  (socket: Socket): unknown =>
    socket.on('data', () =>
      socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ${text.length}\r\n\r\n${text}`),
    );

/** A node on which this unit listens on `port`. */
const linkOf = (unit: string, port: number): SshConnection => {
  const answer = (question: string): string => {
    if (question.includes('--user')) return '';
    if (question.includes('plasmatop:units'))
      return `plasmatop:units\nId=${unit}\nLoadState=loaded\nActiveState=active\nType=notify\nplasmatop:end`;
    if (!question.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    return [
      ...['plasmatop:addresses', 'plasmatop:open', 'plasmatop:listeners'],
      `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/${unit}`,
      ...['plasmatop:connections', 'plasmatop:closed', 'plasmatop:end'],
    ].join('\n');
  };
  return {
    state: () => ({ state: 'up' }),
    isIndirect: async () => false,
    runLine: async (question: string) => ({ ok: true, truncated: false, stdout: answer(question) }),
  } as unknown as SshConnection;
};

/** Searches on nodes at 127.0.0.1, 127.0.0.2 and so on. */
const follow = (
  unit: string,
  port: number,
  nodes: readonly string[],
  rounds: number,
): AsyncGenerator<DiscoveryResult> => {
  const connection = linkOf(unit, port);
  const prober = createProber({
    ...{
      tls: { insecure: false },
      timeoutMs: 5000,
      clock: systemClock,
      random: () => 0.5,
      connection: () => connection,
    },
  });
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
    await prober.close();
  });
  return discover({
    nodes: () => nodes.map((name, index) => ({ name, address: `127.0.0.${index + 1}` })),
    ...{ connection: () => connection, prober, signal: end.signal, rounds },
  });
};

/** What is found in the end. */
const search = async (unit: string, port: number, nodes: readonly string[]): Promise<DiscoveryResult> => {
  let last: DiscoveryResult | undefined;
  for await (const found of follow(unit, port, nodes, 1)) last = found;
  if (last === undefined) throw new Error('nothing was found');
  return last;
};

const placesOf = (found: DiscoveryResult): Readonly<Record<string, string>> => {
  const { nodes } = toDiscoveredTopology(found);
  return Object.fromEntries(nodes.map(({ name, services }) => [name, services?.join(' ') ?? '']));
};

/** The configuration that is written for it. */
const configOf = (found: DiscoveryResult): Parameters<typeof differences>[0] => {
  const { topology, nodes } = toDiscoveredTopology(found);
  const inventory = nodes.map(({ name, services = [] }) => ({
    ...{ name, address: name, services, ports: new Map(), tags: [] },
  }));
  return { topology, inventory: { cluster: 'x', nodes: inventory } };
};

/** Patroni clusters on nodes at 127.0.0.1 and so on, by their scopes. */
const servePatroni = async (scopes: readonly string[], port = 0, firstHost = 1): Promise<number> => {
  const { body } = recorded('patroni-4-primary');
  let own = port;
  for (const [index, scope] of scopes.entries()) {
    const text = body.replace('"scope": "shop"', `"scope": "${scope}"`);
    own = (await servers.tcp(page(text), `127.0.0.${index + firstHost}`, own)).port;
  }
  return own;
};

it('takes Patroni clusters for a service each, with the name of its scope', async () => {
  const port = await servePatroni(['orders', 'orders', 'users', 'users']);
  const found = await search('patroni.service', port, ['a', 'b', 'c', 'd']);
  expect(placesOf(found)).toEqual({
    ...{ a: 'patroni-orders', b: 'patroni-orders', c: 'patroni-users', d: 'patroni-users' },
  });
  const { services } = toDiscoveredTopology(found).topology;
  expect(services.map(({ title, unit, quorum }) => [title, unit, quorum])).toEqual([
    ['Patroni orders', 'patroni.service', { votes: 1 }],
    ['Patroni users', 'patroni.service', { votes: 1 }],
  ]);
  expect(differences(configOf(found), found)).toEqual([]);
  // No member has told its scope.
  expect(differences(configOf(found), { ...found, draft: draftOf(found.nodes) })).toEqual([]);
});

it('asks a single member that comes later for its group', async () => {
  const port = await servePatroni(['orders', 'orders', 'users', 'users', 'users']);
  const nodes = ['a', 'b', 'c', 'd'];
  let places = {};
  for await (const found of follow('patroni.service', port, nodes, 4)) {
    places = placesOf(found);
    if (nodes.length === 4 && found.checks.has('patroni-users')) nodes.push('e');
  }
  expect(places).toMatchObject({ d: 'patroni-users', e: 'patroni-users' });
});

it('tells two groups apart also if one of them was silent at first', async () => {
  const port = await servePatroni(['orders', 'orders']);
  let places = {};
  let isSilent = true;
  for await (const found of follow('patroni.service', port, ['a', 'b', 'c', 'd'], 6)) {
    places = placesOf(found);
    if (isSilent && found.checks.has('patroni')) {
      isSilent = false;
      await servePatroni(['users', 'users'], port, 3);
    }
  }
  expect(places).toMatchObject({ a: 'patroni-orders', c: 'patroni-users', d: 'patroni-users' });
});

it('takes the replica sets of a MongoDB for a service each, and those of one set for one', async () => {
  const answer = Buffer.from(recorded('mongodb-primary').base64, 'base64').toString('latin1');
  const found = async (...sets: readonly string[]): Promise<DiscoveryResult> => {
    let port = 0;
    for (const [index, set] of sets.entries()) {
      const text = Buffer.from(answer.replace('shop\0', `${set}\0`), 'latin1');
      const server = await servers.tcp((socket) => socket.resume().write(text), `127.0.0.${index + 1}`, port);
      port = server.port;
    }
    return await search('mongod.service', port, ['a', 'b', 'c'].slice(0, sets.length));
  };
  const places = { a: 'mongod-shop', b: 'mongod-cart', c: 'mongod-shop' };
  expect(placesOf(await found('shop', 'cart', 'shop'))).toEqual(places);
  expect(placesOf(await found('shop', 'shop'))).toEqual({ a: 'mongod', b: 'mongod' });
  const alone = await found('shop', 'cart');
  expect(placesOf(alone)).toEqual({ a: 'mongod', b: 'mongod' });
  expect(toDiscoveredTopology(alone).topology.services[0]).not.toHaveProperty('quorum');
});

/** Of etcd 3.4.16 and ZooKeeper 3.8.0. */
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
  const { port } = await servers.tcp(page(text));
  const known = knownSoftware(`${name}.service`);
  if (known?.group === undefined || 'check' in known.group) throw new Error(`${name} lists no members`);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
  });
  const service = { name, software: { ...known, group: { ...known.group, port } } };
  const member = { node: 'a', host: '127.0.0.1' };
  const { signal } = new AbortController();
  const answer = await queryMemberGroup(service, [], member, (same) => same, prober, signal);
  await prober.close();
  return answer?.ids ?? [];
};

it.each(['etcd', 'zookeeper'] as const)('reads the members that %s lists', async (name) => {
  const ids = await membersOf(name, MEMBERS[name]);
  expect(ids).toHaveLength(2);
  expect(new Set(ids).size).toBe(2);
});

it.each(['0.0.0.0', '127.0.0.1', 'localhost', '[::]', '0:0:0:0:0:0:0:0'])(
  'does not take %s, as which a ZooKeeper may list itself, for a member that groups have in common',
  async (own) => {
    const ids = await membersOf('zookeeper', MEMBERS.zookeeper.replaceAll('127.0.21.1', own));
    expect(ids).toEqual([expect.stringContaining('127.0.21.2:2888')]);
  },
);

const said = (members: Readonly<Record<string, readonly string[]>>) =>
  new Map([
    [
      'etcd.service',
      new Map(Object.entries(members).map(([node, ids]): [string, GroupReport] => [node, { ids }])),
    ],
  ]);

const groupsOf = (members: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(
    (groupsIn(said(members)).get('etcd.service') ?? []).map(({ label, nodes }) => [label, nodes]),
  );

it('joins the members that know each other, and names a group by its nodes', () => {
  expect(groupsOf({ db1a: ['1', '2'], db2a: ['3', '4'], db1b: ['1', '2'], db2b: ['3', '4'] })).toEqual({
    db1: ['db1a', 'db1b'],
    db2: ['db2a', 'db2b'],
  });
  expect(groupsOf({ node01: ['1'], node02: ['1'], node03: ['2'], node04: ['2'] })).toEqual({
    1: ['node01', 'node02'],
    2: ['node03', 'node04'],
  });
});

it('cuts the long name of a group between two characters', () => {
  const name = `${'x'.repeat(38)}🦀🦀`;
  const members = new Map([
    ...['a', 'b'].map((node): [string, GroupReport] => [node, { name, ids: [name] }]),
    ['c', { name: 'cart', ids: ['cart'] }],
  ]);
  const [first] = groupsIn(new Map([['patroni.service', members]])).get('patroni.service') ?? [];
  expect(first?.label).toBe(`${'x'.repeat(38)}…`);
});

it('keeps a group whole whose network is cut, also if one side has replaced a member since', () => {
  // c is cut off, and still counts a as a member, which the others have replaced by d.
  expect(groupsOf({ c: ['a', 'b', 'c'], b: ['b', 'c', 'd'], d: ['b', 'c', 'd'] })).toEqual({});
  // The only common member was seen last.
  expect(groupsOf({ c: ['a', 'c'], d: ['b', 'd'], b: ['a', 'b'] })).toEqual({});
});

it('lets the only group keep its name, and with it its past, when another one appears', () => {
  const groups = groupsIn(said({ a: ['1'], b: ['2'], c: ['2'] }));
  const known = new Set(['etcd.service']);
  const later = groupUnits(groups, (unit) => known.has(unit));
  expect([later.nameOn('a', 'etcd.service'), later.nameOn('b', 'etcd.service')]).toEqual([
    'etcd.service',
    'etcd@=b.service',
  ]);
  known.add('etcd@=b.service');
  expect(groupUnits(groups, (unit) => known.has(unit)).nameOn('a', 'etcd.service')).toBe('etcd.service');
});

it('says which members did not tell their group', async () => {
  const port = await servePatroni(['shop', 'shop', 'cart']);
  const found = await search('patroni.service', port, ['a', 'b', 'c', 'd']);
  expect(placesOf(found)).toEqual({ a: 'patroni-shop', b: 'patroni-shop', c: 'patroni-cart', d: 'patroni' });
  expect(topologyText(found, 'x')).toContain('These members did not say to which group they belong');
});
