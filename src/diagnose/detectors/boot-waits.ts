/** Detects the jobs of systemd that hold up a boot. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { OrderedJob } from '../../model/boot-facts.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { nodeSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOn, isSshUp, unitOn } from '../../model/lookup.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { ownerOfUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { elapsedOnNode } from '../../model/unit-state.ts';
import { circleOf, jobsOn, runningJobBefore } from '../health/awaited-jobs.ts';
import type { Detection, Detector } from './detector.ts';

/** How long a job may hold up a service, or only the end of the boot, as one that builds an initramfs does, ms. */
const LONG_JOB_MS = { service: 20_000, boot: 120_000 };
/** The targets with which a boot ends. */
const LAST_TARGETS = ['multi-user.target', 'cloud-init.target'];

/** A job that holds up others. `circle` is set if it waits for them in turn. */
type Hold = {
  readonly node: NodeName;
  readonly job: OrderedJob;
  readonly runningMs: number;
  /** The services whose start waits for the job. */
  readonly services: readonly string[];
  readonly circle: readonly UnitName[] | undefined;
};

const holdsOn = (cluster: ClusterHealth, node: NodeName): readonly Hold[] => {
  const jobs = jobsOn(cluster.facts, node);
  const snapshot = cluster.facts.units.get(node);
  if (jobs.length === 0 || snapshot === undefined || !isSshUp(cluster, node)) return [];
  const waiting = instancesOn(cluster, node).filter(({ reason }) => reason?.kind === 'waiting');
  // If no job runs, one job stands for its whole circle, so that there is one finding.
  const stuckJob = jobs.some(({ running }) => running)
    ? undefined
    : jobs.find(({ unit }) => circleOf(jobs, unit));
  return jobs.flatMap((job) => {
    if (job.running === undefined && job !== stuckJob) return [];
    const holds = (unit = ''): boolean => runningJobBefore(jobs, unit) === job;
    const services = waiting.filter(({ unit }) => holds(unit?.unit)).map(({ service }) => service);
    const runningMs = elapsedOnNode(snapshot, job.running?.sinceMs, cluster.atMs) ?? 0;
    const circle = circleOf(jobs, job.unit);
    // A service or a boot step has a usual time, and a finding of its own when it is late.
    const isWatched = ownerOfUnit(cluster.topology, job.unit) && unitOn(cluster, node, job.unit);
    const limitMs = services.length > 0 ? LONG_JOB_MS.service : LONG_JOB_MS.boot;
    const isLong = !isWatched && runningMs > limitMs && (services.length > 0 || LAST_TARGETS.some(holds));
    return circle || isLong ? { node, job, runningMs, services, circle } : [];
  });
};

/** What the job is seen to wait for, or else what it runs. */
const activityText = ({ node, job: { unit, running } }: Hold, { facts }: ClusterHealth): string => {
  const { unpluggedLinks = [] } = facts.jobQueue.get(node) ?? {};
  if (unit.includes('wait-online') && unpluggedLinks.length > 0)
    return `no carrier on ${sentenceList(unpluggedLinks)}`;
  return [running?.description, running?.command && `(${running.command})`].filter(Boolean).join(' ');
};

const describeCircle = ({ job }: Hold, circle: readonly UnitName[]): Partial<Detection> => {
  const name = unitLabel(job.unit);
  const [first = '', ...others] = circle.map(unitLabel);
  const opening = job.running ? `${name} starts ${first}` : `${name} waits for ${first}`;
  return {
    verdict: 'degraded',
    priority: 'instance-down',
    summary: ({ place }) => `The boot of ${place} is stuck in a circular wait.`,
    why: [opening, ...others].join(', which waits for '),
    advice: job.running
      ? `let ${name} start ${first} with systemctl --no-block, or change their order`
      : `change the order (After=) of ${listNames([first, ...others])}`,
  };
};

const describeLongJob = (hold: Hold, cluster: ClusterHealth): Partial<Detection> => {
  const { job, services, runningMs } = hold;
  const name = unitLabel(job.unit);
  const waiter = services.length === 0 ? 'The boot of' : `The start of ${listNames(services)} on`;
  return {
    verdict: 'late',
    priority: 'minor',
    summary: ({ place }) => `${waiter} ${place} waits for ${name}.`,
    why: [`has run for ${formatAge(runningMs)}`, activityText(hold, cluster)].filter(Boolean).join(': '),
    advice: ({ nodes }) => `find out why ${name} on ${nodes} does not finish`,
  };
};

export const bootWait: Detector = {
  kind: 'boot-wait',
  title: 'Boot waits for a job',
  condition:
    'A job of systemd has held up the start of a service for 20 s or the end of a boot for 2 min, or several jobs wait for each other.',
  holdsUpBoot: true,
  detect: (cluster) => {
    const holds = [...cluster.facts.jobQueue.keys()].flatMap((node) => holdsOn(cluster, node));
    return groupsOf(holds, (hold) => `${hold.job.unit} ${hold.circle} ${activityText(hold, cluster)}`).map(
      (group) => {
        const [hold] = group;
        return {
          subjects: group.map(({ node }) => nodeSubject(node)),
          subjectLabel: unitLabel(hold.job.unit),
          sinceMs: cluster.atMs - hold.runningMs,
          ...(hold.circle ? describeCircle(hold, hold.circle) : describeLongJob(hold, cluster)),
        };
      },
    );
  },
};
