/**
 * Tests when a failing instance counts as blocked by a dependency instead of down. The cluster is the built-in
 * PlasmaCloud topology, in which iam requires flaredb, which requires chainfire. Polls are 2 s apart, and each check
 * passes unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { instanceDown, mainProblemOf, REFUSED } from '../problems.ts';
import {
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  refuseConnections,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../world.ts';

const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);

describe('Requires= on the same node', () => {
  test('when chainfire is down, flaredb and iam on the same node are each blocked by their direct dependency', () => {
    const world = afterPolls(
      healthyWorld(),
      2,
      refuseConnections('chainfire@node02', 'flaredb@node02', 'iam@node02'),
    );
    expect(instanceStateIn(world, 'chainfire@node02').verdict).toBe('down');
    expect(instanceStateIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire', node: 'node02' },
      reason: reasonWithText('by chainfire'),
    });
    expect(instanceStateIn(world, 'iam@node02').blockedBy).toEqual({ service: 'flaredb', node: 'node02' });
    expect(evaluateWorld(world).services.get('flaredb')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('2 of 3 up, 1 blocked by chainfire'),
      partlyBlockedBy: { service: 'chainfire', node: 'node02' },
    });
    // The quorum holds on the other two nodes, so no capability is lost.
    const states = new Set(evaluateWorld(world).capabilities.map((capability) => capability.state));
    expect(states).toEqual(new Set(['at-risk', 'works']));
    expect(mainProblemOf(evaluateWorld(world))).toMatchObject(instanceDown('chainfire@node02', REFUSED));
  });

  test('a failing service is down, not blocked, when its dependency fails on a different node', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02', 'flaredb@node03'));
    expect(instanceStateIn(world, 'flaredb@node03').verdict).toBe('down');
  });

  test('a stopped service is blocked while its dependency is starting', () => {
    const world = withSnapshot(
      afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02', 'flaredb@node02')),
      'node02',
      [
        makeUnit('chainfire', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
        makeUnit('flaredb', { active: 'inactive', sub: 'dead' }),
      ],
    );
    expect(instanceStateIn(world, 'chainfire@node02').verdict).toBe('starting');
    expect(instanceStateIn(world, 'flaredb@node02').blockedBy).toEqual({
      service: 'chainfire',
      node: 'node02',
    });
    // The cluster itself is never blocked: it has the verdict of the cause.
    expect(evaluateWorld(world).verdict).toBe('starting');
    expect(evaluateWorld(world).headline.sentence).toBe(
      'Chainfire is starting on node02: 2 of 3 instances ready.',
    );
  });

  test('a queued service counts as starting while its dependency starts', () => {
    const world = withSnapshot(
      afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02', 'flaredb@node02')),
      'node02',
      [
        makeUnit('chainfire', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
        makeUnit('flaredb', { active: 'inactive', sub: 'dead', job: 63 }),
      ],
    );
    expect(instanceStateIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('waits for chainfire'),
    });
  });

  test('a service with passing checks stays ok, with a note, when its dependency is down', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02'));
    expect(instanceStateIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('ok, but chainfire is down'),
    });
  });
});

describe('a service with a fault of its own', () => {
  test('a failing service is down, not blocked, when a Wants= dependency fails too', () => {
    const world = afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02', 'novanet@node02'));
    expect(instanceStateIn(world, 'novanet@node02').verdict).toBe('down');
  });

  test('a service with an expired certificate is down, not blocked, when its dependency fails too', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) => {
      if (target.instance === 'chainfire@node02') return failingProbe(atMs, 'refused');
      return target.instance === 'flaredb@node02' ? failingProbe(atMs, 'tls-expired') : undefined;
    });
    expect(instanceStateIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('certificate expired'),
    });
  });

  test('a service with one failing and one passing check is degraded, not blocked, when its dependency is down', () => {
    const base = worldWithNodes(3);
    const topology = {
      ...base.topology,
      services: base.topology.services.map((service) =>
        service.name === 'flashdns' ? { ...service, requires: ['chainfire.service'] } : service,
      ),
    };
    const world = afterPolls(afterPolls(worldWithTopology(topology, { nodes: 3 }), 3), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ||
      (target.instance === 'flashdns@node02' && target.spec.kind === 'dns')
        ? failingProbe(atMs, 'refused')
        : undefined,
    );
    expect(instanceStateIn(world, 'flashdns@node02').verdict).toBe('degraded');
  });

  test('a service whose unit does not exist is down, not blocked, when its dependency fails too', () => {
    const world = withSnapshot(
      afterPolls(healthyWorld(), 2, refuseConnections('chainfire@node02', 'flaredb@node02')),
      'node02',
      [makeUnit('flaredb', { load: 'not-found', active: 'inactive', sub: 'dead' })],
    );
    expect(instanceStateIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('no such unit: deploy it'),
    });
  });

  test('a failing service is down, not blocked, when its dependency is merely degraded', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) => {
      if (target.instance === 'chainfire@node02') return passingProbe(target, atMs, { status: 'unhealthy' });
      return target.instance === 'flaredb@node02' ? failingProbe(atMs, 'refused') : undefined;
    });
    expect(instanceStateIn(world, 'flaredb@node02').verdict).toBe('down');
  });
});

describe('a lost quorum', () => {
  const chainfireQuorumLost: CheckResponder = (target, atMs) => {
    if (target.service === 'chainfire') {
      return target.node === 'node01'
        ? unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate', cluster_size: 1 })
        : failingProbe(atMs, 'refused');
    }
    if (target.service === 'flaredb') {
      const raft = target.node === 'node01' ? 'leader' : 'follower';
      return unhealthyResponse(atMs, { status: 'degraded', raft, chainfire: 'disconnected' });
    }
    if (target.service === 'iam')
      return passingProbe(target, atMs, { status: 'degraded', database: 'disconnected' });
    return undefined;
  };

  test('a lost quorum blocks unhealthy dependants on all nodes, including instances that respond', () => {
    const world = afterPolls(healthyWorld(), 2, chainfireQuorumLost);
    for (const node of ['node01', 'node02', 'node03']) {
      expect(instanceStateIn(world, `flaredb@${node}`).blockedBy).toEqual({ service: 'chainfire' });
    }
    expect(instanceStateIn(world, 'chainfire@node01').verdict).toBe('degraded');
    expect(evaluateWorld(world).services.get('flaredb')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire' },
    });
    expect(evaluateWorld(world).services.get('iam')).toMatchObject({
      verdict: 'blocked',
      reason: reasonWithText('by flaredb'),
    });
    expect(evaluateWorld(world).services.get('plasmavmc')).toMatchObject({
      verdict: 'degraded',
      reason: { kind: 'lost-with', what: 'configuration', dependency: 'chainfire' },
    });
  });

  test('expired certificates on two of three nodes do not degrade a dependant of the quorum on the third node', () => {
    const world = afterPolls(healthyWorld(), 3, (target, atMs) =>
      target.node === 'node01' ? undefined : failingProbe(atMs, 'tls-expired'),
    );
    const { causes, services } = evaluateWorld(world);
    expect(causes[0]?.kind).toBe('certificate-invalid');
    // Only this host is known to refuse the certificates.
    expect(services.get('chainfire')?.quorum?.status).toBe('unknown');
    expect(instanceStateIn(world, 'plasmavmc@node01').verdict).toBe('ok');
  });

  test('a lost chainfire quorum blocks flaredb if flaredb reports chainfire as disconnected, even without Requires=', () => {
    const base = worldWithNodes(3);
    const topology = {
      ...base.topology,
      services: base.topology.services.map((service) =>
        service.name === 'flaredb' ? { ...service, requires: [] } : service,
      ),
    };
    const world = afterPolls(
      afterPolls(worldWithTopology(topology, { nodes: 3 }), 3),
      2,
      chainfireQuorumLost,
    );
    expect(instanceStateIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('a lost quorum blocks the same services when the topology lists the services in reverse order', () => {
    const base = worldWithNodes(3);
    const worldWithServices = (services: typeof base.topology.services): World => {
      const topology = { ...base.topology, services };
      return afterPolls(afterPolls(worldWithTopology(topology, { nodes: 3 }), 3), 2, chainfireQuorumLost);
    };
    const backwards = worldWithServices(base.topology.services.toReversed());
    expect(instanceStateIn(backwards, 'iam@node02').blockedBy).toEqual({
      service: 'flaredb',
      node: 'node02',
    });
    expect(instanceStateIn(backwards, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
    const withoutRequires = worldWithServices(
      base.topology.services.toReversed().map((service) => ({ ...service, requires: [] })),
    );
    expect(instanceStateIn(withoutRequires, 'iam@node02').blockedBy).toEqual({
      service: 'flaredb',
      node: 'node02',
    });
    expect(instanceStateIn(withoutRequires, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('when two of three nodes are unreachable, flaredb is blocked by the lost chainfire quorum', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.node === 'node01' ? chainfireQuorumLost(target, atMs) : failingProbe(atMs, 'timeout'),
    );
    expect(evaluateWorld(world).services.get('flaredb')).toMatchObject({
      verdict: 'blocked',
      reason: reasonWithText('by chainfire'),
    });
  });

  test('a flaredb instance that is blocked by a lost chainfire quorum stays blocked after refusing one poll', () => {
    const afterQuorumLoss = afterPolls(healthyWorld(), 2, chainfireQuorumLost);
    const world = afterPoll(afterQuorumLoss, (target, atMs) =>
      target.instance === 'flaredb@node02'
        ? failingProbe(atMs, 'refused')
        : chainfireQuorumLost(target, atMs),
    );
    expect(instanceStateIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('a Raft group blocks its failing dependants as soon as the group has no leader', () => {
    const electing: CheckResponder = (target, atMs) => {
      if (target.service === 'flaredb') return chainfireQuorumLost(target, atMs);
      if (target.service !== 'chainfire') return undefined;
      return target.node === 'node01'
        ? failingProbe(atMs, 'refused')
        : unhealthyResponse(atMs, { raft: 'candidate' });
    };
    // With `fall: 1` one poll decides, and the other members may not have been polled since.
    const before = healthyWorld();
    const world = afterPoll({ ...before, options: { ...before.options, fall: 1 } }, electing);
    expect(evaluateWorld(world).services.get('chainfire')).toMatchObject({
      verdict: 'degraded',
      quorum: { status: 'held', faults: [{ kind: 'no-leader' }] },
    });
    expect(instanceStateIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });
});
