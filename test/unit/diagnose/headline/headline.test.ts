/**
 * Tests the headline: its sentence, user impact and cause for common faults. The cluster is the built-in PlasmaCloud
 * topology, in which iam requires flaredb, which requires chainfire. Polls are 2 s apart, and each check passes
 * unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { serviceLoss } from '../../../../src/diagnose/detectors/service-loss.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';
import {
  advanceClock,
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

const healthyWorld = (nodes = 3): World => afterPolls(worldWithNodes(nodes), 3);
/** The lines of the headline, without the parts of the cause. */
const headlineOf = (world: World) => {
  const { causes: _causes, ...lines } = evaluateWorld(world).headline;
  return lines;
};
const timeoutsOn =
  (...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    nodes.includes(target.node) ? failingProbe(atMs, 'timeout') : undefined;
const refusedOn =
  (service: string, ...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    target.service === service && nodes.includes(target.node) ? failingProbe(atMs, 'refused') : undefined;

/** Chainfire is down on node02 and node03, flaredb and iam return 503, and DNS times out on node02. */
const quorumLost: CheckResponder = (target, atMs) => {
  if (target.service === 'chainfire') {
    return target.node === 'node01'
      ? unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate', term: 5, cluster_size: 1 })
      : failingProbe(atMs, 'refused');
  }
  if (target.service === 'flaredb') {
    const raft = target.node === 'node01' ? 'leader' : 'follower';
    return unhealthyResponse(atMs, { status: 'degraded', raft, chainfire: 'disconnected' });
  }
  if (target.service === 'iam')
    return unhealthyResponse(atMs, { status: 'degraded', database: 'disconnected' });
  if (target.instance === 'flashdns@node02' && target.spec.kind === 'dns')
    return failingProbe(atMs, 'timeout');
  return undefined;
};

describe('a lost quorum', () => {
  const failed = { result: 'exit-code', exitCode: 3 } as const;
  const afterFailedPolls = afterPolls(healthyWorld(), 2, quorumLost);
  const withFailedUnits = withSnapshot(
    withSnapshot(afterFailedPolls, 'node02', [
      makeUnit('chainfire', { ...failed, active: 'failed', sub: 'failed', restarts: 5 }),
    ]),
    'node03',
    [
      makeUnit('chainfire', {
        ...failed,
        active: 'activating',
        sub: 'auto-restart',
        restarts: 2,
        stateChangeMs: NODE_CLOCK_MS - 45_000,
      }),
    ],
  );
  const world = advanceClock(withFailedUnits, 42_000);
  const state = evaluateWorld(world);

  test('when chainfire loses its quorum, the headline gives the vote count, the impact on users and the cause', () => {
    expect(headlineOf(world)).toEqual({
      causeLabel: 'cause',
      verdict: 'down',
      sentence: 'Chainfire has lost its quorum: 1 of 3 votes, 2 needed.',
      users: 'New VMs, API logins, metrics, new networks and new volumes fail. Running VMs are not affected.',
      cause: 'chainfire on node02, node03 · failed, exit 3 · first seen 42 s ago',
    });
  });

  test('a lost quorum makes chainfire down and the dependent services blocked or degraded, each with a reason', () => {
    const cluster = evaluateWorld(withFailedUnits);
    const rows = [...cluster.services.values()].map((service) => [
      service.name,
      service.verdict,
      reasonText(service.reason),
    ]);
    const withoutConfiguration = 'has no access to configuration while chainfire is down; its checks pass';
    expect(rows).toEqual([
      ['chainfire', 'down', 'no quorum: 1 of 3'],
      ['flaredb', 'blocked', 'by chainfire'],
      ['iam', 'blocked', 'by flaredb'],
      ['plasmavmc', 'degraded', withoutConfiguration],
      ['novanet', 'degraded', withoutConfiguration],
      ['flashdns', 'degraded', '1 check fails'],
      ['fiberlb', 'degraded', withoutConfiguration],
      ['lightningstor', 'degraded', withoutConfiguration],
      ['k8shost', 'degraded', withoutConfiguration],
    ]);
    expect(cluster.levels.map((level) => level.verdict)).toEqual(['down', 'blocked', 'degraded']);
    const cells = ['node01', 'node02', 'node03'].map((node) => cluster.instances.get(`chainfire@${node}`));
    expect(cells.map((cell) => [cell?.label, reasonText(cell?.reason)])).toEqual([
      ['no leader', '503 no leader, term 5'],
      ['failed', 'failed, exit 3, 5 restarts'],
      ['exit 3', 'exit 3, 2 restarts'],
    ]);
  });

  test('when chainfire loses its quorum, the capabilities that depend on chainfire are marked as lost', () => {
    const lost = state.capabilities.filter((capability) => capability.state === 'lost');
    expect(lost.map((capability) => [capability.id, capability.because])).toEqual([
      ['control-plane', ['chainfire']],
      ['configuration', ['chainfire']],
      ['create-vms', ['chainfire', 'flaredb', 'iam']],
      ['authentication', ['flaredb', 'iam']],
      ['metrics', ['flaredb']],
      ['networks', ['chainfire', 'flaredb', 'iam']],
      ['volumes', ['chainfire', 'flaredb', 'iam']],
    ]);
  });
});

describe('the headline', () => {
  test('before any data arrives, the headline says that the nodes are being checked', () => {
    expect(headlineOf(worldWithNodes(3))).toEqual({ verdict: 'unknown', sentence: 'Checking 3 nodes …' });
    expect(headlineOf(worldWithNodes(1)).sentence).toBe('Checking 1 node …');
  });

  test('when every check passes, the headline says that all services are healthy', () => {
    expect(headlineOf(healthyWorld())).toEqual({
      verdict: 'ok',
      sentence: 'All 9 services on 3 nodes are healthy.',
    });
    expect(headlineOf(afterPolls(worldWithNodes(1, ['iam']), 2)).sentence).toBe('IAM on 1 node is healthy.');
  });

  test('when one of three nodes is unreachable, the headline names the node and warns that one more failure loses a quorum', () => {
    expect(headlineOf(afterPolls(healthyWorld(), 8, timeoutsOn('node02')))).toEqual({
      causeLabel: 'cause',
      verdict: 'degraded',
      sentence: 'node02 is unreachable, which affects 9 instances. Quorum holds, 2 of 3.',
      users: 'Pods are degraded. One more failure loses the Chainfire or FlareDB quorum.',
      cause: 'node02 · no answer to any check · first seen 12 s ago',
    });
    expect(headlineOf(afterPolls(healthyWorld(5), 2, timeoutsOn('node02'))).users).toBe('Pods are degraded.');
  });

  test('the headline mentions no quorum when the unreachable node runs no quorum member', () => {
    const world = afterPolls(
      afterPolls(worldWithNodes(3, ['plasmavmc', 'novanet']), 3),
      2,
      timeoutsOn('node02'),
    );
    expect(headlineOf(world)).toMatchObject({
      verdict: 'degraded',
      sentence: 'node02 is unreachable, which affects 2 instances.',
    });
    expect(evaluateWorld(world).services.get('novanet')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('2 of 3 up, node02 unreachable'),
    });
  });

  test('when the sole instance of a service is on an unreachable node, the headline names the node, and is red', () => {
    const base = worldWithNodes(3, ['plasmavmc', 'novanet']);
    const inventory = {
      ...base.inventory,
      nodes: base.inventory.nodes.map((node) =>
        node.name === 'node02' ? node : { ...node, services: ['plasmavmc'] },
      ),
    };
    const targets = base.targets.filter(
      (target) => target.service === 'plasmavmc' || target.node === 'node02',
    );
    const world = afterPolls(afterPolls({ ...base, inventory, targets }, 3), 2, timeoutsOn('node02'));
    expect(headlineOf(world)).toMatchObject({
      verdict: 'down',
      sentence: 'node02 is unreachable, which affects 2 instances.',
      cause: 'node02 · no answer to any check · first seen 0 s ago',
    });
  });

  test('when two of three nodes are unreachable, the headline reports the lost quorum with those nodes as the cause', () => {
    const lines = headlineOf(afterPolls(healthyWorld(), 2, timeoutsOn('node02', 'node03')));
    expect(lines.sentence).toBe(
      'node02 and node03 are unreachable. Chainfire has lost its quorum: 1 of 3 votes, 2 needed.',
    );
    expect(lines.cause).toBe('node02, node03 · no answer to any check · first seen 0 s ago');
    // Virtual machines on unreachable nodes are not reported as unaffected.
    expect(lines.users).not.toContain('not affected');
  });

  test("when all nodes are unreachable, the headline suggests a fault between the console's host and the nodes", () => {
    expect(headlineOf(afterPolls(healthyWorld(), 2, timeoutsOn('node01', 'node02', 'node03')))).toMatchObject(
      {
        verdict: 'down',
        sentence: 'All 3 nodes are unreachable.',
        users: 'If it works for others, the fault is between this host and the nodes.',
      },
    );
  });

  test('when a service is down on one of three nodes, the headline reports no user impact', () => {
    expect(headlineOf(afterPolls(healthyWorld(), 2, refusedOn('plasmavmc', 'node02')))).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'PlasmaVMC is down on node02: refused.',
      users: 'No user impact: PlasmaVMC works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'plasmavmc on node02 · refused · first seen 0 s ago',
    });
  });

  test('when a service is down on all nodes, the headline lists what fails for users', () => {
    expect(
      headlineOf(afterPolls(healthyWorld(), 2, refusedOn('plasmavmc', 'node01', 'node02', 'node03'))),
    ).toMatchObject({
      verdict: 'down',
      sentence: 'PlasmaVMC is down on all 3 nodes: refused.',
      users: 'New VMs fail. Metrics are degraded. Running VMs are not affected.',
    });
    expect(
      headlineOf(afterPolls(healthyWorld(), 2, refusedOn('flashdns', 'node01', 'node02', 'node03'))).users,
    ).toBe('New VMs (derived) fail. DNS lookups are degraded. Existing connections are not affected.');
  });

  test('with one quorum member down, the headline warns of the next failure on three nodes, and says that the quorum holds on five', () => {
    expect(headlineOf(afterPolls(healthyWorld(), 2, refusedOn('chainfire', 'node03')))).toMatchObject({
      sentence: 'Chainfire is down on node03: refused.',
      users: 'No user impact yet. One more Chainfire failure loses the quorum.',
    });
    expect(headlineOf(afterPolls(healthyWorld(5), 2, refusedOn('chainfire', 'node03'))).users).toBe(
      'Quorum holds, 4 of 5, 3 needed.',
    );
  });

  test('the headline calls a service degraded when one of its two checks fails', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.instance === 'flashdns@node02' && target.spec.kind === 'dns'
        ? failingProbe(atMs, 'timeout')
        : undefined,
    );
    expect(headlineOf(world)).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'FlashDNS is degraded on node02: timeout.',
      users: 'No user impact: FlashDNS works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'flashdns on node02 · dns check: timeout · first seen 0 s ago',
    });
  });

  test('the headline "FiberLB is slow on node02" does not change when the latency rises from 812 ms to 935 ms', () => {
    const slow =
      (ms: number): CheckResponder =>
      (target, atMs) =>
        target.instance === 'fiberlb@node02' ? passingProbe(target, atMs, {}, ms) : undefined;
    const world = afterPolls(healthyWorld(), 2, slow(812));
    expect(headlineOf(world)).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'FiberLB is slow on node02.',
      users: 'No user impact: FiberLB works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'fiberlb on node02 · slow · first seen 0 s ago',
    });
    expect(headlineOf(afterPolls(world, 1, slow(935))).sentence).toBe('FiberLB is slow on node02.');
  });

  test('the headline reports the expired certificate of a node once, not for each service', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.node === 'node02' && target.spec.kind !== 'dns' ? failingProbe(atMs, 'tls-expired') : undefined,
    );
    expect(headlineOf(world).sentence).toBe(
      'The certificate of node02 has expired: 9 services there cannot be trusted.',
    );
  });

  test('the headline counts the ready instances while the cluster or a single instance starts', () => {
    const silent: CheckResponder = (target, atMs) =>
      target.node === 'node01' ? undefined : failingProbe(atMs, 'refused');
    const withAllUnitsStarting = (node: string, world: World) =>
      withSnapshot(
        world,
        node,
        world.topology.services.map((service) =>
          makeUnit(service.name, {
            active: 'activating',
            sub: 'start',
            inactiveExitMs: NODE_CLOCK_MS - 1000,
          }),
        ),
      );
    const boot = withAllUnitsStarting(
      'node03',
      withAllUnitsStarting('node02', afterPolls(worldWithNodes(3), 2, silent)),
    );
    expect(headlineOf(boot)).toMatchObject({
      verdict: 'starting',
      sentence: 'Cluster is starting: 9 of 27 instances ready.',
      cause: 'chainfire on node02 · 0:01 of about 0:10',
    });
    const one = withSnapshot(afterPolls(healthyWorld(), 2, refusedOn('iam', 'node02')), 'node02', [
      makeUnit('iam', { activeEnterMs: NODE_CLOCK_MS - 2000 }),
    ]);
    expect(headlineOf(one).sentence).toBe('IAM is starting on node02: 2 of 3 instances ready.');
  });

  test('after a minute without data, the headline warns that the screen may be out of date', () => {
    expect(headlineOf(advanceClock(healthyWorld(), 60_000)).sentence).toBe(
      'No data for 1 min. This screen may be out of date.',
    );
  });

  test('with three unrelated causes, the headline names the worst cause and adds "+2 more"', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) => {
      if (target.instance === 'flashdns@node01' && target.spec.kind === 'dns')
        return failingProbe(atMs, 'timeout');
      return target.instance === 'fiberlb@node02'
        ? passingProbe(target, atMs, { status: 'unhealthy' })
        : refusedOn('k8shost', 'node03')(target, atMs);
    });
    expect(headlineOf(world).sentence).toBe('K8sHost is down on node03: refused.');
    expect(headlineOf(world).cause).toBe('k8shost on node03 · refused · first seen 0 s ago · +2 more');
  });
});

