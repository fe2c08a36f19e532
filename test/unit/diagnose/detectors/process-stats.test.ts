/** Causes that only the nodes' kernels tell: every check from here passes. */
import { expect, test } from 'vitest';
import { quorumUncertainty } from '../../../../src/act/plan/forecast.ts';
import { causeText } from '../../../../src/diagnose/reasons/cause-text.ts';
import type { ProcessStats } from '../../../../src/model/process-stats.ts';
import { downSentence } from '../../../helpers/screen-text.ts';
import { noServer, shop, topologyOf } from '../shop.ts';
import { type Answers, fail, judged, looked, rounds, seen, unit, type World, worldOf } from '../world.ts';

const NODES = ['node01', 'node02', 'node03'];
const addressOf = (node: string): string => `10.0.0.${node.at(-1)}`;

const running = (answers?: Answers): World =>
  NODES.reduce(
    (world, node) =>
      looked(
        world,
        node,
        shop.services.map((service) => unit(service.unit, { invocation: 'a1' })),
      ),
    rounds(rounds(worldOf(3, undefined, shop), 3), 3, answers),
  );

const told = (world: World, processStats: Readonly<Record<string, Partial<ProcessStats>>>): World =>
  seen(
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

/** `flows`: "node01 node02:6379". */
const waiting = (world: World, ...flows: readonly string[]): World => {
  const all = flows.map((flow) => flow.split(/[ :]/u));
  const of = (node: string) =>
    all.flatMap(([from, to = '', port]) =>
      from === node ? { host: addressOf(to), port: Number(port) } : [],
    );
  return told(world, Object.fromEntries(NODES.map((node) => [node, { unanswered: of(node) }])));
};

const causes = (world: World): readonly string[] =>
  judged(world).causes.map((cause) => `${cause.where}: ${causeText(cause)}`);

test('a process that cannot work is down, although its port takes connections', () => {
  const stuck = (invocation: string, fault: 'suspended' | 'no-files') =>
    told(running(), { node02: { processes: [{ unit: 'redis.service', invocation, fault, limit: 1024 }] } });
  expect(causes(stuck('a1', 'suspended'))).toEqual(['redis on node02: suspended by a signal']);
  expect(judged(stuck('a1', 'no-files')).headline.sentence).toBe(
    downSentence('Redis', 'node02', 'no file descriptors left, limit 1024'),
  );
  expect(causes(stuck('an earlier run', 'suspended'))).toEqual([]);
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
])('connections without an answer are one cause: %j', (flows, cause) => {
  expect(causes(waiting(running(), ...flows))).toEqual([cause]);
});

test('one silent port is a cut if ssh is silent there, too', () => {
  const unanswered = [{ host: addressOf('node02'), port: 6379, isHostSilent: true }] as const;
  expect(causes(told(running(), { node01: { unanswered } }))).toEqual([
    'node02: no connections between it and node01',
  ]);
});

test('it explains the complaints of those that wait', () => {
  const onFirst: Answers = (target, atMs) => (target.node === 'node01' ? noServer(target, atMs) : undefined);
  const [cause, ...others] = judged(waiting(running(onFirst), 'node01 node02:8080')).causes;
  expect(cause).toMatchObject({ where: 'nginx on node02', explains: ['haproxy@node01'] });
  expect(others).toEqual([]);
});

test('foreign hosts, addresses of several nodes and ports of no service are no fault', () => {
  const unanswered = [
    { host: '192.0.2.1', port: 6379 },
    { host: '172.17.0.1', port: 6379 },
    { host: addressOf('node02'), port: 9 },
  ];
  expect(judged(told(running(), { node01: { unanswered } })).verdict).toBe('ok');
});

test('what a node has said of its connections ends with its login', () => {
  const connection = { state: 'connecting', sinceMs: 0 } as const;
  const cut = waiting(running(), 'node01 node02:6379');
  const after = seen({ ...cut, previous: judged(cut) }, [{ kind: 'connection', node: 'node01', connection }]);
  expect(causes(after)).toEqual([]);
});

test('a closed port of a node that waits is a cause of its own', () => {
  const refused: Answers = (target, atMs) =>
    target.instance === 'nginx@node01' ? fail(atMs, 'refused') : undefined;
  expect(causes(waiting(running(refused), 'node01 node02:6379'))).toHaveLength(2);
});

test('members without a role keep their votes while only a client cannot reach them', () => {
  const topology = topologyOf(
    '{ name: c, services: [{ name: mon, unit: mon.service, quorum: {}, checks: [{ id: up, kind: http, port: 80 }] }] }',
  );
  const world = NODES.reduce(
    (one, node) => looked(one, node, [unit('mon')]),
    rounds(worldOf(3, undefined, topology), 3),
  );
  const cluster = judged(waiting(world, 'node01 node02:80', 'node01 node03:80'));
  const { quorum } = cluster.services.get('mon') ?? {};
  expect(quorum).toMatchObject({ status: 'held', votes: 3 });
  // But an action cannot rely on them.
  const [service] = topology.services;
  expect(service && quorum && quorumUncertainty(cluster, service, quorum, [])).toBe(
    'node02 and node03 cannot be reached by all members',
  );
});

test('a leader without file descriptors leads as long as it answers', () => {
  const processes = [
    { unit: 'patroni@15-shop.service', invocation: 'a1', fault: 'no-files', limit: 8 },
  ] as const;
  expect(judged(told(running(), { node01: { processes } })).instances.get('patroni@node01')).toMatchObject({
    verdict: 'degraded',
    raft: 'leader',
  });
});

test('a slow link comes before the complaints of other nodes', () => {
  const { headline } = judged(told(running(noServer), { node02: { roundTripMs: 1000 } }));
  expect(headline.cause).toMatch(/^node02 · slow link/u);
});

test('a slow link is a cause, unless most nodes have one', () => {
  const slow = { roundTripMs: 1000 };
  const one = told(running(), { node02: slow });
  expect(causes(one)).toEqual(['node02: slow link, a round trip takes 1.0 s or more']);
  expect(judged(one).headline).toMatchObject({
    verdict: 'degraded',
    sentence: 'The link to node02 is slow.',
  });
  expect(judged(told({ ...one, previous: judged(one) }, { node02: slow, node03: slow })).verdict).toBe('ok');
});
