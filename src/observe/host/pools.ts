/** Reads the state of ZFS pools, and the disks that btrfs misses or could not write to. The files need no rights, and never block. Pure. */

import type { RaidArray } from '../../model/host.ts';

/** Prints `PATH:VALUE` for each pool and each disk. btrfs has a folder for each quota group, which may be thousands. */
export const POOLS_COMMAND = [
  ...['grep', '-rs', '--include=state', '--include=missing', '--include=error_stats'],
  ...['--exclude-dir=qgroups', '-e', '.', '/proc/spl/kstat/zfs', '/sys/fs/btrfs'],
];

const MAX_POOLS = 64;

const ZFS_STATE = /^\/proc\/spl\/kstat\/zfs\/([\w .:-]{1,255})\/state:([A-Z]{1,16})$/u;
const BTRFS_DISK = /^\/sys\/fs\/btrfs\/([\da-f-]{36})\/devinfo\/(\d{1,20})\/(.{1,60})$/u;
/** A disk that dies while it is mounted does not count as missing, but falls behind with each write. */
const BTRFS_FAULT = /^(?:missing:1|error_stats:(?:write|flush)_errs [1-9])/u;

/** The names are those of `spa_state_to_name` in OpenZFS. A pool that is being imported or exported has others. */
const ZFS_STATES: Readonly<Record<string, RaidArray['state']>> = {
  ONLINE: 'active',
  DEGRADED: 'degraded',
  FAULTED: 'broken',
  UNAVAIL: 'broken',
  SUSPENDED: 'broken',
};

const zfsPoolOf = (line: string): RaidArray | [] => {
  const [, name, word = ''] = ZFS_STATE.exec(line) ?? [];
  const state = ZFS_STATES[word];
  return name === undefined || state === undefined ? [] : { name, system: 'zfs', state };
};

const btrfsPoolsIn = (lines: readonly string[]): readonly RaidArray[] => {
  const values = lines.flatMap((line) => {
    const [, name, disk, value = ''] = BTRFS_DISK.exec(line) ?? [];
    return name === undefined ? [] : { name, disk, isFault: BTRFS_FAULT.test(value) };
  });
  const countDisks = (some: typeof values): number => new Set(some.map(({ disk }) => disk)).size;
  return [...Map.groupBy(values, ({ name }) => name)].map(([name, own]) => {
    const expected = countDisks(own);
    const working = expected - countDisks(own.filter(({ isFault }) => isFault));
    return { name, system: 'btrfs', state: 'active', members: { expected, working } };
  });
};

/** `lines` contains the output of `POOLS_COMMAND`. */
export const poolsIn = (lines: readonly string[]): readonly RaidArray[] =>
  [...lines.flatMap(zfsPoolOf), ...btrfsPoolsIn(lines)].slice(0, MAX_POOLS);
