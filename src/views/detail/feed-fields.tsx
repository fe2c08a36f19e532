/** Shows what a node reports over ssh: its job queue, and which of its pushed events are missing. */

import { useAppState } from '../../hooks/use-store.ts';
import { rightsText } from '../../model/actions/permissions.ts';
import type { NodeState } from '../../model/cluster.ts';
import type { FeedState, QueuedJob } from '../../model/observation.ts';
import { plural } from '../../model/text/durations.ts';
import { shown } from '../../state/state.ts';
import { Field } from '../parts/page.tsx';
import { Note } from './fields.tsx';

const JOBS_NAMED = 4;

const jobName = ({ unit, type }: QueuedJob): string => `${type} ${unit.replace(/\.service$/u, '')}`;

/** "2 running: start flaredb, start fiberlb; 9 wait" */
const jobSummary = (jobs: readonly QueuedJob[]): string => {
  const running = jobs.filter((job) => job.state === 'running');
  const waiting = jobs.length - running.length;
  const more = running.length > JOBS_NAMED ? ` and ${running.length - JOBS_NAMED} more` : '';
  const names = running.slice(0, JOBS_NAMED).map(jobName).join(', ');
  const runs = running.length === 0 ? '' : `${running.length} running: ${names}${more}`;
  const waits = waiting === 0 ? '' : plural(waiting, 'waits', 'wait');
  return [runs, waits].filter((part) => part !== '').join('; ');
};

type FeedProps = { readonly label: string; readonly feed: FeedState | undefined; readonly instead?: string };

const FailedFeed = ({ label, feed, instead }: FeedProps) =>
  feed?.state === 'failed' && (
    <>
      <Field label={label} tone="degraded">
        {instead ? `${feed.detail}; ${instead}` : feed.detail}
      </Field>
      <Field label="">{feed.remedy}</Field>
    </>
  );

/** Nothing for a node with an empty job queue and nothing missing. */
export const FeedFields = ({ node: { name, link } }: { readonly node: NodeState }) => {
  const state = useAppState();
  if (link.state === 'none') return <Note tone="faint">No ssh: no data about units and join steps.</Note>;
  const { facts } = shown(state);
  const { feeds, logsDropped = 0 } = facts.pushed.get(name) ?? {};
  const rights = facts.rights.get(name);
  const seconds = Number((state.options.intervalMs / 1000).toFixed(1));
  return (
    <>
      {link.state === 'up' && (
        <>
          <Field label="jobs">{jobSummary(facts.units.get(name)?.jobs ?? [])}</Field>
          <FailedFeed label="signals" feed={feeds?.bus} instead={`polled every ${seconds} s`} />
          <FailedFeed label="journal" feed={feeds?.journal} />
          <Field label="rights" tone="degraded">
            {rights && rightsText(rights)}
          </Field>
        </>
      )}
      <Field label="log" tone="faint">
        {logsDropped > 0 && `${plural(logsDropped, 'line')} dropped: too many at once`}
      </Field>
    </>
  );
};
