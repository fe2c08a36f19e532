/**
 * Tests how the lab's end-to-end tests (stories) are sharded across CI jobs. The three tests of this file serve as
 * input, and each must land in a different one of three shards.
 */

import { describe, expect, it, type RunnerTestCase } from 'vitest';
import { isInPart } from '../lab/parts.ts';

const usedShards: string[] = [];

const expectOneUnusedShard = ({ task }: { readonly task: Readonly<RunnerTestCase> }): void => {
  const shards = ['1/3', '2/3', '3/3'].filter((shard) => isInPart(task, shard));
  expect(shards).toHaveLength(1);
  expect(usedShards).not.toContain(shards[0]);
  usedShards.push(...shards);
  expect(isInPart(task)).toBe(true);
  expect(() => isInPart(task, '4/3')).toThrow('4/3');
};

it('assigns the first test to exactly one of three shards', expectOneUnusedShard);

describe('sharding inside a describe block', () => {
  it(
    'sharding assigns the second test of a file to a different shard than the first test',
    expectOneUnusedShard,
  );
  it(
    'sharding assigns the third test of a file to the shard that runs neither the first nor the second test',
    expectOneUnusedShard,
  );
});
