/**
 * Builds the command that reads a node's disks, arrays, memory, load, clock, failed units, edited unit files and
 * scheduled shutdown, and parses its output. No rights are needed. Pure.
 */

import { MAX_FAILED_UNITS } from '../../model/collector-results.ts';
import type { FileSystem, HostFacts } from '../../model/host.ts';
import { mountAbove } from '../../model/mounts.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteSequence, withKillTimeout } from '../../model/text/shell-quote.ts';
import { type Command, capturesIn, marker, splitAtMarkers } from '../collect/parts.ts';
import { arraysIn, MDSTAT_FILE, MDSTAT_TERMS } from './arrays.ts';
import { type DiskCommand, HANG_S } from './disk-commands.ts';
import { FSTAB_COMMANDS, MOUNT_TERMS, type Mount, mountsIn, PATH_CHARS } from './mount-table.ts';
import { POOLS_COMMAND, poolsIn } from './pools.ts';

/** The parts of the output. The parts about disks repeat for each command, so `parseParts` cannot split them. */
const PARTS = [
  ...['begin', 'time', 'disks', 'inodes', 'devices', 'folders', 'access'],
  ...['mounts', 'fstab', 'optional', 'failed', 'files', 'end'],
];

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
  ...MDSTAT_TERMS,
] as const;

const SHUTDOWN_FILE = '/run/systemd/shutdown/scheduled';

/**
 * Lists the unit files that have changed since systemd loaded them. systemd recreates the folder of its generators each
 * time it loads the units. The command compares ctime, because a restored file keeps its old mtime.
 */
const CHANGED_FILES = [
  ...['find', '/etc/systemd/system', '/run/systemd/system', '/usr/lib/systemd/system'],
  ...['-maxdepth', '2', '-cnewer', '/run/systemd/generator'],
];

/** Kills the command if it hangs and can be killed. The rest of the answer does not wait for it in either case. */
export const withHangTimeout = (...command: readonly string[]): readonly string[] =>
  withKillTimeout(HANG_S, ...command);

const FAILED_UNITS: readonly Command[] = [
  ['echo', marker('failed')],
  ['systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager', '--full'],
];

const NOW = ['date', '+%s.%N'] as const;

/** Prints the time after each command to show which ones hang, because a command filter does not allow exit codes. */
const diskCommands = (commands: readonly DiskCommand[]): readonly Command[] =>
  commands.flatMap(({ part, argv }) => [
    ['echo', marker(part)],
    // The errors of these commands are parsed, so they must not be translated.
    withHangTimeout(...(part === 'access' ? ['env', 'LC_ALL=C'] : []), ...argv),
    ['echo', marker('time')],
    NOW,
  ]);

/**
 * Builds the shell line of the host collector. Each part may be missing on a node. `listsFailedUnits` adds the list of
 * failed units, which costs the node more than all the rest. `fstabParts` adds these lists of /etc/fstab.
 */
export const hostCommand = (
  commands: readonly DiskCommand[],
  listsFailedUnits = true,
  fstabParts: readonly (keyof typeof FSTAB_COMMANDS)[] = [],
): string =>
  remoteSequence([
    ['echo', marker('begin')],
    // The clock is read first, as close as possible to the time at which the command was sent.
    NOW,
    [
      ...['grep', '-s', ...PROC_TERMS.flatMap((term) => ['-e', term]), '-e', 'USEC', '-e', 'MODE'],
      ...['/proc/loadavg', '/proc/meminfo', '/proc/stat'],
      ...['/proc/pressure/cpu', '/proc/pressure/memory', '/proc/pressure/io', '/proc/vmstat'],
      ...[SHUTDOWN_FILE, MDSTAT_FILE],
    ],
    POOLS_COMMAND,
    ...diskCommands(commands),
    ['echo', marker('mounts')],
    // Read-only mounts are included, because they may be full by design.
    ['grep', '-as', ...MOUNT_TERMS.flatMap((term) => ['-e', term]), '/proc/self/mountinfo'],
    ...fstabParts.flatMap((part) => [['echo', marker(part)], FSTAB_COMMANDS[part]]),
    ...(listsFailedUnits ? FAILED_UNITS : []),
    ['echo', marker('files')],
    CHANGED_FILES,
    ['findmnt', '-n', '-o', 'VFS-OPTIONS', '-T', '/etc/systemd/system'],
    ['echo', marker('end')],
  ]);

