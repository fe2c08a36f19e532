/** Checks how the stories are divided into parts. The tests of this file stand in for stories. */
import { describe, expect, it, type RunnerTestCase } from 'vitest';
import { isInPart } from '../lab/parts.ts';

const taken: string[] = [];

const expectOneNewPart = ({ task }: { readonly task: Readonly<RunnerTestCase> }): void => {
  const parts = ['1/3', '2/3', '3/3'].filter((part) => isInPart(task, part));
  expect(parts).toHaveLength(1);
  expect(taken).not.toContain(parts[0]);
  taken.push(...parts);
  expect(isInPart(task)).toBe(true);
  expect(() => isInPart(task, '4/3')).toThrow('4/3');
};

it('puts a story into exactly one part', expectOneNewPart);

describe('within a group', () => {
  it('puts the second story into another part', expectOneNewPart);
  it('puts the third story into the remaining part', expectOneNewPart);
});
