/** Tests how the flags of an action command, such as `plasmatop restart`, set its batch size and confirm it. */

import { describe, expect, it } from 'vitest';
import { chooseBatch } from '../../../../src/commands/act/act.ts';
import { consentFor } from '../../../../src/commands/act/plan-and-run.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { VERBS } from '../../../../src/model/actions/verbs.ts';
import { resultOrRefusalText } from '../../../helpers/refusal.ts';

type BatchFlags = Parameters<typeof chooseBatch>[2];

/** Returns "by N" for a batch size of N with `count` targets, or the text of the refusal. */
const batchOrRefusal = (verb: Verb, count: number, flags: BatchFlags = {}): string =>
  resultOrRefusalText(() => `by ${chooseBatch(verb, count, flags)}`);

describe('the batch size of an action', () => {
  it('is 1 for one target, with or without --rolling', () => {
    for (const verb of VERBS) expect(batchOrRefusal(verb, 1)).toBe('by 1');
    expect(batchOrRefusal('restart', 1, { rolling: true })).toBe('by 1');
  });

  it('needs a flag for several targets of restart, rerun and stop', () => {
    expect(batchOrRefusal('restart', 3)).toBe(
      'this matches 3 targets. Add --rolling (one after the other) or --all-at-once.',
    );
    expect(batchOrRefusal('rerun', 2)).toContain('this matches 2 targets');
    expect(batchOrRefusal('stop', 3)).toBe('this matches 3 targets. Add --all-at-once to stop them all.');
  });

  it('needs no flag for several targets of start, reset-failed and bring-up', () => {
    for (const verb of ['start', 'reset-failed', 'bring-up'] as const)
      expect(batchOrRefusal(verb, 3)).toBe('by 3');
  });

  it('is one for a reload, without a flag', () => {
    expect(batchOrRefusal('reload', 3)).toBe('by 1');
  });

  it('comes from --rolling, --batch and --all-at-once', () => {
    expect(batchOrRefusal('restart', 5, { rolling: true })).toBe('by 1');
    expect(batchOrRefusal('restart', 5, { rolling: true, batch: 2 })).toBe('by 2');
    expect(batchOrRefusal('restart', 5, { rolling: true, batch: 99 })).toBe('by 5');
    expect(batchOrRefusal('restart', 5, { 'all-at-once': true })).toBe('by 5');
    expect(batchOrRefusal('stop', 5, { 'all-at-once': true })).toBe('by 5');
  });

  it.each<[Verb, BatchFlags, RegExp]>([
    ['restart', { rolling: true, 'all-at-once': true }, /cannot be combined/],
    ['restart', { batch: 2 }, /--batch needs --rolling/],
    ['stop', { rolling: true }, /--rolling does not work with stop/],
    ['start', { rolling: true }, /--rolling does not work with start/],
  ])('is refused for %s with %j', (verb, flags, expectedError) => {
    expect(batchOrRefusal(verb, 3, flags)).toMatch(expectedError);
  });
});

describe('the confirmation of an action', () => {
  type ConsentFlags = { readonly yes?: boolean; readonly confirm?: string; readonly canPrompt?: boolean };
  /** Returns whether consent is given, must be prompted for, or is missing, if the plan requires this name. */
  const consentState = (requiredName: string | undefined, flags: ConsentFlags): string => {
    const consent = consentFor(requiredName, ['chainfire'], flags, flags.canPrompt ?? false);
    return typeof consent === 'string' ? consent : 'missing';
  };

  it('accepts --yes, except when a name must be typed', () => {
    expect(consentState(undefined, { yes: true })).toBe('given');
    expect(consentState('chainfire', { yes: true })).toBe('missing');
    expect(consentState('chainfire', { yes: true, canPrompt: true })).toBe('ask');
  });

  it('accepts --confirm only with the right name, whether or not a name is required', () => {
    expect(consentState('chainfire', { confirm: 'chainfire' })).toBe('given');
    expect(consentState(undefined, { confirm: 'chainfire' })).toBe('given');
    expect(consentState('chainfire', { confirm: 'iam' })).toBe('missing');
    expect(consentState(undefined, { confirm: 'iam', yes: true, canPrompt: true })).toBe('missing');
  });

  it('is prompted for on a terminal, and otherwise refused with the flag to add', () => {
    expect(consentState(undefined, { canPrompt: true })).toBe('ask');
    expect(consentState(undefined, {})).toBe('missing');
    expect(consentFor('chainfire', ['chainfire'], {}, false)).toMatchObject({
      remedy: expect.stringContaining('--confirm chainfire') as unknown,
    });
  });
});
