/**
 * Tests the hazards, or warnings, of an action on app@node01 that may lose database writes or load a changed file.
 */

import { describe, expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { failingProbe, refuseConnections } from '../../diagnose/world.ts';
import {
  clusterWithMembers,
  reportingRoles,
  runningAction,
  unmetCondition,
  WITH_ROLES,
} from './situations.ts';
import { FAILED, planOn, type Setup, settingsOf, smallCluster } from './small-cluster.ts';

const hazardsOf = (setup: Setup, verb: Verb = 'restart') => planOn(smallCluster(setup), verb).hazards ?? [];
const containing = (...texts: readonly string[]) => texts.map((text) => expect.stringContaining(text));

const MANUAL_FAILOVER = { ...WITH_ROLES, replication: 'async' };
const AUTO_FAILOVER = { ...MANUAL_FAILOVER, quorum: { votes: 1 } };

describe('the hazard of losing writes', () => {
  // biome-ignore format: one case in a line
  it.each<[verb: Verb, state: string, expected: string[]]>([
    ['stop', 'healthy primary, healthy replica, healthy replica', []],
    ['kill', 'healthy primary, healthy replica, healthy replica', ['has no time to update its replicas']],
    ['stop', 'healthy primary, healthy replica, stale replica', ['is not known to be up to date']],
    ['reload', 'healthy primary, healthy replica, stale replica', []],
    ['stop', 'healthy primary, healthy replica, stopped replica', []],
    ['kill', 'healthy primary, stopped replica, stopped replica', []],
    ['kill', 'healthy replica, healthy primary, stale replica', []],
  ])('killing a primary with running replicas, or stopping a primary with a stale replica, warns of lost writes (%s, [%s]: %j)', (verb, state, expected) => {
    expect(planOn(clusterWithMembers('failover', state), verb).hazards ?? []).toEqual(containing(...expected));
  });

  // biome-ignore format: one case in a line
  it.each<[label: string, app: object, roles: (string | undefined)[], expected: string[]]>([
    ['reports no role while another member is the elected primary', AUTO_FAILOVER, [undefined, 'leader', 'follower'], []],
    ['reports no role while no primary is elected', AUTO_FAILOVER, [undefined, 'follower', 'follower'], ['may be the primary']],
    ['has no role in a group without elections', MANUAL_FAILOVER, [undefined, 'leader', 'follower'], ['may be the primary', 'may stop until']],
    ['has no role, and no replica', MANUAL_FAILOVER, [undefined, 'leader'], ['may stop until']],
    ['has lost its primary', MANUAL_FAILOVER, ['candidate', 'down'], ['may hold the only copy']],
    ['waits for an election', AUTO_FAILOVER, ['candidate', 'follower'], []],
  ])('stopping a member warns of lost writes if the member may be the primary or hold the last copy (case: the member %s)', (_, app, roles, expected) => {
    const setup = { services: { app }, nodes: roles.length, responses: reportingRoles(...roles) };
    expect(hazardsOf(setup, 'stop')).toEqual(containing(...expected));
  });

  it('stopping a database member that has not finished starting gives no warning about lost writes', () => {
    const units = { 'app@node01': { active: 'activating', sub: 'start' } };
    expect(hazardsOf({ services: { app: { replication: 'async' } }, units }, 'stop')).toEqual([]);
  });
});

it.each<[label: string, app: object, down: string[], isHazard: boolean]>([
  ['a database whose store has no quorum', AUTO_FAILOVER, ['store@node02', 'store@node03'], true],
  ['a database whose store has lost one member', AUTO_FAILOVER, ['store@node03'], false],
  ['a database without a primary', AUTO_FAILOVER, ['store@node02', 'store@node03', 'app@node01'], false],
  ['a group with its own majority', { ...WITH_ROLES, quorum: {} }, ['store@node02', 'store@node03'], false],
])(
  'stopping a replica is a hazard only while its primary runs without the consensus store: %s',
  (_, app, down, isHazard) => {
    const cluster = smallCluster({
      services: { store: { ...WITH_ROLES, quorum: {} }, dns: {}, app: { ...app, needs: ['store', 'dns'] } },
      nodes: 3,
      units: Object.fromEntries(down.map((id) => [id, FAILED])),
      responses: refuseConnections(...down),
    });
    expect(planOn(cluster, 'stop', 'app@node02').hazards).toEqual(
      isHazard ? containing('app runs without store') : undefined,
    );
  },
);

describe('a restart with a changed file', () => {
  const unitFiles = (unit: string, isNewer?: true) => ({
    unit,
    invocation: 'first',
    parts: [{ path: `/etc/${unit}`, role: 'configuration', isNewer } as const],
  });
  const changedAppFile: Observation = {
    kind: 'manifest',
    node: 'node01',
    response: { atMs: 0, units: [unitFiles('web.service'), unitFiles('app.service', true)] },
  };
  const withPart = (unit: string) => [settingsOf('app.service', { ConsistsOf: [unit] }), settingsOf(unit)];

  // biome-ignore format: one case in a line
  it.each<[label: string, setup: Setup, isHazard: boolean]>([
    ['an unrelated service', {}, false],
    ['a service that requires it', { services: { app: {}, web: { requires: ['app.service'] } } }, true],
    ['a service that is part of it', { settings: withPart('web.service') }, true],
    ['a target that is part of it', { settings: withPart('a.target') }, false],
    ['a service whose users depend on each node', { services: { app: { impact: [{ severity: 'degraded', text: 'No logins', perNode: true }] }, web: {} } }, true],
    ['a failed peer', { units: { 'app@node02': FAILED } }, true],
    ['a fault that the file may repair', { services: { app: { checks: [{ id: 'port', kind: 'tcp', port: 80 }] } }, responses: refuseConnections('app@node01') }, false],
  ])('restarting a service with a changed file is a hazard if a failed start would cause an outage (case: %s)', (_, setup, isHazard) => {
    expect(hazardsOf({ services: { app: {}, web: {} }, ...setup, observations: [changedAppFile] })).toEqual(
      isHazard ? containing('app on node01 would start with changed files') : [],
    );
  });

  it('a changed file is no hazard for the restart of a whole node if no service depends on the changed service', () => {
    const cluster = smallCluster({ services: { app: {}, web: {} }, observations: [changedAppFile] });
    expect(planOn(cluster, 'restart', 'node01').hazards).toBeUndefined();
  });
});

it('the plan to restart a unit with an unmet start condition lists no hazard', () => {
  expect(hazardsOf({ observations: [unmetCondition('app.service')] })).toEqual([]);
});

it('a restart with a changed unit file is a hazard for the only instance', () => {
  const units = { 'app@node01': { needsReload: true } };
  expect(hazardsOf({ services: { app: {}, web: {} }, nodes: 1, units })).toEqual(
    containing('app on node01 would start with changed files'),
  );
});

describe('a check of a whole group that fails', () => {
  const groupHazards = (target: string, units: Setup['units'] = {}) => {
    const checks = [{ id: 'quorum', kind: 'http', port: 80, group: true }];
    const cluster = smallCluster({
      services: { app: { checks }, web: { requires: ['app.service'] }, other: {} },
      units,
      responses: ({ spec }, atMs) => (spec.id === 'quorum' ? failingProbe(atMs, 'timeout') : undefined),
    });
    return (planOn(cluster, 'stop', target).hazards ?? []).filter((text) => text.includes('as a whole'));
  };
  const HAZARD =
    'the check quorum does not show that app is healthy as a whole, so it may not tolerate the loss of a member';

  it('is a hazard for the stop of a member that works', () => {
    expect(groupHazards('app@node01')).toEqual([HAZARD]);
    expect(groupHazards('app@node01', { 'app@node02': FAILED })).toEqual([HAZARD]);
  });

  it('is no hazard for a member that is still starting, or for another service', () => {
    expect(groupHazards('app@node01', { 'app@node01': { active: 'activating', sub: 'start' } })).toEqual([]);
    expect(groupHazards('other@node01')).toEqual([]);
  });
});

describe('instances that connect to each other', () => {
  const ports = [{ port: 4567, name: 'peers' }];
  const mayNeedQuorum = (hazards: readonly string[] = []) =>
    hazards.some((text) => text.includes('may need a quorum or a primary'));

  // biome-ignore format: one case in a line
  it.each<[verb: Verb, roles: (string | undefined)[], isHazard: boolean]>([
    ['restart', ['leader', 'follower'], false],
    ['restart', ['follower', 'leader'], false],
    ['restart', [undefined, 'leader'], true],
    ['stop', ['leader', 'follower'], true],
    ['stop', ['follower', 'leader'], false],
  ])('are a hazard for a %s unless the role of the member explains the port (%j: %s)', (verb, roles, isHazard) => {
    const setup = { services: { app: { ...MANUAL_FAILOVER, ports } }, responses: reportingRoles(...roles) };
    expect(mayNeedQuorum(hazardsOf(setup, verb))).toBe(isHazard);
  });

  it.each([
    ['app@node02', 'running', true],
    ['app@node02', 'done', false],
    ['web@node02', 'running', false],
  ] as const)('may lose their majority beside a restart of %s that is %s: %s', (target, phase, isHazard) => {
    const cluster = smallCluster({ services: { app: { ports }, web: {} }, nodes: 3 });
    const running = [runningAction(planOn(cluster, 'restart', target), { phase })];
    expect(mayNeedQuorum(planOn(cluster, 'restart', 'app@node01', { running }).hazards)).toBe(isHazard);
  });

  it('are no hazard for a single instance', () => {
    expect(mayNeedQuorum(hazardsOf({ services: { app: { ports } }, nodes: 1 }))).toBe(false);
  });
});
