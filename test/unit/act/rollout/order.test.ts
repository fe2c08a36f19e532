/**
 * Tests the roles that determine the order of a rollout, and how a fix groups its steps into parallel stages. In the
 * expected stages, `|` separates one stage from the next.
 */

import { expect, it } from 'vitest';
import { orderSummary, roleOf, stagesOf } from '../../../../src/act/rollout/order.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { StepRole } from '../../../../src/model/rollout.ts';
import { reportingRoles, WITH_ROLES } from '../plan/situations.ts';
import { FAILED, planOn, smallCluster } from '../plan/small-cluster.ts';
import { targetOf } from './three-services.ts';

it.each<[StepRole[], string]>([
  [['leader'], ''],
  [['down', 'down'], ''],
  [['alone', 'alone'], ''],
  [['down', 'plain'], 'what is already down first'],
  [['follower', 'leader'], 'the leader last'],
  [['plain', 'leader', 'leader'], 'leaders last'],
])('the order of rollout steps with the roles %j is explained as "%s"', (roles, summary) => {
  expect(orderSummary(roles)).toBe(summary);
});

it.each<[name: string, fields: object, roles: string[], role: StepRole]>([
  ['app@node01', { quorum: {} }, ['candidate', 'leader', 'follower'], 'down'],
  ['app@node01', {}, ['candidate', 'down'], 'plain'],
  ['app@node01', {}, ['leader', 'follower'], 'leader'],
  ['node01', { quorum: {} }, ['leader', 'follower', 'follower'], 'leader'],
  ['node02', { quorum: {} }, ['leader', 'follower', 'follower'], 'plain'],
  ['app@node09', {}, ['leader', 'follower'], 'plain'],
  ['unknown@node01', {}, ['leader', 'follower'], 'plain'],
])(
  'the role of the rollout target %s follows from its service (%j) and the reported roles (%j): %s',
  (name, fields, roles, role) => {
    const services = { app: { ...WITH_ROLES, ...fields }, web: {} };
    const cluster = smallCluster({ services, nodes: roles.length, responses: reportingRoles(...roles) });
    expect(roleOf(cluster, { target: targetOf(name) })).toBe(role);
  },
);

// biome-ignore format: one case in a line
it.each([
  ['voters together', 'voter@node01 web@node01 voter@node02', 'voter@node01 voter@node02 | web@node01'],
  ['the earlier steps on the node of a voter in the same stage as that voter', 'voter@node01 web@node02 voter@node02', 'voter@node01 web@node02 voter@node02'],
  ['every step in turn if a running unit would otherwise be interrupted early', 'voter@node01 web@node02 running@node02 voter@node02', 'voter@node01 | web@node02 | running@node02 | voter@node02'],
  ['voters together after other steps', 'web@node02 voter@node01 voter@node02', 'web@node02 | voter@node01 voter@node02'],
  ['running voters in turn', 'running@node01 running@node02', 'running@node01 | running@node02'],
  ['replicas in turn', 'db@node01 db@node02', 'db@node01 | db@node02'],
  ['independent instances in turn', 'web@node01 web@node02', 'web@node01 | web@node02'],
])("a fix orders its steps into stages that run %s", (_, steps, expected) => {
  const names = steps.split(' ');
  const cluster = smallCluster({
    services: { voter: { quorum: {} }, running: { quorum: {} }, db: { quorum: { votes: 1 }, replication: 'async' }, web: {} },
    units: Object.fromEntries(names.map((name) => [name, name.startsWith('running@') ? {} : FAILED])),
  });
  const stages = stagesOf(cluster, names.map((name) => planOn(cluster, 'restart', name)));
  expect(stages.map((stage) => stage.map(({ target }) => targetName(target)).join(' ')).join(' | ')).toBe(expected);
});
