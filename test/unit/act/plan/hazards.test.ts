/** Tests the hazards of databases and of changed files. */

import { describe, expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { silentOn } from '../../diagnose/world.ts';
import { groupOf, reporting, unmetCondition, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, settingsOf, smallCluster } from './small-cluster.ts';

const hazardsOf = (setup: Setup, verb: Verb = 'restart') => planOn(smallCluster(setup), verb).hazards ?? [];
const containing = (...texts: readonly string[]) => texts.map((text) => expect.stringContaining(text));

const replicated = { ...WITH_ROLES, replication: 'async' };
const elected = { ...replicated, quorum: { votes: 1 } };

describe('the loss of writes', () => {
  // biome-ignore format: one case in a line
  it.each<[Verb, string, string[]]>([
    ['stop', 'healthy primary, healthy replica, healthy replica', []],
    ['kill', 'healthy primary, healthy replica, healthy replica', ['has no time to update its replicas']],
    ['stop', 'healthy primary, healthy replica, stale replica', ['is not known to be up to date']],
    ['reload', 'healthy primary, healthy replica, stale replica', []],
    ['stop', 'healthy primary, healthy replica, stopped replica', []],
    ['kill', 'healthy primary, stopped replica, stopped replica', []],
    ['kill', 'healthy replica, healthy primary, stale replica', []],
  ])('in a %s of the first of [%s] has the hazards %j', (verb, state, expected) => {
    expect(planOn(groupOf('failover', state), verb).hazards ?? []).toEqual(containing(...expected));
  });

  // biome-ignore format: one case in a line
  it.each<[string, object, (string | undefined)[], string[]]>([
    ['has no role beside an elected primary', elected, [undefined, 'leader', 'follower'], []],
    ['has no role, and none was elected', elected, [undefined, 'follower', 'follower'], ['may be the primary']],
    ['has no role in a group without elections', replicated, [undefined, 'leader', 'follower'], ['may be the primary']],
    ['has no role, and no replica', replicated, [undefined, 'leader'], []],
    ['has lost its primary', replicated, ['candidate', 'down'], ['may hold the only copy']],
    ['waits for an election', elected, ['candidate', 'follower'], []],
  ])('is assessed for a member that %s', (_, app, roles, expected) => {
    const setup = { services: { app }, nodes: roles.length, answers: reporting(...roles) };
    expect(hazardsOf(setup, 'stop')).toEqual(containing(...expected));
  });

  it('is no hazard for a member that is still starting', () => {
    const units = { 'app@node01': { active: 'activating', sub: 'start' } };
    expect(hazardsOf({ services: { app: { replication: 'async' } }, units }, 'stop')).toEqual([]);
  });
});

it.each<[string, object, string[], boolean]>([
  ['a database whose store has no quorum', elected, ['store@node02', 'store@node03'], true],
  ['a database whose store has lost one member', elected, ['store@node03'], false],
  ['a database without a primary', elected, ['store@node02', 'store@node03', 'app@node01'], false],
  ['a group with its own majority', { ...WITH_ROLES, quorum: {} }, ['store@node02', 'store@node03'], false],
])('decides whether stopping a replica of %s may cost the leader lock', (_, app, down, isHazard) => {
  const cluster = smallCluster({
    services: { store: { ...WITH_ROLES, quorum: {} }, dns: {}, app: { ...app, needs: ['store', 'dns'] } },
    nodes: 3,
    units: Object.fromEntries(down.map((id) => [id, FAILED])),
    answers: silentOn(...down),
  });
  expect(planOn(cluster, 'stop', 'app@node02').hazards).toEqual(
    isHazard ? containing('app runs without store') : undefined,
  );
});

describe('a restart with a changed file', () => {
  const files = (unit: string, isNewer?: true) => ({
    unit,
    invocation: 'first',
    parts: [{ path: `/etc/${unit}`, role: 'configuration', isNewer } as const],
  });
  const changed: Observation = {
    kind: 'manifest',
    node: 'node01',
    response: { atMs: 0, units: [files('web.service'), files('app.service', true)] },
  };
  const withPart = (unit: string) => [settingsOf('app.service', { ConsistsOf: [unit] }), settingsOf(unit)];

  // biome-ignore format: one case in a line
  it.each<[string, Setup, boolean]>([
    ['an unrelated service', {}, false],
    ['a service that requires it', { services: { app: {}, web: { requires: ['app.service'] } } }, true],
    ['a service that is part of it', { settings: withPart('web.service') }, true],
    ['a target that is part of it', { settings: withPart('a.target') }, false],
    ['a failed peer', { units: { 'app@node02': FAILED } }, true],
    ['a fault that the file may repair', { services: { app: { checks: [{ id: 'port', kind: 'tcp', port: 80 }] } }, answers: silentOn('app@node01') }, false],
  ])('is assessed with %s', (_, setup, isHazard) => {
    expect(hazardsOf({ services: { app: {}, web: {} }, ...setup, observations: [changed] })).toEqual(
      isHazard ? containing('app on node01 would start with changed files') : [],
    );
  });

  it('does not take another named service for a dependant', () => {
    const cluster = smallCluster({ services: { app: {}, web: {} }, observations: [changed] });
    expect(planOn(cluster, 'restart', 'node01').hazards).toBeUndefined();
  });
});

it('does not speak of a reboot if a restart leaves a unit down', () => {
  expect(hazardsOf({ observations: [unmetCondition('app.service')] })).toEqual([]);
});
