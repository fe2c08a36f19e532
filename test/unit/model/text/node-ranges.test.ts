/** Checks the short notation for the names of many nodes. */
import { expect, it } from 'vitest';
import { nodeRanges } from '../../../../src/model/text/name-lists.ts';

it.each([
  ['', ''],
  ['node02', 'node02'],
  ['node064 node062 node118 node063 node065', 'node[062-065,118]'],
  ['web9 web10 web11', 'web[9-11]'],
  ['web1 web02', 'web[1,02]'],
  ['db1.dc2.example db1.dc3.example', 'db1.dc[2-3].example'],
  ['web web1 web2 db1 web2', 'web, web[1-2], db1'],
])('abbreviates the node names "%s" as "%s"', (names, ranges) => {
  expect(nodeRanges(names.split(' ').filter(Boolean))).toBe(ranges);
});
