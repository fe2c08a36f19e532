/**
 * Collects a node's manifest: the unit files, configuration, programs and packages of its units, with hashes. Each
 * command needs the output of the one before. No command needs rights, and no file content leaves the node.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instanceAt } from '../../model/lookup.ts';
import type { Manifest, ManifestPart, UnitManifest } from '../../model/manifest.ts';
import { isWithin } from '../../model/mounts.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { changedUnits, changesOfKind, startedUnits } from '../../model/planned-change.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { isDatabase } from '../../model/topology/replication.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasProcesses, unitIn } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { type Command, type Lines, linesOf, numberedParts, type Parts } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { clockOffsetIn } from '../host/host-command.ts';
import { blocksIn, parseBlocks, showCommand } from '../systemd/properties.ts';
import {
  etcEntriesOfUnit,
  FILE_PROPERTIES,
  isBackupFile,
  isPlainPath,
  splitRpmName,
  type UnitFiles,
  unitFilesOf,
} from './unit-files.ts';

const KILL_AFTER_S = 5;
/** The limits for the configuration files of one unit, and for the paths in one command. */
const FILES_MAX = 60;
const PATHS_MAX = 1000;
const PROGRAM_BYTES_MAX = 300e6;
const HASH_CHARS = 16;

/**
 * Runs the parts, and resolves with undefined unless their output is complete. `errors` has the lines of stderr.
 * `mayBeIncomplete` means that one of the commands may have been killed before its end.
 */
const runParts = async <Commands extends Parts>(shell: NodeShell, commands: Commands) => {
  const { status, parts, result } = await shell.parts(commands);
  if (status !== 'complete' || !result.ok || result.truncated) return undefined;
  return {
    ...parts,
    errors: linesOf(result.stderr),
    mayBeIncomplete: result.durationMs >= KILL_AFTER_S * 1000,
  };
};

/** Kills a command that waits for a dead mount, and makes it print its errors in English. */
const withTimeout = (...command: Command): Command =>
  withKillTimeout(KILL_AFTER_S, 'env', 'LC_ALL=C', ...command);
const unique = (paths: readonly string[]): readonly string[] => [...new Set(paths)].slice(0, PATHS_MAX);
/** The command for these paths, or none: without paths it would read its input or the current folder. */
const forPaths = (paths: readonly string[], prefix: Command, suffix: Command = []): readonly Command[] =>
  paths.length === 0 ? [] : [withTimeout(...prefix, ...unique(paths), ...suffix)];

/** `source`: the source package, such as slurm-wlm for slurmd. */
type Package = NonNullable<UnitManifest['package']> & {
  readonly files: readonly string[];
  readonly source?: string;
};

const packageOf = (name = '', version = '', files: readonly string[] = []): Package | undefined =>
  /^\w[\w.+-]{0,99}$/u.test(name) && /^[\w.+:~^-]{1,100}$/u.test(version)
    ? { name, version, files: files.filter((path) => path.startsWith('/etc/') && isPlainPath(path)) }
    : undefined;

/** Parses /nix/store/HASH-nginx-1.24.0/bin/nginx. If the name has no version, the hash serves as one. */
export const nixPackage = (program: string): Package | undefined => {
  const [, hash, fullName = ''] = /^\/nix\/store\/(\w{8})\w{24}-([^/]+)/u.exec(program) ?? [];
  const versionIndex = fullName.search(/-\d/u);
  return versionIndex < 0
    ? packageOf(fullName, hash)
    : packageOf(fullName.slice(0, versionIndex), fullName.slice(versionIndex + 1));
};

/** Returns the path with and without /usr. /bin is a link to /usr/bin, but dpkg knows a file by only one name. */
const aliasesOf = (path: string): readonly string[] => [
  path,
  path.startsWith('/usr/') ? path.slice('/usr'.length) : `/usr${path}`,
];

