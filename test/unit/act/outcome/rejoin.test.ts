/** Tests how long the restart of app on node01 waits for its peer connections and for its load balancer. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { readPeersBefore, rejoinVerifier } from '../../../../src/act/outcome/rejoin.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { countPeers } from '../../../../src/observe/sockets/peer-counts.ts';
import { fakeTimersClock, verificationOf } from '../../../helpers/verification.ts';
import { configuredServers, loggedServers, poolServer } from '../plan/balancer-facts.ts';
import { reportingRoles, WITH_ROLES } from '../plan/situations.ts';
import { planOn, STOPPED, smallCluster } from '../plan/small-cluster.ts';

/** A connection between two nodes. The unit at its first end is app.service by default. */
type Link = readonly [from: string, to: string, unit?: string];

const TO_SECOND: Link = ['node01', 'node02'];
const TO_THIRD: Link = ['node03', 'node01'];
const BETWEEN_PEERS: Link = ['node02', 'node03'];

const connectionsOn = (node: string, links: readonly Link[]) =>
  links
    .flatMap(([from, to, unit = 'app.service']) => [
      { unit, local: `${from} 40000`, remote: `${to} 7000` },
      { unit: 'app.service', local: `${to} 7000`, remote: `${from} 40000` },
    ])
    .filter(({ local }) => local.startsWith(node));

type World = { links: readonly Link[]; cluster: Cluster; failedReadings: number };

/** Begins in the state `before`, and verifies in the state `after`. `advance` changes the state and lets time pass. */
const restart = async (before: Partial<World>, after: Partial<World>, verb: Verb = 'restart') => {
  vi.useFakeTimers();
  const abort = new AbortController();
  onTestFinished(() => {
    abort.abort();
    vi.useRealTimers();
  });
  const world: World = { links: [], failedReadings: 0, cluster: smallCluster({ nodes: 3 }), ...before };
  let peerCounts: Cluster['facts']['peerCounts'] = new Map();
  const cluster = () => ({ ...world.cluster, facts: { ...world.cluster.facts, peerCounts } });
  const readPeers: RunnerOptions['readPeers'] = async (services, nodes) => {
    world.failedReadings -= 1;
    const readNodes = nodes.slice(world.failedReadings < 0 ? 0 : 1);
    const byNode = new Map(readNodes.map((node) => [node, connectionsOn(node, world.links)]));
    const countsOn = (node: string) =>
      services.map((service) => ({
        service: service.name,
        atMs: Date.now(),
        count: countPeers(byNode, service, node),
      }));
    peerCounts = new Map(readNodes.map((node) => [node, countsOn(node)]));
  };
  const reports: string[] = [];
  const begun = verificationOf({ cluster, readPeers }, planOn(world.cluster, verb), {
    signal: abort.signal,
    onProgress: (text) => reports.push(text),
  });
  await readPeersBefore(begun, 0);
  const verification = { ...begun, baseline: { ...begun.baseline, cluster: cluster() } };
  vi.advanceTimersByTime(1);
  Object.assign(world, after);
  void runVerifier(verification, succeeded('recovered'), rejoinVerifier).then(({ outcome }) =>
    reports.push(outcome),
  );
  return async (ms: number, change: Partial<World> = {}) => {
    Object.assign(world, change);
    await vi.advanceTimersByTimeAsync(ms);
    return reports.at(-1);
  };
};

const MESH = [TO_SECOND, TO_THIRD, BETWEEN_PEERS];

it('a restart succeeds only when the instance is connected to all its peers again', async () => {
  const advance = await restart({ links: MESH }, { links: [BETWEEN_PEERS] });
  expect(await advance(30_000)).toContain('0 of its 2 peer connections');
  expect(await advance(2000, { links: [TO_SECOND] })).toContain('1 of its 2 peer connections');
  expect(await advance(2000, { links: MESH })).toBe('succeeded');
});

it('a restart is not healthy if the instance does not reconnect', async () => {
  expect(await (await restart({ links: MESH }, { links: [] }))(130_000)).toBe('not-healthy');
});

it('a former leader needs only as many connections as its followers had', async () => {
  const advance = await restart({ links: [TO_SECOND, TO_THIRD] }, { links: [TO_SECOND, BETWEEN_PEERS] });
  expect(await advance(0)).toBe('succeeded');
});

it('a restart does not wait for a client that runs on the node of a peer', async () => {
  const advance = await restart({ links: [['node02', 'node01', 'client.service']] }, { links: [] });
  expect(await advance(0)).toBe('succeeded');
});

