/** Shows all nodes of a large cluster at a glance: a mark for each, grouped by their first tag. */
import { Box } from 'ink';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { nodesByTag } from '../../model/topology/tags.ts';
import { Cell, Label, Paragraph } from '../parts/text.tsx';

export const NodeMap = () => {
  const inventory = useSelector((state) => state.inventory);
  const { nodes } = useCluster();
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
                <Label key={name} tone={verdict === 'ok' ? 'faint' : verdict}>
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
