/** The columns of a node's row: its state, its ssh connection, a cell for each service, and what its host uses. */

import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Theme, Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { InstanceState, NodeState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf, instanceAt } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { snapshotIfFresh } from '../../model/unit-state.ts';
import { FULL_PERCENT, HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { roleText } from '../../state/roles.ts';
import { markOf, shownHealthOf } from '../../state/shown-health.ts';
import { type AppState, displayedData, isThisHost, topFrame } from '../../state/state.ts';
import { NEEDS_REBOOT, rebootReasonOf } from '../../state/versions.ts';
import { FigureTitle } from '../figures.tsx';
import type { Column, Columns } from '../parts/data-table.tsx';
import { Cell, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { UNIT_COLUMNS } from '../tree/columns.ts';
import { displayedVerdict, instanceCell, isNodeDead, sshStatusLabel } from '../verdict-labels.ts';
import { createWidthBudget } from '../width-budget.ts';

const NAME_MAX = 18;
const STATE_COLUMNS = 11;
const SSH_COLUMNS = 10;
/** The width of a service with the gap after it: with only its mark, below a staggered heading, and with a word. */
const CELL_WIDTH = { mark: 2, staggered: 3, titled: 9, max: 14 };
/** Fits "100 %", and with a gap also "▾MEMORY". */
const PERCENT_COLUMNS = 5;
const FIGURE_COLUMNS = 8;
const BAR_COLUMNS = 8;
/** Fits "needs a reboot". */
const NOTE_COLUMNS = 15;

const sumOf = (widths: readonly number[]): number => widths.reduce((sum, one) => sum + one, 0);

/**
 * The widths of the services' columns for each kind of heading. Staggered headings stand in two rows, so that each name
 * has the width of two columns, and need not be cut.
 */
const serviceWidths = (state: AppState) => {
  const names = mainServices(state.topology).map(({ name }) => Math.min(CELL_WIDTH.max, width(name) + 1));
  return {
    shared: names.map(() => CELL_WIDTH.mark),
    staggered: names.map((name, index) =>
      Math.max(CELL_WIDTH.staggered, Math.ceil(Math.max(name, names[index - 1] ?? 0) / 2)),
    ),
    titled: names.map((name) => Math.max(CELL_WIDTH.titled, name)),
  };
};

type Headings = keyof ReturnType<typeof serviceWidths>;

/**
 * Divides the terminal's width among the columns, the most important first. `take` reserves a width if all of it fits,
 * and `grow` widens columns as far as the rest allows. `cells` are the widths of the services, and `bar` is that of a
 * usage bar, or 0.
 */
const nodeWidths = (state: AppState, columns: number) => {
  const { take, grow } = createWidthBudget(columns - 2 - STATE_COLUMNS);
  const serviceCount = Math.max(1, mainServices(state.topology).length);
  const name = grow(
    0,
    Math.min(NAME_MAX, Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)))),
  );
  const hasFigures =
    displayedData(state).facts.hosts.size > 0 && take(HOST_FIGURES.length * FIGURE_COLUMNS + 1);
  const hasSsh = !isThisHost(state) && take(SSH_COLUMNS);
  const widths = serviceWidths(state);
  const hasCells = take(Math.max(CELL_WIDTH.titled, sumOf(widths.shared)));
  take(NOTE_COLUMNS);
  let headings: Headings = take(sumOf(widths.staggered) - sumOf(widths.shared)) ? 'staggered' : 'shared';
  const hasUptime = hasFigures && take(FIGURE_COLUMNS);
  if (take(sumOf(widths.titled) - sumOf(widths.staggered))) headings = 'titled';
  const bar = hasFigures && take(HOST_FIGURES.length * BAR_COLUMNS) ? BAR_COLUMNS : 0;
  const extra = grow(0, CELL_WIDTH.max - CELL_WIDTH.titled, serviceCount);
  const cells = hasCells ? widths[headings].map((cell) => Math.min(CELL_WIDTH.max, cell + extra)) : [];
  return { name, hasFigures, hasSsh, hasUptime, bar, cells, headings };
};

/** Whether the headings take two rows. */
export const hasStaggeredHeadings = (state: AppState, columns: number): boolean =>
  mainServices(state.topology).length > 1 && nodeWidths(state, columns).headings === 'staggered';

/** A bar of `bar` columns and a percentage, at the right of `width` columns. Blank until the figure is measured. */
export const UsageBar = ({ percent, bar, width }: { percent?: number; bar: number; width: number }) => {
  const [used = '', free = ''] = useTheme().symbols.meter;
  if (percent === undefined) return <Cell width={width} />;
  const filled = Math.round((Math.min(100, percent) / 100) * bar);
  const isFull = percent >= FULL_PERCENT;
  return (
    <Cell width={width} align="right">
      <Span tone={isFull ? 'degraded' : 'ok'} text={used.repeat(filled)} />
      <Span tone="faint" gap={Math.min(1, bar)} text={free.repeat(bar - filled)} />
      <Span
        tone={isFull ? 'degraded' : 'plain'}
        width={PERCENT_COLUMNS}
        align="right"
        text={`${percent} %`}
      />
    </Cell>
  );
};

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
  const upMs = snapshotIfFresh(
    displayedData(state).facts.units.get(name),
    displayedData(state).nowMs,
  )?.monotonicMs;
  return reachable && upMs !== undefined ? UNIT_COLUMNS.uptime.text(upMs) : '';
};