/** Resolves with the package of each program, in the same order; undefined where there is none. */
const queryDpkg = async (shell: NodeShell, programs: readonly string[]) => {
  const ownerLines =
    (await runParts(shell, { owners: forPaths(programs.flatMap(aliasesOf), ['dpkg-query', '-S']) }))
      ?.owners ?? [];
  // A line is "nginx: /usr/sbin/nginx", or has the architecture after the package name.
  const owners = new Map(
    ownerLines.map((line) => [line.split(': ')[1], /^(\w[\w.+-]{0,99}):/u.exec(line)?.[1]]),
  );
  const names = programs.map((program) => aliasesOf(program).flatMap((path) => owners.get(path) ?? [])[0]);
  const packageNames = names.filter((name) => name !== undefined);
  const status =
    packageNames.length === 0
      ? undefined
      : await runParts(shell, { packages: forPaths(packageNames, ['dpkg-query', '-s']) });
  const packages = blocksIn(status?.packages ?? []).map((lines) => {
    const field = (name: string) => lines.find((line) => line.startsWith(`${name}: `))?.split(' ')[1];
    // Below "Conffiles:", each line is " /etc/dnsmasq.conf HASH".
    const files = lines.flatMap((line) => /^ (\S+) [\da-f]{32}$/u.exec(line)?.[1] ?? []);
    const parsedPackage = packageOf(field('Package'), field('Version'), files);
    return parsedPackage && { ...parsedPackage, source: field('Source') };
  });
  return names.map((name) =>
    packages.find((candidate) => candidate !== undefined && candidate.name === name),
  );
};

/** Like `queryDpkg`. Each program has two numbered parts: its package, and that package's configuration files. */
const queryRpm = async (shell: NodeShell, programs: readonly string[]) => {
  const output = await runParts(
    shell,
    numberedParts(
      programs.flatMap((path) => ['-qf', '-qcf'].map((option) => withTimeout('rpm', option, path))),
    ),
  );
  return programs.map((_, index) => {
    const [fullName = ''] = output?.[`item${2 * index}`] ?? [];
    return packageOf(...splitRpmName(fullName), output?.[`item${2 * index + 1}`]);
  });
};

const packageReaderFor = (etcEntries: readonly string[]) => {
  if (etcEntries.includes('/etc/dpkg')) return queryDpkg;
  return etcEntries.includes('/etc/rpm') ? queryRpm : undefined;
};

const queryPackages = async (
  shell: NodeShell,
  programs: readonly string[],
  etcEntries: readonly string[],
) => {
  const readPackages = packageReaderFor(etcEntries);
  const packages = programs.length === 0 ? [] : await readPackages?.(shell, programs);
  return new Map(programs.map((program, index) => [program, nixPackage(program) ?? packages?.[index]]));
};

/** Folders in which a package installs configuration for other programs. */
const OTHER_PROGRAMS_CONFIG =
  /^\/etc\/(?:init|logrotate|logcheck|cron|ufw|insserv|network|ppp|rsyslog|runit|sv\/)/u;
/** changes.ts already reports changed files in these folders, or their times are meaningless, as in /nix. */
const UNDATED_FOLDERS = /^\/(?:etc|usr|lib|s?bin|run|nix)\//u;
/** The folder of a unit's drop-ins. It is searched, because systemd lists a new drop-in only after a reload. */
const dropInFolder = ({ id }: UnitFiles): string => `/etc/systemd/system/${id}.d`;

