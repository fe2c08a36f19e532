/** The nodes view: every service on every node, and the ssh link to each. Of many nodes, the exceptions come first. */

import { Box } from 'ink';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { nodesByTag } from '../../model/inventory.ts';
import { plural } from '../../model/text/durations.ts';
import { listedCluster } from '../../state/derived.ts';
import type { NodeGroup } from '../../state/node-groups.ts';
import { nodeRowsOf, selectedGroup, selectedSubject, type TagRow } from '../../state/rows.ts';
import { nodeRowId } from '../../state/subjects.ts';
import { SubjectPage } from '../detail/subject-page.tsx';
import { Region, Row } from '../parts/boxes.tsx';
import { Cells, Headings } from '../parts/data-table.tsx';
import { EmptyList, List } from '../parts/list.tsx';
import { Preview } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { WORST_FIRST } from '../verdict-words.ts';
import { nodeColumns, troubleTone } from './node-cells.tsx';

const NodeMap = () => {
  const inventory = useSelector((state) => state.inventory);
  const { nodes } = useSelector(listedCluster);
  const { glyph, symbols } = useTheme();
  return (
    <Box flexWrap="wrap" flexShrink={0} columnGap={2} paddingX={1} marginBottom={1}>
      {nodesByTag(inventory.nodes).map(({ tag, nodes: members }) => (
        <Box key={tag ?? ''} gap={1}>
          {tag !== undefined && <Cell tone="faint">{tag}</Cell>}
          <Paragraph>
            {members.map(({ name }) => {
              const verdict = nodes.get(name)?.verdict ?? 'unknown';
              return (
                <Label key={name} tone={troubleTone(verdict)}>
                  {verdict === 'ok' ? symbols.dot : glyph(verdict)}
                </Label>
              );
            })}
          </Paragraph>
        </Box>
      ))}
    </Box>
  );
};

/** In fewer rows, a page says too little. */
const PAGE_FROM_ROWS = 5;

/** A tag with the number of its nodes per verdict. */
const TagCells = ({ words, nodes, counts }: TagRow) => (
  <Row gap={2} flexShrink={1}>
    <Label tone="strong">{words}</Label>
    <Cell tone="faint">{plural(nodes, 'node')}</Cell>
    {WORST_FIRST.filter((verdict) => counts[verdict] > 0).map((verdict) => (
      <Status key={verdict} verdict={verdict}>
        {String(counts[verdict])}
      </Status>
    ))}
  </Row>
);

/** Nodes that share a row. It shows if marks are set among them, since the next action applies to those. */
const GroupCells = ({
  group: { name, verdict, words, nodes, isFolded },
}: {
  readonly group: NodeGroup & { readonly isFolded: boolean };
}) => {
  const { glyph, symbols } = useTheme();
  const { columns } = useViewport();
  const marks = useSelector(({ ui }) => ui.marks);
  const { instances } = useSelector(listedCluster);
  const marked = new Set([...marks].map((id) => instances.get(id)?.node));
  return (
    <Row gap={1} flexGrow={1} flexBasis={0}>
      <Cell tone="faint">{isFolded ? symbols.folded : symbols.unfolded}</Cell>
      <Cell tone={troubleTone(verdict)}>
        {glyph(verdict)}
        {nodes.some((node) => marked.has(node.name)) && symbols.mark}
      </Cell>
      <Cell maxWidth={Math.floor(columns / 2)} marginRight={1}>
        {name}
      </Cell>
      <Label tone={troubleTone(verdict)}>{words}</Label>
    </Row>
  );
};

const PageIfItFits = ({ id }: { readonly id: string | undefined }) =>
  useViewport().rows >= PAGE_FROM_ROWS && <SubjectPage id={id} />;

/** The page of the selected row. A group has the map of all nodes, and the page of its first node if that has trouble. */
const BelowList = () => {
  const state = useAppState();
  const group = selectedGroup(state);
  const first = group?.isRest === false ? group.nodes[0] : undefined;
  const id = first ? nodeRowId(first.name) : selectedSubject(state);
  return (
    <Region>
      <Row />
      {group && <NodeMap />}
      {id !== undefined && (
        <Preview>
          <PageIfItFits id={id} />
        </Preview>
      )}
    </Region>
  );
};

export const NodesView = () => {
  const state = useAppState();
  const rows = nodeRowsOf(state);
  const columns = nodeColumns(state, useViewport(), useTheme());
  return (
    <>
      <Headings columns={columns} />
      {rows.length === 0 && <EmptyList>No nodes.</EmptyList>}
      <List items={rows} idOf={({ id }) => id} isHeading={({ kind }) => kind === 'tag'} isSnug>
        {(row, isSelected) => {
          if (row.kind === 'tag') return <TagCells {...row} />;
          if (row.kind === 'group') return <GroupCells group={row} />;
          return <Cells columns={columns} item={{ node: row.node, isSelected }} />;
        }}
      </List>
      <BelowList />
    </>
  );
};