/** The host's first fault, or the failing services where their marks lack clear headings, or a pending reboot. */
const nodeNote = (
  state: AppState,
  { name: node, reachable, hostFaults: [fault] }: NodeState,
  hasTitles: boolean,
): string => {
  const { cluster } = displayedData(state);
  if (!reachable) return '';
  if (fault !== undefined) return hostFaultText(fault);
  const failingServices = mainServices(state.topology).flatMap(({ name: service }) => {
    const instance = instanceAt(cluster, { service, node });
    return !hasTitles && instance && causeOf(cluster, instance) ? service : [];
  });
  return failingServices.join(', ') || (rebootReasonOf(state, node) ? NEEDS_REBOOT : '');
};

const UNREACHABLE_LABELS = { booting: 'booting?', stopping: 'stopping', none: 'no reply' } as const;

type NodeItem = { readonly node: NodeState; readonly isSelected: boolean };

/** The text of a service's cell: the instance's mark and, if there is room, its short status or its role. */
const serviceCellText = (
  state: AppState,
  instance: InstanceState,
  cellWidth: number,
  theme: Theme,
): string => {
  const { cluster } = displayedData(state);
  const { mark, label } = instanceCell(instance, cluster, theme, cellWidth - 1);
  const selectionMark = state.ui.marks.has(instance.id) ? theme.symbols.mark : '';
  // A narrow cell has room for one symbol. The last column still names a marked service that fails.
  if (cellWidth <= CELL_WIDTH.mark) return selectionMark || mark;
  const showsRole =
    cellWidth > CELL_WIDTH.titled && instance.verdict === 'ok' && instance.memberRole === 'leader';
  const role = showsRole ? roleText(state.topology, instance) : '';
  const status = isNodeDead(cluster, instance.node) ? '' : label || role;
  return clip(`${mark}${selectionMark} ${status}`.trimEnd(), cellWidth - 1);
};

/** The row of headings: the usual one, or the one above it, which has every second name if they are staggered. */
type HeadingRow = 'lower' | 'upper';

/** With a width of its own, a heading may reach into the next column. */
const heading = (text: string, tone: Tone) => (
  <Cell tone={tone} width={width(text)}>
    {text}
  </Cell>
);

/** Returns one column for each service. Columns that are too narrow for a name share the heading SERVICES. */
const serviceColumns = (
  state: AppState,
  { cells, headings }: ReturnType<typeof nodeWidths>,
  theme: Theme,
  row: HeadingRow,
): Columns<NodeItem> => {
  const { cluster } = displayedData(state);
  const { instances } = shownHealthOf(state);
  const { column: selectedService } = topFrame(state.ui);
  const headingOf = (name: string, index: number) => {
    if (headings === 'shared') return index === 0 && heading('SERVICES', 'column');
    const isUpper = headings === 'staggered' && index % 2 === 1;
    const tone = name === selectedService ? 'key' : 'column';
    return isUpper === (row === 'upper') && heading(clip(name, CELL_WIDTH.max - 1), tone);
  };
  return mainServices(state.topology)
    .slice(0, cells.length)
    .map(({ name }, index): Column<NodeItem> => {
      const instanceOn = (node: NodeState) => instances.get(instanceId(name, node.name));
      const cellWidth = cells[index] ?? CELL_WIDTH.mark;
      return {
        title: headingOf(name, index),
        width: cellWidth,
        gap: 0,
        tone: ({ node, isSelected }) => {
          if (isSelected && name === selectedService) return 'cursor';
          const instance = instanceOn(node);
          return instance ? displayedVerdict(instance, cluster) : 'faint';
        },
        cell: ({ node }) => {
          const instance = instanceOn(node);
          return instance ? serviceCellText(state, instance, cellWidth, theme) : theme.symbols.dot;
        },
      };
    });
};

/** The columns of a node's row, with the titles of one row of headings. */
export const nodeColumns = (
  state: AppState,
  columns: number,
  theme: Theme,
  row: HeadingRow = 'lower',
): Columns<NodeItem> => {
  const widths = nodeWidths(state, columns);
  const { facts } = displayedData(state);
  const shownNode = ({ node }: NodeItem) => shownHealthOf(state).nodes.get(node.name) ?? node;
  const stateText = (item: NodeItem): string => {
    const node = shownNode(item);
    return `${theme.glyph(markOf(node))} ${node.reachable ? node.verdict : UNREACHABLE_LABELS[node.power ?? 'none']}`;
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
  return [
    ...leadingColumns.map((column) => (column && row === 'upper' ? { ...column, title: '' } : column)),
    ...serviceColumns(state, widths, theme, row),
    {
      tone: ({ node }) => (node.hostFaults.length > 0 ? 'down' : 'plain'),
      cell: ({ node }) => nodeNote(state, node, widths.headings !== 'shared'),
    },
  ];
};
