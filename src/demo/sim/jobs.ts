/** Computes systemd's rules for jobs: what a request pulls in, how jobs merge, and which one waits for which. Pure. */
import type { UnitName } from '../../model/topology.ts';
import type { UnitDefinition } from './unit-definitions.ts';

export type JobType = 'start' | 'stop' | 'restart';
export type JobResult = 'done' | 'failed' | 'dependency' | 'canceled';

export type Job = {
  readonly id: number;
  readonly unit: UnitName;
  readonly type: JobType;
  readonly state: 'waiting' | 'running';
};

export type UnitGraph = {
  readonly definitions: ReadonlyMap<UnitName, UnitDefinition>;
  readonly requiredBy: ReadonlyMap<UnitName, readonly UnitName[]>;
};

export const unitGraph = (definitions: readonly UnitDefinition[]): UnitGraph => {
  const requiredBy = new Map<UnitName, UnitName[]>();
  for (const definition of definitions) {
    for (const unit of definition.requires) {
      requiredBy.set(unit, [...(requiredBy.get(unit) ?? []), definition.name]);
    }
  }
  return { definitions: new Map(definitions.map((each) => [each.name, each])), requiredBy };
};

/** Returns the job type that satisfies both; undefined if they conflict. */
export const mergeJobTypes = (a: JobType, b: JobType): JobType | undefined => {
  if (a === b) return a;
  return a === 'stop' || b === 'stop' ? undefined : 'restart';
};

/**
 * Everything that `systemctl TYPE ANCHOR` enqueues, anchor first. A start pulls in Requires= and Wants=. A stop also
 * stops the RequiredBy= units, and a restart restarts those of them that are up.
 */
export const transaction = (
  graph: UnitGraph,
  anchor: UnitName,
  type: JobType,
  isUp: (unit: UnitName) => boolean,
): ReadonlyMap<UnitName, JobType> => {
  const jobs = new Map<UnitName, JobType>();
  const add = (unit: UnitName, requestedType: JobType): void => {
    const definition = graph.definitions.get(unit);
    if (definition === undefined) return;
    const existingType = jobs.get(unit);
    const mergedType =
      existingType === undefined
        ? requestedType
        : (mergeJobTypes(existingType, requestedType) ?? existingType);
    if (mergedType === existingType) return;
    jobs.set(unit, mergedType);
    if (mergedType !== 'stop')
      for (const dependency of [...definition.requires, ...definition.wants]) add(dependency, 'start');
    if (mergedType !== 'start') propagateToDependents(unit, mergedType);
  };
  const propagateToDependents = (unit: UnitName, jobType: 'stop' | 'restart'): void => {
    for (const dependent of graph.requiredBy.get(unit) ?? [])
      if (jobType === 'stop' || isUp(dependent)) add(dependent, jobType);
  };
  add(anchor, type);
  return jobs;
};

const stopsFirst = (job: Job): boolean => job.type === 'stop' || job.type === 'restart';

/** Applies After= between units that both have a job: starts run in order, stops in reverse, and stops go first. */
export const mustWait = (graph: UnitGraph, jobs: Iterable<Job>, job: Job): boolean => {
  const after = graph.definitions.get(job.unit)?.after ?? [];
  for (const other of jobs) {
    if (other.unit === job.unit) continue;
    if (!stopsFirst(job) && after.includes(other.unit)) return true;
    if (stopsFirst(other) && graph.definitions.get(other.unit)?.after.includes(job.unit) === true)
      return true;
  }
  return false;
};
