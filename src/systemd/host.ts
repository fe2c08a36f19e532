/** Asks a node about its disks, memory and load with one command, which needs no rights. */
import { isSilent } from '../core/facts/host-samples.ts';
import { mountAbove } from '../core/health/host-faults.ts';
import { FAILED_UNITS_KEPT, type FileSystem, type HostFacts } from '../core/model/host.ts';
import { sanitiseLine } from '../core/text/sanitise.ts';
import { remoteSequence } from '../core/text/shell-quote.ts';
import type { Clock } from '../lib/clock.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf } from './show.ts';

const TIMEOUT_MS = 5000;
const PATH_CHARS = 200;

const MARK = {
  disks: 'plasmatop:disks',
  inodes: 'plasmatop:inodes',
  devices: 'plasmatop:devices',
  folders: 'plasmatop:folders',
  mounts: 'plasmatop:mounts',
  units: 'plasmatop:failed',
} as const;

/** What the lines contain that count. Only those about the load have a slash. */
const NUMBERS = ['/', 'MemTotal', 'MemAvailable', 'SwapTotal', 'SwapFree', 'some', 'oom_kill'] as const;

/** File systems that other hosts hold. `df -l` leaves them out, because they may hang. */
const REMOTE_TYPES = ['nfs', 'cifs', 'ceph', 'fuse'] as const;
const REMOTE = /^(?:nfs4?|cifs|ceph|fuse\..+)$/u;

type Commands = readonly (readonly string[])[];

/** It hangs where a file system in user space does not answer, and the rest of the answer must not. */
const within = (seconds: number, ...command: readonly string[]): readonly string[] => [
  ...['timeout', '-s', 'KILL', String(seconds)],
  ...command,
];

const diskCommands = (folders: readonly string[]): Commands => [
  ['echo', MARK.disks],
  within(2, 'df', '-l', '--output=source,size,avail,itotal,iavail,target'),
  ['echo', MARK.folders],
  // Unlike their paths, `df` follows links.
  ...(folders.length === 0 ? [] : [within(1, 'df', '--output=file,target', ...folders)]),
];

/** The `df` of busybox knows neither `--output` nor `-l`, and does not say which folder a line is about. */
const busyboxDiskCommands = (folders: readonly string[]): Commands => [
  ['echo', MARK.disks],
  within(2, 'df', '-kP'),
  ['echo', MARK.inodes],
  within(2, 'df', '-kPi'),
  ['echo', MARK.devices],
  ...(folders.length === 0 ? [] : [within(1, 'stat', '-L', '-c', '%d,%n', ...folders)]),
];

/**
 * Each part may be missing on a node. Read by `grep`, so that files with hundreds of lines give only those that count.
 * `folders`: where its services keep their data.
 */