const numberIn = (lines: readonly string[], pattern: RegExp): number | undefined => {
  const [digits] = capturesIn(lines, pattern);
  return digits === undefined ? undefined : Number(digits);
};

/** Excludes `nas:/srv` and `//nas/srv`. Remote file systems are taken from the list of mounts instead. */
const LOCAL_SOURCE = String.raw`(?!\S*:|\/\/)\S+`;
const POSIX_COLUMNS = String.raw`(?<posixUsed>\d+) +(?<posixAvail>\d+) +\d+%`;
/** The columns of `df --output`. A file system without inode counts has dashes. */
const GNU_COLUMNS = String.raw`(?<avail>\d+) +(?<gnuInodes>\d+|-) +(?<gnuFreeInodes>\d+|-)(?: +(?<used>\d+))?`;
const DF_LINE = new RegExp(
  String.raw`^${LOCAL_SOURCE} +(?<size>\d+) +(?:${POSIX_COLUMNS}|${GNU_COLUMNS}) +(?<target>\/.*)$`,
  'u',
);

/**
 * Parses the output of `df`. `df` lists most file systems once, so their other mount points come from `mounts`. Only
 * some of those may be read-only. `inodeLines` is the output of `df -i`, for busybox, which cannot print blocks and
 * inodes together.
 */
const fileSystemsIn = (
  lines: readonly string[],
  inodeLines: readonly string[],
  mounts: readonly Mount[],
): readonly FileSystem[] => {
  const seenDevices = new Set<string>();
  const inodesAt = new Map(
    inodeLines.flatMap((line) => {
      const { size: total, posixAvail: free, target } = DF_LINE.exec(line)?.groups ?? {};
      return target === undefined ? [] : [[target, { total, free }] as const];
    }),
  );
  return lines.flatMap((line): FileSystem[] => {
    const { posixUsed, posixAvail, ...columns } = DF_LINE.exec(line)?.groups ?? {};
    const { size, avail = posixAvail, used = posixUsed, gnuInodes, gnuFreeInodes, target } = columns;
    if (target === undefined || Number(size) === 0) return [];
    const { total: inodes = gnuInodes, free: freeInodes = gnuFreeInodes } = inodesAt.get(target) ?? {};
    const listedPath = sanitiseLine(target, PATH_CHARS);
    const listedMount = mounts.findLast((mount) => mount.target === listedPath);
    const usage = {
      sizeKib: Number(size),
      freeKib: Number(avail),
      ...(used !== undefined && { usedKib: Number(used) }),
      ...(Number(inodes) > 0 && { freeInodes: Number(freeInodes) }),
    };
    if (listedMount === undefined) return [{ mounts: [listedPath], ...usage }];
    // btrfs has a line for each subvolume.
    if (listedMount.isImage || seenDevices.has(listedMount.device)) return [];
    seenDevices.add(listedMount.device);
    const deviceMounts = [listedMount, ...mounts.filter(({ device }) => device === listedMount.device)];
    return [...Map.groupBy(deviceMounts, ({ readOnly }) => readOnly)].map(([readOnly, group]) => ({
      mounts: [...new Set(group.map((mount) => mount.target))],
      ...usage,
      ...(readOnly !== undefined && { isReadOnly: true }),
      ...(readOnly === 'deliberate' && { isDeliberate: true }),
    }));
  });
};

const FOLDER_AND_MOUNT = /^(\/.*?)(?<! ) +(\/.*)$/su;
const DEVICE_AND_FOLDER = /^(\d{1,10}),(\/.*)$/u;

/** Formats a device number as in the list of mounts: "254:17". Bits 8 to 19 are the major, the rest the minor. */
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
    const [, device, folder = ''] = DEVICE_AND_FOLDER.exec(line) ?? [];
    const targets = mounts.flatMap((mount) =>
      mount.device === deviceText(Number(device)) ? mount.target : [],
    );
    return [folder, targets.find((target) => target === mountAbove(folder, host)) ?? targets[0]];
  });
  return [...fromDf.map((line) => FOLDER_AND_MOUNT.exec(line)?.slice(1) ?? []), ...byDevice].flatMap(
    (paths) => {
      const [folder, mount] = paths.map((path) => path && sanitiseLine(path, PATH_CHARS));
      return folder && mount && mount !== mountAbove(folder, host) ? { folder, mount } : [];
    },
  );
};

