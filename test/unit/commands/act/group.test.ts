import { describe, expect, it } from 'vitest';
import { type GroupFlags, groupOf } from '../../../../src/commands/act/group.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { isVerb, verbs } from '../../../../src/model/actions/verbs.ts';

const how = (verb: Verb, count: number, flags: Partial<GroupFlags> = {}): string => {
  const found = groupOf(verb, count, { rolling: false, allAtOnce: false, batch: undefined, ...flags });
  if (!found.ok) return `${found.refusal.message}. ${found.refusal.remedy}`;
  return found.group === undefined ? 'one' : `by ${found.group.batch}`;
};

describe('the batch size of an action', () => {
  it('is not needed for one target, with or without --rolling', () => {
    for (const verb of Object.keys(verbs).filter(isVerb)) expect(how(verb, 1)).toBe('one');
    expect(how('restart', 1, { rolling: true })).toBe('one');
  });

  it('needs a flag for several targets of restart, rerun and stop', () => {
    expect(how('restart', 3)).toBe(
      'this matches 3 targets. Add --rolling (one after the other) or --all-at-once.',
    );
    expect(how('rerun', 2)).toContain('this matches 2 targets');
    expect(how('stop', 3)).toBe('this matches 3 targets. Add --all-at-once to stop them all.');
  });

  it('needs no flag for several targets of start, reset-failed and bring-up', () => {
    for (const verb of ['start', 'reset-failed', 'bring-up'] as const) expect(how(verb, 3)).toBe('by 3');
  });

  it('comes from --rolling, --batch and --all-at-once', () => {
    expect(how('restart', 5, { rolling: true })).toBe('by 1');
    expect(how('restart', 5, { rolling: true, batch: '2' })).toBe('by 2');
    expect(how('restart', 5, { rolling: true, batch: '99' })).toBe('by 5');
    expect(how('restart', 5, { allAtOnce: true })).toBe('by 5');
    expect(how('stop', 5, { allAtOnce: true })).toBe('by 5');
  });

  it.each<[Verb, Partial<GroupFlags>, RegExp]>([
    ['restart', { rolling: true, allAtOnce: true }, /cannot be combined/],
    ['restart', { batch: '2' }, /--batch needs --rolling/],
    ['restart', { rolling: true, batch: '0' }, /not a number/],
    ['restart', { rolling: true, batch: '-1' }, /not a number/],
    ['restart', { rolling: true, batch: '1.5' }, /not a number/],
    ['stop', { rolling: true }, /--rolling does not work with stop/],
    ['start', { rolling: true }, /--rolling does not work with start/],
  ])('is refused for %s with %j', (verb, flags, said) => {
    expect(how(verb, 3, flags)).toMatch(said);
  });
});
