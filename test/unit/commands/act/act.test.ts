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
  it('an action on one target has a batch size of 1, with or without --rolling', () => {
    for (const verb of VERBS) expect(batchOrRefusal(verb, 1)).toBe('by 1');
    expect(batchOrRefusal('restart', 1, { rolling: true })).toBe('by 1');
  });

  it('a restart, rerun or stop of several targets is refused without a flag such as --all-at-once', () => {
    expect(batchOrRefusal('restart', 3)).toBe(
      'this matches 3 targets. Add --rolling (one after the other) or --all-at-once.',
    );
    expect(batchOrRefusal('rerun', 2)).toContain('this matches 2 targets');
    expect(batchOrRefusal('stop', 3)).toBe('this matches 3 targets. Add --all-at-once to stop them all.');
  });

  it('start, reset-failed and bring-up act on all their targets at once, without needing a flag', () => {
    for (const verb of ['start', 'reset-failed', 'bring-up'] as const)
      expect(batchOrRefusal(verb, 3)).toBe('by 3');
  });

  it('a reload of several targets takes one target at a time by default', () => {
    expect(batchOrRefusal('reload', 3)).toBe('by 1');
  });

  it('--rolling, --batch and --all-at-once set the batch size of an action', () => {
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
  ])(
    'an invalid combination of verb and batch flags is refused (verb: %s, flags: %j)',
    (verb, flags, expectedError) => {
      expect(batchOrRefusal(verb, 3, flags)).toMatch(expectedError);
    },
  );
});

describe('the confirmation of an action', () => {
  type ConsentFlags = { readonly yes?: boolean; readonly confirm?: string; readonly canPrompt?: boolean };
  /** Returns whether consent is given, must be prompted for, or is missing, if the plan requires this name. */
  const consentState = (requiredName: string | undefined, flags: ConsentFlags): string => {
    const consent = consentFor(requiredName, ['chainfire'], flags, flags.canPrompt ?? false);
    return typeof consent === 'string' ? consent : 'missing';
  };

  it('--yes confirms an action, unless the action requires a typed name', () => {
    expect(consentState(undefined, { yes: true })).toBe('given');
    expect(consentState('chainfire', { yes: true })).toBe('missing');
    expect(consentState('chainfire', { yes: true, canPrompt: true })).toBe('ask');
  });

  it('--confirm is accepted with the right name and rejected with a wrong name, whether or not the action requires a name', () => {
    expect(consentState('chainfire', { confirm: 'chainfire' })).toBe('given');
    expect(consentState(undefined, { confirm: 'chainfire' })).toBe('given');
    expect(consentState('chainfire', { confirm: 'iam' })).toBe('missing');
    expect(consentState(undefined, { confirm: 'iam', yes: true, canPrompt: true })).toBe('missing');
  });

  it('an unconfirmed action prompts on a terminal, and is otherwise refused with a hint about the flag to add', () => {
    expect(consentState(undefined, { canPrompt: true })).toBe('ask');
    expect(consentState(undefined, {})).toBe('missing');
    expect(consentFor('chainfire', ['chainfire'], {}, false)).toMatchObject({
      remedy: expect.stringContaining('--confirm chainfire') as unknown,
    });
  });
});
