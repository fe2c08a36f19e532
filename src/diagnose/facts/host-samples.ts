/** Remembers what a host has used in the last hour, in one small sample per minute. Pure. */
import type { FileSystem, HostFacts, HostSample } from '../../model/host.ts';

export const MINUTES_KEPT = 60;
const MINUTE_MS = 60_000;
const SMALLEST_DISK_KIB = 1024 ** 2 / 4;

export const minuteOf = (atMs: number): number => Math.floor(atMs / MINUTE_MS);

/** File systems in memory and small ones hold no data that anybody would miss, and nothing fills one that is read-only. */
const isDisk = ({ mounts: [mount = ''], sizeKib, isChosen }: FileSystem): boolean =>
  isChosen !== true &&
  sizeKib >= SMALLEST_DISK_KIB &&
  !/^\/(?:dev|run|sys|proc|boot|snap)(?:\/|$)/u.test(mount);

/** Even a container tells its load: so the node does not answer this question. */
export const isSilent = ({ fileSystems, load, memoryKib }: HostFacts): boolean =>
  fileSystems.length === 0 && load === undefined && memoryKib === undefined;

/** The disks of a host, the fullest first. */
export const disksOf = ({ fileSystems }: HostFacts): readonly FileSystem[] =>
  fileSystems
    .filter(isDisk)
    .toSorted((one, other) => one.freeKib / one.sizeKib - other.freeKib / other.sizeKib);

/** Rounded down: 100 % means that nothing is free. */
const usedPercent = (free: number, total: number): number =>
  Math.max(0, Math.floor((1 - free / total) * 100));

export const sampleOf = (host: HostFacts): HostSample => {
  const { load, memoryKib } = host;
  const [fullest] = disksOf(host);
  return {
    minute: minuteOf(host.atMs),
    ...(load !== undefined && { load }),
    ...(memoryKib !== undefined &&
      memoryKib.total > 0 && { memory: usedPercent(memoryKib.available, memoryKib.total) }),
    ...(fullest !== undefined && { disk: usedPercent(fullest.freeKib, fullest.sizeKib) }),
  };
};

/** The higher of each value; a value that only one of them has is kept. */
const highest = (one: HostSample, other: HostSample): HostSample => {
  const both = { ...one, ...other };
  for (const key of ['load', 'memory', 'disk'] as const) {
    const before = one[key];
    if (before !== undefined && before > (other[key] ?? Number.NEGATIVE_INFINITY)) both[key] = before;
  }
  return both;
};

/** The samples after the next answer. If the clock was set back, samples from the future are dropped. */
export const withSample = (hour: readonly HostSample[], host: HostFacts): readonly HostSample[] => {
  const next = sampleOf(host);
  const same = hour.findLast(({ minute }) => minute === next.minute);
  return [
    ...hour.filter(({ minute }) => minute < next.minute && minute > next.minute - MINUTES_KEPT),
    same === undefined ? next : highest(same, next),
  ];
};