/** Captures the unit in a line of `systemctl list-units`, which may begin with a status symbol. */
const FAILED_UNIT_LINE = /^(?:\S+ )?([\w:.\\@-]+\.[a-z]+) /u;

const UNIT_FILE = /^\/(?:etc|run|usr\/lib)\/systemd\/system\/([\w:.\\@-]{1,255})(\/[^/]{1,255})?$/u;
const MAX_CHANGED_UNITS = 200;

const changedUnitsIn = (lines: readonly string[]): readonly string[] => {
  // A host without a real-time clock loads its units at a time in the past, so even systemd's own files seem newer.
  if (lines.includes('/usr/lib/systemd/system/basic.target')) return [];
  const units = lines.flatMap((line) => {
    const [, name = '', dropIn] = UNIT_FILE.exec(line) ?? [];
    if (dropIn === undefined) return name.endsWith('.service') ? [name] : [];
    return name.endsWith('.service.d') && dropIn.endsWith('.conf') ? [name.slice(0, -'.d'.length)] : [];
  });
  return [...new Set(units)].slice(0, MAX_CHANGED_UNITS);
};

/** Parses the scheduled shutdown, if any. The `dry-` modes of `shutdown -k` only warn the users, and are ignored. */
const shutdownIn = (lines: readonly string[]): HostFacts['shutdown'] => {
  const atUs = numberIn(lines, /^\/run\/systemd\/shutdown\/scheduled:USEC=([1-9]\d{14,15})$/u);
  const has = (mode: string): boolean => lines.includes(`${SHUTDOWN_FILE}:MODE=${mode}`);
  const isReboot = ['reboot', 'kexec', 'soft-reboot'].some(has);
  const isReal = isReboot || ['poweroff', 'halt'].some(has);
  return atUs !== undefined && isReal ? { isReboot, atMs: Math.floor(atUs / 1000) } : undefined;
};

/**
 * Parses the total and the idle CPU time. iowait counts as idle. The columns after the eighth (guest time) are included
 * in the first two; see proc(5).
 */
const cpuTicksIn = (lines: readonly string[]): HostFacts['cpuTicks'] => {
  const line = lines.find((value) => /^\/proc\/stat:cpu (?: \d{1,15}){8,10}$/u.test(value));
  if (line === undefined) return undefined;
  const ticks = line.split(' ').slice(2, 10).map(Number);
  const [, , , idle = 0, iowait = 0] = ticks;
  return { total: ticks.reduce((sum, value) => sum + value), idle: idle + iowait };
};

/** busybox prints no fraction. */
const DATE = /^(\d{9,11})(?:\.(\d{3})\d{6}|\.?(?:%?N)?)$/u;

/**
 * Returns the minimum offset of the node's clock from ours in ms, positive if it is ahead; undefined without a date in
 * `lines`. The clock was read at an unknown time within `requestTimes`, so a slow link never looks like a wrong clock.
 */
export const clockOffsetIn = (
  lines: readonly string[],
  requestTimes: readonly [sentMs: number, receivedMs: number],
) => {
  const [, seconds, millis] = lines.map((line) => DATE.exec(line)).find((match) => match !== null) ?? [];
  if (seconds === undefined) return undefined;
  const fromMs = Number(seconds) * 1000 + Number(millis ?? 0);
  const toMs = millis === undefined ? fromMs + 999 : fromMs;
  if (fromMs > Math.max(...requestTimes)) return fromMs - Math.max(...requestTimes);
  return toMs < Math.min(...requestTimes) ? toMs - Math.min(...requestTimes) : 0;
};

/** The disk commands of `hostCommand` that have timed out without any output. */
export const timedOutDiskCommands = (
  stdout: string,
  commands: readonly DiskCommand[],
): readonly DiskCommand[] => {
  const parts = splitAtMarkers(stdout, PARTS);
  const beginIndex = parts.findIndex(({ name }) => name === 'begin');
  const secondsAt = (partIndex: number): number => Number.parseInt(parts[partIndex]?.lines[0] ?? '', 10);
  return commands.filter((_, index) => {
    // The output of each command stands between two parts that begin with the time.
    const partIndex = beginIndex + 2 * index;
    return (
      parts[partIndex + 1]?.lines.length === 0 && secondsAt(partIndex + 2) - secondsAt(partIndex) >= HANG_S
    );
  });
};

