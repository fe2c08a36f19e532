/** Tests the matching and ranking of the fuzzy search. */
import { describe, expect, it } from 'vitest';
import { fuzzySearch } from '../../../../src/model/text/fuzzy.ts';

const NAMES = [
  'restart chainfire on node01',
  'restart chainfire on node02',
  'stop chainfire on node02',
  'restart iam on node02',
  'chainfire',
];
const search = (query: string, weight: (name: string) => number = () => 1): readonly string[] =>
  fuzzySearch(query, NAMES, (name) => name, weight).map(({ item }) => item);

describe('fuzzy search', () => {
  it('fuzzy search finds an entry from a few letters of each word, with the words in any order', () => {
    expect(search('rest chain n2')).toEqual(['restart chainfire on node02']);
    expect(search('restart chainfire@node02')).toEqual(['restart chainfire on node02']);
    expect(search('n2 chain rest')).toEqual(['restart chainfire on node02']);
    expect(search('CHAIN N2')).toEqual(['restart chainfire on node02', 'stop chainfire on node02']);
  });

  it('fuzzy search puts the best match first and keeps the order of equally good matches', () => {
    expect(search('chainfire')[0]).toBe('chainfire');
    expect(search('rest chain')).toEqual(['restart chainfire on node01', 'restart chainfire on node02']);
    expect(search('')).toEqual(NAMES);
    expect(search('  ')).toEqual(NAMES);
  });

  it('fuzzy search puts a match with a lower weight further down', () => {
    const weightOf = (name: string): number => (name === 'chainfire' ? 0.1 : 1);
    expect(search('chainfire', weightOf).at(-1)).toBe('chainfire');
  });

  it('fuzzy search returns the positions of the matched letters', () => {
    const [hit] = fuzzySearch(
      'rest chain n2',
      NAMES,
      (name) => name,
      () => 1,
    );
    const letters = hit?.positions.map((index) => hit.item[index]).join('');
    expect(letters).toBe('restchainn2');
  });

  it('fuzzy search finds nothing if a word does not match, even for input that would slow down a regular expression', () => {
    expect(search('zebra')).toEqual([]);
    expect(search('rest zebra')).toEqual([]);
    const text = 'a'.repeat(60);
    expect(
      fuzzySearch(
        `${'a'.repeat(79)}b`,
        [text, `${text}b`],
        (name) => name,
        () => 1,
      ),
    ).toEqual([]);
    expect(
      fuzzySearch(
        '(a+)+$ .*[[',
        NAMES,
        (name) => name,
        () => 1,
      ),
    ).toEqual([]);
  });
});

describe('fuzzy search for one word', () => {
  const searchIn = (query: string, names: readonly string[]): readonly string[] =>
    fuzzySearch(
      query,
      names,
      (name) => name,
      () => 1,
    ).map(({ item }) => item);

  it('fuzzy search ranks whole words first, then beginnings, parts and scattered letters', () => {
    expect(searchIn('iam', ['x-iam', 'miami', 'iambic', 'iam', 'inactive-monitor'])).toEqual([
      'iam',
      'iambic',
      'x-iam',
      'miami',
      'inactive-monitor',
    ]);
    expect(searchIn('fcj', ['flaredb-cluster-join', 'fcj'])).toEqual(['fcj', 'flaredb-cluster-join']);
  });

  it('a one-word fuzzy query matches the initials of several words', () => {
    expect(searchIn('fb', ['fiberlb', 'first boot'])).toEqual(['first boot', 'fiberlb']);
  });

  it('fuzzy search prefers node numbers that end with the typed digits', () => {
    expect(searchIn('n2', ['node020', 'node012', 'node002', 'node200'])).toEqual([
      'node012',
      'node002',
      'node020',
      'node200',
    ]);
  });

  it('a one-word fuzzy query does not match letters that are scattered over several words', () => {
    expect(searchIn('n2', ['restart chainfire on host2'])).toEqual([]);
    expect(searchIn('rc', ['x marc', 'restart chainfire'])).toEqual(['restart chainfire', 'x marc']);
  });
});
