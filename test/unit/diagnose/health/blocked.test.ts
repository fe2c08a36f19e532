/**
 * Tests when a failing instance counts as blocked by a dependency instead of down. The cluster is the built-in
 * PlasmaCloud topology, in which iam requires flaredb, which requires chainfire. Polls are 2 s apart, and each check
 * passes unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { saying } from '../../../helpers/saying.ts';
import { instanceDown, mainProblemOf, REFUSED } from '../problems.ts';
import {
  type Answers,
  fail,
  instanceIn,
  judged,
  looked,
  NODE_CLOCK_MS,
  pass,
  round,
  rounds,
  sick,
  silentOn,
  unit,
  type World,
  worldOf,
  worldWithTopology,
} from '../world.ts';

const healthyWorld = (): World => rounds(worldOf(3), 3);

describe('Requires= on the same node', () => {
  test('blocks every service down the chain when the first one stops', () => {
    const world = rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'flaredb@node02', 'iam@node02'));
    expect(instanceIn(world, 'chainfire@node02').verdict).toBe('down');
    expect(instanceIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire', node: 'node02' },
      reason: saying('by chainfire'),
    });
    expect(instanceIn(world, 'iam@node02').blockedBy).toEqual({ service: 'flaredb', node: 'node02' });
    expect(judged(world).services.get('flaredb')).toMatchObject({
      verdict: 'degraded',
      reason: saying('2 of 3 up, 1 blocked by chainfire'),
      partlyBlockedBy: { service: 'chainfire', node: 'node02' },
    });
    // The quorum holds on the other two nodes, so no capability is lost.
    const states = new Set(judged(world).capabilities.map((capability) => capability.state));
    expect(states).toEqual(new Set(['at-risk', 'works']));
    expect(mainProblemOf(judged(world))).toMatchObject(instanceDown('chainfire@node02', REFUSED));
  });

  test('does not apply between services on different nodes', () => {
    const world = rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'flaredb@node03'));
    expect(instanceIn(world, 'flaredb@node03').verdict).toBe('down');
  });

  test('blocks a stopped service while its dependency is starting', () => {
    const world = looked(
      rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'flaredb@node02')),
      'node02',
      [
        unit('chainfire', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
        unit('flaredb', { active: 'inactive', sub: 'dead' }),
      ],
    );
    expect(instanceIn(world, 'chainfire@node02').verdict).toBe('starting');
    expect(instanceIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire', node: 'node02' });
    // The cluster itself is never blocked: it has the verdict of the cause.
    expect(judged(world).verdict).toBe('starting');
    expect(judged(world).headline.sentence).toBe(
      'Chainfire is starting on node02: 25 of 27 instances ready.',
    );
  });

  test('lets a queued service count as starting while its dependency starts', () => {
    const world = looked(
      rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'flaredb@node02')),
      'node02',
      [
        unit('chainfire', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
        unit('flaredb', { active: 'inactive', sub: 'dead', job: 63 }),
      ],
    );
    expect(instanceIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'starting',
      reason: saying('waits for chainfire'),
    });
  });

  test('leaves a healthy service ok, and notes that its dependency is down', () => {
    const world = rounds(healthyWorld(), 2, silentOn('chainfire@node02'));
    expect(instanceIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'ok',
      reason: saying('ok, but chainfire is down'),
    });
  });
});

describe('a service with a fault of its own', () => {
  test('is not blocked by a service that it only wants', () => {
    const world = rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'novanet@node02'));
    expect(instanceIn(world, 'novanet@node02').verdict).toBe('down');
  });

  test('is not blocked when its certificate has expired', () => {
    const world = rounds(healthyWorld(), 2, (target, atMs) => {
      if (target.instance === 'chainfire@node02') return fail(atMs, 'refused');
      return target.instance === 'flaredb@node02' ? fail(atMs, 'tls-expired') : undefined;
    });
    expect(instanceIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: saying('certificate expired'),
    });
  });

  test('is not blocked when only one of its checks fails', () => {
    const base = worldOf(3);
    const topology = {
      ...base.topology,
      services: base.topology.services.map((service) =>
        service.name === 'flashdns' ? { ...service, requires: ['chainfire.service'] } : service,
      ),
    };
    const world = rounds(rounds(worldWithTopology(topology, { nodes: 3 }), 3), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ||
      (target.instance === 'flashdns@node02' && target.spec.kind === 'dns')
        ? fail(atMs, 'refused')
        : undefined,
    );
    expect(instanceIn(world, 'flashdns@node02').verdict).toBe('degraded');
  });

  test('is not blocked when its unit does not exist', () => {
    const world = looked(
      rounds(healthyWorld(), 2, silentOn('chainfire@node02', 'flaredb@node02')),
      'node02',
      [unit('flaredb', { load: 'not-found', active: 'inactive', sub: 'dead' })],
    );
    expect(instanceIn(world, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: saying('no such unit: deploy it'),
    });
  });

  test('is not blocked by a dependency that is only degraded', () => {
    const world = rounds(healthyWorld(), 2, (target, atMs) => {
      if (target.instance === 'chainfire@node02') return pass(target, atMs, { status: 'unhealthy' });
      return target.instance === 'flaredb@node02' ? fail(atMs, 'refused') : undefined;
    });
    expect(instanceIn(world, 'flaredb@node02').verdict).toBe('down');
  });
});

describe('a lost quorum', () => {
  const chainfireQuorumLost: Answers = (target, atMs) => {
    if (target.service === 'chainfire') {
      return target.node === 'node01'
        ? sick(atMs, { status: 'degraded', raft: 'candidate', cluster_size: 1 })
        : fail(atMs, 'refused');
    }
    if (target.service === 'flaredb') {
      const raft = target.node === 'node01' ? 'leader' : 'follower';
      return sick(atMs, { status: 'degraded', raft, chainfire: 'disconnected' });
    }
    if (target.service === 'iam') return pass(target, atMs, { status: 'degraded', database: 'disconnected' });
    return undefined;
  };

  test('blocks dependent services on all nodes, also instances that still answer', () => {
    const world = rounds(healthyWorld(), 2, chainfireQuorumLost);
    for (const node of ['node01', 'node02', 'node03']) {
      expect(instanceIn(world, `flaredb@${node}`).blockedBy).toEqual({ service: 'chainfire' });
    }
    expect(instanceIn(world, 'chainfire@node01').verdict).toBe('degraded');
    expect(judged(world).services.get('flaredb')).toMatchObject({
      verdict: 'blocked',
      blockedBy: { service: 'chainfire' },
    });
    expect(judged(world).services.get('iam')).toMatchObject({
      verdict: 'blocked',
      reason: saying('by flaredb'),
    });
    expect(judged(world).services.get('plasmavmc')).toMatchObject({
      verdict: 'degraded',
      reason: { kind: 'lost-with', what: 'configuration', dependency: 'chainfire' },
    });
  });

  test('does not degrade other services if expired certificates may only hide it from the console', () => {
    const world = rounds(healthyWorld(), 3, (target, atMs) =>
      target.node === 'node01' ? undefined : fail(atMs, 'tls-expired'),
    );
    expect(judged(world).causes[0]?.priority).toBe('doubtful-outage');
    expect(instanceIn(world, 'plasmavmc@node01').verdict).toBe('ok');
  });

  test('blocks a service that reports it as disconnected, even without Requires=', () => {
    const base = worldOf(3);
    const topology = {
      ...base.topology,
      services: base.topology.services.map((service) =>
        service.name === 'flaredb' ? { ...service, requires: [] } : service,
      ),
    };
    const world = rounds(rounds(worldWithTopology(topology, { nodes: 3 }), 3), 2, chainfireQuorumLost);
    expect(instanceIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('blocks the same services in any order of the topology', () => {
    const base = worldOf(3);
    const worldWithServices = (services: typeof base.topology.services): World => {
      const topology = { ...base.topology, services };
      return rounds(rounds(worldWithTopology(topology, { nodes: 3 }), 3), 2, chainfireQuorumLost);
    };
    const backwards = worldWithServices(base.topology.services.toReversed());
    expect(instanceIn(backwards, 'iam@node02').blockedBy).toEqual({ service: 'flaredb', node: 'node02' });
    expect(instanceIn(backwards, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
    const withoutRequires = worldWithServices(
      base.topology.services.toReversed().map((service) => ({ ...service, requires: [] })),
    );
    expect(instanceIn(withoutRequires, 'iam@node02').blockedBy).toEqual({
      service: 'flaredb',
      node: 'node02',
    });
    expect(instanceIn(withoutRequires, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('still blocks its dependent services when other nodes are unreachable', () => {
    const world = rounds(healthyWorld(), 2, (target, atMs) =>
      target.node === 'node01' ? chainfireQuorumLost(target, atMs) : fail(atMs, 'timeout'),
    );
    expect(judged(world).services.get('flaredb')).toMatchObject({
      verdict: 'blocked',
      reason: saying('by chainfire'),
    });
  });

  test('keeps blocking an instance that has just stopped answering', () => {
    const afterQuorumLoss = rounds(healthyWorld(), 2, chainfireQuorumLost);
    const world = round(afterQuorumLoss, (target, atMs) =>
      target.instance === 'flaredb@node02' ? fail(atMs, 'refused') : chainfireQuorumLost(target, atMs),
    );
    expect(instanceIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });

  test('blocks dependent services already during an election', () => {
    const electing: Answers = (target, atMs) => {
      if (target.service === 'flaredb') return chainfireQuorumLost(target, atMs);
      if (target.service !== 'chainfire') return undefined;
      return target.node === 'node01' ? fail(atMs, 'refused') : sick(atMs, { raft: 'candidate' });
    };
    // With `fall: 1` one poll decides, and the other members may not have been polled since.
    const before = healthyWorld();
    const world = round({ ...before, options: { ...before.options, fall: 1 } }, electing);
    expect(judged(world).services.get('chainfire')).toMatchObject({
      verdict: 'degraded',
      quorum: { status: 'held', faults: [{ kind: 'no-leader' }] },
    });
    expect(instanceIn(world, 'flaredb@node02').blockedBy).toEqual({ service: 'chainfire' });
  });
});
