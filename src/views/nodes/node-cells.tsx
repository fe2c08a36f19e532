/** The columns of a node's row: its state, its ssh link, a cell for each service, and what its host uses. */

import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Theme } from '../../hooks/screen/theme.ts';
import { useDerived } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { NodeState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { causeOf, instancesAmong } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { type AppState, type Figure, isThisHost, shown, topFrame } from '../../state/state.ts';
import { FigureTitle } from '../figures.tsx';
import type { Column, Columns } from '../parts/data-table.tsx';
import { Cell, Label, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { instanceCell, isDead, linkLabel, shownVerdict } from '../verdict-words.ts';

type NodeWidths = {
  readonly name: number;
  readonly link: number;
  /** 0 if the services are left out. */
  readonly cell: number;
  /** Each of the host's figures, with its bar; 0 if there is no space for them. */
  readonly host: number;
};

const NAME_MAX = 18;
const STATE_COLUMNS = 11;
const LINK_COLUMNS = 10;
const CELL_MAX = 12;
/** A narrower cell would clip service names too much. The services then share one heading, and show only marks. */
const TITLES_FROM = 9;
const MARK_COLUMNS = 2;
/** A figure of the host with a bar of 10, 5 or 3 columns. */
const HOST_COLUMNS = [17, 12, 10];
/** Blanks after each figure of the host but the last. */
const HOST_GAP = 2;

/** Column widths: name, state and link come first, and the services share the rest. */
const nodeWidths = (state: AppState, columns: number): NodeWidths => {
  const longest = Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)));
  const name = Math.min(NAME_MAX, longest);
  const { facts } = shown(state);
  const isSorted = topFrame(state.ui).sort !== undefined;
  const fixed = { name, link: isThisHost(state) ? 0 : LINK_COLUMNS };
  const left = columns - 2 - name - STATE_COLUMNS - fixed.link;
  const services = mainServices(state.topology);
  const count = Math.max(1, services.length);
  const cellWidthBeside = (host: number): number =>
    Math.floor((left - Math.max(0, HOST_FIGURES.length * host - HOST_GAP)) / count);
  const hasTitles = cellWidthBeside(isSorted ? Math.min(...HOST_COLUMNS) : 0) >= TITLES_FROM;
  const fits = (one: number): boolean => cellWidthBeside(one) >= (hasTitles ? TITLES_FROM : MARK_COLUMNS);
  const host = facts.hosts.size === 0 ? 0 : (HOST_COLUMNS.find(fits) ?? 0);
  // The figures that were asked for take the place of the services.
  if (isSorted && host === 0)
    return {
      ...fixed,
      host: Math.min(12, Math.max(PERCENT_COLUMNS, Math.floor(left / HOST_FIGURES.length))),
      cell: 0,
    };
  const maxCell = Math.max(CELL_MAX, ...services.map(({ title }) => width(title) + 1));
  return { ...fixed, host, cell: hasTitles ? Math.min(maxCell, cellWidthBeside(host)) : MARK_COLUMNS };
};

/** Fits "100 %". */
const PERCENT_COLUMNS = 5;
const FULL_PERCENT = 90;

export const UsageBar = ({ percent, bar, width }: { percent?: number; bar: number; width?: number }) => {
  const [used = '', free = ''] = useTheme().symbols.meter;
  const filled = Math.round((Math.min(100, percent ?? 0) / 100) * bar);
  return (
    <Cell width={width}>
      <Span tone={(percent ?? 0) < FULL_PERCENT ? 'ok' : 'degraded'} text={used.repeat(filled)} />
      {percent !== undefined && <Span tone="faint" text={free.repeat(bar - filled)} />}
      {percent === undefined ? (
        <Span tone="faint" text="no data" />
      ) : (
        `${percent} %`.padStart(PERCENT_COLUMNS)
      )}
    </Cell>
  );
};

type HostProps = { readonly node: NodeState; readonly width: number };

