/**
 * Tests how replicas are compared with their primary by WAL position, and the hazards of restarting the primary. The
 * service db has Patroni's checks and runs on three nodes, with node01 as the primary. Polls are 2 s apart, and each
 * check passes unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { knownSoftwareNamed, recordedResult } from '../../../helpers/known-software.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  START_MS,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const patroni = knownSoftwareNamed('patroni');
const topologyWith = (overrides: object) =>
  topologyFromYaml(
    JSON.stringify({ name: 'x', services: [{ name: 'db', unit: 'db.service', ...overrides }] }),
  );
const topology = topologyWith({ quorum: patroni.quorum, checks: patroni.checks.slice(0, 1) });
const STREAMING_FIELD = "$.replication[?@.state == 'streaming']";

/**
 * The primary writes one byte per ms and streams to `streamingCount` replicas. `positionByNode` maps its position to
 * that of a lagging node.
 */
const walPositions =
  (
    positionByNode: Readonly<Record<string, (position: number) => number>> = {},
    streamingCount = 2,
  ): CheckResponder =>
  (target, atMs) => {
    const position = (positionByNode[target.node] ?? ((same) => same))(atMs - START_MS);
    return passingProbe(target, atMs, {
      '$.xlog.location': position,
      [STREAMING_FIELD]: streamingCount || undefined,
    });
  };

const unpolledWorld = (): World => worldWithTopology(topology, { nodes: 3 });
const healthyWorld = (): World => afterPolls(unpolledWorld(), 3, walPositions());
/** A WAL position that never advances. */
const stuck = () => 1000;
const verdicts = (world: World): string =>
  [...evaluateWorld(world).instances.values()].map(({ verdict }) => verdict).join(' ');
const plan = (world: World, node = 'node01', verb: Verb = 'restart') =>
  planAction({
    cluster: evaluateWorld(world),
    sudo: false,
    verb,
    target: { kind: 'instance', service: 'db', node },
  });

const STALE_REPLICA_HAZARD =
  'a replica of db is not known to be up to date: writes that only node01 has may be lost';

describe('a replica that receives nothing', () => {
  it('a replica whose WAL position stops advancing is degraded and has no vote, although its checks pass', () => {
    const world = afterPolls(healthyWorld(), 12, walPositions({ node03: stuck }));
    const cluster = evaluateWorld(world);
    expect(verdicts(world)).toBe('ok ok degraded');
    expect(reasonText(cluster.instances.get('db@node03')?.reason)).toBe('replica lacks writes of node01');
    expect(cluster.services.get('db')?.quorum).toMatchObject({ votes: 2, status: 'held' });
    expect(cluster.causes.map(({ where }) => where)).toEqual(['db on node03']);
    expect(verdicts(afterPoll(world, walPositions()))).toBe('ok ok ok');
  });

  it('a stalled replica is detected by the second poll of a console that opens during the fault', () => {
    expect(verdicts(afterPolls(unpolledWorld(), 2, walPositions({ node02: stuck, node03: stuck }, 0)))).toBe(
      'ok degraded degraded',
    );
  });

  it('a stalled replica raises no alarm in the first seconds, but already makes a restart of the primary hazardous', () => {
    const world = afterPolls(healthyWorld(), 7, walPositions({ node03: stuck }, 1));
    expect(verdicts(world)).toBe('ok ok ok');
    expect(plan(world)).toMatchObject({ confirmationText: 'db', hazards: [STALE_REPLICA_HAZARD] });
  });

  it('a stalled replica holds up a rollout until the replica has caught up', () => {
    const rolloutBlocker = (world: World) =>
      whyGateIsClosed(baselineOf(evaluateWorld(healthyWorld())), evaluateWorld(world), 0, new Set(), []);
    const world = afterPolls(healthyWorld(), 4, walPositions({ node03: stuck }));
    expect(rolloutBlocker(world)).toEqual('waiting for db on node03 to catch up with its leader');
    expect(rolloutBlocker(afterPoll(world, walPositions()))).toBeUndefined();
  });
});

