/** The page of a rollout: its commands and log if it is a single action, and otherwise the state of each step. */

import { Spacer } from 'ink';
import { roleLabel, stepLabel } from '../../act/plan/rollout-text.ts';
import { offersKill } from '../../act/plan/stuck-stops.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { runLog } from '../../logs/runs.ts';
import type { Action } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import { singleActionOf } from '../../model/actions/rollouts.ts';
import type { Rollout, RolloutStep, StepRole } from '../../model/rollout.ts';
import { formatClock, formatProgress } from '../../model/text/durations.ts';
import { selectedRollout } from '../../state/rows.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { logTone } from '../log-format.ts';
import { Row } from '../parts/boxes.tsx';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { Field, Page, Section } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { actionTone, actionVerdict } from '../verdict-labels.ts';
import { summarizeRollout } from './rollout-summary.ts';

const LOG_LINES = 8;

/** "14:01:31, ended 14:01:37". */
const timesText = ({ timeZone }: AppState, { startedAtMs, endedAtMs }: Action | Rollout): string => {
  const endText = endedAtMs === undefined ? '' : `, ended ${formatClock(endedAtMs, timeZone)}`;
  return `${formatClock(startedAtMs, timeZone)}${endText}`;
};

/** The last log lines of an action's runs, newest last. */
const RunLog = ({ action }: { readonly action: Action }) => {
  const state = useAppState();
  const lines = runLog(displayedData(state).facts, action.plan.target.node, action.runs ?? new Map());
  if (lines.length === 0) return null;
  return (
    <Section title="Log">
      {[...lines.entries()].slice(-LOG_LINES).map(([number, line]) => (
        <Row key={number} paddingLeft={1} gap={2}>
          <Cell tone="faint">{formatClock(line.atMs, state.timeZone)}</Cell>
          <Label tone={logTone(line)}>{line.text}</Label>
        </Row>
      ))}
    </Section>
  );
};

const ActionDetails = ({ action }: { readonly action: Action }) => {
  const state = useAppState();
  const isUnsent = action.isUnsent === true || action.phase === 'waiting';
  return (
    <>
      <Field label="notes">{action.notes?.join('; ')}</Field>
      {action.plan.commandLines.map((command) => (
        <Field key={command} label={isUnsent ? 'not sent' : 'ran'}>
          {command}
        </Field>
      ))}
      <Field label="affected">{action.plan.propagatesTo.map(unitLabel).join(', ')}</Field>
      <Field label="also started">{action.plan.starts.map(unitLabel).join(', ')}</Field>
      <Field label={isUnsent ? 'requested' : 'sent'}>{timesText(state, action)}</Field>
      <Field label="by">{action.from}</Field>
      <RunLog action={action} />
    </>
  );
};

const LABEL_MAX_COLUMNS = 26;

/** Explains why a step with one of these roles has to wait. */
const WAIT_REASONS: Partial<Record<StepRole, string>> = {
  leader: ', so it follows the others',
  'jump-host': ', so it follows the others',
  'console-host': ', so it is last',
};

const waitingText = ({ topology }: AppState, step: RolloutStep): string =>
  step.role === 'plain' ? 'waiting' : `${roleLabel(topology, step)}${WAIT_REASONS[step.role] ?? ''}`;

type RolloutProps = { readonly rollout: Rollout };

const stepSummary = (action: Action | undefined): string => {
  if (action === undefined) return 'starting';
  return action.phase === 'running' && !offersKill(action) ? 'command running' : action.message;
};

const StepState = ({ step }: { readonly step: RolloutStep }) => {
  const state = useAppState();
  const { dot } = useTheme().symbols;
  if (step.state === 'waiting') return <Label tone="faint">{`${dot} ${waitingText(state, step)}`}</Label>;
  if (step.state === 'skipped')
    return <Label tone="faint">{`${dot} not started${step.skipReason ? `: ${step.skipReason}` : ''}`}</Label>;
  const { action } = step;
  const expectedMs = step.plan.estimatedMs ?? step.plan.expectedMs;
  return (
    <>
      <Glyph verdict={action === undefined ? 'starting' : actionVerdict(action)} />
      <Label tone={action && actionTone(action)}>{stepSummary(action)}</Label>
      {step.state === 'running' && action !== undefined && (
        <>
          <Spacer />
          <Cell marginRight={1}>{formatProgress(state.nowMs - action.startedAtMs, expectedMs)}</Cell>
        </>
      )}
    </>
  );
};

const RolloutSteps = ({ rollout }: RolloutProps) => {
  const columns: Columns<RolloutStep> = [
    {
      width: 'fit',
      maxWidth: LABEL_MAX_COLUMNS,
      gap: 2,
      cell: ({ plan }) => stepLabel(rollout.plan, plan.target),
    },
    {
      cell: (step) => (
        <Row gap={1} width="100%">
          <StepState step={step} />
        </Row>
      ),
    },
  ];
  return <StaticTable columns={columns} items={rollout.steps} />;
};

const RolloutDetails = ({ rollout }: RolloutProps) => (
  <>
    <RolloutSteps rollout={rollout} />
    <Field label="left out">
      {rollout.plan.leftOut.map(({ target, why }) => `${targetName(target)} (${why})`).join('; ')}
    </Field>
    {rollout.steps.map(({ plan, action }) => {
      const label = stepLabel(rollout.plan, plan.target);
      return (
        <Field key={label} label="notes">
          {action?.notes && `${label}: ${action.notes.join('; ')}`}
        </Field>
      );
    })}
    <Field label="order">{rollout.plan.why}</Field>
    <Field label="started">{timesText(useAppState(), rollout)}</Field>
    <Field label="ran">{rollout.steps[0]?.plan.commandLines.join('; ')}</Field>
  </>
);

export const ActionPage = () => {
  const state = useAppState();
  const rollout = selectedRollout(state);
  if (rollout === undefined) return <Label tone="faint"> This action is not known at this time.</Label>;
  const { verdict, name, progress, message, tone, endedAtMs } = summarizeRollout(rollout, state.nowMs);
  const action = singleActionOf(rollout);
  const title = (
    <Row gap={1} flexShrink={1}>
      <Glyph verdict={verdict} />
      <Label tone="strong">{name}</Label>
      <Cell marginLeft={1}>{progress}</Cell>
    </Row>
  );
  return (
    <Page title={title}>
      <Field label={endedAtMs === undefined ? 'now' : 'outcome'} tone={tone}>
        {message}
      </Field>
      {action ? <ActionDetails action={action} /> : <RolloutDetails rollout={rollout} />}
    </Page>
  );
};
