/**
 * Follows a job of systemd from unit to unit, as systemd.unit(5) describes it. The collector uses this to find the
 * units that it must read, and the plan to say what happens to them. Pure.
 */

import type { Verb } from './action.ts';
import { verbs } from './actions/verbs.ts';
import type { UnitSettings } from './observation.ts';
import type { UnitName } from './topology.ts';
import { isLoaded } from './unit-state.ts';

/** A kill is not a systemd job, but is treated like one because it also affects other units. */
export const JOB_TYPES = ['start', 'restart', 'stop', 'kill', 'reload'] as const;
export type JobType = (typeof JOB_TYPES)[number];

export const isJobType = (kind: string): kind is JobType => JOB_TYPES.some((type) => type === kind);

/** The entries of `RuntimeDirectory=` that systemd deletes when the unit is interrupted by a job of this type. */
export const removedDirectories = (unit: UnitSettings | undefined, type: string): readonly string[] => {
  const [preserve] = settingValues(unit, 'RuntimeDirectoryPreserve');
  const isPreserved = preserve === 'yes' || (preserve === 'restart' && type === 'restart');
  return unit?.isActive && !isPreserved ? settingValues(unit, 'RuntimeDirectory') : [];
};

/** Whether a plan with this verb depends on the settings of its units. */
export const needsSettings = (verb: Verb): boolean => isJobType(verbs[verb].change);

type Dependency = {
  /** The setting in a unit file, which may be that of the other unit. */
  readonly setting: string;
  /** Maps the job of this unit to the job that the other unit gets. */
  readonly passes: Readonly<Partial<Record<JobType, JobType>>>;
};

/** After a kill, dependants stop or restart, depending on `Restart=`. A stop, the worse case, is assumed. */
const STOPS_DEPENDANT = { stop: 'stop', kill: 'stop', restart: 'restart' } as const;
const PULLS_IN = { start: 'start', restart: 'start' } as const;
const STOPS_CONFLICTING = { start: 'stop', restart: 'stop' } as const;

/** The dependencies between units, keyed by the property that `systemctl show` prints. */
export const DEPENDENCIES = {
  RequiredBy: { setting: 'Requires', passes: STOPS_DEPENDANT },
  RequisiteOf: { setting: 'Requisite', passes: STOPS_DEPENDANT },
  BoundBy: { setting: 'BindsTo', passes: STOPS_DEPENDANT },
  ConsistsOf: { setting: 'PartOf', passes: STOPS_DEPENDANT },
  PropagatesStopTo: { setting: 'PropagatesStopTo', passes: { ...STOPS_DEPENDANT, restart: 'stop' } },
  PropagatesReloadTo: { setting: 'PropagatesReloadTo', passes: { reload: 'reload' } },
  Requires: { setting: 'Requires', passes: PULLS_IN },
  BindsTo: { setting: 'BindsTo', passes: PULLS_IN },
  Wants: { setting: 'Wants', passes: PULLS_IN },
  Upholds: { setting: 'Upholds', passes: PULLS_IN },
  Conflicts: { setting: 'Conflicts', passes: STOPS_CONFLICTING },
  ConflictedBy: { setting: 'Conflicts', passes: STOPS_CONFLICTING },
  // These pass no job on, but it matters whether the other unit runs.
  Requisite: { setting: 'Requisite', passes: {} },
  WantedBy: { setting: 'Wants', passes: {} },
  UpheldBy: { setting: 'Upholds', passes: {} },
  TriggeredBy: { setting: 'TriggeredBy', passes: {} },
} as const satisfies Readonly<Record<string, Dependency>>;

/** The settings that take effect when a unit fails, ends or is no longer needed, or that make systemd refuse a job. */
export const UNIT_SETTINGS = [
  'FailureAction',
  'SuccessAction',
  'StartLimitAction',
  'JobTimeoutAction',
  'OnFailure',
  'OnFailureJobMode',
  'OnSuccess',
  'OnSuccessJobMode',
  'StopWhenUnneeded',
  'RefuseManualStart',
  'RefuseManualStop',
  'RuntimeDirectory',
  'RuntimeDirectoryPreserve',
  'PrivateTmp',
  'KillMode',
  'Type',
  'RemainAfterExit',
] as const;

