/** The units view: all units and timers of all nodes, with equal ones in one row. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { formatAge, formatDateTime, formatSize } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { hasFailed, isInactive, isRunning } from '../../model/unit.ts';
import type { ListedUnit } from '../../model/unit-list.ts';
import { type AppState, shown } from '../../state/state.ts';
import { type UnitRow, unitRowsOf } from '../../state/units.ts';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { EmptyList } from '../parts/list.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';

const WIDE_FROM_COLUMNS = 100;
const NUMBERS_FROM_COLUMNS = 70;
const [STATE, MEMORY, CPU] = [12, 9, 5];

const verdictOf = (listed: ListedUnit): Verdict => {
  if (hasFailed(listed)) return 'down';
  return isRunning(listed) ? 'ok' : 'starting';
};

/** "12-26 03:10, 9 h ago" for a failure, "ran 9 h, next 14 h" for a timer, else the age of the state. */
const sinceText = (state: AppState, listed: ListedUnit, isWide: boolean): string => {
  const { nowMs } = shown(state);
  const { sinceMs, nextMs } = listed;
  const age = sinceMs === undefined ? '' : formatAge(nowMs - sinceMs);
  const [ago, within] = isWide ? [' ago', 'in '] : ['', ''];
  if (hasFailed(listed) && sinceMs !== undefined)
    return `${formatDateTime(sinceMs, state.timeZone).slice(5, 16)}, ${age}${ago}`;
  if (!listed.unit.endsWith('.timer')) return age;
  return [age && `ran ${age}${ago}`, nextMs && `next ${within}${formatAge(nextMs - nowMs)}`]
    .filter(Boolean)
    .join(', ');
};

const memoryText = ({ listed: { bytes } }: UnitRow) =>
  bytes !== undefined && (bytes < 1024 ** 2 ? '<1 MiB' : formatSize(bytes));

const cpuText = ({ listed: { cpu } }: UnitRow) => cpu && `${Math.round(cpu.at(-1) ?? 0)}%`;

const unitColumns = (state: AppState, viewportColumns: number): Columns<UnitRow> => {
  const isWide = viewportColumns >= WIDE_FROM_COLUMNS;
  const hasNumbers = viewportColumns >= NUMBERS_FROM_COLUMNS;
  const [nodesWidth, sinceWidth] = isWide ? [18, 31] : [10, 19];
  const others = 2 + STATE + nodesWidth + (hasNumbers ? MEMORY + CPU + 1 + sinceWidth : 0);
  return [
    {
      title: 'UNIT',
      width: Math.max(1, Math.min(50, viewportColumns - others)),
      cell: ({ listed: { unit }, parent }) => (
        <Label wrap="truncate-middle" tone={parent ? 'faint' : 'plain'}>
          {`${parent ? '  ' : ''}${isWide ? unit : unit.replace(/\.service$/u, '')}`}
        </Label>
      ),
    },
    {
      title: 'STATE',
      width: STATE,
      gap: 0,
      tone: 'faint',
      cell: ({ listed }) =>
        isInactive(listed) ? (
          '  inactive'
        ) : (
          <Status verdict={verdictOf(listed)} width={STATE}>
            {listed.sub}
          </Status>
        ),
    },
    {
      title: 'NODES',
      width: nodesWidth,
      gap: 0,
      cell: ({ node, nodes }) => (
        <>
          <Label>{node}</Label>
          <Cell tone="faint">{nodes.length > 1 && ` +${nodes.length - 1}`}</Cell>
        </>
      ),
    },
    hasNumbers && { title: 'MEMORY', width: MEMORY, gap: 0, align: 'right', cell: memoryText },
    hasNumbers && { title: 'CPU', width: CPU, align: 'right', cell: cpuText },
    hasNumbers && {
      title: 'SINCE',
      tone: ({ listed }) => (hasFailed(listed) ? 'down' : 'faint'),
      cell: ({ listed }) => sinceText(state, listed, isWide),
    },
  ];
};

/** What the rows leave out: "Not connected: node03." */
const gapsOf = ({ inventory, unitLists, fleet }: AppState): string => {
  const gaps = inventory.nodes.flatMap(({ name }) => {
    const list = unitLists?.get(name);
    const lack = list === undefined ? 'not asked yet' : list.lack;
    return [
      lack,
      list?.isCut && 'too many units to show all',
      list?.isRss && 'memory is the sum of RSS',
    ].flatMap((words) => (words ? [{ name, words }] : []));
  });
  return [
    ...(fleet === undefined ? [] : ['Only the nodes that were opened are asked.']),
    ...[...Map.groupBy(gaps, ({ words }) => words)].map(
      ([words, of]) =>
        `${words.charAt(0).toUpperCase()}${words.slice(1)}: ${listNodes(of.map(({ name }) => name))}.`,
    ),
  ].join(' ');
};

export const UnitsView = () => {
  const state = useAppState();
  const columns = unitColumns(state, useViewport().columns);
  if (state.mode.source === 'past') return <EmptyList>The list of all units is not recorded.</EmptyList>;
  const gaps = gapsOf(state);
  return (
    <>
      {gaps !== '' && (
        <Paragraph tone="faint" paddingLeft={1} flexShrink={0}>
          {gaps}
        </Paragraph>
      )}
      <DataTable columns={columns} items={unitRowsOf(state)} idOf={({ id }) => id}>
        <EmptyList>No node has reported its units.</EmptyList>
      </DataTable>
    </>
  );
};
