/**
 * Draws an incident as a chart of characters: one lane each for the cluster, its unhealthy services, changes and
 * actions. Pure.
 */

import type { Incident } from '../../history/incident/incident.ts';
import type { Period } from '../../history/incident/tracker.ts';
import { PALETTES } from '../../hooks/screen/palettes.ts';
import type { Verdict } from '../../model/cluster.ts';
import { FOREGROUND, type TextRun } from '../svg.ts';
import { clip, width } from '../text.ts';
import { PAGE_PICTURE_COLUMNS, PHONE_PICTURE_COLUMNS, type Screen, type TimeFormatter } from './document.ts';

const { hues, muted: [MUTED = FOREGROUND] = [] } = PALETTES['colour-blind'];

/** The symbols by their name in the legend. A column shows the first one that applies to its time. */
const MARKS = {
  down: { glyph: '█', fill: hues.down[0] },
  blocked: { glyph: '░', fill: hues.down[0] },
  degraded: { glyph: '▒', fill: hues.degraded[0] },
  late: { glyph: '!', fill: hues.late[0] },
  starting: { glyph: '+', fill: hues.starting[0] },
  unknown: { glyph: '?', fill: MUTED },
  ok: { glyph: '─', fill: hues.ok[0] },
  change: { glyph: '◆', fill: FOREGROUND },
  'earlier change': { glyph: '«', fill: FOREGROUND },
  action: { glyph: '▲', fill: FOREGROUND },
};
type Mark = keyof typeof MARKS;
const MARK_ORDER = Object.keys(MARKS) as readonly Mark[];

type Lane = { readonly name: string; readonly parts: readonly (Period & { readonly mark: Mark })[] };

const SERVICES_MAX = 16;
const NAME_COLUMNS = 14;
/** The least number of columns between two labels of the time axis. */
const TICK_GAP = 5;

const textRun = (text: string, fill = FOREGROUND): TextRun => ({ text, columns: width(text), fill });

const lanesOf = ({ headlines, services, changes, actions }: Incident, axis: Period): readonly Lane[] => {
  const verdictLane = (name: string, periods: readonly (Period & { readonly verdict: Verdict })[]): Lane => ({
    name,
    parts: periods.map((period) => ({ ...period, mark: period.verdict })),
  });
  const point = (atMs: number, mark: Mark) => ({ fromMs: atMs, toMs: atMs, mark });
  const unhealthyServices = [...Map.groupBy(services, ({ name }) => name)].filter(([, periods]) =>
    periods.some(({ verdict }) => verdict !== 'ok' && verdict !== 'unknown'),
  );
  const omittedCount = unhealthyServices.length - SERVICES_MAX;
  const pointLanes = [
    {
      name: 'changes',
      parts: changes.map(({ atMs }) => point(atMs, atMs < axis.fromMs ? 'earlier change' : 'change')),
    },
    { name: 'actions', parts: actions.map(({ atMs }) => point(atMs, 'action')) },
  ];
  return [
    verdictLane('cluster', headlines),
    ...unhealthyServices.slice(0, SERVICES_MAX).map(([name, periods]) => verdictLane(name, periods)),
    ...(omittedCount > 0 ? [{ name: `+${omittedCount} more`, parts: [] }] : []),
    ...pointLanes.filter(({ parts }) => parts.length > 0),
  ];
};

const msPerCell = ({ fromMs, toMs }: Period, cellCount: number): number =>
  Math.max(1, toMs - fromMs) / cellCount;

/** Divides the axis into `cellCount` cells, and returns the lane's mark for each; undefined for an empty cell. */
const cellsOf = ({ parts }: Lane, axis: Period, cellCount: number): readonly (Mark | undefined)[] => {
  const cellMs = msPerCell(axis, cellCount);
  const cellAt = (atMs: number): number =>
    Math.max(0, Math.min(cellCount - 1, Math.floor((atMs - axis.fromMs) / cellMs)));
  const cells = new Array<Mark | undefined>(cellCount).fill(undefined);
  // The most important marks are written last, so that they overwrite the others.
  for (const part of parts.toSorted((a, b) => MARK_ORDER.indexOf(b.mark) - MARK_ORDER.indexOf(a.mark))) {
    cells.fill(part.mark, cellAt(part.fromMs), cellAt(part.toMs) + 1);
  }
  return cells;
};

