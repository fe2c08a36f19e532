/**
 * Decides how a job has last ended. systemd forgets a failure at a reboot and at `reset-failed`, so the journal decides,
 * unless the unit shows a later run. Pure.
 */

import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import { wasExitAccepted } from '../../model/exit-status.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { JobFacts, JobRun } from '../../model/job-schema.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { OS_UNIT_NAMES } from '../../model/os-units.ts';
import {
  CLD_EXITED,
  hasFailed,
  hasProcesses,
  hasSucceeded,
  isActivating,
  isInactive,
  isUp,
  unitEndOf,
} from '../../model/unit-state.ts';
import { wasInterrupted } from '../reasons/unit-end.ts';
import { type Assessor, plainVerdict } from './evaluation-input.ts';

/** The unit's latest run in this boot, with its time on the node's monotonic clock. */
const runOfUnit = (unit: UnitFacts): Omit<JobRun, 'atMs'> | undefined => {
  const { inactiveExitMs, inactiveEnterMs: monotonicMs, execMainCode } = unit;
  if (isActivating(unit) || hasProcesses(unit)) return { outcome: 'running', monotonicMs: inactiveExitMs };
  if (hasFailed(unit)) return { outcome: 'failed', end: unitEndOf(unit), monotonicMs };
  const hasEndedWell =
    isInactive(unit) && hasSucceeded(unit) && execMainCode === CLD_EXITED && wasExitAccepted(unit);
  return hasEndedWell ? { outcome: 'ok', monotonicMs } : undefined;
};

/** The runs from the journal, after the unit's own latest run if the journal was read before that. */
export const runsWithUnit = (
  runs: readonly JobRun[],
  unit: UnitFacts | undefined,
  snapshot: NodeUnits | undefined,
): readonly JobRun[] => {
  const run = unit && runOfUnit(unit);
  if (!run?.monotonicMs || snapshot?.monotonicMs === undefined) return runs;
  const [newest] = runs;
  const isLater =
    newest?.boot !== snapshot.bootId?.replaceAll('-', '') ||
    newest?.outcome === 'running' ||
    (unit?.inactiveExitMs ?? 0) > (newest?.monotonicMs ?? 0);
  const atMs = snapshot.atMs - snapshot.monotonicMs + run.monotonicMs;
  return isLater ? [{ ...run, atMs }, ...runs.filter(({ outcome }) => outcome !== 'running')] : runs;
};

/** The last run that is over. */
export const lastEndedRun = (runs: readonly JobRun[]): JobRun | undefined =>
  runs.find(({ outcome }) => outcome !== 'running');

/** Whether the job belongs to the operating system, whatever the folder of its timer. */
export const isOsJob = ({ timer, name }: JobFacts): boolean =>
  timer !== undefined && (OS_UNIT_NAMES.has(name) || name.startsWith('systemd-'));

/** The failed run of a timer's job that no later run has made up for; usually undefined. */
const unrepairedFailure = (job: JobFacts, runs: readonly JobRun[]): JobRun | undefined => {
  const run = lastEndedRun(runs);
  if (run?.outcome !== 'failed') return undefined;
  // The distribution's jobs often fail while an image is built or a node shuts down, and nobody misses that run.
  return job.isPackaged && (isOsJob(job) || wasInterrupted(run.end)) ? undefined : run;
};

/** The timer jobs of a node whose last run in the journal has failed. */
export const failedTimerJobsOn = (facts: ClusterFacts, node: NodeName): readonly JobFacts[] =>
  (facts.jobs.get(node)?.jobs ?? []).filter((job) => job.timer && unrepairedFailure(job, job.runs));

const jobOfUnit = (jobs: readonly JobFacts[], { unit, id = unit }: UnitFacts): JobFacts | undefined =>
  jobs.find(({ timer }) => timer?.unit === id);

/** The failed run that only the journal remembers; undefined for any other instance. */
export const forgottenFailure = (
  { node, unit, conditions }: InstanceState,
  facts: ClusterFacts,
): JobRun | undefined => {
  const job = conditions.lastRun && unit && jobOfUnit(failedTimerJobsOn(facts, node), unit);
  return job && lastEndedRun(job.runs);
};

/** The failure that stands while the job runs again. A timer may also start a daemon, whose run does not end. */
export const standingFailure = (
  job: JobFacts,
  runs: readonly JobRun[],
  unit: UnitFacts | undefined,
): JobRun | undefined => (isUp(unit) ? undefined : unrepairedFailure(job, runs));

/** A timer's job is down from a failed run until a later one succeeds. */
export const assessLastRun: Assessor = ({ nodeContext, snapshot }, unit) => {
  const job = unit && jobOfUnit(nodeContext.failedTimerJobs, unit);
  if (job === undefined || hasFailed(unit)) return undefined;
  const { end } = standingFailure(job, runsWithUnit(job.runs, unit, snapshot), unit) ?? {};
  return end && plainVerdict('down', { kind: 'failed', state: 'failed', end, restarts: 0 });
};
