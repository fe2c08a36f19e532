/** The votes of each group in one row. */
import { Box } from 'ink';
import { useCluster } from '../hooks/use-cluster.ts';
import { useTheme } from '../hooks/use-theme.ts';
import type { QuorumState } from '../model/cluster.ts';
import { instanceId } from '../model/inventory.ts';
import { Row } from './parts/boxes.tsx';
import { Cell, Label, Span } from './parts/text.tsx';

/** A larger group is only counted. */
const MARKED_MEMBERS = 7;

const Quorum = ({ service, members, votes, expected, standing, leader }: QuorumState) => {
  const { instances } = useCluster();
  const { glyph } = useTheme();
  const note = standing === 'held' ? leader && `leader ${leader}` : standing.replace('lost', 'no quorum');
  const marks = (members.length > MARKED_MEMBERS ? [] : members).map((node) => {
    const verdict = instances.get(instanceId(service, node))?.verdict ?? 'unknown';
    return <Span key={node} tone={verdict} text={glyph(verdict)} />;
  });
  return (
    <Box columnGap={1}>
      <Cell>{service}</Cell>
      {marks.length > 0 && <Cell>{marks}</Cell>}
      <Cell>{`${votes} of ${expected}`}</Cell>
      <Label tone={standing === 'lost' ? 'down' : 'faint'}>{note}</Label>
    </Box>
  );
};

export const Quorums = ({ paddingLeft = 0 }: { readonly paddingLeft?: number }) => {
  const { services, nodes } = useCluster();
  const quorums = [...services.values()].flatMap(({ quorum }) => quorum ?? []);
  if (quorums.length === 0 || nodes.size === 1) return null;
  return (
    <Row paddingLeft={paddingLeft} columnGap={3} overflow="hidden">
      {quorums.map((quorum) => (
        <Quorum key={quorum.service} {...quorum} />
      ))}
    </Row>
  );
};
