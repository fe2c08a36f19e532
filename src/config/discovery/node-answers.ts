/**
 * The questions that find out what runs on a node, and their answers. They need no rights and change nothing: a socket
 * that would start a service is not touched. Pure.
 */
import { isIP } from 'node:net';
import { managerByDropIns } from '../../model/managers.ts';
import type { ManagerName } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { killedAfter, remoteCommand, remoteSequence } from '../../model/text/shell-quote.ts';
import { userUnit } from '../../model/topology/service-units.ts';
import { linesOf, type Properties, parseProperties } from '../../observe/systemd/show.ts';
import { isUnitName } from '../topology/names.ts';

export type FoundUnit = {
  readonly unit: string;
  readonly description: string;
  readonly type?: string;
  /** `loaded`, `not-found`, `masked` … */
  readonly load: string;
  readonly active: string;
  /** Whether it starts at boot: `enabled`, `disabled`, `static` … */
  readonly unitFile: string;
  /** The cluster manager whose drop-in it has. */
  readonly manager?: ManagerName;
  /** It has run since the host was booted, and may run now. */
  readonly hasRun: boolean;
  /** It stays active after its process has ended, unless that fails. */
  readonly remains: boolean;
  /** It ended by itself, soon and without an error: it has done its work, whatever its type is. */
  readonly isDone: boolean;
  /** The path of its unit file. */
  readonly file: string;
  /** The files of systemd's own units are in `/etc`, too, as on NixOS. */
  readonly areAllInEtc?: true;
  /** A call on the bus starts it, and no target does. It may end when it is idle. */
  readonly isOnDemand?: true;
  /** Nothing wants it, or only the desktop does. */
  readonly isUnwanted?: true;
  /** What a generator made that file from: the description of a container, a script of `/etc/init.d`. */
  readonly source: string;
  /** The name of the program that it starts: `etcd`. */
  readonly program: string;
  /** Where it keeps its data, as far as the owners of the folders in `/var/lib` tell. */
  readonly dataFolder?: string;
  readonly isTransient: boolean;
  /** The timers, sockets and paths that start it. */
  readonly triggers: readonly string[];
  /** systemd did not start it, because a `Condition…=` says that it has no work here. */
  readonly isSkipped: boolean;
  readonly requires: readonly string[];
  readonly wants: readonly string[];
  readonly after: readonly string[];
  /** How long its last start took, ms; undefined for units that are active at once. */
  readonly startMs?: number;
};

export type HostPort = { readonly host: string; readonly port: number };
export type Listener = HostPort & { readonly unit: string; readonly protocol: 'tcp' | 'udp' };
/** An open connection of a unit. It may be either end of it. */
export type Connection = Ends & { readonly unit: string };
export type Ends = { readonly local: HostPort; readonly peer: HostPort };

const OWNERS = 'plasmatop:owners';
const UNITS = 'plasmatop:units';
const ADDRESSES = 'plasmatop:addresses';
const OPEN = 'plasmatop:open';
const LISTENERS = 'plasmatop:listeners';
const CONNECTIONS = 'plasmatop:connections';
const CLOSED = 'plasmatop:closed';
const END = 'plasmatop:end';

const PROPERTIES = [
  ...['Id', 'Description', 'Type', 'LoadState', 'ActiveState', 'UnitFileState', 'FragmentPath', 'Transient'],
  ...['Requires', 'BindsTo', 'Wants', 'TriggeredBy', 'ConditionResult', 'ConditionTimestampMonotonic'],
  ...['InactiveExitTimestampMonotonic', 'ActiveEnterTimestampMonotonic', 'ExecMainCode', 'ExecMainStatus'],
  ...['ExecMainStartTimestampMonotonic', 'ExecMainExitTimestampMonotonic', 'SourcePath', 'RemainAfterExit'],
  ...['ExecStart', 'User', 'After', 'WantedBy', 'ActiveExitTimestampMonotonic', 'DropInPaths'],
];

