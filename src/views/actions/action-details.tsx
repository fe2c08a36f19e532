/** Everything known about an action or a rollout. */

import { rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import { runLog } from '../../diagnose/logs/runs.ts';
import { useAppState } from '../../hooks/use-store.ts';
import type { Action } from '../../model/action.ts';
import { actionName, unitLabel } from '../../model/actions/action-name.ts';
import type { Rollout } from '../../model/rollout.ts';
import { formatClock } from '../../model/text/durations.ts';
import { type AppState, type Entry, shown } from '../../state/state.ts';
import { logTone } from '../log-words.ts';
import { Row } from '../parts/boxes.tsx';
import { Field, Section } from '../parts/page.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { actionTone, rolloutTone } from '../verdict-words.ts';

const LOG_LINES = 8;

/** "14:01:31, ended 14:01:37". */
const timesText = ({ timeZone }: AppState, { startedAtMs, endedAtMs }: Action | Rollout): string => {
  const ended = endedAtMs === undefined ? '' : `, ended ${formatClock(endedAtMs, timeZone)}`;
  return `${formatClock(startedAtMs, timeZone)}${ended}`;
};

/** The last log lines of an action's runs, newest last. */
const RunLog = ({ action }: { readonly action: Action }) => {
  const state = useAppState();
  const lines = runLog(shown(state).facts, action.plan.target.node, action.runs ?? new Map());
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
  const [first, ...later] = action.plan.commandLines;
  return (
    <>
      <Section title={actionName(action.plan)}>
        <Field label={action.outcome === undefined ? 'now' : 'outcome'} tone={actionTone(action)}>
          {action.words}
        </Field>
        <Field label={isUnsent ? 'not sent' : 'ran'}>{first}</Field>
        {later.map((command) => (
          <Field key={command} label="then">
            {command}
          </Field>
        ))}
        <Field label="affected">{action.plan.takesAlong.map(unitLabel).join(', ')}</Field>
        <Field label="started">{action.plan.starts.map(unitLabel).join(', ')}</Field>
        <Field label={isUnsent ? 'asked' : 'sent'}>{timesText(state, action)}</Field>
        <Field label="by">{action.from}</Field>
      </Section>
      <RunLog action={action} />
    </>
  );
};

const RolloutDetails = ({ rollout }: { readonly rollout: Rollout }) => (
  <Section title={rolloutName(rollout.plan)}>
    <Field label={rollout.endedAtMs === undefined ? 'now' : 'outcome'} tone={rolloutTone(rollout)}>
      {rolloutText(rollout)}
    </Field>
    <Field label="ran">{rollout.steps[0]?.plan.commandLines.join('; ')}</Field>
    <Field label="order">{rollout.plan.why}</Field>
    <Field label="begun">{timesText(useAppState(), rollout)}</Field>
  </Section>
);

export const EntryDetails = ({ entry }: { readonly entry: Entry }) =>
  entry.kind === 'action' ? (
    <ActionDetails action={entry.action} />
  ) : (
    <RolloutDetails rollout={entry.rollout} />
  );
