/**
 * Tests the lint rule in scripts/lint-patterns.ts, which finds repetitions that make a regular expression backtrack
 * excessively.
 */

import { expect, it } from 'vitest';
import { slowLoop } from '../../scripts/slow-patterns.ts';

it.each([
  [/^(a+)+$/u, 'a+'],
  [/\s+$/u, '\\s+'],
  [/(\w+)="/u, '\\w+'],
  [/sudo.*not found/u, '.*'],
  [/a|(?:x|unit) ([^\n]+) is masked/u, '[^\\n]+'],
  [/^path=.*? ; argv=(.+) ; end/u, '.+'],
  [/ – .*$/u, '.*'],
])('finds the repetition that backtracks in %s', ({ source, flags }, loop) => {
  expect(slowLoop(source, flags)).toBe(loop);
});

it.each([
  /^sudo.*not found/u,
  /sudo.{0,200}not found/u,
  /\b(\w+)="/u,
  /(?<!\s)\s+$/u,
  /"[^"]*"/u,
  /^(\S+) (\S+) end$/u,
  / – .*$/su,
  /error: (.*)/u,
  /\w+,/uy,
])('accepts the regular expression %s, which does not backtrack excessively', ({ source, flags }) => {
  expect(slowLoop(source, flags)).toBeUndefined();
});
