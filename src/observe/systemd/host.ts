/** Builds the command that reads a node's disks, memory, load and clock, and parses its output. No rights are needed. Pure. */

import { FAILED_UNITS_KEPT } from '../../diagnose/health/failed-steps.ts';
import { mountAbove } from '../../diagnose/health/host-faults.ts';
import type { FileSystem, HostFacts } from '../../model/host.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { killedAfter, remoteSequence } from '../../model/text/shell-quote.ts';
import { type DiskCommand, HANG_S } from './disk-commands.ts';
import { type Command, marker, splitAtMarkers } from './parts.ts';

const MOUNTS_ASKED = 32;
const PATH_CHARS = 200;

/** The parts of the output. The parts about disks repeat for each command, so `parseParts` cannot split them. */
const PARTS = ['begin', 'time', 'disks', 'inodes', 'devices', 'folders', 'mounts', 'failed', 'files', 'end'];

/** The search terms for the wanted lines in /proc. The slash selects the line with the load. */
const PROC_TERMS = [
  '/',
  'MemTotal',
  'MemAvailable',
  'SwapTotal',
  'SwapFree',
  'some',
  'oom_kill',
  'cpu ',
] as const;

const SHUTDOWN = '/run/systemd/shutdown/scheduled';

/**
 * systemd recreates the folder of its generators each time it loads the units. The command compares ctime, because a
 * restored file keeps its old mtime.
 */
const CHANGED_FILES = [
  ...['find', '/etc/systemd/system', '/run/systemd/system', '/usr/lib/systemd/system'],
  ...['-maxdepth', '2', '-cnewer', '/run/systemd/generator'],
];

/** Network file systems. `df -l` leaves them out, because they may hang. */
const REMOTE_TYPES = ['nfs', 'cifs', 'ceph', 'fuse'] as const;
const REMOTE = /^(?:nfs4?|cifs|ceph|fuse\..+)$/u;

/** Kills the command if it hangs and can be killed. The rest of the answer does not wait for it in either case. */
export const within = (...command: readonly string[]): readonly string[] => killedAfter(HANG_S, ...command);

const FAILED_UNITS: readonly Command[] = [
  ['echo', marker('failed')],
  ['systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager', '--full'],
];

const NOW = ['date', '+%s.%N'] as const;

/** Prints the time around each command to show which ones hang, because a command filter does not allow exit codes. */
const diskCommands = (commands: readonly DiskCommand[]): readonly Command[] => [
  ...commands.flatMap(({ part, argv }) => [
    ['echo', marker('time')],
    NOW,
    ['echo', marker(part)],
    within(...argv),
  ]),
  ['echo', marker('time')],
  NOW,
];

/**
 * Builds the shell line of the host collector. Each part may be missing on a node. `asksSystemd` adds the list of
 * failed units, which costs the node more than all the rest.
 */
export const hostCommand = (commands: readonly DiskCommand[], asksSystemd = true): string =>
  remoteSequence([
    ['echo', marker('begin')],
    // The clock is read first, as close as possible to the time at which the command was sent.
    NOW,
    [
      ...['grep', '-s', ...PROC_TERMS.flatMap((word) => ['-e', word]), '-e', 'USEC', '-e', 'MODE'],
      ...['/proc/loadavg', '/proc/meminfo', '/proc/stat'],
      ...['/proc/pressure/cpu', '/proc/pressure/memory', '/proc/pressure/io', '/proc/vmstat'],
      SHUTDOWN,
    ],
    ...diskCommands(commands),
    ['echo', marker('mounts')],
    // This omits the hundreds of mounts of containers. Read-only mounts are included, because they may be full by design.
    [
      'grep',
      '-as',
      ...[...REMOTE_TYPES, '/dev/', 'ro,'].flatMap((word) => ['-e', word]),
      '/proc/self/mountinfo',
    ],
    ...(asksSystemd ? FAILED_UNITS : []),
    ['echo', marker('files')],
    CHANGED_FILES,
    ['findmnt', '-n', '-o', 'VFS-OPTIONS', '-T', '/etc/systemd/system'],
    ['echo', marker('end')],
  ]);

const numberIn = (lines: readonly string[], pattern: RegExp): number | undefined => {
  const [found] = lines.flatMap((line) => pattern.exec(line)?.[1] ?? []);
  return found === undefined ? undefined : Number(found);
};

