/**
 * Asks a node what its units are made of. Each command needs the answer to the one before. None needs rights, and no
 * content of a file leaves the node.
 */

import { type Clock, systemClock } from '../../lib/clock.ts';
import type { Manifest, ManifestPart, UnitManifest } from '../../model/manifest.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { clockIn } from './host.ts';
import { askParts, type Command, type Lines, linesOf, numberedParts, type Parts } from './parts.ts';
import { blocksIn, parseProperties, showProperties } from './show.ts';
import {
  FILE_PROPERTIES,
  isLeftOver,
  isPlainPath,
  ownEntries,
  splitRpmName,
  type UnitFiles,
  unitFilesOf,
} from './unit-files.ts';

const TIMEOUT_MS = 8000;
const KILL_AFTER_S = 5;
/** Files of configuration for one unit, and paths in one command. */
const FILES_MAX = 60;
const PATHS_MAX = 1000;
const PROGRAM_BYTES_MAX = 300e6;
const HASH_CHARS = 16;

/** `errors`: the lines of stderr. `isLate`: one of the commands may have been killed before its end. */
type Answer<Asked> = {
  readonly parts: Readonly<Record<keyof Asked, Lines>>;
  readonly errors: Lines;
  readonly isLate: boolean;
};
/** Undefined unless the answer is complete. */
type Ask = <Asked extends Parts>(asked: Asked) => Promise<Answer<Asked> | undefined>;

/** A dead mount must not keep a process, and the errors are read in English. */
const bounded = (...words: Command): Command => killedAfter(KILL_AFTER_S, 'env', 'LC_ALL=C', ...words);
const unique = (paths: readonly string[]): readonly string[] => [...new Set(paths)].slice(0, PATHS_MAX);
/** Without paths, these commands would read their input or the current folder. */
const over = (paths: readonly string[], before: Command, after: Command = []): readonly Command[] =>
  paths.length === 0 ? [] : [bounded(...before, ...unique(paths), ...after)];

/** `source`: the source package, such as slurm-wlm for slurmd. */
type Package = NonNullable<UnitManifest['package']> & {
  readonly files: readonly string[];
  readonly source?: string;
};

const packageOf = (name = '', version = '', files: readonly string[] = []): Package | undefined =>
  /^\w[\w.+-]{0,99}$/u.test(name) && /^[\w.+:~^-]{1,100}$/u.test(version)
    ? { name, version, files: files.filter((path) => path.startsWith('/etc/') && isPlainPath(path)) }
    : undefined;

/** /nix/store/HASH-nginx-1.24.0/bin/nginx. Where the name has no version, the hash stands for it. */
const nixPackage = (program: string): Package | undefined => {
  const [, hash, full = ''] = /^\/nix\/store\/(\w{8})\w{24}-([^/]+)/u.exec(program) ?? [];
  const at = full.search(/-\d/u);
  return at < 0 ? packageOf(full, hash) : packageOf(full.slice(0, at), full.slice(at + 1));
};

/** dpkg knows a file by one name, although /bin is a link to /usr/bin. */
const aliasesOf = (path: string): readonly string[] => [
  path,
  path.startsWith('/usr/') ? path.slice('/usr'.length) : `/usr${path}`,
];

const askDpkg = async (ask: Ask, programs: readonly string[]): Promise<readonly (Package | undefined)[]> => {
  const owned =
    (await ask({ owners: over(programs.flatMap(aliasesOf), ['dpkg-query', '-S']) }))?.parts.owners ?? [];
  // "nginx: /usr/sbin/nginx", or with the architecture behind the name.
  const owners = new Map(owned.map((line) => [line.split(': ')[1], /^(\w[\w.+-]{0,99}):/u.exec(line)?.[1]]));
  const names = programs.map((program) => aliasesOf(program).flatMap((path) => owners.get(path) ?? [])[0]);
  const known = names.filter((name) => name !== undefined);
  const status = known.length === 0 ? undefined : await ask({ packages: over(known, ['dpkg-query', '-s']) });
  const packages = blocksIn(status?.parts.packages ?? []).map((lines) => {
    const field = (name: string) => lines.find((line) => line.startsWith(`${name}: `))?.split(' ')[1];
    // " /etc/dnsmasq.conf HASH", below "Conffiles:".
    const files = lines.flatMap((line) => /^ (\S+) [\da-f]{32}$/u.exec(line)?.[1] ?? []);
    const found = packageOf(field('Package'), field('Version'), files);
    return found && { ...found, source: field('Source') };
  });
  return names.map((name) => packages.find((one) => one !== undefined && one.name === name));
};