it('a restart succeeds only when the load balancer uses the instance again', async () => {
  const withServers = (states: Parameters<typeof loggedServers>[1]) => ({
    cluster: smallCluster({
      services: { app: { ports: [{ port: 80, name: 'open' }] }, haproxy: {} },
      observations: [configuredServers('node02', [poolServer('node01')]), loggedServers('node02', states)],
    }),
  });
  const advance = await restart(withServers({}), withServers({ node01: 'down' }));
  expect(await advance(30_000)).toContain('haproxy on node02 (web) does not use node01 yet');
  expect(await advance(2000, withServers({}))).toBe('succeeded');
});

it('a failed reading before the restart is not taken for an instance without peers', async () => {
  const advance = await restart({ links: MESH, failedReadings: 1 }, { links: [] });
  expect(await advance(5000)).toContain('0 of its 2 peer connections');
});

it.each([
  ['since it became healthy after a short restart', 1000, 1000],
  ['only from now on after a restart that the load balancer may have noticed', 5000, 9000],
])('counts the requests of an instance %s', async (_, healthyMs, servesSinceMs) => {
  const cluster = smallCluster({
    services: { app: { ports: [{ port: 80, name: 'open' }] }, haproxy: {} },
    observations: [configuredServers('node02', [poolServer('node01')]), loggedServers('node02', {})],
  });
  const clock = { ...fakeTimersClock, now: () => healthyMs + 4000 };
  const verification = verificationOf({ cluster: () => cluster, clock }, planOn(cluster, 'restart'));
  const end = await runVerifier(
    verification,
    { ...succeeded('recovered'), servesSinceMs: healthyMs },
    rejoinVerifier,
  );
  expect(end.servesSinceMs).toBe(servesSinceMs);
});

it('waits until nginx has stopped leaving the server out, which it does not report', async () => {
  const cluster = smallCluster({
    services: { app: { ports: [{ port: 80, name: 'open' }] }, haproxy: {} },
    observations: [
      configuredServers('node02', [poolServer('node01', { failTimeoutMs: 10_000 })]),
      loggedServers('node02', {}),
    ],
  });
  const advance = await restart({ cluster }, {});
  expect(await advance(10_500)).toContain('fail_timeout');
  expect(await advance(1000)).toBe('succeeded');
});

const balanced = (isRunning: boolean, server: Parameters<typeof poolServer>[1], isRejected = false) => ({
  cluster: smallCluster({
    services: { app: { ports: [{ port: 80, name: 'open' }] }, haproxy: {} },
    units: isRunning ? {} : { 'app@node01': STOPPED },
    observations: [
      configuredServers('node02', [poolServer('node01', server)]),
      loggedServers('node02', isRejected ? { node01: 'down' } : {}),
    ],
  }),
});

it('a start waits for the fail_timeout of nginx', async () => {
  const server = { failTimeoutMs: 10_000 };
  const advance = await restart(balanced(false, server), balanced(true, server), 'start');
  expect(await advance(10_500)).toContain('fail_timeout');
  expect(await advance(1000)).toBe('succeeded');
});

it.each(['start', 'restart'] as const)(
  'a %s of a stopped instance waits until HAProxy uses it',
  async (verb) => {
    const advance = await restart(balanced(false, {}, true), balanced(true, {}, true), verb);
    expect(await advance(30_000)).toContain('does not use node01 yet');
    expect(await advance(1000, balanced(true, {}))).toBe('succeeded');
  },
);

it.each([
  ['a primary without elections waits for its replica', {}, '0 of its 1 peer connection'],
  ['an elected leader does not wait for its old connections', { quorum: {} }, 'succeeded'],
])('%s', async (_, fields, report) => {
  const services = { app: { ...WITH_ROLES, ...fields } };
  const cluster = smallCluster({ services, responses: reportingRoles('leader', 'follower') });
  const advance = await restart({ cluster, links: [TO_SECOND] }, { links: [] });
  expect(await advance(5000)).toContain(report);
});

it('a primary that keeps its role needs all its replicas back', async () => {
  const responses = reportingRoles('leader', 'follower', 'follower');
  const cluster = smallCluster({ nodes: 3, services: { app: WITH_ROLES }, responses });
  const advance = await restart({ cluster, links: [TO_SECOND, TO_THIRD] }, { links: [TO_SECOND] });
  expect(await advance(5000)).toContain('1 of its 2 peer connections');
});
