/** Tests the deltas between JSON values that keep recordings small, including field names such as `__proto__`. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { applyDelta, deltaOf } from '../../../../src/history/recording/delta.ts';
import { caseCount } from '../../../helpers/cases.ts';

/** Few names and values, so that many are equal before and after. */
const fieldName = fc.constantFrom('a', 'b', '0', 'length', 'v', 's', '__proto__', 'constructor');
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom(null, true, 1, 2, 'x', ''),
    fc.array(tie('value'), { maxLength: 3 }),
    fc
      .array(fc.tuple(fieldName, tie('value')), { maxLength: 4 })
      .map((fields) => Object.fromEntries(fields) as unknown),
  ),
}));

test('applying the delta of two JSON values to the first gives the second', async () => {
  await fc.assert(
    fc.property(value, value, (before, after) => {
      const delta = deltaOf(before, after);
      const afterJson = JSON.stringify(after);
      expect(JSON.stringify(before) === afterJson && delta !== undefined).toBe(false);
      const next = delta === undefined ? before : applyDelta(before, JSON.parse(JSON.stringify(delta)));
      expect(next).toEqual(after);
      expect(Object.getPrototypeOf(next ?? {})).toBe(Object.getPrototypeOf(after ?? {}));
    }),
    { numRuns: caseCount(500) },
  );
});

test('rejects a delta that is malformed or writes outside the elements of an array', () => {
  for (const field of ['length', '5', '-1', 'x']) {
    expect(() => applyDelta([1, 2], { s: [[field, 1e9]] })).toThrow('outside of a list');
  }
  expect(() => applyDelta([1, 2], 7)).toThrow('a change is expected');
  expect(() => applyDelta(undefined, { s: [] })).toThrow('something unknown');
});
