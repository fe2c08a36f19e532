/**
 * Tests how the diagnostics that run on a node (listening sockets, connection attempts, name lookups, task counts)
 * refine the cause of a failing check and its next steps. The cluster is a web shop on three nodes, in which HAProxy
 * needs nginx and Patroni, and Patroni needs etcd.
 */

import { expect, test } from 'vitest';
import { diagnosticsRows } from '../../../../src/diagnose/clues/diagnostics.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { causeText } from '../../../../src/diagnose/reasons/cause-text.ts';
import type { ConnectResult, ListeningSocket, UnitDiagnostics } from '../../../../src/model/diagnostics.ts';
import type { ProbeFailureKind, UnitFacts } from '../../../../src/model/observation.ts';
import { pattern, readLogStep, restartStep, TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { haproxyWithoutServer, shopTopology } from '../shop.ts';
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

/** Polls four times and adds a snapshot of each node. All units run; `nginx` overrides that unit on node02. */
const pollAllNodes = (world: World, responder?: CheckResponder, nginx: Partial<UnitFacts> = {}): World =>
  NODES.reduce(
    (one, node) =>
      withSnapshot(
        withObservations(one, [{ kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } }]),
        node,
        shopTopology.services.map((service) =>
          makeUnit(service.unit, {
            invocation: 'a1',
            ...(service.name === 'nginx' && node === 'node02' && nginx),
          }),
        ),
      ),
    afterPolls(world, 4, responder),
  );

const healthyWorld = pollAllNodes(worldWithTopology(shopTopology, { nodes: 3 }));

const failChecksOf =
  (id: string, kind: ProbeFailureKind): CheckResponder =>
  ({ instance }, atMs) =>
    instance === id ? failingProbe(atMs, kind) : undefined;

/** Adds the diagnostics of one unit, by default of nginx on node02. */
const withDiagnostics = (world: World, one: Partial<UnitDiagnostics>, node = 'node02'): World => {
  const instances = [{ service: 'nginx', atMs: world.nowMs, invocation: 'a1', tries: [], ...one }];
  return withObservations(world, [{ kind: 'diagnostics', node, response: { instances } }]);
};

/** Diagnostics with one listening socket, by default that of nginx on port 8080. */
const listeningSocket = (overrides: Partial<ListeningSocket> = {}): Partial<UnitDiagnostics> => ({
  sockets: [{ port: 8080, protocol: 'tcp', waiting: 0, uid: 0, unit: 'nginx.service', ...overrides }],
});

/** The text of each cause, followed by the next steps. */
const causesAndSteps = (world: World): readonly string[] => {
  const cluster = evaluateWorld(world);
  return [...cluster.causes.map(causeText), ...nextSteps(cluster).map(({ message }) => message)];
};

const GENERIC_TIMEOUT_ADVICE = ['timeout', readLogStep('nginx on node02'), restartStep('nginx', 'node02')];
const nginxTimesOut = pollAllNodes(healthyWorld, failChecksOf('nginx@node02', 'timeout'));

test.each([
  [listeningSocket(), ['port 8080 is filtered by a firewall', 'check the firewall of node02 for port 8080']],
  [listeningSocket({ waiting: 9 }), GENERIC_TIMEOUT_ADVICE],
  [{ ...listeningSocket(), invocation: 'an earlier run' }, GENERIC_TIMEOUT_ADVICE],
  [{ ...listeningSocket(), atMs: healthyWorld.nowMs }, GENERIC_TIMEOUT_ADVICE],
  [
    { tasks: { used: 5, limit: 5 } },
    ['it has reached TasksMax=5', 'on node02, raise TasksMax= of nginx.service, or find what uses the tasks'],
  ],
])(
  'blames a timeout on a firewall or a task limit only if current diagnostics show it: %j',
  (diagnostics, expected) => {
    expect(causesAndSteps(withDiagnostics(nginxTimesOut, diagnostics))).toEqual(expected);
  },
);

test('explains a refused connection by a service that listens on loopback only', () => {
  expect(
    causesAndSteps(
      withDiagnostics(
        pollAllNodes(healthyWorld, failChecksOf('nginx@node02', 'refused')),
        listeningSocket({ address: '127.0.0.1' }),
      ),
    ),
  ).toEqual([
    'listens on port 8080 of loopback only',
    'correct the address on which it listens: nginx on node02',
  ]);
});

test('reports a failed unit whose port is held by another unit, although its check passes', () => {
  const failed = pollAllNodes(healthyWorld, undefined, {
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
  });
  expect(
    causesAndSteps(
      withDiagnostics(failed, {
        ...listeningSocket({ unit: 'old.service', uid: 33 }),
        invocation: undefined,
      }),
    ),
  ).toEqual([
    'port 8080 is held by old.service (uid 33)',
    'free port 8080 on node02, held by old.service',
    restartStep('nginx', 'node02'),
  ]);
});

test('a failed nginx is blamed on another unit that holds its port on a single IP address only if nginx logged "Address already in use"', () => {
  const failed = pollAllNodes(healthyWorld, undefined, {
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
  });
  const world = withDiagnostics(failed, {
    ...listeningSocket({ unit: 'bridge.service', address: '10.99.0.1' }),
    invocation: undefined,
  });
  const afterLine = (text: string) => {
    const lines = [{ unit: 'nginx.service', atMs: 0, priority: 6, text, from: 'unit' } as const];
    return causesAndSteps(
      withObservations(world, [{ kind: 'log', node: 'node02', lines, dropped: 0 }]),
    ).join();
  };
  expect(afterLine('syntax error in /etc/web.conf line 1')).not.toContain('bridge');
  expect(afterLine('bind: Address already in use')).toContain('held by bridge.service');
});

