/**
 * The steps that would repair what is broken: as a view of their own and, in short, beside another view.
 *
 * The console can run a step that has an `action`. A step with `isWait` only waits for a recovery. All others are
 * manual: `manualTarget` is the target whose log helps, and `retry` is an action that has just failed, and so runs
 * again only on request.
 */

import { Box, Spacer } from 'ink';
import { hasUnsafeStart } from '../../act/plan/fix-steps.ts';
import { noKnownStepText } from '../../diagnose/clues/clues.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { localRunningRollouts } from '../../state/actions.ts';
import { displayedCluster, nextStepId, nextStepsOf } from '../../state/derived.ts';
import { availability, keyLabel, liveBindings } from '../../state/keys/bindings.ts';
import { headerState } from '../../state/progress-banner.ts';
import { selectedRow } from '../../state/rows.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { spanText } from '../confirm/entry.ts';
import { LABEL_COLUMNS } from '../frame/summary.ts';
import { Region, Row } from '../parts/boxes.tsx';
import { type Columns, DataTable } from '../parts/data-table.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { RowDetails } from '../parts/list.tsx';
import { Field, Section } from '../parts/page.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { width, wrapTo } from '../text.ts';

/** The steps that are sure to help. A last resort is left to the view of all steps, which marks it as such. */
const reliableSteps = (state: AppState): readonly NextStep[] =>
  nextStepsOf(state).filter(({ lastResort }) => !lastResort);

/** "30 s" or "manual"; empty if the time is not known. */
const timeText = ({ action, expectedMs, isWait }: NextStep): string => {
  if (action === undefined) return isWait ? '' : 'manual';
  return expectedMs === undefined || expectedMs === 0 ? '' : spanText(expectedMs);
};

const whyText = ({ why, regains, lastResort }: NextStep): string =>
  [
    ...(regains.length === 0 ? [] : [`restores the quorum of ${regains.join(', ')}`]),
    ...(lastResort ? ['last resort'] : []),
    why,
  ].join(' · ');

/** How the step is done, if the console cannot do it. */
const manualInstruction = (state: AppState, step: NextStep): string => {
  if (step.action !== undefined || step.isWait) return '';
  const key = keyLabel(state, 'logs');
  return step.manualTarget === undefined || key === undefined
    ? 'manual'
    : `manual; ${key} shows the log of ${targetName(step.manualTarget)}`;
};

/** "4 steps, 1 manual. Do each one after the one before it has worked." */
const summaryText = (steps: readonly NextStep[]): string => {
  const manualCount = steps.filter(({ action, isWait }) => action === undefined && !isWait).length;
  if (steps.length === 1) return manualCount === 0 ? '1 step' : '1 step, manual';
  const order =
    steps.filter(({ lastResort }) => !lastResort).length > 1
      ? 'Do each one after the one before it has worked.'
      : 'The last resort is for when nothing else helps.';
  return `${steps.length} steps${manualCount === 0 ? '' : `, ${manualCount} manual`}. ${order}`;
};

const canFix = (state: AppState): boolean =>
  localRunningRollouts(state).length === 0 &&
  liveBindings(state).some((binding) => binding.command === 'fix' && availability(state, binding) === true);

const noStepsText = (state: AppState): string => {
  const { cluster } = displayedData(state);
  const { causes, verdict } = cluster;
  const unexplained = noKnownStepText(cluster);
  if (unexplained !== undefined) return unexplained;
  if (causes.length > 0) return 'No step is needed now. Wait for the recovery.';
  if (verdict === 'starting')
    return 'The cluster is still starting. Anything that takes too long will be listed here.';
  return 'Nothing is broken: there is nothing to do.';
};

const STEP_MAX_COLUMNS = 44;
const TIME_COLUMNS = 7;
/** The summary needs this many rows. A confirmation leaves fewer, and those are needed for the steps. */
const SUMMARY_FROM_ROWS = 6;
/** The columns that must be left beside a step in the header for each key: the step itself comes first. */
const COLUMNS_FOR_HINT = { fix: 16, logs: 24, allSteps: 50 } as const;

const timeTone = ({ action }: NextStep) => (action === undefined ? 'faint' : 'plain');

