/** How long each step of a boot took, against its documented time. */

import { Box } from 'ink';
import type { StepTiming } from '../../diagnose/first-boot/model.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { timingId } from '../../state/boot.ts';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { Table } from '../parts/table.tsx';
import { timingNote, tookText } from './boot-words.ts';

type Props = { readonly steps: readonly StepTiming[] };

/** The `count` steps that took longest, in their order. */
const longest = (steps: readonly StepTiming[], count: number): readonly StepTiming[] => {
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
          'AGAINST EXPECTED': timingNote(step).text,
        }))}
      />
    </Box>
  );
};

/** A boot that ended long ago: every step, with a cursor. Without space for the note, the time gets its colour. */
export const PastBoot = ({ steps }: Props) => {
  const { compact } = useViewport();
  const time = { width: compact ? 6 : 11, gap: 0, align: 'right' } as const;
  const noteTone = (step: StepTiming) => timingNote(step).tone;
  const columns: Columns<StepTiming> = [
    { title: 'STEP', width: 'fit', maxWidth: compact ? 23 : 28, gap: 2, cell: ({ name }) => name },
    { ...time, title: 'EXPECTED', cell: (step) => tookText(step.expectedMs) },
    !compact && { ...time, title: 'FASTEST', cell: (step) => tookText(step.fastestMs) },
    {
      ...time,
      title: 'SLOWEST',
      gap: 2,
      tone: compact ? noteTone : 'plain',
      cell: (step) => tookText(step.slowest?.tookMs),
    },
    !compact && { title: 'AGAINST EXPECTED', tone: noteTone, cell: (step) => timingNote(step).text },
  ];
  return <DataTable columns={columns} items={steps} idOf={timingId} hasHeadings={!compact} />;
};
