/** Renders the home view if only Prometheus knows the nodes: each service with a mark for each group, and the unhealthy nodes. */
import type { Fleet, FleetService, Tally } from '../core/fleet/model.ts';
import type { FleetRow } from '../core/fleet/rows.ts';
import { worst } from '../core/health/rollup.ts';
import type { Verdict } from '../core/model/cluster.ts';
import { fleetRowsOf, nodeRowId, selectedRow } from '../store/rows.ts';
import { follow } from '../store/selection.ts';
import { type AppState, shown, topFrame } from '../store/state.ts';
import { emptyLines, keyHint } from './empty.ts';
import { clipLine, field, type Line, spacer, span } from './paint.ts';
import type { ListRenderer, Viewport } from './renderer.ts';
import { width } from './text.ts';
import type { Theme } from './theme.ts';

const NAME_MAX = 16;
const STATE_COLUMNS = 24;
const NODE_MAX = 24;
const GROUP_MAX = 12;
/** So many rows stay for the nodes, however many services there are. */
const NODE_ROWS_LEAST = 5;

const tallyVerdict = ({ total, down, starting, unknown }: Tally): Verdict => {
  if (down > 0) return down + unknown >= total ? 'down' : 'degraded';
  if (starting > 0) return 'starting';
  return unknown > 0 ? 'unknown' : 'ok';
};

/** "9960 of 10000 work" */
const stateText = ({ total, down, starting, unknown }: FleetService): string => {
  const works = total - down - starting - unknown;
  return works === total ? `all ${total} work` : `${works} of ${total} work`;
};

/** One mark for each group or, if there are more groups than columns, for several: their worst state. */
const marks = ({ groups }: Fleet, service: FleetService, columns: number, theme: Theme): Line => {
  const each = Math.max(1, Math.ceil(groups.length / Math.max(1, columns)));
  return Array.from({ length: Math.ceil(groups.length / each) }, (_, index) => {
    const here = groups
      .slice(index * each, (index + 1) * each)
      .flatMap((group) => service.byGroup.get(group) ?? []);
    if (here.length === 0) return spacer(1);
    const verdict = worst(here.map(tallyVerdict));
    return span(theme.glyph(verdict), verdict);
  });
};

const groupHeading = ({ groups }: Fleet, columns: number): string => {
  if (groups.length < 2) return '';
  const each = Math.ceil(groups.length / Math.max(1, columns));
  return `${groups.length} GROUPS${each > 1 ? `, worst of ${each} each` : ''}`;
};

/** All services if they fit, otherwise those that do not work everywhere. */
const serviceLines = (fleet: Fleet, { columns, rows, compact }: Viewport, theme: Theme): readonly Line[] => {
  const space = Math.max(0, rows - NODE_ROWS_LEAST - 2);
  const unwell = fleet.services.filter(({ verdict }) => verdict !== 'ok');
  const shown = fleet.services.length <= space ? fleet.services : unwell.slice(0, space);
  const name = Math.min(NAME_MAX, Math.max(7, ...shown.map((service) => width(service.name))));
  const rest = compact ? 0 : columns - name - STATE_COLUMNS - 5;
  const hidden = fleet.services.length - shown.length;
  return [
    [
      spacer(3),
      field('SERVICE', name + 1, 'column'),
      field('STATE', STATE_COLUMNS + 1, 'column'),
      span(rest > 0 ? groupHeading(fleet, rest) : '', 'column'),
    ],
    ...shown.map(
      (service): Line => [
        spacer(1),
        span(theme.glyph(service.verdict), service.verdict),
        spacer(1),
        field(service.name, name + 1),
        field(stateText(service), STATE_COLUMNS + 1, service.verdict === 'ok' ? 'plain' : service.verdict),
        ...(rest > 0 && fleet.groups.length > 1 ? marks(fleet, service, rest, theme) : []),
      ],
    ),
    ...(hidden > 0 ? [[spacer(3), span(`${hidden} more`, 'faint')]] : []),
  ];
};

const rowLine = (
  state: AppState,
  { node, group, verdict, words }: FleetRow,
  [nodeColumns, groupColumns]: readonly [number, number],
  isSelected: boolean,
  theme: Theme,
): Line => {
  const isWatched = state.cluster.nodes.has(node);
  return [
    span(isSelected ? theme.symbols.cursor : ' ', 'key'),
    span(theme.glyph(verdict), verdict),
    spacer(1),
    field(node, nodeColumns, isSelected ? 'cursor' : 'plain'),
    spacer(1),
    ...(groupColumns > 0 ? [field(group, Math.max(5, groupColumns), 'faint'), spacer(1)] : []),
    span(words, verdict),
    span(isWatched ? '  watched directly' : '', 'faint'),
  ];
};

const nodeLines = (state: AppState, viewport: Viewport, theme: Theme): readonly Line[] => {
  const rows = fleetRowsOf(state);
  if (rows.length === 0) {
    const find = keyHint(state, 'filter', ' and the name of a node opens it.', theme, 'plain');
    return state.ui.filter.text === ''
      ? [[], [spacer(3), span('No node is known to be unhealthy. '), ...find]]
      : emptyLines(state, theme, '');
  }
  const widest = (texts: readonly string[], most: number): number =>
    Math.min(most, Math.max(4, ...texts.map(width)));
  const groups = rows.map(({ group }) => group);
  const columns = [
    widest(
      rows.map(({ node }) => node),
      NODE_MAX,
    ),
    groups.every((group) => group === '') ? 0 : widest(groups, GROUP_MAX),
  ] as const;
  const selected = selectedRow(state);
  const index = rows.findIndex(({ node }) => nodeRowId(node) === selected);
  const height = Math.max(1, viewport.rows - 1);
  const top = follow(topFrame(state.ui).scroll, index, height, rows.length);
  return [
    [
      spacer(3),
      field('NODE', columns[0] + 1, 'column'),
      ...(columns[1] > 0 ? [field('GROUP', Math.max(6, columns[1] + 1), 'column')] : []),
      span(`NOT HEALTHY: ${rows.length}`, 'column'),
    ],
    ...rows
      .slice(top, top + height)
      .map((row, at) => rowLine(state, row, columns, top + at === index, theme)),
  ];
};

export const fleetLines: ListRenderer = (state, viewport, theme) => {
  const fleet = shown(state).fleet?.fleet;
  if (fleet === undefined) return [];
  const services = serviceLines(fleet, viewport, theme);
  const rows = viewport.rows - services.length - 1;
  return [...services, [], ...nodeLines(state, { ...viewport, rows }, theme)].map((line) =>
    clipLine(line, viewport.columns),
  );
};
