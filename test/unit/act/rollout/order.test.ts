/** Tests the roles that order a rollout, and the stages of a fix. */

import { expect, it } from 'vitest';
import { orderSummary, roleOf, stagesOf } from '../../../../src/act/rollout/order.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { StepRole } from '../../../../src/model/rollout.ts';
import { reporting, WITH_ROLES } from '../plan/situations.ts';
import { FAILED, planOn, smallCluster } from '../plan/small-cluster.ts';
import { targetOf } from './three-services.ts';

it.each<[StepRole[], string]>([
  [['leader'], ''],
  [['down', 'down'], ''],
  [['alone', 'alone'], ''],
  [['down', 'plain'], 'what is already down first'],
  [['follower', 'leader'], 'the leader last'],
  [['plain', 'leader', 'leader'], 'leaders last'],
])('explains the order of %j as "%s"', (roles, summary) => {
  expect(orderSummary(roles)).toBe(summary);
});

it.each<[string, object, string[], StepRole]>([
  ['app@node01', { quorum: {} }, ['candidate', 'leader', 'follower'], 'down'],
  ['app@node01', {}, ['candidate', 'down'], 'plain'],
  ['app@node01', {}, ['leader', 'follower'], 'leader'],
  ['node01', { quorum: {} }, ['leader', 'follower', 'follower'], 'leader'],
  ['node02', { quorum: {} }, ['leader', 'follower', 'follower'], 'plain'],
  ['app@node09', {}, ['leader', 'follower'], 'plain'],
  ['unknown@node01', {}, ['leader', 'follower'], 'plain'],
])('gives %s in a service with %j and the members %j the role %s', (name, fields, roles, role) => {
  const services = { app: { ...WITH_ROLES, ...fields }, web: {} };
  const cluster = smallCluster({ services, nodes: roles.length, answers: reporting(...roles) });
  expect(roleOf(cluster, { target: targetOf(name) })).toBe(role);
});

// biome-ignore format: one case in a line
it.each([
  ['voters together', 'vote@node01 web@node01 vote@node02', 'vote@node01 vote@node02 | web@node01'],
  ['the earlier steps of a voter with it', 'vote@node01 web@node02 vote@node02', 'vote@node01 web@node02 vote@node02'],
  ['no interruption early', 'vote@node01 web@node02 up@node02 vote@node02', 'vote@node01 | web@node02 | up@node02 | vote@node02'],
  ['voters together after other steps', 'web@node02 vote@node01 vote@node02', 'web@node02 | vote@node01 vote@node02'],
  ['running voters in turn', 'up@node01 up@node02', 'up@node01 | up@node02'],
  ['replicas in turn', 'db@node01 db@node02', 'db@node01 | db@node02'],
  ['independent instances in turn', 'web@node01 web@node02', 'web@node01 | web@node02'],
])('a fix runs %s', (_, steps, expected) => {
  const names = steps.split(' ');
  const cluster = smallCluster({
    services: { vote: { quorum: {} }, up: { quorum: {} }, db: { quorum: { votes: 1 }, replication: 'async' }, web: {} },
    units: Object.fromEntries(names.map((name) => [name, name.startsWith('up@') ? {} : FAILED])),
  });
  const stages = stagesOf(cluster, names.map((name) => planOn(cluster, 'restart', name)));
  expect(stages.map((stage) => stage.map(({ target }) => targetName(target)).join(' ')).join(' | ')).toBe(expected);
});
