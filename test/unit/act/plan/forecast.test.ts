/** Tests whose vote counts, and which risk is forecast. */

import { expect, it } from 'vitest';
import { holdsVote } from '../../../../src/act/plan/forecast.ts';
import type { Risk, Verb } from '../../../../src/model/action.ts';
import { reporting, underWay, unmetCondition, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const voter = { ...WITH_ROLES, quorum: {} };
const voters = (...roles: readonly (string | undefined)[]): Setup => ({
  services: { app: voter },
  nodes: roles.length,
  answers: reporting(...roles),
  units: Object.fromEntries(
    roles.map((role, index) => [`app@node0${index + 1}`, role === 'down' ? STOPPED : {}]),
  ),
});
const healthy = voters('follower', 'leader', 'follower');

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
])('the first of the members %j has a vote: %s', (roles, expected) => {
  const cluster = smallCluster(voters(...roles));
  expect(cluster.topology.services.map((service) => holdsVote(cluster, service, 'node01'))).toEqual([expected]);
});

// biome-ignore format: one case in a line
it.each<[Verb, string, Setup, Risk['kind'] | undefined]>([
  ['restart', 'a voter', healthy, undefined],
  ['stop', 'a voter', healthy, 'stays-down'],
  ['kill', 'a voter', healthy, 'may-stay-down'],
  ['kill', 'a voter with a dependant', { ...healthy, services: { app: voter, web: { requires: ['app.service'] } } }, 'may-stay-down'],
  ['stop', 'one of five voters', voters('follower', 'leader', 'follower', 'follower', 'follower'), 'stays-down'],
  ['stop', 'a member that is cut off', voters('candidate', 'leader', 'follower'), undefined],
  ['restart', 'the last candidate', voters('candidate', 'down', 'down'), undefined],
  ['stop', 'the last candidate', voters('candidate', 'down', 'down'), 'quorum'],
  ['restart', 'a voter that would not start again', { ...healthy, observations: [unmetCondition('app.service')] }, 'stays-down'],
  ['restart', 'one of two leaders', voters('leader', 'leader', 'follower'), 'split'],
  ['restart', 'the only watched voter', { services: { app: { quorum: {} } }, nodes: 1 }, 'unknown-votes'],
  ['restart', 'the only watched voter after its failure', { services: { app: { quorum: {} } }, nodes: 1, units: { 'app@node01': FAILED } }, undefined],
  ['restart', 'a timer of the system', { services: { app: { unit: 'app.timer', system: true } } }, undefined],
  ['restart', 'a dependency of a system unit', { services: { app: {}, ssh: { system: true, requires: ['app.service'] } } }, 'system'],
])('forecasts the risk of a %s of %s', (verb, _, setup, kind) => {
  expect(planOn(smallCluster(setup), verb).risk?.kind).toBe(kind);
});

it('says that the impact of a partly watched group is not known, and still forecasts that of its dependants', () => {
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
  expect(planOn(smallCluster({ ...voters('down', 'candidate', 'down'), settings }), 'start').quorum).toEqual([
    { service: 'app', expected: 3, needed: 2, now: 1, during: 1, after: 2, breaks: false },
  ]);
});

it('misses only the votes of unfinished actions on the same service', () => {
  const cluster = smallCluster({ ...healthy, services: { app: voter, web: {} } });
  const restartOf = (name: string) => planOn(cluster, 'restart', name);
  const running = [
    underWay(restartOf('app@node02')),
    underWay(restartOf('web@node02')),
    underWay(restartOf('app@node03'), { phase: 'done' }),
    underWay(restartOf('web@node03')),
  ];
  expect(planOn(cluster, 'restart', 'app@node01', { running }).quorum).toMatchObject([
    { during: 1, away: ['node02'] },
  ]);
});
