/** Decides how an action on several targets runs: one after the other, some at a time, or all at once. Pure. */

import type { Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Refusal } from './args.ts';

export type Group = {
  /** How many at a time. */
  readonly batch: number;
};

export type GroupFlags = {
  readonly rolling: boolean;
  readonly allAtOnce: boolean;
  readonly batch: string | undefined;
};

export type ParsedGroup =
  | {
      readonly ok: true;
      /** Undefined: there is one target. */
      readonly group: Group | undefined;
    }
  | { readonly ok: false; readonly refusal: Refusal };

const refused = (message: string, remedy: string): ParsedGroup => ({
  ok: false,
  refusal: { message, remedy },
});

/**
 * Checks the flags. A verb that interrupts services needs --rolling or --all-at-once for several targets, so that a
 * slip does not take them all down.
 */
export const groupOf = (
  verb: Verb,
  count: number,
  { rolling, allAtOnce, batch }: GroupFlags,
): ParsedGroup => {
  const { interrupts, leavesDown } = verbs[verb];
  if (rolling && allAtOnce)
    return refused('--rolling and --all-at-once cannot be combined', 'Remove one of them.');
  if (batch !== undefined && !rolling) return refused('--batch needs --rolling', 'Add --rolling.');
  const size = batch === undefined ? 1 : /^[1-9]\d{0,3}$/u.test(batch) ? Number(batch) : undefined;
  if (size === undefined)
    return refused('--batch is not a number', 'Write a whole number from 1, as in --batch 2.');
  if (rolling && (leavesDown || !interrupts)) {
    return refused(
      `--rolling does not work with ${verb}`,
      'It works with restart and rerun. Remove --rolling.',
    );
  }
  if (count === 1) return { ok: true, group: undefined };
  if (interrupts && !rolling && !allAtOnce) {
    return refused(
      `this matches ${count} targets`,
      leavesDown
        ? 'Add --all-at-once to stop them all.'
        : 'Add --rolling (one after the other) or --all-at-once.',
    );
  }
  return { ok: true, group: { batch: rolling ? Math.min(size, count) : count } };
};
