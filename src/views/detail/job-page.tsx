/** The page of a scheduled job, and the section about the job of a service that a timer starts. */

import { lastEndedRun } from '../../diagnose/health/job-results.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import type { JobState } from '../../diagnose/signals/jobs.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState } from '../../hooks/use-store.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { JobRun } from '../../model/job-schema.ts';
import { formatAge, formatTimeOfDay } from '../../model/text/durations.ts';
import type { ServiceName } from '../../model/topology.ts';
import {
  type JobSummary,
  jobCells,
  jobReason,
  jobSummariesOf,
  jobWord,
  lastSuccessOf,
} from '../../state/job-summaries.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { Field, Page, Section } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { ItemsField, Title, VerdictTable } from './fields.tsx';

/** "02:00:01, 3 h ago". */
const timeText = (state: AppState, { atMs }: JobRun): string => {
  const { nowMs } = displayedData(state);
  return `${formatTimeOfDay(atMs, nowMs, state.timeZone)}, ${formatAge(nowMs - atMs)} ago`;
};

const outcomeText = ({ outcome, end }: JobRun): string => (end ? resultText(end) : outcome);

const noSuccessText = ({ runs }: JobState): string =>
  lastEndedRun(runs)?.outcome === 'ran' ? 'not known: cron logs no exit status' : 'none in the log';

const JobFields = ({ job }: { readonly job: JobState }) => {
  const state = useAppState();
  const { cron, source = 'a crontab that the account cannot read' } = job;
  const [last] = job.runs;
  const success = lastSuccessOf(job);
  return (
    <>
      <ItemsField label="schedule" items={[jobCells(job, 0).schedule, source]} />
      <ItemsField
        label="last run"
        items={last ? [timeText(state, last), outcomeText(last)] : ['none in the log']}
      />
      <Field label="success">{success ? timeText(state, success) : noSuccessText(job)}</Field>
      <Field label="command">{cron && `${cron.command} (as ${cron.user})`}</Field>
      <Field label="output">
        {cron?.output &&
          `${cron.output.path}${cron.output.isUnreadable ? ', which the account cannot read' : ''}`}
      </Field>
    </>
  );
};

const useRowOf = () => {
  const { atMs } = useCluster();
  return (name: string, job: JobState) => ({
    verdict: job.verdict,
    name,
    state: jobWord(job),
    reason: jobReason(job) || `last run ${jobCells(job, atMs).lastRun}`,
  });
};

export const JobPage = ({ job: { name, shown, copies, verdict } }: { readonly job: JobSummary }) => {
  const rowOf = useRowOf();
  return (
    <Page
      title={
        <Title name={`${shown.cron ? 'Cron job' : 'Job'} ${name} on ${shown.node}`}>
          <Status verdict={verdict}>{jobWord(shown)}</Status>
        </Title>
      }
    >
      <Field label="reason" tone={verdict}>
        {jobReason(shown)}
      </Field>
      <JobFields job={shown} />
      {copies.length > 1 && (
        <Section title="Nodes">
          <VerdictTable rows={copies.map((copy) => rowOf(copy.node, copy))} />
        </Section>
      )}
    </Page>
  );
};

/** The page of the heading, which also lists the distribution's jobs. */
export const JobsPage = () => {
  const rowOf = useRowOf();
  const { own = [], system = [] } = Object.groupBy(jobSummariesOf(useCluster()), ({ isFolded }) =>
    isFolded ? 'system' : 'own',
  );
  return (
    <Page title={<Title name="Jobs" />}>
      <VerdictTable rows={own.map(({ name, shown }) => rowOf(name, shown))} />
      {system.length > 0 && (
        <Section title="Jobs of the distribution">
          <VerdictTable rows={system.map(({ name, shown }) => rowOf(name, shown))} />
        </Section>
      )}
    </Page>
  );
};

/** Renders nothing unless a timer starts the service. Without `node`, it describes the node that the row does. */
export const JobSection = ({
  service,
  node,
}: {
  readonly service: ServiceName;
  readonly node?: NodeName;
}) => {
  const summary = jobSummariesOf(useCluster()).find((job) => job.service === service);
  const job = node === undefined ? summary?.shown : summary?.copies.find((copy) => copy.node === node);
  return (
    job && (
      <Section title={node === undefined && summary?.copies.length !== 1 ? `Job on ${job.node}` : 'Job'}>
        <JobFields job={job} />
      </Section>
    )
  );
};
