/** The tree of services, by level or by dependency. */

import { useCluster } from '../../hooks/use-cluster.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { entryRowId, treeRowsOf } from '../../state/rows.ts';
import { FigureCells } from '../figures.tsx';
import { Row, Stack } from '../parts/boxes.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Paragraph, Span, Spans } from '../parts/text.tsx';
import { isNodeDead } from '../verdict-labels.ts';
import { type TreeColumns, treeColumnsOf } from './columns.ts';
import { TreeCells } from './tree-rows.tsx';

const Heading = (columns: TreeColumns) => {
  const { level, name, needs, state, cells, exceptions } = columns;
  const cluster = useCluster();
  const areDead = [...cluster.nodes.keys()].map((node) => isNodeDead(cluster, node));
  return (
    <Row paddingLeft={1}>
      <Spans>
        <Span width={level + name} gap={1} tone="column" text={level > 0 ? 'LEVEL   SERVICE' : 'SERVICE'} />
        <Span width={needs} tone="column" text="USES" />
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

/** Shows the headings and the rows of the tree, in no more rows than they need. */
export const Tree = () => {
  const cluster = useCluster();
  const { remedy } = cluster.headline;
  const entryId = entryRowId(cluster);
  const viewport = useViewport();
  const isEmpty = useSelector(({ topology }) => topology.services.length === 0);
  const rows = useSelector(treeRowsOf);
  const columns = useDerived((state) => treeColumnsOf(state, viewport.columns));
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
        <List
          items={rows}
          idOf={({ id }) => id}
          isHeading={({ kind }) => kind === 'level' || kind === 'jobs'}
          isPinned={({ id }) => id === entryId}
          rows={listRows}
        >
          {(row) => <TreeCells row={row} columns={columns} />}
        </List>
      )}
    </>
  );
};
