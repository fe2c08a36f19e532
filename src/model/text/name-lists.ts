/** Names many nodes or services in few words: as ranges, as a short list, or by their number. */

import type { NodeName } from '../inventory.ts';
import { plural, sentenceList } from './phrases.ts';

/** Splits a name at its last number. */
const NUMBERED = /^(?<before>.*?)(?<digits>\d{1,15})(?<after>\D*)$/u;

/** "062-065,118". Numbers form a range only if expanding it would restore their leading zeros. */
const rangesText = (numbers: readonly string[]): string => {
  const runs: { readonly first: string; last: string }[] = [];
  for (const digits of numbers.toSorted((a, b) => Number(a) - Number(b))) {
    const run = runs.at(-1);
    if (run && digits === String(Number(run.last) + 1).padStart(run.first.length, '0')) run.last = digits;
    else runs.push({ first: digits, last: digits });
  }
  return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(',');
};

/**
 * "node[062-065,118], db1", as Slurm and pdsh write names that differ only in their last number. Empty without names.
 */
export const nodeRanges = (names: readonly string[]): string => {
  const parts = [...new Set(names)].map((name) => {
    const { before = name, digits = '', after = '' } = NUMBERED.exec(name)?.groups ?? {};
    return { name, before, digits, after };
  });
  const families = Map.groupBy(parts, ({ before, digits, after }) => `${before}\n${digits === ''}\n${after}`);
  return [...families.values()]
    .map(([first, ...others]) =>
      first === undefined || others.length === 0
        ? first?.name
        : `${first.before}[${rangesText([first, ...others].map(({ digits }) => digits))}]${first.after}`,
    )
    .join(', ');
};

/** "both nodes", "all 3 nodes" */
export const allNodesPhrase = (total: number): string =>
  total === 2 ? 'both nodes' : `all ${plural(total, 'node')}`;

/** "node02", "node02 and node03", "all 3 nodes", "17 nodes". */
export const nodesPhrase = (nodes: readonly NodeName[], total: number): string => {
  if (nodes.length > 1 && nodes.length === total) return allNodesPhrase(total);
  return nodes.length <= 3 ? sentenceList(nodes) : `${nodes.length} nodes`;
};

/** "node02, node03"; from four on "node[062-065]" or, where that is longer, "ash, birch, cedar +14". */
export const listNodes = (nodes: readonly NodeName[]): string => {
  if (nodes.length <= 3) return nodes.join(', ');
  const plainList =
    nodes.length === 4 ? nodes.join(', ') : `${nodes.slice(0, 3).join(', ')} +${nodes.length - 3}`;
  const ranges = nodeRanges(nodes);
  return ranges.length <= plainList.length ? ranges : plainList;
};

/** "iam, flaredb, novanet"; from four on "iam, flaredb +2". */
export const listNames = (names: readonly string[]): string =>
  names.length <= 3 ? names.join(', ') : `${names.slice(0, 2).join(', ')} +${names.length - 2}`;
