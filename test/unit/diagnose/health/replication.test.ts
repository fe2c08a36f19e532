/** Replicas that are compared with their primary, asked as Patroni is, and what the primary's restart needs then. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { known, recordedResult } from '../../../helpers/known.ts';
import { topologyOf } from '../shop.ts';
import {
  type Answers,
  fail,
  judged,
  looked,
  pass,
  round,
  rounds,
  START,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const patroni = known('patroni');
const serviceOf = (more: object) =>
  topologyOf(JSON.stringify({ name: 'x', services: [{ name: 'db', unit: 'db.service', ...more }] }));
const topology = serviceOf({ quorum: patroni.quorum, checks: patroni.checks.slice(0, 1) });
const FED = "$.replication[?@.state == 'streaming']";

/** The primary writes one byte in each ms. `late`: the position of a replica, by that of the primary. */
const writing =
  (late: Readonly<Record<string, (position: number) => number>> = {}, fed = 2): Answers =>
  (target, atMs) => {
    const position = (late[target.node] ?? ((same) => same))(atMs - START);
    return pass(target, atMs, { '$.xlog.location': position, [FED]: fed || undefined });
  };

const fresh = (): World => worldOf(3, undefined, topology);
const well = (): World => rounds(fresh(), 3, writing());
const stuck = () => 1000;
const verdicts = (world: World): string =>
  [...judged(world).instances.values()].map(({ verdict }) => verdict).join(' ');
const plan = (world: World, node = 'node01', verb: Verb = 'restart') =>
  planAction({
    cluster: judged(world),
    sudo: false,
    verb,
    target: { kind: 'instance', service: 'db', node },
  });

const NOT_CURRENT = 'a replica of db is not known to be up to date: writes that only node01 has may be lost';

describe('a replica that receives nothing', () => {
  it('is a fault and has no vote, although it calls itself a running replica', () => {
    const world = rounds(well(), 12, writing({ node03: stuck }));
    const cluster = judged(world);
    expect(verdicts(world)).toBe('ok ok degraded');
    expect(reasonText(cluster.instances.get('db@node03')?.reason)).toBe('replica lacks writes of node01');
    expect(cluster.services.get('db')?.quorum).toMatchObject({ votes: 2, status: 'held' });
    expect(cluster.causes.map(({ where }) => where)).toEqual(['db on node03']);
    expect(verdicts(round(world, writing()))).toBe('ok ok ok');
  });

  it('is found by the second poll of a console that opens late', () => {
    expect(verdicts(rounds(fresh(), 2, writing({ node02: stuck, node03: stuck }, 0)))).toBe(
      'ok degraded degraded',
    );
  });

  it('raises no alarm for the seconds of a failover, but is no spare meanwhile', () => {
    const world = rounds(well(), 7, writing({ node03: stuck }, 1));
    expect(verdicts(world)).toBe('ok ok ok');
    expect(plan(world)).toMatchObject({ confirmationText: 'db', hazards: [NOT_CURRENT] });
  });

  it('holds up a rollout until it has caught up', () => {
    const gate = (world: World) =>
      whyGateIsClosed(baselineOf(judged(well())), judged(world), 0, new Set(), []);
    const world = rounds(well(), 4, writing({ node03: stuck }));
    expect(gate(world)).toEqual('waiting for db on node03 to catch up with its leader');
    expect(gate(round(world, writing()))).toBeUndefined();
  });
});