describe('a replica of a busy primary', () => {
  it('a replica stays healthy if its WAL position trails the primary by 300 bytes at each poll', () => {
    const responder = walPositions({ node02: (position) => position - 300 });
    for (
      let world = afterPolls(unpolledWorld(), 2, responder), pollsLeft = 20;
      pollsLeft > 0;
      pollsLeft -= 1, world = afterPoll(world, responder)
    )
      expect([verdicts(world), plan(world).confirmationText]).toEqual(['ok ok ok', undefined]);
  });

  it('a replica does not count as stalled when the same response is evaluated twice', () => {
    // The primary feeds node02, which feeds node03. Both answer a moment after the primary.
    const cascade = walPositions(
      { node02: (position) => position - 300, node03: (position) => position - 300 },
      1,
    );
    const responder: CheckResponder = (target, atMs) =>
      cascade(target, target.node === 'node01' ? atMs - 3 : atMs);
    const world = withSnapshot(afterPoll(unpolledWorld(), responder), 'node01', [makeUnit('db')]);
    expect(verdicts(world)).toBe('ok ok ok');
    expect(verdicts(afterPoll(world, responder))).toBe('ok ok ok');
  });

  it('a replica that constantly lags by a minute stays degraded', () => {
    const responder = walPositions({ node02: (position) => position - 60_000 });
    for (
      let world = afterPolls(healthyWorld(), 12, responder), pollsLeft = 70;
      pollsLeft > 0;
      pollsLeft -= 1, world = afterPoll(world, responder)
    )
      expect(verdicts(world)).toBe('ok degraded ok');
  });
});

describe('an action on a primary', () => {
  it('when all replicas are current, restarting the primary needs no typed name, but killing the primary is a hazard', () => {
    expect(plan(healthyWorld()).confirmationText).toBeUndefined();
    expect(plan(healthyWorld(), 'node01', 'kill').hazards).toEqual([
      expect.stringContaining('no time to update'),
    ]);
  });

  it('restarting the primary is a hazard if no replica is streaming, even if none is behind yet', () => {
    const idle = { node01: stuck, node02: stuck, node03: stuck };
    const world = afterPolls(unpolledWorld(), 30, walPositions(idle, 0));
    expect(verdicts(world)).toBe('ok degraded degraded');
    expect(plan(world).hazards).toEqual([STALE_REPLICA_HAZARD]);
    expect(plan(world, 'node02').hazards).toBeUndefined();
  });

  it('restarting the primary is a hazard while a replica refuses connections, but not once that replica is known to be stopped', () => {
    const responder: CheckResponder = (target, atMs) =>
      target.node === 'node03' ? failingProbe(atMs, 'refused') : walPositions({}, 1)(target, atMs);
    const world = afterPolls(healthyWorld(), 7, responder);
    expect(plan(world).hazards).toEqual([STALE_REPLICA_HAZARD]);
    const stopped = withSnapshot(world, 'node03', [makeUnit('db', { active: 'inactive', sub: 'dead' })]);
    expect(plan(stopped).hazards).toBeUndefined();
  });

  it('restarting a crash-looping member before any role was seen has a single hazard: the last primary is not known', () => {
    const world = worldWithTopology(topologyWith({ replication: 'async' }), { nodes: 3 });
    const looping = makeUnit('db', { active: 'activating', sub: 'auto-restart', result: 'exit-code' });
    expect(plan(withSnapshot(world, 'node01', [looping]), 'node01', 'rerun').hazards).toEqual([
      expect.stringContaining('last primary of db is not known'),
    ]);
  });

  it('restarting a recorded Patroni primary with one stream is a hazard in a group with two replicas, but not with one replica', async () => {
    const [check] = topology.services[0]?.checks ?? [];
    if (check === undefined) throw new Error('no check');
    const [primary, replica] = await Promise.all([
      recordedResult(check, 'patroni-primary'),
      recordedResult(check, 'patroni-replica'),
    ]);
    const responder: CheckResponder = ({ node }, atMs) => ({
      ...(node === 'node01' ? primary : replica),
      atMs,
    });
    // This primary feeds one replica.
    expect(plan(afterPolls(worldWithTopology(topology, { nodes: 2 }), 2, responder)).hazards).toBeUndefined();
    expect(plan(afterPolls(unpolledWorld(), 2, responder)).hazards).toEqual([STALE_REPLICA_HAZARD]);
  });

  const role = [{ id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'member-role' }] }];
  const port = [{ id: 'port', kind: 'tcp', port: 80 }];
  it.each<[string, object, number, readonly string[] | undefined]>([
    ['reports roles but no WAL positions', { checks: role }, 3, [STALE_REPLICA_HAZARD]],
    [
      'reports no roles',
      { checks: port, replication: 'async' },
      3,
      [expect.stringContaining('may be the primary')],
    ],
    ['has no replica', { checks: role }, 1, undefined],
    ['needs a majority', { checks: role, quorum: {} }, 3, undefined],
    ['shares its storage', { checks: role, quorum: { votes: 1 }, replication: 'sync' }, 3, undefined],
    ['keeps no copies', { checks: port }, 3, undefined],
  ])(
    'restarting a primary risks data loss exactly if its replicas are asynchronous: a program that %s',
    (_, service, nodes, hazards) => {
      expect(plan(afterPolls(worldWithTopology(topologyWith(service), { nodes }), 2)).hazards).toEqual(
        hazards,
      );
    },
  );
});
