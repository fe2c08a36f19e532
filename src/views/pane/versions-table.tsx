/** Shows the installed versions, and the changes that are not in effect yet. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitVersion } from '../../model/versions.ts';
import type { AppState } from '../../state/state.ts';
import { NEEDS_REBOOT, NEEDS_RESTART, rebootReasonOf, unitVersionsOf } from '../../state/versions.ts';
import type { Columns } from '../parts/data-table.tsx';
import type { ScopeProps } from './fitted-table.tsx';
import { FittedTable, NODES_COLUMN, serviceColumn } from './fitted-table.tsx';

/** `pending` is empty if nothing was found, and `note` then says what could not be compared. */
type Row = Record<'service' | 'name' | 'version' | 'pending' | 'note', string> & {
  readonly nodes: readonly NodeName[];
};

const CAPTION = 'Programs, unit files and configuration are compared. Libraries need root.';

const pendingText = ({ changed }: UnitVersion): string => {
  const first = changed.find(({ role }) => role !== 'configuration') ?? changed[0];
  if (first === undefined) return '';
  const more = changed.length > 1 ? ` and ${changed.length - 1} more` : '';
  return `${NEEDS_RESTART}${first.role === 'configuration' ? ' or reload' : ''}: ${first.path}${more} changed`;
};

const serviceRows = (state: AppState, instance: InstanceState): readonly Row[] => {
  const common = { service: instance.service, nodes: [instance.node] };
  const rows = unitVersionsOf(state, instance).map((unit) => ({
    ...common,
    ...(unit.package ?? { name: 'none found', version: '' }),
    pending: pendingText(unit),
    note: unit.isPartial ? 'none seen, but not all files could be compared' : 'none',
  }));
  return rows.length > 0 ? rows : [{ ...common, name: '', version: '', pending: '', note: 'not read' }];
};

const kernelRow = (state: AppState, node: NodeName): Row => {
  const reason = rebootReasonOf(state, node);
  const version = state.versions?.get(node)?.kernel ?? '';
  return {
    service: '',
    name: 'running kernel',
    version,
    nodes: [node],
    pending: reason ? `${NEEDS_REBOOT}: ${reason}` : '',
    note: version ? 'none' : 'not read',
  };
};

/** Lists the versions, pending changes first. Nodes with the same version and the same change share a row. */
export const VersionsTable = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const rowsPerNode = [
    ...scope.wholeNodes.map((node) => kernelRow(state, node)),
    ...scope.instances.flatMap((one) => serviceRows(state, one)),
  ];
  const items = groupsOf(rowsPerNode, ({ nodes: _, ...fields }) => JSON.stringify(fields))
    .map((group) => ({ ...group[0], nodes: [...new Set(group.flatMap(({ nodes }) => nodes))] }))
    .toSorted((one, other) => Number(one.pending === '') - Number(other.pending === ''));
  const maxWidth = Math.floor(useViewport().columns / (serviceColumn(scope) ? 6 : 4));
  const columns: Columns<Row> = [
    serviceColumn(scope),
    NODES_COLUMN,
    { title: 'PACKAGE', width: 'fit', maxWidth, cell: ({ name }) => name },
    { title: 'VERSION', width: 'fit', maxWidth, cell: ({ version }) => version },
    {
      title: 'CHANGES SINCE ITS START',
      tone: ({ pending }) => (pending ? 'degraded' : 'faint'),
      cell: ({ pending, note }) => pending || note,
    },
  ];
  return <FittedTable columns={columns} items={items} caption={CAPTION} />;
};