test('evaluating the same facts 3 s later changes the age in the headline and nothing else', () => {
  const world = afterPolls(healthyWorld(), 2, refusedOn('plasmavmc', 'node02'));
  const now = headlineOf(world);
  const threeSecondsLater = headlineOf(advanceClock(world, 3000));
  expect(threeSecondsLater.cause).toBe('plasmavmc on node02 · refused · first seen 3 s ago');
  expect({ ...threeSecondsLater, cause: now.cause }).toEqual(now);
});

test('a degraded service without a known cause is summarised by its name and reason', () => {
  const { cluster } = sampleStore('healthy').getState();
  const chainfire = cluster.services.get('chainfire');
  if (chainfire === undefined) throw new Error('no such service');
  const services = new Map(cluster.services).set('chainfire', {
    ...chainfire,
    verdict: 'degraded',
    reason: { kind: 'note', text: 'sizes differ: 3, 2', short: 'sizes differ' },
  });
  const [symptom] = serviceLoss.detect({ ...cluster, services }, []);
  expect(symptom).toMatchObject({
    verdict: 'degraded',
    summary: 'Chainfire is degraded: sizes differ: 3, 2.',
  });
});

test('the headline suggests a wrong topology if none of the units in the topology exists on any node', () => {
  const missingUnit = { load: 'not-found', active: 'inactive', sub: 'dead' };
  const withoutUnitsOn = (world: World, ...nodes: readonly string[]): World =>
    nodes.reduce(
      (all, node) =>
        withSnapshot(
          all,
          node,
          all.topology.services.map(({ name }) => makeUnit(name, missingUnit)),
        ),
      world,
    );
  const refused = afterPolls(worldWithNodes(2), 3, (_, atMs) => failingProbe(atMs, 'refused'));
  expect(headlineOf(withoutUnitsOn(refused, 'node01', 'node02'))).toEqual({
    causeLabel: 'cause',
    verdict: 'down',
    sentence: 'PlasmaCloud is not installed on 2 nodes.',
    cause: 'wrong topology? To write one, run: plasmatop discover',
  });
  expect(headlineOf(withoutUnitsOn(refused, 'node01')).sentence).not.toContain('not installed');
});
