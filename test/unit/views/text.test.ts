/** Tests measuring, clipping and wrapping of text by terminal columns, including wide and combining characters. */

import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { clip, clipAtClause, width, wrap } from '../../../src/views/text.ts';

const mixedWidthText = fc.string({
  unit: fc.constantFrom('a', 'Z', '7', ' ', '障', '害', 'é', 'e\u0301', '●', '…', '👍'),
});

describe('width', () => {
  it('returns the same number of terminal columns as the string-width package', async () => {
    await fc.assert(fc.property(mixedWidthText, (text) => width(text) === stringWidth(text)));
    await fc.assert(
      fc.property(
        fc.string({ unit: fc.constantFrom(...'az09 ●◐◌◔✖⊘·▸▾❯─│–…▏▁▂▃▄▅▆▇█┌┐└┘├━┄→✓') }),
        (text) => {
          return width(text) === stringWidth(text);
        },
      ),
    );
  });
});

describe('clip', () => {
  it('never exceeds the given columns', async () => {
    await fc.assert(
      fc.property(mixedWidthText, fc.nat(30), (text, columns) => width(clip(text, columns)) <= columns),
    );
  });

  it('leaves text that fits unchanged', async () => {
    await fc.assert(fc.property(mixedWidthText, (text) => clip(text, width(text)) === text));
  });

  it('ends clipped text with an ellipsis, unless only spaces were removed', () => {
    expect(clip('chainfire', 6)).toBe('chain…');
    expect(clip('chain      ', 6)).toBe('chain ');
    expect(clip('障害が発生', 5)).toBe('障害…');
  });
});

describe('wrap', () => {
  it('keeps every word and makes no line too long', async () => {
    await fc.assert(
      fc.property(mixedWidthText, fc.integer({ min: 2, max: 30 }), (text, columns) => {
        const lines = wrap(text, columns);
        expect(lines.every((line) => width(line) <= columns)).toBe(true);
        expect(lines.join('').replaceAll(' ', '')).toBe(text.replaceAll(' ', ''));
      }),
    );
  });

  it('wrap breaks lines at spaces, splits a word longer than a line, and keeps a number with its unit', () => {
    expect(wrap('New VMs are down', 9)).toEqual(['New VMs', 'are down']);
    expect(wrap('abcdefgh ij', 5)).toEqual(['abcde', 'fgh', 'ij']);
    expect(wrap('active for 8 s', 12)).toEqual(['active for', '8 s']);
    expect(wrap('took 812 ms so far', 9)).toEqual(['took', '812 ms so', 'far']);
    expect(wrap('node 8 sorted', 7)).toEqual(['node 8', 'sorted']);
  });
});

describe('clipAtClause', () => {
  it('ends with a whole clause, unless that leaves less than half of the columns', () => {
    expect(clipAtClause('degraded 2/3, 1 unknown', 23)).toBe('degraded 2/3, 1 unknown');
    expect(clipAtClause('degraded 2/3, 1 unknown', 22)).toBe('degraded 2/3…');
    expect(clipAtClause('degraded 2/3, 1 unknown', 13)).toBe('degraded 2/3…');
    expect(clipAtClause('iam: blocked by flaredb', 16)).toBe('iam: blocked by…');
  });

  it('is never wider than the columns', async () => {
    const clauses = fc.array(mixedWidthText).map((parts) => parts.join(', '));
    await fc.assert(
      fc.property(clauses, fc.nat(30), (text, columns) => width(clipAtClause(text, columns)) <= columns),
    );
  });
});
