/** The columns of a node's row: its state, its ssh connection, a cell for each service, and what its host uses. */

import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Theme, Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { InstanceState, NodeState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf, instanceAt } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { FULL_PERCENT, HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { nodeUptimeMs } from '../../state/node-meters.ts';
import { roleText } from '../../state/roles.ts';
import { markOf, type Shown, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { type AppState, displayedData, isThisHost, topFrame } from '../../state/state.ts';
import { NEEDS_REBOOT, rebootReasonOf } from '../../state/versions.ts';
import { FigureTitle } from '../figures.tsx';
import type { Column, Columns } from '../parts/data-table.tsx';
import { Cell, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { UNIT_COLUMNS } from '../tree/columns.ts';
import { displayedVerdict, instanceCell, isNodeDead, sshStatusLabel } from '../verdict-labels.ts';
import { createWidthBudget } from '../width-budget.ts';
import { abbreviate } from './abbreviate.ts';

const NAME_MAX = 18;
const STATE_COLUMNS = 11;
const SSH_COLUMNS = 10;
/** The width of a service with the gap after it: with only its mark, below a short heading, and with a word. */
const CELL_WIDTH = { mark: 2, abbreviated: 3, readable: 4, titled: 9, max: 14 };
/** Fits "100 %", and with a gap also "▾MEMORY". */
const PERCENT_COLUMNS = 5;
const FIGURE_COLUMNS = 8;
const BAR_COLUMNS = 8;
/** The usual width fits "needs a reboot", and the gap before it. */
const NOTE_COLUMNS = { min: 8, usual: 16 };
const ABBREVIATED_SERVICES_MAX = 12;

/**
 * Divides the terminal's width among the columns, the most important first. `take` reserves a width if all of it fits,
 * and `grow` widens columns as far as the rest allows. `cell` is the width of a service, and `bar` is that of a
 * usage bar; either may be 0.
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
  // The last cell needs no gap after it.
  const hasCells = take(Math.max(CELL_WIDTH.titled, serviceCount * CELL_WIDTH.mark) - 1);
  // Many services would take the space of the following columns, without getting a heading.
  const canAbbreviate = serviceCount <= ABBREVIATED_SERVICES_MAX;
  let cell = canAbbreviate ? grow(CELL_WIDTH.mark, CELL_WIDTH.readable, serviceCount) : CELL_WIDTH.mark;
  const hasNote = grow(0, NOTE_COLUMNS.usual) >= NOTE_COLUMNS.min;
  const hasUptime = hasFigures && take(FIGURE_COLUMNS);
  cell = grow(cell, CELL_WIDTH.titled, serviceCount);
  const bar = hasFigures && take(HOST_FIGURES.length * BAR_COLUMNS) ? BAR_COLUMNS : 0;
  cell = grow(cell, CELL_WIDTH.max, serviceCount);
  return { name, hasFigures, hasSsh, hasNote, hasUptime, bar, cell: hasCells ? cell : 0 };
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
      <Span tone={isFull(percent) ? 'degraded' : 'ok'} text={used.repeat(filled)} />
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

/** The word for a node's state. */
export const nodeWord = (node: Shown<NodeState>): string =>
  node.reachable ? wordOf(node) : UNREACHABLE_LABELS[node.power ?? 'none'];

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

/** With a width of its own, a heading may reach into the next column. */
const heading = (text: string, tone: Tone) => (
  <Cell tone={tone} width={width(text)}>
    {text}
  </Cell>
);

/** Returns one column for each service. Columns that are too narrow for a name share the heading SERVICES. */
const serviceColumns = (state: AppState, cellWidth: number, theme: Theme): Columns<NodeItem> => {
  const { cluster } = displayedData(state);
  const { instances } = shownHealthOf(state);
  const { column: selectedService } = topFrame(state.ui);
  const names = cellWidth === 0 ? [] : mainServices(state.topology).map(({ name }) => name);
  const headingOf = (name: string, index: number) =>
    cellWidth < CELL_WIDTH.abbreviated
      ? index === 0 && heading('SERVICES', 'column')
      : heading(abbreviate(name, names, cellWidth - 1), name === selectedService ? 'key' : 'column');
  return names.map((name, index): Column<NodeItem> => {
    const instanceOn = (node: NodeState) => instances.get(instanceId(name, node.name));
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
  return [
    ...leadingColumns,
    ...serviceColumns(state, widths.cell, theme),
    widths.hasNote && {
      tone: ({ node }) => (node.hostFaults.length > 0 ? 'down' : 'plain'),
      cell: ({ node }) => nodeNote(state, node, widths.cell >= CELL_WIDTH.titled),
    },
  ];
};
