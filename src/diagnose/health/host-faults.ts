/**
 * Finds the faults of a node's operating system in its recent readings: disks that are full, filling up or read-only,
 * exhausted memory, mounts that hang, fail or are missing, degraded arrays, a wrong clock and a scheduled shutdown. A
 * disk fault names the services that keep their data there; `isDeliberate` marks a mount that is read-only on purpose.
 * Outdated readings show no fault. Pure.
 */

import { FILL_RATE_MIN_MS, isFresh } from '../../facts/host-samples.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type {
  ArrayFault,
  ClockFault,
  DiskFault,
  FileSystem,
  HangFault,
  HostFacts,
  HostFault,
  HostHistory,
  MemoryFault,
  MountFault,
  ScarceResource,
  ShutdownFault,
} from '../../model/host.ts';
import { isWithin, mountAbove } from '../../model/mounts.ts';
import { dataFolder } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { isFailing, isUp } from '../../model/unit-state.ts';
import type { Assessor } from './evaluation-input.ts';

const FILLING_HORIZON_MS = 2 * 3_600_000;
const HOUR_MS = 3_600_000;
/** A file system counts as full below the smaller of these two limits, where btrfs starts to refuse larger writes. */
const FULL_SHARE = 1 / 50;
const FULL_KIB = 16 * 1024;
/** A file system is nearly full below the smaller of these two limits. A tenth of a large disk may last for months. */
const NEARLY_FULL_SHARE = 1 / 10;
const NEARLY_FULL_KIB = 1024 * 1024;
/** A clock offset of this size or more disturbs certificates, leases and the order of log lines, ms. */
const CLOCK_LIMIT_MS = 5000;
/** `now` is the latest reading, `before` an older one for the fill rate, and `between` the next `before`. */
type HostReadings = Pick<HostHistory, 'now' | 'before' | 'between'>;
type HostShortages = Pick<HostHistory, 'now' | 'shortages'>;

/** The local file system that holds a folder; undefined if the folder is on a remote or hanging mount. */
const fileSystemOf = (path: string, host: HostFacts): FileSystem | undefined => {
  const symlinked = host.linkedFolders?.find(({ folder }) => folder === path);
  const mount = symlinked?.mount ?? mountAbove(path, host) ?? '';
  // A mount that hangs or fails is missing from `fileSystems`, and the mount above it must not be mistaken for it.
  const unusablePaths = [...(host.hangingPaths ?? []), ...(host.mountErrors ?? []).map((one) => one.mount)];
  if (unusablePaths.some((unusable) => isWithin(path, unusable) && isWithin(unusable, mount)))
    return undefined;
  return host.fileSystems.find(({ mounts }) => mounts.includes(mount));
};

/** The time until the file system is full at its recent rate, ms; undefined beyond `FILLING_HORIZON_MS`. */
const fullInMs = (fileSystem: FileSystem, { now, before }: HostReadings): number | undefined => {
  const [mount] = fileSystem.mounts;
  const earlierReading = before?.fileSystems.find(({ mounts }) => mounts[0] === mount);
  if (before === undefined || earlierReading === undefined || now.atMs - before.atMs < FILL_RATE_MIN_MS)
    return undefined;
  const kibPerMs = (earlierReading.freeKib - fileSystem.freeKib) / (now.atMs - before.atMs);
  const ms = kibPerMs > 0 ? fileSystem.freeKib / kibPerMs : Number.POSITIVE_INFINITY;
  if (ms > FILLING_HORIZON_MS) return undefined;
  // The estimate is rounded, so that its text does not change at each reading.
  const stepMs = ms < HOUR_MS ? HOUR_MS / 6 : HOUR_MS;
  return Math.max(1, Math.floor(ms / stepMs)) * stepMs;
};

const exhaustionOf = ({ freeKib, sizeKib, freeInodes }: FileSystem): 'full' | 'no-inodes' | undefined => {
  if (freeKib <= Math.min(FULL_KIB, sizeKib * FULL_SHARE)) return 'full';
  return freeInodes === 0 ? 'no-inodes' : undefined;
};

const diskProblemOf = (
  fileSystem: FileSystem,
  history: HostReadings,
): Pick<DiskFault, 'kind' | 'ms' | 'isDeliberate'> | undefined => {
  if (fileSystem.isReadOnly)
    return { kind: 'read-only', ...(fileSystem.isDeliberate && { isDeliberate: true }) };
  const kind = exhaustionOf(fileSystem);
  if (kind !== undefined) return { kind };
  const ms = fullInMs(fileSystem, history);
  return ms === undefined ? undefined : { kind: 'filling', ms };
};

