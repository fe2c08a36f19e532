/** How long each step of a boot took, against its documented time. */
import { Box } from 'ink';
import type { DriftRow } from '../../diagnose/first-boot/model.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { driftId } from '../../state/boot.ts';
import { Row } from '../parts/boxes.tsx';
import { List } from '../parts/list.tsx';
import { Table } from '../parts/table.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { driftNote, tookText } from './boot-words.ts';

type Props = { readonly steps: readonly DriftRow[] };

/** The `count` steps that took longest, in their order. */
const longest = (steps: readonly DriftRow[], count: number): readonly DriftRow[] => {
  const kept = steps.toSorted((a, b) => (b.slowest?.tookMs ?? 0) - (a.slowest?.tookMs ?? 0)).slice(0, count);
  return steps.filter((step) => kept.includes(step));
};

/** The end of a boot that was watched. If not all steps fit, those that took longest stay. */
export const BootSummary = ({ steps }: Props) => {
  const shown = longest(steps, Math.max(0, useViewport().rows - 2));
  if (shown.length === 0) return null;
  return (
    <Box paddingTop={1} paddingLeft={1}>
      <Table
        rows={shown.map((step) => ({
          [shown.length < steps.length ? 'LONGEST STEPS' : 'STEP']: step.name,
          EXPECTED: tookText(step.expectedMs),
          FASTEST: tookText(step.fastestMs),
          SLOWEST: tookText(step.slowest?.tookMs),
          'AGAINST EXPECTED': driftNote(step).text,
        }))}
      />
    </Box>
  );
};

const Time = ({ tone, children }: { readonly tone?: Tone; readonly children: string }) => (
  <Cell width={useViewport().compact ? 6 : 11} align="right" tone={tone}>
    {children}
  </Cell>
);

/** A boot that ended long ago: every step, with a cursor. Without space for the note, the time gets its colour. */
export const PastBoot = ({ steps }: Props) => {
  const { compact } = useViewport();
  const nameWidth = Math.min(compact ? 25 : 30, Math.max(4, ...steps.map(({ name }) => width(name))) + 2);
  return (
    <>
      {!compact && (
        <Row paddingLeft={1}>
          <Cell width={nameWidth} tone="column">
            STEP
          </Cell>
          <Time tone="column">EXPECTED</Time>
          <Time tone="column">FASTEST</Time>
          <Time tone="column">SLOWEST</Time>
          <Box paddingLeft={2}>
            <Label tone="column">AGAINST EXPECTED</Label>
          </Box>
        </Row>
      )}
      <List items={steps} idOf={driftId}>
        {(step) => {
          const { text, tone } = driftNote(step);
          return (
            <>
              <Cell width={nameWidth}>{step.name}</Cell>
              <Time>{tookText(step.expectedMs)}</Time>
              {!compact && <Time>{tookText(step.fastestMs)}</Time>}
              <Time tone={compact ? tone : 'plain'}>{tookText(step.slowest?.tookMs)}</Time>
              {!compact && (
                <Box paddingLeft={2}>
                  <Label tone={tone}>{text}</Label>
                </Box>
              )}
            </>
          );
        }}
      </List>
    </>
  );
};
