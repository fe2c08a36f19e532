/** Shows the rate, the errors and the latency of each path, in total and by node. */

import type { Tone } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { formatRate, formatShare } from '../../model/text/quantities.ts';
import { NOTABLE_ERROR_SHARE } from '../../state/figures.ts';
import type { PathRow } from '../../state/pane/tables.ts';
import { requestRows } from '../../state/pane/tables.ts';
import { drawnSamples, pathTrendId, spanText, trendOf } from '../../state/trends.ts';
import type { Columns } from '../parts/data-table.tsx';
import { curve, serviceSeries } from '../sparkline.ts';
import type { ScopeProps } from './fitted-table.tsx';
import { FittedTable, NODES_COLUMN, serviceColumn } from './fitted-table.tsx';

type Row = PathRow & { readonly isPerNode?: true };

const NODES_PER_PATH = 5;
const SERVICE_COLUMNS = 18;
const CURVE_MIN_COLUMNS = 20;
const CURVE_MAX_COLUMNS = 30;
/** The width of all other columns, at most. */
const OTHER_COLUMNS_WIDTH = 76;

/** Returns the total of every path and, as far as `rows` allows, the rows of its nodes below it. */
const fittedRows = (paths: ReturnType<typeof requestRows>, rows: number): readonly Row[] => {
  let freeRows = rows - paths.length;
  return paths.flatMap(({ total, byNode }) => {
    const nodeRows = byNode.length > 1 ? byNode.slice(0, NODES_PER_PATH) : [];
    freeRows -= nodeRows.length;
    return [total, ...(freeRows >= 0 ? nodeRows : []).map((row): Row => ({ ...row, isPerNode: true }))];
  });
};

const hasErrors = ({ errors = 0 }: Row): boolean => errors >= NOTABLE_ERROR_SHARE;

const tone = ({ isPerNode }: Row): Tone => (isPerNode ? 'faint' : 'plain');

export const RequestsTable = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const theme = useTheme();
  const viewport = useViewport();
  const samples = drawnSamples(state);
  const curveColumns = Math.min(
    CURVE_MAX_COLUMNS,
    viewport.columns - OTHER_COLUMNS_WIDTH - (serviceColumn(scope) ? SERVICE_COLUMNS : 0),
  );
  const curveOf = ({ service, path }: Row): string =>
    curve(
      serviceSeries(trendOf(samples, [pathTrendId(service, path)]), 'requests'),
      { columns: curveColumns, rows: 1 },
      theme,
    );
  // The samples are those of all nodes together.
  const hasCurves =
    samples !== undefined &&
    curveColumns >= CURVE_MIN_COLUMNS &&
    ['service', 'level'].includes(parseResourceRef(scope.subject)?.kind ?? '');
  const items = fittedRows(requestRows(state, scope), viewport.rows - 2);
  const hasDurations = items.some(({ p95 }) => p95 !== undefined);
  const hasDurationTotals = hasDurations && items.some(({ nodes }) => nodes.length > 1);
  const figure = { width: 6, align: 'right', tone } as const;
  const columns: Columns<Row> = [
    serviceColumn(scope),
    {
      title: 'PATH',
      width: 'fit',
      maxWidth: 22,
      cell: ({ path, isPerNode }) => (isPerNode ? '' : path || 'other paths'),
    },
    { ...NODES_COLUMN, tone },
    {
      ...figure,
      title: 'REQ/S',
      cell: ({ requests = 0 }) => (requests < 0.05 ? '<0.1' : formatRate(requests)),
    },
    {
      ...figure,
      title: 'ERRORS',
      tone: (row) => (hasErrors(row) ? 'down' : tone(row)),
      cell: ({ errors = 0 }) => formatShare(errors),
    },
    { ...figure, title: '4XX', width: 5, cell: ({ rejected }) => formatShare(rejected) },
    hasDurations && {
      ...figure,
      title: 'P95',
      cell: ({ p95 }) => (p95 === undefined ? '' : formatLatency(p95)),
    },
    hasCurves && {
      title: `REQ/S, ${spanText(state).toUpperCase()}`,
      tone: (row) => (hasErrors(row) ? 'faint' : 'ok'),
      cell: (row) => (row.isPerNode ? '' : curveOf(row)),
    },
  ];
  return (
    <FittedTable
      columns={columns}
      items={items}
      caption={`The last 30 s, without health checks.${hasDurationTotals ? ' A total has the P95 of its worst node.' : ''}`}
    />
  );
};
