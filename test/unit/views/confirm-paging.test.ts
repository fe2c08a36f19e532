/** Checks that every row of a confirmation that is longer than the screen can be reached. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { pageOfEntries } from '../../../src/views/confirm/confirmation.ts';
import type { Entry } from '../../../src/views/confirm/entry.ts';

const numberedEntries = (length: number): readonly Entry[] =>
  Array.from({ length }, (_, index) => ({ label: '', text: `line ${index}`, tone: 'plain' }));

describe('the pages of a confirmation', () => {
  it('the pages of a confirmation each fit the available rows, and together show every entry', async () => {
    await fc.assert(
      fc.property(
        fc.nat(30),
        fc.nat(8),
        fc.integer({ min: 1, max: 12 }),
        (length, pinnedCount, availableRows) => {
          const entries = numberedEntries(length);
          const pages = Array.from({ length: 40 }, (_, page) =>
            pageOfEntries(entries, pinnedCount, availableRows, page, '↓'),
          );
          expect(pages.every((rows) => rows.length <= availableRows)).toBe(true);
          expect(entries.filter((row) => !pages.flat().includes(row))).toEqual([]);
        },
      ),
    );
  });

  it('the pages of a confirmation repeat the pinned entry, count the remaining lines, and wrap around in both directions', () => {
    /** Pages through six entries in four rows. The last entry is pinned, as the command is in a real dialog. */
    const textsOnPage = (page: number) =>
      pageOfEntries(numberedEntries(6), 1, 4, page, '↓').map(({ text }) => text);
    expect(textsOnPage(0)).toEqual(['line 0', 'line 1', '↓ shows 3 more lines', 'line 5']);
    expect(textsOnPage(2)).toEqual(['line 4', '↓ returns to the start', 'line 5']);
    expect(textsOnPage(3)).toEqual(textsOnPage(0));
    expect(textsOnPage(-1)).toEqual(textsOnPage(2));
  });
});
