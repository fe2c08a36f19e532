/** The top of the screen: what is wrong, what it means for users, why, and what to do first. */

import { Box } from 'ink';
import { MIN_COLUMNS, MIN_ROWS, type Viewport } from '../../hooks/screen/layout.ts';
import type { BarTone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { plural } from '../../model/text/durations.ts';
import { listedCluster } from '../../state/derived.ts';
import { type AppState, isOneHost, shown } from '../../state/state.ts';
import { storyOf, toldState } from '../../state/story.ts';
import { Bar, Region, Row, Stack } from '../parts/boxes.tsx';
import { Banner, Glyph } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { NextSteps } from '../steps/steps-view.tsx';
import { clip, width } from '../text.ts';
import { WORST_FIRST } from '../verdict-words.ts';
import {
  compactWords,
  fittedHeadline,
  flagsOf,
  hereInBrief,
  notesOf,
  proofText,
  timeOf,
  WRAPPED_COLUMNS,
} from './header-words.ts';
import { HostFigures } from './host-figures.tsx';
import { StoryLines } from './story.tsx';

const Counts = () => {
  const { counts } = useSelector(listedCluster);
  const { glyph } = useTheme();
  return WORST_FIRST.filter((verdict) => counts[verdict] > 0).map((verdict) => (
    <Cell
      key={verdict}
      tone={verdict === 'ok' ? 'faint' : verdict}
    >{`${glyph(verdict)} ${counts[verdict]}`}</Cell>
  ));
};

const Time = ({ isNarrow }: { readonly isNarrow: boolean }) =>
  useDerived((state) => timeOf(state, isNarrow), 'live').map(([text, tone]) => (
    <Cell key={text.replace(/\d/gu, '')} tone={tone}>
      {text}
    </Cell>
  ));

const NARROW_BELOW_COLUMNS = 60;

const titleOf = (state: AppState, { columns, compact }: Viewport) => {
  const isNarrow = columns < NARROW_BELOW_COLUMNS;
  const gap = isNarrow ? 1 : 2;
  const here = compact ? undefined : hereInBrief(state);
  const flags = [...(here === undefined ? [] : [[here, 'flag'] as const]), ...flagsOf(state, isNarrow)];
  const time = timeOf(state, isNarrow);
  const { cluster: name, nodes } = state.inventory;
  const size =
    (isOneHost(state) && nodes[0]?.name) || plural(state.fleet?.fleet?.nodes ?? nodes.length, 'node');
  // Flexbox knows no order of importance. The flags and the time stay, then the banner, the name, and the size.
  const taken = (...texts: readonly string[]): number =>
    texts.reduce((sum, text) => sum + width(text) + gap, 0);
  const forBanner = columns - 2 - taken(...[...flags, ...time].map(([text]) => text));
  const free = forBanner - (state.mode.banner === undefined ? 0 : taken(`[${state.mode.banner}]`)) + gap;
  const isAlone = flags.length === 0 && state.mode.banner === undefined;
  const shownName = (isAlone || taken(name) <= free) && clip(name, free - gap);
  return {
    isNarrow,
    gap,
    forBanner,
    flags,
    name: shownName,
    size: size !== name && taken(name, size) <= free && size,
  };
};

const Title = () => {
  const viewport = useViewport();
  const { isNarrow, gap, forBanner, flags, name, size } = useDerived((state) => titleOf(state, viewport));
  return (
    <Row paddingX={1} columnGap={gap}>
      {/* Counts that do not fit wrap into a second row, which is hidden. */}
      <Box flexWrap="wrap" columnGap={gap} overflow="hidden">
        <Banner maxWidth={forBanner} />
        {name !== false && <Cell tone="strong">{name}</Cell>}
        {size !== false && <Cell>{size}</Cell>}
        {flags.map(([text, tone]) => (
          <Cell key={text} tone={tone}>
            {text}
          </Cell>
        ))}
        {useSelector(isOneHost) ? <HostFigures /> : <Counts />}
      </Box>
      <Box flexGrow={1} flexShrink={0} justifyContent="flex-end" columnGap={gap}>
        <Time isNarrow={isNarrow} />
      </Box>
    </Row>
  );
};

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
  const { columns, rows } = useViewport();
  const notes = useDerived((state) => notesOf(toldState(state), columns - LABEL_COLUMNS - 1, rows));
  const spare = rows - notes.reduce((sum, { lines }) => sum + lines.length, 0);
  const isHealthy = useSelector((state) => shown(toldState(state)).cluster.headline.verdict === 'ok');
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
      {spare > 0 && spare < Infinity && (isHealthy ? <Proof rows={spare} /> : <NextSteps rows={spare} />)}
    </>
  );
};

/** What "healthy" rests on, and since when it holds. */
const Proof = ({ rows }: { readonly rows: number }) => (
  <>
    <Row>
      <Label tone="faint">{useSelector(proofText)}</Label>
    </Row>
    {rows > 1 && <Quorums />}
  </>
);

/** The glyph before the sentence, and the blanks around both. */
const MARGINS = 4;

const Answer = () => {
  const { headline } = useSelector((state) => shown(toldState(state)).cluster);
  const { verdict, sentence, users } = fittedHeadline(headline, useViewport().columns - MARGINS);
  return (
    <>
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
  const state = useSelector(toldState);
  const { verdict } = shown(state).cluster.headline;
  const { sentence, rest } = compactWords(state, useViewport().columns - MARGINS, rows);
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

const Lines = ({ rows }: { readonly rows: number }) => {
  const hasStory = useSelector((state) => storyOf(state) !== undefined);
  const { compact } = useViewport();
  // What is printed once, as in a report, names the faults.
  if (hasStory && rows < Infinity) return <StoryLines />;
  return compact ? <CompactAnswer rows={rows} /> : <Answer />;
};

/** Without `rows`, it takes as many as it needs. */
export const Header = ({ rows }: { readonly rows?: number }) => (
  <Stack height={rows} overflow="hidden">
    <Title />
    <Lines rows={(rows ?? Infinity) - 1} />
  </Stack>
);

/** For a terminal that is too small: the verdict, and a line that says so. */
export const TinyScreen = () => {
  const { here, verdict, sentence } = fittedHeadline(useCluster().headline, WRAPPED_COLUMNS);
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
