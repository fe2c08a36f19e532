/** Shows what a node reports over ssh: its job queue, its pushed events, its disks, its memory and its load. */

import { blindSpotsOn } from '../../diagnose/blind-spots.ts';
import { clockOffsetFromConsoleText, HANG_REMEDY, hostFaultText } from '../../diagnose/reasons/host-text.ts';
import { disksOf, usableKib } from '../../facts/host-samples.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { rightsText } from '../../model/actions/permissions.ts';
import type { Throughput } from '../../model/activity.ts';
import type { NodeState } from '../../model/cluster.ts';
import type { HostFacts } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { QueuedJob } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { formatSize } from '../../model/text/quantities.ts';
import { HOST_FRESH_MS } from '../../state/figures.ts';
import { nodeUptimeMs } from '../../state/node-meters.ts';
import { displayedData } from '../../state/state.ts';
import { Field, Section, useIsPreview } from '../parts/page.tsx';
import { ItemsField, Note } from './fields.tsx';

const JOBS_NAMED = 4;

/** "2 running: start flaredb, start fiberlb; 9 waiting" */
const jobSummary = (jobs: readonly QueuedJob[]): string => {
  const running = jobs.filter((job) => job.state === 'running');
  const waitingCount = jobs.length - running.length;
  const more = running.length > JOBS_NAMED ? ` and ${running.length - JOBS_NAMED} more` : '';
  const names = running.slice(0, JOBS_NAMED).map(({ type, unit }) => `${type} ${unitLabel(unit)}`);
  const runningText = running.length === 0 ? '' : `${running.length} running: ${names.join(', ')}${more}`;
  const waitingText = waitingCount === 0 ? '' : `${waitingCount} waiting`;
  return [runningText, waitingText].filter((part) => part !== '').join('; ');
};

const ProblemFields = ({ label, message, remedy }: Record<'label' | 'message' | 'remedy', string>) => (
  <>
    <Field label={label} tone="degraded">
      {message}
    </Field>
    <Field label="">{remedy}</Field>
  </>
);

/** Shows the node's job queue, failed feeds, blind spots and missing rights. Renders nothing if there are none. */
export const FeedFields = ({ node: { name, connection } }: { readonly node: NodeState }) => {
  const state = useAppState();
  const { facts } = displayedData(state);
  const blindSpots = blindSpotsOn({ ...state, facts }, name).map((spot) => (
    <ProblemFields key={`${spot.message} ${spot.remedy}`} label="blind spot" {...spot} />
  ));
  if (connection.state === 'none')
    return (
      <>
        <Note tone="faint">No ssh: no data about units and join steps.</Note>
        {blindSpots}
      </>
    );
  const { feeds, logsDropped = 0 } = facts.pushed.get(name) ?? {};
  const rights = facts.rights.get(name);
  const seconds = Number((state.options.intervalMs / 1000).toFixed(1));
  return (
    <>
      {connection.state === 'up' && (
        <>
          <Field label="jobs">{jobSummary(facts.units.get(name)?.jobs ?? [])}</Field>
          {feeds?.bus?.state === 'failed' && (
            <ProblemFields
              label="signals"
              message={`${feeds.bus.detail}; polled every ${seconds} s`}
              remedy={feeds.bus.remedy}
            />
          )}
          <Field label="rights" tone="degraded">
            {rights && rightsText(rights)}
          </Field>
        </>
      )}
      {blindSpots}
      <Field label="log" tone="faint">
        {logsDropped > 0 && `${plural(logsDropped, 'line')} dropped: too many at once`}
      </Field>
    </>
  );
};

const KIB_PER_GIB = 1024 ** 2;
/** Below this share of time, waiting is normal. */
const PRESSURE_PERCENT = 10;
const DISKS_MAX = 6;
const CLOCK_REMEDY = 'Run timedatectl status there, to see why its clock is not synchronised.';

/** "5.7 of 7.7 GiB free" */
const freeText = (free: number, total: number): string =>
  `${(free / KIB_PER_GIB).toFixed(1)} of ${(total / KIB_PER_GIB).toFixed(1)} GiB free`;

const PRESSURES: Readonly<Record<string, string>> = { cpu: 'CPU', io: 'I/O' };

