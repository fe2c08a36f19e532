import { describe, expect, test } from 'vitest';
import { serviceLoss } from '../../../../src/diagnose/detectors/service-loss.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';
import { saying } from '../../../helpers/saying.ts';
import { fail, judged, later, looked, pass, rounds, sick, unit, type World, worldOf } from '../world.ts';

type Answers = (target: CheckTarget, atMs: number) => ProbeResult | undefined;

const healthy = (nodes = 3): World => rounds(worldOf(nodes), 3);
/** The lines of the headline, without the parts of the cause. */
const headline = (world: World) => {
  const { causes: _causes, ...lines } = judged(world).headline;
  return lines;
};
const darkOn =
  (...nodes: readonly string[]): Answers =>
  (target, atMs) =>
    nodes.includes(target.node) ? fail(atMs, 'timeout') : undefined;
const refusedOn =
  (service: string, ...nodes: readonly string[]): Answers =>
  (target, atMs) =>
    target.service === service && nodes.includes(target.node) ? fail(atMs, 'refused') : undefined;

const quorumLost: Answers = (target, atMs) => {
  if (target.service === 'chainfire') {
    return target.node === 'node01'
      ? sick(atMs, { status: 'degraded', raft: 'candidate', term: 5, cluster_size: 1 })
      : fail(atMs, 'refused');
  }
  if (target.service === 'flaredb') {
    const raft = target.node === 'node01' ? 'leader' : 'follower';
    return sick(atMs, { status: 'degraded', raft, chainfire: 'disconnected' });
  }
  if (target.service === 'iam') return sick(atMs, { status: 'degraded', database: 'disconnected' });
  if (target.instance === 'flashdns@node02' && target.spec.kind === 'dns') return fail(atMs, 'timeout');
  return undefined;
};

