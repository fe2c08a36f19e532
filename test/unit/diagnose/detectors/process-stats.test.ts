/**
 * Tests causes that are read from the kernels of the nodes, even while the console's checks pass: suspended
 * processes, exhausted file descriptors, unanswered connections and slow links. The cluster is a web shop on three
 * nodes, in which HAProxy needs nginx and Patroni, and Patroni needs etcd.
 */

import { expect, test } from 'vitest';
import { quorumUncertainty } from '../../../../src/act/plan/member-votes.ts';
import { causeText } from '../../../../src/diagnose/reasons/cause-text.ts';
import type { ProcessStats } from '../../../../src/model/process-stats.ts';
import { downSentence } from '../../../helpers/screen-text.ts';
import { haproxyWithoutServer, shopTopology, topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const NODES = ['node01', 'node02', 'node03'];
const addressOf = (node: string): string => `10.0.0.${node.at(-1)}`;

/** The shop after six polls, with all units active in invocation a1. */
const runningShop = (responder?: CheckResponder): World =>
  NODES.reduce(
    (world, node) =>
      withSnapshot(
        world,
        node,
        shopTopology.services.map((service) => makeUnit(service.unit, { invocation: 'a1' })),
      ),
    afterPolls(afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 3), 3, responder),
  );

/** Adds the process statistics of every node, with these overrides by node name. */
const withProcessStats = (
  world: World,
  processStats: Readonly<Record<string, Partial<ProcessStats>>>,
): World =>
  withObservations(
    world,
    NODES.map((node) => ({
      kind: 'processStats',
      node,
      response: {
        processes: [],
        addresses: [addressOf(node), '172.17.0.1'],
        unanswered: [],
        ...processStats[node],
      },
    })),
  );

/** Adds connection attempts that get no reply, each written as "FROM TO:PORT". */
const withUnansweredConnections = (world: World, ...flows: readonly string[]): World => {
  const all = flows.map((flow) => flow.split(/[ :]/u));
  const unansweredFrom = (node: string) =>
    all.flatMap(([from, to = '', port]) =>
      from === node ? { host: addressOf(to), port: Number(port) } : [],
    );
  return withProcessStats(
    world,
    Object.fromEntries(NODES.map((node) => [node, { unanswered: unansweredFrom(node) }])),
  );
};

const causeTexts = (world: World): readonly string[] =>
  evaluateWorld(world).causes.map((cause) => `${cause.where}: ${causeText(cause)}`);

test('a suspended process or one without file descriptors is down, although its port accepts connections', () => {
  const withRedisFault = (invocation: string, fault: 'suspended' | 'no-files') =>
    withProcessStats(runningShop(), {
      node02: { processes: [{ unit: 'redis.service', invocation, fault, limit: 1024 }] },
    });
  expect(causeTexts(withRedisFault('a1', 'suspended'))).toEqual(['redis on node02: suspended by a signal']);
  expect(evaluateWorld(withRedisFault('a1', 'no-files')).headline.sentence).toBe(
    downSentence('Redis', 'node02', 'no file descriptors left, limit 1024'),
  );
  expect(causeTexts(withRedisFault('an earlier run', 'suspended'))).toEqual([]);
});

test.each([
  [['node01 node02:6379', 'node03 node02:6379'], 'redis on node02: port 6379 does not answer node01, node03'],
  [['node01 node02:6379', 'node01 node03:6379'], 'node01: no connections between it and node02, node03'],
  [['node01 node02:6379', 'node03 node02:8080'], 'node02: no connections between it and node01, node03'],
  [
    ['node01 node02:2379', 'node02 node01:2379', 'node02 node03:2379'],
    'node02: no connections between it and node01, node03',
  ],
  [['node01 node02:2379', 'node02 node03:2379', 'node03 node01:2379'], expect.stringMatching(/^etcd on /u)],
])('unanswered connections between nodes are merged into one cause: %j', (flows, cause) => {
  expect(causeTexts(withUnansweredConnections(runningShop(), ...flows))).toEqual([cause]);
});

test('reports a network partition when node01 gets no answer from node02 on one service port and on the ssh port', () => {
  const unanswered = [{ host: addressOf('node02'), port: 6379, isHostSilent: true }] as const;
  expect(causeTexts(withProcessStats(runningShop(), { node01: { unanswered } }))).toEqual([
    'node02: no connections between it and node01',
  ]);
});

