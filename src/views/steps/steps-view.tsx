/**
 * The steps that would repair what is broken: as a view of their own and, in short, beside another view.
 *
 * The console can run a step that has an `action`. A step with `isWait` only waits for a recovery. All others are
 * manual: `manualTarget` is the target whose log helps, and `retry` is an action that has just failed, and so runs
 * again only on request.
 */

import { Box, Spacer } from 'ink';
import type { PropsWithChildren } from 'react';
import { noKnownStepText } from '../../diagnose/clues/clues.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { nextStepId, nextStepsOf } from '../../state/derived.ts';
import { keyLabel } from '../../state/keys/bindings.ts';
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
import { width } from '../text.ts';
import { keysOfStep, stepKeysText, stepLines, stepText } from './step-line.ts';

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
/** The count of all steps needs this many free columns beside the first step. */
const COLUMNS_FOR_COUNT = 50;

const timeTone = ({ action }: NextStep) => (action === undefined ? 'faint' : 'plain');

const StepLine = ({ label, text, children }: PropsWithChildren<Record<'label' | 'text', string>>) => (
  <Row paddingRight={1}>
    <Cell tone="column" width={LABEL_COLUMNS}>
      {label}
    </Cell>
    <Label>{text}</Label>
    <Spacer />
    <Box columnGap={2} flexShrink={0}>
      {children}
    </Box>
  </Row>
);

/** The first steps, as many as fit the viewport; nothing if no step is sure to help. The first one always has a key. */
export const NextSteps = () => {
  const { columns, rows } = useViewport();
  const state = useSelector(headerState);
  const [first, ...laterSteps] = reliableSteps(state);
  if (first === undefined) return null;
  const keys = keysOfStep(state, first);
  const text = stepText(state, first);
  const size = { columns: columns - LABEL_COLUMNS - 1, rows };
  const lines = stepLines(text, size, width(stepKeysText(state, keys)));
  // The first step is complete before a second one is listed.
  const listedSteps = laterSteps.slice(0, rows - lines.length);
  const stepCount = nextStepsOf(state).length;
  const hasCount =
    keys[0]?.command !== 'next-steps' &&
    stepCount > listedSteps.length + 1 &&
    columns - width(text) >= COLUMNS_FOR_COUNT;
  const hints = [
    ...keys,
    ...(hasCount ? [{ command: 'next-steps', label: `(${stepCount} in all)` } as const] : []),
  ];
  return (
    <>
      {[...lines.entries()].map(([index, line]) => (
        <StepLine key={index} label={index === 0 ? 'next' : ''} text={line}>
          {index === lines.length - 1 &&
            hints.map(({ command, label }) => (
              <KeyHint key={command} command={command}>
                {label}
              </KeyHint>
            ))}
        </StepLine>
      ))}
      {listedSteps.map((step) => (
        <StepLine key={step.id} label="then" text={stepText(state, step)} />
      ))}
    </>
  );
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
