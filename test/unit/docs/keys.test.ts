/** Compares the keys that the documentation names with the key table. */
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { BINDINGS } from '../../../src/state/keys/bindings.ts';
import { chordLabel } from '../../../src/state/keys/chords.ts';
import { isFixed } from '../../../src/state/keys/remap.ts';

const read = (page: string): string => readFileSync(page, 'utf8');
const codesIn = (text: string): string[] => [...text.matchAll(/`([^`\n]+)`/gu)].map(([, code = '']) => code);
const listed = read('docs/keys.md')
  .split('\n')
  .flatMap((line) => codesIn(line.split('|')[1] ?? ''));

it('lists each key of the views once in docs/keys.md', () => {
  const keys = BINDINGS.filter((binding) => !isFixed(binding)).flatMap(({ chords }) => chords);
  expect(listed).toEqual(expect.arrayContaining(keys.map((chord) => chordLabel(chord))));
  expect(listed).toEqual([...new Set(listed)]);
});

it('names no letter and no entry of the palette that the console lacks', () => {
  const named = globSync(['README.md', 'CHANGELOG.md', 'docs/*.md'])
    .flatMap((page) => codesIn(read(page)))
    .filter((code) => /^(?:[A-Za-z]|:[a-z -]+|Ctrl-.)$/u.test(code));
  expect(named).toContain(':impact');
  expect(named.filter((key) => !listed.includes(key))).toEqual([]);
});
