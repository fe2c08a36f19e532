/** The votes of each group in one row. */
import { Box } from 'ink';
import { useCluster } from '../hooks/use-cluster.ts';
import type { QuorumState } from '../model/cluster.ts';
import { instanceId } from '../model/inventory.ts';
import { Row } from './parts/boxes.tsx';
import { Glyph } from './parts/status.tsx';
import { Cell, Label } from './parts/text.tsx';

/** A larger group is only counted. */
const MARKED_MEMBERS = 7;

const Quorum = ({ service, members, votes, expected, standing, leader }: QuorumState) => {
  const { instances } = useCluster();
  const note = standing === 'held' ? leader && `leader ${leader}` : standing.replace('lost', 'no quorum');
  return (
    <Box columnGap={1}>
      <Cell>{service}</Cell>
      {members.length <= MARKED_MEMBERS && (
        <Row>
          {members.map((node) => (
            <Glyph key={node} verdict={instances.get(instanceId(service, node))?.verdict ?? 'unknown'} />
          ))}
        </Row>
      )}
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
