/**
 * Tests `hasUnits`, which decides whether enough nodes have the units of a known topology to recognise the cluster.
 */
import { expect, it } from 'vitest';
import { hasUnits } from '../../../src/discovery/discover.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';

const TOPOLOGY_UNITS = ['a', 'b', 'c', 'd', 'e'].map((name) => `${name}.service`);

/**
 * `counts`: how many of the units each node has, or undefined without a response. `isComplete`: discovery has ended.
 */
const isRecognised = (counts: readonly (number | undefined)[], isComplete: boolean): boolean => {
  const allNodes = counts.map((count, index) => ({ name: `n${index}`, address: `n${index}`, count }));
  const nodes = allNodes.flatMap(({ name, address, count }) => {
    if (count === undefined) return [];
    const blocks = ['ssh.service', ...TOPOLOGY_UNITS.slice(0, count)].map(
      (id) => `Id=${id}\nLoadState=loaded\n`,
    );
    const units = parseUnits(`plasmatop:units\n${blocks.join('\n')}\nplasmatop:end\n`) ?? [];
    return [{ node: name, address, units }];
  });
  const silent = allNodes.filter(({ count }) => count === undefined);
  return hasUnits(
    { draft: draftOf(nodes), checks: new Map(), nodes, silent },
    new Set(TOPOLOGY_UNITS),
    isComplete,
  );
};

it.each([
  ['most nodes have several of its units', [2, 5, undefined], false, true],
  ['only one node has two of its units', [2, 0, 0], true, false],
  ['only one node has all of its units', [5, 0, 0], true, false],
  ['the only responding node has two of its units', [2, undefined, undefined], true, false],
  ['each node has one of its units', [1, 1, 1], true, false],
  ['the first node has all units and the others may still respond', [5, undefined, undefined], false, false],
  ['the only responding node has all units', [5, undefined, undefined], true, true],
] as const)(
  'a cluster matches a known topology only if enough nodes have enough of its units: %s',
  (_, counts, isComplete, expected) => {
    expect(isRecognised(counts, isComplete)).toBe(expected);
  },
);
