/** The steps of a rollout, each with its state. */
import { Spacer } from 'ink';
import { stepLabel } from '../../act/plan/rollout-text.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Operation, OperationStep, StepRole } from '../../model/rollout.ts';
import { formatElapsed, formatTook } from '../../model/text/durations.ts';
import { jobOfStep } from '../../state/operations.ts';
import { Row } from '../parts/boxes.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { jobTone, jobVerdict } from '../verdict-words.ts';
import { stepSummary } from './job-list.ts';

const LABEL_MAX_COLUMNS = 24;

const WAITING: Readonly<Record<StepRole, string>> = {
  down: 'down',
  alone: 'isolated leader',
  follower: 'follower',
  leader: 'leader now, goes last',
  plain: '',
};

type Props = { readonly operation: Operation };

const StepState = ({ operation, step }: Props & { readonly step: OperationStep }) => {
  const state = useAppState();
  const { dot } = useTheme().symbols;
  if (step.state === 'waiting') return <Label tone="faint">{`${dot} ${WAITING[step.role]}`}</Label>;
  if (step.state === 'skipped') return <Label tone="faint">{dot} not started</Label>;
  const job = jobOfStep(state, operation, step);
  const { expectedMs } = step.plan;
  return (
    <>
      <Glyph verdict={job === undefined ? 'starting' : jobVerdict(job)} />
      <Label tone={job && jobTone(job)}>
        {stepSummary(job)}
        {step.state === 'ended' && step.note !== undefined && (
          <Label tone="faint">{`  (${step.note})`}</Label>
        )}
      </Label>
      {step.state === 'running' && job !== undefined && (
        <>
          <Spacer />
          <Cell marginRight={1}>
            {formatElapsed(state.nowMs - job.startedAtMs)}
            {expectedMs > 0 && ` of about ${formatTook(expectedMs)}`}
          </Cell>
        </>
      )}
    </>
  );
};

export const RolloutSteps = ({ operation }: Props) => {
  const { rows } = useViewport();
  const labelOf = ({ plan }: OperationStep): string => stepLabel(operation.plan, plan.target);
  const labelWidth = Math.min(LABEL_MAX_COLUMNS, Math.max(...operation.steps.map(labelOf).map(width)));
  return operation.steps.slice(0, rows).map((step) => (
    <Row key={targetName(step.plan.target)} paddingLeft={5} gap={1}>
      <Cell width={labelWidth} marginRight={1}>
        {labelOf(step)}
      </Cell>
      <StepState operation={operation} step={step} />
    </Row>
  ));
};