export const hostCommand = (folders: readonly string[], isBusybox = false): string =>
  remoteSequence([
    // First, so that the time of the answer says the most.
    ['date', '+%s.%N'],
    [
      ...['grep', '-s', ...NUMBERS.flatMap((word) => ['-e', word]), '/proc/loadavg', '/proc/meminfo'],
      ...['/proc/pressure/cpu', '/proc/pressure/memory', '/proc/pressure/io', '/proc/vmstat'],
    ],
    ['systemctl', 'show', '-p', 'SoftRebootsCount'],
    ...(isBusybox ? busyboxDiskCommands(folders) : diskCommands(folders)),
    ['echo', MARK.mounts],
    // Not the mounts of containers, of which there may be hundreds.
    ['grep', '-s', ...REMOTE_TYPES.flatMap((type) => ['-e', type]), '-e', '/dev/', '/proc/self/mountinfo'],
    ['echo', MARK.units],
    ['systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager', '--full'],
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

type Mount = {
  /** The same for all mounts of a file system. */
  readonly device: string;
  readonly target: string;
  readonly isImage: boolean;
  readonly isRemote: boolean;
  readonly readOnly?: 'error' | 'chosen';
};

/** Whoever mounts something read-only sets the option of the mount. After an error, only the file system has it. */
const readOnlyOf = (type: string, mount: string, fileSystem: string): Mount['readOnly'] => {
  const has = (options: string, word: string): boolean => options.split(',').includes(word);
  if (!WRITABLE.test(type)) return undefined;
  if (has(fileSystem, 'emergency_ro')) return 'error';
  if (has(mount, 'ro')) return 'chosen';
  return has(fileSystem, 'ro') ? 'error' : undefined;
};

const mountsIn = (lines: readonly string[]): readonly Mount[] =>
  lines.flatMap((line): Mount[] => {
    const fields = line.split(' ');
    const end = fields.indexOf('-', 6);
    const [, , device, , target, mount = ''] = fields;
    const [type = '', , fileSystem = ''] = end < 0 ? [] : fields.slice(end + 1);
    if (device === undefined || target === undefined || type === '') return [];
    const readOnly = readOnlyOf(type, mount, fileSystem);
    return [
      {
        device,
        target: sanitiseLine(unescapeMount(target), PATH_CHARS),
        isImage: IMAGE.test(type),
        isRemote: REMOTE.test(type),
        ...(readOnly !== undefined && { readOnly }),
      },
    ];
  });

/**
 * A line of `df` about a local disk, in the columns asked for or, with a share in percent, in those of POSIX. The remote
 * ones, such as `nas:/srv` and `//nas/srv`, are known from the list of mounts.
 */
const DISK = /^(?!\S*:|\/\/)\S+ +(\d+) +(?:\d+ +(\d+) +\d+%|(\d+) +(\d+|-) +(\d+|-)) +(\/.*)$/u;

/**
 * `df` names most file systems once; their other mount points come from the list of mounts. Some of those may be
 * read-only although the others are not. `inodeLines`: the same table about inodes, where one table cannot have both.
 */
const fileSystemsIn = (
  lines: readonly string[],
  inodeLines: readonly string[],
  mounts: readonly Mount[],
): readonly FileSystem[] => {
  const seen = new Set<string>();
  const inodesAt = new Map(
    inodeLines.flatMap((line) => {
      const [, all, free, , , , target] = DISK.exec(line) ?? [];
      return target === undefined ? [] : [[target, { all, free }] as const];
    }),
  );
  return lines.flatMap((line): FileSystem[] => {
    const [, size, plainAvail, avail = plainAvail, ownInodes, ownFree, target] = DISK.exec(line) ?? [];
    if (target === undefined || Number(size) === 0) return [];
    const { all: inodes = ownInodes, free: freeInodes = ownFree } = inodesAt.get(target) ?? {};
    const first = sanitiseLine(target, PATH_CHARS);
    const here = mounts.findLast((mount) => mount.target === first);
    const use = {
      ...{ sizeKib: Number(size), freeKib: Number(avail) },
      ...(Number(inodes) > 0 && { freeInodes: Number(freeInodes) }),
    };
    if (here === undefined) return [{ mounts: [first], ...use }];
    // btrfs has a line for each subvolume.
    if (here.isImage || seen.has(here.device)) return [];
    seen.add(here.device);
    const all = [here, ...mounts.filter(({ device }) => device === here.device)];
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

/** As in the list of mounts: "254:17". */
const deviceText = (device: number): string =>
  `${Math.floor(device / 2 ** 8) % 2 ** 12}:${(device % 2 ** 8) + Math.floor(device / 2 ** 20) * 2 ** 8}`;

type Folder = readonly [folder: string, mount: string];

const foldersIn = (lines: readonly string[]): readonly Folder[] =>
  lines.flatMap((line) => {
    const [, folder, mount] = FOLDER.exec(line) ?? [];
    return folder === undefined || mount === undefined ? [] : [[folder, sanitiseLine(mount, PATH_CHARS)]];
  });

type Mounts = Pick<HostFacts, 'fileSystems' | 'remoteMounts'>;

const foldersOnDevices = (
  lines: readonly string[],
  mounts: readonly Mount[],
  host: Mounts,
): readonly Folder[] =>
  lines.flatMap((line) => {
    const [, device, folder = ''] = ON_DEVICE.exec(line) ?? [];
    const places = mounts.filter((one) => one.device === deviceText(Number(device)));
    const above = mountAbove(folder, host);
    const mount = places.find(({ target }) => target === above) ?? places[0];
    return mount === undefined ? [] : [[folder, mount.target]];
  });

/** Only those of which the path does not tell the mount. */
const linkedIn = (folders: readonly Folder[], host: Mounts): NonNullable<HostFacts['linkedFolders']> =>
  folders.flatMap(([path, mount]) => {
    const folder = sanitiseLine(path, PATH_CHARS);
    return mount === mountAbove(folder, host) ? [] : [{ folder, mount }];
  });

const UNIT = /^(?:\S+ )?([\w:.\\@-]+\.[a-z]+) /u;

/** busybox prints no fraction. */
const DATE = /^(\d{9,11})(?:\.(\d{3})\d{6}|\.?(?:%?N)?)$/u;

/**
 * How far the node's clock is at least ahead of ours. It was read at some time between the question and the answer, so
 * that a slow link never looks like a wrong clock.
 */
const clockIn = (lines: readonly string[], ours: readonly [asked: number, answered: number]) => {
  const [, seconds, millis] = lines.map((line) => DATE.exec(line)).find((found) => found !== null) ?? [];
  if (seconds === undefined) return undefined;
  const fromMs = Number(seconds) * 1000 + Number(millis ?? 0);
  const toMs = millis === undefined ? fromMs + 999 : fromMs;
  if (fromMs > Math.max(...ours)) return fromMs - Math.max(...ours);
  return toMs < Math.min(...ours) ? toMs - Math.min(...ours) : 0;
};

/** Parses the answer to `hostCommand`, which came at `answeredMs`. What is missing in it is left out. */
export const parseHost = (stdout: string, atMs: number, answeredMs: number): HostFacts => {
  const lines = linesOf(stdout);
  const marks: readonly string[] = Object.values(MARK);
  /** The lines from a mark to the next one; undefined without this mark. */
  const after = (mark: string): readonly string[] | undefined => {
    const from = lines.indexOf(mark) + 1;
    const to = lines.findIndex((line, index) => index >= from && marks.includes(line));
    return from === 0 ? undefined : lines.slice(from, to < 0 ? undefined : to);
  };
  const disks = lines.indexOf(MARK.disks);
  const head = lines.slice(0, disks < 0 ? undefined : disks);
  const kib = (name: string): number | undefined =>
    numberIn(head, new RegExp(`^/proc/meminfo:${name}: +(\\d+) kB$`, 'u'));
  const waits = (of: string): number | undefined =>
    numberIn(head, new RegExp(`^/proc/pressure/${of}:some avg10=(\\d+(?:\\.\\d+)?)`, 'u'));
  const [total, available] = [kib('MemTotal'), kib('MemAvailable')];
  const [swap, freeSwap] = [kib('SwapTotal'), kib('SwapFree')];
  const load = numberIn(head, /^\/proc\/loadavg:(\d+\.\d+) /u);
  const oomKills = numberIn(head, /^\/proc\/vmstat:oom_kill (\d+)$/u);
  const softReboots = numberIn(head, /^SoftRebootsCount=(\d{1,9})$/u);
  const clockMs = clockIn(head, [atMs, answeredMs]);
  const [cpu, memory, io] = [waits('cpu'), waits('memory'), waits('io')];
  const pressure = {
    ...(cpu !== undefined && { cpu }),
    ...(memory !== undefined && { memory }),
    ...(io !== undefined && { io }),
  };
  const mounted = mountsIn(after(MARK.mounts) ?? []);
  const fileSystems = fileSystemsIn(after(MARK.disks) ?? [], after(MARK.inodes) ?? [], mounted);
  const known = new Set(fileSystems.flatMap((fileSystem) => fileSystem.mounts));
  const remote = mounted.flatMap(({ isRemote, target }) => (isRemote && !known.has(target) ? [target] : []));
  const places = { fileSystems, remoteMounts: remote };
  const folders = [
    ...foldersIn(after(MARK.folders) ?? []),
    ...foldersOnDevices(after(MARK.devices) ?? [], mounted, places),
  ];
  const linked = linkedIn(folders, places);
  const failed = after(MARK.units)?.flatMap((line) => UNIT.exec(line)?.[1] ?? []);
  return {
    atMs,
    fileSystems,
    ...(remote.length > 0 && { remoteMounts: remote }),
    ...(linked.length > 0 && { linkedFolders: linked }),
    ...(total !== undefined && available !== undefined && { memoryKib: { total, available } }),
    ...(swap !== undefined && freeSwap !== undefined && { swapKib: { total: swap, free: freeSwap } }),
    ...(load !== undefined && { load }),
    ...(Object.keys(pressure).length > 0 && { pressure }),
    ...(oomKills !== undefined && { oomKills }),
    ...(softReboots !== undefined && { softReboots }),
    ...(clockMs !== undefined && { clockMs }),
    ...(failed !== undefined && { failedUnits: failed.slice(0, FAILED_UNITS_KEPT) }),
  };
};

type AskHost = (
  link: Link,
  folders: readonly string[],
  clock: Clock,
  signal: AbortSignal,
) => Promise<HostFacts | undefined>;

/** Remembers how the `df` of the node wants to be asked. Undefined if the node could not be asked. */
export const createHostQuestion = (): AskHost => {
  let isBusybox = false;
  const ask: AskHost = async (link, folders, clock, signal) => {
    const atMs = clock.now();
    const options = { timeoutMs: TIMEOUT_MS, signal, isRepeated: true };
    const ran = await link.runLine(hostCommand(folders, isBusybox), options);
    if (!ran.ok) return undefined;
    const host = parseHost(ran.stdout, atMs, clock.now());
    if (host.fileSystems.length > 0 || isSilent(host)) return host;
    isBusybox = !isBusybox;
    return isBusybox ? ((await ask(link, folders, clock, signal)) ?? host) : host;
  };
  return ask;
};

/** Asks once. */
export const askHost: AskHost = (...node) => createHostQuestion()(...node);
