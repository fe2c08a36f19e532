/** The columns of a node's row: its state, its ssh connection, its services, and what its host uses. */

import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Theme } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { NodeState } from '../../model/cluster.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { FULL_PERCENT, HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { nodeUptimeMs } from '../../state/node-meters.ts';
import { markOf, type Shown, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { type AppState, displayedData, isThisHost, topFrame } from '../../state/state.ts';
import { NEEDS_REBOOT, rebootReasonOf } from '../../state/versions.ts';
import { FigureTitle } from '../figures.tsx';
import type { Columns } from '../parts/data-table.tsx';
import { Cell, Span } from '../parts/text.tsx';
import { width } from '../text.ts';
import { UNIT_COLUMNS } from '../tree/columns.ts';
import { sshStatusLabel } from '../verdict-labels.ts';
import { createWidthBudget } from '../width-budget.ts';
import { type NodeItem, type Note, serviceColumns, serviceListColumn } from './service-cells.tsx';

const NAME_MAX = 18;
const STATE_COLUMNS = 11;
const SSH_COLUMNS = 10;
/** Fits "100 %", and with a gap also "▾MEMORY". */
const PERCENT_COLUMNS = 5;
const FIGURE_COLUMNS = 8;
const BAR_COLUMNS = 8;
/** Fits "needs a reboot", and the gap before it. */
const NOTE_COLUMNS = 16;
/** The list of a node's services gets this many columns before its uptime gets any. */
const SERVICE_LIST_COLUMNS = 50;
/** A service's cell has room for a word from this width on, including its gap. */
const CELL_WIDTH = { worded: 9, max: 14 };

/**
 * Divides the terminal's width among the columns, the most important first. `take` reserves a width if all of it fits,
 * and `grow` widens columns as far as the rest allows. `cell` is the least width of a service's column, or undefined if
 * their names do not fit as headings. `list` is then the width of the one column that lists them.
 */
const nodeWidths = (state: AppState, columns: number) => {
  const { take, grow } = createWidthBudget(columns - 2 - STATE_COLUMNS);
  const headings = mainServices(state.topology).map(({ name }) => width(name) + 1);
  const servicesWidth = (cell: number): number => headings.reduce((sum, one) => sum + Math.max(cell, one), 0);
  const name = grow(
    0,
    Math.min(NAME_MAX, Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)))),
  );
  const hasFigures =
    displayedData(state).facts.hosts.size > 0 && take(HOST_FIGURES.length * FIGURE_COLUMNS + 1);
  const hasSsh = !isThisHost(state) && take(SSH_COLUMNS);
  const cellsWidth = servicesWidth(0) + NOTE_COLUMNS;
  const shortList = grow(0, Math.min(cellsWidth, SERVICE_LIST_COLUMNS));
  const hasUptime = hasFigures && take(FIGURE_COLUMNS);
  const list = grow(shortList, cellsWidth);
  const hasCells = list === cellsWidth;
  const widen = (from: number, to: number): number =>
    take(servicesWidth(to) - servicesWidth(from)) ? to : from;
  const wordedCell = widen(0, CELL_WIDTH.worded);
  const bar = hasFigures && take(HOST_FIGURES.length * BAR_COLUMNS) ? BAR_COLUMNS : 0;
  const cell = widen(wordedCell, CELL_WIDTH.max);
  return { name, hasFigures, hasSsh, hasUptime, bar, list, cell: hasCells ? cell : undefined };
};

type UsageProps = { readonly percent?: number | undefined };

const isFull = (percent: number): boolean => percent >= FULL_PERCENT;

/** A bar of `columns` columns, which is blank until the figure is measured. */
export const MeterBar = ({ percent, columns }: UsageProps & { readonly columns: number }) => {
  const [used = '', free = ''] = useTheme().symbols.meter;
  if (percent === undefined) return <Span width={columns} />;
  const filled = Math.round((Math.min(100, percent) / 100) * columns);
  return (
    <>
      <Span tone={isFull(percent) ? 'degraded' : 'graph'} text={used.repeat(filled)} />
      <Span tone="faint" text={free.repeat(columns - filled)} />
    </>
  );
};

