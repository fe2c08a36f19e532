/** Provides an asymmetric matcher that compares a reason by its displayed text, for use in `toMatchObject`. */

import { expect } from 'vitest';
import { reasonText } from '../../src/diagnose/reasons/text.ts';
import type { Reason } from '../../src/model/reason.ts';

expect.extend({
  reasonWithText(reason: Reason | undefined, expected: string | RegExp) {
    const text = reasonText(reason);
    return {
      pass: typeof expected === 'string' ? text === expected : expected.test(text),
      message: () => `expected the reason to say "${expected}", and it says "${text}"`,
    };
  },
});

/** Matches any reason with this text. */
export const reasonWithText = (expected: string | RegExp): Reason =>
  (expect as unknown as { readonly reasonWithText: (expected: string | RegExp) => Reason }).reasonWithText(
    expected,
  );