/**
 * Lists who owns the folders in which services keep data, and the services that systemd has loaded: those that run,
 * failed or should start at boot. Without `--all`, a pattern matches no inactive unit.
 */
export const unitsQuestion = remoteSequence([
  ['echo', OWNERS],
  [
    // It follows links, and would hang where one leads to a silent file server.
    ...killedAfter(2, 'find', '-L', '/var/lib', '-mindepth', '1', '-maxdepth', '1'),
    ...['-type', 'd', '-printf', '%u %p\\n'],
  ],
  // Some programs change to their account by themselves.
  ['ps', '-e', '-o', 'user:32,unit:256'],
  ['echo', UNITS],
  ['systemctl', 'show', '--all', '-p', PROPERTIES.join(','), '--', '*.service'],
  ['echo', END],
]);

/**
 * The same for the systemd of the account that logs in. On one line, because csh allows no line feed in quotes; a login
 * without PAM does not set XDG_RUNTIME_DIR.
 */
export const userUnitsQuestion = remoteCommand([
  ...['sh', '-c'],
  [
    'if [ -z "$XDG_RUNTIME_DIR" ]; then export XDG_RUNTIME_DIR="/run/user/$(id -u)"; fi',
    `echo ${UNITS}; systemctl --user show --all -p ${PROPERTIES.join(',')} -- "*.service"; echo ${END}`,
  ].join('; '),
]);

const listing = (...which: readonly string[]) => [
  ['echo', UNITS],
  ['systemctl', 'list-units', ...which, '--plain', '--full', '--no-legend', '--no-pager'],
  ['echo', OPEN],
  ['ss', '-H', '-n', '-l', '-t'],
  ['echo', END],
];

/** A short question, asked often: the long ones follow only when something new runs or listens. */
export const runningQuestion = remoteSequence(listing('--type=service', '--state=active,failed'));

const SOCKETS = ['ss', '-H', '-n', '--cgroup'];

/**
 * Lists the node's addresses, who listens on which port, who is connected to whom at this moment, and the connections of
 * the last minute. Of those, nobody knows the owner any more.
 */
export const socketsQuestion = remoteSequence([
  ['echo', ADDRESSES],
  ['ip', '-o', 'addr', 'show'],
  // Works also where ss has no --cgroup.
  ['echo', OPEN],
  ['ss', '-H', '-n', '-l', '-t'],
  ['echo', LISTENERS],
  [...SOCKETS, '-l', '-t', '-u'],
  ['echo', CONNECTIONS],
  [...SOCKETS, '-t', 'state', 'established'],
  ['echo', CLOSED],
  ['ss', '-H', '-n', '-t', 'state', 'time-wait'],
  ['echo', END],
]);

const MOMENTS = 10;
/** Linux refuses a command line of 128 KiB. */
const LINE_CHARS = 100_000;

/**
 * Lists the connections to these addresses ten times within a second: some, such as the health checks of a load
 * balancer, are open for milliseconds only. Where there are hundreds of nodes, it does so less often.
 */
export const connectionsQuestion = (addresses: readonly string[]): string => {
  // Each container gives its host one more link-local address, and a command line has an end.
  const known = [...new Set(addresses)].flatMap((address) => {
    const version = /^fe80:/iu.test(address) ? 0 : isIP(address);
    return version === 0 ? [] : [`dst ${version === 6 ? `[${address}]` : address}`];
  });
  let chars = 0;
  const fitting = known.filter(({ length }) => {
    chars += length + ' or '.length;
    return chars < LINE_CHARS;
  });
  const filter = `( ${fitting.join(' or ')} )`;
  const list = [...SOCKETS, '-t', 'state', 'established', filter];
  const length = Math.max(1, Math.min(MOMENTS, Math.floor(LINE_CHARS / filter.length)));
  const moments = Array.from({ length }, () => [list, ['sleep', '0.1']]).flat();
  return remoteSequence([['echo', CONNECTIONS], ...moments, ['echo', END]]);
};

