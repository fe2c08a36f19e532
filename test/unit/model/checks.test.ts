/** Tests that the documentation lists exactly the supported kinds of health check. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { CHECK_KINDS } from '../../../src/model/checks/kinds.ts';

it('docs/topology.md has exactly one table row for each kind of check', () => {
  const text = readFileSync(new URL('../../../docs/topology.md', import.meta.url), 'utf8');
  const [table = ''] = text.slice(text.indexOf('| Kind | Request |')).split('\n\n');
  const documented = [...table.matchAll(/^\| (`[^|]+`) \|/gmu)].map(([, names]) => names);
  const kinds = CHECK_KINDS.map(({ names }) => names.map((name) => `\`${name}\``).join(', '));
  expect(documented.toSorted()).toEqual(kinds.toSorted());
});
