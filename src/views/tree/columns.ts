/**
 * Computes the tree's columns from the terminal's width and from what the cluster consists of, and never from its
 * health. Space is handed out in one fixed order, so a wider terminal shows everything that a narrower one does.
 */

import type { NodeName } from '../../model/inventory.ts';
import type { ClusterNode } from '../../model/inventory-schema.ts';
import { formatAge, formatLatency } from '../../model/text/durations.ts';
import { formatCpu, formatRate, formatShare, formatSize } from '../../model/text/quantities.ts';
import { type DependencyNode, dependencyForest, isFolded } from '../../model/topology/graph.ts';
import { SYSTEM_LEVEL } from '../../model/topology.ts';
import { displayedCluster } from '../../state/derived.ts';
import { measuredFigures, UNIT_FIGURES } from '../../state/figures.ts';
import { jobSummariesOf } from '../../state/job-summaries.ts';
import { type AppState, displayedData, type Figure, type Figures, treeFrame } from '../../state/state.ts';
import { needsByServiceOf } from '../../state/tree/needs.ts';
import { isUnnamedLevel } from '../../state/tree/rows.ts';
import { width } from '../text.ts';
import { createWidthBudget } from '../width-budget.ts';
import { needsForms, needsText } from './needs-text.ts';

/** One cell for each node: a mark and a word, or the mark alone if the cell is narrow. */
export type NodeCells = {
  readonly width: number;
  /** One heading per node, no wider than a cell. */
  readonly labels: readonly string[];
};

/** The figures that have a graph. `latency` is the duration of plasmatop's own check, and has no column. */
export const GRAPHED_FIGURES = ['requests', 'errors', 'p95', 'cpu', 'memory', 'latency'] as const;

/** The columns of figures, from left to right. Each width includes the gap before it. */
export const UNIT_COLUMNS = {
  requests: { width: 7, text: formatRate },
  errors: { width: 8, text: formatShare },
  p95: { width: 8, text: formatLatency },
  cpu: { width: 7, text: formatCpu },
  memory: { width: 9, text: formatSize },
  // Seconds would change with every frame.
  uptime: { width: 8, text: (ms: number) => (ms < 60_000 ? '<1 min' : formatAge(ms)) },
  restarts: { width: 10, text: String },
} as const;

type UnitFigure = keyof typeof UNIT_COLUMNS;
const ALL_FIGURES = Object.keys(UNIT_COLUMNS) as readonly UnitFigure[];

/** The widths of the columns, of which 0 means that the column is absent. */
export type TreeColumns = {
  /** The numbers of unnamed levels, with the gap after them. */
  readonly level: number;
  readonly name: number;
  /** The services that each one needs, with the gap after them. */
  readonly needs: number;
  /** The blanks that align an instance's state with that of its service. Its reason needs them in a narrow terminal. */
  readonly instanceIndent: number;
  readonly state: number;
  /** Undefined if the nodes are too many: each row then names its exceptions, in `exceptions` columns. */
  readonly cells?: NodeCells;
  readonly exceptions: number;
  readonly version: number;
  readonly figures: readonly UnitFigure[];
  /** The figures that are followed by a curve of `CURVE_COLUMNS`. */
  readonly curved: readonly (typeof GRAPHED_FIGURES)[number][];
  /** The rows are instances, sorted by this. */
  readonly sort?: Figure;
};

/** What the columns depend on, apart from the terminal. */
export type TreeShape = {
  readonly nodes: readonly NodeName[];
  /** The width of the longest name. */
  readonly nameColumns: number;
  /** The same without the folded services, which may use the column of the needs. */
  readonly mainNameColumns?: number;
  /** The width of the longest first need, with the count of the others. */
  readonly shortNeedsColumns?: number;
  /** The width of the longest list of needs; 0 if no service needs another. */
  readonly needsColumns: number;
  readonly hasLevelNumbers: boolean;
  readonly hasVersions: boolean;
  readonly measured: ReadonlySet<keyof Figures>;
};

/** Width of "▸ " before a name. A node's name below it is indented by as much again. */
const MARKER_WIDTH = 2;
/** Width of "├━", for each level of the tree by dependency. */
const GUIDE_WIDTH = 2;
/** The cursor, the gap after the name, and the right margin. */
const MARGINS = 3;
export const CURVE_COLUMNS = 11;
const LEVEL_COLUMNS = 'LEVEL '.length;
const VERSION_COLUMNS = 9;
const NAME_WIDTH = { min: 12, usual: 20, max: 50 };
const NEEDS_WIDTH = { min: 10, usual: 19, wide: 26, max: 56 };
export const NEEDS_GAP = 1;
const ALIGNED_INSTANCES_FROM_COLUMNS = 120;
const STATE_WIDTH = { min: 24, usual: 29, wide: 40, max: 60 };
const EXCEPTIONS_WIDTH = { min: 18, usual: 28, max: 50 };
const CELL_MAX = 11;
/** Nodes whose narrowest cells need more than this have no cells. */
const ALL_CELLS_MAX = 30;

