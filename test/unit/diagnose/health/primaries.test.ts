/** Tests when several primaries of a service without a quorum are an outage. */
import { expect, it } from 'vitest';
import { nextAlert } from '../../../../src/commands/console/alerts.ts';
import { concurrentLeadersOf } from '../../../../src/diagnose/health/split.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  passingProbe,
  type World,
  worldWithNodes,
} from '../world.ts';

const topology = topologyFromYaml(`
name: site
services:
  - name: db
    unit: db.service
    checks:
      - id: state
        kind: http
        port: 80
        path: /
        fields:
          - { name: role, role: member-role }
          - { name: id, role: replication-id }
          - { name: formerId, role: replication-id }
`);

const PRIMARY = { role: 'leader' };
const REPLICA = { role: 'follower' };
const unpolledWorld = (nodes = 2) => worldWithNodes(nodes, ['db'], topology);

/** Polls for this many seconds, in which the nodes give these answers. */
const afterSeconds = (
  world: World,
  seconds: number,
  ...bodies: readonly Record<string, string | undefined>[]
) =>
  afterPolls(world, seconds / 2, (target, atMs) =>
    passingProbe(target, atMs, bodies[Number(target.node.at(-1)) - 1]),
  );
const conflictingPrimaries = (world: World) =>
  concurrentLeadersOf(evaluateWorld(world).services.get('db') ?? {});
const primaryAndReplica = afterSeconds(unpolledWorld(), 4, PRIMARY, REPLICA);

it('reports two primaries in one group as an outage that needs a manual repair', () => {
  const cluster = evaluateWorld(afterSeconds(primaryAndReplica, 40, PRIMARY, PRIMARY));
  expect(cluster.headline).toMatchObject({
    verdict: 'down',
    sentence: 'db has two primaries: node01 and node02.',
  });
  expect(cluster.causes).toMatchObject([
    { kind: 'split-brain', nodes: ['node01', 'node02'], verdict: 'down' },
  ]);
  expect(nextSteps(cluster).map(({ message, action }) => [message, action])).toEqual([
    ['compare the data on node01 and node02, and keep only one primary', undefined],
  ]);
});

it('alerts about two primaries although another outage was just reported', () => {
  const alertState = {
    grade: 'down',
    topic: 'stopped',
    reportedAtMs: new Map([['stopped', primaryAndReplica.nowMs]]),
  } as const;
  expect(
    nextAlert(alertState, evaluateWorld(afterSeconds(primaryAndReplica, 40, PRIMARY, PRIMARY))).alert
      ?.sentence,
  ).toBe('db has two primaries: node01 and node02.');
});

it('is healthy again once one of two primaries becomes a replica', () => {
  expect(
    evaluateWorld(afterSeconds(afterSeconds(primaryAndReplica, 40, PRIMARY, PRIMARY), 2, REPLICA, PRIMARY))
      .headline.verdict,
  ).toBe('ok');
});

it('reports two primaries that overlap for 20 s as a failover, without an alarm', () => {
  const { verdict, findings } = evaluateWorld(
    afterSeconds(afterSeconds(primaryAndReplica, 40, PRIMARY, REPLICA), 20, PRIMARY, PRIMARY),
  );
  expect([verdict, findings[0]?.kind]).toEqual(['ok', 'failover']);
});

it('accepts two primaries with different replication ids as independent databases', () => {
  const bodies = ['a', 'b'].map((id) => ({ ...PRIMARY, id, formerId: '0000' }));
  expect(conflictingPrimaries(afterSeconds(unpolledWorld(), 40, ...bodies))).toEqual([]);
});

it.each([
  ['has no primary for a moment', 10, REPLICA],
  ['has a primary whose role is unknown', 40, { role: undefined }],
])('does not merge two replication groups while one group %s', (_, seconds, third) => {
  const groups = afterSeconds(unpolledWorld(4), 40, PRIMARY, REPLICA, PRIMARY, REPLICA);
  const between = afterSeconds(groups, seconds, PRIMARY, REPLICA, third, REPLICA);
  expect(conflictingPrimaries(afterSeconds(between, 40, PRIMARY, REPLICA, REPLICA, PRIMARY))).toEqual([]);
});

it('reports a conflict if the former replication id of one primary is the current id of another, even after both stop reporting ids', () => {
  const split = afterSeconds(
    unpolledWorld(3),
    40,
    { ...PRIMARY, id: 'a' },
    { ...PRIMARY, id: 'b' },
    { ...PRIMARY, id: 'c', formerId: 'a' },
  );
  expect(conflictingPrimaries(split)).toEqual(['node01', 'node03']);
  expect(conflictingPrimaries(afterSeconds(split, 4, PRIMARY, PRIMARY, PRIMARY))).toEqual([
    'node01',
    'node03',
  ]);
});

it('reports two primaries after one poll if the saved history puts them in one group', () => {
  const history = [{ name: 'db', group: ['node01', 'node02'] }];
  const world = { ...unpolledWorld(), options: { ...unpolledWorld().options, firstPollMs: 0, history } };
  expect(conflictingPrimaries(afterSeconds(world, 2, PRIMARY, PRIMARY))).toEqual(['node01', 'node02']);
});

it('says that writes fail as soon as the primary does not answer, and names it', () => {
  const withoutPrimary = afterPolls(primaryAndReplica, 5, (target, atMs) =>
    target.node === 'node01' ? failingProbe(atMs, 'refused') : passingProbe(target, atMs, REPLICA),
  );
  const { services, headline } = evaluateWorld(withoutPrimary);
  expect(services.get('db')).toMatchObject({
    failingPrimary: { node: 'node01', isLost: true },
    reason: { text: 'writes fail: the primary on node01 does not serve' },
  });
  expect(headline.users).toBe('Writes to db fail: its primary on node01 does not serve.');
});
