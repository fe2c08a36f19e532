/** Reports the newest action at the bottom of the screen: its progress, then its outcome until acknowledged. */
import { Box } from 'ink';
import { useKeyLabel } from '../hooks/use-key-label.ts';
import { useAppState } from '../hooks/use-store.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import { openEntries } from '../state/jobs.ts';
import { hasJobStatus, summarize } from './jobs/job-summary.ts';
import { Row, Rule, Stack } from './parts/boxes.tsx';
import { KeyHint } from './parts/key-hint.tsx';
import { Glyph } from './parts/status.tsx';
import { Label, Paragraph } from './parts/text.tsx';
import { width } from './text.ts';

export { hasJobStatus };

/** The glyph, and in a full frame the ends of the rule. */
const MARGINS = { full: 7, compact: 3 } as const;

/** Takes the place of the lower rule. The words get rows of their own if they do not fit beside the action. */
export const JobStatus = () => {
  const state = useAppState();
  const { columns, compact } = useViewport();
  const backKey = useKeyLabel('back');
  const jobsKey = useKeyLabel('view-jobs');
  const [entry, ...others] = openEntries(state);
  if (entry === undefined || !hasJobStatus(state)) return null;

  const { verdict, name, progress, tone, isEnded, words: all } = summarize(entry, state.nowMs);
  // The command is not repeated: it was in the question, and is in the jobs view.
  const words = entry.kind === 'job' && entry.job.phase === 'running' ? 'command running' : all;
  const more = others.length > 0 && `+${others.length} more`;
  const canDismiss = isEnded && state.ui.stack.length === 1;
  const hints = compact
    ? []
    : [more, canDismiss && backKey && `${backKey} dismisses`, jobsKey && `${jobsKey} jobs`];
  const oneRow = [name, progress, words, ...hints].filter(Boolean).join('  ');
  const fits = width(oneRow) + MARGINS[compact ? 'compact' : 'full'] <= columns;

  const title = (
    <Box gap={1}>
      <Glyph verdict={verdict} />
      <Label>
        <Label tone="strong">{name}</Label>
        {progress !== '' && `  ${progress}`}
        {fits && <Label tone={tone}>{`  ${words}`}</Label>}
      </Label>
    </Box>
  );
  const keys = (
    <Box gap={2}>
      {more && <Label tone="faint">{more}</Label>}
      {canDismiss && <KeyHint command="back">dismisses</KeyHint>}
      <KeyHint command="view-jobs">jobs</KeyHint>
    </Box>
  );
  return (
    <Stack>
      {compact ? <Row paddingLeft={1}>{title}</Row> : <Rule right={keys}>{title}</Rule>}
      {!fits && (
        <Paragraph tone={tone} marginLeft={3} marginRight={1} maxHeight={compact ? 2 : 3} overflowY="hidden">
          {words}
        </Paragraph>
      )}
    </Stack>
  );
};
