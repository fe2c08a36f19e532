/** Provides the rows of the first-boot view, and which node is unfolded in it. */

import type { BootEntry, BootState, NodeBoot } from '../diagnose/first-boot/model.ts';
import { bootProgress } from '../diagnose/first-boot/progress.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { oncePer, shownCluster } from './derived.ts';
import type { AppState, ResourceId, Ui } from './state.ts';
import { nodeRowId, targetOf, unitSubject } from './subjects.ts';

/** The boot progress that the screen shows now. */
export const bootOf = oncePer(shownCluster, (state) => bootProgress(shownCluster(state)));

/** From this body height on, services outside the boot chain also get a row each in the chart. */
const ALL_FROM_ROWS = 26;
/** A node with at most this many entries lists them all, whatever the height. */
const FEW_LINES = 8;
/** Worst first. */
const FAULTS: readonly BootState[] = ['failed', 'left-behind', 'late'];

/** A service or step with a row of its own. */
type BootLine = { readonly id: ResourceId; readonly entry: BootEntry };

/** The rows of a node's chart. The targets at both ends of the chain have none. */
export const bootLines = (state: AppState, { node, entries, at }: NodeBoot): readonly BootLine[] => {
  const all = entries.flatMap((entry) => {
    const id = unitSubject(state, entry.unit, node);
    return id === undefined ? [] : [{ id, entry }];
  });
  if (state.ui.bodyRows >= ALL_FROM_ROWS || all.length <= FEW_LINES) return all;
  const hasChain = all.some(({ entry }) => entry.inChain);
  return all.filter(
    ({ entry }) => !hasChain || entry.inChain || entry === at || FAULTS.includes(entry.state),
  );
};

/** The value of `ui.bootNode` after the operator has folded the chart. No node has an empty name. */
const NO_NODE = '';

const anchoredRow = ({ ui }: AppState): ResourceId | undefined =>
  ui.stack.find(({ view }) => view === 'first-boot')?.anchor?.id;

/** Returns the row id of the node that delays the boot; undefined if none does, or if the boot is long past. */
export const holderRow = (state: AppState): ResourceId | undefined => {
  const { past, heldBy } = bootOf(state);
  return past || heldBy === undefined ? undefined : nodeRowId(heldBy.node);
};

/** Returns the node to chart: the operator's choice, else that of the selected step, else the slowest node. */
export const unfoldedBoot = (state: AppState): NodeBoot | undefined => {
  const { nodes, heldBy } = bootOf(state);
  const target = targetOf(anchoredRow(state));
  const name = state.ui.bootNode ?? (target?.kind === 'node' ? undefined : target?.node) ?? heldBy?.node;
  return nodes.find(({ node }) => node === name);
};

/** A row of the matrix: one node, or several that are folded into it. */
export type MatrixRow = {
  readonly id: ResourceId;
  readonly nodes: readonly [NodeBoot, ...NodeBoot[]];
  /** `alike`: nodes with the same problem. `rest`: the nodes without one. */
  readonly kind: 'node' | 'alike' | 'rest';
};

const REST = 'boot-group:rest';
/** Up to this many nodes always get a row each. More nodes do so if they fill at most a third of the body. */
const FEW_NODES = 5;

const nodeRow = (boot: NodeBoot): MatrixRow => ({ id: nodeRowId(boot.node), nodes: [boot], kind: 'node' });

const PROBLEMS: readonly BootState[] = [...FAULTS, 'unknown'];

/** The node's first entry with the gravest problem. */
export const problemOf = ({ entries }: NodeBoot): BootEntry | undefined =>
  PROBLEMS.flatMap((problem) => entries.find(({ state }) => state === problem) ?? [])[0];

/** The id of the row that the node is folded into. The ids sort by the gravity of the problem. */
const groupId = (boot: NodeBoot): ResourceId => {
  const entry = problemOf(boot);
  return entry === undefined
    ? REST
    : `boot-group:${PROBLEMS.indexOf(entry.state)}:${boot.seen ? entry.name : ''}`;
};

/**
 * Returns the rows of the matrix. A few nodes keep their order. Many nodes are grouped: the slowest and the unfolded
 * node come first, then the groups with a problem, then the rest.
 */
export const matrixRows = (state: AppState): readonly MatrixRow[] => {
  const { nodes, heldBy } = bootOf(state);
  if (nodes.length <= Math.max(FEW_NODES, state.ui.bodyRows / 3)) return nodes.map(nodeRow);
  const unfolded = unfoldedBoot(state);
  const isApart = (boot: NodeBoot): boolean => boot === unfolded || boot.node === heldBy?.node;
  const groups = [
    ...Map.groupBy(
      nodes.filter((boot) => !isApart(boot)),
      groupId,
    ),
  ]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([id, members]): readonly MatrixRow[] => {
      const [first, ...others] = members;
      if (first === undefined || others.length === 0) return members.map(nodeRow);
      const row: MatrixRow = { id, nodes: [first, ...others], kind: id === REST ? 'rest' : 'alike' };
      // The node under the cursor keeps its row, or the next action would apply to another node.
      const isListed = (one: MatrixRow): boolean =>
        state.ui.unfolded.has(id) || one.id === anchoredRow(state);
      return [row, ...members.map(nodeRow).filter(isListed)];
    });
  return [...nodes.filter(isApart).map(nodeRow), ...groups];
};

/** Returns the row ids of the matrix, followed by those of the unfolded node's steps. */
export const bootRowIds = (state: AppState): readonly ResourceId[] => {
  const boot = unfoldedBoot(state);
  return [...matrixRows(state), ...(boot === undefined ? [] : bootLines(state, boot))].map(({ id }) => id);
};

/** True if the row's node has its chart open, or if the row's group lists its nodes. */
export const isUnfolded = (state: AppState, { id, kind, nodes }: MatrixRow): boolean =>
  kind === 'node' ? nodes[0] === unfoldedBoot(state) : state.ui.unfolded.has(id);

/** Returns the change of the UI when this row of the matrix is toggled; undefined for other rows. */
export const toggledBoot = (state: AppState, id: ResourceId | undefined): Partial<Ui> | undefined => {
  const row = matrixRows(state).find((one) => one.id === id);
  if (row === undefined) return undefined;
  if (row.kind !== 'node') return { unfolded: state.ui.unfolded.symmetricDifference(new Set([row.id])) };
  return { bootNode: isUnfolded(state, row) ? NO_NODE : row.nodes[0].node };
};

const nodeText = ({ node, done, entries, at }: NodeBoot): string =>
  `${node} boot: ${done} of ${entries.length} steps done${at === undefined ? '' : `, ${at.name} ${at.words}`}`;

/** Returns the row as one line of plain text; undefined if the first-boot view has no such row. */
export const bootText = (state: AppState, id: ResourceId | undefined): string | undefined => {
  const { nodes } = bootOf(state);
  const node = nodes.find((one) => nodeRowId(one.node) === id);
  if (node !== undefined) return nodeText(node);
  const group = matrixRows(state).find((one) => one.id === id)?.nodes;
  if (group !== undefined) {
    const ready = group.filter(({ done, entries }) => done === entries.length);
    return `${nodeRanges(group.map((one) => one.node))} boot: ${ready.length} of ${group.length} ready`;
  }
  const boot = unfoldedBoot(state);
  const entry = boot && bootLines(state, boot).find((line) => line.id === id)?.entry;
  return entry && `${entry.name} on ${boot?.node}: ${entry.words || entry.state}`;
};
