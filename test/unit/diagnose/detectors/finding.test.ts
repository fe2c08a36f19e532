/** The diagnostics of a node name the cause, and decide the step. */
import { expect, test } from 'vitest';
import { diagnosticsRows } from '../../../../src/diagnose/clues/diagnostics.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { causeText } from '../../../../src/diagnose/reasons/cause-text.ts';
import type {
  ConnectResult,
  Diagnostics,
  ListeningSocket,
  UnitDiagnostics,
} from '../../../../src/model/diagnostics.ts';
import type { ProbeFailureKind, UnitFacts } from '../../../../src/model/observation.ts';
import { pattern, readLogStep, restartStep, TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { noServer, shop } from '../shop.ts';
import { type Answers, fail, judged, looked, rounds, seen, unit, type World, worldOf } from '../world.ts';

const NODES = ['node01', 'node02', 'node03'];

/** `nginx`: its unit on node02. */
const after = (world: World, answers?: Answers, nginx: Partial<UnitFacts> = {}): World =>
  NODES.reduce(
    (one, node) =>
      looked(
        seen(one, [{ kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } }]),
        node,
        shop.services.map((service) =>
          unit(service.unit, {
            invocation: 'a1',
            ...(service.name === 'nginx' && node === 'node02' && nginx),
          }),
        ),
      ),
    rounds(world, 4, answers),
  );

const well = after(worldOf(3, undefined, shop));

const failing =
  (id: string, kind: ProbeFailureKind): Answers =>
  ({ instance }, atMs) =>
    instance === id ? fail(atMs, kind) : undefined;

const told = (
  world: World,
  one: Partial<UnitDiagnostics>,
  names: Diagnostics['names'] = [],
  node = 'node02',
): World => {
  const instances = [{ service: 'nginx', atMs: world.nowMs, invocation: 'a1', tries: [], ...one }];
  return seen(world, [{ kind: 'diagnostics', node, response: { instances, names } }]);
};

const at = (more: Partial<ListeningSocket> = {}): Partial<UnitDiagnostics> => ({
  sockets: [{ port: 8080, protocol: 'tcp', waiting: 0, uid: 0, unit: 'nginx.service', ...more }],
});

const story = (world: World): readonly string[] => {
  const cluster = judged(world);
  return [...cluster.causes.map(causeText), ...nextSteps(cluster).map(({ message }) => message)];
};

const RESTART = ['timeout', readLogStep('nginx on node02'), restartStep('nginx', 'node02')];
const silent = after(well, failing('nginx@node02', 'timeout'));

test.each([
  [at(), ['port 8080 is filtered by a firewall', 'check the firewall of node02 for port 8080']],
  [at({ waiting: 9 }), RESTART],
  [{ ...at(), invocation: 'an earlier run' }, RESTART],
  [{ ...at(), atMs: well.nowMs }, RESTART],
  [
    { tasks: { used: 5, limit: 5 } },
    ['out of tasks, TasksMax=5', 'raise TasksMax=, or find what uses them: nginx on node02'],
  ],
])('a timeout, and the answer %j', (answer, expected) => {
  expect(story(told(silent, answer))).toEqual(expected);
});

test('a refusal, where it listens on loopback', () => {
  expect(story(told(after(well, failing('nginx@node02', 'refused')), at({ address: '127.0.0.1' })))).toEqual([
    'listens on port 8080 of loopback only',
    'correct the address on which it listens: nginx on node02',
  ]);
});

test('a unit that has failed is down, although the holder of its port answers', () => {
  const failed = after(well, undefined, { active: 'failed', sub: 'failed', result: 'exit-code' });
  expect(story(told(failed, { ...at({ unit: 'old.service', uid: 33 }), invocation: undefined }))).toEqual([
    'port 8080 is held by old.service (uid 33)',
    'free port 8080 on node02, held by old.service',
    restartStep('nginx', 'node02'),
  ]);
});

test('a neighbour with the same port on one address is blamed only if the unit has logged the conflict', () => {
  const failed = after(well, undefined, { active: 'failed', sub: 'failed', result: 'exit-code' });
  const world = told(failed, {
    ...at({ unit: 'bridge.service', address: '10.99.0.1' }),
    invocation: undefined,
  });
  const afterLine = (text: string) => {
    const lines = [{ unit: 'nginx.service', atMs: 0, priority: 6, text, from: 'unit' } as const];
    return story(seen(world, [{ kind: 'log', node: 'node02', lines, dropped: 0 }])).join();
  };
  expect(afterLine('syntax error in /etc/web.conf line 1')).not.toContain('bridge');
  expect(afterLine('bind: Address already in use')).toContain('held by bridge.service');
});

const etcdHangs: Answers = (target, atMs) =>
  target.instance === 'etcd@node02' && target.spec.id === 'health' ? fail(atMs, 'timeout') : undefined;

