/** The tree of services, by level or by dependency. */

import { useCluster } from '../../hooks/use-cluster.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { dependencyForest } from '../../model/topology/graph.ts';
import { measuredFigures } from '../../state/figures.ts';
import { treeRowsOf } from '../../state/rows.ts';
import { type AppState, displayedData, treeFrame } from '../../state/state.ts';
import { isUnnamedLevel } from '../../state/tree/rows.ts';
import { FigureCells } from '../figures.tsx';
import { Row, Stack } from '../parts/boxes.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Paragraph, Span, Spans } from '../parts/text.tsx';
import { width } from '../text.ts';
import { isNodeDead } from '../verdict-labels.ts';
import type { TreeShape } from './columns.ts';
import {
  indentByDependency,
  nameColumnsOf,
  sortedColumns,
  type TreeColumns,
  treeColumns,
} from './columns.ts';
import { TreeCells } from './tree-rows.tsx';

const Heading = (columns: TreeColumns) => {
  const { level, name, state, cells, exceptions } = columns;
  const cluster = useCluster();
  const areDead = [...cluster.nodes.keys()].map((node) => isNodeDead(cluster, node));
  return (
    <Row paddingLeft={1}>
      <Spans>
        <Span width={level + name} gap={1} tone="column" text={level > 0 ? 'LEVEL SERVICE' : 'SERVICE'} />
        <Span
          width={state}
          gap={cells || exceptions > 0 ? 1 : 0}
          tone="column"
          text={state > 1 ? 'STATE' : ''}
        />
        {cells === undefined
          ? exceptions > 0 && <Span tone="column" text="NODES" />
          : cells.labels.map((label, index) => (
              <Span
                key={label}
                width={cells.width}
                gap={index < cells.labels.length - 1 ? 1 : 0}
                tone={areDead[index] ? 'down' : 'column'}
                text={label}
              />
            ))}
      </Spans>
      <FigureCells {...columns} />
    </Row>
  );
};

/** The columns that the indent and the label take before a cause in the header. */
const HEADER_LABEL_COLUMNS = 11;

/** Shows the headline's whole remedy in place of the tree, while no service is known. */
const Remedy = ({ children }: { readonly children: string }) => {
  const { cause = '' } = useCluster().headline;
  // The header may cut a long cause, whose end may be a link or the name of the right user.
  const isLong = cause.length > useViewport().columns - HEADER_LABEL_COLUMNS;
  return (
    <Stack paddingLeft={3} paddingRight={1} paddingTop={1} rowGap={1}>
      {isLong && <Paragraph>{cause}</Paragraph>}
      <Paragraph>{children}</Paragraph>
    </Stack>
  );
};

const columnsOf = (state: AppState, columns: number): TreeColumns => {
  const { topology, inventory, ui, versions = [] } = state;
  const { sort } = treeFrame(ui);
  const isByLevel = ui.treeMode === 'levels';
  const indentedServices = isByLevel
    ? topology.services.map(({ name }) => ({ name, depth: 1 }))
    : indentByDependency(dependencyForest(topology));
  const shape: TreeShape = {
    nodes: inventory.nodes.map(({ name }) => name),
    nameColumns: nameColumnsOf(indentedServices, inventory.nodes),
    hasLevelNumbers: isByLevel && topology.levels.some((level) => isUnnamedLevel(topology, level)),
    hasVersions: [...versions].some(([, nodeVersions]) => nodeVersions.units.some((unit) => unit.package)),
    measured: measuredFigures(state),
  };
  if (sort === undefined) return treeColumns(shape, columns);
  const longestId = [...displayedData(state).cluster.instances.keys()].reduce(
    (max, id) => Math.max(max, width(id)),
    0,
  );
  return sortedColumns({ ...shape, nameColumns: longestId + 2 }, columns, sort);
};

/** Shows the headings and the rows of the tree, in no more rows than they need. */
export const Tree = () => {
  const { remedy } = useCluster().headline;
  const viewport = useViewport();
  const isEmpty = useSelector(({ topology }) => topology.services.length === 0);
  const rows = useSelector(treeRowsOf);
  const columns = useDerived((state) => columnsOf(state, viewport.columns));
  if (isEmpty && remedy !== undefined) return <Remedy>{remedy}</Remedy>;
  // With a dialog open, there may be space for little more than the row that it is about.
  const hasHeading = viewport.rows >= 3;
  const listRows = Math.min(rows.length, viewport.rows - Number(hasHeading));
  return (
    <>
      {hasHeading && <Heading {...columns} />}
      {rows.length === 0 ? (
        <EmptyList>No services are known yet.</EmptyList>
      ) : (
        <List items={rows} idOf={({ id }) => id} isHeading={({ kind }) => kind === 'level'} rows={listRows}>
          {(row) => <TreeCells row={row} columns={columns} />}
        </List>
      )}
    </>
  );
};