/** In `/proc/self/mountinfo`, a blank in a path is written as \040. */
const unescapeMount = (text: string): string =>
  text.replace(/\\([0-7]{3})/gu, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

const WRITABLE = /^(?:ext[234]|xfs|btrfs|f2fs)$/u;
/** An image of one of these formats is always full. */
const IMAGE = /^(?:squashfs|iso9660|udf|erofs|cramfs)$/u;

const OF_PROGRAMS = /^\/(?:proc|sys|run|var\/lib\/(?:kubelet|docker|containers))\//u;

type Mount = {
  /** The same for all mounts of a file system. */
  readonly device: string;
  readonly target: string;
  /** False for the kernel's virtual file systems, and for those of containers. */
  readonly holdsData: boolean;
  readonly isImage: boolean;
  readonly isRemote: boolean;
  readonly readOnly?: 'error' | 'chosen';
};

/** A deliberate read-only mount has `ro` among its mount options. After an error, only the superblock has it. */
const readOnlyOf = (type: string, mount: string, fileSystem: string): Mount['readOnly'] => {
  const has = (options: string, option: string): boolean => options.split(',').includes(option);
  if (has(fileSystem, 'emergency_ro')) return 'error';
  if (has(mount, 'ro')) return 'chosen';
  if (!has(fileSystem, 'ro')) return undefined;
  return WRITABLE.test(type) ? 'error' : 'chosen';
};

const mountsIn = (lines: readonly string[]): readonly Mount[] =>
  lines.flatMap((line): Mount | [] => {
    const fields = line.split(' ');
    const end = fields.indexOf('-', 6);
    const [, , device, , target, mount = ''] = fields;
    const [type = '', source = '', fileSystem = ''] = end < 0 ? [] : fields.slice(end + 1);
    if (device === undefined || target === undefined || type === '') return [];
    const readOnly = readOnlyOf(type, mount, fileSystem);
    return {
      device,
      target: sanitiseLine(unescapeMount(target), PATH_CHARS),
      holdsData:
        target === '/' ||
        source.startsWith('/dev/') ||
        REMOTE.test(type) ||
        (type === 'tmpfs' ? !OF_PROGRAMS.test(target) : type === 'zfs' || type === 'fuse'),
      isImage: IMAGE.test(type),
      isRemote: REMOTE.test(type),
      ...(readOnly !== undefined && { readOnly }),
    };
  });

/** A mount's path becomes part of a command, and a filter on the node refuses a whole line for one odd character. */
const PLAIN_PATH = /^\/[\w ./:,@%+=-]*$/u;

/** Returns one mount point of each file system in `/proc/self/mountinfo` that may hold data, the shortest first. */
export const mountsToAsk = (lines: readonly string[]): readonly string[] => {
  const mounts = mountsIn(lines)
    .filter(({ holdsData, isImage, target }) => holdsData && !isImage && PLAIN_PATH.test(target))
    .toSorted((one, other) => one.target.length - other.target.length);
  const places = [...Map.groupBy(mounts, ({ device }) => device).values()].flatMap(
    ([one]) => one?.target ?? [],
  );
  return [...new Set(places)].slice(0, MOUNTS_ASKED);
};

/**
 * Matches a line of `df` about a local disk, with the columns of `--output` or with those of POSIX. Remote file
 * systems, such as `nas:/srv` and `//nas/srv`, are taken from the list of mounts instead.
 */
const DISK =
  /^(?!\S*:|\/\/)\S+ +(?<size>\d+) +(?:(?<posixUsed>\d+) +(?<posixAvail>\d+) +\d+%|(?<avail>\d+) +(?<ownInodes>\d+|-) +(?<ownFree>\d+|-)(?: +(?<used>\d+))?) +(?<target>\/.*)$/u;

/**
 * `df` lists most file systems once, so their other mount points come from `mounts`. Only some of those may be
 * read-only. `inodeLines` is the output of `df -i`, for busybox, which cannot print blocks and inodes together.
 */
const fileSystemsIn = (
  lines: readonly string[],
  inodeLines: readonly string[],
  mounts: readonly Mount[],
): readonly FileSystem[] => {
  const seen = new Set<string>();
  const inodesAt = new Map(
    inodeLines.flatMap((line) => {
      const { size: all, posixAvail: free, target } = DISK.exec(line)?.groups ?? {};
      return target === undefined ? [] : [[target, { all, free }] as const];
    }),
  );
  return lines.flatMap((line): FileSystem[] => {
    const { posixUsed, posixAvail, ...columns } = DISK.exec(line)?.groups ?? {};
    const { size, avail = posixAvail, used = posixUsed, ownInodes, ownFree, target } = columns;
    if (target === undefined || Number(size) === 0) return [];
    const { all: inodes = ownInodes, free: freeInodes = ownFree } = inodesAt.get(target) ?? {};
    const listedPath = sanitiseLine(target, PATH_CHARS);
    const listedMount = mounts.findLast((mount) => mount.target === listedPath);
    const use = {
      sizeKib: Number(size),
      freeKib: Number(avail),
      ...(used !== undefined && { usedKib: Number(used) }),
      ...(Number(inodes) > 0 && { freeInodes: Number(freeInodes) }),
    };
    if (listedMount === undefined) return [{ mounts: [listedPath], ...use }];
    // btrfs has a line for each subvolume.
    if (listedMount.isImage || seen.has(listedMount.device)) return [];
    seen.add(listedMount.device);
    const all = [listedMount, ...mounts.filter(({ device }) => device === listedMount.device)];
    return [...Map.groupBy(all, ({ readOnly }) => readOnly)].map(([readOnly, same]) => ({
      mounts: [...new Set(same.map((mount) => mount.target))],
      ...use,
      ...(readOnly !== undefined && { isReadOnly: true }),
      ...(readOnly === 'chosen' && { isChosen: true }),
    }));
  });
};

const FOLDER = /^(\/.*?)(?<! ) +(\/.*)$/su;
const ON_DEVICE = /^(\d{1,10}),(\/.*)$/u;

/** Formats a device number as in the list of mounts: "254:17". */
const deviceText = (device: number): string =>
  `${Math.floor(device / 2 ** 8) % 2 ** 12}:${(device % 2 ** 8) + Math.floor(device / 2 ** 20) * 2 ** 8}`;

/**
 * Finds the folders that are on another mount than their path suggests, because of a symbolic link. `df` prints the
 * mount of each folder. On busybox, `stat` prints its device instead.
 */
const linkedFoldersIn = (
  fromDf: readonly string[],
  fromStat: readonly string[],
  mounts: readonly Mount[],
  host: Pick<HostFacts, 'fileSystems' | 'remoteMounts'>,
): NonNullable<HostFacts['linkedFolders']> => {
  const byDevice = fromStat.map((line) => {
    const [, device, folder = ''] = ON_DEVICE.exec(line) ?? [];
    const targets = mounts.flatMap((one) => (one.device === deviceText(Number(device)) ? one.target : []));
    return [folder, targets.find((target) => target === mountAbove(folder, host)) ?? targets[0]];
  });
  return [...fromDf.map((line) => FOLDER.exec(line)?.slice(1) ?? []), ...byDevice].flatMap((paths) => {
    const [folder, mount] = paths.map((path) => path && sanitiseLine(path, PATH_CHARS));
    return folder && mount && mount !== mountAbove(folder, host) ? { folder, mount } : [];
  });
};

const UNIT = /^(?:\S+ )?([\w:.\\@-]+\.[a-z]+) /u;

const UNIT_FILE = /^\/(?:etc|run|usr\/lib)\/systemd\/system\/([\w:.\\@-]{1,255})(\/[^/]{1,255})?$/u;
const CHANGED_KEPT = 200;

const changedUnitsIn = (lines: readonly string[]): readonly string[] => {
  // A host without a real-time clock loads its units at a time in the past, so even systemd's own files seem newer.
  if (lines.includes('/usr/lib/systemd/system/basic.target')) return [];
  const units = lines.flatMap((line) => {
    const [, name = '', inside] = UNIT_FILE.exec(line) ?? [];
    if (inside === undefined) return name.endsWith('.service') ? [name] : [];
    return name.endsWith('.service.d') && inside.endsWith('.conf') ? [name.slice(0, -'.d'.length)] : [];
  });
  return [...new Set(units)].slice(0, CHANGED_KEPT);
};

/** `shutdown -k` only warns the users; its mode begins with `dry-`. */
const shutdownIn = (lines: readonly string[]): HostFacts['shutdown'] => {
  const atUs = numberIn(lines, /^\/run\/systemd\/shutdown\/scheduled:USEC=([1-9]\d{14,15})$/u);
  const has = (mode: string): boolean => lines.includes(`${SHUTDOWN}:MODE=${mode}`);
  const isReboot = ['reboot', 'kexec', 'soft-reboot'].some(has);
  const isReal = isReboot || ['poweroff', 'halt'].some(has);
  return atUs !== undefined && isReal ? { isReboot, atMs: Math.floor(atUs / 1000) } : undefined;
};

/** iowait counts as idle. The columns after the eighth (guest time) are included in the first two; see proc(5). */
const cpuTicksIn = (lines: readonly string[]): HostFacts['cpuTicks'] => {
  const line = lines.find((one) => /^\/proc\/stat:cpu (?: \d{1,15}){8,10}$/u.test(one));
  if (line === undefined) return undefined;
  const ticks = line.split(' ').slice(2, 10).map(Number);
  const [, , , idle = 0, waiting = 0] = ticks;
  return { total: ticks.reduce((sum, one) => sum + one), idle: idle + waiting };
};

/** busybox prints no fraction. */
const DATE = /^(\d{9,11})(?:\.(\d{3})\d{6}|\.?(?:%?N)?)$/u;

/**
 * Returns the minimum offset of the node's clock from ours in ms, positive if it is ahead; undefined without a date in
 * `lines`. The clock was read at an unknown time within `ours`, so a slow link never looks like a wrong clock.
 */
export const clockIn = (lines: readonly string[], ours: readonly [asked: number, answered: number]) => {
  const [, seconds, millis] = lines.map((line) => DATE.exec(line)).find((found) => found !== null) ?? [];
  if (seconds === undefined) return undefined;
  const fromMs = Number(seconds) * 1000 + Number(millis ?? 0);
  const toMs = millis === undefined ? fromMs + 999 : fromMs;
  if (fromMs > Math.max(...ours)) return fromMs - Math.max(...ours);
  return toMs < Math.min(...ours) ? toMs - Math.min(...ours) : 0;
};

/** The disk commands of `hostCommand` that have timed out without any output. */
export const lateDiskCommands = (stdout: string, asked: readonly DiskCommand[]): readonly DiskCommand[] => {
  const parts = splitAtMarkers(stdout, PARTS);
  const first = parts.findIndex(({ name }) => name === 'time');
  const secondsAt = (at: number): number => Number.parseInt(parts[at]?.lines[0] ?? '', 10);
  return asked.filter((_, index) => {
    const at = first + 2 * index;
    return parts[at + 1]?.lines.length === 0 && secondsAt(at + 2) - secondsAt(at) >= HANG_S;
  });
};

/** Parses the output of `hostCommand`, sent at `atMs` and answered at `answeredMs`. Missing values are undefined. */
export const parseHost = (stdout: string, atMs: number, answeredMs: number): HostFacts => {
  const parts = splitAtMarkers(stdout, PARTS);
  /** The lines of all parts of this name; undefined if there is none. */
  const part = (name: string): readonly string[] | undefined => {
    const found = parts.filter((one) => (one.name || 'begin') === name);
    return found.length === 0 ? undefined : found.flatMap(({ lines }) => lines);
  };
  const head = part('begin') ?? [];
  const kib = (name: string): number | undefined =>
    numberIn(head, new RegExp(`^/proc/meminfo:${name}: +(\\d+) kB$`, 'u'));
  const pressureOf = (of: string): number | undefined =>
    numberIn(head, new RegExp(`^/proc/pressure/${of}:some avg10=(\\d+(?:\\.\\d+)?)`, 'u'));
  const [total, available] = [kib('MemTotal'), kib('MemAvailable')];
  const [swap, freeSwap] = [kib('SwapTotal'), kib('SwapFree')];
  const pressure = { cpu: pressureOf('cpu'), memory: pressureOf('memory'), io: pressureOf('io') };
  const mounted = mountsIn(part('mounts') ?? []);
  const fileSystems = fileSystemsIn(part('disks') ?? [], part('inodes') ?? [], mounted);
  const known = new Set(fileSystems.flatMap((fileSystem) => fileSystem.mounts));
  const remote = mounted.flatMap(({ isRemote, target }) => (isRemote && !known.has(target) ? [target] : []));
  const places = { fileSystems, remoteMounts: remote };
  const linked = linkedFoldersIn(part('folders') ?? [], part('devices') ?? [], mounted, places);
  const failed = part('failed')?.flatMap((line) => UNIT.exec(line)?.[1] ?? []);
  const changedUnits = changedUnitsIn(part('files') ?? []);
  // Of several mounts at one place, the last one counts.
  const unitsMount = part('files')?.findLast((line) => /^r[ow]\b/u.test(line));
  return {
    atMs,
    fileSystems,
    ...(remote.length > 0 && { remoteMounts: remote }),
    ...(linked.length > 0 && { linkedFolders: linked }),
    ...(total !== undefined && available !== undefined && { memoryKib: { total, available } }),
    ...(swap !== undefined && freeSwap !== undefined && { swapKib: { total: swap, free: freeSwap } }),
    load: numberIn(head, /^\/proc\/loadavg:(\d+\.\d+) /u),
    cpuTicks: cpuTicksIn(head),
    pressure: Object.values(pressure).some((share) => share !== undefined) ? pressure : undefined,
    oomKills: numberIn(head, /^\/proc\/vmstat:oom_kill (\d+)$/u),
    clockMs: clockIn(head, [atMs, answeredMs]),
    failedUnits: failed?.slice(0, FAILED_UNITS_KEPT),
    ...(changedUnits.length > 0 && { changedUnits }),
    ...(unitsMount?.startsWith('ro') && { areUnitsReadOnly: true }),
    shutdown: shutdownIn(head),
  };
};