describe('a lost quorum', () => {
  const failed = { result: 'exit-code', exitCode: 3 } as const;
  const fallen = rounds(healthy(), 2, quorumLost);
  const units = looked(
    looked(fallen, 'node02', [
      unit('chainfire', { ...failed, active: 'failed', sub: 'failed', restarts: 5 }),
    ]),
    'node03',
    [
      unit('chainfire', {
        ...failed,
        active: 'activating',
        sub: 'auto-restart',
        restarts: 2,
        stateChangeMs: 955_000,
      }),
    ],
  );
  const world = later(units, 42_000);
  const state = judged(world);

  test('has a headline with the loss, the impact on users and the cause', () => {
    expect(headline(world)).toEqual({
      causeLabel: 'cause',
      verdict: 'down',
      sentence: 'Chainfire has lost its quorum: 1 of 3 votes, 2 needed.',
      users: 'New VMs, API logins, metrics, new networks and new volumes fail. Running VMs are not affected.',
      cause: 'chainfire on node02, node03 · failed, exit 3 · first seen 42 s ago',
    });
  });

  test('gives every service and member its own verdict and reason', () => {
    const at = judged(units);
    const rows = [...at.services.values()].map((service) => [
      service.name,
      service.verdict,
      reasonText(service.reason),
    ]);
    const withoutConfiguration = 'configuration lost, as documented for a loss of chainfire; its checks pass';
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
    expect(at.levels.map((level) => level.verdict)).toEqual(['down', 'blocked', 'degraded']);
    const cells = ['node01', 'node02', 'node03'].map((node) => at.instances.get(`chainfire@${node}`));
    expect(cells.map((cell) => [cell?.label, reasonText(cell?.reason)])).toEqual([
      ['no leader', '503 no leader, term 5'],
      ['failed', 'failed, exit 3, 5 restarts'],
      ['exit 3', 'exit 3, 2 restarts'],
    ]);
  });

  test('takes away the capabilities that depend on it', () => {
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
  test('says that the nodes are being checked before there is data', () => {
    expect(headline(worldOf(3))).toEqual({ verdict: 'unknown', sentence: 'Checking 3 nodes …' });
    expect(headline(worldOf(1)).sentence).toBe('Checking 1 node …');
  });

  test('says that all services are healthy', () => {
    expect(headline(healthy())).toEqual({
      verdict: 'ok',
      sentence: 'All 9 services on 3 nodes are healthy.',
    });
    expect(headline(rounds(worldOf(1, ['iam']), 2)).sentence).toBe('IAM on 1 node is healthy.');
  });

  test('names an unreachable node and the risk for the quorums', () => {
    expect(headline(rounds(healthy(), 8, darkOn('node02')))).toEqual({
      causeLabel: 'cause',
      verdict: 'degraded',
      sentence: 'node02 is unreachable, which affects 9 instances. Quorum holds, 2 of 3.',
      users: 'Pods are degraded. One more failure loses the Chainfire or FlareDB quorum.',
      cause: 'node02 · no answer to any check · first seen 12 s ago',
    });
    expect(headline(rounds(healthy(5), 2, darkOn('node02'))).users).toBe('Pods are degraded.');
  });

  test('does not mention a quorum when the unreachable node has no quorum member', () => {
    const world = rounds(rounds(worldOf(3, ['plasmavmc', 'novanet']), 3), 2, darkOn('node02'));
    expect(headline(world)).toMatchObject({
      verdict: 'degraded',
      sentence: 'node02 is unreachable, which affects 2 instances.',
    });
    expect(judged(world).services.get('novanet')).toMatchObject({
      verdict: 'degraded',
      reason: saying('2 of 3 up, node02 unreachable'),
    });
  });

  test('names a service that runs only on the unreachable node', () => {
    const base = worldOf(3, ['plasmavmc', 'novanet']);
    const inventory = {
      ...base.inventory,
      nodes: base.inventory.nodes.map((node) =>
        node.name === 'node02' ? node : { ...node, services: ['plasmavmc'] },
      ),
    };
    const targets = base.targets.filter(
      (target) => target.service === 'plasmavmc' || target.node === 'node02',
    );
    const world = rounds(rounds({ ...base, inventory, targets }, 3), 2, darkOn('node02'));
    expect(headline(world)).toMatchObject({
      verdict: 'down',
      sentence: 'NovaNET is down on node02: node unreachable.',
      cause: 'node02 · no answer to any check · first seen 0 s ago',
    });
  });

  test('reports the lost quorum when two of three nodes are unreachable, with the nodes as cause', () => {
    const lines = headline(rounds(healthy(), 2, darkOn('node02', 'node03')));
    expect(lines.sentence).toBe('Chainfire has lost its quorum: 1 of 3 votes, 2 needed.');
    expect(lines.cause).toBe('node02, node03 · no answer to any check · first seen 0 s ago');
    // Virtual machines on unreachable nodes are not reported as unaffected.
    expect(lines.users).not.toContain('not affected');
  });

  test('suggests a fault between this host and the nodes when all nodes are unreachable', () => {
    expect(headline(rounds(healthy(), 2, darkOn('node01', 'node02', 'node03')))).toMatchObject({
      verdict: 'down',
      sentence: 'All 3 nodes are unreachable.',
      users: 'If it works for others, the fault is between this host and the nodes.',
    });
  });

  test('reports no user impact when a service is down on one node only', () => {
    expect(headline(rounds(healthy(), 2, refusedOn('plasmavmc', 'node02')))).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'PlasmaVMC is down on node02: refused.',
      users: 'No user impact: PlasmaVMC works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'plasmavmc on node02 · refused · first seen 0 s ago',
    });
  });

  test('lists what fails for users when a service is down on all nodes', () => {
    expect(
      headline(rounds(healthy(), 2, refusedOn('plasmavmc', 'node01', 'node02', 'node03'))),
    ).toMatchObject({
      verdict: 'down',
      sentence: 'PlasmaVMC is down on all 3 nodes: refused.',
      users: 'New VMs fail. Metrics are degraded. Running VMs are not affected.',
    });
    expect(headline(rounds(healthy(), 2, refusedOn('flashdns', 'node01', 'node02', 'node03'))).users).toBe(
      'New VMs (derived) fail. DNS lookups are degraded. Existing connections are not affected.',
    );
  });

  test('says how safe a quorum still is when one member is down', () => {
    expect(headline(rounds(healthy(), 2, refusedOn('chainfire', 'node03')))).toMatchObject({
      sentence: 'Chainfire is down on node03: refused.',
      users: 'No user impact yet. One more Chainfire failure loses the quorum.',
    });
    expect(headline(rounds(healthy(5), 2, refusedOn('chainfire', 'node03'))).users).toBe(
      'Quorum holds, 4 of 5, 3 needed.',
    );
  });

  test('calls a service degraded when one of its two checks fails', () => {
    const world = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'flashdns@node02' && target.spec.kind === 'dns' ? fail(atMs, 'timeout') : undefined,
    );
    expect(headline(world)).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'FlashDNS is degraded on node02: timeout.',
      users: 'No user impact: FlashDNS works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'flashdns on node02 · dns check: timeout · first seen 0 s ago',
    });
  });

  test('reports a slow service in the same words, whatever its latency', () => {
    const slow =
      (ms: number): Answers =>
      (target, atMs) =>
        target.instance === 'fiberlb@node02' ? pass(target, atMs, {}, ms) : undefined;
    const world = rounds(healthy(), 2, slow(812));
    expect(headline(world)).toEqual({
      causeLabel: 'symptom',
      verdict: 'degraded',
      sentence: 'FiberLB is slow on node02.',
      users: 'No user impact: FiberLB works on 2 of 3 nodes.',
      isUnexplained: true,
      cause: 'fiberlb on node02 · slow · first seen 0 s ago',
    });
    expect(headline(rounds(world, 1, slow(935))).sentence).toBe('FiberLB is slow on node02.');
  });

  test('reports the expired certificate of a node once, not for each service', () => {
    const world = rounds(healthy(), 2, (target, atMs) =>
      target.node === 'node02' && target.spec.kind !== 'dns' ? fail(atMs, 'tls-expired') : undefined,
    );
    expect(headline(world).sentence).toBe(
      'The certificate of node02 has expired: 9 services there cannot be trusted.',
    );
  });

  test('counts the ready instances while the cluster or one instance starts', () => {
    const silent: Answers = (target, atMs) => (target.node === 'node01' ? undefined : fail(atMs, 'refused'));
    const starting = (node: string, world: World) =>
      looked(
        world,
        node,
        world.topology.services.map((service) =>
          unit(service.name, { active: 'activating', sub: 'start', inactiveExitMs: 999_000 }),
        ),
      );
    const boot = starting('node03', starting('node02', rounds(worldOf(3), 2, silent)));
    expect(headline(boot)).toMatchObject({
      verdict: 'starting',
      sentence: 'Cluster is starting: 9 of 27 instances ready.',
      cause: 'chainfire on node02 · 0:01 of about 0:10',
    });
    const one = looked(rounds(healthy(), 2, refusedOn('iam', 'node02')), 'node02', [
      unit('iam', { activeEnterMs: 998_000 }),
    ]);
    expect(headline(one).sentence).toBe('IAM is starting on node02: 26 of 27 instances ready.');
  });

  test('warns that the screen may be out of date when no data arrives', () => {
    expect(headline(later(healthy(), 60_000)).sentence).toBe(
      'No data for 1 min. This screen may be out of date.',
    );
  });

  test('names the worst of several causes and counts the others', () => {
    const world = rounds(healthy(), 2, (target, atMs) => {
      if (target.instance === 'flashdns@node01' && target.spec.kind === 'dns') return fail(atMs, 'timeout');
      return target.instance === 'fiberlb@node02'
        ? pass(target, atMs, { status: 'unhealthy' })
        : refusedOn('k8shost', 'node03')(target, atMs);
    });
    expect(headline(world).sentence).toBe('K8sHost is down on node03: refused.');
    expect(headline(world).cause).toBe('k8shost on node03 · refused · first seen 0 s ago · +2 more');
  });
});

