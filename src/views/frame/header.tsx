/** The top of the screen: what is wrong, what it means for users, why, and what to do first. */
import { Box } from 'ink';
import { MIN_COLUMNS, MIN_ROWS } from '../../hooks/screen/layout.ts';
import type { BarTone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { Banner } from '../parts/banner.tsx';
import { Bar, Region, Row, Stack } from '../parts/boxes.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { NextSteps } from '../steps/steps-view.tsx';
import { compactWords, hereInBrief, notesOf } from './header-words.ts';
import { Title } from './title.tsx';

const BARS: Partial<Record<Verdict, BarTone>> = {
  down: 'banner-red',
  blocked: 'banner-red',
  late: 'banner-orange',
  degraded: 'banner-yellow',
};

/** The verdict on the whole cluster. An outage is a coloured bar. */
const Sentence = ({ verdict, lines }: { readonly verdict: Verdict; readonly lines: readonly string[] }) => (
  <Bar tone={BARS[verdict]} height={lines.length} paddingX={1} columnGap={1}>
    <Glyph verdict={verdict} />
    <Label tone={verdict === 'ok' ? 'plain' : 'strong'}>{lines.join('\n')}</Label>
  </Bar>
);

const LABEL_COLUMNS = 7;

/** The causes, and in the rows that they leave, the next steps. Where nothing scrolls, nobody can take a step. */
const Notes = () => {
  const state = useAppState();
  const { columns, rows } = useViewport();
  const notes = notesOf(state, columns - LABEL_COLUMNS - 1, rows);
  const spare = rows - notes.reduce((sum, { lines }) => sum + lines.length, 0);
  return (
    <>
      {notes.map(({ label, lines }) => (
        <Box key={lines.join()} flexShrink={0}>
          <Cell width={LABEL_COLUMNS} tone="faint">
            {label}
          </Cell>
          <Label>{lines.join('\n')}</Label>
        </Box>
      ))}
      {spare > 0 && spare < Infinity && <NextSteps rows={spare} />}
    </>
  );
};

const Answer = () => {
  const { here, verdict, sentence, users } = useCluster().headline;
  const isInTitle = hereInBrief(useAppState()) !== undefined;
  return (
    <>
      {here !== undefined && !isInTitle && (
        <Row paddingLeft={3}>
          <Label tone="alarm">{here}</Label>
        </Row>
      )}
      <Sentence verdict={verdict} lines={[sentence]} />
      {users !== undefined && (
        <Row paddingLeft={3}>
          <Label>{users}</Label>
        </Row>
      )}
      <Region marginLeft={3}>
        <Notes />
      </Region>
    </>
  );
};

const CompactAnswer = ({ rows }: { readonly rows: number }) => {
  const { verdict } = useCluster().headline;
  const { sentence, rest } = compactWords(useAppState(), useViewport().columns - 4, rows);
  return (
    <>
      <Sentence verdict={verdict} lines={sentence} />
      <Stack paddingLeft={3}>
        {rest.map(([text, tone]) => (
          <Label key={text} tone={tone}>
            {text}
          </Label>
        ))}
      </Stack>
    </>
  );
};

/** Without `rows`, it takes as many as it needs. */
export const Header = ({ rows }: { readonly rows?: number }) => (
  <Stack height={rows} overflow="hidden">
    <Title />
    {useViewport().compact ? <CompactAnswer rows={(rows ?? Infinity) - 1} /> : <Answer />}
  </Stack>
);

/** For a terminal that is too small: the verdict, and a line that says so. */
export const TinyScreen = () => {
  const { here, verdict, sentence } = useCluster().headline;
  const { columns, rows } = useViewport();
  return (
    <Stack>
      {here !== undefined && <Paragraph tone="strong">{here}</Paragraph>}
      <Box columnGap={1}>
        <Glyph verdict={verdict} />
        <Paragraph tone={verdict === 'ok' ? 'plain' : 'strong'}>{sentence}</Paragraph>
      </Box>
      <Banner maxWidth={columns} />
      <Label tone="faint">{`${columns}x${rows} is too small: ${MIN_COLUMNS}x${MIN_ROWS} at least`}</Label>
    </Stack>
  );
};
