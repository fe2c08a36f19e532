/** The cells of a scheduled job in the tree, and their heading. They take the place of all columns after the name. */

import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { type JobSummary, jobCells, jobReason, jobWord } from '../../state/job-summaries.ts';
import { repeatsHeadline } from '../../state/said-once.ts';
import { displayedData } from '../../state/state.ts';
import { Span } from '../parts/text.tsx';
import { width } from '../text.ts';
import { createWidthBudget } from '../width-budget.ts';
import type { TreeColumns } from './columns.ts';
import { toneOf } from './tree-text.ts';
import { useAcknowledgement } from './use-acknowledgement.ts';

/** Each width includes the gap after the column. */
const WIDTHS = { state: 11, schedule: 14, wideSchedule: 22, lastRun: 11, lastSuccess: 13 };
/** The cursor, the gap after the name, and the right margin. */
const MARGINS = 3;
const NOTE_COLUMNS_BEFORE_WIDE_SCHEDULE = 40;

const useJobColumns = ({ level, name }: TreeColumns) => {
  const available = useViewport().columns - MARGINS - level - name;
  const { grow } = createWidthBudget(available);
  const state = grow(0, WIDTHS.state);
  const lastRun = grow(0, WIDTHS.lastRun);
  const lastSuccess = grow(0, WIDTHS.lastSuccess);
  const narrowSchedule = grow(0, WIDTHS.schedule);
  const shortNote = grow(0, NOTE_COLUMNS_BEFORE_WIDE_SCHEDULE);
  const schedule = grow(narrowSchedule, WIDTHS.wideSchedule);
  return { state, schedule, lastRun, lastSuccess, note: grow(shortNote, available) };
};

export const JobsHeading = ({ columns }: { readonly columns: TreeColumns }) => {
  const { state, schedule, lastRun, lastSuccess } = useJobColumns(columns);
  return (
    <>
      <Span tone="column" width={columns.level + columns.name + 1 + state} text="JOBS" />
      <Span tone="column" width={schedule} text="SCHEDULE" />
      <Span tone="column" width={lastRun} text="LAST RUN" />
      <Span tone="column" width={lastSuccess} text="LAST SUCCESS" />
    </>
  );
};

export const JobCells = ({ job, columns }: { readonly job: JobSummary; readonly columns: TreeColumns }) => {
  const { shown, copies, verdict } = job;
  const widths = useJobColumns(columns);
  const lastRun = useSelector((state) => jobCells(shown, displayedData(state).nowMs).lastRun);
  const lastSuccess = useSelector((state) => jobCells(shown, displayedData(state).nowMs).lastSuccess);
  const nodes = useSelector(({ inventory }) =>
    inventory.nodes.length > 1
      ? nodeRanges(copies.flatMap((copy) => (copy.verdict === verdict ? copy.node : [])))
      : '',
  );
  const reason = useSelector((state) => (repeatsHeadline(state, jobReason(shown)) ? '' : jobReason(shown)));
  const faultyCopies = copies.filter((copy) => copy.verdict !== 'ok');
  const acknowledgement = useAcknowledgement(
    faultyCopies.map(({ instance, node }) => (instance ? instanceSubject(instance) : nodeSubject(node))),
    widths.note,
  );
  const { glyph, symbols } = useTheme();
  // Nothing is cut, because the pane has the whole reason.
  const note =
    acknowledgement ??
    [[nodes, reason].filter(Boolean).join(': '), nodes].find((text) => width(text) <= widths.note);
  return (
    <>
      <Span
        tone={acknowledgement === undefined ? toneOf(verdict) : 'plain'}
        width={widths.state}
        text={`${acknowledgement === undefined ? glyph(verdict) : symbols.acknowledged} ${jobWord(shown)}`}
      />
      <Span width={Math.max(0, widths.schedule - 1)} gap={1} text={jobCells(shown, 0).schedule} />
      <Span width={widths.lastRun} text={lastRun} />
      <Span width={widths.lastSuccess} text={lastSuccess} />
      <Span tone={verdict === 'ok' ? 'faint' : 'plain'} text={note ?? ''} />
    </>
  );
};
