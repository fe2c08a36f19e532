/** The units view lists all units and timers. Nodes on which a unit has the same state share one row. */

import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import { isSshUp } from '../../model/lookup.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNodes, nodeRanges } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { formatCpu, formatSize } from '../../model/text/quantities.ts';
import type { ListedUnit } from '../../model/unit-list.ts';
import { isInactive } from '../../model/unit-state.ts';
import { showsNewsBelowUnits, unitsPaneRowsOf } from '../../state/pane/layout.ts';
import { condensedLog, logOf } from '../../state/pane/log.ts';
import { NEWS_TAB } from '../../state/pane/tabs.ts';
import { selectedUnit } from '../../state/rows.ts';
import { type AppState, displayedData, isOneHost } from '../../state/state.ts';
import { type UnitRow, unitRowsOf, unitVerdict } from '../../state/unit-rows.ts';
import { LogLines } from '../log-tail.tsx';
import { NewsList } from '../pane/news-list.tsx';
import { Area, Region, Rule, Stack } from '../parts/boxes.tsx';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { EmptyList } from '../parts/list.tsx';
import { Label, Paragraph } from '../parts/text.tsx';
import { curve } from '../sparkline.ts';
import { width } from '../text.ts';

const NAME_MIN_COLUMNS = 20;
const NODES_COLUMNS = 12;
const CURVE_FROM_COLUMNS = 76;
const DESCRIPTION_FROM_COLUMNS = 100;
const STATE_COLUMNS = { usual: 15, wide: 31 };
const WIDE_STATE_FROM_COLUMNS = 130;
const CPU_SCALE_MIN_PERCENT = 30;

const nameCell = ({ listed, parent }: UnitRow) => (
  <Label wrap="truncate-middle">{`${parent ? '  ' : ''}${unitLabel(listed.unit)}`}</Label>
);

/** "last run ok, next in 3 h", or in a narrow column "ok, next 3 h". */
const timerText = ({ lastRun, nextMs }: ListedUnit, nowMs: number, isWide: boolean): string | undefined => {
  const wait = nextMs === undefined ? undefined : formatAge(nextMs - nowMs);
  if (lastRun === undefined) return wait && `next in ${wait}`;
  if (lastRun === 'running') return 'running now';
  if (isWide && wait) return `last run ${lastRun}, next in ${wait}`;
  if (lastRun.startsWith('exit')) return `last: ${lastRun}`;
  return lastRun === 'ok' && wait ? `ok, next ${wait}` : `last run ${lastRun}`;
};

const stateText = ({ listed }: UnitRow, nowMs: number, isWide: boolean): string =>
  timerText(listed, nowMs, isWide) ?? listed.label ?? (isInactive(listed) ? 'inactive' : listed.sub);

const memoryText = ({ listed: { bytes } }: UnitRow) => bytes !== undefined && formatSize(bytes);

const cpuText = ({ listed: { cpu } }: UnitRow) => cpu && formatCpu(cpu.at(-1) ?? 0);
const nodesText = ({ nodes }: UnitRow): string => {
  const ranges = nodeRanges(nodes.toSorted());
  return nodes.length > 1 && width(ranges) > NODES_COLUMNS ? plural(nodes.length, 'node') : ranges;
};

