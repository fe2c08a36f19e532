/** Computes the tree's columns, and how the nodes of a service fit beside it. Pure arithmetic. */

import type { ClusterNode } from '../../model/inventory.ts';
import type { DependencyNode } from '../../model/topology/graph.ts';
import { width } from '../text.ts';

/** One cell for each node: a mark and a word, or the mark alone if the cell is narrow. */
export type NodeCells = {
  readonly width: number;
  /** One heading per node, no wider than a cell. */
  readonly labels: readonly string[];
};

export type TreeColumns = {
  readonly name: number;
  readonly state: number;
  /** Undefined if the nodes are too many: each row then names its exceptions. */
  readonly cells: NodeCells | undefined;
};

/** Width of "▸ " before a name. A node's name below it is indented by as much again. */
const MARKER = 2;
/** Width of "├━", for each level of the tree by dependency. */
const GUIDE = 2;
/** From this width on, a cell has a word beside its mark. */
const WORDS_FROM = 8;
const CELL_MAX = 11;
const STATE_MIN = 24;
/** Fits "degraded 153 of 200 down". */
const STATE_OF_MANY = 26;
const STATE_MAX = 34;
/** Half of the columns beyond these go to the state, so that its reason is not cut. */
const COMMON_COLUMNS = 100;
const MARGIN = 1;

/** The part of each name that differs: "01" of "node01"; the whole name if they have nothing in common. */
const tails = (names: readonly string[]): readonly string[] => {
  const [first = '', ...others] = names;
  let common = 0;
  while (common < first.length && others.every((name) => name[common] === first[common])) common += 1;
  // Numbers stay whole: 01 and 02, not 1 and 2.
  while (common > 0 && /\d/u.test(first[common - 1] ?? '')) common -= 1;
  return names.map((name) => name.slice(common));
};

/** Cells with a mark alone, below each node's name or the part of it that differs; undefined if they do not fit. */
const markedCells = (nodes: readonly ClusterNode[], columns: number): NodeCells | undefined => {
  const names = nodes.map((node) => node.name);
  for (const labels of [names, tails(names)]) {
    const cell = Math.max(2, ...labels.map(width));
    if (nodes.length * (cell + 1) - 1 <= columns) return { width: cell, labels };
  }
  return undefined;
};

/** Column widths of the tree in `columns` columns; `nameColumns` is the width of its longest name. */
export const treeColumns = (
  nodes: readonly ClusterNode[],
  nameColumns: number,
  columns: number,
): TreeColumns => {
  const name = Math.min(Math.max(nameColumns, 12), Math.max(12, Math.floor(columns * 0.35)));
  const rest = columns - 2 * MARGIN - name - 1;
  const stateMax = STATE_MAX + Math.max(0, Math.floor((columns - COMMON_COLUMNS) / 2));
  const forCells = rest - STATE_MIN - 1;
  const cell = Math.min(CELL_MAX, Math.floor((forCells + 1) / Math.max(1, nodes.length)) - 1);
  const cells =
    cell >= WORDS_FROM
      ? { width: cell, labels: nodes.map((node) => node.name) }
      : markedCells(nodes, forCells);
  const state =
    cells === undefined ? STATE_OF_MANY : Math.min(stateMax, rest - nodes.length * (cells.width + 1));
  return { name, state, cells };
};

/** A service that is indented by `depth` guides. */
type Placed = { readonly name: string; readonly depth: number };

/** The services in the order and depth of the tree by dependency. */
export const placedByDependency = (forest: readonly DependencyNode[], depth = 0): readonly Placed[] =>
  forest.flatMap((node) => [{ name: node.service, depth }, ...placedByDependency(node.children, depth + 1)]);

/**
 * Width of the longest name, whatever is folded or filtered: a service after its guides and its fold mark, a node one
 * step further in.
 */
export const nameColumnsOf = (services: readonly Placed[], nodes: readonly ClusterNode[]): number => {
  const guides = Math.max(0, ...services.map((service) => service.depth)) * GUIDE;
  return Math.max(
    ...services.map((service) => service.depth * GUIDE + MARKER + width(service.name)),
    ...nodes.map((node) => guides + 2 * MARKER + width(node.name)),
  );
};
