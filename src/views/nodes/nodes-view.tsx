/** The nodes view: every service on every node, and each ssh connection. Many nodes are grouped by their problems. */

import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { displayedCluster } from '../../state/derived.ts';
import { type GroupRow, nodeRowsOf } from '../../state/rows.ts';
import { ListWithPane } from '../pane/pane.tsx';
import { Row } from '../parts/boxes.tsx';
import { Cells, Headings } from '../parts/data-table.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { nodeColumns } from './node-cells.tsx';

/** The row of a group. It shows whether any of its nodes is marked, because the next action applies to marks. */
const GroupCells = ({ group: { name, verdict, message, nodes, isFolded } }: { readonly group: GroupRow }) => {
  const { glyph, symbols } = useTheme();
  const { columns } = useViewport();
  const marks = useSelector(({ ui }) => ui.marks);
  const { instances } = useSelector(displayedCluster);
  const marked = new Set([...marks].map((id) => instances.get(id)?.node));
  return (
    <Row gap={1} flexGrow={1} flexBasis={0}>
      <Cell tone="faint">{isFolded ? symbols.folded : symbols.unfolded}</Cell>
      <Cell tone={verdict}>
        {glyph(verdict)}
        {nodes.some((node) => marked.has(node.name)) && symbols.mark}
      </Cell>
      <Cell maxWidth={Math.floor(columns / 2)} marginRight={1}>
        {name}
      </Cell>
      <Label tone={verdict}>{message}</Label>
    </Row>
  );
};

const NodeList = () => {
  const state = useAppState();
  const rows = nodeRowsOf(state);
  const viewport = useViewport();
  const theme = useTheme();
  const columns = nodeColumns(state, viewport.columns, theme);
  return (
    <>
      <Headings columns={columns} />
      {rows.length === 0 && <EmptyList>No nodes.</EmptyList>}
      <List items={rows} idOf={({ id }) => id} rows={Math.min(rows.length, viewport.rows - 1)}>
        {(row, isSelected) => {
          if (row.kind === 'group') return <GroupCells group={row} />;
          return <Cells columns={columns} item={{ node: row.node, isSelected }} />;
        }}
      </List>
    </>
  );
};

export const NodesView = () => {
  const rows = useSelector((state) => nodeRowsOf(state).length + 1);
  return (
    <ListWithPane listRows={rows}>
      <NodeList />
    </ListWithPane>
  );
};
