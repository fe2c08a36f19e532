/** Compares the keys that the documentation names with the key table. */
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { BINDINGS } from '../../../src/state/keys/bindings.ts';
import { chordLabel } from '../../../src/state/keys/chords.ts';
import { isFixed } from '../../../src/state/keys/remap.ts';

const read = (page: string): string => readFileSync(page, 'utf8');
const codeSpansIn = (text: string): string[] =>
  [...text.matchAll(/`([^`\n]+)`/gu)].map(([, code = '']) => code);
/** The keys in the first column of the tables in docs/keys.md. */
const documentedKeys = read('docs/keys.md')
  .split('\n')
  .flatMap((line) => codeSpansIn(line.split('|')[1] ?? ''));

it('lists each key of the views once in docs/keys.md', () => {
  const keys = BINDINGS.filter((binding) => !isFixed(binding)).flatMap(({ chords }) => chords);
  expect(documentedKeys).toEqual(expect.arrayContaining(keys.map((chord) => chordLabel(chord))));
  expect(documentedKeys).toEqual([...new Set(documentedKeys)]);
});

it('the documentation mentions only keys and palette commands that docs/keys.md lists', () => {
  const mentionedKeys = globSync(['README.md', 'CHANGELOG.md', 'docs/*.md'])
    .flatMap((page) => codeSpansIn(read(page)))
    .filter((code) => /^(?:[A-Za-z]|:[a-z -]+|Ctrl-.)$/u.test(code));
  expect(mentionedKeys).toContain(':impact');
  expect(mentionedKeys.filter((key) => !documentedKeys.includes(key))).toEqual([]);
});