const askRpm = async (ask: Ask, programs: readonly string[]): Promise<readonly (Package | undefined)[]> => {
  const answer = await ask(
    numberedParts(programs.flatMap((path) => ['-qf', '-qcf'].map((how) => bounded('rpm', how, path)))),
  );
  return programs.map((_, index) => {
    const [full = ''] = answer?.parts[`item${2 * index}`] ?? [];
    return packageOf(...splitRpmName(full), answer?.parts[`item${2 * index + 1}`]);
  });
};

const askPackages = async (ask: Ask, programs: readonly string[], inEtc: readonly string[]) => {
  const manager = inEtc.includes('/etc/dpkg') ? askDpkg : inEtc.includes('/etc/rpm') ? askRpm : undefined;
  const found = programs.length === 0 ? [] : await manager?.(ask, programs);
  return new Map(programs.map((program, index) => [program, nixPackage(program) ?? found?.[index]]));
};

/** Folders in which a package has files for other programs. */
const FOR_OTHERS = /^\/etc\/(?:init|logrotate|logcheck|cron|ufw|insserv|network|ppp|rsyslog|runit|sv\/)/u;
/** The list of changes covers these places, or the times of their files say nothing. */
const LISTED = /^\/(?:etc|usr|lib|s?bin|run|nix)\//u;
const isWithin = (path: string, root: string): boolean => path === root || path.startsWith(`${root}/`);
/** systemd lists a drop-in only after a reload. */
const dropInFolder = ({ id }: UnitFiles): string => `/etc/systemd/system/${id}.d`;

