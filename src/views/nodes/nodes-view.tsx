/** The nodes view: every service on every node, and the ssh link to each. Of many nodes, the exceptions come first. */

import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { shownCluster } from '../../state/derived.ts';
import { type GroupRow, nodeRowsOf, selectedGroup, selectedSubject } from '../../state/rows.ts';
import { nodeRowId } from '../../state/subjects.ts';
import { PagePane } from '../detail/subject-page.tsx';
import { certificateText } from '../frame/header-words.ts';
import { Area, Row } from '../parts/boxes.tsx';
import { Cells, Headings } from '../parts/data-table.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { nodeColumns } from './node-cells.tsx';

/** The minimum height for a useful page below the list. */
const PAGE_FROM_ROWS = 6;

/** The row of a group. It shows whether any of its nodes is marked, because the next action applies to marks. */
const GroupCells = ({ group: { name, verdict, words, nodes, isFolded } }: { readonly group: GroupRow }) => {
  const { glyph, symbols } = useTheme();
  const { columns } = useViewport();
  const marks = useSelector(({ ui }) => ui.marks);
  const { instances } = useSelector(shownCluster);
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
      <Label tone={verdict}>{words}</Label>
    </Row>
  );
};

/** Shows the page of the selected row. For an unhealthy group, that is the page of its first node. */
const BelowList = () => {
  const [group, subject] = [useSelector(selectedGroup), useSelector(selectedSubject)];
  const [first] = group === undefined || group.isRest ? [] : group.nodes;
  const id = first ? nodeRowId(first.name) : subject;
  return useViewport().rows >= PAGE_FROM_ROWS && id !== undefined && <PagePane id={id} />;
};

export const NodesView = () => {
  const state = useAppState();
  const rows = nodeRowsOf(state);
  const viewport = useViewport();
  const columns = nodeColumns(state, viewport.columns, useTheme());
  const listRows = Math.min(rows.length, viewport.rows - 1);
  const spareRows = viewport.rows - 1 - listRows;
  // The header may have no room for this line, so it is repeated here.
  const certificate = spareRows > PAGE_FROM_ROWS ? certificateText(state) : '';
  return (
    <>
      <Headings columns={columns} />
      {rows.length === 0 && <EmptyList>No nodes.</EmptyList>}
      <List items={rows} idOf={({ id }) => id} rows={listRows}>
        {(row, isSelected) => {
          if (row.kind === 'group') return <GroupCells group={row} />;
          return <Cells columns={columns} item={{ node: row.node, isSelected }} />;
        }}
      </List>
      {certificate !== '' && <Label tone="faint"> {certificate}</Label>}
      {rows.length > 0 && (
        <Area rows={spareRows - (certificate === '' ? 0 : 1)}>
          <BelowList />
        </Area>
      )}
    </>
  );
};