/** The lines between two marks; undefined when the answer was cut off. Login scripts may print something before. */
const partOf = (lines: readonly string[], from: string, to: string): readonly string[] | undefined => {
  const first = lines.indexOf(from);
  const last = lines.indexOf(to, first);
  return first === -1 || last === -1 ? undefined : lines.slice(first + 1, last);
};

const WORD_CHARS = 200;

const namesIn = (value = ''): readonly string[] => value.split(' ').filter((name) => isUnitName(name));

/** A server that somebody stops has mostly run for longer. */
const SHORT_RUN_US = 60_000_000;
/** The code of systemd for a process that ended by itself, not by a signal. */
const EXITED = '1';

const isDone = (properties: Properties): boolean => {
  const [beganUs, endedUs] = ['ExecMainStartTimestampMonotonic', 'ExecMainExitTimestampMonotonic'].map(
    (key) => Number(properties.get(key)),
  );
  const ranUs = (endedUs ?? 0) - (beganUs ?? 0);
  // A unit that is stopped ceases to be active before its process ends, and many servers then exit with 0.
  const leftUs = Number(properties.get('ActiveExitTimestampMonotonic'));
  const wasStopped = leftUs > (beganUs ?? 0) && leftUs < (endedUs ?? 0);
  return (
    !wasStopped &&
    properties.get('RemainAfterExit') !== 'yes' &&
    properties.get('ActiveState') === 'inactive' &&
    properties.get('ExecMainCode') === EXITED &&
    properties.get('ExecMainStatus') === '0' &&
    ranUs >= 0 &&
    ranUs < SHORT_RUN_US
  );
};

/** The folders in `/var/lib` by the account that owns them. */
type Owners = ReadonlyMap<string, readonly string[]>;

const ownersIn = (lines: readonly string[]): Owners => {
  const owned = lines.flatMap((line) => {
    const [, owner, folder] = /^([\w.-]+) (\/var\/lib\/[\w.-]+)$/u.exec(line) ?? [];
    return owner === undefined || folder === undefined ? [] : [{ owner, folder }];
  });
  const byOwner = Map.groupBy(owned, ({ owner }) => owner);
  return new Map([...byOwner].map(([owner, all]) => [owner, all.map(({ folder }) => folder).toSorted()]));
};

/** Of `mysql` and `mysql-files` the first. Accounts such as root and www-data own folders of several programs. */
const folderOf = (user: string, owners: Owners): string | undefined => {
  const [first, ...others] = owners.get(user) ?? [];
  return first !== undefined && others.every((other) => other.startsWith(first)) ? first : undefined;
};

/** The account of each unit whose processes all have the same one, unless that is root. */
const accountsIn = (lines: readonly string[]): ReadonlyMap<string, string> => {
  const accounts = new Map<string, string>();
  for (const line of lines) {
    const [user = '', unit = ''] = line.trim().split(/\s+/u);
    accounts.set(unit, user !== 'root' && (accounts.get(unit) ?? user) === user ? user : '');
  }
  return accounts;
};

