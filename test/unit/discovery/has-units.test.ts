import { expect, it } from 'vitest';
import { hasUnits } from '../../../src/discovery/discover.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';

const WANTED = ['a', 'b', 'c', 'd', 'e'].map((name) => `${name}.service`);

/** One count for each node: how many of the wanted units it has; undefined for a silent node. */
const isKnown = (counts: readonly (number | undefined)[], isComplete: boolean): boolean => {
  const places = counts.map((count, index) => ({ name: `n${index}`, address: `n${index}`, count }));
  const nodes = places.flatMap(({ name, address, count }) => {
    if (count === undefined) return [];
    const blocks = ['ssh.service', ...WANTED.slice(0, count)].map((id) => `Id=${id}\nLoadState=loaded\n`);
    const units = parseUnits(`plasmatop:units\n${blocks.join('\n')}\nplasmatop:end\n`) ?? [];
    return [{ node: name, address, units }];
  });
  const silent = places.filter(({ count }) => count === undefined);
  return hasUnits({ draft: draftOf(nodes), checks: new Map(), nodes, silent }, new Set(WANTED), isComplete);
};

it.each([
  ['most nodes have several', [2, 5, undefined], false, true],
  ['one odd node has two', [2, 0, 0], true, false],
  ['one odd node has all', [5, 0, 0], true, false],
  ['the odd node is the only one that answers', [2, undefined, undefined], true, false],
  ['each node has one', [1, 1, 1], true, false],
  ['the first node has all, and the others may still answer', [5, undefined, undefined], false, false],
  ['the only node that is left has all', [5, undefined, undefined], true, true],
] as const)('a cluster is known by its units or not: %s', (_, counts, isComplete, expected) => {
  expect(isKnown(counts, isComplete)).toBe(expected);
});
