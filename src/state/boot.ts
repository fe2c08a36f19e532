/**
 * Provides the rows of the first-boot view. The view has a matrix with a row for each node or group of nodes, and below
 * it a chart with a row for each service or step of one node, the unfolded node. A step is a one-shot unit of the boot.
 * The chain is the sequence of units that must start one after another, and `heldBy` names the unit and the node that
 * the boot waits for.
 */

import type { BootEntry, BootState, NodeBoot } from '../diagnose/first-boot/boot-types.ts';
import { bootProgress } from '../diagnose/first-boot/progress.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { displayedCluster, oncePer } from './derived.ts';
import type { AppState, ResourceId, Ui } from './state.ts';
import { nodeRowId, targetOf, unitSubject } from './subjects.ts';

/** The boot progress that the screen shows now. */
export const bootOf = oncePer(displayedCluster, (state) => bootProgress(displayedCluster(state)));

/** From this body height on, services outside the boot chain also get a row each in the chart. */
const ALL_ENTRIES_FROM_ROWS = 26;
/** A node with at most this many entries lists them all, whatever the height. */
const FEW_LINES = 8;
/** Worst first. */
const FAULT_STATES: readonly BootState[] = ['failed', 'not-started', 'late'];

/** A service or step with a row of its own. */
type BootLine = { readonly id: ResourceId; readonly entry: BootEntry };

/** The rows of a node's chart. The targets at both ends of the chain have none. */
export const bootLines = (
  state: AppState,
  { node, entries, blockingEntry }: NodeBoot,
): readonly BootLine[] => {
  const lines = entries.flatMap((entry) => {
    const id = unitSubject(state, entry.unit, node);
    return id === undefined ? [] : [{ id, entry }];
  });
  if (state.ui.bodyRows >= ALL_ENTRIES_FROM_ROWS || lines.length <= FEW_LINES) return lines;
  const hasChain = lines.some(({ entry }) => entry.inChain);
  return lines.filter(
    ({ entry }) =>
      !hasChain || entry.inChain || entry === blockingEntry || FAULT_STATES.includes(entry.state),
  );
};

/** The value of `ui.bootNode` after the operator has folded the chart. No node has an empty name. */
const NO_NODE = '';

const anchoredRow = ({ ui }: AppState): ResourceId | undefined =>
  ui.stack.find(({ view }) => view === 'first-boot')?.anchor?.id;

/** Returns the row id of the node that delays the boot; undefined if none does, or if the boot is long past. */
export const slowestNodeRowId = (state: AppState): ResourceId | undefined => {
  const { isLongPast, heldBy } = bootOf(state);
  return isLongPast || heldBy === undefined ? undefined : nodeRowId(heldBy.node);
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
  /** `same-problem`: nodes with the same problem. `rest`: the nodes without one. */
  readonly kind: 'node' | 'same-problem' | 'rest';
};

const HEALTHY_GROUP_ID = 'boot-group:rest';
/** Up to this many nodes always get a row each. More nodes do so if they fill at most a third of the body. */
const FEW_NODES = 5;

const nodeRow = (boot: NodeBoot): MatrixRow => ({ id: nodeRowId(boot.node), nodes: [boot], kind: 'node' });

const PROBLEM_STATES: readonly BootState[] = [...FAULT_STATES, 'unknown'];

/** The node's first entry with the gravest problem. */
export const problemOf = ({ entries }: NodeBoot): BootEntry | undefined =>
  PROBLEM_STATES.flatMap((problem) => entries.find(({ state }) => state === problem) ?? [])[0];

/** The id of the row that the node is folded into. The ids sort by the gravity of the problem. */
const groupId = (boot: NodeBoot): ResourceId => {
  const entry = problemOf(boot);
  return entry === undefined
    ? HEALTHY_GROUP_ID
    : `boot-group:${PROBLEM_STATES.indexOf(entry.state)}:${boot.hasSnapshot ? entry.name : ''}`;
};

/** Returns the row of a group, followed by those of its visible members. A single node needs no group row. */
const rowsOfGroup = (state: AppState, id: ResourceId, members: readonly NodeBoot[]): readonly MatrixRow[] => {
  const [first, ...others] = members;
  if (first === undefined || others.length === 0) return members.map(nodeRow);
  const groupRow: MatrixRow = {
    id,
    nodes: [first, ...others],
    kind: id === HEALTHY_GROUP_ID ? 'rest' : 'same-problem',
  };
  // The node under the cursor keeps its row, or the next action would apply to another node.
  const isVisible = (row: MatrixRow): boolean => state.ui.unfolded.has(id) || row.id === anchoredRow(state);
  return [groupRow, ...members.map(nodeRow).filter(isVisible)];
};

/**
 * Returns the rows of the matrix. A few nodes keep their order. Many nodes are grouped: the slowest and the unfolded
 * node come first, then the groups with a problem, then the rest.
 */
export const matrixRows = (state: AppState): readonly MatrixRow[] => {
  const { nodes, heldBy } = bootOf(state);
  if (nodes.length <= Math.max(FEW_NODES, state.ui.bodyRows / 3)) return nodes.map(nodeRow);
  const unfoldedNode = unfoldedBoot(state);
  const isUngrouped = (boot: NodeBoot): boolean => boot === unfoldedNode || boot.node === heldBy?.node;
  const groups = Map.groupBy(
    nodes.filter((boot) => !isUngrouped(boot)),
    groupId,
  );
  const groupedRows = [...groups]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([id, members]) => rowsOfGroup(state, id, members));
  return [...nodes.filter(isUngrouped).map(nodeRow), ...groupedRows];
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
export const bootToggleChange = (state: AppState, id: ResourceId | undefined): Partial<Ui> | undefined => {
  const row = matrixRows(state).find((one) => one.id === id);
  if (row === undefined) return undefined;
  if (row.kind !== 'node') return { unfolded: state.ui.unfolded.symmetricDifference(new Set([row.id])) };
  return { bootNode: isUnfolded(state, row) ? NO_NODE : row.nodes[0].node };
};

const nodeText = ({ node, done, entries, blockingEntry }: NodeBoot): string =>
  `${node} boot: ${done} of ${entries.length} steps done${blockingEntry === undefined ? '' : `, ${blockingEntry.name} ${blockingEntry.message}`}`;

/** Returns the row as one line of plain text; undefined if the first-boot view has no such row. */
export const bootText = (state: AppState, id: ResourceId | undefined): string | undefined => {
  const { nodes } = bootOf(state);
  const node = nodes.find((one) => nodeRowId(one.node) === id);
  if (node !== undefined) return nodeText(node);
  const group = matrixRows(state).find((one) => one.id === id)?.nodes;
  if (group !== undefined) {
    const readyNodes = group.filter(({ done, entries }) => done === entries.length);
    return `${nodeRanges(group.map((one) => one.node))} boot: ${readyNodes.length} of ${group.length} ready`;
  }
  const boot = unfoldedBoot(state);
  const entry = boot && bootLines(state, boot).find((line) => line.id === id)?.entry;
  return entry && `${entry.name} on ${boot?.node}: ${entry.message || entry.state}`;
};