const unitOf = (
  properties: Properties,
  owners: Owners,
  accounts?: ReadonlyMap<string, string>,
): FoundUnit | undefined => {
  const get = (key: string): string => sanitiseLine(properties.get(key) ?? '', WORD_CHARS);
  const unit = get('Id');
  if (!isUnitName(unit)) return undefined;
  const [beganUs, readyUs] = ['InactiveExitTimestampMonotonic', 'ActiveEnterTimestampMonotonic'].map((key) =>
    Number(properties.get(key)),
  );
  const tookMs = ((readyUs ?? 0) - (beganUs ?? 0)) / 1000;
  return {
    unit,
    description: get('Description'),
    type: get('Type') || undefined,
    load: get('LoadState'),
    active: get('ActiveState'),
    unitFile: get('UnitFileState'),
    manager: managerByDropIns(properties.get('DropInPaths')),
    hasRun: Number(properties.get('ActiveEnterTimestampMonotonic')) > 0,
    remains: get('RemainAfterExit') === 'yes',
    isDone: isDone(properties),
    file: get('FragmentPath'),
    ...(get('Type') === 'dbus' && get('WantedBy') === '' && { isOnDemand: true }),
    ...(['', 'graphical.target'].includes(properties.get('WantedBy') ?? 'untold') && { isUnwanted: true }),
    source: get('SourcePath'),
    program: /^\{ path=\S*\/([^\s/;]+) ;/u.exec(get('ExecStart'))?.[1] ?? '',
    dataFolder: folderOf(get('User') || (accounts?.get(unit) ?? ''), owners),
    isTransient: get('Transient') === 'yes',
    isSkipped: get('ConditionResult') === 'no' && Number(properties.get('ConditionTimestampMonotonic')) > 0,
    requires: [...namesIn(properties.get('Requires')), ...namesIn(properties.get('BindsTo'))],
    wants: namesIn(properties.get('Wants')),
    after: namesIn(properties.get('After')),
    triggers: namesIn(properties.get('TriggeredBy')),
    startMs: beganUs && tookMs > 0 ? Math.round(tookMs) : undefined,
  };
};

/** A unit of which no node tells anything now. */
export const untoldUnit = (unit: string, description: string): FoundUnit | undefined => {
  const found = unitOf(
    new Map(Object.entries({ Id: 'untold.service', Description: description })),
    new Map(),
  );
  return found && { ...found, unit };
};

/** The units of one node; undefined when the answer was cut off. */
export const parseUnits = (text: string): readonly FoundUnit[] | undefined => {
  const all = linesOf(text);
  const lines = partOf(all, UNITS, END);
  if (lines === undefined) return undefined;
  const owned = partOf(all, OWNERS, UNITS) ?? [];
  const [owners, accounts] = [ownersIn(owned), accountsIn(owned)];
  const blocks: string[][] = [[]];
  for (const line of lines) {
    if (line === '') blocks.push([]);
    else blocks.at(-1)?.push(line);
  }
  const units = blocks.flatMap((block) => unitOf(parseProperties(block), owners, accounts) ?? []);
  // Every systemd has units: without any, it did not answer.
  if (units.length === 0) return undefined;
  const journal = units.find(({ unit }) => unit === 'systemd-journald.service');
  return journal?.file.startsWith('/etc/') ? units.map((unit) => ({ ...unit, areAllInEtc: true })) : units;
};

/** Where an account keeps its unit files, and where systemd puts those that it makes of descriptions of containers. */
const OF_ACCOUNT = /\/\.config\/systemd\/user\/|^\/run\/user\/\d+\/systemd\/generator\//u;

/** The units that the account itself has installed; none when it has no systemd. */
export const parseUserUnits = (text: string): readonly FoundUnit[] =>
  (parseUnits(text) ?? [])
    .filter(({ file, unitFile }) => OF_ACCOUNT.test(file) && /^(?:enabled|generated)/u.test(unitFile))
    .map((found) => ({
      ...found,
      unit: userUnit(found.unit),
      requires: found.requires.map(userUnit),
      wants: found.wants.map(userUnit),
      after: found.after.map(userUnit),
    }));

/** `[::1]:53`, `127.0.0.53%lo:53` or `*:80`. An IPv4 address that is written as IPv6 is one all the same. */
const hostPortOf = (text = ''): HostPort | undefined => {
  const [, host = '', port = ''] =
    /^\[?([0-9a-fA-F.:*]+)(?:%[\w.-]+)?\]?(?:%[\w.-]+)?:(\d+)$/u.exec(text) ?? [];
  const isPort = Number(port) >= 1 && Number(port) <= 65_535;
  return !isPort ? undefined : { host: host.replace(/^::ffff:(?=\d+\.)/iu, ''), port: Number(port) };
};

/** The service in whose control group a socket was opened: of the node, or of the own systemd of an account. */
const ownerOf = (line: string): string | undefined => {
  const group = /cgroup:(\/\S+)/u.exec(line)?.[1];
  if (group === undefined) return undefined;
  const [ofNode = '', ofAccount] = group.split(/\/user@\d+\.service\//u);
  const inside = ofAccount ?? (ofNode.startsWith('/user.slice/') ? '' : ofNode);
  const unit = inside.split('/').findLast((name) => name.endsWith('.service') && isUnitName(name));
  return unit !== undefined && ofAccount !== undefined ? userUnit(unit) : unit;
};

const endsOf = (line: string): Ends | undefined => {
  const [, , here, there] = line.trim().split(/\s+/u);
  const [local, peer] = [hostPortOf(here), hostPortOf(there)];
  return local === undefined || peer === undefined ? undefined : { local, peer };
};

const connectionOf = (line: string): Connection[] => {
  const [ends, unit] = [endsOf(line), ownerOf(line)];
  return ends === undefined || unit === undefined ? [] : [{ unit, ...ends }];
};

const portsIn = (lines: readonly string[]): readonly number[] =>
  lines.flatMap((line) => hostPortOf(line.trim().split(/\s+/u)[3])?.port ?? []);

export const runningUnit = ({ unit, active }: Pick<FoundUnit, 'unit' | 'active'>): string =>
  `${unit} ${active}`;
export const openPort = (port: number): string => `port ${port}`;

/** The answer to `runningQuestion`, as one word or two for each unit and port; undefined when it was cut off. */
export const parseRunning = (text: string): ReadonlySet<string> | undefined => {
  const lines = linesOf(text);
  const [units, open] = [partOf(lines, UNITS, OPEN), partOf(lines, OPEN, END)];
  if (!units || !open) return undefined;
  const running = units.flatMap((line) => {
    const [unit = '', , active = ''] = line.trim().split(/\s+/u);
    return isUnitName(unit) ? [runningUnit({ unit, active })] : [];
  });
  return new Set([...running, ...portsIn(open).map(openPort)]);
};

const ADDRESS = /^\d+:\s+\S+\s+inet6?\s+([0-9a-fA-F.:]+)/u;

export type FoundSockets = {
  readonly addresses: readonly string[];
  /** Those of earlier answers. Another node may have them now. */
  readonly formerAddresses?: readonly string[];
  /** The TCP ports on which anything listens. */
  readonly open: ReadonlySet<number>;
  /** Undefined when the node's `ss` cannot tell which unit a socket belongs to. */
  readonly listeners?: readonly Listener[];
  readonly connections: readonly Connection[];
  /** The connections that this node closed within the last minute. */
  readonly closed: readonly Ends[];
};

/** The sockets of one node; undefined when the answer was cut off. */
export const parseSockets = (text: string): FoundSockets | undefined => {
  const lines = linesOf(text);
  const addresses = partOf(lines, ADDRESSES, OPEN);
  const open = partOf(lines, OPEN, LISTENERS);
  const listening = partOf(lines, LISTENERS, CONNECTIONS);
  const connected = partOf(lines, CONNECTIONS, CLOSED);
  const closed = partOf(lines, CLOSED, END);
  if (!addresses || !open || !listening || !connected || !closed) return undefined;
  const listeners = listening.flatMap((line): Listener[] => {
    const [protocol, , , , local] = line.trim().split(/\s+/u);
    const [at, unit] = [hostPortOf(local), ownerOf(line)];
    return at === undefined || unit === undefined
      ? []
      : [{ ...at, unit, protocol: protocol === 'udp' ? 'udp' : 'tcp' }];
  });
  return {
    addresses: addresses.flatMap((line) => ADDRESS.exec(line)?.[1] ?? []),
    open: new Set(portsIn(open)),
    // Where the kernel mixes both kinds of control groups, each owner is `unreachable`.
    listeners: listening.some((line) => line.includes('cgroup:/')) ? listeners : undefined,
    connections: connected.flatMap(connectionOf),
    closed: closed.flatMap((line) => endsOf(line) ?? []),
  };
};

/** The answer to `connectionsQuestion`; undefined when it was cut off. */
export const parseConnections = (text: string): readonly Connection[] | undefined =>
  partOf(linesOf(text), CONNECTIONS, END)?.flatMap(connectionOf);