test('reports no partition while the node has just stopped answering the console, too', () => {
  const unanswered = [{ host: addressOf('node02'), port: 6379, isHostSilent: true }] as const;
  const kindsWith = (failure: 'timeout' | 'refused') => {
    const world = afterPolls(runningShop(), 1, ({ node }, atMs) =>
      node === 'node02' ? failingProbe(atMs, failure) : undefined,
    );
    return evaluateWorld(withProcessStats(world, { node01: { unanswered } })).causes.map(({ kind }) => kind);
  };
  expect(kindsWith('refused')).toContain('network-partition');
  expect(kindsWith('timeout')).not.toContain('network-partition');
});

test('reports a failing client as a symptom of the server that does not answer its connections', () => {
  const haproxyFailsOnNode01: CheckResponder = (target, atMs) =>
    target.node === 'node01' ? haproxyWithoutServer(target, atMs) : undefined;
  const [cause, ...others] = evaluateWorld(
    withUnansweredConnections(runningShop(haproxyFailsOnNode01), 'node01 node02:8080'),
  ).causes;
  expect(cause).toMatchObject({ where: 'nginx on node02', explains: ['haproxy@node01'] });
  expect(others).toEqual([]);
});

test('ignores unanswered connections to outside hosts, shared addresses and ports of no service', () => {
  const unanswered = [
    { host: '192.0.2.1', port: 6379 },
    { host: '172.17.0.1', port: 6379 },
    { host: addressOf('node02'), port: 9 },
  ];
  expect(evaluateWorld(withProcessStats(runningShop(), { node01: { unanswered } })).verdict).toBe('ok');
});

test('discards the unanswered connections of a node when its ssh connection is lost', () => {
  const connection = { state: 'connecting', sinceMs: 0 } as const;
  const partitioned = withUnansweredConnections(runningShop(), 'node01 node02:6379');
  const after = withObservations({ ...partitioned, previous: evaluateWorld(partitioned) }, [
    { kind: 'connection', node: 'node01', connection },
  ]);
  expect(causeTexts(after)).toEqual([]);
});

test('reports two causes when nginx on node01 refuses connections and node01 gets no answer from redis on node02', () => {
  const refused: CheckResponder = (target, atMs) =>
    target.instance === 'nginx@node01' ? failingProbe(atMs, 'refused') : undefined;
  expect(causeTexts(withUnansweredConnections(runningShop(refused), 'node01 node02:6379'))).toHaveLength(2);
});

test('a quorum without roles keeps all 3 votes, but is uncertain for actions, when its checks pass and one node cannot reach the other two', () => {
  const topology = topologyFromYaml(
    '{ name: c, services: [{ name: mon, unit: mon.service, quorum: {}, checks: [{ id: up, kind: http, port: 80 }] }] }',
  );
  const world = NODES.reduce(
    (one, node) => withSnapshot(one, node, [makeUnit('mon')]),
    afterPolls(worldWithTopology(topology, { nodes: 3 }), 3),
  );
  const cluster = evaluateWorld(withUnansweredConnections(world, 'node01 node02:80', 'node01 node03:80'));
  const { quorum } = cluster.services.get('mon') ?? {};
  expect(quorum).toMatchObject({ status: 'held', votes: 3 });
  // But an action cannot rely on them.
  const [service] = topology.services;
  expect(service && quorum && quorumUncertainty(cluster, service, quorum, [])).toBe(
    'node02 and node03 cannot be reached by all members',
  );
});

test('a leader without file descriptors is degraded, but remains leader while it responds', () => {
  const processes = [
    { unit: 'patroni@15-shop.service', invocation: 'a1', fault: 'no-files', limit: 8 },
  ] as const;
  expect(
    evaluateWorld(withProcessStats(runningShop(), { node01: { processes } })).instances.get('patroni@node01'),
  ).toMatchObject({
    verdict: 'degraded',
    memberRole: 'leader',
  });
});

test('ranks a slow link above failing checks on other nodes', () => {
  const { headline } = evaluateWorld(
    withProcessStats(runningShop(haproxyWithoutServer), { node02: { roundTripMs: 1000 } }),
  );
  expect(headline.cause).toMatch(/^node02 · slow link/u);
});

test('a round trip of 1 s is reported as a slow link if one of three nodes has it, but not if two of them do', () => {
  const slow = { roundTripMs: 1000 };
  const one = withProcessStats(runningShop(), { node02: slow });
  expect(causeTexts(one)).toEqual(['node02: slow link, a round trip takes 1.0 s or more']);
  expect(evaluateWorld(one).headline).toMatchObject({
    verdict: 'degraded',
    sentence: 'The link to node02 is slow.',
  });
  expect(
    evaluateWorld(withProcessStats({ ...one, previous: evaluateWorld(one) }, { node02: slow, node03: slow }))
      .verdict,
  ).toBe('ok');
});
