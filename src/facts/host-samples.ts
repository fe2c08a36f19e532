/** Keeps the history of a host's readings, from which shortages and the fill rate of disks are derived. Pure. */
import type { FileSystem, HostFacts, HostHistory, ScarceResource } from '../model/host.ts';

const SMALLEST_DISK_KIB = 1024 ** 2 / 4;

/** Leaves out in-memory and small file systems, which hold no important data, and read-only ones, which cannot fill. */
const isDisk = ({ mounts: [mount = ''], sizeKib, isDeliberate }: FileSystem): boolean =>
  isDeliberate !== true &&
  sizeKib >= SMALLEST_DISK_KIB &&
  !/^\/(?:dev|run|sys|proc|boot|snap)(?:\/|$)/u.test(mount);

/** Whether the node has reported nothing about itself. Even a container would report its load. */
export const isEmptyHostReading = ({ fileSystems, load, memoryKib }: HostFacts): boolean =>
  fileSystems.length === 0 && load === undefined && memoryKib === undefined;

/**
 * The capacity of a file system, KiB. As in the percentage of `df`, the space that is reserved for root counts neither
 * as used nor as free.
 */
export const usableKib = ({ sizeKib, usedKib, freeKib }: FileSystem): number =>
  usedKib ? usedKib + freeKib : sizeKib;

/** The disks of a host, the fullest first. */
export const disksOf = ({ fileSystems }: HostFacts): readonly FileSystem[] =>
  fileSystems
    .filter(isDisk)
    .toSorted((one, other) => one.freeKib / usableKib(one) - other.freeKib / usableKib(other));

/** The used share in percent. It is rounded down, so that 100 means that nothing is free. */
const usedPercent = (free: number, total: number): number =>
  Math.max(0, Math.floor((1 - free / total) * 100));

/** The used shares of the memory and of the fullest disk, in percent. */
export const sampleOf = (host: HostFacts): { readonly memory?: number; readonly disk?: number } => {
  const { memoryKib } = host;
  const [fullest] = disksOf(host);
  return {
    ...(memoryKib !== undefined &&
      memoryKib.total > 0 && { memory: usedPercent(memoryKib.available, memoryKib.total) }),
    ...(fullest !== undefined && { disk: usedPercent(fullest.freeKib, usableKib(fullest)) }),
  };
};

/** How fast a disk fills is computed from readings that are at least this far apart. */
export const FILL_RATE_MIN_MS = 600_000;

/** Older readings say little about the present fill rate. */
const FILL_RATE_MAX_MS = 3 * FILL_RATE_MIN_MS;

/** Older readings say nothing about a present shortage. */
const FRESH_MS = 300_000;

/** With a smaller share available, the kernel can hardly keep the programs' code in memory. */
const MIN_MEMORY_SHARE = 1 / 50;
/**
 * Memory counts as exhausted only below this amount too, because that share is still a lot on a large host. ZFS leaves
 * no more free, and its cache does not count as available.
 */
const MIN_MEMORY_KIB = 256 * 1024;

/** Below this share, memory pressure means a shortage. Above it, the pressure may come from a unit's own limit. */
const LOW_MEMORY_SHARE = 1 / 10;

const MEMORY_PRESSURE_PERCENT = 40;

/** At this CPU pressure, some process waits for a processor nearly all the time. */
const BUSY_PERCENT = 90;

/** A shortage ends only at this factor from its threshold, so that it does not flap. */
const HYSTERESIS = 1.5;

/** Tests a host for each shortage. A `factor` above 1 relaxes the thresholds. */
const SHORTAGE_TESTS: Readonly<Record<ScarceResource, (host: HostFacts, factor: number) => boolean>> = {
  memory: ({ memoryKib, pressure }, factor) => {
    if (memoryKib === undefined) return false;
    const availableShare = memoryKib.available / memoryKib.total / factor;
    const isExhausted = availableShare < MIN_MEMORY_SHARE && memoryKib.available / factor < MIN_MEMORY_KIB;
    return (
      isExhausted ||
      (availableShare < LOW_MEMORY_SHARE && (pressure?.memory ?? 0) * factor >= MEMORY_PRESSURE_PERCENT)
    );
  },
  cpu: ({ pressure }, factor) => (pressure?.cpu ?? 0) * factor >= BUSY_PERCENT,
};

const shortagesOf = (
  host: HostFacts,
  previousShortages: readonly ScarceResource[] = [],
): readonly ScarceResource[] =>
  (['memory', 'cpu'] as const).filter((resource) =>
    SHORTAGE_TESTS[resource](host, previousShortages.includes(resource) ? HYSTERESIS : 1),
  );

export const isFresh = ({ now }: Pick<HostHistory, 'now'>, nowMs: number): boolean =>
  nowMs - now.atMs <= FRESH_MS;

/** CPU usage between two readings, in percent; undefined if one has no ticks, or after a reboot. */
const cpuBetween = (
  { cpuTicks: previous }: HostFacts,
  { cpuTicks: current }: HostFacts,
): number | undefined => {
  if (previous === undefined || current === undefined) return undefined;
  const totalTicks = current.total - previous.total;
  const idleTicks = current.idle - previous.idle;
  return totalTicks > 0 && idleTicks >= 0
    ? Math.max(0, Math.round(100 - (100 * idleTicks) / totalTicks))
    : undefined;
};

/**
 * Adds a reading to the history. The history also keeps an old reading (`before`), as the base for the fill rate of
 * disks, and one of half that age (`between`), which replaces the old one when that expires.
 */
export const withReading = (history: HostHistory | undefined, reading: HostFacts): HostHistory => {
  const shortages = shortagesOf(reading, history && isFresh(history, reading.atMs) ? history.shortages : []);
  const cpu = history && isFresh(history, reading.atMs) ? cpuBetween(history.now, reading) : undefined;
  const latest = { now: reading, shortages, ...(cpu !== undefined && { cpu }) };
  const { before = history?.now, between } = history ?? {};
  const ageMs = reading.atMs - (before?.atMs ?? Number.NaN);
  // There is no older reading, or the clock was set back.
  if (Number.isNaN(ageMs) || ageMs < 0) return latest;
  if (ageMs >= FILL_RATE_MAX_MS) return { ...latest, before: between ?? history?.now };
  return { ...latest, before, between: between ?? (ageMs >= FILL_RATE_MAX_MS / 2 ? reading : undefined) };
};
