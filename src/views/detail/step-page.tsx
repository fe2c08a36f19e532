/** The page of a first-boot step on one node: its state, what it waits for, and what waits for it. */

import type { BootEntry } from '../../diagnose/first-boot/boot-types.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatTook } from '../../model/text/durations.ts';
import { requiredBy } from '../../model/topology/graph.ts';
import type { Step } from '../../model/topology.ts';
import { logOf } from '../../state/pane/log.ts';
import { BOOT_VERDICTS, bootTone } from '../first-boot/boot-labels.ts';
import { Field, FullPageOnly, Page, Section } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Dependencies, ExcerptSection, Title, type VerdictRow } from './fields.tsx';
import { LogSection } from './log-section.tsx';

const timeText = ({ elapsedMs, expectedMs }: BootEntry): string =>
  [
    elapsedMs === undefined ? '' : formatTook(elapsedMs),
    expectedMs === undefined ? '' : `expected ${formatTook(expectedMs)}`,
  ]
    .filter((part) => part !== '')
    .join(', ');

const rowOf = ({ name, state, message }: BootEntry): VerdictRow => ({
  verdict: BOOT_VERDICTS[state],
  name,
  reason: state === 'done' ? '' : message || state,
});

type Props = {
  readonly step: Step;
  readonly node: NodeName;
  /** How far the step is on this node. */
  readonly entry: BootEntry;
  /** The whole boot of this node. */
  readonly entries: readonly BootEntry[];
};

export const StepPage = ({ step, node, entry, entries }: Props) => {
  const state = useAppState();
  const tone = bootTone(entry.state);
  const rowsFor = (units: readonly string[]): readonly VerdictRow[] =>
    units.flatMap((unit) => entries.find((other) => other.unit === unit) ?? []).map(rowOf);
  return (
    <Page
      title={
        <Title name={`${step.name} on ${node}`}>
          <Status verdict={BOOT_VERDICTS[entry.state]}>{entry.state}</Status>
        </Title>
      }
    >
      <Field label="state" tone={entry.state === 'done' ? 'plain' : tone}>
        {entry.message}
      </Field>
      <Field label="took">{entry.elapsedMs !== undefined && timeText(entry)}</Field>
      <FullPageOnly>
        <Field label="name">{`${step.title}, a first-boot step`}</Field>
        <Field label="purpose">{step.tasks.join('\n')}</Field>
      </FullPageOnly>
      <Field label="unit">{`${step.unit}, type ${step.type}`}</Field>
      <LogSection title="Log" node={node} log={logOf(state, node, step.unit)} />
      <Section title="Dependencies">
        <Dependencies label="requires" rows={rowsFor(step.requires)} />
        <Dependencies label="required by" rows={rowsFor(requiredBy(state.topology, step.unit))} />
        <Field label="comes after">
          {step.after
            .filter((unit) => !step.requires.includes(unit))
            .map(unitLabel)
            .join(', ')}
        </Field>
      </Section>
      <FullPageOnly>
        <ExcerptSection excerpt={step.excerpt} />
      </FullPageOnly>
    </Page>
  );
};