/** All writable file systems of a node that have no space or no inodes left, whether or not a service uses them. */
export const usedUpDisks = ({ fileSystems }: HostFacts): readonly DiskFault[] =>
  fileSystems.flatMap((fileSystem): DiskFault[] => {
    const kind = fileSystem.isReadOnly ? undefined : exhaustionOf(fileSystem);
    return kind === undefined ? [] : [{ kind, mount: fileSystem.mounts[0] ?? '/', services: [] }];
  });

/**
 * The median offset of all clocks from the console's clock, ms, which serves as the correct time. The console's own
 * clock is one of them: if all nodes agree against it, it is the wrong one. In a tie, the offset closer to zero wins.
 */
export const commonClockMs = (hosts: Iterable<HostReadings>, nowMs: number): number => {
  const offsetsMs = [
    0,
    ...[...hosts].flatMap((host) => (isFresh(host, nowMs) ? (host.now.clockMs ?? []) : [])),
  ];
  if (offsetsMs.every((ms) => Math.abs(ms) < CLOCK_LIMIT_MS)) return 0;
  const sorted = offsetsMs.toSorted((a, b) => a - b);
  const mediansMs = [
    sorted[Math.floor((offsetsMs.length - 1) / 2)] ?? 0,
    sorted[Math.floor(offsetsMs.length / 2)] ?? 0,
  ];
  return mediansMs.toSorted((a, b) => Math.abs(a) - Math.abs(b))[0] ?? 0;
};

/** A fault if the node's clock is too far from `commonMs`, the result of `commonClockMs`. */
export const clockFaultsOf = (
  history: HostReadings | undefined,
  commonMs: number,
  nowMs: number,
): readonly ClockFault[] => {
  if (history === undefined || !isFresh(history, nowMs)) return [];
  const ms = Math.round(((history.now.clockMs ?? commonMs) - commonMs) / 1000) * 1000;
  return Math.abs(ms) >= CLOCK_LIMIT_MS ? [{ kind: 'clock', ms }] : [];
};

const isExhausted = (resource: ScarceResource, history: HostShortages | undefined, nowMs: number): boolean =>
  history?.shortages?.includes(resource) === true && isFresh(history, nowMs);

export const memoryFaultsOf = (history: HostShortages | undefined, nowMs: number): readonly MemoryFault[] =>
  isExhausted('memory', history, nowMs) ? [{ kind: 'memory' }] : [];

/**
 * One fault for each path on which `df` hangs. A folder is left out if the mount above it hangs, too. An empty
 * `hangingPaths` means that `df` hangs on an unknown path.
 */
export const hangFaultsOf = (history: HostReadings | undefined, nowMs: number): readonly HangFault[] => {
  const paths = history !== undefined && isFresh(history, nowMs) ? history.now.hangingPaths : undefined;
  if (paths?.length === 0) return [{ kind: 'hanging' }];
  return (paths ?? [])
    .filter((path) => !paths?.some((other) => other !== path && isWithin(path, other)))
    .map((path) => ({ kind: 'hanging', path }));
};

/**
 * The errors that every account gets from a mount, in the words of glibc and musl. "Permission denied" concerns only the
 * ssh account, and a mount that is hidden below another one is "No such file or directory".
 */
const BROKEN_MOUNT =
  /not connected|^Stale |^(?:Input\/output|(?:Remote )?I\/O) error|^Host is |connection|timed out|^No route|^No such device|needs cleaning/iu;

/** The mounts that fail at once, hang, or are missing although /etc/fstab asks for them. */
const mountFaultsOf = (history: HostReadings | undefined, nowMs: number): readonly MountFault[] => {
  if (history === undefined || !isFresh(history, nowMs)) return [];
  const { mountErrors = [], absentMounts = [] } = history.now;
  return [
    ...mountErrors
      .filter(({ error }) => BROKEN_MOUNT.test(error))
      .map(({ mount, error }): MountFault => ({ kind: 'broken-mount', path: mount, error })),
    ...hangFaultsOf(history, nowMs),
    ...absentMounts.map(({ mount, ...rest }): MountFault => ({ kind: 'unmounted', path: mount, ...rest })),
  ];
};

/** Whether the fault is a known mount that the node should have, and cannot use. */
export const isLostMount = (fault: HostFault): fault is MountFault & { readonly path: string } =>
  'path' in fault && fault.path !== undefined && !('isOptional' in fault);

/** A routine check, and the first resync of a new array, leave all members working. */
const arrayFaultsOf = (history: HostReadings | undefined, nowMs: number): readonly ArrayFault[] =>
  ((history !== undefined && isFresh(history, nowMs) && history.now.arrays) || [])
    .filter(
      ({ state, members, failedMembers }) =>
        state !== 'active' ||
        failedMembers !== undefined ||
        (members !== undefined && members.working < members.expected),
    )
    .map((array) => ({ kind: 'array', ...array }));

