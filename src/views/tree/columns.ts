/** Computes the tree's columns, and how the nodes of a service fit beside it. Pure arithmetic. */

import type { ClusterNode } from '../../model/inventory.ts';
import { pick } from '../../model/pick.ts';
import {
  formatAge,
  formatCpu,
  formatLatency,
  formatRate,
  formatShare,
  formatSize,
} from '../../model/text/durations.ts';
import type { DependencyNode } from '../../model/topology/graph.ts';
import { UNIT_FIGURES } from '../../state/figures.ts';
import type { Figure, Figures } from '../../state/state.ts';
import { width } from '../text.ts';

/** One cell for each node: a mark and a word, or the mark alone if the cell is narrow. */
export type NodeCells = {
  readonly width: number;
  /** One heading per node, no wider than a cell. */
  readonly labels: readonly string[];
};

type UnitFigure = keyof typeof UNIT_COLUMNS;

/** The figures of real requests. They matter most, so they stay in an outage, and keep their curves longest. */
const TRAFFIC_FIGURES = ['requests', 'errors'] as const;
export const CURVED = ['requests', 'errors', 'memory', 'cpu', 'latency'] as const;

/** Each width includes the gap before it. */
export const UNIT_COLUMNS = {
  requests: { width: 7, text: formatRate },
  errors: { width: 8, text: formatShare },
  memory: { width: 8, text: formatSize },
  cpu: { width: 7, text: formatCpu },
  latency: { width: 8, text: formatLatency },
  // Seconds would change with every frame.
  uptime: { width: 8, text: (ms: number) => (ms < 60_000 ? '<1 min' : formatAge(ms)) },
  restarts: { width: 10, text: String },
} as const;

export type TreeColumns = {
  readonly figures: readonly UnitFigure[];
  /** The width of the curve after a figure, with its gap; absent without curves. */
  readonly curve?: number;
  readonly curved?: readonly (typeof CURVED)[number][];
  /** The rows are instances, sorted by this. */
  readonly sort?: Figure;
  readonly name: number;
  readonly state: number;
  /** Undefined if the nodes are too many: each row then names its exceptions. */
  readonly cells: NodeCells | undefined;
  /** False if the nodes have no column: in a sorted tree, and where the state takes the rest of the row. */
  readonly hasNodes: boolean;
};

/** Width of "▸ " before a name. A node's name below it is indented by as much again. */
const MARKER = 2;
/** Width of "├━", for each level of the tree by dependency. */
const GUIDE = 2;
/** From this width on, a cell has a word beside its mark. */
const STATUS_FROM_COLUMNS = 8;
const CELL_MAX = 11;
/** A name of up to this width is never clipped. */
const NAME_KEPT = 18;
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

/** The maximum combined width at which the headings are the nodes' whole names. */
const LABELS_MAX = 24;

/** The headings depend on the names alone, so they are the same at every width, and in an outage. */
const labelsOf = (nodes: readonly ClusterNode[]): readonly string[] => {
  const names = nodes.map((node) => node.name);
  return names.length === 1 || width(names.join(' ')) <= LABELS_MAX ? names : tails(names);
};

const figuresWidth = (figures: readonly UnitFigure[]): number =>
  figures.reduce((sum, name) => sum + UNIT_COLUMNS[name].width, 0);

/** Column widths of the tree in `columns` columns; `nameColumns` is the width of its longest name. */
export const treeColumns = (
  nodes: readonly ClusterNode[],
  nameColumns: number,
  columns: number,
  figures: readonly UnitFigure[] = [],
): TreeColumns => {
  const name = Math.min(Math.max(nameColumns, 12), Math.max(NAME_KEPT, Math.floor(columns * 0.35)));
  const rest = columns - 2 * MARGIN - name - 1 - figuresWidth(figures);
  const stateMax = STATE_MAX + Math.max(0, Math.floor((columns - COMMON_COLUMNS) / 2));
  const forCells = rest - STATE_MIN - 1;
  const cell = Math.min(CELL_MAX, Math.floor((forCells + 1) / Math.max(1, nodes.length)) - 1);
  const labels = labelsOf(nodes);
  const wanted = cell >= STATUS_FROM_COLUMNS ? cell : Math.max(2, ...labels.map(width));
  const cells = wanted <= cell ? { width: wanted, labels } : undefined;
  const state =
    cells === undefined
      ? Math.min(STATE_OF_MANY, rest)
      : Math.min(stateMax, rest - nodes.length * (cells.width + 1));
  return { name, state, cells, figures, hasNodes: rest > state + 2 };
};