/** Draws the name and the cells of a lane. Adjacent cells with the same mark are merged into one run of text. */
const laneLine = (name: string, cells: readonly (Mark | undefined)[], indent: number): readonly TextRun[] => {
  const label = clip(name, indent - 1);
  const runs = [textRun(label + ' '.repeat(indent - width(label)))];
  for (const [index, mark] of cells.entries()) {
    const { glyph, fill } = mark ? MARKS[mark] : { glyph: ' ', fill: FOREGROUND };
    const continuesRun = index > 0 && cells[index - 1] === mark;
    const previousText = continuesRun ? runs.pop()?.text : '';
    runs.push(textRun(`${previousText}${glyph}`, fill));
  }
  return runs;
};

const axisLabels = (axis: Period, cellCount: number, clock: TimeFormatter): string => {
  const tickAt = (cell: number): string => `└${clock(axis.fromMs + cell * msPerCell(axis, cellCount))}`;
  const tickWidth = tickAt(0).length + TICK_GAP;
  const tickCount = Math.floor((cellCount + TICK_GAP) / tickWidth);
  const ticks = Array.from({ length: tickCount }, (_, index) => tickAt(index * tickWidth).padEnd(tickWidth));
  return ticks.join('');
};

const legendLines = (usedMarks: ReadonlySet<Mark | undefined>, columns: number): Screen['lines'] => {
  const entries = MARK_ORDER.filter((mark) => usedMarks.has(mark)).map((mark) => [
    textRun(MARKS[mark].glyph, MARKS[mark].fill),
    textRun(` ${mark}  `, MUTED),
  ]);
  const entriesPerLine = columns < PAGE_PICTURE_COLUMNS ? 2 : 7;
  const lines = Map.groupBy(entries, (_, index) => Math.floor(index / entriesPerLine));
  return [...lines.values()].map((line) => line.flat());
};

/** Returns the lines of the chart: the lanes, the time axis and the legend. */
const drawChart = (
  lanes: readonly Lane[],
  axis: Period,
  clock: TimeFormatter,
  columns: number,
): Screen['lines'] => {
  const indent = Math.min(NAME_COLUMNS, Math.max(...lanes.map(({ name }) => width(name)))) + 1;
  const cellCount = columns - indent;
  const rows = lanes.map((lane) => ({ name: lane.name, cells: cellsOf(lane, axis, cellCount) }));
  return [
    ...rows.map(({ name, cells }) => laneLine(name, cells, indent)),
    [textRun(`${' '.repeat(indent)}${axisLabels(axis, cellCount, clock)}`.trimEnd(), MUTED)],
    [],
    ...legendLines(new Set(rows.flatMap(({ cells }) => cells)), columns),
  ];
};

/** Draws the chart for a page and for a phone. A lane is blank where nothing was recorded. */
export const timelineOf = (incident: Incident, clock: TimeFormatter): Screen => {
  const firstMs = incident.headlines[0]?.fromMs ?? incident.fromMs;
  const toMs = incident.headlines.at(-1)?.toMs ?? incident.toMs;
  // The axis extends back to earlier changes as long as the incident keeps half of its width.
  const change = incident.changes.find(({ atMs }) => firstMs - atMs <= toMs - firstMs);
  const axis = { fromMs: Math.min(firstMs, change?.atMs ?? firstMs), toMs };
  const lanes = lanesOf(incident, axis);
  return {
    lines: drawChart(lanes, axis, clock, PAGE_PICTURE_COLUMNS),
    narrow: drawChart(lanes, axis, clock, PHONE_PICTURE_COLUMNS),
    spoken: [
      `A chart of the time from ${clock(axis.fromMs)} to ${clock(toMs)}`,
      'The tables of this report contain the same information',
    ],
  };
};
