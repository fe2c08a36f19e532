/** The first row: the cluster, the flags, how many instances have each verdict, and the time. */
import { Box } from 'ink';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState, useLiveState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { plural } from '../../model/text/durations.ts';
import { Banner } from '../parts/banner.tsx';
import { Row } from '../parts/boxes.tsx';
import { Cell } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { flagsOf, hereInBrief, timeOf } from './header-words.ts';

const WORST_FIRST: readonly Verdict[] = ['down', 'late', 'degraded', 'blocked', 'starting', 'unknown', 'ok'];

const Counts = () => {
  const { counts } = useCluster();
  const { glyph } = useTheme();
  return WORST_FIRST.filter((verdict) => counts[verdict] > 0).map((verdict) => (
    <Cell
      key={verdict}
      tone={verdict === 'ok' ? 'faint' : verdict}
    >{`${glyph(verdict)} ${counts[verdict]}`}</Cell>
  ));
};

const Time = ({ isNarrow }: { readonly isNarrow: boolean }) =>
  timeOf(useLiveState(), isNarrow).map(([text, tone]) => (
    <Cell key={text.replace(/\d/gu, '')} tone={tone}>
      {text}
    </Cell>
  ));

const NARROW_BELOW_COLUMNS = 60;

export const Title = () => {
  const state = useAppState();
  const { columns, compact } = useViewport();
  const isNarrow = columns < NARROW_BELOW_COLUMNS;
  const gap = isNarrow ? 1 : 2;
  const here = compact ? undefined : hereInBrief(state);
  const flags = [...(here === undefined ? [] : [[here, 'alarm'] as const]), ...flagsOf(state, isNarrow)];
  const time = timeOf(state, isNarrow);
  const { cluster: name, nodes } = state.inventory;
  const size = plural(state.fleet?.fleet?.nodes ?? nodes.length, 'node');
  // Flexbox knows no order of importance. The flags and the time stay, then the banner, the name, and the size.
  const taken = (...texts: readonly string[]): number =>
    texts.reduce((sum, text) => sum + width(text) + gap, 0);
  const forBanner = columns - 2 - taken(...[...flags, ...time].map(([text]) => text));
  const free = forBanner - (state.mode.banner === undefined ? 0 : taken(`[${state.mode.banner.text}]`)) + gap;
  const isAlone = flags.length === 0 && state.mode.banner === undefined;
  return (
    <Row paddingX={1} columnGap={gap}>
      {/* Counts that do not fit wrap into a second row, which is hidden. */}
      <Box flexWrap="wrap" columnGap={gap} overflow="hidden">
        <Banner maxWidth={forBanner} />
        {(isAlone || taken(name) <= free) && <Cell tone="strong">{clip(name, free - gap)}</Cell>}
        {taken(name, size) <= free && <Cell>{size}</Cell>}
        {flags.map(([text, tone]) => (
          <Cell key={text} tone={tone}>
            {text}
          </Cell>
        ))}
        <Counts />
      </Box>
      <Box flexGrow={1} flexShrink={0} justifyContent="flex-end" columnGap={gap}>
        <Time isNarrow={isNarrow} />
      </Box>
    </Row>
  );
};
