/**
 * The home view of a fleet, whose nodes are known only from Prometheus. It lists each service with a mark for each
 * group of nodes, and then the unhealthy nodes.
 */

import { worst } from '../../diagnose/health/rollup.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { FleetService, Fleet as FleetState, Tally } from '../../model/fleet.ts';
import { fleetRowsOf } from '../../state/rows.ts';
import { displayedData } from '../../state/state.ts';
import { nodeRowId } from '../../state/subjects.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { type Columns, DataTable, StaticTable } from '../parts/data-table.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { EmptyList } from '../parts/list.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Span } from '../parts/text.tsx';
import { width } from '../text.ts';

const NAME_MAX = 16;
const STATE_COLUMNS = 24;
const NODE_MAX = 24;
const GROUP_MAX = 12;
/** This many rows are reserved for the nodes, however many services there are. */
const NODE_MIN_ROWS = 5;

const tallyVerdict = ({ total, down, starting, unknown }: Tally): Verdict => {
  if (down > 0) return down + unknown >= total ? 'down' : 'degraded';
  if (starting > 0) return 'starting';
  return unknown > 0 ? 'unknown' : 'ok';
};

/** "9960 of 10000 work" */
const stateText = ({ total, down, starting, unknown }: FleetService): string => {
  const workingCount = total - down - starting - unknown;
  return workingCount === total ? `all ${total} work` : `${workingCount} of ${total} work`;
};

/** Groups that share a mark. */
type Bundle = readonly string[];

/** One bundle for each group or, if there are more groups than columns, for several. */
const bundleGroups = (groups: readonly string[], columns: number): readonly Bundle[] => {
  if (groups.length < 2 || columns <= 0) return [];
  const groupsPerMark = Math.ceil(groups.length / columns);
  return [...Map.groupBy(groups, (_, index) => Math.floor(index / groupsPerMark)).values()];
};

type MarksProps = { readonly service: FleetService; readonly bundles: readonly Bundle[] };

/** The worst state in each bundle; a gap where the service does not run. */
const GroupMarks = ({ service, bundles }: MarksProps) => {
  const { glyph } = useTheme();
  return (
    <Label>
      {bundles.map((groups) => {
        const verdicts = groups.flatMap((group) => service.byGroup.get(group) ?? []).map(tallyVerdict);
        if (verdicts.length === 0) return ' ';
        const verdict = worst(verdicts);
        return <Span key={groups[0]} tone={verdict === 'ok' ? 'faint' : verdict} text={glyph(verdict)} />;
      })}
    </Label>
  );
};

/** All services if they fit, otherwise those that do not work everywhere. */
const Services = ({ services, groups }: Pick<FleetState, 'services' | 'groups'>) => {
  const { columns, rows } = useViewport();
  const space = Math.max(0, rows - NODE_MIN_ROWS - 2);
  const visibleServices =
    services.length <= space ? services : services.filter(({ verdict }) => verdict !== 'ok').slice(0, space);
  const nameColumns = Math.min(
    NAME_MAX,
    Math.max('SERVICE'.length, ...visibleServices.map(({ name }) => width(name))),
  );
  const bundles = bundleGroups(groups, columns - nameColumns - STATE_COLUMNS - 5);
  const groupsPerMark = bundles[0]?.length ?? 0;
  const table: Columns<FleetService> = [
    { width: 1, cell: ({ verdict }) => <Glyph verdict={verdict} /> },
    { title: 'SERVICE', width: nameColumns, cell: ({ name }) => name },
    {
      title: 'STATE',
      width: STATE_COLUMNS,
      tone: ({ verdict }) => (verdict === 'ok' ? 'plain' : verdict),
      cell: stateText,
    },
    groupsPerMark > 0 && {
      title: `${groups.length} GROUPS${groupsPerMark > 1 ? `, worst of ${groupsPerMark} each` : ''}`,
      cell: (service) => <GroupMarks service={service} bundles={bundles} />,
    },
  ];
  return (
    <Stack paddingLeft={1} marginBottom={1}>
      <StaticTable columns={table} items={visibleServices} indent={0} />
      {visibleServices.length < services.length && (
        <Cell tone="faint" marginLeft={2}>
          {services.length - visibleServices.length} more
        </Cell>
      )}
    </Stack>
  );
};

const UnhealthyNodes = () => {
  const state = useAppState();
  const rows = fleetRowsOf(state);
  if (rows.length === 0 && state.ui.filter.text !== '') return <EmptyList>No nodes.</EmptyList>;
  if (rows.length === 0) {
    return (
      <Row marginTop={1} paddingLeft={3}>
        <Label>
          No node is known to be unhealthy.{' '}
          <KeyHint command="filter" tone="plain">
            and the name of a node opens it.
          </KeyHint>
        </Label>
      </Row>
    );
  }
  const hasGroups = rows.some(({ group }) => group !== '');
  const columns: Columns<(typeof rows)[number]> = [
    { width: 1, cell: ({ verdict }) => <Glyph verdict={verdict} /> },
    { title: 'NODE', width: 'fit', maxWidth: NODE_MAX, cell: ({ node }) => node },
    hasGroups && {
      title: 'GROUP',
      width: 'fit',
      maxWidth: GROUP_MAX,
      tone: 'faint',
      cell: ({ group }) => group,
    },
    {
      title: `NOT HEALTHY: ${rows.length}`,
      cell: ({ node, verdict, message }) => (
        <>
          <Label tone={verdict}>{message}</Label>
          {state.cluster.nodes.has(node) && <Cell tone="faint">{'  watched directly'}</Cell>}
        </>
      ),
    },
  ];
  return <DataTable columns={columns} items={rows} idOf={({ node }) => nodeRowId(node)} />;
};

/** Shows the services and the unhealthy nodes, once Prometheus has answered. */
export const Fleet = () => {
  const fleet = useSelector((state) => displayedData(state).fleet?.fleet);
  if (fleet === undefined) return null;
  return (
    <>
      <Services services={fleet.services} groups={fleet.groups} />
      <UnhealthyNodes />
    </>
  );
};
