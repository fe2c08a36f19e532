/** Renders the home view: the tree by level or dependency and, in a wide terminal, the selected row's page. */
import { dependencyForest } from '../../core/topology/graph.ts';
import type { TreeRow } from '../../core/tree/rows.ts';
import { selectedRow, treeRowsOf } from '../../store/rows.ts';
import { follow } from '../../store/selection.ts';
import { type AppState, shown, topFrame } from '../../store/state.ts';
import { emptyLines, keyHint } from '../empty.ts';
import { paneColumns } from '../layout.ts';
import { subjectPage } from '../old-detail/detail-lines.ts';
import { fleetLines } from '../old-fleet.ts';
import { clipLine, field, fitLine, type Line, spacer, span } from '../paint.ts';
import type { ListRenderer, Viewport } from '../renderer.ts';
import { wrap } from '../text.ts';
import type { Theme } from '../theme.ts';
import { belowTree } from './below-tree.ts';
import { nameColumnsOf, placedByDependency, type TreeColumns, treeColumns } from './columns.ts';
import { compactLine } from './compact-lines.ts';
import { instanceLine } from './instance-line.ts';
import { cellsHeading, serviceLine } from './service-line.ts';

const heading = (columns: TreeColumns): Line => [
  spacer(1),
  field('SERVICE', columns.name + 1, 'column'),
  field('STATE', columns.state + 1, 'column'),
  ...cellsHeading(columns.cells),
];

const rowLine = (
  state: AppState,
  row: TreeRow,
  columns: TreeColumns,
  isSelected: boolean,
  theme: Theme,
): Line => {
  const lead = span(isSelected ? theme.symbols.cursor : ' ', 'key');
  switch (row.kind) {
    case 'level':
      return [lead, span(`${row.level.number} ${row.level.title}`, isSelected ? 'cursor' : 'faint')];
    case 'service':
      return serviceLine(row, columns, isSelected, theme);
    case 'instance':
      return instanceLine(
        row,
        shown(state).facts,
        columns,
        isSelected,
        state.ui.marks.has(row.instance.id),
        theme,
      );
    case 'summary':
      return [
        lead,
        span(theme.glyph('ok'), 'ok'),
        spacer(1),
        span(row.text, isSelected ? 'cursor' : 'plain'),
        spacer(2),
        ...keyHint(state, 'only-broken', ' shows them', theme).map(({ text }) => span(text, 'faint')),
      ];
    default:
      return row satisfies never;
  }
};

const listLines = (state: AppState, viewport: Viewport, isWide: boolean, theme: Theme): readonly Line[] => {
  const rows = treeRowsOf(state);
  const placed =
    state.ui.treeMode === 'dependencies'
      ? placedByDependency(dependencyForest(state.topology))
      : state.topology.services.map((service) => ({ name: service.name, depth: 0 }));
  const columns = treeColumns(
    state.inventory.nodes,
    nameColumnsOf(placed, state.inventory.nodes),
    viewport.columns,
  );
  // With a dialog open, there may be space for little more than the row that it is about.
  const head = viewport.compact || viewport.rows < 3 ? [] : [heading(columns)];
  const { cause = '', remedy } = shown(state).cluster.headline;
  if (state.topology.services.length === 0 && remedy !== undefined) {
    // The header cuts a long cause, whose end may be a link or the name of the right user.
    const texts = cause.length > viewport.columns - 11 ? [cause, remedy] : [remedy];
    return texts
      .flatMap((text) => ['', ...wrap(text, viewport.columns - 4)])
      .map((text): Line => (text === '' ? [] : [spacer(3), span(text)]));
  }
  if (rows.length === 0) return [...head, ...emptyLines(state, theme, 'No services are known yet.')];
  const selected = selectedRow(state);
  const height = viewport.rows - head.length;
  const index = rows.findIndex((row) => row.id === selected);
  const scrolled = follow(topFrame(state.ui).scroll, index, height, rows.length);
  // The level's heading above the first visible row stays visible.
  const isHeaded = rows[scrolled - 1]?.kind === 'level' && index < scrolled + height - 1;
  const top = isHeaded ? scrolled - 1 : scrolled;
  const list = [
    ...head,
    ...rows
      .slice(top, top + height)
      .map((row) =>
        viewport.compact
          ? compactLine(
              row,
              state.inventory,
              state.ui.treeMode === 'dependencies',
              row.id === selected,
              row.kind === 'instance' && state.ui.marks.has(row.instance.id),
              theme,
            )
          : rowLine(state, row, columns, row.id === selected, theme),
      ),
  ];
  return [...list, ...belowTree(state, { ...viewport, rows: viewport.rows - list.length }, isWide, theme)];
};

const paneLines = (state: AppState, viewport: Viewport, theme: Theme): readonly Line[] => {
  const { title, lines } = subjectPage(state, selectedRow(state), viewport, theme);
  const space = viewport.rows - 1;
  const fits = lines.length <= space;
  return [
    title,
    ...(fits ? lines : lines.slice(0, space - 1)),
    ...(fits
      ? []
      : [[spacer(2), ...keyHint(state, 'open', ` shows ${lines.length - space + 1} more lines`, theme)]]),
  ];
};

export const treeLines: ListRenderer = (state, viewport, theme) => {
  if (state.fleet !== undefined) return fleetLines(state, viewport, theme);
  const pane = paneColumns(viewport.columns);
  if (pane === 0 || viewport.compact) return listLines(state, viewport, false, theme);
  const columns = viewport.columns - pane - 1;
  const left = listLines(state, { ...viewport, columns }, true, theme);
  const right = paneLines(state, { ...viewport, columns: pane }, theme);
  return Array.from(
    { length: viewport.rows },
    (_, row): Line => [
      ...fitLine(left[row] ?? [], columns),
      span(theme.symbols.bar, 'faint'),
      ...clipLine(right[row] ?? [], pane),
    ],
  );
};
