/** The table of capabilities: in full, with similar ones combined, or as a short list of what is wrong. */

import { Box } from 'ink';
import { capabilityWord } from '../../diagnose/impact/capabilities.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import { Row } from '../parts/boxes.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { firstFitting, width } from '../text.ts';
import { capabilityVerdict } from '../verdict-words.ts';
import { becauseText, capabilitySummary, helpWords } from './capability-words.ts';

const STATE_COLUMNS = 9;
/** The mark, its gap, and the left margin of the page. */
const AROUND = 3;
/** What stands beside the titles of folded capabilities. */
export const AROUND_FOLDED = AROUND + STATE_COLUMNS + 1;
const TITLE_MAX = 30;
const SHORT_TITLE_MAX = 22;
/** Fits most texts on mitigation: "Raft quorum: 2 of 3". */
const HELPS_MIN = 19;
const HELPS_SHARE = 0.38;

/** The widths decide which wording of a cause fits. */
const useColumns = () => {
  const longest = Math.max(10, ...useCluster().capabilities.map(({ title }) => width(title)));
  const title = Math.min(longest, TITLE_MAX) + 1;
  const rest = useViewport().columns - AROUND - title - STATE_COLUMNS;
  const helps = Math.max(HELPS_MIN, Math.floor(rest * HELPS_SHARE));
  return { title, because: Math.max(8, rest - helps), helps };
};

export const CapabilityHeading = () => {
  const { title, because } = useColumns();
  return (
    <Box paddingLeft={2}>
      <Cell tone="column" width={title}>
        CAPABILITY
      </Cell>
      <Cell tone="column" width={STATE_COLUMNS}>
        STATE
      </Cell>
      <Cell tone="column" width={because}>
        BECAUSE
      </Cell>
      <Label tone="column">WHAT HELPS</Label>
    </Box>
  );
};

export const CapabilitySummary = () => {
  const { capabilities } = useCluster();
  if (capabilities.length === 0) return <Label tone="strong">No capabilities are described.</Label>;
  const { verdict, text } = capabilitySummary(capabilities);
  return (
    <Box gap={1}>
      <Glyph verdict={verdict} />
      <Label tone="strong">{text}</Label>
    </Box>
  );
};

export const CapabilityRow = ({ capability }: { readonly capability: CapabilityState }) => {
  const columns = useColumns();
  const titleOf = useServiceTitle();
  const verdict = capabilityVerdict(capability.state);
  const works = capability.state === 'works';
  return (
    // At 80 columns, the usual words need the right margin, too.
    <Row marginRight={-1}>
      <Glyph verdict={verdict} />
      <Cell width={columns.title} marginLeft={1} tone={works ? 'plain' : 'strong'}>
        {capability.title}
      </Cell>
      <Cell width={STATE_COLUMNS} tone={works ? 'faint' : verdict}>
        {capabilityWord(capability.state)}
      </Cell>
      <Cell width={columns.because} paddingRight={1}>
        {becauseText(capability, titleOf, columns.because - 1)}
      </Cell>
      <Label tone={works ? 'faint' : 'plain'}>{helpWords(capability, columns.helps)}</Label>
    </Row>
  );
};

/** All capabilities of one state. */
export const FoldedRow = ({
  status,
  titles,
}: {
  readonly status: CapabilityStatus;
  readonly titles: string;
}) => {
  const verdict = capabilityVerdict(status);
  return (
    <Box>
      <Glyph verdict={verdict} />
      <Cell width={STATE_COLUMNS} marginLeft={1} tone={status === 'works' ? 'faint' : verdict}>
        {capabilityWord(status)}
      </Cell>
      <Paragraph>{titles}</Paragraph>
    </Box>
  );
};

/** For narrow terminals: the capabilities that do not fully work, with the services that cause it. */
export const ShortList = () => {
  const { columns } = useViewport();
  const titleOf = useServiceTitle();
  const affected = useCluster().capabilities.filter(({ state }) => state !== 'works');
  // If all are unknown, a list of them says nothing.
  if (affected.every(({ state }) => state === 'unknown')) return null;
  const titleColumns = Math.min(SHORT_TITLE_MAX, Math.max(...affected.map(({ title }) => width(title))));
  return affected.map(({ title, state, because }) => {
    const names = because.map(titleOf);
    return (
      <Row key={title} gap={1}>
        <Glyph verdict={capabilityVerdict(state)} />
        <Cell width={titleColumns}>{title}</Cell>
        <Label tone={capabilityVerdict(state)}>
          {firstFitting(
            [names.join(', '), `${names[0]} +${names.length - 1}`],
            columns - AROUND - titleColumns - 2,
          )}
        </Label>
      </Row>
    );
  });
};
