/** The units view lists all units and timers. Nodes on which a unit has the same state share one row. */

import { Box } from 'ink';
import { PANES_FROM_ROWS } from '../../hooks/screen/layout.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { createEchoFilter } from '../../logs/own-requests.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import { isLinkUp } from '../../model/lookup.ts';
import { formatAge, formatSize } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isInactive } from '../../model/unit.ts';
import { selectedUnit } from '../../state/rows.ts';
import { type AppState, isOneHost, shown } from '../../state/state.ts';
import { type UnitRow, unitRowsOf, unitVerdict } from '../../state/units.ts';
import { LogLines } from '../log-tail.tsx';
import { logOf } from '../log-words.ts';
import { Region, Stack } from '../parts/boxes.tsx';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { EmptyList } from '../parts/list.tsx';
import { Pane } from '../parts/panes.tsx';
import { Label, Paragraph } from '../parts/text.tsx';
import { curve } from '../sparkline.ts';

const NAME_MIN_COLUMNS = 20;
const LOG_BESIDE_FROM_COLUMNS = 180;

const nameCell = ({ listed, parent }: UnitRow) => (
  <Label wrap="truncate-middle">{`${parent ? '  ' : ''}${unitLabel(listed.unit)}`}</Label>
);

const stateText = ({ listed }: UnitRow, nowMs: number): string => {
  if (listed.nextMs !== undefined) return `next in ${formatAge(listed.nextMs - nowMs)}`;
  return listed.word ?? (isInactive(listed) ? 'inactive' : listed.sub);
};

const memoryText = ({ listed: { bytes } }: UnitRow) => bytes !== undefined && formatSize(bytes);

const cpuText = ({ listed: { cpu } }: UnitRow) => cpu && `${cpu.at(-1)?.toFixed(0)} %`;
const nodesText = ({ node, nodes }: UnitRow) => (nodes.length > 1 ? `${node} +${nodes.length - 1}` : node);

const UnitTable = () => {
  const theme = useTheme();
  const nowMs = useSelector((state) => shown(state).nowMs);
  const hasNodes = !useSelector(isOneHost);
  const freeColumns = useViewport().columns - (hasNodes ? 13 : 0);
  const isWide = freeColumns >= 100;
  const markOf = (verdict?: Verdict) => (verdict ? theme.glyph(verdict) : theme.symbols.dot);
  const tone = ({ listed }: UnitRow) => unitVerdict(listed) ?? 'faint';
  const sinceText = ({ listed: { sinceMs } }: UnitRow) => sinceMs && formatAge(nowMs - sinceMs);
  const cpuCurve = ({ listed: { cpu: values } }: UnitRow) =>
    values && curve({ values, top: Math.max(30, ...values) }, { columns: values.length, rows: 1 }, theme);
  const columns: Columns<UnitRow> = [
    { width: 1, tone, cell: ({ listed }) => markOf(unitVerdict(listed)) },
    { title: 'UNIT', width: isWide ? 32 : undefined, minWidth: NAME_MIN_COLUMNS, cell: nameCell },
    { title: 'STATE', width: 14, tone, cell: (row) => stateText(row, nowMs) },
    hasNodes && { title: 'NODES', width: 12, cell: nodesText },
    freeColumns >= 76 && { width: 8, gap: 0, align: 'right', tone: 'ok', cell: cpuCurve },
    { title: 'CPU', width: 5, align: 'right', cell: cpuText },
    { title: 'MEMORY', width: 8, gap: 2, align: 'right', cell: memoryText },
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
    const { lack: whyNoUnits, isCut, isRss } = state.unitLists.get(node) ?? { lack: 'not read yet' };
    if (!isLinkUp(shown(state), node)) return 'not connected';
    return (
      whyNoUnits ??
      (isCut ? 'too many units to show all' : isRss && 'memory is summed from the processes on these nodes')
    );
  });
  const named = [...gaps].flatMap(([reason, nodes]) => (reason ? `${reason}: ${listNodes(nodes)}` : []));
  return [...(state.fleet ? ['only the nodes that you have opened are listed'] : []), ...named].join(' · ');
};

/** Until the journal answers, and while a recording is replayed, this shows the lines that were already collected. */
const UnitLog = ({ node, listed }: UnitRow) => {
  const state = useAppState();
  const { lines = [], source } = state.unitLog ?? {};
  const all = lines.length > 0 ? lines : logOf(state, node, listed.unit);
  const last = createEchoFilter()(all).slice(-useViewport().rows);
  if (last.length > 0) return <LogLines lines={last} />;
  return <Label tone="faint"> {source?.state === 'live' ? 'No lines.' : source?.detail}</Label>;
};

export const UnitsView = () => {
  const { columns, rows } = useViewport();
  const [row, gaps] = [useSelector(selectedUnit), useSelector(gapsOf)];
  const isLogBeside = columns >= LOG_BESIDE_FROM_COLUMNS;
  // The height is Infinity when the view is rendered as plain text, for a screen reader or a report.
  const hasFixedHeight = rows < Infinity;
  const table = <UnitTable />;
  return (
    <Box flexGrow={1} flexDirection={isLogBeside ? 'row' : 'column'}>
      <Region flexGrow={isLogBeside ? 1.3 : rows < PANES_FROM_ROWS ? 3 : 2}>
        {hasFixedHeight && rows >= PANES_FROM_ROWS ? (
          <Region>
            <Pane title="units">{table}</Pane>
          </Region>
        ) : (
          table
        )}
        <Stack paddingX={1}>{gaps !== '' && <Paragraph tone="faint">{gaps}</Paragraph>}</Stack>
      </Region>
      {hasFixedHeight && rows >= 12 && row && (
        <Region>
          <Pane title={`log of ${unitLabel(row.listed.unit)} on ${row.node}`}>
            <UnitLog {...row} />
          </Pane>
        </Region>
      )}
    </Box>
  );
};
