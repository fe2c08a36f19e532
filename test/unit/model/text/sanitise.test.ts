/** Tests the removal of terminal escape sequences and invisible characters from untrusted text. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sanitiseBlock, sanitiseLine } from '../../../../src/model/text/sanitise.ts';

/** Characters that could move the cursor, change a mode, or reorder or hide text. */
const DANGEROUS_CHARACTER =
  /[\x00-\x09\x0b-\x1f\x7f-\x9f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/u;

const hostileText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc
    .array(
      fc.oneof(
        fc.string(),
        fc.constantFrom(
          '\x1b[2J',
          '\x1b]52;c;cm0gLXJm\x07',
          '\x1bP1$q\x1b\\',
          '\x1b_G\x1b\\',
          '\x1b^x\x1b\\',
          '\x1bXx\x1b\\',
          '\x9b31m',
          '\x9d0;title\x9c',
          '\u202e',
          '\r\n',
          '\ud800',
          '\x1bc',
          '\x1b]8;;http://x\x07',
        ),
      ),
    )
    .map((parts) => parts.join('')),
);

describe('sanitiseLine', () => {
  it('leaves ordinary text unchanged', () => {
    expect(sanitiseLine('connect ECONNREFUSED 10.0.0.2:2379')).toBe('connect ECONNREFUSED 10.0.0.2:2379');
    expect(sanitiseLine('名前 naïve ✓')).toBe('名前 naïve ✓');
  });

  it('replaces a control sequence and its payload with a dot', () => {
    expect(sanitiseLine('a\x1b[31mred\x1b[0m')).toBe('a·red·');
    expect(sanitiseLine('x\x1b]52;c;cm0gLXJm\x07y')).toBe('x·y');
    expect(sanitiseLine('x\x1bPpayload\x1b\\y')).toBe('x·y');
    expect(sanitiseLine('x\x9b2Jy')).toBe('x·y');
    expect(sanitiseLine('exe\u202egpj')).toBe('exe·gpj');
  });

  it('replaces invisible characters with a dot, and drops emoji modifiers and variation selectors', () => {
    expect(sanitiseLine('a\u3164b\u115fc\uffa0d\u034fe')).toBe('a·b·c·d·e');
    expect(sanitiseLine('done 👍🏽 ⚠️ 1️⃣')).toBe('done 👍 ⚠ 1\u20e3');
  });

  it('returns one line, so that no second line can be forged', () => {
    expect(sanitiseLine('one\r\ntwo\u2028three')).toBe('one two·three');
  });

  it('truncates long text with an ellipsis', () => {
    expect(sanitiseLine('abcdef', 4)).toBe('abc…');
    expect(sanitiseLine('x'.repeat(5_000_000), 10)).toHaveLength(10);
  });

  it('removes every dangerous character', async () => {
    await fc.assert(
      fc.property(hostileText, fc.integer({ min: 1, max: 60 }), (text, max) => {
        const clean = sanitiseLine(text, max);
        expect(clean).not.toMatch(DANGEROUS_CHARACTER);
        expect(clean).not.toContain('\n');
        expect(clean.isWellFormed()).toBe(true);
        expect(clean.length).toBeLessThanOrEqual(max);
      }),
    );
  });

  it('changes nothing when it is applied again', async () => {
    await fc.assert(
      fc.property(hostileText, (text) => sanitiseLine(sanitiseLine(text)) === sanitiseLine(text)),
    );
  });
});

describe('sanitiseBlock', () => {
  it.each(['\x90', '\x98', '\x9d', '\x9e', '\x9f'])(
    'treats repeated unterminated sequence introducers %j as one sequence',
    (start) => {
      const unclosed = `${start.repeat(65_536)}\x1bx`;
      expect(sanitiseBlock(unclosed, 65_536)).toBe('··');
      expect(sanitiseBlock(unclosed.repeat(4), 262_152)).toBe('········');
    },
  );

  it('removes an unclosed sequence only up to the next escape', () => {
    expect(sanitiseBlock('a\x1b]0;title\x1b[31mred')).toBe('a··red');
    expect(sanitiseBlock('a\x1b]0;title')).toBe('a·');
  });

  it('keeps lines and turns CRLF into LF', () => {
    expect(sanitiseBlock('{\r\n\t"a": 1\n}')).toBe('{\n  "a": 1\n}');
  });

  it('removes every dangerous character except line feeds', async () => {
    await fc.assert(
      fc.property(hostileText, (text) => {
        const clean = sanitiseBlock(text, 200);
        expect(clean).not.toMatch(DANGEROUS_CHARACTER);
        expect(clean.isWellFormed()).toBe(true);
        expect(clean.length).toBeLessThanOrEqual(200);
      }),
    );
  });
});
