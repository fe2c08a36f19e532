/** Shows the latest result of each health check, and the servers behind a load balancer. */

import { Box } from 'ink';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { checkKindOf } from '../../model/checks/kinds.ts';
import type { CheckFacts, CheckState, InstanceState } from '../../model/cluster.ts';
import type { Verdict } from '../../model/cluster-schema.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatDate, formatLatency } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import type { BackendRow } from '../../state/pane/tables.ts';
import { backendRows } from '../../state/pane/tables.ts';
import { displayedData } from '../../state/state.ts';
import type { Columns } from '../parts/data-table.tsx';
import { checkStatus, WORST_FIRST } from '../verdict-labels.ts';
import type { ScopeProps } from './fitted-table.tsx';
import { FittedTable, NODE_COLUMN, serviceColumn } from './fitted-table.tsx';

type CheckRow = Pick<InstanceState, 'service' | 'node'> & {
  readonly check: CheckState;
  readonly facts?: CheckFacts;
};

const serverVerdict = ({ state }: BackendRow): Verdict => {
  if (/^down/iu.test(state)) return 'down';
  if (state === 'no check') return 'unknown';
  return state === 'UP' ? 'ok' : 'degraded';
};

/** Lists the servers behind the scope's load balancers, worst first. Renders nothing if none is known. */
export const BackendsTable = ({ scope, rows }: ScopeProps & { readonly rows?: number }) => {
  const state = useAppState();
  const { glyph } = useTheme();
  const columns: Columns<BackendRow> = [
    NODE_COLUMN,
    { title: 'BACKEND', width: 'fit', maxWidth: 22, cell: ({ backend }) => backend },
    {
      title: 'SERVER',
      width: 'fit',
      maxWidth: 22,
      cell: ({ name, count }) => name ?? plural(count, 'server'),
    },
    {
      title: 'STATE',
      tone: serverVerdict,
      cell: (row) => `${glyph(serverVerdict(row))} ${[row.state, row.reason].filter(Boolean).join(': ')}`,
    },
  ];
  return (
    <FittedTable
      columns={columns}
      items={sortByScores(
        scope.instances.flatMap((one) => backendRows(state, one)),
        (row) => [-WORST_FIRST.indexOf(serverVerdict(row))],
      )}
      rows={rows}
    />
  );
};

const statusOf = ({ check, facts }: CheckRow) => checkStatus(check, facts);

/** The reason for a failure, or else the request that succeeds. */
const detailOf = ({ check, facts }: CheckRow): string => {
  if (check.reason !== undefined || facts === undefined) return reasonText(check.reason);
  const { target, last } = facts;
  return checkKindOf(target.spec).request(target.spec, last?.fromNode ?? target.host, target.port);
};

const expiryOf = ({ facts }: CheckRow): string => {
  const certificate = facts?.last?.certificate ?? facts?.lastOk?.certificate;
  return certificate ? formatDate(certificate.notAfterMs) : '';
};

const EXPIRY_FROM_COLUMNS = 100;

export const ChecksTable = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const { glyph } = useTheme();
  const viewport = useViewport();
  const items = scope.instances.flatMap(({ service, node, checks }) =>
    checks.map(
      (check): CheckRow => ({ service, node, check, facts: displayedData(state).facts.checks.get(check.id) }),
    ),
  );
  const columns: Columns<CheckRow> = [
    serviceColumn(scope),
    NODE_COLUMN,
    { title: 'CHECK', width: 'fit', maxWidth: 22, cell: ({ check }) => check.name },
    {
      title: 'RESULT',
      width: 'fit',
      tone: (row) => statusOf(row).verdict,
      cell: (row) => `${glyph(statusOf(row).verdict)} ${statusOf(row).word}`,
    },
    {
      title: 'TOOK',
      width: 6,
      align: 'right',
      cell: ({ facts }) => (facts?.last ? formatLatency(facts.last.phases.totalMs) : ''),
    },
    viewport.columns >= EXPIRY_FROM_COLUMNS &&
      items.some(expiryOf) && { title: 'CERT EXPIRES', width: 'fit', cell: expiryOf },
    { title: 'DETAIL', tone: ({ check }) => (check.reason ? 'plain' : 'faint'), cell: detailOf },
  ];
  const hasBackends = scope.instances.some((one) => backendRows(state, one).length > 0);
  const rows = Math.min(items.length + 1, Math.ceil(viewport.rows / (hasBackends ? 2 : 1)));
  return (
    <>
      <FittedTable columns={columns} items={items} rows={rows} />
      <Box height={1} />
      <BackendsTable scope={scope} rows={viewport.rows - rows - 1} />
    </>
  );
};
