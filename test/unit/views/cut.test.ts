/** Checks that every row of a confirmation that is longer than the screen can be reached. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { pageOfEntries } from '../../../src/views/confirm/confirmation.ts';
import type { Entry } from '../../../src/views/confirm/entry.ts';

const rowsOf = (length: number): readonly Entry[] =>
  Array.from({ length }, (_, index) => ({ label: '', text: `line ${index}`, tone: 'plain' }));

describe('the pages of a confirmation', () => {
  it('show every row within the space', () => {
    fc.assert(
      fc.property(fc.nat(30), fc.nat(8), fc.integer({ min: 1, max: 12 }), (length, pinned, space) => {
        const all = rowsOf(length);
        const pages = Array.from({ length: 40 }, (_, page) => pageOfEntries(all, pinned, space, page, '↓'));
        expect(pages.every((rows) => rows.length <= space)).toBe(true);
        expect(all.filter((row) => !pages.flat().includes(row))).toEqual([]);
      }),
    );
  });

  it('keep the command, say how many lines remain, and wrap around in both directions', () => {
    const at = (page: number) => pageOfEntries(rowsOf(6), 1, 4, page, '↓').map(({ text }) => text);
    expect(at(0)).toEqual(['line 0', 'line 1', '↓ shows 3 more lines', 'line 5']);
    expect(at(2)).toEqual(['line 4', '↓ returns to the start', 'line 5']);
    expect(at(3)).toEqual(at(0));
    expect(at(-1)).toEqual(at(2));
  });
});