/** The node's CPU is overloaded. That is no fault by itself: a healthy node may work to capacity. */
export const isOverloaded = (history: HostShortages | undefined, nowMs: number): boolean =>
  isExhausted('cpu', history, nowMs);

/** The fault is a disk that is full or read-only, and not on purpose. */
export const takesNoWrites = (fault: HostFault): fault is DiskFault =>
  'mount' in fault && fault.kind !== 'filling' && fault.isDeliberate !== true;

/** Kernel file systems, removable media, and mounts that belong to one login or container. */
const IGNORED_MOUNTS = /^\/(?:proc|sys|dev|run|snap|media|var\/lib\/(?:kubelet|docker|containers))\/./u;

/** The writable file systems with little space left, including those in memory. */
export const nearlyFullDisks = (history: HostReadings | undefined, nowMs: number): readonly FileSystem[] =>
  (history !== undefined && isFresh(history, nowMs) ? history.now.fileSystems : []).filter(
    ({ mounts: [mount = '/'], isReadOnly, freeKib, sizeKib }) =>
      !isReadOnly &&
      freeKib <= Math.min(NEARLY_FULL_KIB, sizeKib * NEARLY_FULL_SHARE) &&
      (mount === '/dev/shm' || !IGNORED_MOUNTS.test(mount)),
  );

/** The faults of the file systems that hold these services' data, then any others that are full or read-only. */
export const diskFaultsOf = (
  history: HostReadings | undefined,
  services: readonly Service[],
  nowMs: number,
): readonly DiskFault[] => {
  if (history === undefined || !isFresh(history, nowMs)) return [];
  const servicesByFileSystem = Map.groupBy(services, (service) =>
    fileSystemOf(dataFolder(service), history.now),
  );
  const faultOf = (
    fileSystem: FileSystem | undefined,
    servicesOnDisk: readonly Service[] = [],
  ): DiskFault | [] => {
    const problem = fileSystem && diskProblemOf(fileSystem, history);
    return problem
      ? { ...problem, mount: fileSystem.mounts[0] ?? '/', services: servicesOnDisk.map(({ name }) => name) }
      : [];
  };
  const otherDiskFaults = history.now.fileSystems
    .filter(
      (fileSystem) =>
        !servicesByFileSystem.has(fileSystem) && !IGNORED_MOUNTS.test(fileSystem.mounts[0] ?? '/'),
    )
    .flatMap((fileSystem) => faultOf(fileSystem));
  return [
    ...[...servicesByFileSystem].flatMap(([fileSystem, servicesOnDisk]) =>
      faultOf(fileSystem, servicesOnDisk),
    ),
    ...otherDiskFaults.filter(takesNoWrites),
  ];
};

/** All faults that a node's readings show, the most urgent first. `commonMs` is the result of `commonClockMs`. */
export const hostFaultsOf = (
  history: HostHistory | undefined,
  services: readonly Service[],
  commonMs: number,
  nowMs: number,
): readonly HostFault[] => {
  const shutdown = history && isFresh(history, nowMs) ? history.now.shutdown : undefined;
  return [
    ...memoryFaultsOf(history, nowMs),
    ...diskFaultsOf(history, services, nowMs),
    ...mountFaultsOf(history, nowMs),
    ...arrayFaultsOf(history, nowMs),
    ...(shutdown ? [{ kind: 'shutdown', ...shutdown } satisfies ShutdownFault] : []),
    ...clockFaultsOf(history, commonMs, nowMs),
  ];
};

/** The instance still runs, and keeps its data on a disk that accepts no writes. */
export const runsOnFaultyDisk = ({ verdict, reason, unit }: InstanceState): boolean =>
  reason?.kind === 'host' && takesNoWrites(reason.fault) && (verdict === 'degraded' || isUp(unit));

/**
 * The instance's data are on a disk that is full or read-only. That explains more than an exit code, a timeout or an
 * error message. Passing checks do not write, so the instance is degraded even then, unless the disk is meant to be so.
 */
export const assessDisk: Assessor = ({ nodeContext, service }, unit, checks) => {
  const fault = nodeContext.hostFaults
    .filter((one) => 'mount' in one)
    .find(({ kind, services }) => kind !== 'filling' && services.includes(service.name));
  if (fault === undefined) return undefined;
  const reason = { kind: 'host', fault } as const;
  const hasFailed = unit !== undefined && isFailing(unit);
  if (fault.isDeliberate)
    return { verdict: 'ok', reason, mayExplain: hasFailed && checks.verdict === 'down' };
  const hangs = isUp(unit) && !nodeContext.allTimedOut;
  return { verdict: 'degraded', reason, mayExplain: hasFailed || hangs || checks.verdict === 'degraded' };
};
