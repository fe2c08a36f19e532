/** Shows the errors in the logs, grouped by their pattern. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { ErrorRow } from '../../state/pane/tables.ts';
import { errorRows } from '../../state/pane/tables.ts';
import { logTime } from '../log-format.ts';
import type { Columns } from '../parts/data-table.tsx';
import type { ScopeProps } from './fitted-table.tsx';
import { FittedTable, NODES_COLUMN, serviceColumn } from './fitted-table.tsx';

const CAPTION = 'The latest and most frequent errors since shortly before the console opened.';

const LAST_TIME_FROM_COLUMNS = 100;

export const ErrorsTable = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const time = { width: 'fit', tone: 'faint' } as const;
  const columns: Columns<ErrorRow> = [
    { title: 'COUNT', width: 'fit', align: 'right', cell: ({ count }) => `${count}` },
    serviceColumn(scope),
    NODES_COLUMN,
    { ...time, title: 'FIRST', cell: ({ firstMs }) => logTime(state, { atMs: firstMs }) },
    useViewport().columns >= LAST_TIME_FROM_COLUMNS && {
      ...time,
      title: 'LAST',
      cell: ({ lastMs }) => logTime(state, { atMs: lastMs }),
    },
    { title: 'MESSAGE', cell: ({ text }) => text },
  ];
  return <FittedTable columns={columns} items={errorRows(state, scope)} caption={CAPTION} />;
};