test('only the age changes between two judgements of the same facts', () => {
  const world = rounds(healthy(), 2, refusedOn('plasmavmc', 'node02'));
  const now = headline(world);
  const then = headline(later(world, 3000));
  expect(then.cause).toBe('plasmavmc on node02 · refused · first seen 3 s ago');
  expect({ ...then, cause: now.cause }).toEqual(now);
});

test('a fault without a known cause is described by its service, not as a first check of the nodes', () => {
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

test('nodes without any unit of the topology belong to another cluster, and have no outage', () => {
  const gone = { load: 'not-found', active: 'inactive', sub: 'dead' };
  const without = (world: World, ...nodes: readonly string[]): World =>
    nodes.reduce(
      (all, node) =>
        looked(
          all,
          node,
          all.topology.services.map(({ name }) => unit(name, gone)),
        ),
      world,
    );
  const refused = rounds(worldOf(2), 3, (_, atMs) => fail(atMs, 'refused'));
  expect(headline(without(refused, 'node01', 'node02'))).toEqual({
    causeLabel: 'cause',
    verdict: 'down',
    sentence: 'PlasmaCloud is not installed on 2 nodes.',
    cause: 'wrong topology? To write one, run: plasmatop discover',
  });
  expect(headline(without(refused, 'node01')).sentence).not.toContain('not installed');
});
