/** Finds the log files of a node's services, which are in /var/log or named by the topology or by a configuration. */

import { posix } from 'node:path';
import { isFrontPage } from '../../model/checks/kinds.ts';
import type { AccessLogSetting, LogSyntax } from '../../model/server-configuration.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { isSystemOrJob, serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { readServers, type Server } from '../servers/read-servers.ts';
import type { Command } from '../systemd/parts.ts';
import type { NodeShell } from '../systemd/shell.ts';
import { familyOf, isCompressed, isNamedLikeAccessLog, type LogFile } from './follow.ts';
import {
  ANY_DAYS,
  isSafePath,
  type ListedFile,
  type Listing,
  list,
  listCommand,
  RECENT_DAYS,
} from './listing.ts';
import { configuredFormats, knownServer } from './log-formats.ts';
import { namesOf, ownerByName } from './owner.ts';

/** The units of a node that may have log files, and the paths that the topology names for them. */
export type LogOwners = Readonly<Record<'units' | 'proxies', readonly UnitName[]> & { given: Hint[] }>;
/** A clue to a unit's log files: a path, which may have `*`, or the name of an account. */
type Hint = { readonly unit: UnitName | undefined; readonly value: string };

/** A path that is known to be a log of the unit. */
export type NamedLog = {
  readonly unit: UnitName;
  readonly path: string;
  /** `content`: the file was found to hold the unit's requests. */
  readonly by: 'topology' | 'configuration' | 'content';
  /** Set if it is an access log. */
  readonly access?: AccessLogSetting & { readonly syntax: LogSyntax };
};

export const logOwners = (topology: Topology, all: readonly UnitName[]): LogOwners => {
  const serviceOf = (unit: UnitName) => serviceByUnit(topology, unit);
  const units = all.filter((unit) => serviceOf(unit) && !isSystemOrJob(serviceOf(unit)));
  const given = all.flatMap((unit) => (serviceOf(unit)?.logs ?? []).map((value) => ({ unit, value })));
  return { units, given, proxies: units.filter((unit) => serviceOf(unit)?.checks.some(isFrontPage)) };
};

/** The settings with which units and programs name their log files, where the configuration is not parsed. */
const KEYS =
  'StandardOutput|StandardError|error_log|ErrorLog|logfile|stdout_logfile|accesslog|logto|logger|output|filePath';
