/**
 * Shows the boot of all nodes as a matrix: a row for each node or group of nodes, and a mark for each service or step.
 * The boot chain is the sequence of units that must start one after another before a node is ready.
 */

import type { BootEntry, BootState, NodeBoot } from '../../diagnose/first-boot/boot-types.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { formatAge, formatTook } from '../../model/text/durations.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { STABLE_INTERVAL_MS } from '../../model/topology/check-schedule.ts';
import {
  bootOf,
  isUnfolded,
  type MatrixRow,
  matrixRows,
  problemOf,
  slowestNodeRowId,
} from '../../state/boot.ts';
import type { AppState } from '../../state/state.ts';
import { nodeRowId } from '../../state/subjects.ts';
import { Row } from '../parts/boxes.tsx';
import { type Column, type Columns, DataTable } from '../parts/data-table.tsx';
import { Label, Span } from '../parts/text.tsx';
import { width } from '../text.ts';
import { BOOT_VERDICTS, bootTone } from './boot-labels.ts';

/** `names`: the services or steps of the column. Each has a mark, unless the column only counts them. */
type MatrixColumn = { readonly heading: string; readonly names: readonly string[]; readonly isCount?: true };

/** A step with a longer name is headed by its last word if that is unique, so that each step has a column at 80 columns. */
const WHOLE_HEADING_MAX = 12;

const namesOf = (entries: readonly BootEntry[]): readonly string[] => [
  ...new Set(entries.map(({ name }) => name)),
];

/**
 * Returns two alternative sets of columns. The first has a column for each unit of the chain, where "iam-initial-setup"
 * is headed "setup". In the narrower second, steps share the column of the service that they prepare. Both end with a
 * column that counts the services outside the chain.
 */
const columnChoices = (state: AppState): readonly (readonly MatrixColumn[])[] => {
  const { steps, chain } = state.topology.firstBoot;
  const entries = bootOf(state)
    .nodes.flatMap((node) => node.entries)
    .filter(({ unit }) => !unit.endsWith('.target'));
  // A node may lack some units of the chain, so the first node does not give the order.
  const chainNames = namesOf(
    entries
      .filter(({ inChain }) => inChain)
      .toSorted((a, b) => chain.indexOf(a.unit) - chain.indexOf(b.unit)),
  );
  const otherNames = namesOf(entries.filter(({ inChain }) => !inChain));
  const trailingColumns: readonly MatrixColumn[] =
    otherNames.length === 0
      ? []
      : [{ heading: chainNames.length === 0 ? 'services' : 'others', names: otherNames, isCount: true }];
  const stepOf = (name: string) => steps.find((step) => step.name === name);
  const lastWordOf = (name: string): string => name.slice(name.lastIndexOf('-') + 1);
  const isShortened = (name: string): boolean =>
    stepOf(name) !== undefined && name.length > WHOLE_HEADING_MAX;
  const isAmbiguous = (name: string): boolean =>
    chainNames.some(
      (other) => other !== name && isShortened(other) && lastWordOf(other) === lastWordOf(name),
    );
  const headingOf = (name: string): string =>
    isShortened(name) && !isAmbiguous(name) ? lastWordOf(name) : name;
  const byService = Map.groupBy(chainNames, (name) => stepOf(name)?.service ?? name);
  const unitColumns = chainNames.map((name) => ({ heading: headingOf(name), names: [name] }));
  const serviceColumns = [...byService].map(([service, names]) => ({ heading: headingOf(service), names }));
  return [
    [...unitColumns, ...trailingColumns],
    [...serviceColumns, ...trailingColumns],
  ];
};

const STATES_WORST_FIRST: readonly BootState[] = [
  'failed',
  'not-started',
  'late',
  'unknown',
  'starting',
  'waiting',
  'done',
];

/** The worst state of a service or step on the nodes of a row; undefined if none of them has it. */
const worstStateIn = ({ nodes }: MatrixRow, name: string): BootState | undefined => {
  const states = new Set(nodes.map(({ entries }) => entries.find((entry) => entry.name === name)?.state));
  return STATES_WORST_FIRST.find((state) => states.has(state));
};

/** Longer names are cut, and longer ranges are counted. */
const NAME_COLUMNS = 18;

/** "node03", "node[062-065]", "195 others". */
const rowName = ({ kind, nodes }: MatrixRow): string => {
  if (kind === 'rest') return `${nodes.length} others`;
  const names = nodeRanges(nodes.map(({ node }) => node));
  return kind === 'node' || width(names) <= NAME_COLUMNS ? names : `${nodes.length} nodes`;
};

const STALE_INTERVALS = 3;

const isReady = ({ done, entries }: NodeBoot): boolean => done === entries.length;

const PROBLEM_LABELS: Readonly<Partial<Record<BootState, string>>> = {
  failed: 'failed',
  'not-started': 'not started',
  late: 'late',
};

const problemText = (boot: NodeBoot): string | undefined => {
  const entry = problemOf(boot);
  return entry && `${entry.name} ${PROBLEM_LABELS[entry.state] ?? 'unknown'}`;
};

