/** Renders the nodes view: every service on every node, one mark or word per cell, and the ssh link to each node. */

import type { NodeState } from '../../core/model/cluster.ts';
import { type ClusterNode, instanceId } from '../../core/model/inventory.ts';
import type { Service } from '../../core/model/topology.ts';
import { hostFaultText } from '../../core/reason/host-text.ts';
import { plural } from '../../core/text/durations.ts';
import { keyLabel } from '../../keys/bindings.ts';
import { nodeRowsOf, selectedRow, selectedSubject, type TagRow } from '../../store/rows.ts';
import { follow } from '../../store/selection.ts';
import { type AppState, shown, topFrame } from '../../store/state.ts';
import { emptyLines } from '../empty.ts';
import { subjectPage } from '../old-detail/detail-lines.ts';
import { hostNow } from '../old-host-hour.ts';
import { field, type Line, lineWidth, spacer, span } from '../paint.ts';
import type { ListRenderer, Viewport } from '../renderer.ts';
import { clip, width } from '../text.ts';
import type { Theme } from '../theme.ts';
import { countsLine, linkLabel } from '../verdict-words.ts';

type Columns = {
  readonly name: number;
  readonly state: number;
  readonly link: number;
  readonly cell: number;
  /** 0 if there is no space for what the host needs. */
  readonly host: number;
};

const NAME_MAX = 18;
/** From this width on, a cell has a word beside its mark. */
const WORDS_FROM = 8;
const CELL_MAX = 12;
/** Fits "disk 100 %  memory 100 %  load 12.34". */
const HOST_COLUMNS = 36;
/** The host gives way to cells that are narrower than this. */
const CELL_BESIDE_HOST = 10;
/** In fewer rows, a page says too little. */
const PAGE_FROM_ROWS = 6;

/** Column widths: name, state and link come first, and the services share the rest. */
const nodeColumns = (state: AppState, viewport: Viewport): Columns => {
  const longest = Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)));
  const name = Math.min(viewport.compact ? 10 : NAME_MAX, longest);
  const fixed = viewport.compact ? { name, state: 2, link: 0 } : { name, state: 11, link: 10 };
  const left = viewport.columns - 1 - name - 1 - fixed.state - fixed.link;
  const { services } = state.topology;
  const count = Math.max(1, services.length);
  const besideHost = Math.floor((left - HOST_COLUMNS) / count);
  const host = !viewport.compact && besideHost >= CELL_BESIDE_HOST ? HOST_COLUMNS : 0;
  const cell = host > 0 ? besideHost : Math.floor(left / count);
  const most = Math.max(CELL_MAX, ...services.map(({ title }) => width(title) + 1));
  return { ...fixed, host, cell: Math.min(most, Math.max(2, cell)) };
};

/** From this width on, a long title is cut. In fewer columns a cut title says nothing, so it is abbreviated. */
const CUT_FROM = 7;

/**
 * Abbreviates titles so that no two are alike: FDNS for FlashDNS by its capitals and digits, otherwise the first
 * letters. If that is taken, the first letter and another one.
 */
const shortTitles = (titles: readonly string[], columns: number): readonly string[] => {
  if (columns >= CUT_FROM) return titles.map((title) => clip(title, columns));
  const taken = new Set<string>();
  return titles.map((title) => {
    const capitals = title.replace(/[^\p{Lu}\d]/gu, '');
    const letters = capitals.length >= 2 ? capitals : title;
    const others = [...letters.slice(1), ...title.slice(1)].map(
      (letter) => `${letters.slice(0, 1)}${letter}`,
    );
    const tries =
      width(title) <= columns ? [title] : [letters.slice(0, columns), ...(columns < 2 ? [] : others)];
    const short = tries.find((one) => !taken.has(one)) ?? tries[0] ?? '';
    taken.add(short);
    return short.slice(0, Math.max(1, columns));
  });
};

const heading = (state: AppState, columns: Columns): Line => {
  const { services } = state.topology;
  const titles = shortTitles(
    services.map((service) => service.title),
    columns.cell - 1,
  );
  return [
    spacer(1),
    field('NODE', columns.name + 1, 'column'),
    field(columns.state > 2 ? 'STATE' : '', columns.state, 'column'),
    field(columns.link > 0 ? 'SSH' : '', columns.link, 'column'),
    ...services.map((service, index) => {
      const isCursor = topFrame(state.ui).column === service.name;
      return field(titles[index] ?? '', columns.cell, isCursor ? 'key' : 'column');
    }),
    span(columns.host > 0 ? 'HOST USES' : '', 'column'),
  ];
};

