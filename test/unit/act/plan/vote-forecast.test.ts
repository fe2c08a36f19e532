/**
 * Tests the quorum forecast with the built-in checks for etcd, MongoDB, Patroni and Vault, whose votes are easy to
 * miscount. A restart that may break the quorum requires a typed name (`confirmationText`).
 */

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
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const etcd = knownSoftwareNamed('etcd');
const mongodb = knownSoftwareNamed('mongod');
const patroni = knownSoftwareNamed('patroni');
const vault = knownSoftwareNamed('vault');

type Values = Readonly<Record<string, JsonScalar>>;
/** The response fields of each member, from node01 on. An undefined member refuses connections. */
type Members = readonly (Values | undefined)[];

const probeResponses =
  (members: Members): CheckResponder =>
  ({ node, spec }, atMs): ProbeResult => {
    const values = members[Number(node.slice(-2)) - 1];
    if (values === undefined) return failingProbe(atMs, 'refused');
    const json = Object.fromEntries(
      fieldsOf(spec).flatMap(({ name }) => (name in values ? [[name, values[name] ?? null]] : [])),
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
  const topology = topologyFromYaml(stringify({ name: 'x', services }));
  return afterPolls(worldWithNodes(members.length, undefined, topology), 7, probeResponses(members));
};

/** Adds a node whose services have not been discovered. */
const withEmptyNode = (world: World): World => {
  const node = { name: 'node09', address: 'node09', ssh: 'node09', services: [], ports: new Map(), tags: [] };
  return { ...world, inventory: { ...world.inventory, nodes: [...world.inventory.nodes, node] } };
};

const planInputOf = (world: World) => ({ ...world, cluster: evaluateWorld(world), sudo: false });
const targetOn = (node: string) => ({ kind: 'instance', service: 'db', node }) as const;
const planOnMember = (world: World, node = 'node02', verb: Verb = 'restart'): Plan =>
  planAction({ ...planInputOf(world), verb, target: targetOn(node) });
const planRollingRestart = (world: World) => {
  const targets = ['node01', 'node02', 'node03'].map(targetOn);
  return planRollout({ ...planInputOf(world), verb: 'restart', targets, name: 'db', batch: 1 });
};

const VOTER_COUNT_FIELD = '$[?@.isLearner != true]';
const etcdMember = (hasLeader: number, isLeader: number, size = 3): Values => ({
  etcd_server_has_leader: hasLeader,
  etcd_server_is_leader: isLeader,
  health: String(hasLeader === 1),
  [VOTER_COUNT_FIELD]: size,
});
const leader = etcdMember(1, 1);
const follower = etcdMember(1, 0);
const candidate = etcdMember(0, 0);
const checksWithoutSize = etcd.checks.filter(({ id }) => id !== 'members');
const PORT_CHECKS = [{ id: 'port', kind: 'tcp', port: 2379 }] as const;
const HEALTH_CHECKS = [{ id: 'health', kind: 'http', port: 2379, path: '/health' }] as const;

describe('restarts without a typed name', () => {
  it.each(['node01', 'node02'])(
    'restarting one of three healthy members (%s) requires no typed name',
    (node) => {
      expect(planOnMember(groupOf(etcd.checks, [leader, follower, follower]), node)).not.toHaveProperty(
        'confirmationText',
      );
      expect(planOnMember(groupOf(checksWithoutSize, [leader, follower, follower]), node)).not.toHaveProperty(
        'confirmationText',
      );
      expect(planOnMember(groupOf(HEALTH_CHECKS, [{}, {}, {}]), node)).not.toHaveProperty('confirmationText');
    },
  );

  it.each(['node01', 'node02'])(
    'restarting a member (%s) requires no typed name when the quorum is already lost',
    (node) => {
      expect(planOnMember(groupOf(etcd.checks, [candidate, undefined, undefined]), node)).not.toHaveProperty(
        'confirmationText',
      );
      expect(planOnMember(groupOf(etcd.checks, [candidate, candidate, candidate]), node)).not.toHaveProperty(
        'confirmationText',
      );
      expect(planOnMember(groupOf(PORT_CHECKS, [{}, undefined, undefined]), node)).not.toHaveProperty(
        'confirmationText',
      );
    },
  );

  it('restarting a member that is cut off from its peers requires no typed name', () => {
    expect(planOnMember(groupOf(etcd.checks, [leader, follower, candidate]), 'node03')).not.toHaveProperty(
      'confirmationText',
    );
  });

  it('a node that never responded does not make a restart require a typed name if the group reports its size or has five healthy members', () => {
    expect(
      planOnMember(withEmptyNode(groupOf(etcd.checks, [leader, follower, follower]))),
    ).not.toHaveProperty('confirmationText');
    const fiveMembers = groupOf(checksWithoutSize, [leader, follower, follower, follower, follower]);
    expect(planOnMember(withEmptyNode(fiveMembers))).not.toHaveProperty('confirmationText');
  });

  it('no typed name is required to restart one of three healthy members if a fourth node is known to run no member', () => {
    const world = withEmptyNode(groupOf(checksWithoutSize, [leader, follower, follower]));
    const units = new Map([['node09', { atMs: world.nowMs, units: [] }]]);
    expect(planOnMember({ ...world, facts: { ...world.facts, units } })).not.toHaveProperty(
      'confirmationText',
    );
  });
});

describe('members without a vote', () => {
  const BREAKS_QUORUM = { confirmationText: 'db', risk: { kind: 'quorum' } };

  it('an etcd member that is cut off from its peers has no vote, and comes first in a rolling restart', () => {
    const world = groupOf(etcd.checks, [leader, follower, candidate]);
    expect(evaluateWorld(world).services.get('db')?.quorum).toMatchObject({ votes: 2, status: 'held' });
    expect(planOnMember(world)).toMatchObject({
      ...BREAKS_QUORUM,
      quorum: [{ now: 2, during: 1, expected: 3 }],
    });
    expect(planRollingRestart(world).steps.map((step) => step.plan.target.node)).toEqual([
      'node03',
      'node02',
      'node01',
    ]);
  });

  it('a sealed Vault member has no vote', () => {
    const vaultMember = (sealed: boolean, standby: boolean): Values => ({
      sealed,
      '$.sealed': sealed,
      standby,
    });
    const world = groupOf(vault.checks, [
      vaultMember(false, false),
      vaultMember(false, true),
      vaultMember(true, true),
    ]);
    expect(planOnMember(world)).toMatchObject({
      ...BREAKS_QUORUM,
      quorum: [{ now: 2, during: 1, expected: 3 }],
    });
    expect(planOnMember(world, 'node03')).not.toHaveProperty('confirmationText');
    const allSealed = groupOf(vault.checks, [
      vaultMember(true, true),
      vaultMember(true, true),
      vaultMember(true, true),
    ]);
    expect(evaluateWorld(allSealed).services.get('db')?.quorum).toMatchObject({ votes: 0, status: 'lost' });
  });

  it('a member that was removed from its MongoDB replica set has no vote', () => {
    const world = groupOf(mongodb.checks, [
      { state: 'primary', isWritablePrimary: true, voters: 2 },
      { state: 'secondary', isWritablePrimary: false, voters: 2 },
      { state: 'in no replica set', isreplicaset: true, primary: 'none', isWritablePrimary: false },
    ]);
    expect(planOnMember(world)).toMatchObject({
      ...BREAKS_QUORUM,
      quorum: [{ now: 2, during: 1, expected: 2 }],
    });
  });

  it('an unwatched member that its peers list counts towards the group size, but not towards the votes', () => {
    const world = groupOf(etcd.checks, [etcdMember(1, 1, 4), etcdMember(1, 0, 4), etcdMember(1, 0, 4)]);
    expect(planOnMember(world)).toMatchObject({
      ...BREAKS_QUORUM,
      quorum: [{ now: 3, during: 2, expected: 4, needed: 3 }],
    });
  });

  it('a member that is down has no vote, even in a group whose health check reports no roles', () => {
    expect(planOnMember(groupOf(HEALTH_CHECKS, [{}, {}, undefined]))).toMatchObject(BREAKS_QUORUM);
  });
});

describe('uncertain quorum forecasts', () => {
  /** Asserts that the plan has the risk of unknown votes, and returns the text of its forecast. */
  const uncertainForecastText = ({
    confirmationText,
    risk,
    quorum: [forecast],
  }: Pick<Plan, 'confirmationText' | 'risk' | 'quorum'>): string => {
    expect({ confirmationText, risk }).toEqual({ confirmationText: 'db', risk: { kind: 'unknown-votes' } });
    return forecast === undefined ? '' : forecastEntry(forecast).text;
  };

  it('the quorum forecast is uncertain for a group that has nothing but a port check', () => {
    expect(uncertainForecastText(planOnMember(groupOf(PORT_CHECKS, [{}, {}, {}])))).toBe(
      'Quorum is UNCERTAIN for db: 3 votes now, 2 during the action and 3 afterwards; 2 needed; no check reports the voting members',
    );
  });

  it('the quorum forecast of a group with nothing but a port check is uncertain, even if a rollout restarts the failed member first', () => {
    expect(uncertainForecastText(planRollingRestart(groupOf(PORT_CHECKS, [{}, {}, undefined])))).toContain(
      'no check reports the voting members',
    );
  });

  it('the quorum forecast is uncertain if a node that never responded may run a member', () => {
    const world = withEmptyNode(groupOf(checksWithoutSize, [leader, follower, follower]));
    expect(uncertainForecastText(planOnMember(world))).toContain('it may have members on node09');
  });

  it('the quorum forecast is uncertain if the leader is not among the watched members', () => {
    expect(
      uncertainForecastText(planOnMember(groupOf(checksWithoutSize, [follower, follower, follower]))),
    ).toContain('size is not known');
  });

  it('the quorum forecast for restarting a Patroni primary is uncertain if its sole replica reports the state "stopped"', () => {
    const members = [
      { state: 'running', role: 'primary' },
      { state: 'stopped', role: 'replica' },
    ];
    const world = groupOf(patroni.checks.slice(0, 1), members, { votes: 1 });
    expect(uncertainForecastText(planOnMember(world, 'node01'))).toContain('node02 may not vote');
    expect(planOnMember(world, 'node02')).not.toHaveProperty('confirmationText');
  });
});

describe('running members that do not respond', () => {
  const withUnitRunningOnNode02 = (world: World): World => withSnapshot(world, 'node02', [makeUnit('db')]);

  it('when one of three members is dead, restarting a running but unresponsive member requires a typed name, because its vote may be needed', () => {
    const world = groupOf(etcd.checks, [leader, undefined, undefined]);
    expect(planOnMember(world)).not.toHaveProperty('confirmationText');
    expect(planOnMember(withUnitRunningOnNode02(world))).toMatchObject({ confirmationText: 'db' });
  });

  it.each(['node01', 'node02'])(
    'in a group without roles that has a healthy, an unresponsive and a dead member, a restart of a running member (%s) requires a typed name',
    (node) => {
      expect(
        planOnMember(withUnitRunningOnNode02(groupOf(HEALTH_CHECKS, [{}, undefined, undefined])), node),
      ).toMatchObject({
        confirmationText: 'db',
      });
    },
  );
});

it('does not promise that a restart brings back the vote of a member whose certificate has expired', () => {
  const members = [{}, {}, {}];
  const world = afterPolls(groupOf(HEALTH_CHECKS, members), 5, (target, atMs) =>
    target.node === 'node02' ? failingProbe(atMs, 'tls-expired') : probeResponses(members)(target, atMs),
  );
  const restart = planOnMember(
    withObservations(world, [
      { kind: 'connection', node: 'node02', connection: { state: 'up', sinceMs: world.nowMs } },
    ]),
  );
  expect(restart.refusals).toEqual([]);
  expect(restart.quorum.map((one) => forecastEntry(one).text)).toEqual([
    expect.stringContaining('2 votes now and 3 if this helps'),
  ]);
  expect(startWarning([restart], evaluateWorld(world))).toContain('helps only if the file was renewed');
});
