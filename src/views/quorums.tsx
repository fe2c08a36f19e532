/** Shows the votes of all quorums in one row. */

import { Box } from 'ink';
import { useCluster } from '../hooks/use-cluster.ts';
import { useTheme } from '../hooks/use-theme.ts';
import type { QuorumState } from '../model/cluster.ts';
import { instanceId } from '../model/inventory.ts';
import { membersOf } from '../model/lookup.ts';
import { votesAmong } from '../model/votes.ts';
import { Row } from './parts/boxes.tsx';
import { Cell, Label, Span } from './parts/text.tsx';

/** A quorum with more members than this shows only its vote count, without marks. */
const MARKED_MEMBERS = 7;

const Quorum = ({ service, members, votes, expected, needed, status }: QuorumState) => {
  const cluster = useCluster();
  const voters = new Set(votesAmong(membersOf(cluster, service), needed).map(({ node }) => node));
  // A Prometheus gives only the number of votes.
  const areVotersKnown = voters.size >= votes;
  const { glyph } = useTheme();
  const forming = votes >= needed ? 'no leader yet' : 'no quorum yet';
  const note = { held: '', lost: 'no quorum', forming, unknown: 'quorum unknown' }[status];
  const marks = (members.length > MARKED_MEMBERS ? [] : members).map((node) => {
    const verdict = cluster.instances.get(instanceId(service, node))?.verdict ?? 'unknown';
    // The marks must agree with the count: a member that is starting may already vote.
    const nonVoterMark = verdict === 'ok' && areVotersKnown ? 'degraded' : verdict;
    const mark = voters.has(node) ? 'ok' : nonVoterMark;
    return <Span key={node} tone={mark} text={glyph(mark)} />;
  });
  return (
    <Box columnGap={1}>
      <Cell>{service}</Cell>
      {marks.length > 0 && <Cell>{marks}</Cell>}
      <Cell>{`${votes} of ${expected} votes`}</Cell>
      {note && <Label tone={status === 'lost' ? 'down' : 'faint'}>{note}</Label>}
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
