/** Plans actions on groups of known software whose votes are easy to miscount, and on those where a yes is enough. */
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import type { CheckDefinition } from '../../../../src/config/topology/schema.ts';
import { startWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import type { JsonScalar } from '../../../../src/model/checks/check-kind.ts';
import { fieldsOf } from '../../../../src/model/checks/kinds.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { forecastEntry } from '../../../../src/views/confirm/confirm-entries.ts';
import { known } from '../../../helpers/known.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import {
  type Answers,
  fail,
  judged,
  looked,
  rounds,
  seen,
  unit,
  type World,
  worldOf,
} from '../../diagnose/world.ts';

const etcd = known('etcd');
const mongodb = known('mongod');
const patroni = known('patroni');
const vault = known('vault');

type Values = Readonly<Record<string, JsonScalar>>;
/** What the members answer, from node01 on; undefined: it refuses connections. */
type Members = readonly (Values | undefined)[];

const answering =
  (members: Members): Answers =>
  ({ node, spec }, atMs): ProbeResult => {
    const said = members[Number(node.slice(-2)) - 1];
    if (said === undefined) return fail(atMs, 'refused');
    const json = Object.fromEntries(
      fieldsOf(spec).flatMap(({ name }) => (name in said ? [[name, said[name] ?? null]] : [])),
    );
    return {
      ok: true,
      atMs,
      phases: { totalMs: 4 },
      response: { kind: 'http', status: 200, body: '', json },
    };
  };

const groupOf = (checks: readonly CheckDefinition[], members: Members, quorum: object = {}): World => {
  const services = [{ name: 'db', unit: 'db.service', quorum, checks }];
  const topology = topologyOf(stringify({ name: 'x', services }));
  return rounds(worldOf(members.length, undefined, topology), 7, answering(members));
};

/** Adds a node of which nobody has said what runs there. */
const withEmptyNode = (world: World): World => {
  const node = { name: 'node09', address: 'node09', ssh: 'node09', services: [], ports: new Map(), tags: [] };
  return { ...world, inventory: { ...world.inventory, nodes: [...world.inventory.nodes, node] } };
};

const planning = (world: World) => ({ ...world, cluster: judged(world), sudo: false });
const targetOn = (node: string) => ({ kind: 'instance', service: 'db', node }) as const;
const plan = (world: World, node = 'node02', verb: Verb = 'restart'): Plan =>
  planAction({ ...planning(world), verb, target: targetOn(node) });
const rollout = (world: World) => {
  const targets = ['node01', 'node02', 'node03'].map(targetOn);
  return planRollout({ ...planning(world), verb: 'restart', targets, name: 'db', batch: 1 });
};

const SIZE = '$[?@.isLearner != true]';
const member = (hasLeader: number, isLeader: number, size = 3): Values => ({
  etcd_server_has_leader: hasLeader,
  etcd_server_is_leader: isLeader,
  health: String(hasLeader === 1),
  [SIZE]: size,
});
const leader = member(1, 1);
const follower = member(1, 0);
const candidate = member(0, 0);
const withoutSize = etcd.checks.filter(({ id }) => id !== 'members');
const PORT = [{ id: 'port', kind: 'tcp', port: 2379 }] as const;
const PAGE = [{ id: 'health', kind: 'http', port: 2379, path: '/health' }] as const;

describe('a yes is enough', () => {
  it.each(['node01', 'node02'])('to restart %s of three sound members', (node) => {
    expect(plan(groupOf(etcd.checks, [leader, follower, follower]), node)).not.toHaveProperty(
      'confirmationText',
    );
    expect(plan(groupOf(withoutSize, [leader, follower, follower]), node)).not.toHaveProperty(
      'confirmationText',
    );
    expect(plan(groupOf(PAGE, [{}, {}, {}]), node)).not.toHaveProperty('confirmationText');
  });

  it.each(['node01', 'node02'])('to restart %s while the quorum is lost', (node) => {
    expect(plan(groupOf(etcd.checks, [candidate, undefined, undefined]), node)).not.toHaveProperty(
      'confirmationText',
    );
    expect(plan(groupOf(etcd.checks, [candidate, candidate, candidate]), node)).not.toHaveProperty(
      'confirmationText',
    );
    expect(plan(groupOf(PORT, [{}, undefined, undefined]), node)).not.toHaveProperty('confirmationText');
  });

  it('to restart the member that is cut off', () => {
    expect(plan(groupOf(etcd.checks, [leader, follower, candidate]), 'node03')).not.toHaveProperty(
      'confirmationText',
    );
  });

  it('beside a node that never answered, if the group tells its size or can spare another vote', () => {
    expect(plan(withEmptyNode(groupOf(etcd.checks, [leader, follower, follower])))).not.toHaveProperty(
      'confirmationText',
    );
    const five = groupOf(withoutSize, [leader, follower, follower, follower, follower]);
    expect(plan(withEmptyNode(five))).not.toHaveProperty('confirmationText');
  });

  it('beside a node that answers and runs nothing', () => {
    const world = withEmptyNode(groupOf(withoutSize, [leader, follower, follower]));
    const units = new Map([['node09', { atMs: world.nowMs, units: [] }]]);
    expect(plan({ ...world, facts: { ...world.facts, units } })).not.toHaveProperty('confirmationText');
  });
});

