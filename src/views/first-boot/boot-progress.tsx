/** The top of the first-boot view: the progress, what holds it up, and the quorums as they form. */
import { Box } from 'ink';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { QuorumState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { bootOf } from '../../state/boot.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { Glyph, Meter } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { bootAnswer } from './answer.ts';

/** A larger group is only counted. */
const MARKED_MEMBERS = 7;

const Quorum = ({ service, members, votes, expected, standing, leader }: QuorumState) => {
  const { instances } = useCluster();
  const note = standing === 'held' ? leader && `leader ${leader}` : standing;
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

const Quorums = () => {
  const quorums = [...useCluster().services.values()].flatMap(({ quorum }) => quorum ?? []);
  if (quorums.length === 0) return null;
  return (
    <Row paddingLeft={2} columnGap={3} overflow="hidden">
      {quorums.map((quorum) => (
        <Quorum key={quorum.service} {...quorum} />
      ))}
    </Row>
  );
};

export const BootProgress = () => {
  const state = useAppState();
  const { columns, compact } = useViewport();
  const { phase, done, total } = bootOf(state);
  const { verdict, sentence, short, second } = bootAnswer(state);
  return (
    <Stack paddingLeft={1}>
      <Row columnGap={1}>
        <Glyph verdict={verdict} />
        {phase === 'booting' && (
          <Row>
            <Meter share={done / total} width={Math.floor(columns / (compact ? 8 : 4))} tone={verdict} />
          </Row>
        )}
        <Label tone="strong">{compact ? short : sentence}</Label>
      </Row>
      <Box paddingLeft={2} height={compact ? 2 : 1} overflow="hidden" alignItems="flex-start">
        {compact ? <Paragraph>{second}</Paragraph> : <Label>{second}</Label>}
      </Box>
      {!compact && phase !== 'unseen' && <Quorums />}
    </Stack>
  );
};
