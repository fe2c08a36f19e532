/**
 * Finds the log files of a node's services, and the unit that each belongs to. A "named" log is one whose path is in
 * the topology or in a web server's configuration. The unit of any other file is guessed from its name, or from hints
 * that grep finds in /etc.
 */

import { posix } from 'node:path';
import { unrotatedPath } from '../../logs/file-lines.ts';
import { isFrontPage } from '../../model/checks/kinds.ts';
import { isContainer } from '../../model/containers.ts';
import { isReactiveDaemon, osDaemonsAmong } from '../../model/os-units.ts';
import type { AccessLogSetting, LogSyntax } from '../../model/server-configuration.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { isSystemOrJob, serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Command } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { readServers, type Server } from '../servers/read-servers.ts';
import { isCompressed, isNamedLikeAccessLog, type LogFile } from './follow.ts';
import {
  ANY_DAYS,
  isSafePath,
  type ListedFile,
  type Listing,
  listCommand,
  RECENT_DAYS,
  runListing,
} from './listing.ts';
import { configuredFormats, knownServer } from './log-formats.ts';
import { fileNamesOfUnit, ownerByName } from './owner.ts';

/**
 * The units of a node that may have log files, and the paths that the topology names for them. `proxies` are the units
 * whose service has a check of a site's front page. `daemons` belong to the operating system, and own only the files in
 * /var/log that are named after them.
 */
export type LogOwners = Readonly<
  Record<'units' | 'proxies', readonly UnitName[]> & { topologyPaths: Hint[]; daemons?: readonly UnitName[] }
>;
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

export const logOwners = (topology: Topology, watchedUnits: readonly UnitName[]): LogOwners => {
  const serviceOf = (unit: UnitName) => serviceByUnit(topology, unit);
  const units = watchedUnits.filter(
    (unit) => !isContainer(unit) && serviceOf(unit) && !isSystemOrJob(serviceOf(unit)),
  );
  const topologyPaths = watchedUnits.flatMap((unit) =>
    (serviceOf(unit)?.logs ?? []).map((value) => ({ unit, value })),
  );
  return {
    units,
    topologyPaths,
    daemons: osDaemonsAmong(topology, watchedUnits),
    proxies: units.filter((unit) => serviceOf(unit)?.checks.some(isFrontPage)),
  };
};

/** The settings with which units and programs name their log files, where the configuration is not parsed. */
const LOG_SETTINGS =
  'StandardOutput|StandardError|error_log|ErrorLog|logfile|stdout_logfile|accesslog|logto|logger|output|filePath';