/** The part of each name that differs: "01" of "node01"; the whole name if they have nothing in common. */
const distinctSuffixes = (names: readonly string[]): readonly string[] => {
  const [first = '', ...others] = names;
  let prefixLength = 0;
  while (prefixLength < first.length && others.every((name) => name[prefixLength] === first[prefixLength]))
    prefixLength += 1;
  // Numbers stay whole: 01 and 02, not 1 and 2.
  while (prefixLength > 0 && /\d/u.test(first[prefixLength - 1] ?? '')) prefixLength -= 1;
  return names.map((name) => name.slice(prefixLength));
};

/** A service that is indented by `depth` guides. */
type IndentedService = { readonly name: string; readonly depth: number };

/** The services in the order and depth of the tree by dependency. */
const indentByDependency = (forest: readonly DependencyNode[], depth = 0): readonly IndentedService[] =>
  forest.flatMap((node) => [{ name: node.service, depth }, ...indentByDependency(node.children, depth + 1)]);

/**
 * Width of the longest name, whatever is folded or filtered: a service after its guides and its fold mark, a node one
 * step further in.
 */
const nameColumnsOf = (services: readonly IndentedService[], nodes: readonly ClusterNode[]): number => {
  const guides = Math.max(0, ...services.map((service) => service.depth)) * GUIDE_WIDTH;
  return Math.max(
    ...services.map((service) => service.depth * GUIDE_WIDTH + MARKER_WIDTH + width(service.name)),
    ...nodes.map((node) => guides + 2 * MARKER_WIDTH + width(node.name)),
  );
};

const narrowestCell = (nodes: readonly NodeName[]): number =>
  Math.max(2, ...distinctSuffixes(nodes).map(width));

/** Chooses how a row shows its nodes: not at all for one, a cell each for a few, or else only the unhealthy ones. */
const nodeLayout = (nodes: readonly NodeName[]): 'none' | 'cells' | 'exceptions' => {
  if (nodes.length <= 1) return 'none';
  return nodes.length * (narrowestCell(nodes) + 1) <= ALL_CELLS_MAX ? 'cells' : 'exceptions';
};

const cellsOf = (nodes: readonly NodeName[], cell: number): NodeCells => ({
  width: cell,
  labels: nodes.every((node) => width(node) <= cell) ? nodes : distinctSuffixes(nodes),
});

/** True if the figure gets a column. CPU needs two samples, but counts once memory does, so the layout never shifts. */
const isMeasured = (measured: TreeShape['measured'], name: keyof Figures): boolean =>
  measured.has(name) || (name === 'cpu' && measured.has('memory'));

/** The columns of the tree in a terminal that is `columns` wide. The statements are in the order of importance. */
export const treeColumns = (shape: TreeShape, columns: number): TreeColumns => {
  const {
    nodes,
    nameColumns,
    mainNameColumns = nameColumns,
    needsColumns,
    shortNeedsColumns = 0,
    measured,
  } = shape;
  // `take` reserves a width if all of it fits. `grow` widens a column as far as the remaining space allows.
  const { take, grow } = createWidthBudget(columns - MARGINS);
  const takeFigures = (...names: readonly UnitFigure[]) =>
    names.filter((figure) => isMeasured(measured, figure) && take(UNIT_COLUMNS[figure].width));
  const layout = nodeLayout(nodes);
  const level = shape.hasLevelNumbers ? grow(0, LEVEL_COLUMNS) : 0;
  let name = grow(0, Math.min(Math.max(mainNameColumns, NAME_WIDTH.min), NAME_WIDTH.usual));
  let state = grow(0, STATE_WIDTH.min);
  const hasCells = layout === 'cells' && take(nodes.length * (narrowestCell(nodes) + 1));
  let exceptions = layout === 'exceptions' ? grow(0, EXCEPTIONS_WIDTH.min) : 0;
  const figures = takeFigures('errors');
  if (exceptions > 0) exceptions = grow(exceptions, EXCEPTIONS_WIDTH.usual);
  const needsUpTo = (max: number): number =>
    needsColumns === 0 ? 0 : Math.min(max, Math.max(needsColumns, width('USES')) + NEEDS_GAP);
  const minNeeds = needsUpTo(
    Math.min(NEEDS_WIDTH.usual, Math.max(NEEDS_WIDTH.min, shortNeedsColumns + NEEDS_GAP)),
  );
  let needs = take(minNeeds) ? minNeeds : 0;
  needs = grow(needs, needsUpTo(NEEDS_WIDTH.usual));
  figures.push(...takeFigures('requests', 'memory', 'cpu', 'p95'));
  state = grow(state, STATE_WIDTH.usual);
  needs = grow(needs, needsUpTo(NEEDS_WIDTH.wide));
  name = grow(name, Math.min(nameColumns, NAME_WIDTH.max));
  figures.push(...takeFigures('uptime'));
  const version = shape.hasVersions && take(VERSION_COLUMNS) ? VERSION_COLUMNS : 0;
  needs = grow(needs, needsUpTo(NEEDS_WIDTH.max));
  const cellMax = Math.min(CELL_MAX, Math.floor((2 * ALL_CELLS_MAX) / nodes.length) - 1);
  const cells = hasCells ? cellsOf(nodes, grow(narrowestCell(nodes), cellMax, nodes.length)) : undefined;
  state = grow(state, STATE_WIDTH.wide);
  figures.push(...takeFigures('restarts'));
  const curved = (['requests', 'cpu', 'memory'] as const).filter(
    (figure) => figures.includes(figure) && take(CURVE_COLUMNS),
  );
  if (exceptions > 0) exceptions = grow(exceptions, EXCEPTIONS_WIDTH.max);
  state = grow(state, STATE_WIDTH.max);
  return {
    level,
    name,
    needs,
    instanceIndent: columns >= ALIGNED_INSTANCES_FROM_COLUMNS ? needs : 0,
    state,
    cells,
    exceptions,
    version,
    curved,
    figures: ALL_FIGURES.filter((figure) => figures.includes(figure)),
  };
};

