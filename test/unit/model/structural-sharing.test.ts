/** Tests when `reuseIfEqual` keeps the previous value. Keeping one that differs would hide a change. */
import { expect, it } from 'vitest';
import { reuseIfEqual } from '../../../src/model/structural-sharing.ts';

it('reuses the previous object if the next one is deeply equal', () => {
  const previous = { list: [1], map: new Map([['a', { count: 1 }]]), set: new Set(['a']), empty: undefined };
  expect(reuseIfEqual(previous, structuredClone(previous))).toBe(previous);
});

it.each<[string, object, object]>([
  ['a new field replaces an undefined one', { leader: undefined }, { fault: 'split' }],
  ['a set has other members', new Set(['a']), new Set(['b'])],
])('reuseIfEqual returns the new object instead of the previous one if %s', (_, previous, next) => {
  expect(reuseIfEqual(previous, next)).toBe(next);
});
