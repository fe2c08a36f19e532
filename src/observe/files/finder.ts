/** Finds the log files of a node's services, which are in /var/log or named by the topology or by a file in /etc. */

import { isFrontPage } from '../../model/checks/kinds.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { isSystemOrJob, serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../systemd/shell.ts';
import { isPlainPath } from '../systemd/unit-files.ts';
import { familyOf, isAccessLog, isCompressed, type LogFile } from './follow.ts';
import { namesOf, ownerByName } from './owner.ts';

/** The units of a node that may have log files, and the paths that the topology names for them. */
export type LogOwners = Readonly<Record<'units' | 'proxies', readonly UnitName[]> & { given: Hint[] }>;
/** A clue to a unit's log files: a path, whose last part may have a `*`, or the name of an account. */
type Hint = { readonly unit: UnitName | undefined; readonly value: string };

export const logOwners = (topology: Topology, all: readonly UnitName[]): LogOwners => {
  const serviceOf = (unit: UnitName) => serviceByUnit(topology, unit);
  const units = all.filter((unit) => serviceOf(unit) && !isSystemOrJob(serviceOf(unit)));
  const given = all.flatMap((unit) => (serviceOf(unit)?.logs ?? []).map((value) => ({ unit, value })));
  return { units, given, proxies: units.filter((unit) => serviceOf(unit)?.checks.some(isFrontPage)) };
};

/** The settings with which units and common programs name their log files. */
const KEYS = 'StandardOutput|StandardError|access_log|error_log|CustomLog|ErrorLog|logfile|stdout_logfile';
/** Matches a line of grep: the file, then an account, the value of a setting, or the paths that logrotate rotates. */
const HINT = new RegExp(
  String.raw`^([^:]+):(?:\s*user[\s=]+([\w-]+)|(?:\s*(?:php_\w+\[)?(?:${KEYS})\b|(?<=logrotate\.d/.+)(?="?/))(.*))`,
  'iu',
);
/** Paths that are not read: devices, and the files of rsyslog, which repeat the journal. */
const NO_LOG = /^\/(?:dev|proc)\/|^\/var\/log\/(?:syslog|messages|secure|(?:auth|kern|mail|daemon|user)\.)/u;
const FILES_MAX = 40;
const LISTED = /^(\d+:\d+) (\d{1,15}) ([\d.]{1,30}) (\S{1,5}) (\S{1,64}) (\/.*)$/u;

/** A line that names an account may also hold its password, so only lines with nothing but the name are matched. */
export const hintCommands = (folders: readonly string[]) => [
  killedAfter(2, 'grep', '-rsIiw', ...KEYS.split('|').flatMap((key) => ['-e', key]), '--', ...folders),
  killedAfter(2, 'grep', '-rsIix', '-e', String.raw`\s*user\W*\w*-*\w*\W*`, '--', ...folders),
  ['grep', '-rs', '/', '/etc/logrotate.d'],
];

