/**
 * Tests when a discovered service counts as retired (deliberately removed, or stopped and disabled) instead of down,
 * and other harmless stops and restarts.
 */

import { describe, expect, test } from 'vitest';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { healthySentence } from '../../../helpers/screen-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../world.ts';

const topology = topologyFromYaml(`
name: site
services:
  - { name: cache, unit: cache.service }
  - { name: vote, unit: vote.service, quorum: {} }
  - { name: ssh, unit: ssh.service, system: true }
  - { name: web, unit: web.service, needs: [cache], checks: [{ id: port, kind: tcp, port: 80 }] }
`);
const NODES = ['node01', 'node02', 'node03'];
const STOPPED = { active: 'inactive', sub: 'dead' };
const PURGED = { ...STOPPED, load: 'not-found', unitFile: undefined };
const DISABLED = { ...STOPPED, unitFile: 'disabled' };

/** Three nodes on which all units run, except that `service` has these facts on the given nodes. */
const worldWith = (
  service: string,
  facts: Partial<UnitFacts>,
  affectedNodes = ['node03'],
  isDiscovered = true,
) =>
  NODES.reduce(
    (world, node) => {
      const changed = (name: string) => (name === service && affectedNodes.includes(node) ? facts : {});
      return withSnapshot(
        world,
        node,
        topology.services.map(({ name }) => makeUnit(name, { unitFile: 'enabled', ...changed(name) })),
      );
    },
    afterPolls(worldWithTopology(isDiscovered ? { ...topology, isDiscovered } : topology, { nodes: 3 }), 8),
  );

test.each([
  ['removed', PURGED],
  ['stopped and disabled', DISABLED],
])('a discovered service that was %s is only a note, and the cluster stays healthy', (how, facts) => {
  expect(evaluateWorld(worldWith('cache', facts)).headline).toMatchObject({
    verdict: 'ok',
    cause: `cache on node03 · ${how}`,
  });
  expect(evaluateWorld(worldWith('cache', facts, NODES)).headline.sentence).toBe(healthySentence(2, 3));
});

test.each([
  ['is still enabled', worldWith('cache', STOPPED)],
  ['has failed', worldWith('cache', { ...DISABLED, active: 'failed', result: 'exit-code' })],
  ['is listed in a hand-written topology', worldWith('cache', PURGED, ['node03'], false)],
  ['is managed by Pacemaker', worldWith('cache', { ...DISABLED, manager: 'Pacemaker' }, NODES)],
  ['is a member of a quorum', worldWith('vote', PURGED)],
  [
    'is needed by a failing service',
    afterPolls(worldWith('cache', PURGED, NODES), 3, refuseConnections('web@node01')),
  ],
])('an inactive service remains a fault if it %s', (_, world) => {
  expect(evaluateWorld(world).causes.filter(({ services }) => !services.includes('web'))).toHaveLength(1);
});

test('the cluster stays healthy if the last instance of a service is first disabled and later stopped', () => {
  const withCacheState = (world: World, facts: Partial<UnitFacts>) => {
    const others = ['vote', 'ssh', 'web'].map((name) => makeUnit(name));
    return afterPolls(withSnapshot(world, 'node03', [makeUnit('cache', facts), ...others]), 1);
  };
  const disabled = withCacheState(afterPolls(worldWith('cache', DISABLED, ['node01', 'node02']), 1), {
    unitFile: 'disabled',
  });
  expect(evaluateWorld(withCacheState(disabled, DISABLED)).verdict).toBe('ok');
});

test('a stopping sshd degrades the cluster only if the stop takes long', () => {
  const verdictAfter = (ms: number) =>
    evaluateWorld(worldWith('ssh', { active: 'deactivating', activeExitMs: NODE_CLOCK_MS - ms })).verdict;
  expect([verdictAfter(100), verdictAfter(15_000)]).toEqual(['ok', 'degraded']);
});

test('recurring restarts of a unit degrade the cluster at first, but not once they have gone on for about a day', () => {
  const world = worldWith('cache', {});
  const verdictAfter = (count: number) => {
    const recurrence = { count, firstMs: world.nowMs - count * 120_000, lastMs: world.nowMs };
    const response = { series: new Map([['cache.service', recurrence]]) };
    return evaluateWorld(withObservations(world, [{ kind: 'restarts', node: 'node01', response }])).verdict;
  };
  expect([verdictAfter(6), verdictAfter(700)]).toEqual(['degraded', 'ok']);
});

test('a server that always ran disabled is a fault when it stops', () => {
  const running = afterPolls(worldWith('web', { unitFile: 'disabled' }), 1);
  const others = ['vote', 'ssh', 'cache'].map((name) => makeUnit(name));
  const ended = withSnapshot(running, 'node03', [makeUnit('web', DISABLED), ...others]);
  expect(evaluateWorld(afterPolls(ended, 3, refuseConnections('web@node03'))).verdict).toBe('degraded');
});

describe('a disabled service that is stopped after a reboot', () => {
  const RUNNING = { unitFile: 'disabled' };
  const unpolledWorld = (nodes = 1) => worldWithNodes(nodes, ['cache'], { ...topology, isDiscovered: true });
  const pollInBoot = (
    world: World,
    bootId: string,
    facts: Partial<UnitFacts>,
    overrides: Partial<NodeUnits> = {},
    node = 'node01',
  ) => {
    const snapshot = {
      atMs: world.nowMs,
      bootId,
      systemState: 'running',
      units: [makeUnit('cache', facts)],
      ...overrides,
    };
    return afterPolls(withObservations(world, [{ kind: 'units', node, snapshot }]), 1);
  };
  const verdictOf = (world: World) => evaluateWorld(world).instances.get('cache@node01')?.verdict;
  const running = pollInBoot(unpolledWorld(), 'first', RUNNING);

  test.each([
    ['its stop was not observed', running],
    ['it stopped during the shutdown', pollInBoot(running, 'first', DISABLED, { systemState: 'stopping' })],
    [
      'only a signal reported its stop',
      pollInBoot(running, 'first', DISABLED, { pushedMs: new Map([['cache.service', running.nowMs]]) }),
    ],
  ])('a disabled service that ran before a reboot and is stopped afterwards is down: %s', (_, world) => {
    expect(verdictOf(pollInBoot(world, 'second', DISABLED))).toBe('down');
  });

  test('a disabled service that ran before a soft reboot and is stopped afterwards is down', () => {
    expect(verdictOf(pollInBoot(running, 'first', DISABLED, { softReboots: 1 }))).toBe('down');
  });

  test('a disabled service is not a fault after a reboot if its unit was stopped beforehand or is removed afterwards', () => {
    expect(verdictOf(pollInBoot(pollInBoot(running, 'first', DISABLED), 'second', DISABLED))).toBe('ok');
    expect(verdictOf(pollInBoot(pollInBoot(running, 'second', DISABLED), 'second', PURGED))).toBe('ok');
  });

  test.each([
    ['down if both nodes ran it', ['node01', 'node02'], 'down'],
    ['a standby if it has moved to the other node', ['node01'], 'ok'],
  ])(
    'the saved history decides the verdict of a disabled service that is stopped on one of two nodes after a reboot: %s',
    (_, nodes, verdict) => {
      const history = [{ name: 'cache', lastRuns: nodes.map((node) => ({ node, boot: 'first' })) }];
      const world = { ...unpolledWorld(2), options: { ...unpolledWorld().options, history } };
      expect(
        verdictOf(pollInBoot(pollInBoot(world, 'first', RUNNING, {}, 'node02'), 'second', DISABLED)),
      ).toBe(verdict);
    },
  );
});
