/** The table of capabilities: in full, with similar ones combined, or as a short list of what is wrong. */

import { Box } from 'ink';
import { capabilityWord } from '../../diagnose/impact/capabilities.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import { type Column, type Columns, StaticTable } from '../parts/data-table.tsx';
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

const MARK: Column<CapabilityState> = {
  width: 1,
  cell: ({ state }) => <Glyph verdict={capabilityVerdict(state)} />,
};

const stateTone = (state: CapabilityStatus) => (state === 'works' ? 'faint' : capabilityVerdict(state));

/** The widths decide which wording of a cause fits. */
export const useCapabilityColumns = (): Columns<CapabilityState> => {
  const titleOf = useServiceTitle();
  const longest = Math.max(10, ...useCluster().capabilities.map(({ title }) => width(title)));
  const titleWidth = Math.min(longest, TITLE_MAX) + 1;
  const rest = useViewport().columns - AROUND - titleWidth - STATE_COLUMNS;
  const helps = Math.max(HELPS_MIN, Math.floor(rest * HELPS_SHARE));
  const because = Math.max(8, rest - helps) - 1;
  return [
    MARK,
    {
      title: 'CAPABILITY',
      width: titleWidth,
      gap: 0,
      tone: ({ state }) => (state === 'works' ? 'plain' : 'strong'),
      cell: ({ title }) => title,
    },
    {
      title: 'STATE',
      width: STATE_COLUMNS,
      gap: 0,
      tone: ({ state }) => stateTone(state),
      cell: ({ state }) => capabilityWord(state),
    },
    { title: 'BECAUSE', width: because, cell: (one) => becauseText(one, titleOf, because) },
    // At 80 columns, the usual words need the right margin of the page, too.
    {
      title: 'STILL HOLDS',
      gap: -1,
      tone: ({ state }) => (state === 'works' ? 'faint' : 'plain'),
      cell: (one) => helpWords(one, helps),
    },
  ];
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

/** All capabilities of one state. */
export const FoldedRow = ({
  status,
  titles,
}: {
  readonly status: CapabilityStatus;
  readonly titles: string;
}) => (
  <Box>
    <Glyph verdict={capabilityVerdict(status)} />
    <Cell width={STATE_COLUMNS} marginLeft={1} tone={stateTone(status)}>
      {capabilityWord(status)}
    </Cell>
    <Paragraph>{titles}</Paragraph>
  </Box>
);

/** For narrow terminals: the capabilities that do not fully work, with the services that cause it. */
export const ShortList = () => {
  const { columns } = useViewport();
  const titleOf = useServiceTitle();
  const affected = useCluster().capabilities.filter(({ state }) => state !== 'works');
  // If all are unknown, a list of them says nothing.
  if (affected.every(({ state }) => state === 'unknown')) return null;
  const titleColumns = Math.min(SHORT_TITLE_MAX, Math.max(...affected.map(({ title }) => width(title))));
  const causesText = ({ because }: CapabilityState): string => {
    const names = because.map(titleOf);
    return firstFitting(
      [names.join(', '), `${names[0]} +${names.length - 1}`],
      columns - AROUND - titleColumns - 2,
    );
  };
  const table: Columns<CapabilityState> = [
    MARK,
    { width: titleColumns, cell: ({ title }) => title },
    { tone: ({ state }) => capabilityVerdict(state), cell: causesText },
  ];
  return <StaticTable columns={table} items={affected} indent={0} />;
};