describe('a member has no vote', () => {
  const BREAKS = { typed: 'db', risk: { kind: 'quorum' } };

  it('while it is cut off from its peers', () => {
    const world = groupOf(etcd.checks, [leader, follower, candidate]);
    expect(judged(world).services.get('db')?.quorum).toMatchObject({ votes: 2, status: 'held' });
    expect(plan(world)).toMatchObject({ ...BREAKS, quorum: [{ now: 2, during: 1, expected: 3 }] });
    expect(rollout(world).steps.map((step) => step.plan.target.node)).toEqual(['node03', 'node02', 'node01']);
  });

  it('while it is a sealed Vault', () => {
    const one = (sealed: boolean, standby: boolean): Values => ({ sealed, '$.sealed': sealed, standby });
    const world = groupOf(vault.checks, [one(false, false), one(false, true), one(true, true)]);
    expect(plan(world)).toMatchObject({ ...BREAKS, quorum: [{ now: 2, during: 1, expected: 3 }] });
    expect(plan(world, 'node03')).not.toHaveProperty('confirmationText');
    const allSealed = groupOf(vault.checks, [one(true, true), one(true, true), one(true, true)]);
    expect(judged(allSealed).services.get('db')?.quorum).toMatchObject({ votes: 0, status: 'lost' });
  });

  it('once it was removed from its MongoDB replica set', () => {
    const world = groupOf(mongodb.checks, [
      { state: 'primary', isWritablePrimary: true, voters: 2 },
      { state: 'secondary', isWritablePrimary: false, voters: 2 },
      { state: 'in no replica set', isreplicaset: true, primary: 'none', isWritablePrimary: false },
    ]);
    expect(plan(world)).toMatchObject({ ...BREAKS, quorum: [{ now: 2, during: 1, expected: 2 }] });
  });

  it('on a dead node, but counts towards the size that the others list', () => {
    const world = groupOf(etcd.checks, [member(1, 1, 4), member(1, 0, 4), member(1, 0, 4)]);
    expect(plan(world)).toMatchObject({ ...BREAKS, quorum: [{ now: 3, during: 2, expected: 4, needed: 3 }] });
  });

  it('while it is down, also where only health tells who votes', () => {
    expect(plan(groupOf(PAGE, [{}, {}, undefined]))).toMatchObject(BREAKS);
  });
});

describe('the guard assumes the worst', () => {
  const doubtOf = ({
    confirmationText,
    risk,
    quorum: [forecast],
  }: Pick<Plan, 'confirmationText' | 'risk' | 'quorum'>): string => {
    expect({ typed: confirmationText, risk }).toEqual({ typed: 'db', risk: { kind: 'unknown-votes' } });
    return forecast === undefined ? '' : forecastEntry(forecast).text;
  };

  it('where only a port is checked', () => {
    expect(doubtOf(plan(groupOf(PORT, [{}, {}, {}])))).toBe(
      'NOT SURE for db: 3 votes now, 2 during the action and 3 afterwards; 2 needed; no check reports the voting members',
    );
  });

  it('in a rollout, too, that first brings back what is down', () => {
    expect(doubtOf(rollout(groupOf(PORT, [{}, {}, undefined])))).toContain(
      'no check reports the voting members',
    );
  });

  it('where a node that never answered may have a member', () => {
    const world = withEmptyNode(groupOf(withoutSize, [leader, follower, follower]));
    expect(doubtOf(plan(world))).toContain('it may have members on node09');
  });

  it('where the leader is not among the watched members', () => {
    expect(doubtOf(plan(groupOf(withoutSize, [follower, follower, follower])))).toContain(
      'size is not known',
    );
  });

  it('where the only other replica says that it is stopped', () => {
    const members = [
      { state: 'running', role: 'primary' },
      { state: 'stopped', role: 'replica' },
    ];
    const world = groupOf(patroni.checks.slice(0, 1), members, { votes: 1 });
    expect(doubtOf(plan(world, 'node01'))).toContain('node02 may not vote');
    expect(plan(world, 'node02')).not.toHaveProperty('confirmationText');
  });
});

describe('a member that runs and tells no role, beside one that works and one that is gone', () => {
  const running = (world: World): World => looked(world, 'node02', [unit('db')]);

  it('may hold the vote that keeps the leader', () => {
    const world = groupOf(etcd.checks, [leader, undefined, undefined]);
    expect(plan(world)).not.toHaveProperty('confirmationText');
    expect(plan(running(world))).toMatchObject({ confirmationText: 'db' });
  });

  it.each(['node01', 'node02'])('makes a restart of %s a risk where only health tells', (node) => {
    expect(plan(running(groupOf(PAGE, [{}, undefined, undefined])), node)).toMatchObject({
      confirmationText: 'db',
    });
  });
});

it('does not promise that a restart brings back the vote of a member whose certificate has expired', () => {
  const members = [{}, {}, {}];
  const world = rounds(groupOf(PAGE, members), 5, (target, atMs) =>
    target.node === 'node02' ? fail(atMs, 'tls-expired') : answering(members)(target, atMs),
  );
  const restart = plan(
    seen(world, [{ kind: 'connection', node: 'node02', connection: { state: 'up', sinceMs: world.nowMs } }]),
  );
  expect(restart.refusals).toEqual([]);
  expect(restart.quorum.map((one) => forecastEntry(one).text)).toEqual([
    expect.stringContaining('2 votes now and 3 if this helps'),
  ]);
  expect(startWarning([restart], judged(world))).toContain('helps only if the file was renewed');
});
