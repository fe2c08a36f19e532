/** Tests which members of a quorum count as voters, and which risk is forecast for an action on app@node01. */

import { expect, it } from 'vitest';
import { holdsVote } from '../../../../src/act/plan/member-votes.ts';
import type { Risk, Verb } from '../../../../src/model/action.ts';
import { reportingRoles, runningAction, unmetCondition, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const QUORUM_SERVICE = { ...WITH_ROLES, quorum: {} };
/** Sets up one node for each role. A `down` member is stopped, and an undefined one runs but reports no role. */
const groupWithRoles = (...roles: readonly (string | undefined)[]): Setup => ({
  services: { app: QUORUM_SERVICE },
  nodes: roles.length,
  responses: reportingRoles(...roles),
  units: Object.fromEntries(
    roles.map((role, index) => [`app@node0${index + 1}`, role === 'down' ? STOPPED : {}]),
  ),
});
const HEALTHY_GROUP = groupWithRoles('follower', 'leader', 'follower');

// biome-ignore format: one case in a line
it.each<[(string | undefined)[], boolean | undefined]>([
  [['follower', 'leader', 'down'], true],
  [['leader', 'down', 'down'], true],
  [['down', 'leader', undefined], false],
  [['candidate', 'leader', 'follower'], false],
  [['candidate', 'leader', undefined], false],
  [['candidate', 'down', 'down'], false],
  [[undefined, 'leader', 'down'], undefined],
  [[undefined, 'leader', 'follower'], false],
  [[undefined, undefined, 'down'], false],
  [[undefined, 'leader', 'down', 'down', 'down'], false],
])("derives from the reported roles whether the first member holds a vote (roles: %j, holds a vote: %s)", (roles, expected) => {
  const cluster = smallCluster(groupWithRoles(...roles));
  expect(cluster.topology.services.map((service) => holdsVote(cluster, service, 'node01'))).toEqual([expected]);
});

// biome-ignore format: one case in a line
it.each<[verb: Verb, label: string, setup: Setup, kind: Risk['kind'] | undefined]>([
  ['restart', 'a voter', HEALTHY_GROUP, undefined],
  ['stop', 'a voter', HEALTHY_GROUP, 'stays-down'],
  ['kill', 'a voter', HEALTHY_GROUP, 'may-stay-down'],
  ['kill', 'a voter with a dependant', { ...HEALTHY_GROUP, services: { app: QUORUM_SERVICE, web: { requires: ['app.service'] } } }, 'may-stay-down'],
  ['stop', 'one of five voters', groupWithRoles('follower', 'leader', 'follower', 'follower', 'follower'), 'stays-down'],
  ['stop', 'a member that is cut off', groupWithRoles('candidate', 'leader', 'follower'), undefined],
  ['restart', 'the last candidate', groupWithRoles('candidate', 'down', 'down'), undefined],
  ['stop', 'the last candidate', groupWithRoles('candidate', 'down', 'down'), 'quorum'],
  ['restart', 'a voter that would not start again', { ...HEALTHY_GROUP, observations: [unmetCondition('app.service')] }, 'stays-down'],
  ['restart', 'one of two leaders', groupWithRoles('leader', 'leader', 'follower'), 'split'],
  ['restart', 'the only watched voter', { services: { app: { quorum: {} } }, nodes: 1 }, 'unknown-votes'],
  ['restart', 'the only watched voter after its failure', { services: { app: { quorum: {} } }, nodes: 1, units: { 'app@node01': FAILED } }, undefined],
  ['restart', 'a timer of the system', { services: { app: { unit: 'app.timer', system: true } } }, undefined],
  ['restart', 'a dependency of a system unit', { services: { app: {}, dbus: { system: true, requires: ['app.service'] } } }, 'system'],
  ['restart', 'a dependency of sshd', { services: { app: {}, ssh: { system: true, requires: ['app.service'] } } }, 'unproved'],
])('forecasts the risk of a %s of %s', (verb, _, setup, kind) => {
  expect(planOn(smallCluster(setup), verb).risk?.kind).toBe(kind);
});

it('restarting the only watched member of a quorum shows its user impact as "Not known", followed by the impact of restarting its dependant', () => {
  const cluster = smallCluster({
    services: { app: { quorum: {} }, web: { requires: ['app.service'] } },
    nodes: 1,
  });
  expect(planOn(cluster, 'restart')).toMatchObject({
    quorum: [],
    users: [
      'Not known: no other member of app is watched.',
      ...planOn(cluster, 'restart', 'web@node01').users,
    ],
  });
});

it('forecasts the vote that a start brings back, even if it also starts another unit', () => {
  const settings = [
    settingsOf('app.service', { Wants: ['a.socket'] }),
    settingsOf('a.socket', {}, { isActive: false }),
  ];
  expect(
    planOn(smallCluster({ ...groupWithRoles('down', 'candidate', 'down'), settings }), 'start').quorum,
  ).toEqual([{ service: 'app', expected: 3, needed: 2, now: 1, during: 1, after: 2, breaks: false }]);
});

it('the quorum forecast of a restart subtracts the vote of a peer that is still restarting, but ignores finished restarts and other services', () => {
  const cluster = smallCluster({ ...HEALTHY_GROUP, services: { app: QUORUM_SERVICE, web: {} } });
  const restartOf = (name: string) => planOn(cluster, 'restart', name);
  const running = [
    runningAction(restartOf('app@node02')),
    runningAction(restartOf('web@node02')),
    runningAction(restartOf('app@node03'), { phase: 'done' }),
    runningAction(restartOf('web@node03')),
  ];
  expect(planOn(cluster, 'restart', 'app@node01', { running }).quorum).toMatchObject([
    { during: 1, away: ['node02'] },
  ]);
});
