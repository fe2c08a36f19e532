/** Moves the cursor to the next unhealthy row of the tree, the nodes, the units or the boot view. */

import type { BootEntry, BootState } from '../diagnose/first-boot/boot-types.ts';
import { worst } from '../diagnose/health/rollup.ts';
import type { Verdict } from '../model/cluster.ts';
import { bootLines, bootOf } from './boot.ts';
import { moveCursor, selectId } from './move.ts';
import { withUi } from './outcome.ts';
import { headerState } from './progress-banner.ts';
import { nodeRowsOf, selectedRow, treeRowsOf } from './rows.ts';
import { type AppState, displayedData, topFrame, type ViewId } from './state.ts';
import { nodeRowId } from './subjects.ts';
import { type JumpTarget, nextJumpTarget } from './tree/jump-targets.ts';
import { nextProblem } from './tree/rows.ts';
import { unitRowsOf, unitVerdict } from './unit-rows.ts';

const VERDICTS: Readonly<Record<BootState, Verdict | undefined>> = {
  failed: 'down',
  late: 'late',
  'not-started': 'blocked',
  unknown: 'unknown',
  waiting: undefined,
  starting: undefined,
  done: undefined,
};

const positionOf = (id: string, entries: readonly Pick<BootEntry, 'state'>[]): JumpTarget => {
  const verdicts = entries.flatMap(({ state }) => VERDICTS[state] ?? []);
  return {
    id,
    verdict: verdicts.length === 0 ? undefined : worst(verdicts),
    isCause: entries.some(({ state }) => state === 'failed'),
  };
};

/** Puts the cursor on the next boot problem. Undefined if there is none: waiting or starting is no problem. */
const selectBootProblem = (state: AppState, currentId: string | undefined): AppState | undefined => {
  const positions = bootOf(state).nodes.flatMap((boot) => {
    const lines = bootLines(state, boot);
    // An entry without a line of its own counts towards its node's line.
    const unlistedEntries = boot.entries.filter((entry) => !lines.some((line) => line.entry === entry));
    const nodePositions = [
      positionOf(nodeRowId(boot.node), unlistedEntries),
      ...lines.map(({ entry, id }) => positionOf(id, [entry])),
    ];
    return nodePositions.map((position) => ({ ...position, node: boot.node }));
  });
  const id = nextJumpTarget(positions, currentId);
  const node = positions.find((position) => position.id === id)?.node;
  if (id === undefined || node === undefined) return undefined;
  return selectId(withUi(state, { bootNode: node }), id);
};

const selectIfFound = (state: AppState, id: string | undefined): AppState | undefined =>
  id === undefined ? undefined : selectId(state, id);

const selectBrokenNode = (state: AppState, currentId: string | undefined): AppState | undefined => {
  const positions = nodeRowsOf(state).map((row) => {
    const members = row.kind === 'group' ? row.nodes : [row.node];
    const isCause = displayedData(state).cluster.causes.some(({ nodes }) =>
      members.some(({ name }) => nodes.includes(name)),
    );
    return { id: row.id, verdict: members[0]?.verdict, isCause };
  });
  return selectIfFound(state, nextJumpTarget(positions, currentId));
};

/** If the filter hides every problem, it is cleared. */
const selectTreeProblem: typeof selectIfFound = (state, currentId) => {
  const { cluster } = displayedData(headerState(state));
  const selectIn = (shown: AppState) =>
    selectIfFound(shown, nextProblem(treeRowsOf(shown), currentId, cluster));
  const isFiltered = state.ui.filter.text !== '';
  return (
    selectIn(state) ??
    (isFiltered ? selectIn(withUi(state, { filter: { text: '', editing: false } })) : undefined)
  );
};

const selectBrokenUnit: typeof selectIfFound = (state, currentId) => {
  const positions = unitRowsOf(state).map(({ id, listed }) => ({ id, verdict: unitVerdict(listed) }));
  return selectIfFound(state, nextJumpTarget(positions, currentId));
};

const FINDERS: Partial<Record<ViewId, typeof selectIfFound>> = {
  nodes: selectBrokenNode,
  units: selectBrokenUnit,
  'first-boot': selectBootProblem,
};

/** Returns the state with the cursor on the next problem; undefined if the view shows none. */
export const selectNextProblem = (state: AppState): AppState | undefined => {
  const { view } = topFrame(state.ui);
  // The home view of a fleet lists only problems.
  if (state.fleet !== undefined && view === 'tree') return moveCursor(state, 1);
  return (FINDERS[view] ?? selectTreeProblem)(state, selectedRow(state));
};
