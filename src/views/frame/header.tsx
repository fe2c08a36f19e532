/** The top of the screen: what is wrong, what it means for users, why, and what to do first. */

import { Box } from 'ink';
import { sentenceWithCauseNote } from '../../diagnose/summary/headline.ts';
import { MIN_COLUMNS, MIN_ROWS } from '../../hooks/screen/layout.ts';
import type { BarTone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { plural } from '../../model/text/phrases.ts';
import { acknowledgedCount } from '../../state/acknowledged.ts';
import { blindSpotListOf } from '../../state/derived.ts';
import { hasQuietHeader, headerState, progressBannerOf } from '../../state/progress-banner.ts';
import { displayedData, isOneHost } from '../../state/state.ts';
import { Area, Bar, Row, Stack } from '../parts/boxes.tsx';
import { Banner, Glyph, Statement } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { NextSteps } from '../steps/steps-view.tsx';
import { headerTimeOf, headerTitleOf, headlineMarkOf, quietHeaderOf, TITLE_GAP } from './header-text.ts';
import { HostFigures } from './host-figures.tsx';
import { ProgressBannerLines } from './progress-banner.tsx';
import { LABEL_COLUMNS, showsHostNote, summaryOf } from './summary.ts';

const Time = () =>
  useDerived(headerTimeOf).map(([text, tone]) => (
    <Cell key={text.replace(/\d/gu, '')} tone={tone}>
      {text}
    </Cell>
  ));

const Title = ({ rows }: { readonly rows: number }) => {
  const { columns } = useViewport();
  const { bannerColumns, texts } = useDerived((state) =>
    headerTitleOf(state, columns, showsHostNote(state, columns, rows - 1)),
  );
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
        {useSelector(isOneHost) && <HostFigures />}
      </Box>
      <Box flexGrow={1} flexShrink={0} justifyContent="flex-end" columnGap={TITLE_GAP}>
        <Time />
      </Box>
    </Row>
  );
};

/** These verdicts put the sentence on a coloured bar. */
const BAR_TONES: Partial<Record<Verdict, BarTone>> = {
  down: 'banner-red',
  blocked: 'banner-red',
  late: 'banner-orange',
  degraded: 'banner-yellow',
};

/** Aligns the texts below the headline with its first letter. */
const INDENT = 3;

const KEY_HINT_FROM_COLUMNS = 120;

/** The verdict and the figures of a healthy cluster. The figures that do not fit wrap into a row that is hidden. */
const QuietSummary = () => {
  const { verdict, sentence, figures } = useDerived(quietHeaderOf);
  // The blind spots qualify the word "healthy", so they wait for it.
  const blindSpots = useSelector((state) => (verdict === 'ok' ? blindSpotListOf(state).length : 0));
  const acknowledged = useSelector((state) => acknowledgedCount(displayedData(state).cluster));
  const { dot } = useTheme().symbols;
  const key = useKeyLabel('blind-spots');
  const hasKey = useViewport().columns >= KEY_HINT_FROM_COLUMNS && key !== undefined;
  return (
    <Row paddingX={1} columnGap={1}>
      <Glyph verdict={verdict} />
      <Box flexGrow={1} flexBasis={0} flexWrap="wrap" columnGap={3} overflow="hidden">
        <Label tone="strong">{sentence}</Label>
        {figures.map((text) => (
          <Cell key={text.replace(/[\d.]/gu, '')}>{text}</Cell>
        ))}
      </Box>
      {acknowledged > 0 && <Cell tone="flag">{plural(acknowledged, 'acknowledged fault')}</Cell>}
      {acknowledged > 0 && blindSpots > 0 && <Cell tone="faint">{dot}</Cell>}
      {blindSpots > 0 && <Cell tone="faint">{plural(blindSpots, 'blind spot')}</Cell>}
      {blindSpots > 0 && hasKey && <Cell tone="faint">{`(${key})`}</Cell>}
    </Row>
  );
};

const Summary = ({ rows }: { readonly rows: number }) => {
  const { columns } = useViewport();
  const verdict = useSelector((state) => displayedData(headerState(state)).cluster.headline.verdict);
  const mark = useSelector(headlineMarkOf);
  const { sentence, users, notes, spareRows } = useDerived((state) =>
    summaryOf(headerState(state), columns, rows),
  );
  return (
    <>
      <Bar tone={BAR_TONES[verdict]} height={sentence.length} paddingX={1} columnGap={1}>
        <Glyph verdict={mark} />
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
        {/* A report, whose height is unlimited, omits the next steps. */}
        <Area columns={columns - INDENT} rows={rows === Infinity ? 0 : spareRows}>
          {verdict !== 'ok' && <NextSteps />}
        </Area>
      </Stack>
    </>
  );
};

const LiveSummary = ({ rows }: { readonly rows: number }) => {
  const hasProgressBanner = useSelector((state) => progressBannerOf(state) !== undefined);
  if (useSelector(hasQuietHeader)) return <QuietSummary />;
  return hasProgressBanner ? <ProgressBannerLines /> : <Summary rows={rows} />;
};

/** Shows the title and the summary. Without `rows`, as in a report, it has no height limit and no progress banner. */
export const Header = ({ rows }: { readonly rows?: number }) => (
  <Stack height={rows} overflow="hidden">
    <Title rows={rows ?? Infinity} />
    {rows === undefined ? <Summary rows={Infinity} /> : <LiveSummary rows={rows - 1} />}
  </Stack>
);

/** For a terminal that is too small: the verdict, and a line that says so. */
export const TinyScreen = () => {
  const { headline } = useCluster();
  const { columns, rows } = useViewport();
  return (
    <Stack>
      {headline.localProblem !== undefined && <Paragraph tone="strong">{headline.localProblem}</Paragraph>}
      <Statement verdict={headline.verdict}>{sentenceWithCauseNote(headline)}</Statement>
      <Banner maxWidth={columns} />
      <Label tone="faint">{`${columns}x${rows} is too small: ${MIN_COLUMNS}x${MIN_ROWS} at least`}</Label>
    </Stack>
  );
};