/** `User=app` or `user app;`. Captures the account. */
const ACCOUNT_SETTING = String.raw`\s*user[\s=]+([\w-]+)`;
/** The name of a log setting, also in PHP's `php_admin_value[error_log]` and uWSGI's `req-logger`. */
const LOG_SETTING_NAME = String.raw`\s*(?:php_\w+\[|req-)?(?:${LOG_SETTINGS})\b`;
/** The start of a line that lists paths in a file of logrotate. */
const BEFORE_ROTATED_PATHS = String.raw`(?<=logrotate\.d/.+)(?="?/)`;
/** Matches a line of grep. Captures the file, and then either an account or a text with paths. */
const HINT = new RegExp(
  `^([^:]+):(?:${ACCOUNT_SETTING}|(?:${LOG_SETTING_NAME}|${BEFORE_ROTATED_PATHS})(.*))`,
  'iu',
);
/** An absolute path at the start of a word, or after a quote, `=` or `:`. */
const PATH_IN_SETTING = /(?<![^\s"'=:])\/[^\s"';{]+/gu;
/** An option in a command line that names a log file, such as `--access-logfile /srv/app/access.log`. */
const LOG_OPTION = /--[\w.-]{0,20}(?:logfile|logto|filepath)[ =](\/[^\s"]+)/giu;
/** Paths that are not read: devices, and the files of rsyslog, which repeat the journal. */
const IGNORED_PATH =
  /^\/(?:dev|proc)\/|^\/var\/log\/(?:syslog|messages|secure|(?:auth|cron|kern|mail|daemon|user)\.)/u;
export const isSystemLog = (path: string): boolean => IGNORED_PATH.test(path);
const FILES_MAX = 40;
const HINT_LINES_MAX = 2000;
const HINT_CHARS_MAX = 500;
/** How many levels of /var/log are listed. */
const VAR_LOG_DEPTH = 3;

/** The maximum number of starting points in one `find` command. */
const STARTS_MAX = 100;

/** These match whole lines. A line that names an account may also hold its password, so it must have nothing else. */
const HINT_PATTERNS = [
  ...LOG_SETTINGS.split('|').map((key) => String.raw`.*\b${key}\b.*`),
  String.raw`\s*user\W*\w*-*\w*\W*`,
];

/** The commands that search for log settings, accounts and rotated paths. */
export const hintCommands = (folders: readonly string[]) => [
  withKillTimeout(
    2,
    'grep',
    '-rsIix',
    ...HINT_PATTERNS.flatMap((pattern) => ['-e', pattern]),
    '--',
    ...folders,
  ),
  ['grep', '-rs', '/', '/etc/logrotate.d'],
];

const hintsIn = (line: string, units: readonly UnitName[]): readonly Hint[] => {
  const [, , account, value = ''] = HINT.exec(line) ?? [];
  const paths = value.match(PATH_IN_SETTING) ?? [];
  const options = [...line.matchAll(LOG_OPTION)].map(([, path = '']) => path);
  const unit = ownerByName(line.slice(0, line.indexOf(':')), units);
  return (account ? [account] : [...paths, ...options]).map((value) => ({ unit, value }));
};

/** Reads the settings in /etc. A setting belongs to the unit after which its file or folder is named. */
const readHints = async (shell: NodeShell, { units, proxies }: LogOwners) => {
  const names = [...new Set(units.flatMap(fileNamesOfUnit))].filter((name) => /^\w[\w.-]*$/u.test(name));
  const folders = ['systemd/system', ...names].map((name) => `/etc/${name}`);
  const { parts, result } = await shell.parts({ all: hintCommands(folders) });
  const hints = parts.all
    .slice(0, HINT_LINES_MAX)
    .flatMap((line) => hintsIn(line.slice(0, HINT_CHARS_MAX), units));
  // A proxy often shares its account with the application, which is the likelier writer of a file.
  const rankOf = ({ unit = '' }: Hint): number => Number(proxies.includes(unit));
  return result.ok ? hints.toSorted((a, b) => rankOf(a) - rankOf(b)) : undefined;
};

/** Whether the file is one that `pattern` names, or a rotated generation of it. A `*` stands for part of a name. */
export const isNamedBy = (pattern: string, path: string): boolean => {
  const [start = '', ...parts] = pattern.split('*');
  if (parts.length === 0) return unrotatedPath(path) === unrotatedPath(start);
  const end = parts.pop() ?? '';
  const hasEnd = path.endsWith(end) || unrotatedPath(path).endsWith(end);
  const isAsDeep = path.split('/').length >= pattern.split('/').length;
  return path.startsWith(start) && hasEnd && isAsDeep && parts.every((part) => path.includes(part));
};

const namedLogs = (
  { topologyPaths }: LogOwners,
  servers: ReadonlyMap<UnitName, Server>,
): readonly NamedLog[] => [
  ...topologyPaths.flatMap(({ unit, value }): NamedLog | [] =>
    unit ? { unit, path: value, by: 'topology' } : [],
  ),
  ...[...servers].flatMap(([unit, { configuration }]): readonly NamedLog[] => {
    if (configuration === undefined) return [];
    const { syntax, accessLogs, errorLogs } = configuration;
    const common = { unit, by: 'configuration' } as const;
    const access = accessLogs.flatMap(({ destination, ...setting }) =>
      destination.kind === 'file'
        ? { ...common, path: destination.path, access: { ...setting, destination, syntax } }
        : [],
    );
    return [...access, ...errorLogs.map((path) => ({ ...common, path }))];
  }),
];

/** The files that were assigned to a unit by their content. The unit's settings for syslog give their formats. */
const logsFoundByContent = ({ pathsByContent = new Map(), servers }: LogFinderCache): readonly NamedLog[] =>
  [...pathsByContent].flatMap(([unit, path]): readonly NamedLog[] => {
    const { accessLogs = [], syntax } = servers?.get(unit)?.configuration ?? {};
    const settings = accessLogs.filter(({ destination }) => destination.kind === 'journal');
    const log = { unit, path, by: 'content' } as const;
    return syntax && settings.length > 0
      ? settings.map((setting) => ({ ...log, access: { ...setting, syntax } }))
      : [log];
  });

/** Finds the unit of a file that no configuration names by, in this order: its name, a setting, or its account. */
const guessOwner = (
  { path, account }: Pick<ListedFile, 'path' | 'account'>,
  hints: readonly Hint[],
  units: readonly UnitName[],
) => {
  const pathHints = hints.filter(({ value }) => isNamedBy(value, path));
  if (isSystemLog(path) || (pathHints.length === 0 && !isInVarLog(path))) return undefined;
  const accountHints = hints.filter(({ value }) => value === account && account !== 'root');
  return (
    ownerByName(unrotatedPath(path), units) ?? [...pathHints, ...accountHints].find(({ unit }) => unit)?.unit
  );
};

/**
 * The commands that list files. Each of `paths` without a `*` is listed even if it is old. For each of `patterns`, the
 * recent files in its last folder before any `*` are listed.
 */
const commandsFor = (paths: readonly string[], patterns: readonly string[]): readonly Command[] => {
  const starts = [
    ...paths.filter((path) => !path.includes('*')).map((start) => ({ start, depth: 0 })),
    ...patterns.map((pattern) => {
      const [fixedPrefix = ''] = pattern.split('*', 1);
      const start = fixedPrefix.slice(0, fixedPrefix.lastIndexOf('/') + 1);
      // A date in a name may also be a folder for each year and month.
      return { start, depth: Math.min(4, pattern.slice(start.length).split('/').length) };
    }),
  ].filter(({ start }) => isSafePath(start) && !/^\/(?:dev|proc)\//u.test(start));
  return [...Map.groupBy(starts, ({ depth }) => depth)].map(([depth, group]) => {
    const unique = [...new Set(group.map(({ start }) => start))].slice(0, STARTS_MAX);
    return listCommand(unique, depth, depth === 0 ? ANY_DAYS : RECENT_DAYS);
  });
};

/** A cache for one node, kept by the caller, so that /etc is searched again only when the node's units change. */
export type LogFinderCache = {
  /** The comma-separated units for which `hints` and `servers` were read. */
  units?: string;
  hints?: readonly Hint[] | undefined;
  /** The running servers. The caller removes them to have them read again. */
  servers?: ReadonlyMap<UnitName, Server> | undefined;
  /** The links in /var/log that lead to the logs of a unit. */
  symlinks?: readonly string[];
  /** By unit: the file in which `findByContent` has found its requests. */
  pathsByContent?: Map<UnitName, string>;
};

const isInVarLog = (path: string): boolean => path.startsWith('/var/log/');

/**
 * Lists /var/log, the links in it, and the named files in it. The listing is repeated if the wanted links differ from
 * the cached ones.
 */
const listVarLog = async (
  shell: NodeShell,
  namedPaths: readonly string[],
  isWanted: (link: string) => boolean,
  cache: LogFinderCache,
) => {
  const listWithLinks = () => {
    const links = cache.symlinks?.length ? [listCommand(cache.symlinks, 2)] : [];
    const deepPaths = namedPaths.filter(
      (path) => path.slice('/var/log/'.length).split('/').length > VAR_LOG_DEPTH,
    );
    return runListing(shell, [
      ...commandsFor(namedPaths, deepPaths),
      ...links,
      listCommand(['/var/log'], VAR_LOG_DEPTH),
    ]);
  };
  const listing = await listWithLinks();
  const links = [...new Set(listing?.symlinks)]
    .filter((link) => isSafePath(link) && isWanted(link))
    .toSorted()
    .slice(0, STARTS_MAX);
  if (listing === undefined || links.join() === (cache.symlinks ?? []).join()) return listing;
  cache.symlinks = links;
  return listWithLinks();
};

export type FoundLogs = {
  /** The most recently written first. */
  readonly files: readonly LogFile[];
  /** The paths that should be among the files. */
  readonly expectedLogs: readonly NamedLog[];
  /** By path: why it could not be listed, in the words of `find`. */
  readonly errors: Listing['errors'];
  /** The paths of log files whose names are not safe to send to the node. Not sanitised. */
  readonly unsafePaths: readonly string[];
  /** The files that belong to no unit. Their paths are safe to send to the node. */
  readonly unowned: readonly ListedFile[];
  /** The path of an access log that belongs to no unit, e.g. of a web server that a cluster manager starts. */
  readonly unownedAccessLog: string | undefined;
  /** Older files were left out, or the listing did not end in time. */
  readonly isTruncated: boolean;
  /** The node's wall clock, or 0 if it is unknown. */
  readonly nowMs: number;
};

/** Adds the unit and the log settings to a file. `mentions` are the named logs that match its path. */
const asLogFile = (file: ListedFile, unit: UnitName, mentions: readonly NamedLog[]): LogFile => {
  const settings = mentions.flatMap(({ access }) => access ?? []);
  const syntaxByFormat = new Map(
    settings.flatMap(({ syntax, format }) => (format ? [[format, syntax] as const] : [])),
  );
  const isErrorLog = mentions.some(({ by, access }) => by === 'configuration' && !access);
  return {
    ...file,
    unit,
    settings,
    formats: [...syntaxByFormat].flatMap(([format, syntax]) => configuredFormats(syntax, format)),
    isAccessLog: !isErrorLog && (settings.length > 0 || isNamedLikeAccessLog(file.path)),
    // Syslog mixes the requests with other lines.
    hasOtherLines: mentions.some(({ by }) => by === 'content'),
    isInTopology: mentions.some(({ by }) => by === 'topology'),
  };
};

const daemonOf = ({ path }: ListedFile, daemons: readonly UnitName[]): UnitName | undefined =>
  isInVarLog(path) && !isSystemLog(path) ? ownerByName(unrotatedPath(path), daemons) : undefined;

/** The requests to a daemon of the operating system, such as CUPS, are not those of the cluster's users. */
const isWorthReading = ({ path, bytes }: ListedFile, daemon: UnitName): boolean =>
  bytes > 0 && !isNamedLikeAccessLog(path) && !isReactiveDaemon(daemon);

/**
 * Assigns the listed files to their units. A file that is reached by several paths is kept once. `ownedFiles` also has
 * the files beyond `FILES_MAX`.
 */
const assignToUnits = (
  listings: readonly Listing[],
  expectedLogs: readonly NamedLog[],
  guessUnit: (file: ListedFile) => UnitName | undefined,
  daemons: readonly UnitName[],
) => {
  const filesById = new Map<string, LogFile>();
  const unowned: ListedFile[] = [];
  for (const file of listings.flatMap(({ files }) => files).filter(({ path }) => !isCompressed(path))) {
    const mentions = expectedLogs.filter(({ path }) => isNamedBy(path, file.path));
    const serviceUnit = mentions[0]?.unit ?? guessUnit(file);
    const daemon = serviceUnit ? undefined : daemonOf(file, daemons);
    if (daemon && !isWorthReading(file, daemon)) continue;
    const unit = serviceUnit ?? daemon;
    if (unit && (mentions.length > 0 || !filesById.has(file.id)))
      filesById.set(file.id, asLogFile(file, unit, mentions));
    else if (!unit && isSafePath(file.path)) unowned.push(file);
  }
  const { safe = [], unsafe = [] } = Object.groupBy(filesById.values(), ({ path }) =>
    isSafePath(path) ? 'safe' : 'unsafe',
  );
  const newestFirst = safe.toSorted((a, b) => b.writtenMs - a.writtenMs);
  const files = newestFirst.filter(({ isInTopology }, index) => isInTopology || index < FILES_MAX);
  const isRecent = ({ writtenMs }: LogFile): boolean =>
    (listings[0]?.nowMs ?? 0) - writtenMs < RECENT_DAYS * 86_400_000;
  return {
    files,
    ownedFiles: newestFirst,
    unsafePaths: unsafe.map(({ path }) => path).toSorted(),
    unowned,
    unownedAccessLog: unowned
      .flatMap(({ path, bytes }) => (isNamedLikeAccessLog(path) && bytes > 0 ? path : []))
      .toSorted()[0],
    omitsRecentFile: newestFirst.some((file) => !files.includes(file) && isRecent(file)),
  };
};

/** Returns a function that guesses the unit of a file that nothing names. */
const createOwnerGuesser = (
  servers: ReadonlyMap<UnitName, Server>,
  hints: readonly Hint[],
  units: readonly UnitName[],
) => {
  const webServers = [...servers].flatMap(([unit, { program }]) => (knownServer([program]) ? unit : []));
  // In the folder of a web server, a file is named after a site, which may be the name of another unit.
  return (file: Pick<ListedFile, 'path' | 'account'>) =>
    (isInVarLog(file.path) && ownerByName(posix.dirname(file.path), webServers)) ||
    guessOwner(file, hints, units);
};

const commandsOutsideVarLog = (namedPaths: readonly string[], hints: readonly Hint[]): readonly Command[] => {
  const outsidePaths = namedPaths.filter((path) => !isInVarLog(path));
  const hintedPaths = hints.flatMap(({ unit, value }) =>
    unit && value.startsWith('/') && !isInVarLog(value) ? value : [],
  );
  return commandsFor(outsidePaths, [...outsidePaths, ...hintedPaths]);
};

const searchedConnections = new WeakSet<object>();

/** Lists a node's log files. Resolves with undefined if the node does not answer. */
export const listLogFiles = async (
  shell: NodeShell,
  owners: LogOwners,
  cache: LogFinderCache = {},
): Promise<FoundLogs | undefined> => {
  const { units } = owners;
  // Discovery has just looked at the configuration files when the first search on a connection begins.
  const isFirstSearch = !searchedConnections.has(shell.key);
  searchedConnections.add(shell.key);
  const hasNewUnits = cache.units !== units.join();
  if (hasNewUnits) Object.assign(cache, { units: units.join(), hints: undefined, servers: undefined });
  [cache.hints, cache.servers] = await Promise.all([
    cache.hints ?? readHints(shell, owners),
    cache.servers ?? readServers(shell, units, isFirstSearch),
  ]);
  const { hints = [], servers = new Map() } = cache;
  const expectedLogs = namedLogs(owners, servers);
  const paths = expectedLogs.map(({ path }) => path);
  const guessUnit = createOwnerGuesser(servers, hints, units);
  const leadsToLogs = (link: string): boolean =>
    guessUnit({ path: link, account: '' }) !== undefined ||
    [...paths, ...hints.map(({ value }) => value)].some((path) => `${path}/`.startsWith(`${link}/`));
  const varLogListing = await listVarLog(shell, paths.filter(isInVarLog), leadsToLogs, cache);
  if (varLogListing === undefined) return undefined;

  // This is a command of its own, because a forced command may allow only /var/log.
  const commands = commandsOutsideVarLog(paths, hints);
  const listings = commands.length > 0 ? [varLogListing, await runListing(shell, commands)] : [varLogListing];
  if (!listings.every((listing) => listing !== undefined)) return undefined;
  const { ownedFiles, omitsRecentFile, ...assignment } = assignToUnits(
    listings,
    [...expectedLogs, ...logsFoundByContent(cache)],
    guessUnit,
    owners.daemons ?? [],
  );
  return {
    ...assignment,
    // A named file that exists but is too old to be among the files is not missing.
    expectedLogs: expectedLogs.filter(
      ({ path }) =>
        assignment.files.some((file) => isNamedBy(path, file.path)) ||
        !ownedFiles.some((file) => isNamedBy(path, file.path)),
    ),
    errors: new Map(listings.flatMap(({ errors }) => [...errors])),
    isTruncated: omitsRecentFile || listings.some(({ isIncomplete }) => isIncomplete),
    nowMs: varLogListing.nowMs,
  };
};
