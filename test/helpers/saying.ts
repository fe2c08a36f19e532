/** Matches a reason by its text: `toMatchObject({ reason: saying('slow 812 ms') })`. */
import { expect } from 'vitest';
import { reasonText } from '../../src/diagnose/reasons/text.ts';
import type { Reason } from '../../src/model/reason.ts';

expect.extend({
  saying(reason: Reason | undefined, words: string | RegExp) {
    const text = reasonText(reason);
    return {
      pass: typeof words === 'string' ? text === words : words.test(text),
      message: () => `expected the reason to say "${words}", and it says "${text}"`,
    };
  },
});

/** Matches any reason with this text. */
export const saying = (words: string | RegExp): Reason =>
  (expect as unknown as { readonly saying: (words: string | RegExp) => Reason }).saying(words);