/** "Time that tasks wait: 12 % for CPU and 3 % for I/O". The source is the kernel's pressure stall information. */
const pressureText = ({ pressure = {} }: HostFacts): string => {
  const waits = Object.entries(pressure).map(
    ([name, percent]) => `${Math.round(percent)} % for ${PRESSURES[name] ?? name}`,
  );
  return waits.length === 0 ? '' : `Time that tasks wait: ${sentenceList(waits)}`;
};

export const HostSection = ({ node }: { readonly node: NodeName }) => {
  const { facts, cluster, nowMs } = displayedData(useAppState());
  const isPreview = useIsPreview();
  const host = facts.hosts.get(node)?.now;
  if (host === undefined) return null;
  const { memoryKib, swapKib, load, clockMs = 0, failedUnits = [] } = host;
  const softReboots = facts.units.get(node)?.softReboots ?? 0;
  const watchedUnits = new Set(facts.units.get(node)?.units.map(({ unit }) => unit));
  const ageMs = nowMs - host.atMs;
  const faults = cluster.nodes.get(node)?.hostFaults ?? [];
  const isUnderPressure = Object.values(host.pressure ?? {}).some((percent) => percent >= PRESSURE_PERCENT);
  const disks = disksOf(host).slice(0, DISKS_MAX);
  return (
    <Section title={ageMs > HOST_FRESH_MS ? `Host, ${formatAge(ageMs)} ago` : 'Host'}>
      <Field label="problem" tone="down">
        {faults.map((fault) => hostFaultText(fault)).join('\n')}
      </Field>
      <Field label="repair" tone="strong">
        {faults.some(({ kind }) => kind === 'clock') && CLOCK_REMEDY}
      </Field>
      <Field label="repair" tone="strong">
        {faults.some(({ kind }) => kind === 'hanging') && HANG_REMEDY}
      </Field>
      <ItemsField
        label="disks"
        items={disks.map((disk) => `${disk.mounts[0]} ${freeText(disk.freeKib, usableKib(disk))}`)}
      />
      <Field label="memory">{memoryKib && freeText(memoryKib.available, memoryKib.total)}</Field>
      <Field label="swap">{swapKib && swapKib.total > 0 && freeText(swapKib.free, swapKib.total)}</Field>
      <Field label="load">{load?.toString()}</Field>
      <Field label="pressure" tone={isUnderPressure ? 'degraded' : 'plain'}>
        {(isUnderPressure || !isPreview) && pressureText(host)}
      </Field>
      <ActivityFields node={node} />
      <Field label="clock">{clockOffsetFromConsoleText(clockMs)}</Field>
      <Field label="boot">
        {softReboots > 0 && `${plural(softReboots, 'soft reboot')} since the last boot`}
      </Field>
      <ItemsField
        label="also failed"
        items={failedUnits.filter((unit) => !watchedUnits.has(unit))}
        tone="degraded"
      />
    </Section>
  );
};

const DEVICES_LISTED = 3;

const throughputText = (devices: readonly Throughput[], [inputVerb, outputVerb]: readonly string[]): string =>
  devices
    .slice(0, DEVICES_LISTED)
    .map(
      (rate) =>
        `${rate.device} ${inputVerb} ${formatSize(rate.input)}/s and ${outputVerb} ${formatSize(rate.output)}/s`,
    )
    .join('\n');

/** Shows the uptime, the kernel and the throughput. Renders nothing if the reading is missing, or is an error text. */
const ActivityFields = ({ node }: { readonly node: NodeName }) => {
  const activity = useSelector(({ activities }) => activities?.get(node));
  const systemdUptimeMs = useSelector((state) => nodeUptimeMs(state, node));
  if (typeof activity !== 'object') return null;
  const uptimeMs = systemdUptimeMs ?? activity.uptimeMs;
  return (
    <>
      <Field label="uptime">{uptimeMs !== undefined && formatAge(uptimeMs)}</Field>
      <Field label="kernel">{activity.kernel}</Field>
      <Field label="network">{throughputText(activity.network, ['receives', 'sends'])}</Field>
      <Field label="disk I/O">{throughputText(activity.disks, ['reads', 'writes'])}</Field>
    </>
  );
};