/** The first steps, as many as fit the viewport; nothing if no step is sure to help. */
export const NextSteps = () => {
  const { columns, rows } = useViewport();
  const state = useSelector(headerState);
  const textColumns = columns - LABEL_COLUMNS - 1;
  const allSteps = reliableSteps(state);
  const stepCount = nextStepsOf(state).length;
  const textOf = (step: NextStep): string => {
    const { message, why, action, retry, expectedMs } = step;
    // Without its reason, a refused step would read as advice to do it by hand.
    if (step.isRefused) return `${message} (held back: ${why})`;
    if (retry !== undefined) return `${message}: ${why}`;
    if (action && hasUnsafeStart(displayedCluster(state), action)) return `${message} (not known to be safe)`;
    return action && expectedMs ? `${message} (about ${spanText(expectedMs)})` : message;
  };
  const firstText = allSteps[0] ? textOf(allSteps[0]) : '';
  // The first step is complete before a second one is listed. A retry keeps one row, because its key stands beside it.
  const firstLines = allSteps[0]?.retry ? [firstText] : wrapTo(firstText, textColumns, rows);
  const steps = allSteps.slice(0, Math.min(rows, rows - firstLines.length + 1));
  const spareColumns = columns - width(firstText);
  return steps.map((step, index) => (
    <Row key={step.id} paddingRight={1} height={index === 0 ? firstLines.length : 1}>
      <Cell tone="column" width={LABEL_COLUMNS}>
        {index === 0 ? 'next' : 'then'}
      </Cell>
      <Label>{index === 0 ? firstLines.join('\n') : textOf(step)}</Label>
      <Spacer />
      <Box columnGap={2} flexShrink={0} marginLeft={step.retry ? 1 : 0}>
        {index === 0 && spareColumns >= COLUMNS_FOR_HINT.logs && step.manualTarget && (
          <KeyHint command="logs">logs</KeyHint>
        )}
        {step.action?.verb === 'undrain' && <KeyHint command="undrain">{''}</KeyHint>}
        {index === 0 && (step.retry || spareColumns >= COLUMNS_FOR_HINT.fix) && canFix(state) && (
          <KeyHint command="fix">{step.retry ? 'retry' : 'fix'}</KeyHint>
        )}
        {index === 0 && spareColumns >= COLUMNS_FOR_HINT.allSteps && stepCount > steps.length && (
          <KeyHint command="next-steps">{`(${stepCount} in all)`}</KeyHint>
        )}
      </Box>
    </Row>
  ));
};

const StepTable = ({ steps }: { readonly steps: readonly NextStep[] }) => {
  const columns: Columns<NextStep> = [
    { width: 'fit', align: 'right', tone: 'faint', cell: (step) => `${steps.indexOf(step) + 1}` },
    { title: 'STEP', width: 'fit', maxWidth: STEP_MAX_COLUMNS, cell: (step) => step.message },
    { title: 'TIME', width: TIME_COLUMNS, gap: 2, align: 'right', tone: timeTone, cell: timeText },
    { title: 'WHY', tone: 'faint', cell: whyText },
  ];
  return <DataTable columns={columns} items={steps} idOf={nextStepId} shrinksToFit />;
};

const StepDetails = ({ step }: { readonly step: NextStep }) => (
  <Section title={step.message}>
    <Field label="why">{step.why}</Field>
    <Field label="note">
      {step.lastResort && 'This step may not help. Try it only if nothing else helps.'}
    </Field>
    <Field label="retry">
      {step.retry &&
        'No change has been seen since the failure. If you have corrected the error, open this step to try again.'}
    </Field>
    <Field label="restores">{step.regains.map((name) => `the quorum of ${name}`).join(', ')}</Field>
    <Field label="how">{useSelector((state) => manualInstruction(state, step))}</Field>
  </Section>
);

const NoSteps = () => (
  <Paragraph padding={1} marginLeft={2}>
    {useSelector(noStepsText)}
  </Paragraph>
);

export const StepsView = () => {
  const steps = nextStepsOf(useAppState());
  const { rows } = useViewport();
  const selected = useSelector(selectedRow);
  if (steps.length === 0) return <NoSteps />;
  const step = steps.find((one) => nextStepId(one) === selected);
  return (
    <>
      {rows >= SUMMARY_FROM_ROWS && (
        <Row paddingLeft={1} gap={2} marginBottom={1}>
          <Cell tone="column">NEXT</Cell>
          <Label tone="faint">{summaryText(steps)}</Label>
        </Row>
      )}
      <Region>
        <StepTable steps={steps} />
        <RowDetails listRows={steps.length + 1}>{step && <StepDetails step={step} />}</RowDetails>
      </Region>
    </>
  );
};
