/** Explains why an instance is unhealthy, from the symptom back to the root cause. A root cause lists its symptoms. */

import { Box } from 'ink';
import { cluesOf } from '../../diagnose/clues/clues.ts';
import { diagnosticsRows } from '../../diagnose/clues/diagnostics.ts';
import { evidenceChainThrough, isUserEvidence } from '../../diagnose/clues/evidence.ts';
import { gradeOf } from '../../diagnose/detectors/list.ts';
import {
  evidenceText,
  explainsText,
  isAgeUnknown,
  uncertaintySeconds,
} from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { InstanceState, ServiceState } from '../../model/cluster.ts';
import { type Evidence, type Finding, hasSubject, instanceSubject } from '../../model/finding.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { causeOf, membersOf } from '../../model/lookup.ts';
import { formatClock } from '../../model/text/durations.ts';
import { repeatsHeadline } from '../../state/said-once.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { Field, Section, useIsPreview } from '../parts/page.tsx';
import { Cell, Paragraph } from '../parts/text.tsx';

const onsetText = (cause: Finding, state: AppState): string => {
  const { changeInterval } = cause;
  const { timeZone } = state;
  const { facts } = displayedData(state);
  return isAgeUnknown(cause, facts)
    ? `before ${formatClock(facts.startedAtMs, timeZone)}`
    : `${formatClock((changeInterval.fromMs + changeInterval.toMs) / 2, timeZone)} ± ${uncertaintySeconds(changeInterval)} s`;
};

/** In the pane, the two ends of the chain refer to the header instead of repeating it. */
const briefLink = (state: AppState, link: Evidence): Evidence => {
  if (isUserEvidence(link)) return { ...link, message: 'their requests fail or wait' };
  return link.cause !== undefined && repeatsHeadline(state, link.message)
    ? { ...link, message: 'the cause' }
    : link;
};

/** Shows the chain of evidence and, if the instance is at fault, its finding. Renders nothing without either. */
export const WhySection = ({ instance }: { readonly instance: InstanceState }) => {
  const state = useAppState();
  const { because } = useTheme().symbols;
  const { cluster } = displayedData(state);
  const isPreview = useIsPreview();
  const evidence = evidenceChainThrough(cluster, instance);
  // A root cause on its own would only repeat the instance's state.
  const links = evidence.length === 1 && evidence[0]?.message === reasonText(instance.reason) ? [] : evidence;
  const chain = isPreview ? links.map((link) => briefLink(state, link)) : links;
  const finding = [causeOf(cluster, instance), ...cluster.warnings].find(
    (cause) => cause && hasSubject(cause, instanceSubject(instance)),
  );
  if (chain.length === 0 && finding === undefined) return null;
  return (
    <Section title="Why">
      {chain.map((step, index) => (
        <Box key={evidenceText(step)} paddingLeft={1} gap={1}>
          <Cell tone="faint" width={because.length}>
            {index > 0 && because}
          </Cell>
          <Paragraph tone={step.cause === undefined ? 'plain' : 'down'}>{evidenceText(step)}</Paragraph>
        </Box>
      ))}
      <Field label="affects">{finding && explainsText(finding)}</Field>
      <Field label="began">{finding && onsetText(finding, state)}</Field>
      <Field label="evidence">
        {finding && gradeOf(finding) === 'inferred' && 'inferred, not observed directly'}
      </Field>
      {finding &&
        cluesOf(finding, cluster).map(({ label, text }) => (
          <Field key={text} label={label}>
            {text}
          </Field>
        ))}
    </Section>
  );
};

/** On the page of a service: the chain through one of its instances, if slow or failing requests pass it. */
export const ServiceWhySection = ({ service }: { readonly service: ServiceState }) => {
  const { cluster } = displayedData(useAppState());
  const isOnRequestPath = (member: InstanceState): boolean =>
    cluster.delayedInstances.some(
      ({ id, failsAtOnce }) => id === member.id && (!failsAtOnce || passesChecks(member)),
    );
  const instance = membersOf(cluster, service.name).find(
    (member) => isOnRequestPath(member) && evidenceChainThrough(cluster, member).length > 1,
  );
  return instance ? <WhySection instance={instance} /> : null;
};

export const DiagnosticsSection = ({ instance }: { readonly instance: InstanceState }) => {
  const rows = diagnosticsRows(instance, displayedData(useAppState()).cluster);
  return rows.length === 0 ? null : (
    <Section title={`Diagnostics from ${instance.node}`}>
      {rows.map(([label, value]) => (
        <Field key={label} label={label}>
          {value}
        </Field>
      ))}
    </Section>
  );
};
