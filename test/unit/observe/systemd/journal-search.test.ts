/** Tries the patterns of a search on lines that systemd 257 has stored. Like journalctl, it compares bytes. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findRow } from '../../../../src/logs/filter-rows.ts';
import type { LogRow } from '../../../../src/logs/log-types.ts';
import { parseJournalLine } from '../../../../src/observe/journal/journal-line.ts';
import { literalPattern, tolerantPattern } from '../../../../src/observe/journal/journal-search.ts';

const FILE = new URL('../../../fixtures/systemd/journal-scripts-colours-257.out', import.meta.url);
const LINES = readFileSync(FILE, 'utf8').trim().split('\n');

/** Bytes beyond ASCII move to characters for private use, which have no case. */
const ofByte = (byte: number): string => String.fromCharCode(byte < 0x80 ? byte : 0xe000 + byte);

const onNode = (pattern: string): readonly number[] => {
  const source = tolerantPattern(pattern)
    .replace(/\\x([89a-f].)/gu, (_, hex) => ofByte(Number.parseInt(hex, 16)))
    .replaceAll(')*+', ')*');
  const messages = LINES.map((line) => [...Buffer.from(JSON.parse(line).MESSAGE)].map(ofByte).join(''));
  return messages.flatMap((message, index) => (new RegExp(source, 'i').test(message) ? [index] : []));
};

const inView = (text: string): readonly number[] =>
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
])('finds the text %j on the node and in the view', (text, lines) => {
  expect(onNode(literalPattern(text))).toEqual(lines);
  expect(inView(text)).toEqual(lines);
});

it.each([
  ['^fatal: +disk (?:quota|x)', [2]],
  ['échec|ОШЕЙКА', [1, 5]],
  ['disk[ :-]\\d{1,2}(?= quota)', [6]],
])('keeps the meaning of the pattern %j', (pattern, lines) => expect(onNode(pattern)).toEqual(lines));

it('sends a plain word without signs that a command filter refuses', () => {
  expect(tolerantPattern(literalPattern('oom_kill2'))).toBe('\\x6fom_kill2');
});