describe('a replica of a busy primary', () => {
  it('is current if it is never more than a moment late', () => {
    const answers = writing({ node02: (position) => position - 300 });
    for (
      let world = rounds(fresh(), 2, answers), left = 20;
      left > 0;
      left -= 1, world = round(world, answers)
    )
      expect([verdicts(world), plan(world).confirmationText]).toEqual(['ok ok ok', undefined]);
  });

  it('does not count as stalled because one answer is judged twice', () => {
    // The primary feeds node02, which feeds node03. Both answer a moment after the primary.
    const cascade = writing(
      { node02: (position) => position - 300, node03: (position) => position - 300 },
      1,
    );
    const answers: Answers = (target, atMs) => cascade(target, target.node === 'node01' ? atMs - 3 : atMs);
    const world = looked(round(fresh(), answers), 'node01', [unit('db')]);
    expect(verdicts(world)).toBe('ok ok ok');
    expect(verdicts(round(world, answers))).toBe('ok ok ok');
  });

  it('stays a fault while it is always a minute late', () => {
    const answers = writing({ node02: (position) => position - 60_000 });
    for (
      let world = rounds(well(), 12, answers), left = 70;
      left > 0;
      left -= 1, world = round(world, answers)
    )
      expect(verdicts(world)).toBe('ok degraded ok');
  });
});

describe('an action on a primary', () => {
  it('needs no name if all replicas are current, unless it kills', () => {
    expect(plan(well()).confirmationText).toBeUndefined();
    expect(plan(well(), 'node01', 'kill').hazards).toEqual([expect.stringContaining('no time to update')]);
  });

  it('needs the name if it feeds no replica, although none lacks anything yet', () => {
    const idle = { node01: stuck, node02: stuck, node03: stuck };
    const world = rounds(fresh(), 30, writing(idle, 0));
    expect(verdicts(world)).toBe('ok degraded degraded');
    expect(plan(world).hazards).toEqual([NOT_CURRENT]);
    expect(plan(world, 'node02').hazards).toBeUndefined();
  });

  it('needs the name while a replica is silent, but not once systemd has stopped that one', () => {
    const answers: Answers = (target, atMs) =>
      target.node === 'node03' ? fail(atMs, 'refused') : writing({}, 1)(target, atMs);
    const world = rounds(well(), 7, answers);
    expect(plan(world).hazards).toEqual([NOT_CURRENT]);
    const stopped = looked(world, 'node03', [unit('db', { active: 'inactive', sub: 'dead' })]);
    expect(plan(stopped).hazards).toBeUndefined();
  });

  it('counts only as a start where systemd keeps restarting what may be the primary', () => {
    const world = worldOf(3, undefined, serviceOf({ replication: 'async' }));
    const looping = unit('db', { active: 'activating', sub: 'auto-restart', result: 'exit-code' });
    expect(plan(looked(world, 'node01', [looping]), 'node01', 'rerun').hazards).toEqual([
      expect.stringContaining('last primary of db is not known'),
    ]);
  });

  it('is judged by what a real Patroni answers', async () => {
    const [check] = topology.services[0]?.checks ?? [];
    if (check === undefined) throw new Error('no check');
    const [primary, replica] = await Promise.all([
      recordedResult(check, 'patroni-primary'),
      recordedResult(check, 'patroni-replica'),
    ]);
    const answers: Answers = ({ node }, atMs) => ({ ...(node === 'node01' ? primary : replica), atMs });
    // This primary feeds one replica.
    expect(plan(rounds(worldOf(2, undefined, topology), 2, answers)).hazards).toBeUndefined();
    expect(plan(rounds(fresh(), 2, answers)).hazards).toEqual([NOT_CURRENT]);
  });

  const role = [{ id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'raft' }] }];
  const port = [{ id: 'port', kind: 'tcp', port: 80 }];
  it.each<[string, object, number, readonly string[] | undefined]>([
    ['tells roles but no positions', { checks: role }, 3, [NOT_CURRENT]],
    [
      'tells no roles',
      { checks: port, replication: 'async' },
      3,
      [expect.stringContaining('may be the primary')],
    ],
    ['has no replica', { checks: role }, 1, undefined],
    ['needs a majority', { checks: role, quorum: {} }, 3, undefined],
    ['shares its storage', { checks: role, quorum: { votes: 1 }, replication: 'sync' }, 3, undefined],
    ['keeps no copies', { checks: port }, 3, undefined],
  ])('of a program that %s', (_, service, nodes, hazards) => {
    expect(plan(rounds(worldOf(nodes, undefined, serviceOf(service)), 2)).hazards).toEqual(hazards);
  });
});
