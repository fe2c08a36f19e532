/** Finds what holds back the processes of a suspect unit: a limit of its control group, a file lock, or a signal. */

import type { LimitReading, MeasurementOf } from '../model/measurement-schema.ts';
import type { UnitName } from '../model/topology.ts';
import type { UnitLimit } from '../model/traffic.ts';
import type { AnalysisContext } from './context.ts';

/** For each unit, with its slices and containers. */
const MAX_CGROUPS = 10;

/** A limit is reported for this long after it was last hit, because a unit hits it only while it has work, ms. */
const HOLD_MS = 20_000;

/** The share of the periods or of the time from which a unit is held back. Healthy units stay below 0.1. */
const STALLED_SHARE = { cpu: 0.5, memory: 0.2, disk: 0.8 };

/** The value after `key` in a file of a control group; without a key, its whole first line. */
type CgroupFiles = (cgroup: string, file: string, key?: string) => string | undefined;

type LimitHit = Omit<UnitLimit, 'sinceMs'>;

type Process = LimitReading['processes'][number];

const filesOf =
  ({ files }: LimitReading): CgroupFiles =>
  (cgroup, file, key = '') =>
    files
      .get(`${cgroup}/${file}`)
      ?.find((line) => line.startsWith(key))
      ?.slice(key.length);

/** A control group and its parents, the innermost first. A slice's limit shows only in the files of the slice. */
const withParents = (cgroup: string): readonly string[] =>
  cgroup === '' ? [] : [cgroup, ...withParents(cgroup.slice(0, cgroup.lastIndexOf('/')))];

/** The limit that one control group has hit between two readings, if any. */
const cgroupLimit = (
  cgroup: string,
  previous: CgroupFiles,
  current: CgroupFiles,
): Omit<LimitHit, 'unit'> | undefined => {
  const increaseOf = (file: string, key: string): number =>
    Number(current(cgroup, file, `${key} `)) - Number(previous(cgroup, file, `${key} `));
  const pressure = (file: string): number =>
    Number.parseFloat(current(cgroup, file, 'some avg10=') ?? '') / 100;
  const [quota = 0, period = 0] = current(cgroup, 'cpu.max')?.split(' ').map(Number) ?? [];
  const tasks = Number(current(cgroup, 'pids.max'));
  const bytes = Number(current(cgroup, 'memory.high'));
  const owner = cgroup.slice(cgroup.lastIndexOf('/') + 1);
  if (current(cgroup, 'cgroup.events', 'frozen ') === '1') return { kind: 'suspended', owner };
  if (tasks > 0 && increaseOf('pids.events', 'max') > 0) return { kind: 'tasks', owner, value: tasks };
  // A healthy reader of files reaches MemoryHigh too, but loses almost no time there.
  if (
    bytes > 0 &&
    increaseOf('memory.events', 'high') > 0 &&
    pressure('memory.pressure') >= STALLED_SHARE.memory
  )
    return { kind: 'memory', owner, value: bytes };
  const throttledShare = increaseOf('cpu.stat', 'nr_throttled') / increaseOf('cpu.stat', 'nr_periods');
  if (quota > 0 && period > 0 && throttledShare >= STALLED_SHARE.cpu)
    return { kind: 'cpu', owner, value: Math.round((100 * quota) / period) };
  const isUnit = !owner.endsWith('.slice');
  return isUnit && pressure('io.pressure') >= STALLED_SHARE.disk ? { kind: 'disk', owner } : undefined;
};

/** The processes that wait for a lock. /proc/locks lists each with `->`, under the number of the holder's line. */
const lockWaits = ({ locks }: LimitReading) => {
  const rows = locks.flatMap((line) => {
    const [, id, arrow, pid, file] =
      /^(\d+): +(-> )?\w+ +\w+ +\w+ +(\d{1,9}) (\S+)/u.exec(line.slice(0, 200)) ?? [];
    return id === undefined ? [] : { id, isWaiting: arrow !== undefined, pid: Number(pid), file };
  });
  const holders = new Map(rows.flatMap(({ id, isWaiting, pid }) => (isWaiting ? [] : [[id, pid]])));
  return rows.flatMap(({ id, isWaiting, pid, file }) =>
    isWaiting ? { pid, file, holder: holders.get(id) } : [],
  );
};