const UnitTable = () => {
  const theme = useTheme();
  const nowMs = useSelector((state) => displayedData(state).nowMs);
  const hasNodes = !useSelector(isOneHost);
  const isRss = useSelector(
    ({ unitLists }) =>
      [...unitLists.values()].some((list) => list.isRss) &&
      [...unitLists.values()].every((list) => list.isRss || list.failure),
  );
  const freeColumns = useViewport().columns - (hasNodes ? NODES_COLUMNS + 1 : 0);
  const isWide = freeColumns >= DESCRIPTION_FROM_COLUMNS;
  const hasWideState = freeColumns >= WIDE_STATE_FROM_COLUMNS;
  const markOf = (verdict?: Verdict) => (verdict ? theme.glyph(verdict) : theme.symbols.dot);
  const tone = ({ listed }: UnitRow) => unitVerdict(listed) ?? 'faint';
  const sinceText = ({ listed: { sinceMs } }: UnitRow) => sinceMs && formatAge(nowMs - sinceMs);
  const cpuCurve = ({ listed: { cpu: values } }: UnitRow) =>
    values &&
    curve(
      { values, top: Math.max(CPU_SCALE_MIN_PERCENT, ...values) },
      { columns: values.length, rows: 1 },
      theme,
    );
  const columns: Columns<UnitRow> = [
    { width: 1, tone, cell: ({ listed }) => markOf(unitVerdict(listed)) },
    { title: 'UNIT', width: isWide ? 32 : undefined, minWidth: NAME_MIN_COLUMNS, cell: nameCell },
    {
      title: 'STATE',
      width: STATE_COLUMNS[hasWideState ? 'wide' : 'usual'],
      tone,
      cell: (row) => stateText(row, nowMs, hasWideState),
    },
    hasNodes && { title: 'NODES', width: NODES_COLUMNS, cell: nodesText },
    freeColumns >= CURVE_FROM_COLUMNS && { width: 8, align: 'right', tone: 'ok', cell: cpuCurve },
    { title: 'CPU', width: 5, align: 'right', cell: cpuText },
    { title: isRss ? 'RSS' : 'MEMORY', width: 8, gap: 2, align: 'right', cell: memoryText },
    { title: 'SINCE', width: 7, tone: 'faint', cell: sinceText },
    isWide && { title: 'DESCRIPTION', tone: 'faint', cell: ({ listed }) => listed.description },
  ];
  return (
    <DataTable columns={columns} items={useSelector(unitRowsOf)} idOf={({ id }) => id}>
      <EmptyList>No units are known yet.</EmptyList>
    </DataTable>
  );
};

/** Describes what is missing from the list: "not connected: node03". */
const gapsOf = (state: AppState): string => {
  if (state.mode.source === 'past') return 'only the watched units are recorded';
  const names = state.inventory.nodes.map(({ name }) => name);
  const gaps = Map.groupBy(names, (node) => {
    const {
      failure: whyNoUnits,
      isTruncated,
      isRss,
    } = state.unitLists.get(node) ?? { failure: 'not read yet' };
    if (!isSshUp(displayedData(state), node)) return 'not connected';
    return (
      whyNoUnits ??
      (isTruncated
        ? 'too many units to show all'
        : isRss && 'memory is summed from the processes on these nodes')
    );
  });
  const gapTexts = [...gaps].flatMap(([reason, nodes]) => (reason ? `${reason}: ${listNodes(nodes)}` : []));
  return [...(state.fleet ? ['only the nodes that you have opened are listed'] : []), ...gapTexts].join(
    ' · ',
  );
};

/** Shows the end of the unit's journal or, until that answers and in a recording, the lines collected before. */
const UnitLog = ({ node, listed }: UnitRow) => {
  const state = useAppState();
  const { lines = [], source } = state.unitLog ?? {};
  const availableLines = lines.length > 0 ? lines : logOf(state, node, listed.unit);
  const visibleLines = condensedLog(availableLines).slice(-useViewport().rows);
  if (visibleLines.length > 0) return <LogLines lines={visibleLines} />;
  return <Label tone="faint"> {source?.state === 'live' ? 'No lines.' : source?.detail}</Label>;
};

export const UnitsView = () => {
  const { rows } = useViewport();
  const row = useSelector(selectedUnit);
  const gaps = useSelector(gapsOf);
  const paneRows = unitsPaneRowsOf(rows);
  const showsNews = useSelector(showsNewsBelowUnits);
  return (
    <>
      <Region>
        <UnitTable />
        <Stack paddingX={1}>{gaps !== '' && <Paragraph tone="faint">{gaps}</Paragraph>}</Stack>
      </Region>
      {paneRows > 0 && row && (
        <>
          <Rule>
            <Label tone="strong">
              {showsNews ? NEWS_TAB : `log of ${unitLabel(row.listed.unit)} on ${row.node}`}
            </Label>
          </Rule>
          <Area rows={paneRows - 1}>{showsNews ? <NewsList /> : <UnitLog {...row} />}</Area>
        </>
      )}
    </>
  );
};