test('a node that reaches no peer is cut off, and nothing is restarted for that on any node', () => {
  const world = after(well, (target, atMs) => etcdHangs(target, atMs) ?? noServer(target, atMs));
  const triesAt = (port: number, end: ConnectResult) =>
    ['node01', 'node03'].map((node) => ({ service: 'etcd', node, port, end }));
  const closed = [...triesAt(2379, 'silent'), ...triesAt(22, 'accepted')];
  expect(story(told(world, { service: 'etcd', tries: closed })).join()).not.toContain('between');
  const tries = [...triesAt(2379, 'no-route'), ...triesAt(22, 'no-route')];
  const cluster = judged(told(world, { service: 'etcd', tries }));
  expect(cluster.headline.cause).toMatch(/^node02 · no connections between it and node01, node03/u);
  expect(nextSteps(cluster).map(({ message }) => message)).toEqual([
    'check firewall and routes between node02 and node01, node03',
  ]);
  const etcd = cluster.instances.get('etcd@node02');
  expect(etcd && Object.fromEntries(diagnosticsRows(etcd, cluster))).toMatchObject({
    'to others': expect.stringContaining('node01:2379 has no route, node03:2379 has no route'),
    tasks: 'could not ask',
  });
});

test('a name is missed only if another node resolves it', () => {
  const world = told(after(well, etcdHangs), { service: 'etcd' }, [{ node: 'node01', resolves: false }]);
  expect(story(world)).toContain(restartStep('etcd', 'node02'));
  expect(story(told(world, {}, [{ node: 'node01', resolves: true }], 'node03'))).toEqual([
    'the name of node01 does not resolve there',
    'check /etc/hosts and /etc/resolv.conf on node02',
  ]);
});

test('a slow link explains the timeouts of its node', () => {
  const processStats = NODES.map((node) => ({
    kind: 'processStats' as const,
    node,
    response: {
      processes: [],
      addresses: [],
      unanswered: [],
      ...(node === 'node02' && { roundTripMs: 1000 }),
    },
  }));
  expect(story(seen(silent, processStats)).slice(1)).toEqual(['measure the link to node02: ping, mtr']);
});

test('a filtered port comes before the two leaders that follow from it', () => {
  const world = after(well, (target, atMs) => {
    if (target.instance === 'etcd@node02') return fail(atMs, 'timeout');
    if (target.service !== 'patroni') return undefined;
    const json = { role: target.node === 'node03' ? 'replica' : 'primary', state: 'running' };
    return {
      ok: true,
      atMs,
      phases: { totalMs: 1 },
      response: { kind: 'http', status: 200, body: '', json },
    };
  });
  const tried = (end: ConnectResult) =>
    told(
      { ...world, previous: judged(world) },
      {
        service: 'etcd',
        ...at({ port: 2379 }),
        tries: [{ service: 'etcd', node: 'node02', port: 2379, end }],
      },
    );
  // A firewall that only the console meets explains nothing else.
  expect(nextSteps(judged(tried('accepted'))).length).toBeGreaterThan(1);
  const split = judged(tried('silent'));
  expect(split.headline.sentence).toMatch(pattern`${TWO_LEADERS}`);
  expect(split.headline.cause).toMatch(/^etcd on node02 · port 2379 is filtered/u);
  expect(nextSteps(split).map(({ message }) => message)).toEqual([
    'check the firewall of node02 for port 2379',
  ]);
});

test('a check over ssh says nothing of its service while sshd does not answer', () => {
  const world = after(well, ({ instance }, atMs) =>
    instance === 'nginx@node02' ? { ...fail(atMs, 'timeout'), fromNode: '127.0.0.1' } : undefined,
  );
  expect(story(world)).toEqual(RESTART);
  const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
  const stuck = seen(world, [
    { kind: 'connection', node: 'node02', connection: { state: 'failed', sinceMs: 0, failure } },
  ]);
  expect(judged(stuck).headline.cause).toMatch(/^sshd on node02 · no answer/u);
  expect(story(stuck).slice(1)).toEqual(['check sshd and the firewall of node02']);
});

test('a refusal, where it listens on another port', () => {
  const world = told(after(well, failing('nginx@node02', 'refused')), { sockets: [], otherPort: 8087 });
  expect(story(world)[0]).toBe('listens on port 8087, not 8080');
});

test('a slow link does not explain the same service on another node', () => {
  const processStats = NODES.map((node) => ({
    kind: 'processStats' as const,
    node,
    response: {
      processes: [],
      addresses: [],
      unanswered: [],
      ...(node === 'node03' && { roundTripMs: 1000 }),
    },
  }));
  expect(story(seen(silent, processStats))).toContain(restartStep('nginx', 'node02'));
});
