/** The columns of a node's row: its state, its ssh link, a cell for each service, and what its host uses. */

import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Theme } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { NodeState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf, instanceAt } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { freshPoll } from '../../model/unit.ts';
import { HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { roleText } from '../../state/roles.ts';
import { type AppState, isThisHost, shown, topFrame } from '../../state/state.ts';
import { NEEDS_REBOOT, rebootReasonOf } from '../../state/versions.ts';
import { FigureTitle } from '../figures.tsx';
import type { Column, Columns } from '../parts/data-table.tsx';
import { Cell, Label, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { UNIT_COLUMNS } from '../tree/columns.ts';
import { instanceCell, isDead, linkLabel, shownVerdict } from '../verdict-words.ts';
import { createWidthBudget } from '../width-budget.ts';

const NAME_MAX = 18;
const STATE_COLUMNS = 11;
const LINK_COLUMNS = 10;
/** The width of a service with the gap after it: with only its mark, with an abbreviated heading, and with a word. */
const CELL = { mark: 2, abbreviated: 5, titled: 9, most: 14 };
/** Fits "100 %", and with a gap also "▾MEMORY". */
const PERCENT_COLUMNS = 5;
const FIGURE_COLUMNS = 8;
const BAR_COLUMNS = 8;
/** Fits "needs a reboot". */
const REMARK_COLUMNS = 15;
const FULL_PERCENT = 90;

/** The widths follow from the terminal and the topology alone. The statements are in the order of importance. */
const nodeWidths = (state: AppState, columns: number) => {
  const { take, grow } = createWidthBudget(columns - 2 - STATE_COLUMNS);
  const count = Math.max(1, mainServices(state.topology).length);
  const name = grow(
    0,
    Math.min(NAME_MAX, Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)))),
  );
  const hasFigures = shown(state).facts.hosts.size > 0 && take(HOST_FIGURES.length * FIGURE_COLUMNS + 1);
  const hasLink = !isThisHost(state) && take(LINK_COLUMNS);
  let cell = take(Math.max(CELL.titled, count * CELL.mark)) ? CELL.mark : 0;
  take(REMARK_COLUMNS);
  if (take(count * (CELL.abbreviated - CELL.mark))) cell = CELL.abbreviated;
  const hasUptime = hasFigures && take(FIGURE_COLUMNS);
  const bar = hasFigures && take(HOST_FIGURES.length * BAR_COLUMNS) ? BAR_COLUMNS : 0;
  cell = grow(cell, CELL.most, count);
  return { name, hasFigures, hasLink, hasUptime, bar, cell };
};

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
  return HOST_FIGURES.map((name, at) => ({
    title: (
      <Cell>
        <FigureTitle name={name} sort={sort} width={width} align="right" />
      </Cell>
    ),
    width,
    gap: at === HOST_FIGURES.length - 1 ? 1 : 0,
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
  const upMs = freshPoll(shown(state).facts.units.get(name), shown(state).nowMs)?.monotonicMs;
  return reachable && upMs !== undefined ? UNIT_COLUMNS.uptime.text(upMs) : '';
};

/** The host's first fault, or the failing services where their marks lack clear headings, or a pending reboot. */
const remarkOn = (
  state: AppState,
  { name: node, reachable, hostFaults: [fault] }: NodeState,
  hasTitles: boolean,
): string => {
  const { cluster } = shown(state);
  if (!reachable) return '';
  if (fault !== undefined) return hostFaultText(fault);
  const failing = mainServices(state.topology).flatMap(({ name: service }) => {
    const instance = instanceAt(cluster, { service, node });
    return !hasTitles && instance && causeOf(cluster, instance) ? service : [];
  });
  return failing.join(', ') || (rebootReasonOf(state, node) ? NEEDS_REBOOT : '');
};

const UNREACHABLE_LABELS = { booting: 'booting?', stopping: 'stopping', none: 'no reply' } as const;

type NodeItem = { readonly node: NodeState; readonly isSelected: boolean };

export const nodeColumns = (state: AppState, columns: number, theme: Theme): Columns<NodeItem> => {
  const { glyph, symbols } = theme;
  const widths = nodeWidths(state, columns);
  const { cluster, facts } = shown(state);
  const { column: selectedService } = topFrame(state.ui);
  const services = widths.cell > 0 ? mainServices(state.topology) : [];
  const hasTitles = widths.cell > CELL.mark;
  const verdictOf = (service: string, { name }: NodeState) => {
    const instance = cluster.instances.get(instanceId(service, name));
    return instance && shownVerdict(instance, cluster);
  };
  const serviceText = (service: string, { name }: NodeState): string => {
    const instance = cluster.instances.get(instanceId(service, name));
    if (instance === undefined) return symbols.dot;
    const { mark, word } = instanceCell(instance, cluster, theme, widths.cell - 1);
    const role =
      widths.cell > CELL.titled && instance.verdict === 'ok' && instance.raft === 'leader'
        ? roleText(state.topology, instance)
        : '';
    const chosen = state.ui.marks.has(instance.id) ? symbols.mark : '';
    const text = `${mark}${chosen} ${isDead(cluster, name) ? '' : word || role}`.trimEnd();
    // A narrow cell has room for one symbol. The remark still names a marked service that fails.
    return hasTitles ? clip(text, widths.cell - 1) : chosen || mark;
  };
  const stateText = ({ node: { verdict, reachable, power } }: NodeItem): string =>
    `${glyph(verdict)} ${reachable ? verdict : UNREACHABLE_LABELS[power ?? 'none']}`;
  const linkOf = ({ name, link }: NodeState) =>
    linkLabel(link, facts.pushed.get(name), facts.rights.get(name));
  return [
    { title: 'NODE', width: widths.name, cell: ({ node }) => node.name },
    { title: 'STATE', width: STATE_COLUMNS, gap: 0, tone: ({ node }) => node.verdict, cell: stateText },
    ...(widths.hasFigures ? figureColumns(state, widths.bar) : []),
    widths.hasUptime && {
      title: 'UPTIME',
      width: FIGURE_COLUMNS - 1,
      align: 'right',
      cell: ({ node }) => uptimeText(state, node),
    },
    widths.hasLink && {
      title: 'SSH',
      width: LINK_COLUMNS,
      gap: 0,
      tone: ({ node }) => linkOf(node)[1],
      cell: ({ node }) => linkOf(node)[0],
    },
    ...services.map(
      ({ name }, index): Column<NodeItem> => ({
        title: hasTitles ? (
          <Label tone={name === selectedService ? 'key' : 'column'}>
            {widths.cell < CELL.titled ? name.slice(0, widths.cell - 1) : clip(name, widths.cell - 1)}
          </Label>
        ) : (
          index === 0 && (
            <Cell tone="column" width={Math.max(CELL.titled, services.length * CELL.mark)}>
              SERVICES
            </Cell>
          )
        ),
        width: widths.cell,
        gap: 0,
        tone: ({ node, isSelected }) =>
          isSelected && name === selectedService ? 'cursor' : (verdictOf(name, node) ?? 'faint'),
        cell: ({ node }) => serviceText(name, node),
      }),
    ),
    {
      tone: ({ node }) => (node.hostFaults.length > 0 ? 'down' : 'plain'),
      cell: ({ node }) => remarkOn(state, node, widths.cell >= CELL.titled),
    },
  ];
};
