/** Tests the helpers that build patterns: a mistake in them would let many other tests pass without reason. */
import { expect, test } from 'vitest';
import { HEALTHY, healthyPattern, healthySentence, pattern, patternWith } from '../helpers/screen-text.ts';

test('the pattern tag matches an interpolated string literally, and the template as a regular expression', () => {
  expect('a.b (c)? 12').toMatch(pattern`^${'a.b (c)?'} \d+$`);
  expect('axb').not.toMatch(pattern`${'a.b'}`);
});

test('the pattern tag groups the alternatives of an interpolated regular expression', () => {
  expect('b!').toMatch(pattern`${/a|b/u}!`);
  expect('a').not.toMatch(pattern`${/a|b/u}!`);
});

test('the pattern tag sets the regular expression flag u, and patternWith sets the given flags', () => {
  expect([pattern`a`.flags, patternWith('su')`a`.flags]).toEqual(['u', 'su']);
});

test('healthyPattern matches the healthy headline only with the given numbers of services and nodes', () => {
  const sentence = healthySentence(9, 3);
  expect(sentence.replaceAll(' ', '\n  ')).toMatch(HEALTHY);
  expect(sentence).toMatch(healthyPattern({ services: 9, nodes: 3 }));
  expect(sentence).not.toMatch(healthyPattern({ services: 8 }));
  expect(sentence).not.toMatch(healthyPattern({ nodes: 2 }));
});
