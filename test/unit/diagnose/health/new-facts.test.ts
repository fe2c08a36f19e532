import { expect, test } from 'vitest';
import { nodesWithNewFacts } from '../../../../src/diagnose/health/verdict-cache.ts';
import type { ClusterFacts } from '../../../../src/model/cluster.ts';
import { fail, looked, rounds, seen, unit, worldOf } from '../world.ts';

const world = rounds(worldOf(3), 1);
const { facts, inventory, targets, nowMs } = world;
const newsIn = (next: ClusterFacts): readonly string[] =>
  [...nodesWithNewFacts(inventory, facts, next)].sort();

test('equal facts mark no node as changed', () => {
  expect(newsIn(facts)).toEqual([]);
  expect(
    newsIn({ ...facts, checks: new Map(facts.checks), connections: new Map(facts.connections) }),
  ).toEqual([]);
});

test('a new poll, snapshot, link state or clock reading marks its node as changed', () => {
  const [target] = targets.filter(({ node }) => node === 'node02');
  if (target === undefined) throw new Error('no target');
  const probed = seen(world, [{ kind: 'probe', check: target.id, result: fail(nowMs, 'refused') }]);
  expect(newsIn(probed.facts)).toEqual(['node02']);
  expect(newsIn(looked(world, 'node03', [unit('iam')]).facts)).toEqual(['node03']);
  const linked = seen(world, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: nowMs } },
  ]);
  expect(newsIn(linked.facts)).toEqual(['node01']);
  expect(newsIn({ ...facts, clocks: new Map([['node03', []]]) })).toEqual(['node03']);
});

test('an added check marks its node as changed', () => {
  const some = new Map([...facts.checks].filter(([, { target }]) => target.id !== targets.at(-1)?.id));
  expect([...nodesWithNewFacts(inventory, { ...facts, checks: some }, facts)]).toEqual(['node03']);
});

test('a new start time of the polls marks every node as changed', () => {
  expect(newsIn({ ...facts, startedAtMs: facts.startedAtMs - 1 })).toEqual(['node01', 'node02', 'node03']);
});