export const Percentage = ({ percent }: UsageProps) => (
  <Span
    tone={isFull(percent ?? 0) ? 'degraded' : 'plain'}
    width={PERCENT_COLUMNS}
    align="right"
    text={percent === undefined ? '' : `${percent} %`}
  />
);

/** A bar of `bar` columns and a percentage, at the right of `width` columns. */
export const UsageBar = ({ percent, bar, width }: UsageProps & { bar: number; width: number }) => (
  <Cell width={width} align="right">
    <MeterBar percent={percent} columns={bar} />
    <Span gap={Math.min(1, bar)} />
    <Percentage percent={percent} />
  </Cell>
);

const figureColumns = (state: AppState, bar: number): Columns<NodeItem> => {
  const { sort } = topFrame(state.ui);
  const width = FIGURE_COLUMNS + bar;
  return HOST_FIGURES.map((name, index) => ({
    title: (
      <Cell>
        <FigureTitle name={name} sort={sort} width={width} align="right" />
      </Cell>
    ),
    width,
    gap: index === HOST_FIGURES.length - 1 ? 1 : 0,
    cell: ({ node }) => (
      <UsageBar
        percent={node.reachable ? hostFigures(state, node.name)[name] : undefined}
        bar={bar}
        width={width}
      />
    ),
  }));
};

const uptimeText = (state: AppState, { name, reachable }: NodeState): string => {
  const upMs = nodeUptimeMs(state, name);
  return reachable && upMs !== undefined ? UNIT_COLUMNS.uptime.text(upMs) : '';
};

/** The host's first fault, or a pending reboot. */
const nodeNote = (state: AppState, { name, reachable, hostFaults: [fault] }: NodeState): Note | undefined => {
  if (!reachable) return undefined;
  if (fault !== undefined) return { text: hostFaultText(fault), tone: 'down' };
  return rebootReasonOf(state, name) ? { text: NEEDS_REBOOT, tone: 'degraded' } : undefined;
};

const UNREACHABLE_LABELS = { booting: 'booting?', stopping: 'stopping', none: 'no reply' } as const;

/** The word for a node's state. */
export const nodeWord = (node: Shown<NodeState>): string =>
  node.reachable ? wordOf(node) : UNREACHABLE_LABELS[node.power ?? 'none'];

/** The columns of a node's row. */
export const nodeColumns = (state: AppState, columns: number, theme: Theme): Columns<NodeItem> => {
  const widths = nodeWidths(state, columns);
  const { facts } = displayedData(state);
  const shownNode = ({ node }: NodeItem) => shownHealthOf(state).nodes.get(node.name) ?? node;
  const stateText = (item: NodeItem): string => {
    const node = shownNode(item);
    return `${theme.glyph(markOf(node))} ${nodeWord(node)}`;
  };
  const sshStatusOf = ({ name, connection }: NodeState) => {
    const [text, tone] = sshStatusLabel(connection, facts.pushed.get(name), facts.rights.get(name));
    return { text, tone };
  };
  const leadingColumns: Columns<NodeItem> = [
    { title: 'NODE', width: widths.name, cell: ({ node }) => node.name },
    {
      title: 'STATE',
      width: STATE_COLUMNS,
      gap: 0,
      tone: (item) => markOf(shownNode(item)),
      cell: stateText,
    },
    ...(widths.hasFigures ? figureColumns(state, widths.bar) : []),
    widths.hasUptime && {
      title: 'UPTIME',
      width: FIGURE_COLUMNS - 1,
      align: 'right',
      cell: ({ node }) => uptimeText(state, node),
    },
    widths.hasSsh && {
      title: 'SSH',
      width: SSH_COLUMNS,
      gap: 0,
      tone: ({ node }) => sshStatusOf(node).tone,
      cell: ({ node }) => sshStatusOf(node).text,
    },
  ];
  const noteOf = ({ node }: NodeItem): Note | undefined => nodeNote(state, node);
  if (widths.cell === undefined)
    return [...leadingColumns, serviceListColumn(state, widths.list, theme, noteOf)];
  return [
    ...leadingColumns,
    ...serviceColumns(state, widths.cell, theme),
    { tone: (item) => noteOf(item)?.tone, cell: (item) => noteOf(item)?.text ?? '' },
  ];
};
