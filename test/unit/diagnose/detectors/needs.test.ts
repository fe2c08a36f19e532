/**
 * Tests which failures of its dependants a lost service explains, on three nodes. Dependencies are declared with
 * `needs`. Polls are 2 s apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { subjectName } from '../../../../src/model/finding.ts';
import { lostQuorumSentence } from '../../../helpers/screen-text.ts';
import { combineResponders, shopTopology, topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const refusedOnAllNodes = (...services: readonly string[]) =>
  refuseConnections(
    ...services.flatMap((service) => ['node01', 'node02', 'node03'].map((node) => `${service}@${node}`)),
  );

const healthyWorld = (topology = shopTopology): World =>
  afterPolls(worldWithTopology(topology, { nodes: 3 }), 3);

const causesIn = (world: World) =>
  evaluateWorld(world).causes.map(({ id, subjects, explains }) => ({
    id,
    subjects: subjects.map(subjectName),
    explains,
  }));

describe('a quorum group whose members report no roles', () => {
  const topologyWithoutRoles = topologyFromYaml(`
name: x
services:
  - { name: db, unit: db.service, quorum: {}, checks: [{ id: web, kind: http, port: 80 }] }
  - { name: app, unit: app.service, needs: [db], checks: [{ id: web, kind: http, port: 81 }] }
`);
  const apps = ['app@node01', 'app@node02', 'app@node03'];

  const unhealthyApp: CheckResponder = (target, atMs) =>
    target.service === 'app' ? unhealthyResponse(atMs, {}) : undefined;
  const unhealthyMembers: CheckResponder = (target, atMs) =>
    target.service === 'db' && target.node !== 'node01' ? unhealthyResponse(atMs, {}) : undefined;

  it.each([
    ['refuse connections', refuseConnections('db@node02', 'db@node03')],
    ['return 503', unhealthyMembers],
  ])(
    'a lost quorum is blamed on the two failing members, which %s, and not on the healthy member',
    (_, members) => {
      expect(
        causesIn(afterPolls(healthyWorld(topologyWithoutRoles), 3, combineResponders(members, unhealthyApp))),
      ).toEqual([{ id: 'unhealthy:db@node02', subjects: ['db@node02', 'db@node03'], explains: apps }]);
    },
  );
});

describe('services that need each other', () => {
  const serviceDefinitions = [
    '{ name: a, unit: a.service, needs: [b], checks: [{ id: web, kind: http, port: 80 }] }',
    '{ name: b, unit: b.service, needs: [a], checks: [{ id: web, kind: http, port: 81 }] }',
  ];
  const instancesOfA = ['a@node01', 'a@node02', 'a@node03'];
  const unhealthyB: CheckResponder = (target, atMs) =>
    target.service === 'b' ? unhealthyResponse(atMs, {}) : undefined;

  it.each([
    ['with a declared before b', serviceDefinitions],
    ['with b declared before a', serviceDefinitions.toReversed()],
  ])(
    'when two services need each other, the service that stopped responding first is the single cause, %s',
    (_, services) => {
      const cyclicTopology = topologyFromYaml(`name: x\nservices: [${services.join(', ')}]`);
      const first = afterPolls(
        healthyWorld(cyclicTopology),
        3,
        combineResponders(refusedOnAllNodes('a'), unhealthyB),
      );
      expect(causesIn(first)).toEqual([expect.objectContaining({ subjects: instancesOfA })]);
      const both = afterPolls(first, 3, refusedOnAllNodes('a', 'b'));
      expect(causesIn(both)).toEqual([expect.objectContaining({ subjects: instancesOfA })]);
    },
  );

  /** `a` has no checks. Its unit fails `agoMs` before the end, when all of `b` has been silent for three rounds. */
  const causesAfterUnitFailure = (services: readonly string[], agoMs: number) => {
    const cyclicTopology = topologyFromYaml(`name: x\nservices: [${services.join(', ')}]`);
    const silent = afterPolls(healthyWorld(cyclicTopology), 3, refusedOnAllNodes('b'));
    const end = { activeExitMs: NODE_CLOCK_MS - agoMs, inactiveEnterMs: NODE_CLOCK_MS - agoMs };
    const failed = makeUnit('a', {
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      exitCode: 1,
      ...end,
    });
    const nodes = ['node01', 'node02', 'node03'];
    return causesIn(
      nodes.reduce((world, node) => withSnapshot(world, node, [failed, makeUnit('b')]), silent),
    );
  };
  const definitionsWithUncheckedA = [
    serviceDefinitions[0]?.replace(/, checks: .*\]/u, '') ?? '',
    serviceDefinitions[1] ?? '',
  ];

  it.each([
    ['with a declared before b', definitionsWithUncheckedA],
    ['with b declared before a', definitionsWithUncheckedA.toReversed()],
  ])(
    "have the one that failed first as their cause, using systemd's failure time for a service without checks, %s",
    (_, services) => {
      const first = ['b@node01', 'b@node02', 'b@node03'];
      expect(causesAfterUnitFailure(services, 5000)).toEqual([
        expect.objectContaining({ subjects: instancesOfA }),
      ]);
      expect(causesAfterUnitFailure(services, 1000)).toEqual([expect.objectContaining({ subjects: first })]);
    },
  );
});

describe('a lost service that others need on any node', () => {
  const patroniLost = afterPolls(
    healthyWorld(),
    4,
    combineResponders(refusedOnAllNodes('patroni'), refuseConnections('haproxy@node02')),
  );

  it('the loss of Patroni on all nodes explains the failing checks of HAProxy, which needs Patroni', () => {
    expect(causesIn(patroniLost)).toEqual([
      expect.objectContaining({ id: 'unhealthy:patroni@node01', explains: ['haproxy@node02'] }),
    ]);
  });

  it('when Patroni is down and HAProxy is stopped on one node, the headline names Patroni and the stop is a separate cause', () => {
    const stopped = withSnapshot(patroniLost, 'node02', [
      makeUnit('haproxy', { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 10_000 }),
    ]);
    expect(
      causesIn(stopped)
        .map(({ id }) => id)
        .toSorted(),
    ).toEqual(['stopped:haproxy@node02', 'unhealthy:patroni@node01']);
    expect(evaluateWorld(stopped).headline.sentence).toBe(lostQuorumSentence('Patroni', 0, 3, 1));
  });
});
