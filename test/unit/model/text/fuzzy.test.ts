import { describe, expect, it } from 'vitest';
import { fuzzySearch } from '../../../../src/model/text/fuzzy.ts';

const NAMES = [
  'restart chainfire on node01',
  'restart chainfire on node02',
  'stop chainfire on node02',
  'restart iam on node02',
  'chainfire',
];
const found = (query: string, weight: (name: string) => number = () => 1): readonly string[] =>
  fuzzySearch(query, NAMES, (name) => name, weight).map(({ item }) => item);

describe('search', () => {
  it('finds by a few letters of each word, in any order', () => {
    expect(found('rest chain n2')).toEqual(['restart chainfire on node02']);
    expect(found('restart chainfire@node02')).toEqual(['restart chainfire on node02']);
    expect(found('n2 chain rest')).toEqual(['restart chainfire on node02']);
    expect(found('CHAIN N2')).toEqual(['restart chainfire on node02', 'stop chainfire on node02']);
  });

  it('puts the best match first and keeps the order of equal ones', () => {
    expect(found('chainfire')[0]).toBe('chainfire');
    expect(found('rest chain')).toEqual(['restart chainfire on node01', 'restart chainfire on node02']);
    expect(found('')).toEqual(NAMES);
    expect(found('  ')).toEqual(NAMES);
  });

  it('puts a match with a lower weight further down', () => {
    const heavy = (name: string): number => (name === 'chainfire' ? 0.1 : 1);
    expect(found('chainfire', heavy).at(-1)).toBe('chainfire');
  });

  it('returns the positions of the matched letters', () => {
    const [hit] = fuzzySearch(
      'rest chain n2',
      NAMES,
      (name) => name,
      () => 1,
    );
    const letters = hit?.positions.map((index) => hit.item[index]).join('');
    expect(letters).toBe('restchainn2');
  });

  it('finds nothing if a word does not match, even for input that would slow down a regular expression', () => {
    expect(found('zebra')).toEqual([]);
    expect(found('rest zebra')).toEqual([]);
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

describe('a typed word', () => {
  const among = (query: string, names: readonly string[]): readonly string[] =>
    fuzzySearch(
      query,
      names,
      (name) => name,
      () => 1,
    ).map(({ item }) => item);

  it('ranks whole words first, then beginnings, parts and scattered letters', () => {
    expect(among('iam', ['x-iam', 'miami', 'iambic', 'iam', 'inactive-monitor'])).toEqual([
      'iam',
      'iambic',
      'x-iam',
      'miami',
      'inactive-monitor',
    ]);
    expect(among('fcj', ['flaredb-cluster-join', 'fcj'])).toEqual(['fcj', 'flaredb-cluster-join']);
  });

  it('matches the initials of several words', () => {
    expect(among('fb', ['fiberlb', 'first boot'])).toEqual(['first boot', 'fiberlb']);
  });

  it('prefers node numbers that end with its digits', () => {
    expect(among('n2', ['node020', 'node012', 'node002', 'node200'])).toEqual([
      'node012',
      'node002',
      'node020',
      'node200',
    ]);
  });

  it('does not match letters that are scattered over several words', () => {
    expect(among('n2', ['restart chainfire on host2'])).toEqual([]);
    expect(among('rc', ['x marc', 'restart chainfire'])).toEqual(['restart chainfire', 'x marc']);
  });
});
