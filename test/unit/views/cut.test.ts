/** Checks that every row of a confirmation that is longer than the screen can be reached. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cutTo } from '../../../src/views/confirm/confirmation.ts';
import type { Entry } from '../../../src/views/confirm/entry.ts';

const rowsOf = (labels: readonly string[]): readonly Entry[] =>
  labels.map((label, index) => ({
    label,
    text: `line ${index}.`,
    tone: label === 'runs' ? 'strong' : 'plain',
  }));

const textsOf = (rows: readonly Entry[]): readonly string[] => rows.map(({ text }) => text);

describe('the pages of a confirmation', () => {
  it('show every row within the space, with as many commands as fit on the first page', () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom('runs', 'quorum', 'meanwhile', 'first', ''), { maxLength: 30 }),
        fc.integer({ min: 1, max: 12 }),
        (labels, space) => {
          const all = rowsOf(labels);
          const pages = Array.from({ length: 40 }, (_, page) => cutTo(all, space, page, '↓'));
          expect(pages.every(({ rows, more }) => rows.length + (more === '' ? 0 : 1) <= space)).toBe(true);
          const told = new Set(pages.flatMap(({ rows }) => textsOf(rows)));
          expect(textsOf(all).filter((text) => !told.has(text))).toEqual([]);
          const commands = labels.filter((label) => label === 'runs');
          const seen = pages[0]?.rows.filter(({ label }) => label === 'runs') ?? [];
          expect(seen.length).toBeGreaterThanOrEqual(Math.min(commands.length, Math.max(1, space - 1)));
        },
      ),
    );
  });

  it('show how many lines remain and the key for them, and wrap around in both directions', () => {
    const at = (page: number) => {
      const { rows, more } = cutTo(rowsOf(['runs', 'first', '', '', '']), 3, page, '↓');
      return [...textsOf(rows), more];
    };
    expect(at(0)).toEqual(['line 0.', 'line 1.', '3 more lines: ↓']);
    expect(at(1)).toEqual(['line 2.', 'line 3.', '1 more line: ↓']);
    expect(at(2)).toEqual(['line 4.', 'end: ↓ shows the start']);
    expect(at(3)).toEqual(at(0));
    expect(at(-1)).toEqual(at(2));
  });

  it('begin with users and votes, but end with an entry that goes on at the next page', () => {
    const all = rowsOf(['runs', 'quorum', 'meanwhile', '', 'first', '', '']);
    const labelsIn = (space: number) => cutTo(all, space, 0, '↓').rows.map(({ label }) => label);
    expect(labelsIn(7)).toEqual(['meanwhile', '', 'quorum', 'runs', 'first', '', '']);
    expect(labelsIn(5)).toEqual(['meanwhile', '', 'quorum', 'runs']);
    expect(labelsIn(4)).toEqual(['quorum', 'runs', 'meanwhile']);
  });
});