/** The paths of which a command has said this: "find: '/etc/redis': Permission denied". */
const pathsWith = (error: string, { errors }: Answer<unknown>): readonly string[] =>
  errors.filter((line) => line.endsWith(error)).flatMap((line) => line.split(/[':\s]/u).filter(isPlainPath));

type Stat = { readonly changedMs: number; readonly bytes: number; readonly stamp: string };
const STAT = ['stat', '-L', '-c', '%Z,%s,%i,%n'];
const statsIn = (lines: Lines): ReadonlyMap<string, Stat> =>
  new Map(
    lines.map((stamp) => {
      const [changed, bytes, , ...path] = stamp.split(',');
      return [path.join(','), { changedMs: Number(changed) * 1000, bytes: Number(bytes), stamp }];
    }),
  );

/** Resolves with undefined if the node does not answer, or refuses. */
export const createManifestCollector = (link: Pick<Link, 'runLine'>, clock: Clock = systemClock) => {
  /** By what `stat` says: a program is large, and is read again only when it has changed. */
  let programHashes: ReadonlyMap<string | undefined, string | undefined> = new Map();

  return async (watched: readonly UnitName[], signal?: AbortSignal): Promise<Manifest | undefined> => {
    const ask: Ask = async (asked) => {
      const { status, parts, ran } = await askParts(link, asked, { timeoutMs: TIMEOUT_MS, signal });
      if (status !== 'complete' || ran.truncated) return undefined;
      return { parts, errors: linesOf(ran.stderr), isLate: ran.durationMs >= KILL_AFTER_S * 1000 };
    };

    // Those of the account have another systemd, which is not asked.
    const names = watched.filter((unit) => !isUserUnit(unit));
    if (names.length === 0) return undefined;
    const atMs = clock.now();
    const first = await ask({
      shown: [showProperties(FILE_PROPERTIES, names)],
      kernel: [['uname', '-r']],
      // In this order, a delay between the two makes a process look younger, and never a program newer.
      uptime: [['cat', '/proc/uptime']],
      date: [['date', '+%s.%N']],
      etc: [['ls', '/etc']],
    });
    if (first === undefined) return undefined;
    const { shown, etc } = first.parts;
    const [[kernel], [uptime = ''], [date = '']] = [first.parts.kernel, first.parts.uptime, first.parts.date];
    const aheadMs = clockIn([date], [atMs, clock.now()]) ?? 0;
    const blocks = blocksIn(shown).filter((lines) => parseProperties(lines).has('Id'));
    const bootMs = (Number.parseFloat(date) - Number.parseFloat(uptime)) * 1000;
    const inEtc = etc.map((name) => `/etc/${name}`).filter(isPlainPath);
    // An alias is answered with another name, so the order tells which is which. An answer may lack its end.
    const described = blocks.slice(0, names.length).map(unitFilesOf);
    if (described.length === 0) return undefined;

    const programs = unique(described.flatMap(({ program }) => program ?? []));
    const packages = await askPackages(ask, programs, inEtc);
    const units = described.map((files) => {
      const from = packages.get(files.program ?? '');
      const owned = (from?.files ?? []).filter((path) => !FOR_OTHERS.test(path)).slice(0, FILES_MAX);
      const entries = ownEntries(files, [from?.name ?? '', from?.source ?? ''], inEtc);
      return { ...files, from, roots: [...files.named, ...entries, ...owned] };
    });

    const roots = [...units.flatMap((unit) => unit.roots), ...units.map(dropInFolder)].filter(isPlainPath);
    const [stated, found] = await Promise.all([
      ask({ stats: over(programs, STAT) }),
      ask({ paths: over(roots, ['find', '-L'], ['-maxdepth', '4', '-type', 'f', '-size', '-1024k']) }),
    ]);
    if (stated === undefined || found === undefined) return undefined;
    const stats = statsIn(stated.parts.stats);
    const denied = pathsWith('Permission denied', found);
    const existing = [...found.parts.paths, ...denied]
      .filter((path) => isPlainPath(path) && !isLeftOver(path))
      .slice(0, 10 * PATHS_MAX)
      .toSorted();
    const within = (root: string): readonly string[] => existing.filter((path) => isWithin(path, root));

    const made = units.map((unit) => {
      const configuration = unique(
        existing.filter((path) => unit.roots.some((root) => isWithin(path, root))),
      );
      const unloaded = within(dropInFolder(unit)).filter((path) => path.endsWith('.conf'));
      const as = (
        role: ManifestPart['role'],
        paths: readonly (string | undefined)[],
      ): readonly ManifestPart[] =>
        paths.slice(0, FILES_MAX).flatMap((path) => (path === undefined ? [] : [{ path, role }]));
      const parts = [
        ...as('unit', [unit.unitFile]),
        ...as('drop-in', unique([...unit.dropIns, ...unloaded])),
        ...as('configuration', configuration),
        ...as('program', [unit.program]),
      ];
      const isPartial =
        found.isLate ||
        configuration.length > FILES_MAX ||
        configuration.some((path) => denied.includes(path));
      return { ...unit, parts, isPartial };
    });

    const knownHash = (path: string) => programHashes.get(stats.get(path)?.stamp);
    const isToRead = ({ path, role }: ManifestPart): boolean =>
      role !== 'program' || (!knownHash(path) && (stats.get(path)?.bytes ?? Infinity) < PROGRAM_BYTES_MAX);
    const toRead = made
      .flatMap(({ parts }) => parts.filter(isToRead))
      // If time runs out, it does so at the large ones.
      .toSorted((one, other) => Number(one.role === 'program') - Number(other.role === 'program'))
      .map(({ path }) => path);
    const paths = made.flatMap(({ parts }) => parts.map(({ path }) => path));
    const summed = await ask({ sums: over(toRead, ['sha256sum']), stats: over(paths, STAT) });
    if (summed === undefined) return undefined;
    const sums = summed.parts.sums.filter((line) => /^[\da-f]{64} {2}/u.test(line));
    const hashes = new Map(sums.map((line) => [line.slice(66), line.slice(0, HASH_CHARS)]));
    const hashOf = (path: string): string | undefined => hashes.get(path) ?? knownHash(path);
    programHashes = new Map([...stats].map(([path, { stamp }]) => [stamp, hashOf(path)]));

    const inStore = inEtc.includes('/etc/NIXOS') ? ['/nix/store', '/etc/systemd/system'] : ['/nix/store'];
    const times = statsIn(summed.parts.stats);
    const completed = (part: ManifestPart, startedMs: number): ManifestPart => {
      const { path } = part;
      const hash = hashOf(path);
      const writtenMs = (times.get(path) ?? stats.get(path))?.changedMs ?? Number.NaN;
      // Only root and the owner may read /proc/PID/exe. Nix changes the ctime when it links equal files.
      const isNewer = writtenMs > bootMs + startedMs && !inStore.some((root) => isWithin(path, root));
      return {
        ...part,
        ...(hash && { hash }),
        ...(Number.isFinite(writtenMs) && !LISTED.test(path) && { changedMs: writtenMs - aheadMs }),
        ...(isNewer && { isNewer }),
      };
    };
    const missing = pathsWith('No such file or directory', stated);
    return {
      atMs,
      ...(kernel && { kernel: sanitiseLine(kernel, 100) }),
      units: made.map((unit, index): UnitManifest => {
        const { parts, from, invocation, program = '', startedMs = Infinity, isPartial } = unit;
        return {
          unit: names[index] ?? '',
          ...(invocation && { invocation }),
          parts: parts.map((part) => completed(part, startedMs)),
          ...(from && { package: { name: from.name, version: from.version } }),
          ...(missing.includes(program) && { isProgramMissing: true }),
          ...(isPartial && { isPartial }),
        };
      }),
    };
  };
};
