import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('every property is awaited, because its test would otherwise pass before it has run', () => {
  const files = globSync('test/**/*.{ts,tsx}', { exclude: ['**/node_modules'] });
  const withProperties = (pattern: RegExp) =>
    files.filter((file) => pattern.test(readFileSync(file, 'utf8')));
  expect(withProperties(/await fc\.assert\(/u)).not.toEqual([]);
  expect(withProperties(/(?<!await )fc\.assert\(/u)).toEqual([]);
});
