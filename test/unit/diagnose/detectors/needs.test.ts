/**
 * Tests which failures of its dependants a lost service explains, on three nodes. Dependencies are declared with
 * `needs`. Polls are 2 s apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { subjectName } from '../../../../src/model/finding.ts';
import { lostQuorumSentence } from '../../../helpers/screen-text.ts';
import { firstOf, shop, topologyOf } from '../shop.ts';
import {
  type Answers,
  judged,
  looked,
  NODE_CLOCK_MS,
  rounds,
  sick,
  silentOn,
  unit,
  type World,
  worldWithTopology,
} from '../world.ts';

const refusedOnAllNodes = (...services: readonly string[]) =>
  silentOn(
    ...services.flatMap((service) => ['node01', 'node02', 'node03'].map((node) => `${service}@${node}`)),
  );

const healthyWorld = (topology = shop): World => rounds(worldWithTopology(topology, { nodes: 3 }), 3);

const causesIn = (world: World) =>
  judged(world).causes.map(({ id, subjects, explains }) => ({
    id,
    subjects: subjects.map(subjectName),
    explains,
  }));

describe('a quorum group whose members report no roles', () => {
  const topologyWithoutRoles = topologyOf(`
name: x
services:
  - { name: db, unit: db.service, quorum: {}, checks: [{ id: web, kind: http, port: 80 }] }
  - { name: app, unit: app.service, needs: [db], checks: [{ id: web, kind: http, port: 81 }] }
`);
  const apps = ['app@node01', 'app@node02', 'app@node03'];

  const unhealthyApp: Answers = (target, atMs) => (target.service === 'app' ? sick(atMs, {}) : undefined);
  const unhealthyMembers: Answers = (target, atMs) =>
    target.service === 'db' && target.node !== 'node01' ? sick(atMs, {}) : undefined;

  it.each([
    ['refuse connections', silentOn('db@node02', 'db@node03')],
    ['return 503', unhealthyMembers],
  ])('blames its lost quorum on the two members that %s, not on the healthy member', (_, members) => {
    expect(causesIn(rounds(healthyWorld(topologyWithoutRoles), 3, firstOf(members, unhealthyApp)))).toEqual([
      { id: 'unhealthy:db@node02', subjects: ['db@node02', 'db@node03'], explains: apps },
    ]);
  });
});

describe('services that need each other', () => {
  const serviceDefinitions = [
    '{ name: a, unit: a.service, needs: [b], checks: [{ id: web, kind: http, port: 80 }] }',
    '{ name: b, unit: b.service, needs: [a], checks: [{ id: web, kind: http, port: 81 }] }',
  ];
  const instancesOfA = ['a@node01', 'a@node02', 'a@node03'];
  const unhealthyB: Answers = (target, atMs) => (target.service === 'b' ? sick(atMs, {}) : undefined);

  it.each([
    ['with a declared before b', serviceDefinitions],
    ['with b declared before a', serviceDefinitions.toReversed()],
  ])('have the service that stopped responding first as their only cause, %s', (_, services) => {
    const cyclicTopology = topologyOf(`name: x\nservices: [${services.join(', ')}]`);
    const first = rounds(healthyWorld(cyclicTopology), 3, firstOf(refusedOnAllNodes('a'), unhealthyB));
    expect(causesIn(first)).toEqual([expect.objectContaining({ subjects: instancesOfA })]);
    const both = rounds(first, 3, refusedOnAllNodes('a', 'b'));
    expect(causesIn(both)).toEqual([expect.objectContaining({ subjects: instancesOfA })]);
  });

  /** `a` has no checks. Its unit fails `agoMs` before the end, when all of `b` has been silent for three rounds. */
  const causesAfterUnitFailure = (services: readonly string[], agoMs: number) => {
    const cyclicTopology = topologyOf(`name: x\nservices: [${services.join(', ')}]`);
    const silent = rounds(healthyWorld(cyclicTopology), 3, refusedOnAllNodes('b'));
    const end = { activeExitMs: NODE_CLOCK_MS - agoMs, inactiveEnterMs: NODE_CLOCK_MS - agoMs };
    const failed = unit('a', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1, ...end });
    const nodes = ['node01', 'node02', 'node03'];
    return causesIn(nodes.reduce((world, node) => looked(world, node, [failed, unit('b')]), silent));
  };
  const definitionsWithUncheckedA = [
    serviceDefinitions[0]?.replace(/, checks: .*\]/u, '') ?? '',
    serviceDefinitions[1] ?? '',
  ];

  it.each([
    ['with a declared before b', definitionsWithUncheckedA],
    ['with b declared before a', definitionsWithUncheckedA.toReversed()],
  ])('use the time of a unit failure to find which failed first if one has no checks, %s', (_, services) => {
    const first = ['b@node01', 'b@node02', 'b@node03'];
    expect(causesAfterUnitFailure(services, 5000)).toEqual([
      expect.objectContaining({ subjects: instancesOfA }),
    ]);
    expect(causesAfterUnitFailure(services, 1000)).toEqual([expect.objectContaining({ subjects: first })]);
  });
});

describe('a lost service that others need on any node', () => {
  const patroniLost = rounds(
    healthyWorld(),
    4,
    firstOf(refusedOnAllNodes('patroni'), silentOn('haproxy@node02')),
  );

  it('explains the failing checks of a dependant', () => {
    expect(causesIn(patroniLost)).toEqual([
      expect.objectContaining({ id: 'unhealthy:patroni@node01', explains: ['haproxy@node02'] }),
    ]);
  });

  it('does not explain a stopped dependant, but still leads the headline', () => {
    const stopped = looked(patroniLost, 'node02', [
      unit('haproxy', { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 10_000 }),
    ]);
    expect(
      causesIn(stopped)
        .map(({ id }) => id)
        .toSorted(),
    ).toEqual(['stopped:haproxy@node02', 'unhealthy:patroni@node01']);
    expect(judged(stopped).headline.sentence).toBe(lostQuorumSentence('Patroni', 0, 3, 1));
  });
});
