/** Tests which nodes count as changed between two sets of facts, so that only those are evaluated again. */

import { expect, test } from 'vitest';
import { nodesWithNewFacts } from '../../../../src/diagnose/health/verdict-cache.ts';
import type { ClusterFacts } from '../../../../src/model/cluster.ts';
import {
  afterPolls,
  failingProbe,
  makeUnit,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const world = afterPolls(worldWithNodes(3), 1);
const { facts, inventory, targets, nowMs } = world;
const changedNodes = (next: ClusterFacts): readonly string[] =>
  [...nodesWithNewFacts(inventory, facts, next)].sort();

test('equal facts mark no node as changed', () => {
  expect(changedNodes(facts)).toEqual([]);
  expect(
    changedNodes({ ...facts, checks: new Map(facts.checks), connections: new Map(facts.connections) }),
  ).toEqual([]);
});

test('a new poll, snapshot, ssh state or clock reading marks its node as changed', () => {
  const [target] = targets.filter(({ node }) => node === 'node02');
  if (target === undefined) throw new Error('no target');
  const probed = withObservations(world, [
    { kind: 'probe', check: target.id, result: failingProbe(nowMs, 'refused') },
  ]);
  expect(changedNodes(probed.facts)).toEqual(['node02']);
  expect(changedNodes(withSnapshot(world, 'node03', [makeUnit('iam')]).facts)).toEqual(['node03']);
  const connected = withObservations(world, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: nowMs } },
  ]);
  expect(changedNodes(connected.facts)).toEqual(['node01']);
  expect(changedNodes({ ...facts, clocks: new Map([['node03', []]]) })).toEqual(['node03']);
});

test('an added check marks its node as changed', () => {
  const allButLastCheck = new Map(
    [...facts.checks].filter(([, { target }]) => target.id !== targets.at(-1)?.id),
  );
  expect([...nodesWithNewFacts(inventory, { ...facts, checks: allButLastCheck }, facts)]).toEqual(['node03']);
});

test('a new start time of the polls marks every node as changed', () => {
  expect(changedNodes({ ...facts, startedAtMs: facts.startedAtMs - 1 })).toEqual([
    'node01',
    'node02',
    'node03',
  ]);
});