/** Returns the figures that have values, as many as fit. The figure that the rows are sorted by is always included. */
const fitting = (
  all: readonly Figures[],
  hasSpace: (figures: readonly UnitFigure[]) => boolean,
  sort?: Figure,
): readonly UnitFigure[] => {
  // A column of zeros is not worth its space.
  const hasValues = (name: UnitFigure) =>
    all.some((one) => (name === 'restarts' ? one[name] : one[name] !== undefined));
  // CPU usage needs two samples. Its column is there from the first one, so that the layout does not shift.
  const figures = (sort ? UNIT_FIGURES : ([...CURVED, 'uptime', 'restarts'] as const)).filter(
    (name) => name === sort || hasValues(name) || (name === 'cpu' && hasValues('memory')),
  );
  for (const name of figures.toReversed()) {
    if (name !== sort && !hasSpace(figures)) figures.splice(figures.indexOf(name), 1);
  }
  return figures;
};

/** Fits "● all 200". */
const ALL_COLUMNS = 10;
/** The minimum width that curves must leave to the rest of a row. */
const BESIDE_CURVES = 90;
/** The possible widths of a curve, in order of preference. */
const CURVE_COLUMNS = [25, 17, 13, 11, 9, 7];

/**
 * The columns with the figures that fit. While all is well, no cell has a word, and the figures take their space. In an
 * outage the words stay, and only the figures of real requests are shown beside them.
 */
export const columnsWithFigures = (
  nodes: readonly ClusterNode[],
  nameColumns: number,
  columns: number,
  all: readonly Figures[],
  isOutage: boolean,
): TreeColumns => {
  const { name, state, cells } = treeColumns(nodes, nameColumns, columns);
  const leastCell = isOutage ? Math.min(STATUS_FROM_COLUMNS, cells?.width ?? 0) : 1;
  const hasSpace = (figures: readonly UnitFigure[], space = columns): boolean =>
    cells === undefined
      ? 2 * MARGIN + name + state + 2 + (isOutage ? STATE_MAX : ALL_COLUMNS) + figuresWidth(figures) <= space
      : (treeColumns(nodes, nameColumns, space, figures).cells?.width ?? 0) >= leastCell;
  const available = fitting(isOutage ? all.map((one) => pick(one, ...TRAFFIC_FIGURES)) : all, hasSpace);
  const without = (...names: readonly string[]) => available.filter((one) => !names.includes(one));
  // The layouts in order of preference. A latency is left out unless it has a curve.
  const choices = [
    { figures: available, plain: [] },
    ...(available.includes('requests') ? [{ figures: without('latency', 'uptime'), plain: ['errors'] }] : []),
    { figures: without('latency'), plain: ['memory', 'cpu'] },
  ];
  for (const { figures, plain } of choices) {
    const curved = CURVED.filter((one) => figures.includes(one) && !plain.some((name) => name === one));
    const restOf = (curve: number): number => columns - curve * curved.length;
    const curve = CURVE_COLUMNS.find((one) => restOf(one) >= BESIDE_CURVES && hasSpace(figures, restOf(one)));
    if (curve !== undefined)
      return { ...treeColumns(nodes, nameColumns, restOf(curve), figures), curve, curved };
  }
  return treeColumns(nodes, nameColumns, columns, without('latency'));
};

/** Fits a verdict with its mark. */
export const VERDICT_COLUMNS = 10;

/** A sorted tree has no cells: each row names its service and its node. */
export const sortedColumns = (
  nameColumns: number,
  columns: number,
  all: readonly Figures[],
  sort: Figure,
): TreeColumns => {
  const name = Math.min(nameColumns, Math.floor(columns * 0.55));
  const left = columns - 2 * MARGIN - name - 2 - VERDICT_COLUMNS;
  const figures = fitting(all, (some) => figuresWidth(some) <= left, sort);
  return {
    name,
    state: figuresWidth(figures) <= left ? VERDICT_COLUMNS : 1,
    cells: undefined,
    hasNodes: false,
    figures,
    sort,
  };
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
