/**
 * Collects what holds back the processes of a suspect unit: a limit of its control group, a file lock, or a signal. No
 * command needs rights, and none is sent while nothing is slow. The files are those of the kernel's cgroup-v2.rst.
 */

import { suspectUnitsOn } from '../../diagnose/signals/waits.ts';
import { pause } from '../../lib/pause.ts';
import { assessmentOf } from '../../model/lookup.ts';
import type { UnitName } from '../../model/topology.ts';
import type { UnitLimit } from '../../model/traffic.ts';
import { defineCollector } from '../collect/collector.ts';
import type { Lines } from '../collect/parts.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { unitOfCgroup } from '../sockets/sockets.ts';

export const LIMIT_PARTS = {
  processes: [['ps', '-e', '-ww', '-o', 'pid,stat,cgroup']],
  locks: [['cat', '/proc/locks']],
};

const CGROUP_ROOT = '/sys/fs/cgroup';
const CGROUP_FILES = [
  ...['cpu.stat', 'cpu.max', 'memory.events', 'memory.high', 'memory.pressure'],
  ...['pids.events', 'pids.max', 'io.pressure', 'cgroup.events'],
];
const MAX_UNITS = 12;
/** For each unit, with its slices and containers. */
const MAX_CGROUPS = 10;
/** The time between the first two readings, which the rise of a counter needs, ms. */
const SAMPLE_MS = 1500;
/** A limit is reported for this long after it was last hit, because a unit hits it only while it has work, ms. */
const HOLD_MS = 20_000;
/** The share of the periods or of the time from which a unit is held back. Healthy units stay below 0.1. */
const STALLED_SHARE = { cpu: 0.5, memory: 0.2, disk: 0.8 };

type Process = {
  readonly pid: number;
  readonly state: string;
  readonly cgroup: string;
  readonly unit: string;
};

/** The value after `key` in a file of a control group; without a key, its whole first line. */
type CgroupFiles = (cgroup: string, file: string, key?: string) => string | undefined;

export type LimitReading = {
  readonly processes: readonly Process[];
  readonly locks: Lines;
  readonly files: CgroupFiles;
};

type LimitHit = Omit<UnitLimit, 'sinceMs'>;

/** Parses `812 Ssl 0::/system.slice/nginx.service`. Hosts with cgroup v1 list further hierarchies before that one. */
export const parseProcessGroups = (lines: Lines): readonly Process[] =>
  lines.flatMap((line) => {
    const [pid = '', state = '', groups = ''] = line.slice(0, 2000).trim().split(/ +/u);
    const cgroup = /(?:0::|name=systemd:)(\/[\w@:./\\-]{1,300})$/u.exec(groups)?.[1] ?? '';
    const unit = unitOfCgroup(cgroup);
    return unit && /^\d{1,9}$/u.test(pid) && !cgroup.includes('..')
      ? { pid: Number(pid), state, cgroup, unit }
      : [];
  });

/** A control group and its parents, the innermost first. A slice's limit shows only in the files of the slice. */
const withParents = (cgroup: string): readonly string[] =>
  cgroup === '' ? [] : [cgroup, ...withParents(cgroup.slice(0, cgroup.lastIndexOf('/')))];

export const cgroupCommand = (cgroups: readonly string[]): readonly string[] => [
  ...['grep', '-s', '-e', '.', '--'],
  ...cgroups.flatMap((cgroup) => CGROUP_FILES.map((file) => `${CGROUP_ROOT}${cgroup}/${file}`)),
];

export const parseCgroupFiles = (lines: Lines): CgroupFiles => {
  const byPath = Map.groupBy(lines, (line) => line.slice(0, line.lastIndexOf(':')));
  return (cgroup, file, key = '') => {
    const path = `${CGROUP_ROOT}${cgroup}/${file}`;
    const prefix = `${path}:${key}`;
    return byPath
      .get(path)
      ?.find((line) => line.startsWith(prefix))
      ?.slice(prefix.length, prefix.length + 100);
  };
};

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

const cgroupsOf = (processes: readonly Process[]): readonly string[] =>
  [...new Set(processes.flatMap(({ cgroup }) => withParents(cgroup)))].slice(0, MAX_CGROUPS);

/** What has held back each of the units between two readings. */
export const limitsBetween = (
  units: readonly UnitName[],
  previous: LimitReading,
  current: LimitReading,
): readonly LimitHit[] =>
  units.flatMap((unit) => {
    const unitProcesses = processesOf(unit, current.processes);
    const [cgroupHit] = cgroupsOf(unitProcesses).flatMap(
      (cgroup) => cgroupLimit(cgroup, previous.files, current.files) ?? [],
    );
    const limit =
      lockLimit(unitProcesses, previous, current) ?? cgroupHit ?? findSuspension(unitProcesses, previous);
    return limit ? { unit, ...limit } : [];
  });

const takeReading = async (
  shell: NodeShell,
  units: readonly UnitName[],
): Promise<LimitReading | undefined> => {
  const { status, parts } = await shell.parts(LIMIT_PARTS);
  if (status !== 'complete') return undefined;
  const processes = parseProcessGroups(parts.processes);
  const cgroups = [
    ...new Set(units.slice(0, MAX_UNITS).flatMap((unit) => cgroupsOf(processesOf(unit, processes)))),
  ];
  const result = cgroups.length > 0 ? await shell.run(cgroupCommand(cgroups)) : undefined;
  if (result?.ok && result.stdout === '' && result.stderr === '')
    shell.reportBlindSpot({
      why: 'the node has no cgroup v2',
      remedy: 'boot it with the unified cgroup hierarchy',
    });
  return { processes, locks: parts.locks, files: parseCgroupFiles(linesOf(result?.ok ? result.stdout : '')) };
};

type State = {
  last?: LimitReading;
  /** The limits by unit, with the time at which each was last hit, by our clock, ms. */
  readonly hits: Map<UnitName, { readonly limit: UnitLimit; readonly atMs: number }>;
};

/** Stores the new hits, and returns the limits that were hit within the last `HOLD_MS`. */
const recordHits = ({ hits }: State, newHits: readonly LimitHit[], atMs: number): readonly UnitLimit[] => {
  for (const newHit of newHits) {
    const previous = hits.get(newHit.unit)?.limit;
    hits.set(newHit.unit, {
      limit: { ...newHit, sinceMs: previous?.kind === newHit.kind ? previous.sinceMs : atMs },
      atMs,
    });
  }
  return [...hits.values()].flatMap((hit) => (Math.abs(atMs - hit.atMs) <= HOLD_MS ? hit.limit : []));
};

export const limitsCollector = defineCollector({
  name: 'limits',
  blindSpot: { subject: 'the limits and locks of slow units' },
  everyMs: 4000,
  maySlowDown: ({ last }) => last === undefined,
  dueAt: ['fault'],
  limits: { maxBytes: 1024 ** 2 },
  newState: (): State => ({ hits: new Map() }),
  read: async ({ shell, cluster, node, clock }, state) => {
    const units = cluster ? suspectUnitsOn(assessmentOf(cluster), node.name) : [];
    if (units.length === 0) {
      state.last = undefined;
      state.hits.clear();
      return cluster?.facts.limits.has(node.name) ? [] : undefined;
    }
    const previous = state.last ?? (await takeReading(shell, units));
    if (previous === undefined) return recordHits(state, [], clock.now());
    if (state.last === undefined) await pause(SAMPLE_MS, shell.signal);
    state.last = await takeReading(shell, units);
    return recordHits(state, state.last ? limitsBetween(units, previous, state.last) : [], clock.now());
  },
});