/** Fits a verdict with its mark. */
export const VERDICT_COLUMNS = 10;

/** Returns the columns of a sorted tree, whose rows are instances. The sorted figure always has its column. */
const sortedColumns = ({ nameColumns, measured }: TreeShape, columns: number, sort: Figure): TreeColumns => {
  const { take, grow } = createWidthBudget(columns - MARGINS - UNIT_COLUMNS.restarts.width - 2);
  const name = grow(0, Math.min(nameColumns, NAME_WIDTH.max));
  const state = take(VERDICT_COLUMNS - 1) ? VERDICT_COLUMNS : 1;
  const figures = UNIT_FIGURES.filter(
    (figure) => figure === sort || (isMeasured(measured, figure) && take(UNIT_COLUMNS[figure].width)),
  );
  return {
    level: 0,
    name,
    needs: 0,
    instanceIndent: 0,
    state,
    exceptions: 0,
    version: 0,
    figures,
    curved: [],
    sort,
  };
};

/** The columns of the tree as it is now sorted, in a terminal that is `columns` wide. */
export const treeColumnsOf = (state: AppState, columns: number): TreeColumns => {
  const { topology, inventory, ui, versions = [] } = state;
  const { sort } = treeFrame(ui);
  const isByLevel = ui.treeMode === 'levels';
  const hasLevelNumbers = isByLevel && topology.levels.some((level) => isUnnamedLevel(topology, level));
  const indentedServices = isByLevel
    ? topology.services.map(({ name, level }) => ({
        name,
        depth: Number(!topology.isDiscovered || level === SYSTEM_LEVEL),
      }))
    : indentByDependency(dependencyForest(topology));
  const jobs = jobSummariesOf(displayedCluster(state)).flatMap((job) =>
    job.isFolded ? [] : { name: job.name, depth: 1 },
  );
  const foldedNames = new Set(topology.services.filter(isFolded).map(({ name }) => name));
  const allNeeds = [...needsByServiceOf(state).values()];
  const shape: TreeShape = {
    nodes: inventory.nodes.map(({ name }) => name),
    nameColumns: nameColumnsOf([...indentedServices, ...jobs], inventory.nodes),
    mainNameColumns: nameColumnsOf(
      [...indentedServices.filter(({ name }) => !foldedNames.has(name)), ...jobs],
      inventory.nodes,
    ),
    shortNeedsColumns: Math.max(0, ...allNeeds.map((needs) => width(needsForms(needs)[0] ?? ''))),
    needsColumns: Math.max(0, ...allNeeds.map((needs) => width(needsText(needs)))),
    hasLevelNumbers,
    hasVersions: [...versions].some(([, nodeVersions]) => nodeVersions.units.some((unit) => unit.package)),
    measured: measuredFigures(state),
  };
  if (sort === undefined) return treeColumns(shape, columns);
  const longestId = [...displayedData(state).cluster.instances.keys()].reduce(
    (max, id) => Math.max(max, width(id)),
    0,
  );
  return sortedColumns({ ...shape, nameColumns: longestId + 2 }, columns, sort);
};