const memoryIn = (lines: readonly string[]): Pick<HostFacts, 'memoryKib' | 'swapKib'> => {
  const kibOf = (name: string): number | undefined =>
    numberIn(lines, new RegExp(`^/proc/meminfo:${name}: +(\\d+) kB$`, 'u'));
  const total = kibOf('MemTotal');
  const available = kibOf('MemAvailable');
  const swap = kibOf('SwapTotal');
  const freeSwap = kibOf('SwapFree');
  return {
    ...(total !== undefined && available !== undefined && { memoryKib: { total, available } }),
    ...(swap !== undefined && freeSwap !== undefined && { swapKib: { total: swap, free: freeSwap } }),
  };
};

const pressureIn = (lines: readonly string[]): HostFacts['pressure'] => {
  const pressureOf = (resource: string): number | undefined =>
    numberIn(lines, new RegExp(`^/proc/pressure/${resource}:some avg10=(\\d+(?:\\.\\d+)?)`, 'u'));
  const pressure = { cpu: pressureOf('cpu'), memory: pressureOf('memory'), io: pressureOf('io') };
  return Object.values(pressure).some((share) => share !== undefined) ? pressure : undefined;
};

const disksIn = (
  linesOfPart: LinesOfPart,
): Pick<HostFacts, 'fileSystems' | 'remoteMounts' | 'linkedFolders'> => {
  const mounts = mountsIn(linesOfPart('mounts') ?? []);
  const fileSystems = fileSystemsIn(linesOfPart('disks') ?? [], linesOfPart('inodes') ?? [], mounts);
  const measuredMounts = new Set(fileSystems.flatMap((fileSystem) => fileSystem.mounts));
  const remoteMounts = mounts.flatMap(({ isRemote, target }) =>
    isRemote && !measuredMounts.has(target) ? [target] : [],
  );
  const linkedFolders = linkedFoldersIn(linesOfPart('folders') ?? [], linesOfPart('devices') ?? [], mounts, {
    fileSystems,
    remoteMounts,
  });
  return {
    fileSystems,
    ...(remoteMounts.length > 0 && { remoteMounts }),
    ...(linkedFolders.length > 0 && { linkedFolders }),
  };
};

/** Returns the lines of all parts of a name; undefined if there is none. */
export type LinesOfPart = (name: string) => readonly string[] | undefined;

/** Splits the output of `hostCommand`. */
export const hostPartsIn = (stdout: string): LinesOfPart => {
  const parts = splitAtMarkers(stdout, PARTS);
  return (name) => {
    // Text before the first marker has an empty name, and counts as part of `begin`.
    const sections = parts.filter((section) => (section.name || 'begin') === name);
    return sections.length === 0 ? undefined : sections.flatMap(({ lines }) => lines);
  };
};

/** Parses the output of `hostCommand`, sent at `atMs` and answered at `receivedMs`. Missing values are undefined. */
export const parseHost = (stdout: string, atMs: number, receivedMs: number): HostFacts => {
  const linesOfPart = hostPartsIn(stdout);
  const head = linesOfPart('begin') ?? [];
  const arrays = [...arraysIn(head), ...poolsIn(head)];
  const failedUnits = linesOfPart('failed')?.flatMap((line) => FAILED_UNIT_LINE.exec(line)?.[1] ?? []);
  const changedUnits = changedUnitsIn(linesOfPart('files') ?? []);
  // Of several mounts at one place, the last one counts.
  const unitsMount = linesOfPart('files')?.findLast((line) => /^r[ow]\b/u.test(line));
  return {
    atMs,
    ...disksIn(linesOfPart),
    ...(arrays.length > 0 && { arrays }),
    ...memoryIn(head),
    load: numberIn(head, /^\/proc\/loadavg:(\d+\.\d+) /u),
    cpuTicks: cpuTicksIn(head),
    pressure: pressureIn(head),
    oomKills: numberIn(head, /^\/proc\/vmstat:oom_kill (\d+)$/u),
    clockMs: clockOffsetIn(head, [atMs, receivedMs]),
    failedUnits: failedUnits?.slice(0, MAX_FAILED_UNITS),
    ...(changedUnits.length > 0 && { changedUnits }),
    ...(unitsMount?.startsWith('ro') && { areUnitsReadOnly: true }),
    shutdown: shutdownIn(head),
  };
};