/** Matches a line of grep: the file, then an account, the value of a setting, or the paths that logrotate rotates. */
const HINT = new RegExp(
  String.raw`^([^:]+):(?:\s*user[\s=]+([\w-]+)|(?:\s*(?:php_\w+\[|req-)?(?:${KEYS})\b|(?<=logrotate\.d/.+)(?="?/))(.*))`,
  'iu',
);
/** An option in a command line that names a log file, such as `--access-logfile /srv/app/access.log`. */
const LOG_OPTION = /--[\w.-]{0,20}(?:logfile|logto|filepath)[ =](\/[^\s"]+)/giu;
/** Paths that are not read: devices, and the files of rsyslog, which repeat the journal. */
const NO_LOG = /^\/(?:dev|proc)\/|^\/var\/log\/(?:syslog|messages|secure|(?:auth|kern|mail|daemon|user)\.)/u;
export const isSystemLog = (path: string): boolean => NO_LOG.test(path);
const FILES_MAX = 40;
const STARTS_MAX = 100;

/** A line that names an account may also hold its password, so only lines with nothing but the name are matched. */
export const hintCommands = (folders: readonly string[]) => [
  killedAfter(2, 'grep', '-rsIiw', ...KEYS.split('|').flatMap((key) => ['-e', key]), '--', ...folders),
  killedAfter(2, 'grep', '-rsIix', '-e', String.raw`\s*user\W*\w*-*\w*\W*`, '--', ...folders),
  ['grep', '-rs', '/', '/etc/logrotate.d'],
];

const hintsIn = (line: string, units: readonly UnitName[]): readonly Hint[] => {
  const [, , account, rest = ''] = HINT.exec(line) ?? [];
  const paths = rest.match(/(?<![^\s"'=:])\/[^\s"';{]+/gu) ?? [];
  const options = [...line.matchAll(LOG_OPTION)].map(([, path = '']) => path);
  const unit = ownerByName(line.slice(0, line.indexOf(':')), units);
  return (account ? [account] : [...paths, ...options]).map((value) => ({ unit, value }));
};

/** Reads the settings in /etc. A setting belongs to the unit after which its file or folder is named. */
const readHints = async (shell: NodeShell, { units, proxies }: LogOwners) => {
  const names = [...new Set(units.flatMap(namesOf))].filter((name) => /^\w[\w.-]*$/u.test(name));
  const folders = ['systemd/system', ...names].map((name) => `/etc/${name}`);
  const { parts, ran } = await shell.parts({ all: hintCommands(folders) });
  const hints = parts.all.slice(0, 2000).flatMap((line) => hintsIn(line.slice(0, 500), units));
  // A proxy often shares its account with the application, which is the likelier writer of a file.
  const rankOf = ({ unit = '' }: Hint): number => Number(proxies.includes(unit));
  return ran.ok ? hints.toSorted((one, other) => rankOf(one) - rankOf(other)) : undefined;
};

/** Whether the file is one that `pattern` names, or a rotated generation of it. A `*` stands for part of a name. */
export const isNamedBy = (pattern: string, path: string): boolean => {
  const [start = '', ...parts] = pattern.split('*');
  if (parts.length === 0) return familyOf(path) === familyOf(start);
  const end = parts.pop() ?? '';
  const hasEnd = path.endsWith(end) || familyOf(path).endsWith(end);
  const isAsDeep = path.split('/').length >= pattern.split('/').length;
  return path.startsWith(start) && hasEnd && isAsDeep && parts.every((part) => path.includes(part));
};

const namedLogs = ({ given }: LogOwners, servers: ReadonlyMap<UnitName, Server>): readonly NamedLog[] => [
  ...given.flatMap(({ unit, value }): NamedLog | [] => (unit ? { unit, path: value, by: 'topology' } : [])),
  ...[...servers].flatMap(([unit, { configuration }]): readonly NamedLog[] => {
    if (configuration === undefined) return [];
    const { syntax, accessLogs, errorLogs } = configuration;
    const common = { unit, by: 'configuration' } as const;
    const access = accessLogs.flatMap(({ destination, ...rest }) =>
      destination.kind === 'file'
        ? { ...common, path: destination.path, access: { ...rest, destination, syntax } }
        : [],
    );
    return [...access, ...errorLogs.map((path) => ({ ...common, path }))];
  }),
];

/** The adopted files. A unit's settings for syslog give their formats. */
const adoptedLogs = ({ adopted = new Map(), servers }: HintCache): readonly NamedLog[] =>
  [...adopted].flatMap(([unit, path]): readonly NamedLog[] => {
    const { accessLogs = [], syntax } = servers?.get(unit)?.configuration ?? {};
    const settings = accessLogs.filter(({ destination }) => destination.kind === 'journal');
    const log = { unit, path, by: 'content' } as const;
    return syntax && settings.length > 0
      ? settings.map((one) => ({ ...log, access: { ...one, syntax } }))
      : [log];
  });

/** Finds the unit of a file that no configuration names by, in this order: its name, a setting, or its account. */
const guessOwner = (
  { path, account }: Pick<ListedFile, 'path' | 'account'>,
  hints: readonly Hint[],
  units: readonly UnitName[],
) => {
  const pathHints = hints.filter(({ value }) => isNamedBy(value, path));
  if (NO_LOG.test(path) || (pathHints.length === 0 && !path.startsWith('/var/log/'))) return undefined;
  const accountHints = hints.filter(({ value }) => value === account && account !== 'root');
  return ownerByName(familyOf(path), units) ?? [...pathHints, ...accountHints].find(({ unit }) => unit)?.unit;
};

/** The commands that list these paths and patterns. A path without `*` is listed even if it is old. */
const commandsFor = (paths: readonly string[], folders: readonly string[]): readonly Command[] => {
  const starts = [
    ...paths.filter((path) => !path.includes('*')).map((start) => ({ start, depth: 0 })),
    ...folders.map((pattern) => {
      const start = pattern.slice(0, pattern.lastIndexOf('/', `${pattern}*`.indexOf('*')) + 1);
      // A date in a name may also be a folder for each year and month.
      return { start, depth: Math.min(4, pattern.slice(start.length).split('/').length) };
    }),
  ].filter(({ start }) => isSafePath(start) && !/^\/(?:dev|proc)\//u.test(start));
  return [...Map.groupBy(starts, ({ depth }) => depth)].map(([depth, same]) => {
    const unique = [...new Set(same.map(({ start }) => start))].slice(0, STARTS_MAX);
    return listCommand(unique, depth, depth === 0 ? ANY_DAYS : RECENT_DAYS);
  });
};

/** A cache for one node, kept by the caller, so that /etc is searched again only when the node's units change. */
export type HintCache = {
  units?: string;
  hints?: readonly Hint[] | undefined;
  /** The running servers. The caller removes them to have them read again. */
  servers?: ReadonlyMap<UnitName, Server> | undefined;
  /** The links in /var/log that lead to the logs of a unit. */
  links?: readonly string[];
  /** By unit: the file in which `findByContent` has found its requests. */
  adopted?: Map<UnitName, string>;
};

const isInVarLog = (path: string): boolean => path.startsWith('/var/log/');

/** Lists /var/log, the links in it, and the named files in it. */
const listVarLog = async (
  shell: NodeShell,
  named: readonly string[],
  isWanted: (link: string) => boolean,
  cache: HintCache,
) => {
  const listWithLinks = () => {
    const links = cache.links?.length ? [listCommand(cache.links, 2)] : [];
    const deep = named.filter((path) => path.split('/').length > 6);
    return list(shell, [...commandsFor(named, deep), ...links, listCommand(['/var/log'], 3)]);
  };
  const first = await listWithLinks();
  const links = [...new Set(first?.links)]
    .filter((link) => isSafePath(link) && isWanted(link))
    .toSorted()
    .slice(0, STARTS_MAX);
  if (first === undefined || links.join() === (cache.links ?? []).join()) return first;
  cache.links = links;
  return listWithLinks();
};

export type FoundLogs = {
  /** The most recently written first. */
  readonly files: readonly LogFile[];
  /** The paths that should be among the files. */
  readonly named: readonly NamedLog[];
  /** By path: why it could not be listed, in the words of `find`. */
  readonly errors: Listing['errors'];
  /** The paths of log files whose names are not safe to send to the node. Not sanitised. */
  readonly oddNames: readonly string[];
  /** The files that belong to no unit. Their paths are safe to send to the node. */
  readonly unowned: readonly ListedFile[];
  /** The path of an access log that belongs to no unit, e.g. of a web server that a cluster manager starts. */
  readonly ownerless: string | undefined;
  /** Older files were left out, or the listing did not end in time. */
  readonly isCut: boolean;
  /** The node's wall clock, or 0 if it is unknown. */
  readonly nowMs: number;
};

const asLogFile = (file: ListedFile, unit: UnitName, names: readonly NamedLog[]): LogFile => {
  const settings = names.flatMap(({ access }) => access ?? []);
  const written = new Map(
    settings.flatMap(({ syntax, format }) => (format ? [[format, syntax] as const] : [])),
  );
  const isErrorLog = names.some(({ by, access }) => by === 'configuration' && !access);
  return {
    ...file,
    unit,
    settings,
    formats: [...written].flatMap(([format, syntax]) => configuredFormats(syntax, format)),
    isAccessLog: !isErrorLog && (settings.length > 0 || isNamedLikeAccessLog(file.path)),
    // Syslog mixes the requests with other lines.
    hasOtherLines: names.some(({ by }) => by === 'content'),
    isGiven: names.some(({ by }) => by === 'topology'),
  };
};

/** Assigns the listed files to their units. A file that is reached by several paths is kept once. */
const assign = (
  listings: readonly Listing[],
  named: readonly NamedLog[],
  guess: (file: ListedFile) => UnitName | undefined,
) => {
  const owned = new Map<string, LogFile>();
  const unowned: ListedFile[] = [];
  for (const file of listings.flatMap(({ files }) => files).filter(({ path }) => !isCompressed(path))) {
    const names = named.filter(({ path }) => isNamedBy(path, file.path));
    const unit = names[0]?.unit ?? guess(file);
    if (unit && (names.length > 0 || !owned.has(file.id))) owned.set(file.id, asLogFile(file, unit, names));
    else if (!unit && isSafePath(file.path)) unowned.push(file);
  }
  const { plain = [], odd = [] } = Object.groupBy(owned.values(), ({ path }) =>
    isSafePath(path) ? 'plain' : 'odd',
  );
  const newest = plain.toSorted((one, other) => other.writtenMs - one.writtenMs);
  const files = newest.filter(({ isGiven }, at) => isGiven || at < FILES_MAX);
  const isRecent = ({ writtenMs }: LogFile): boolean =>
    (listings[0]?.nowMs ?? 0) - writtenMs < RECENT_DAYS * 86_400_000;
  return {
    files,
    listed: newest,
    oddNames: odd.map(({ path }) => path).toSorted(),
    unowned,
    ownerless: unowned
      .flatMap(({ path, bytes }) => (isNamedLikeAccessLog(path) && bytes > 0 ? path : []))
      .toSorted()[0],
    isCut: newest.some((file) => !files.includes(file) && isRecent(file)),
  };
};

/** Lists a node's log files. Resolves with undefined if the node does not answer. */
export const listFiles = async (
  shell: NodeShell,
  owners: LogOwners,
  cache: HintCache = {},
): Promise<FoundLogs | undefined> => {
  const { units } = owners;
  if (cache.units !== units.join())
    Object.assign(cache, { units: units.join(), hints: undefined, servers: undefined });
  cache.hints ??= await readHints(shell, owners);
  cache.servers ??= await readServers(shell, units);
  const { hints = [], servers = new Map() } = cache;
  const named = namedLogs(owners, servers);
  const paths = named.map(({ path }) => path);
  const webServers = [...servers].flatMap(([unit, { program }]) => (knownServer([program]) ? unit : []));
  // In the folder of a web server, a file is named after a site, which may be the name of another unit.
  const guess = (file: Pick<ListedFile, 'path' | 'account'>) =>
    (isInVarLog(file.path) && ownerByName(posix.dirname(file.path), webServers)) ||
    guessOwner(file, hints, units);
  const leadsToLogs = (link: string): boolean =>
    guess({ path: link, account: '' }) !== undefined ||
    [...paths, ...hints.map(({ value }) => value)].some((path) => `${path}/`.startsWith(`${link}/`));
  const inside = await listVarLog(shell, paths.filter(isInVarLog), leadsToLogs, cache);
  if (inside === undefined) return undefined;

  // This is a command of its own, because a forced command may allow only /var/log.
  const elsewhere = paths.filter((path) => !isInVarLog(path));
  const hinted = hints.flatMap(({ unit, value }) =>
    unit && value.startsWith('/') && !isInVarLog(value) ? value : [],
  );
  const commands = commandsFor(elsewhere, [...elsewhere, ...hinted]);
  const listings = [inside, ...((commands.length > 0 && [await list(shell, commands)]) || [])];
  if (!listings.every((listing) => listing !== undefined)) return undefined;
  const { listed, isCut, ...assigned } = assign(listings, [...named, ...adoptedLogs(cache)], guess);
  return {
    ...assigned,
    // A named file that exists but is too old to be among the files is not missing.
    named: named.filter(
      ({ path }) =>
        assigned.files.some((one) => isNamedBy(path, one.path)) ||
        !listed.some((one) => isNamedBy(path, one.path)),
    ),
    errors: new Map(listings.flatMap(({ errors }) => [...errors])),
    isCut: isCut || listings.some(({ isIncomplete }) => isIncomplete),
    nowMs: inside.nowMs,
  };
};
