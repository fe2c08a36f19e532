/**
 * Tests how far a create-VM request gets through the services of PlasmaCloud when some of them fail. The expected
 * hops are copied by hand from the documented request flow.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { evaluateCluster } from '../../../../src/diagnose/evaluate.ts';
import { type RequestPath, requestPath } from '../../../../src/diagnose/impact/request-path.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { arbitraryHistories, replayHistory } from '../arbitrary.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';
import { expectConsistentUserImpact } from './agreement.ts';

const pathOf = (world: World): RequestPath => requestPath(evaluateWorld(world));
/** The request path of a healthy cluster after three polls with these check results. */
const pathAfter = (responder?: CheckResponder, nodes = 3): RequestPath =>
  pathOf(afterPolls(afterPolls(worldWithNodes(nodes), 3), 3, responder));
const refusedBy =
  (...ids: readonly string[]): CheckResponder =>
  (target, atMs) =>
    ids.includes(target.instance) || ids.includes(target.service) ? failingProbe(atMs, 'refused') : undefined;
/** Hops such as `iam>flaredb dead`, with a `!` if a request reaches the hop. */
const hopLabels = ({ hops }: RequestPath): readonly string[] =>
  hops.map(({ hop, state, reached }) => `${hop.from}>${hop.to} ${state}${reached ? '!' : ''}`);