const etcdHangs: CheckResponder = (target, atMs) =>
  target.instance === 'etcd@node02' && target.spec.id === 'health'
    ? failingProbe(atMs, 'timeout')
    : undefined;

test('reports a network partition for a node that reaches no peer, and proposes no restart', () => {
  const world = pollAllNodes(
    healthyWorld,
    (target, atMs) => etcdHangs(target, atMs) ?? haproxyWithoutServer(target, atMs),
  );
  const connectionAttempts = (port: number, end: ConnectResult) =>
    ['node01', 'node03'].map((node) => ({ service: 'etcd', node, port, end }));
  const closed = [...connectionAttempts(2379, 'silent'), ...connectionAttempts(22, 'accepted')];
  expect(causesAndSteps(withDiagnostics(world, { service: 'etcd', tries: closed })).join()).not.toContain(
    'between',
  );
  const tries = [...connectionAttempts(2379, 'no-route'), ...connectionAttempts(22, 'no-route')];
  const cluster = evaluateWorld(withDiagnostics(world, { service: 'etcd', tries }));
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

test('reports a DNS failure on a node only if another node resolves the same name', () => {
  const withLookup = (world: World, node: string, outcome: 'found' | 'missing'): World => {
    const lookups = [{ name: 'node01', node: 'node01', outcome }];
    const response = { atMs: world.nowMs, sinceMs: world.nowMs, lookups, servers: [] };
    return withObservations(world, [{ kind: 'names', node, response }]);
  };
  const world = withLookup(pollAllNodes(healthyWorld, etcdHangs), 'node02', 'missing');
  expect(causesAndSteps(world)).toContain(restartStep('etcd', 'node02'));
  expect(causesAndSteps(withLookup(world, 'node03', 'found'))).toEqual([
    'node01 does not resolve',
    'look for node01 in DNS, and in /etc/hosts on node02',
  ]);
});

test('proposes measuring the link to node02 when a check times out there and a round trip to that node takes 1 s', () => {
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
  expect(causesAndSteps(withObservations(nginxTimesOut, processStats)).slice(1)).toEqual([
    'measure the link to node02: ping, mtr',
  ]);
});

test('blames a filtered etcd port for the two Patroni leaders that result from it', () => {
  const world = pollAllNodes(healthyWorld, (target, atMs) => {
    if (target.instance === 'etcd@node02') return failingProbe(atMs, 'timeout');
    if (target.service !== 'patroni') return undefined;
    const json = { role: target.node === 'node03' ? 'replica' : 'primary', state: 'running' };
    return {
      ok: true,
      atMs,
      phases: { totalMs: 1 },
      response: { kind: 'http', status: 200, body: '', json },
    };
  });
  const withLocalConnectResult = (end: ConnectResult) =>
    withDiagnostics(
      { ...world, previous: evaluateWorld(world) },
      {
        service: 'etcd',
        ...listeningSocket({ port: 2379 }),
        tries: [{ service: 'etcd', node: 'node02', port: 2379, end }],
      },
    );
  // A firewall that blocks only the console explains nothing else.
  expect(nextSteps(evaluateWorld(withLocalConnectResult('accepted'))).length).toBeGreaterThan(1);
  const split = evaluateWorld(withLocalConnectResult('silent'));
  expect(split.headline.sentence).toMatch(pattern`${TWO_LEADERS}`);
  expect(split.headline.cause).toMatch(/^etcd on node02 · port 2379 is filtered/u);
  expect(nextSteps(split).map(({ message }) => message)).toEqual([
    'check the firewall of node02 for port 2379',
  ]);
});

test('blames sshd, not the service, when a check over ssh and ssh itself both time out', () => {
  const world = pollAllNodes(healthyWorld, ({ instance }, atMs) =>
    instance === 'nginx@node02' ? { ...failingProbe(atMs, 'timeout'), fromNode: '127.0.0.1' } : undefined,
  );
  expect(causesAndSteps(world)).toEqual(GENERIC_TIMEOUT_ADVICE);
  const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
  const sshTimesOut = withObservations(world, [
    { kind: 'connection', node: 'node02', connection: { state: 'failed', sinceMs: 0, failure } },
  ]);
  expect(evaluateWorld(sshTimesOut).headline.cause).toMatch(/^sshd on node02 · no answer/u);
  expect(causesAndSteps(sshTimesOut).slice(1)).toEqual(['check sshd and the firewall of node02']);
});

test('explains a refused connection by a service that listens on another port', () => {
  const world = withDiagnostics(pollAllNodes(healthyWorld, failChecksOf('nginx@node02', 'refused')), {
    sockets: [],
    otherPort: 8087,
  });
  expect(causesAndSteps(world)[0]).toBe('listens on port 8087, not 8080');
});

test('a slow link to one node does not explain a timeout on another node', () => {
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
  expect(causesAndSteps(withObservations(nginxTimesOut, processStats))).toContain(
    restartStep('nginx', 'node02'),
  );
});