/** Returns the most important note on a row: "the slowest node", "flashdns failed", "ready at 0:50", "120 ready". */
const rowNote = (state: AppState, { kind, nodes }: MatrixRow): string => {
  const [boot] = nodes;
  const { node, hasSnapshot, isFromEarlierBoot, entries, elapsedMs, snapshotAgeMs = 0 } = boot;
  if (!hasSnapshot) return 'no data yet';
  const problem = problemText(boot);
  if (kind !== 'node') return problem ?? `${nodes.filter(isReady).length} ready`;
  const { intervalMs, lag } = state.options;
  // A node that is ready is polled less often.
  const slowPollMs = isReady(boot) ? STABLE_INTERVAL_MS : 0;
  const staleAfterMs = slowPollMs + STALE_INTERVALS * intervalMs + (lag?.slackMs ?? 0);
  if (snapshotAgeMs > staleAfterMs) return `data ${formatAge(snapshotAgeMs)} old`;
  if (slowestNodeRowId(state) === nodeRowId(node)) return 'the slowest node';
  if (problem !== undefined) return problem;
  if (isFromEarlierBoot && elapsedMs !== undefined) return `booted ${formatAge(elapsedMs)} ago`;
  if (!isReady(boot)) return `${boot.done} of ${entries.length} done`;
  return boot.readyAfterMs === undefined ? 'ready' : `ready at ${formatTook(boot.readyAfterMs)}`;
};

/** The columns reserved for the cursor, the fold mark and the beginning of the note. */
const SPARE_COLUMNS = 14;

/** With this many further columns, a typical note is not clipped. */
const NOTE_COLUMNS = 6;
/** The matrix keeps this many rows when it competes with the chart for space. */
const MIN_ROWS = 5;
/** The rows for the progress, the headings and one line of the log. */
const OTHER_ROWS = 5;

const headedWidth = ({ heading, names, isCount }: MatrixColumn): number =>
  Math.max(width(heading), isCount ? `. ${names.length}/${names.length}`.length : names.length);

/** The worst mark of these units, and how many of them are done: "◌ 4/6". Marks without names would say no more. */
const Count = ({ row, names }: { readonly row: MatrixRow; readonly names: readonly string[] }) => {
  const { glyph, symbols } = useTheme();
  const states = names.flatMap((name) => worstStateIn(row, name) ?? []);
  const worst = STATES_WORST_FIRST.find((state) => states.includes(state));
  if (worst === undefined) return null;
  const verdict = BOOT_VERDICTS[worst];
  const count = `${states.filter((state) => state === 'done').length}/${states.length}`;
  return <Label tone={bootTone(worst)}>{`${verdict ? glyph(verdict) : symbols.dot} ${count}`}</Label>;
};

const Marks = ({ row, names }: { readonly row: MatrixRow; readonly names: readonly string[] }) => {
  const { glyph, symbols } = useTheme();
  const marks = names.map((name) => {
    const state = worstStateIn(row, name);
    if (state === undefined) return ' ';
    const verdict = BOOT_VERDICTS[state];
    return <Span key={name} tone={bootTone(state)} text={verdict ? glyph(verdict) : symbols.dot} />;
  });
  return (
    <Row flexGrow={1} justifyContent="center">
      <Label>{marks}</Label>
    </Row>
  );
};

/** Chooses the most detailed columns that fit into `availableWidth`, and the gap between them. */
const matrixLayout = (state: AppState, availableWidth: number) => {
  const widthOf = (choice: readonly MatrixColumn[]): number =>
    choice.reduce((sum, column) => sum + headedWidth(column) + 1, 0);
  const choices = columnChoices(state);
  const columns = choices.find((choice) => widthOf(choice) <= availableWidth) ?? choices.at(-1) ?? [];
  const spareWidth = availableWidth - widthOf(columns);
  return { columns, hasHeadings: spareWidth >= 0, gap: spareWidth >= columns.length + NOTE_COLUMNS ? 2 : 1 };
};

/** Draws the matrix. If the headings do not fit, all marks share one column without a heading. */
export const BootMatrix = () => {
  const state = useAppState();
  const viewport = useViewport();
  const { symbols } = useTheme();
  const rows = matrixRows(state);
  const nameWidth = Math.min(NAME_COLUMNS, Math.max(0, ...rows.map((row) => width(rowName(row))))) + 1;
  const { columns, hasHeadings, gap } = matrixLayout(state, viewport.columns - nameWidth - SPARE_COLUMNS);
  const minRows = Math.min(rows.length, MIN_ROWS, Math.max(1, viewport.rows - OTHER_ROWS));
  const headedColumns = columns.map(
    (column): Column<MatrixRow> => ({
      // With a single blank between them, the headings would read like one phrase.
      title: gap > 1 ? column.heading : `${symbols.branch.down}${column.heading}`,
      width: headedWidth(column) + Number(gap === 1),
      gap: gap > 1 ? gap : 0,
      cell: (row) =>
        column.isCount ? <Count row={row} names={column.names} /> : <Marks row={row} names={column.names} />,
    }),
  );
  const names = columns.flatMap((column) => column.names);
  const table: Columns<MatrixRow> = [
    { width: 1, tone: 'faint', cell: (row) => (isUnfolded(state, row) ? symbols.unfolded : symbols.folded) },
    { width: nameWidth - 1, tone: 'strong', cell: rowName },
    ...(hasHeadings ? headedColumns : []),
    !hasHeadings && { width: names.length, gap: 0, cell: (row) => <Marks row={row} names={names} /> },
    { tone: 'faint', cell: (row) => ` ${rowNote(state, row)}` },
  ];
  return (
    <DataTable
      columns={table}
      items={rows}
      idOf={({ id }) => id}
      shrinksToFit
      minRows={minRows}
      isKept={(row) => row.kind === 'node' && isUnfolded(state, row)}
    />
  );
};