describe('a request', () => {
  test('a request to create a VM passes every hop from FiberLB to FlashDNS, in the documented order, in a healthy cluster', () => {
    const path = pathAfter();
    expect(hopLabels(path)).toEqual([
      'client>fiberlb passes!',
      'fiberlb>iam passes!',
      'iam>flaredb passes!',
      'iam>plasmavmc passes!',
      'plasmavmc>chainfire passes!',
      'chainfire>worker-node unwatched!',
      'plasmavmc>lightningstor passes!',
      'lightningstor>flaredb passes!',
      'lightningstor>novanet passes!',
      'novanet>flashdns passes!',
    ]);
    expect(path).toMatchObject({
      state: 'passes',
      sentence: 'A create-VM request would succeed.',
      fallbacks: [],
    });
    expect(path.failsAt).toBeUndefined();
  });

  test('a create-VM request succeeds while every service on its path has enough working instances', () => {
    const path = pathAfter(
      refusedBy('fiberlb@node01', 'fiberlb@node02', 'novanet@node03', 'chainfire@node02'),
    );
    expect(path.sentence).toBe('A create-VM request would succeed.');
  });

  test('a create-VM request fails at IAM when FlareDB, which the token check needs, has no quorum', () => {
    const path = pathAfter(refusedBy('flaredb@node02', 'flaredb@node03'));
    expect(hopLabels(path).slice(0, 5)).toEqual([
      'client>fiberlb passes!',
      'fiberlb>iam passes!',
      'iam>flaredb dead!',
      'iam>plasmavmc passes',
      'plasmavmc>chainfire passes',
    ]);
    expect(path).toMatchObject({
      sentence: 'A create-VM request fails at IAM: FlareDB has no quorum.',
      failsAt: 'iam',
      workingDownstream: ['plasmavmc', 'chainfire', 'lightningstor', 'novanet', 'flashdns'],
      fallbacks: [{ service: 'flaredb', text: 'Cached tokens remain valid' }],
    });
  });

  test('when a request fails at a blocked service, the summary names the root cause', () => {
    const path = pathAfter((target, atMs) => {
      if (target.service === 'iam')
        return unhealthyResponse(atMs, { status: 'degraded', database: 'disconnected' });
      if (target.service === 'flaredb') {
        return unhealthyResponse(atMs, { status: 'degraded', raft: 'follower', chainfire: 'disconnected' });
      }
      return refusedBy('chainfire@node02', 'chainfire@node03')(target, atMs);
    });
    expect(path.sentence).toBe('A create-VM request fails at IAM: Chainfire has no quorum.');
    expect(path.workingDownstream).toEqual(['plasmavmc', 'lightningstor', 'novanet', 'flashdns']);
    expect(path.hops.map((hop) => hop.verdict).slice(1, 5)).toEqual(['blocked', 'blocked', 'ok', 'down']);
    expect(path.fallbacks.map(({ text }) => text)).toEqual([
      'Cached tokens remain valid until they expire',
      'Cached tokens remain valid',
      'Existing VMs keep running',
    ]);
  });

  test.each([
    ['fiberlb', 'A create-VM request fails at FiberLB: down on all 3 nodes.', 'fiberlb'],
    ['plasmavmc', 'A create-VM request fails at PlasmaVMC: down on all 3 nodes.', 'plasmavmc'],
    ['chainfire', 'A create-VM request fails at PlasmaVMC: Chainfire has no quorum.', 'plasmavmc'],
    ['flashdns', 'A create-VM request fails at NovaNET: FlashDNS is down on all 3 nodes.', 'novanet'],
  ])(
    'a create-VM request fails if a service on its path (%s) is down on all nodes, and the summary names the failing hop',
    (service, sentence, failsAt) => {
      expect(pathAfter(refusedBy(service))).toMatchObject({ state: 'dead', sentence, failsAt });
    },
  );

  test('a create-VM request succeeds when a service outside its path is down', () => {
    expect(pathAfter(refusedBy('k8shost')).sentence).toBe('A create-VM request would succeed.');
  });

  test('a create-VM request may fail at FlashDNS when DNS fails on every node', () => {
    const path = pathAfter((target, atMs) =>
      target.spec.kind === 'dns' ? failingProbe(atMs, 'status', 'SERVFAIL') : undefined,
    );
    expect(path.state).toBe('uncertain');
    expect(path.sentence).toMatch(/^A create-VM request may fail at FlashDNS: dns .* on all 3 nodes\.$/u);
  });

  test('a create-VM request is slow when a quorum leader or every instance of a service on its path is slow', () => {
    const slow =
      (isSlow: (target: CheckTarget) => boolean): CheckResponder =>
      (target, atMs) =>
        isSlow(target) ? passingProbe(target, atMs, {}, 900) : undefined;
    expect(pathAfter(slow((target) => target.service === 'novanet'))).toMatchObject({
      state: 'slow',
      sentence: 'A create-VM request would succeed slowly: NovaNET, slow on all 3 nodes.',
    });
    expect(pathAfter(slow((target) => target.instance === 'novanet@node02')).state).toBe('passes');
    expect(pathAfter(slow((target) => target.instance === 'flaredb@node01')).sentence).toBe(
      'A create-VM request would succeed slowly: FlareDB, leader node01 slow 900 ms.',
    );
    expect(pathAfter(slow((target) => target.instance === 'flaredb@node02')).state).toBe('passes');
  });

  test('a create-VM request may fail when Chainfire has two leaders', () => {
    const path = pathAfter((target, atMs) =>
      target.service === 'chainfire' && target.node !== 'node03'
        ? passingProbe(target, atMs, { raft: 'leader' })
        : undefined,
    );
    expect(path.sentence).toBe(
      `A create-VM request may fail at Chainfire: ${TWO_LEADERS}, node01 and node02.`,
    );
  });

  test('a create-VM request does not succeed yet while a service on its path is starting', () => {
    const world = withSnapshot(afterPolls(afterPolls(worldWithNodes(1), 3), 3, refusedBy('iam')), 'node01', [
      makeUnit('iam', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
    ]);
    expect(pathOf(world)).toMatchObject({
      state: 'uncertain',
      verdict: 'starting',
      sentence: 'A create-VM request does not succeed yet: IAM is starting.',
    });
  });

  test('a create-VM request has an unknown result while no node answers', () => {
    const path = pathAfter((_target, atMs) => failingProbe(atMs, 'timeout'));
    expect(path.sentence).toBe('It is not known if a create-VM request gets past FiberLB.');
    expect(path.hops[0]?.why).toBe('no node answers');
    expect(path.failsAt).toBeUndefined();
  });

  test('a hop of the request path is uncertain if its service runs on no watched node', () => {
    const { hops } = pathOf(afterPolls(worldWithNodes(1, ['fiberlb', 'iam', 'flaredb']), 3));
    expect(hops.find(({ hop }) => hop.to === 'plasmavmc')).toMatchObject({
      state: 'uncertain',
      why: 'runs on no watched node',
    });
  });
});

test('the request summary is empty if the topology has no flow, and says "A request" if the request has no name', () => {
  const world = afterPolls(worldWithNodes(1), 3);
  const { request: _, ...withoutRequestName } = world.topology;
  const withoutFlow: Topology = { ...withoutRequestName, flow: [] };
  expect(requestPath({ ...evaluateWorld(world), topology: withoutFlow })).toMatchObject({
    hops: [],
    sentence: '',
    state: 'unwatched',
  });
  expect(requestPath({ ...evaluateWorld(world), topology: withoutRequestName }).sentence).toBe(
    'A request would succeed.',
  );
});

test.each(worldWithNodes().topology.services.map(({ name }) => name))(
  'the forecast for a stop of %s predicts failing requests exactly if the request path fails without that service',
  (service) => {
    const polled = afterPolls(worldWithNodes(), 2);
    const units = polled.topology.services.map(({ name }) => makeUnit(name));
    const healthy = polled.inventory.nodes.reduce(
      (world, { name }) => withSnapshot(world, name, units),
      polled,
    );
    const { sentence, during } = whatIf(evaluateWorld(healthy), { kind: 'service', service });
    expectConsistentUserImpact(evaluateCluster({ ...during, nowMs: during.atMs }));
    expect(/New VMs[^.]* would fail/u.test(sentence)).toBe(pathAfter(refusedBy(service)).state === 'dead');
  },
);

test('does not claim that a create-VM request succeeds while PlasmaVMC is down, even if the declared request path omits PlasmaVMC', () => {
  const cluster = evaluateWorld(afterPolls(afterPolls(worldWithNodes(), 3), 3, refusedBy('plasmavmc')));
  const flow = cluster.topology.flow.filter(({ to }) => to !== 'plasmavmc');
  expect(requestPath({ ...cluster, topology: { ...cluster.topology, flow } }).sentence).toBe('');
});

test('for random cluster histories, the summary is one sentence, and no hop after a failed hop is reached', async () => {
  const states = new Set<string>();
  await fc.assert(
    fc.property(arbitraryHistories, (history) => {
      for (const world of replayHistory(history, evaluateWorld)) {
        const path = pathOf(world);
        states.add(path.state);
        expectConsistentUserImpact(evaluateWorld(world));
        expect(path.sentence).toMatch(path.state === 'unwatched' ? /^$/u : /^\S.*\.$/u);
        expect(path.sentence).not.toMatch(/undefined|: \.|, \.|is \./u);
        const failedHopIndex = path.hops.findIndex((hop) => hop.state === 'dead');
        path.hops.forEach((hop, index) => {
          expect(hop.reached).toBe(failedHopIndex < 0 || index <= failedHopIndex);
          expect(hop.why === '').toBe(hop.state === 'passes' || hop.state === 'unwatched');
        });
        expect(path.failsAt !== undefined).toBe(path.state === 'dead');
      }
    }),
    { numRuns: caseCount(100) },
  );
  expect([...states]).toEqual(expect.arrayContaining(['dead', 'passes', 'uncertain']));
});