/** Reads the settings in /etc. A setting belongs to the unit after which its file or folder is named. */
const readHints = async (shell: NodeShell, { units, proxies }: LogOwners) => {
  const names = [...new Set(units.flatMap(namesOf))].filter((name) => /^\w[\w.-]*$/u.test(name));
  const folders = ['systemd/system', ...names].map((name) => `/etc/${name}`);
  const { parts, ran } = await shell.parts({ all: hintCommands(folders) });
  const hints = parts.all.slice(0, 2000).flatMap((line): Hint[] => {
    const [, file = '', account, rest = ''] = HINT.exec(line.slice(0, 500)) ?? [];
    const values = account ? [account] : (rest.match(/(?<![^\s"=:])\/[^\s";{]+/gu) ?? []);
    return values.map((value) => ({ unit: ownerByName(file, units), value }));
  });
  // A proxy often shares its account with the application, which is the likelier writer of a file.
  const rankOf = ({ unit = '' }: Hint): number => Number(proxies.includes(unit));
  return ran.ok ? hints.toSorted((one, other) => rankOf(one) - rankOf(other)) : undefined;
};

/** Finds the unit of a file by, in this order: the topology, its name, a setting, or the `account` that owns it. */
const ownerOf = (path: string, account: string, hints: readonly Hint[], { units, given }: LogOwners) => {
  const namesFile = ({ value }: Hint): boolean => {
    const [start = '', end] = value.split('*');
    if (end === undefined) return familyOf(path) === familyOf(start);
    return path.startsWith(start) && familyOf(path).endsWith(end);
  };
  const [pathHints, configured] = [hints.filter(namesFile), given.find(namesFile)];
  if (!isPlainPath(path) || (!configured && NO_LOG.test(path))) return undefined;
  if (configured || (pathHints.length === 0 && !path.startsWith('/var/log/'))) return configured?.unit;
  const accountHints = hints.filter(({ value }) => value === account && account !== 'root');
  return ownerByName(familyOf(path), units) ?? [...pathHints, ...accountHints].find(({ unit }) => unit)?.unit;
};

/** Lists the regular files written in the last two days. Each readable file is followed by the line `readable`. */
export const listCommand = (folders: readonly string[], depth: string) =>
  killedAfter(
    2,
    ...['find', '-H', ...folders, '-maxdepth', depth, '-name', 'journal', '-prune', '-o', '-type', 'f'],
    ...['-mtime', '-2', '-printf', '%D:%i %s %T@ %Tz %u %p\\n', '-readable', '-printf', 'readable\\n'],
  );

/** A cache for one node, kept by the caller, so that /etc is searched again only when the node's units change. */
export type HintCache = { units?: string; hints?: readonly Hint[] | undefined };

/**
 * Lists a node's log files, the most recently written first. `nowMs` is the node's wall clock, or 0 if it is unknown.
 * `isCut` means that older files were left out. Resolves with undefined if the node does not answer.
 */
export const listFiles = async (shell: NodeShell, owners: LogOwners, cache: HintCache = {}) => {
  if (cache.units !== owners.units.join() || !cache.hints) cache.hints = await readHints(shell, owners);
  cache.units = owners.units.join();
  const { hints = [] } = cache;
  const folders = new Set(
    [...owners.given, ...hints].map(({ value }) => value.slice(0, value.lastIndexOf('/') + 1)),
  );
  const outside = [...folders].filter((one) => isPlainPath(one) && !/^\/(?:var\/log|dev)\//u.test(one));
  const files = [listCommand(['/var/log'], '3')];
  const { parts, ran } = await shell.parts({ files, date: [['date', '+%s.%N']] }, { isShared: true });
  if (!ran.ok) return undefined;
  // This is a command of its own, because a forced command may allow only /var/log.
  const command = { files: [listCommand(outside.slice(0, 20), '1')] };
  const more = outside.length > 0 ? await shell.parts(command, { isShared: true }) : undefined;
  const errors = `${ran.stderr}\n${more?.ran.ok ? more.ran.stderr : ''}`;
  // A folder that the account may not open counts as one unreadable file.
  const deniedFolders = [...errors.matchAll(/^find: \W(\/\S+)\W: Permission denied$/gmu)];
  const lines = [
    ...parts.files,
    ...(more?.parts.files ?? []),
    ...deniedFolders.map(([, path], at) => `0:${at} 0 0 - - ${path}`),
  ];
  const ownerless: string[] = [];
  const found = lines.flatMap((line, at): LogFile | [] => {
    const [, id, bytes, written, zone = '', account = '', path = ''] = LISTED.exec(line) ?? [];
    const unit = id && !isCompressed(path) && ownerOf(path, account, hints, owners);
    if (unit === undefined && isAccessLog(path) && isPlainPath(path) && bytes !== '0') ownerless.push(path);
    const file = { path, zone, bytes: Number(bytes), writtenMs: Number(written) * 1000 };
    return id && unit ? { ...file, id, unit, isReadable: lines[at + 1] === 'readable' } : [];
  });
  const newest = found.toSorted((one, other) => other.writtenMs - one.writtenMs).slice(0, FILES_MAX);
  return {
    files: newest,
    /** The path of an access log that belongs to no unit, e.g. of a web server that a cluster manager starts. */
    ownerless: ownerless.toSorted()[0],
    isCut: found.length > FILES_MAX,
    nowMs: Math.round(Number.parseFloat(parts.date[0] ?? '') * 1000) || 0,
  };
};