/** Shows the host's first fault, or else its resource usage. */
const HostUse = ({ node: { name, hostFaults, reachable }, width }: HostProps) => {
  const figures = useDerived((state) => hostFigures(state, name));
  const [fault] = hostFaults;
  if (!reachable) return <Label tone="down">no reply</Label>;
  if (fault !== undefined) return <Label tone="down">{hostFaultText(fault)}</Label>;
  const bar = Math.max(0, width - HOST_GAP - PERCENT_COLUMNS);
  return HOST_FIGURES.map((name) => <UsageBar key={name} percent={figures[name]} bar={bar} width={width} />);
};

/** Builds the column with the host's figures. `width` is the width of each figure with its bar. */
export const hostColumn = (width: number, sort?: Figure): Column<Pick<HostProps, 'node'>> => ({
  title: (
    <Cell>
      {HOST_FIGURES.map((name) => (
        <FigureTitle key={name} name={name} sort={sort} width={width} />
      ))}
    </Cell>
  ),
  cell: ({ node }) => <HostUse node={node} width={width} />,
});

const UNREACHABLE_LABELS = { booting: 'booting?', stopping: 'stopping', none: 'no reply' } as const;

type NodeItem = { readonly node: NodeState; readonly isSelected: boolean };

export const nodeColumns = (state: AppState, columns: number, theme: Theme): Columns<NodeItem> => {
  const { glyph, symbols } = theme;
  const widths = nodeWidths(state, columns);
  const { cluster, facts } = shown(state);
  const { column: selectedService, sort } = topFrame(state.ui);
  const services = widths.cell > 0 ? mainServices(state.topology) : [];
  const hasTitles = widths.cell > MARK_COLUMNS;
  /** Names the node's failing services, because marks without headings do not identify them. */
  const brokenOn = ({ name: node, reachable }: NodeState): string =>
    services
      .map(({ name }) => name)
      .filter(
        (name) =>
          reachable &&
          !hasTitles &&
          !sort &&
          instancesAmong(cluster, [{ kind: 'instance', service: name, node }]).some((one) =>
            causeOf(cluster, one),
          ),
      )
      .join(', ');
  const verdictOf = (service: string, { name }: NodeState) => {
    const instance = cluster.instances.get(instanceId(service, name));
    return instance && shownVerdict(instance, cluster);
  };
  const serviceText = (service: string, { name }: NodeState): string => {
    const instance = cluster.instances.get(instanceId(service, name));
    if (instance === undefined) return symbols.dot;
    const { mark, word } = instanceCell(instance, cluster, theme, widths.cell - 1);
    const role = hasTitles && instance.verdict === 'ok' && instance.raft === 'leader' ? 'leader' : '';
    const chosen = state.ui.marks.has(instance.id) ? symbols.mark : '';
    return `${mark}${chosen} ${isDead(cluster, name) ? '' : word || role}`.trimEnd();
  };
  const stateText = ({ node: { verdict, reachable, power } }: NodeItem): string =>
    `${glyph(verdict)} ${reachable ? verdict : UNREACHABLE_LABELS[power ?? 'none']}`;
  const linkOf = ({ name, link }: NodeState) =>
    linkLabel(link, facts.pushed.get(name), facts.rights.get(name));
  return [
    { title: 'NODE', width: widths.name, cell: ({ node }) => node.name },
    { title: 'STATE', width: STATE_COLUMNS, gap: 0, tone: ({ node }) => node.verdict, cell: stateText },
    widths.link > 0 && {
      title: 'SSH',
      width: widths.link,
      gap: 0,
      tone: ({ node }) => linkOf(node)[1],
      cell: ({ node }) => linkOf(node)[0],
    },
    ...services.map(
      ({ name, title }, index): Column<NodeItem> => ({
        title: hasTitles ? (
          <Label tone={name === selectedService ? 'key' : 'column'}>{clip(title, widths.cell - 1)}</Label>
        ) : (
          index === 0 && (
            <Cell tone="column" width={services.length * MARK_COLUMNS}>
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
    [...cluster.nodes.values()].some(brokenOn)
      ? { title: 'IN TROUBLE', cell: ({ node }) => brokenOn(node) }
      : widths.host > 0 && hostColumn(widths.host, sort),
  ];
};
