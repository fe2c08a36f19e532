/**
 * Tests that a log search finds the same lines on the node (`journalctl --grep`) as in the log view. The fixture,
 * from systemd 257, has non-Latin text and colour codes.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findRow } from '../../../../src/logs/filter-rows.ts';
import type { LogRow } from '../../../../src/logs/log-types.ts';
import { parseJournalLine } from '../../../../src/observe/journal/journal-line.ts';
import { literalPattern, tolerantPattern } from '../../../../src/observe/journal/journal-search.ts';

const FILE = new URL('../../../fixtures/systemd/journal-scripts-colours-257.out', import.meta.url);
const LINES = readFileSync(FILE, 'utf8').trim().split('\n');

/** Bytes beyond ASCII move to characters for private use, which have no case. */
const characterForByte = (byte: number): string => String.fromCharCode(byte < 0x80 ? byte : 0xe000 + byte);

/** Emulates the bytewise matching of `journalctl --grep`. Returns the indexes of the matching lines. */
const journalctlMatches = (pattern: string): readonly number[] => {
  const source = tolerantPattern(pattern)
    .replace(/\\x([89a-f].)/gu, (_, hex) => characterForByte(Number.parseInt(hex, 16)))
    .replaceAll(')*+', ')*');
  const messages = LINES.map((line) =>
    [...Buffer.from(JSON.parse(line).MESSAGE)].map(characterForByte).join(''),
  );
  return messages.flatMap((message, index) => (new RegExp(source, 'i').test(message) ? [index] : []));
};

const logViewMatches = (text: string): readonly number[] =>
  LINES.flatMap((json, index) => {
    const row = { kind: 'line', ...parseJournalLine(json, { has: () => true }) } as LogRow;
    return findRow([row], text, 0, 1) === undefined ? [] : [index];
  });

it.each([
  ['ошибка', [0, 3]],
  ['ÉCHEC DE', [1]],
  ['ΛΆΘΟΣ', [4]],
  ['fatal', [2, 6]],
  ['fatal: quota', []],
  ['fatal: disk quota gone', [2]],
])('finds the same lines for %j with journalctl --grep and in the log view', (text, lines) => {
  expect(journalctlMatches(literalPattern(text))).toEqual(lines);
  expect(logViewMatches(text)).toEqual(lines);
});

it.each([
  ['^fatal: +disk (?:quota|x)', [2]],
  ['échec|ОШЕЙКА', [1, 5]],
  ['disk[ :-]\\d{1,2}(?= quota)', [6]],
])(
  'the regular expression %j keeps its meaning when it is converted for journalctl --grep',
  (pattern, lines) => expect(journalctlMatches(pattern)).toEqual(lines),
);

it('encodes a plain search word without characters that an ssh command filter would refuse', () => {
  expect(tolerantPattern(literalPattern('oom_kill2'))).toBe('\\x6fom_kill2');
});
