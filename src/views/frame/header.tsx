/** The top of the screen: what is wrong, what it means for users, why, and what to do first. */

import { Box } from 'ink';
import { wholeSentence } from '../../diagnose/summary/headline.ts';
import { MIN_COLUMNS, MIN_ROWS } from '../../hooks/screen/layout.ts';
import type { BarTone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { hasOnlyAnomaly } from '../../model/finding.ts';
import { shownCluster } from '../../state/derived.ts';
import { type AppState, isOneHost, shown } from '../../state/state.ts';
import { storyOf, toldState } from '../../state/story.ts';
import { Area, Bar, Row, Stack } from '../parts/boxes.tsx';
import { Banner, Counts, Glyph, Statement } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { NextSteps } from '../steps/steps-view.tsx';
import { certificateText, proofText, requestsProofText, TITLE_GAP, timeOf, titleOf } from './header-words.ts';
import { HostFigures } from './host-figures.tsx';
import { StoryLines } from './story.tsx';
import { LABEL_COLUMNS, summaryOf } from './summary.ts';

const Time = () =>
  useDerived(timeOf).map(([text, tone]) => (
    <Cell key={text.replace(/\d/gu, '')} tone={tone}>
      {text}
    </Cell>
  ));

const Title = () => {
  const { columns } = useViewport();
  const { bannerColumns, texts } = useDerived((state) => titleOf(state, columns));
  const counts = useDerived((state) => shownCluster(state).counts);
  return (
    <Row paddingX={1} columnGap={TITLE_GAP}>
      {/* Parts that do not fit wrap into a second row, which is hidden. */}
      <Box flexWrap="wrap" columnGap={TITLE_GAP} overflow="hidden">
        <Banner maxWidth={bannerColumns} />
        {texts.map(([text, tone]) => (
          <Cell key={text} tone={tone}>
            {text}
          </Cell>
        ))}
        {useSelector(isOneHost) ? <HostFigures /> : <Counts counts={counts} />}
      </Box>
      <Box flexGrow={1} flexShrink={0} justifyContent="flex-end" columnGap={TITLE_GAP}>
        <Time />
      </Box>
    </Row>
  );
};

/** These verdicts put the sentence on a coloured bar. */
const BARS: Partial<Record<Verdict, BarTone>> = {
  down: 'banner-red',
  blocked: 'banner-red',
  late: 'banner-orange',
  degraded: 'banner-yellow',
};

/** Aligns the texts below the headline with its first letter. */
const INDENT = 3;

const ProofLine = ({ textOf }: { readonly textOf: (state: AppState) => string }) => {
  const text = useSelector(textOf);
  return (
    text !== '' && (
      <Row>
        <Label tone="faint">{text}</Label>
      </Row>
    )
  );
};

/** The evidence for a healthy verdict, and its limits. The last rows are left out where space is short. */
const Proof = () => (
  <>
    <ProofLine textOf={proofText} />
    <Quorums />
    <ProofLine textOf={requestsProofText} />
    <ProofLine textOf={certificateText} />
  </>
);

const Summary = ({ rows }: { readonly rows: number }) => {
  const { columns } = useViewport();
  const verdict = useSelector((state) => shown(toldState(state)).cluster.headline.verdict);
  const isAnomaly = useSelector((state) => hasOnlyAnomaly(shown(toldState(state)).cluster.findings));
  const { sentence, users, notes, spareRows } = useDerived((state) =>
    summaryOf(toldState(state), columns, rows),
  );
  return (
    <>
      <Bar tone={BARS[verdict]} height={sentence.length} paddingX={1} columnGap={1}>
        <Glyph verdict={isAnomaly ? 'unknown' : verdict} />
        <Label tone={verdict === 'ok' ? 'plain' : 'strong'}>{sentence.join('\n')}</Label>
      </Bar>
      <Stack paddingLeft={INDENT}>
        {users.length > 0 && <Label>{users.join('\n')}</Label>}
        {notes.map(({ label, lines }) => (
          <Box key={lines.join()} flexShrink={0}>
            <Cell width={LABEL_COLUMNS} tone="faint">
              {label}
            </Cell>
            <Label>{lines.join('\n')}</Label>
          </Box>
        ))}
        {/* Nobody can take a step in a report. */}
        <Area columns={columns - INDENT} rows={rows === Infinity ? 0 : spareRows}>
          {verdict === 'ok' ? <Proof /> : <NextSteps />}
        </Area>
      </Stack>
    </>
  );
};

/** Without `rows`, as in a report, the header takes the rows that it needs, and shows faults instead of progress. */
export const Header = ({ rows }: { readonly rows?: number }) => {
  const hasStory = useSelector((state) => storyOf(state) !== undefined);
  return (
    <Stack height={rows} overflow="hidden">
      <Title />
      {hasStory && rows !== undefined ? <StoryLines /> : <Summary rows={(rows ?? Infinity) - 1} />}
    </Stack>
  );
};

/** For a terminal that is too small: the verdict, and a line that says so. */
export const TinyScreen = () => {
  const { headline } = useCluster();
  const { columns, rows } = useViewport();
  return (
    <Stack>
      {headline.here !== undefined && <Paragraph tone="strong">{headline.here}</Paragraph>}
      <Statement verdict={headline.verdict}>{wholeSentence(headline)}</Statement>
      <Banner maxWidth={columns} />
      <Label tone="faint">{`${columns}x${rows} is too small: ${MIN_COLUMNS}x${MIN_ROWS} at least`}</Label>
    </Stack>
  );
};