/** Finds a wait for a file lock that is held outside the unit, and was contended in both readings. */
const lockLimit = (
  unitProcesses: readonly Process[],
  previous: LimitReading,
  current: LimitReading,
): Omit<LimitHit, 'unit'> | undefined => {
  const contendedFiles = new Set(lockWaits(previous).map(({ file }) => file));
  const pids = new Set(unitProcesses.map(({ pid }) => pid));
  // The idle workers of a prefork server wait for a lock that one of them holds.
  const wait = lockWaits(current).find(
    ({ pid, file, holder = 0 }) => pids.has(pid) && contendedFiles.has(file) && !pids.has(holder),
  );
  return (
    wait && {
      kind: 'lock',
      owner: current.processes.find(({ pid }) => pid === wait.holder)?.unit,
      value: wait.holder,
    }
  );
};

/** Finds a process that was stopped by a signal in both readings. */
const findSuspension = (
  unitProcesses: readonly Process[],
  previous: LimitReading,
): Omit<LimitHit, 'unit'> | undefined => {
  const isStopped = ({ state }: Process): boolean => state.startsWith('T');
  const previouslyStopped = new Set(previous.processes.filter(isStopped).map(({ pid }) => pid));
  const stoppedProcess = unitProcesses.find(
    (process) => isStopped(process) && previouslyStopped.has(process.pid),
  );
  return stoppedProcess && { kind: 'suspended', owner: stoppedProcess.unit, value: stoppedProcess.pid };
};

/** The processes of a unit. Docker runs each container in a scope of its own. */
const processesOf = (unit: UnitName, processes: readonly Process[]): readonly Process[] =>
  processes.filter(
    (process) =>
      process.unit === unit || (unit === 'docker.service' && /^docker-\w+\.scope$/u.test(process.unit)),
  );

/** The control groups whose limits apply to a unit. */
export const cgroupsOf = (unit: UnitName, processes: readonly Process[]): readonly string[] =>
  [...new Set(processesOf(unit, processes).flatMap(({ cgroup }) => withParents(cgroup)))].slice(
    0,
    MAX_CGROUPS,
  );

/** What has held back each of the units between two readings. */
export const limitsBetween = (
  units: readonly UnitName[],
  previous: LimitReading,
  current: LimitReading,
): readonly LimitHit[] =>
  units.flatMap((unit) => {
    const unitProcesses = processesOf(unit, current.processes);
    const [cgroupHit] = cgroupsOf(unit, current.processes).flatMap(
      (cgroup) => cgroupLimit(cgroup, filesOf(previous), filesOf(current)) ?? [],
    );
    const limit =
      lockLimit(unitProcesses, previous, current) ?? cgroupHit ?? findSuspension(unitProcesses, previous);
    return limit ? { unit, ...limit } : [];
  });

export type LimitHistory = {
  last?: LimitReading;
  /** The limits by unit, with the time at which each was last hit, by our clock, ms. */
  readonly hits: Map<UnitName, { readonly limit: UnitLimit; readonly atMs: number }>;
};

/** Stores the new hits, and returns the limits that were hit within the last `HOLD_MS`. */
const recordHits = (
  { hits }: LimitHistory,
  newHits: readonly LimitHit[],
  atMs: number,
): readonly UnitLimit[] => {
  for (const newHit of newHits) {
    const previous = hits.get(newHit.unit)?.limit;
    hits.set(newHit.unit, {
      limit: { ...newHit, sinceMs: previous?.kind === newHit.kind ? previous.sinceMs : atMs },
      atMs,
    });
  }
  return [...hits.values()].flatMap((hit) => (Math.abs(atMs - hit.atMs) <= HOLD_MS ? hit.limit : []));
};

/** Adds a measurement to the history, and returns the limits that the suspect units have hit lately. */
export const analyseLimits = (
  history: LimitHistory,
  { atMs, reading }: MeasurementOf<'limits'>,
  { focus }: AnalysisContext,
): readonly UnitLimit[] => {
  const units = focus?.suspectUnits() ?? [];
  const previous = history.last;
  history.last = units.length === 0 ? undefined : reading;
  if (units.length === 0) history.hits.clear();
  return recordHits(history, previous && reading ? limitsBetween(units, previous, reading) : [], atMs);
};