const cellPart = (
  state: AppState,
  node: ClusterNode,
  service: Service,
  columns: Columns,
  isCursor: boolean,
  theme: Theme,
): Line => {
  const instance = shown(state).cluster.instances.get(instanceId(service.name, node.name));
  if (instance === undefined) return [field(theme.symbols.dot, columns.cell, 'faint')];
  const { verdict } = instance;
  const isMarked = state.ui.marks.has(instance.id);
  const mark = `${theme.glyph(verdict)}${isMarked ? theme.symbols.mark : ''}`;
  const text = columns.cell >= WORDS_FROM && verdict !== 'blocked' ? `${mark} ${instance.word}` : mark;
  return [field(text, columns.cell - 1, isCursor ? 'cursor' : verdict), spacer(1)];
};

/** What the host lacks, or else what it uses. */
const hostPart = (state: AppState, { name, hostFaults }: NodeState, theme: Theme): Line => {
  const [fault] = hostFaults;
  if (fault !== undefined) return [span(hostFaultText(fault), 'down')];
  const { disk, memory, load } = hostNow(state, name);
  const { none } = theme.symbols;
  return [
    span('disk', 'faint'),
    field(disk ?? none, 6, 'plain', 'right'),
    span('  memory', 'faint'),
    field(memory ?? none, 6, 'plain', 'right'),
    span('  load', 'faint'),
    field(load ?? none, 6, 'plain', 'right'),
  ];
};

const nodeLine = (
  state: AppState,
  node: NodeState,
  columns: Columns,
  isSelected: boolean,
  theme: Theme,
): Line => {
  const { column } = topFrame(state.ui);
  const known = state.inventory.nodes.find((other) => other.name === node.name);
  const { pushed, rights } = shown(state).facts;
  const [link, linkTone] = linkLabel(node.link, pushed.get(node.name), rights.get(node.name));
  const gone = { booting: 'boots?', stopping: 'stops', none: 'no reply' }[node.power ?? 'none'];
  const word = node.reachable ? node.verdict : gone;
  const onNode = isSelected && column === undefined;
  return [
    span(isSelected ? theme.symbols.cursor : ' ', 'key'),
    field(node.name, columns.name, onNode ? 'cursor' : 'plain'),
    spacer(1),
    span(theme.glyph(node.verdict), node.verdict),
    spacer(1),
    field(columns.state > 2 ? word : '', columns.state - 2, node.verdict),
    field(columns.link > 0 ? link : '', columns.link, linkTone),
    ...(known === undefined
      ? []
      : state.topology.services.flatMap((service) =>
          cellPart(state, known, service, columns, isSelected && column === service.name, theme),
        )),
    ...(columns.host > 0 ? hostPart(state, node, theme) : []),
  ];
};

/** A tag with the number of its nodes per verdict. A long tag is cut to make space for the numbers. */
const tagLine = ({ words, nodes, counts }: TagRow, columns: number, theme: Theme): Line => {
  const numbers: Line = [
    spacer(2),
    span(plural(nodes, 'node'), 'faint'),
    spacer(2),
    ...countsLine(counts, theme),
  ];
  return [spacer(1), span(clip(words, Math.max(4, columns - 1 - lineWidth(numbers))), 'strong'), ...numbers];
};

export const nodesLines: ListRenderer = (state, viewport, theme) => {
  const rows = nodeRowsOf(state);
  const columns = nodeColumns(state, viewport);
  if (rows.length === 0) return [heading(state, columns), ...emptyLines(state, theme, 'No nodes.')];
  const selected = selectedRow(state);
  const index = rows.findIndex((row) => row.id === selected);
  const height = viewport.rows - 1;
  const scrolled = follow(topFrame(state.ui).scroll, index, height, rows.length);
  // The tag above the first visible node stays visible.
  const isHeaded = rows[scrolled - 1]?.kind === 'tag' && index < scrolled + height - 1;
  const top = isHeaded ? scrolled - 1 : scrolled;
  const list = [
    heading(state, columns),
    ...rows
      .slice(top, top + height)
      .map((row) =>
        row.kind === 'tag'
          ? tagLine(row, viewport.columns, theme)
          : nodeLine(state, row.node, columns, row.id === selected, theme),
      ),
  ];
  return [...list, ...pageBelow(state, { ...viewport, rows: viewport.rows - list.length }, theme)];
};

/** With few nodes, the space below them shows the page of the selected row. */
const pageBelow = (state: AppState, viewport: Viewport, theme: Theme): readonly Line[] => {
  if (viewport.rows < PAGE_FROM_ROWS) return [];
  const { title, lines } = subjectPage(state, selectedSubject(state), viewport, theme);
  const page = [[], title, ...lines];
  if (page.length <= viewport.rows) return page;
  const more = plural(page.length - viewport.rows + 1, 'more line');
  const key = keyLabel(state, 'open', theme.ascii);
  return [
    ...page.slice(0, viewport.rows - 1),
    [spacer(2), span(key === undefined ? more : `${more}: ${key}`, 'faint')],
  ];
};