export type SettingName = keyof typeof DEPENDENCIES | (typeof UNIT_SETTINGS)[number];

/** The values of a setting; empty if it is off or was not read. */
export const settingValues = (unit: UnitSettings | undefined, name: SettingName): readonly string[] =>
  unit?.values.get(name) ?? [];

export const isOneshot = (unit: UnitSettings | undefined): boolean =>
  settingValues(unit, 'Type').includes('oneshot');

/** The targets of systemd.special(7) that set up the operating system. They pull in many units, but no application. */
const SYSTEM_TARGET =
  /^(?:basic|getty|paths|sockets|swap|sysinit|timers|(?:local|remote)-fs(?:-pre)?|network(?:-online|-pre)?|nss-(?:user-)?lookup|time-(?:set|sync))\.target$/u;

export const isSystemTarget = (unit: UnitName): boolean => SYSTEM_TARGET.test(unit);

export type UnitJob = {
  readonly unit: UnitName;
  readonly type: JobType;
  /** The unit that passes the job on, and the setting by which; absent for a unit that the command names. */
  readonly from?: { readonly unit: UnitName; readonly setting: string };
};

type Propagation = {
  /** The given jobs, and those that change another unit, nearest first. */
  readonly jobs: readonly UnitJob[];
  /** Units that may get a job, but whose settings are not known. */
  readonly unread: readonly UnitName[];
};

type PropagatedJob = {
  readonly job: UnitJob;
  /**
   * The job goes on to further units even if it leaves its own unit unchanged. That holds for a start, except of a
   * system target, and for a stop that does not come from Conflicts=.
   */
  readonly passesThrough: boolean;
};

/** Returns the jobs that the direct dependencies of a unit get from its job. */
const directJobs = (source: UnitJob, settings: UnitSettings | undefined): readonly PropagatedJob[] =>
  Object.entries<Dependency>(DEPENDENCIES).flatMap(([property, { setting, passes }]) => {
    const type = passes[source.type];
    if (type === undefined) return [];
    return (settings?.values.get(property) ?? []).map((unit) => ({
      job: { unit, type, from: { unit: source.unit, setting } },
      passesThrough:
        type === 'start' ? !isSystemTarget(unit) : type === 'stop' && passes !== STOPS_CONFLICTING,
    }));
  });

const changesUnit = ({ type }: UnitJob, settings: UnitSettings): boolean =>
  type === 'start' ? !settings.isActive && isLoaded(settings) : settings.isActive;

const jobKey = ({ type, unit }: UnitJob): string => `${type} ${unit}`;

/**
 * Returns the jobs that systemd adds to `requested`. Like systemd, this propagates a stop through inactive units, and a
 * start through active ones. A start is not followed through the active targets of the operating system.
 */
export const propagate = (
  requested: readonly UnitJob[],
  settingsOf: (unit: UnitName) => UnitSettings | undefined,
): Propagation => {
  const visited = new Map(requested.map((job) => [jobKey(job), job]));
  const jobs = [...requested];
  const unread = new Set(requested.map(({ unit }) => unit).filter((unit) => settingsOf(unit) === undefined));
  // The iterator also yields the jobs that are added meanwhile, so this is a breadth-first search.
  for (const source of visited.values()) {
    for (const { job, passesThrough } of directJobs(source, settingsOf(source.unit))) {
      const settings = settingsOf(job.unit);
      if (settings === undefined) unread.add(job.unit);
      if (settings === undefined || visited.has(jobKey(job))) continue;
      const isChange = changesUnit(job, settings);
      if (isChange) jobs.push(job);
      if (isChange || passesThrough) visited.set(jobKey(job), job);
    }
  }
  return { jobs, unread: [...unread] };
};
