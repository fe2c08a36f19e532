/** Tests when several primaries of a service without a quorum are an outage. */
import { expect, it } from 'vitest';
import { nextAlert } from '../../../../src/commands/console/alerts.ts';
import { concurrentLeadersOf } from '../../../../src/diagnose/health/split.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { topologyOf } from '../shop.ts';
import { judged, pass, rounds, type World, worldOf } from '../world.ts';

const topology = topologyOf(`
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
          - { name: role, role: raft }
          - { name: id, role: replication-id }
          - { name: formerId, role: replication-id }
`);

const PRIMARY = { role: 'leader' };
const REPLICA = { role: 'follower' };
const fresh = (nodes = 2) => worldOf(nodes, ['db'], topology);

/** Polls for this many seconds, in which the nodes give these answers. */
const after = (world: World, seconds: number, ...answers: readonly Record<string, string | undefined>[]) =>
  rounds(world, seconds / 2, (target, atMs) => pass(target, atMs, answers[Number(target.node.at(-1)) - 1]));
const leadersIn = (world: World) => concurrentLeadersOf(judged(world).services.get('db') ?? {});
const pair = after(fresh(), 4, PRIMARY, REPLICA);

it('reports a promoted replica beside its primary as an outage that only a person can repair', () => {
  const cluster = judged(after(pair, 40, PRIMARY, PRIMARY));
  expect(cluster.headline).toMatchObject({
    verdict: 'down',
    sentence: 'db has two primaries: node01 and node02.',
  });
  expect(cluster.causes).toMatchObject([{ kind: 'split', nodes: ['node01', 'node02'], verdict: 'down' }]);
  expect(nextSteps(cluster).map(({ message, action }) => [message, action])).toEqual([
    ['compare the data on node01 and node02, and keep only one primary', undefined],
  ]);
});

it('notifies of them although another outage was reported a moment ago', () => {
  const reported = {
    grade: 'down',
    topic: 'stopped',
    reportedAtMs: new Map([['stopped', pair.nowMs]]),
  } as const;
  expect(nextAlert(reported, judged(after(pair, 40, PRIMARY, PRIMARY))).alert?.sentence).toBe(
    'db has two primaries: node01 and node02.',
  );
});

it('is healthy again once one of them is a replica', () => {
  expect(judged(after(after(pair, 40, PRIMARY, PRIMARY), 2, REPLICA, PRIMARY)).headline.verdict).toBe('ok');
});

it('mentions the overlap during a failover without an alarm', () => {
  const { verdict, findings } = judged(after(after(pair, 40, PRIMARY, REPLICA), 20, PRIMARY, PRIMARY));
  expect([verdict, findings[0]?.kind]).toEqual(['ok', 'failover']);
});

it('accepts independent databases', () => {
  const answers = ['a', 'b'].map((id) => ({ ...PRIMARY, id, formerId: '0000' }));
  expect(leadersIn(after(fresh(), 40, ...answers))).toEqual([]);
});

it.each([
  ['has no primary for a moment', 10, REPLICA],
  ['has a primary whose role is unknown', 40, { role: undefined }],
])('keeps two groups apart while one %s', (_, seconds, third) => {
  const groups = after(fresh(4), 40, PRIMARY, REPLICA, PRIMARY, REPLICA);
  const between = after(groups, seconds, PRIMARY, REPLICA, third, REPLICA);
  expect(leadersIn(after(between, 40, PRIMARY, REPLICA, REPLICA, PRIMARY))).toEqual([]);
});

it('recognises the primaries of one group by a shared id, also after that id has expired', () => {
  const split = after(
    fresh(3),
    40,
    { ...PRIMARY, id: 'a' },
    { ...PRIMARY, id: 'b' },
    { ...PRIMARY, id: 'c', formerId: 'a' },
  );
  expect(leadersIn(split)).toEqual(['node01', 'node03']);
  expect(leadersIn(after(split, 4, PRIMARY, PRIMARY, PRIMARY))).toEqual(['node01', 'node03']);
});

it('reports them in a single poll if an earlier process has seen the group', () => {
  const history = [{ name: 'db', group: ['node01', 'node02'] }];
  const world = { ...fresh(), options: { ...fresh().options, firstPollMs: 0, history } };
  expect(leadersIn(after(world, 2, PRIMARY, PRIMARY))).toEqual(['node01', 'node02']);
});