/** The paths for which a command has printed this error: "find: '/etc/redis': Permission denied". */
const pathsWith = (error: string, errors: Lines): readonly string[] =>
  errors.filter((line) => line.endsWith(error)).flatMap((line) => line.split(/[':\s]/u).filter(isPlainPath));

type Stat = {
  readonly changedMs: number;
  readonly bytes: number;
  readonly inode?: string;
  /** The whole line of `stat`, which changes when the file does. */
  readonly stamp: string;
};
const STAT = ['stat', '-L', '-c', '%Z,%s,%i,%n'];
const statsIn = (lines: Lines): ReadonlyMap<string, Stat> =>
  new Map(
    lines.map((stamp) => {
      const [changedSeconds, bytes, inode, ...path] = stamp.split(',');
      return [
        path.join(','),
        { changedMs: Number(changedSeconds) * 1000, bytes: Number(bytes), inode, stamp },
      ];
    }),
  );

/** The times and sizes of those paths that exist, after following links. Undefined if the node does not answer. */
export const statFiles = async (shell: NodeShell, paths: readonly string[]) => {
  const output = await runParts(shell, { stats: forPaths(paths, STAT) });
  return output && !output.mayBeIncomplete ? statsIn(output.stats) : undefined;
};

/**
 * Finds the files of each unit. `etcEntries`: the entries of /etc. Undefined if the node does not answer. A unit's
 * `owner` is its package, and its `roots` are the paths that are searched for configuration files.
 */
export const findManifestParts = async (
  shell: NodeShell,
  unitFiles: readonly UnitFiles[],
  etcEntries: readonly string[],
) => {
  const programs = unique(unitFiles.flatMap(({ program }) => program ?? []));
  const packages = await queryPackages(shell, programs, etcEntries);
  const unitsWithRoots = unitFiles.map((files) => {
    const owner = packages.get(files.program ?? '');
    const packageFiles = (owner?.files ?? [])
      .filter((path) => !OTHER_PROGRAMS_CONFIG.test(path))
      .slice(0, FILES_MAX);
    const entries = etcEntriesOfUnit(files, [owner?.name ?? '', owner?.source ?? ''], etcEntries);
    return { ...files, owner, roots: [...files.configPaths, ...entries, ...packageFiles] };
  });
  const roots = [...unitsWithRoots.flatMap((unit) => unit.roots), ...unitFiles.map(dropInFolder)].filter(
    isPlainPath,
  );
  const [programStats, search] = await Promise.all([
    runParts(shell, { stats: forPaths(programs, STAT) }),
    runParts(shell, {
      paths: forPaths(roots, ['find', '-L'], ['-maxdepth', '4', '-type', 'f', '-size', '-1024k']),
    }),
  ]);
  if (programStats === undefined || search === undefined) return undefined;
  const missingPaths = pathsWith('No such file or directory', programStats.errors);
  const deniedPaths = pathsWith('Permission denied', search.errors);
  const existingPaths = [...search.paths, ...deniedPaths]
    .filter((path) => isPlainPath(path) && !isBackupFile(path))
    .slice(0, 10 * PATHS_MAX)
    .toSorted();
  const filesBelow = (folders: readonly string[]): readonly string[] =>
    unique(existingPaths.filter((path) => folders.some((folder) => isWithin(path, folder))));
  const partsOf = (role: ManifestPart['role'], paths: readonly (string | undefined)[]): ManifestPart[] =>
    paths.slice(0, FILES_MAX).flatMap((path) => (path === undefined ? [] : { path, role }));
  const units = unitsWithRoots.map((unit) => {
    const configuration = filesBelow(unit.roots);
    const newDropIns = filesBelow([dropInFolder(unit)]).filter((path) => path.endsWith('.conf'));
    const parts = [
      ...partsOf('unit', [unit.unitFile]),
      ...partsOf('drop-in', unique([...unit.dropIns, ...newDropIns])),
      ...partsOf('configuration', configuration),
      ...partsOf('program', [unit.program]),
    ];
    const isPartial =
      search.mayBeIncomplete ||
      configuration.length > FILES_MAX ||
      configuration.some((path) => deniedPaths.includes(path));
    return { ...unit, parts, isPartial, isProgramMissing: missingPaths.includes(unit.program ?? '') };
  });
  return { units, programStats: statsIn(programStats.stats) };
};

/** Program hashes by their line of `stat`. A program is large, so it is hashed again only after a change. */
type HashCache = { byStamp: ReadonlyMap<string | undefined, string | undefined> };

/**
 * Reads what systemd knows about the files of these units. `bootMs` is the time of the boot on the node's wall clock.
 */
export const describeUnits = async (shell: NodeShell, names: readonly UnitName[], clock: Clock) => {
  const atMs = clock.now();
  const host = await runParts(shell, {
    units: [showCommand(FILE_PROPERTIES, names)],
    kernel: [['uname', '-r']],
    // In this order, a delay between the two makes a process look younger, and never a program newer.
    uptime: [['cat', '/proc/uptime']],
    date: [['date', '+%s.%N']],
    etc: [['ls', '/etc']],
  });
  if (host === undefined) return undefined;
  const [kernel] = host.kernel;
  const [uptime = ''] = host.uptime;
  const [date = ''] = host.date;
  const aheadMs = clockOffsetIn([date], [atMs, clock.now()]) ?? 0;
  const bootMs = (Number.parseFloat(date) - Number.parseFloat(uptime)) * 1000;
  const etcEntries = host.etc.map((name) => `/etc/${name}`).filter(isPlainPath);
  // An alias is answered with the real name, so the order identifies the units. The last ones may be missing.
  const unitFiles = parseBlocks(FILE_PROPERTIES, host.units).slice(0, names.length).map(unitFilesOf);
  return {
    atMs,
    kernel: kernel ? sanitiseLine(kernel, 100) : undefined,
    aheadMs,
    bootMs,
    etcEntries,
    unitFiles,
  };
};

/**
 * Whether the path is in the Nix store, or is a unit file of NixOS, which links there. Nix changes the ctime of equal
 * files, so the time of such a path says nothing about its content.
 */
export const isInNixStore = (path: string, etcEntries: readonly string[]): boolean =>
  isWithin(path, '/nix/store') ||
  (etcEntries.includes('/etc/NIXOS') && isWithin(path, '/etc/systemd/system'));

/**
 * When the unit last read a file of this role, on the node's monotonic clock, ms. A reload is a change of its state.
 * Infinity for a unit without processes, so that no file counts as newer.
 */
export const loadedAtMs = (role: ManifestPart['role'], unit: UnitFacts | undefined): number => {
  if (unit === undefined || !hasProcesses(unit)) return Infinity;
  const isReloadable = role === 'configuration' && !unit.hasFailedReload;
  return (isReloadable ? unit.stateChangeMs : undefined) ?? unit.activeEnterMs ?? Infinity;
};

/** A line of `sha256sum` has 64 digits and two spaces before the path. */
const SUM_PATH_COLUMN = 66;

/**
 * Hashes the files and the `wantedPrograms`, unless these are cached or very large, and updates `cache`. Undefined
 * without a response.
 */
const readHashesAndStats = async (
  shell: NodeShell,
  {
    parts,
    wantedPrograms,
  }: { readonly parts: readonly ManifestPart[]; readonly wantedPrograms: readonly string[] },
  programStats: ReadonlyMap<string, Stat>,
  cache: HashCache,
) => {
  const cachedHash = (path: string) => cache.byStamp.get(programStats.get(path)?.stamp);
  const needsHash = (path: string): boolean =>
    !cachedHash(path) && (programStats.get(path)?.bytes ?? Infinity) < PROGRAM_BYTES_MAX;
  const files = parts.flatMap(({ path, role }) => (role === 'program' ? [] : path));
  const programs = parts.flatMap(({ path, role }) => (role === 'program' ? path : []));
  const output = await runParts(shell, {
    // The programs come last, so that only they are lost if the time runs out.
    sums: forPaths([...files, ...wantedPrograms.filter(needsHash)], ['sha256sum']),
    stats: forPaths([...files, ...programs], STAT),
  });
  if (output === undefined) return undefined;
  const sums = output.sums.filter((line) => /^[\da-f]{64} {2}/u.test(line));
  const hashes = new Map(sums.map((line) => [line.slice(SUM_PATH_COLUMN), line.slice(0, HASH_CHARS)]));
  const hashOf = (path: string): string | undefined => hashes.get(path) ?? cachedHash(path);
  cache.byStamp = new Map([...programStats].map(([path, { stamp }]) => [stamp, hashOf(path)]));
  return { hashOf, stats: new Map([...programStats, ...statsIn(output.stats)]) };
};

/**
 * Reads the manifest of the system units among `watchedUnits`. Undefined if there are none, or without an answer. Only
 * the programs of `hashedUnits` are hashed; the others have a hash if `cache` has one. Without the node's
 * `snapshot`, no file is marked as unloaded.
 */
export const readManifest = async (
  shell: NodeShell,
  watchedUnits: readonly UnitName[],
  clock: Clock,
  cache: HashCache = { byStamp: new Map() },
  hashedUnits: readonly UnitName[] = watchedUnits,
  snapshot?: NodeUnits,
): Promise<Manifest | undefined> => {
  const names = watchedUnits.filter(isSystemUnit);
  if (names.length === 0) return undefined;
  const host = await describeUnits(shell, names, clock);
  if (host === undefined) return undefined;
  const { atMs, kernel, aheadMs, bootMs, etcEntries, unitFiles } = host;
  const unitParts = unitFiles.length > 0 && (await findManifestParts(shell, unitFiles, etcEntries));
  if (!unitParts) return undefined;
  const { units, programStats } = unitParts;

  const wanted = {
    parts: units.flatMap(({ parts }) => parts),
    wantedPrograms: units.flatMap(({ id, program }, index) =>
      program && (hashedUnits.includes(id) || hashedUnits.includes(names[index] ?? '')) ? program : [],
    ),
  };
  const fileDetails = await readHashesAndStats(shell, wanted, programStats, cache);
  if (fileDetails === undefined) return undefined;
  const { hashOf, stats } = fileDetails;

  const withHashAndTime = ({ path, role }: ManifestPart, unit: UnitFiles, name = ''): ManifestPart => {
    const writtenMs = stats.get(path)?.changedMs ?? Number.NaN;
    // Times are compared because only root and the owner may read /proc/PID/exe.
    const isNewerThan = (startedMs = Infinity) =>
      (writtenMs > bootMs + startedMs && !isInNixStore(path, etcEntries)) || undefined;
    const changedMs =
      Number.isFinite(writtenMs) && !UNDATED_FOLDERS.test(path) ? writtenMs - aheadMs : undefined;
    return {
      path,
      role,
      hash: hashOf(path),
      changedMs,
      isNewer: isNewerThan(unit.startedMs),
      isUnloaded: isNewerThan(loadedAtMs(role, unitIn(snapshot, name))),
      isUntried: isNewerThan(unit.lastStartedMs),
    };
  };
  return {
    atMs,
    kernel,
    units: units.map(({ owner, ...unit }, index) => ({
      unit: names[index] ?? '',
      invocation: unit.invocation,
      parts: unit.parts.map((part) => withHashAndTime(part, unit, names[index])),
      package: owner && { name: owner.name, version: owner.version },
      isProgramMissing: unit.isProgramMissing || undefined,
      isPartial: unit.isPartial || undefined,
    })),
  };
};

/** Whether the plan restarts or reloads a running unit, or starts a database. Any other repair is not delayed by reading files. */
const dependsOnFiles = ({ verb, target, changes }: Plan, cluster?: Cluster): boolean =>
  changesOfKind(changes, 'restart', 'reload').some(({ origin }) => verb !== 'rerun' || origin !== 'named') ||
  startedUnits(changes).some((unit) => cluster && isDatabase(serviceAt(cluster, target.node, unit)));

export const manifestCollector = defineCollector({
  name: 'manifest',
  blindSpot: { subject: 'the files of units' },
  // No signal reports a changed or deleted file, so the manifest is read again before a start.
  dueAt: ['fault', 'reload', 'plan', 'send'],
  isNeededBy: dependsOnFiles,
  isCostly: true,
  maxWaitMs: 10_000,
  repeatsWhile: (cluster, { name: node }) => {
    const wouldFailNextStart = cluster.topology.services.some(
      ({ name }) => instanceAt(cluster, { service: name, node })?.reason?.kind === 'next-start',
    );
    const hasMissingProgram =
      cluster.facts.manifest.get(node)?.units.some(({ isProgramMissing }) => isProgramMissing) === true;
    return (
      wouldFailNextStart || (hasMissingProgram && cluster.causes.some(({ nodes }) => nodes.includes(node)))
    );
  },
  priority: 0,
  newState: (): HashCache => ({ byStamp: new Map() }),
  read: async ({ shell, snapshot, units, clock, cluster, plans = [] }, cache) => {
    // Hashing an unrelated program, such as dockerd, would delay a routine restart by seconds. A fault needs them all.
    const isRoutine = plans.length > 0 && cluster?.causes.length === 0;
    const hashedUnits = isRoutine ? changedUnits(plans.flatMap(({ changes }) => changes)) : units;
    return snapshot && readManifest(shell, units, clock, cache, hashedUnits, snapshot);
  },
});
