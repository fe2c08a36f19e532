/** Tests the layout of the plain-text tables that commands print. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { tableLines } from '../../../src/commands/table-lines.tsx';
import { caseCount } from '../../helpers/cases.ts';

describe('a printed table', () => {
  it('a long table cell stays on one line by default, and wraps when the table is given a width', () => {
    const longText = 'word '.repeat(200).trim();
    expect(tableLines([['a', longText]])).toEqual([`a  ${longText}`]);
    expect(tableLines([['a', longText]], { columns: 30, indent: 2 }).slice(0, 2)).toEqual([
      '  a  word word word word word',
      '     word word word word word',
    ]);
  });

  it('the last column is not wrapped when the other columns already fill the table width', () => {
    const name = 'n'.repeat(50);
    expect(tableLines([[name, 'is long']], { columns: 40 })).toEqual([`${name}  is long`]);
  });

  it('a table with arbitrary cell text prints one line per row and no control characters', async () => {
    const cell = fc.oneof(
      fc.string({ unit: 'grapheme' }),
      fc.constantFrom('\u001b[31mred', 'a\nb', '\u001b]0;title\u0007', '\u009b2J', '障害', '👩‍👩‍👧', ''),
    );
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.constant('name'), cell, cell), { maxLength: 4 }), (rows) => {
        const lines = tableLines(rows);
        expect(lines).toHaveLength(rows.length);
        expect(lines.join('')).not.toMatch(/\p{Control}/u);
      }),
      { numRuns: caseCount(100) },
    );
  });

  it('table columns stay aligned when a cell contains double-width characters', () => {
    const rows = [
      ['障害', '', 'wide'],
      ['a', '0:06', 'recovered in 6 s'],
    ];
    const lines = tableLines(rows, { indent: 2 });
    expect(lines).toEqual(['  障害        wide', '  a     0:06  recovered in 6 s']);
  });
});
