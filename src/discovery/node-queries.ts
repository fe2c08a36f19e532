/**
 * The shell commands that discover what runs on a node, and the parsers of their output. The commands need no
 * privileges and change nothing; in particular, they connect to no socket that would activate a service. Pure.
 */

import { isIP } from 'node:net';
import * as z from 'zod';
import { lineSchema, listenSchema, portSchema } from '../config/topology/fields.ts';
import { managerByDropIns } from '../model/cluster-managers.ts';
import { pick } from '../model/collections.ts';
import { isContainer } from '../model/containers.ts';
import { sanitiseLine, sanitiseMessage } from '../model/text/sanitise.ts';
import { remoteCommand, withKillTimeout } from '../model/text/shell-quote.ts';
import { userUnit } from '../model/topology/service-units.ts';
import { isUnitName } from '../model/topology/unit-name.ts';
import { BOOT_MAX_MS, isMissing } from '../model/unit-state.ts';
import { marker, parseParts, partsLine } from '../observe/collect/parts.ts';
import { QUADLET_FOLDER } from '../observe/follow-ups/script.ts';
import { type HostPort, parseSocketTable, type SocketRow } from '../observe/sockets/sockets.ts';
import { blocksIn, type Properties, pairsIn } from '../observe/systemd/properties.ts';
import { servicesAmong } from './classify-units.ts';
import { dockerCommandOf } from './docker-commands.ts';
import type { FoundUnit, Listener } from './found-unit.ts';

export type { Listener };
/** An open connection of a unit, which may be the client or the server. */
export type Connection = ConnectionEnds & { readonly unit: string };
export type ConnectionEnds = { readonly local: HostPort; readonly peer: HostPort };

/** A port that was seen to listen. */
export const seenPortSchema = z.object({
  node: lineSchema,
  unit: lineSchema,
  host: listenSchema,
  port: portSchema,
  /** `moving`: on a floating address. `stray`: belongs to no watched service. `own`: belongs to a service. */
  sort: z.enum(['moving', 'stray', 'own']),
  /** The port has, or probably has, clients. */
  isCalled: z.boolean(),
  /** The check that worked. Without it, the port is checked only while its node does not list it as open. */
  asked: z.object({ kind: z.enum(['http', 'tcp']), isFromNode: z.boolean() }).optional(),
  /** When the port was first found closed, in ms since the epoch. */
  missedMs: z.number().optional(),
});
export type SeenPort = z.infer<typeof seenPortSchema>;

const PROPERTIES = [
  ...['Id', 'Description', 'Type', 'LoadState', 'ActiveState', 'UnitFileState', 'FragmentPath', 'Transient'],
  ...['Requires', 'BindsTo', 'Wants', 'TriggeredBy', 'ConditionResult', 'ConditionTimestampMonotonic'],
  ...['InactiveExitTimestampMonotonic', 'ActiveEnterTimestampMonotonic', 'ExecMainCode', 'ExecMainStatus'],
  ...['ExecMainStartTimestampMonotonic', 'ExecMainExitTimestampMonotonic', 'SourcePath', 'RemainAfterExit'],
  ...['ExecStart', 'User', 'After', 'WantedBy', 'RequiredBy', 'ActiveExitTimestampMonotonic', 'DropInPaths'],
  ...['ExecStop', 'Job', 'WorkingDirectory'],
];

/**
 * Lists who owns the folders in which services keep data, and the services that systemd has loaded: those that run,
 * failed or should start at boot. The targets and sockets show which of them are started. Without `--all`, a pattern
 * matches no inactive unit.
 */
const UNITS_PARTS = {
  uptime: [['cat', '/proc/uptime']],
  owners: [
    [
      // find follows links, and would hang where one leads to a file server that does not answer.
      ...withKillTimeout(2, 'find', '-L', '/var/lib', '-mindepth', '1', '-maxdepth', '1'),
      ...['-type', 'd', '-printf', '%u %p\\n'],
    ],
    // Some programs switch to their account themselves, without `User=`.
    ['ps', '-e', '-o', 'user:32,unit:256'],
  ],
  quadlets: [['ls', QUADLET_FOLDER]],
  units: [
    ['systemctl', 'show', '--all', '-p', PROPERTIES.join(','), '--', '*.service', '*.target', '*.socket'],
  ],
};
export const unitsLine = partsLine(UNITS_PARTS);

/**
 * Lists the user units of the login account. The script is one line, because csh allows no line feed in quotes. It sets
 * XDG_RUNTIME_DIR, which a login without PAM lacks.
 */
export const userUnitsLine = remoteCommand([
  ...['sh', '-c'],
  [
    'if [ -z "$XDG_RUNTIME_DIR" ]; then export XDG_RUNTIME_DIR="/run/user/$(id -u)"; fi',
    `echo ${marker('units')}; systemctl --user show --all -p ${PROPERTIES.join(',')} -- "*.service"; echo ${marker('end')}`,
  ].join('; '),
]);

const OPEN_PORTS = ['ss', '-H', '-n', '-l', '-t'];

const RUNNING_PARTS = {
  units: [
    [
      'systemctl',
      'list-units',
      '--type=service',
      '--state=active,failed',
      '--plain',
      '--full',
      '--no-legend',
      '--no-pager',
    ],
  ],
  open: [OPEN_PORTS],
};
/** A short command, sent often: the long ones follow only when something new runs or listens. */
export const runningLine = partsLine(RUNNING_PARTS);

const SOCKETS = ['ss', '-H', '-n', '--cgroup'];

/** Lists the node's addresses, listeners, established connections and TIME-WAIT sockets, which have no owner. */
const SOCKETS_PARTS = {
  addresses: [['ip', '-o', 'addr', 'show']],
  // Works also where ss has no --cgroup.
  open: [OPEN_PORTS],
  listeners: [[...SOCKETS, '-l', '-t', '-u']],
  connections: [[...SOCKETS, '-t', 'state', 'established']],
  closed: [['ss', '-H', '-n', '-t', 'state', 'time-wait']],
};
export const socketsLine = partsLine(SOCKETS_PARTS);

const MAX_SAMPLES = 10;
/** Linux refuses a command line of 128 KiB. */
const MAX_LINE_LENGTH = 100_000;

/**
 * Lists the connections to these addresses ten times within a second: some, such as the health checks of a load
 * balancer, are open for milliseconds only. Where there are hundreds of nodes, it does so less often.
 */
export const connectionsLine = (addresses: readonly string[]): string => {
  // Link-local addresses are skipped, because each container adds one and the command line's length is limited.
  const conditions = [...new Set(addresses)].flatMap((address) => {
    const version = /^fe80:/iu.test(address) ? 0 : isIP(address);
    return version === 0 ? [] : [`dst ${version === 6 ? `[${address}]` : address}`];
  });
  let chars = 0;
  const fittingConditions = conditions.filter(({ length }) => {
    chars += length + ' or '.length;
    return chars < MAX_LINE_LENGTH;
  });
  const filter = `( ${fittingConditions.join(' or ')} )`;
  const listCommand = [...SOCKETS, '-t', 'state', 'established', filter];
  const sampleCount = Math.max(1, Math.min(MAX_SAMPLES, Math.floor(MAX_LINE_LENGTH / filter.length)));
  const samples = Array.from({ length: sampleCount }, () => [listCommand, ['sleep', '0.1']]).flat();
  return partsLine({ connections: samples });
};

const MAX_VALUE_LENGTH = 200;
const MAX_COMMAND_LENGTH = 4000;

const namesIn = (value = ''): readonly string[] => value.split(' ').filter((name) => isUnitName(name));

/** A run shorter than this counts as finished work. A server that was stopped has usually run for longer. */
const SHORT_RUN_US = 60_000_000;
/** `ExecMainCode` for a process that exited by itself and not by a signal (CLD_EXITED). */
const EXITED = '1';

/**
 * The time of a unit's event, in µs since the boot. 0 means never, and NaN that the property is missing. A negated
 * comparison such as `!(time > 0)` covers both.
 */
const timeUs = (properties: Properties, event: string): number =>
  Number(properties.get(`${event}TimestampMonotonic`));

/** Whether the main process has ended by itself, soon and successfully, and the unit is inactive. */
const isDone = (properties: Properties): boolean => {
  const beganUs = timeUs(properties, 'ExecMainStart');
  const endedUs = timeUs(properties, 'ExecMainExit');
  const runtimeUs = endedUs - beganUs;
  // A unit that is stopped ceases to be active before its process ends, and many servers then exit with 0.
  const deactivatedUs = timeUs(properties, 'ActiveExit');
  const wasStopped = deactivatedUs > beganUs && deactivatedUs < endedUs;
  return (
    !wasStopped &&
    properties.get('RemainAfterExit') !== 'yes' &&
    properties.get('ActiveState') === 'inactive' &&
    properties.get('ExecMainCode') === EXITED &&
    properties.get('ExecMainStatus') === '0' &&
    runtimeUs >= 0 &&
    runtimeUs < SHORT_RUN_US
  );
};

/**
 * Whether the unit still runs although its file was deleted. A finished one-shot unit stays active then, too, and is
 * excluded by the exit time of its main process.
 */
const runsWithoutFile = (properties: Properties): boolean =>
  properties.get('LoadState') === 'not-found' &&
  properties.get('ActiveState') === 'active' &&
  !(timeUs(properties, 'ExecMainExit') > timeUs(properties, 'ExecMainStart'));

/** The folders in `/var/lib` by the account that owns them. */
type Owners = ReadonlyMap<string, readonly string[]>;

const ownersIn = (lines: readonly string[]): Owners => {
  const entries = lines.flatMap((line) => {
    const [, owner, folder] = /^([\w.-]+) (\/var\/lib\/[\w.-]+)$/u.exec(line) ?? [];
    return owner === undefined || folder === undefined ? [] : [{ owner, folder }];
  });
  const byOwner = Map.groupBy(entries, ({ owner }) => owner);
  return new Map(
    [...byOwner].map(([owner, ownedFolders]) => [owner, ownedFolders.map(({ folder }) => folder).toSorted()]),
  );
};

/** Picks `mysql` from `mysql` and `mysql-files`. Undefined if the account owns unrelated folders, as root does. */
const folderOf = (user: string, owners: Owners): string | undefined => {
  const [first, ...others] = owners.get(user) ?? [];
  return first !== undefined && others.every((other) => other.startsWith(first)) ? first : undefined;
};

/** Maps each unit that has processes to their account; to an empty string if that is root, or if they have several. */
const accountsIn = (lines: readonly string[]): ReadonlyMap<string, string> => {
  const accounts = new Map<string, string>();
  for (const line of lines) {
    const [user = '', unit = ''] = line.trim().split(/\s+/u);
    accounts.set(unit, user !== 'root' && (accounts.get(unit) ?? user) === user ? user : '');
  }
  return accounts;
};

/** A slow start takes about a minute, and an open console may need another one to notice the new port. */
const JUST_STARTED_US = 180_000_000;

/** When a node was read. `listedUs` is its uptime just before its processes were listed, in microseconds. */
type ReadAt = { readonly isBootRecent: boolean; readonly listedUs: number };

/** Says whether a unit still awaits its first start, or has only just had one. `readyUs` is its last start. */
const startFlags = (
  readyUs: number,
  hasJob: boolean,
  { isBootRecent, listedUs }: ReadAt,
): Pick<FoundUnit, 'isStartingAtBoot' | 'hasJustStarted'> => {
  if (readyUs > 0) return listedUs - readyUs < JUST_STARTED_US ? { hasJustStarted: true } : {};
  return hasJob && isBootRecent ? { isStartingAtBoot: true } : {};
};

/** Captures `etcd` in the `ExecStart` value `{ path=/usr/bin/etcd ; argv[]=… }`. */
const PROGRAM_NAME = /^\{ path=\S*\/([^\s/;]+) ;/u;

/** Converts the properties from `systemctl show` to a unit; undefined if its name is not valid. */
const unitOf = (
  properties: Properties,
  owners: Owners = new Map(),
  accounts?: ReadonlyMap<string, string>,
  readAt: ReadAt = { isBootRecent: false, listedUs: Infinity },
): FoundUnit | undefined => {
  const get = (key: string, maxLength = MAX_VALUE_LENGTH): string =>
    sanitiseLine(properties.get(key) ?? '', maxLength);
  const unit = get('Id');
  if (!isUnitName(unit)) return undefined;
  const beganUs = timeUs(properties, 'InactiveExit');
  const readyUs = timeUs(properties, 'ActiveEnter');
  const tookMs = (readyUs - beganUs) / 1000;
  const wantedBy = properties.get('WantedBy');
  const isUnwanted = (wantedBy === '' || wantedBy === 'graphical.target') && !get('RequiredBy');
  const hasJob = Number.parseInt(get('Job'), 10) > 0;
  // A one-shot unit that has finished since the processes were listed is still in that list.
  const hasProcesses =
    get('ActiveState') === 'active' && accounts?.has(unit) === true && !(readyUs > readAt.listedUs);
  return {
    unit,
    description: sanitiseMessage(properties.get('Description') ?? '', MAX_VALUE_LENGTH),
    type: get('Type') || undefined,
    load: get('LoadState'),
    active: get('ActiveState'),
    unitFile: get('UnitFileState'),
    manager: managerByDropIns(properties.get('DropInPaths')),
    hasRun: readyUs > 0,
    readyUs,
    remains: get('RemainAfterExit') === 'yes',
    isDone: isDone(properties),
    file: get('FragmentPath'),
    ...(runsWithoutFile(properties) && { runsWithoutFile: true }),
    ...(get('Type') === 'dbus' && get('WantedBy') === '' && { isOnDemand: true }),
    ...(isUnwanted && { isUnwanted }),
    wantedBy: [...namesIn(properties.get('WantedBy')), ...namesIn(properties.get('RequiredBy'))],
    ...startFlags(readyUs, hasJob, readAt),
    ...((hasJob || beganUs > 0 || timeUs(properties, 'Condition') > 0) && { wasRequested: true }),
    ...((get('ExecStop') !== '' || hasProcesses) && { hasSomethingToStop: true }),
    source: get('SourcePath'),
    program: PROGRAM_NAME.exec(get('ExecStart'))?.[1] ?? '',
    docker: dockerCommandOf(get('ExecStart', MAX_COMMAND_LENGTH), get('WorkingDirectory')),
    dataFolder: folderOf(get('User') || (accounts?.get(unit) ?? ''), owners),
    isTransient: get('Transient') === 'yes',
    isSkipped: get('ConditionResult') === 'no' && timeUs(properties, 'Condition') > 0,
    requires: [...namesIn(properties.get('Requires')), ...namesIn(properties.get('BindsTo'))],
    wants: namesIn(properties.get('Wants')),
    after: namesIn(properties.get('After')),
    triggers: namesIn(properties.get('TriggeredBy')),
    startMs: beganUs && tookMs > 0 ? Math.round(tookMs) : undefined,
  };
};

/** Creates a unit with default properties, for a remembered service that no node reports now. */
export const placeholderUnit = (unit: string, description: string): FoundUnit | undefined => {
  // `unitOf` rejects patterns and the names of user units, so the real name is set afterwards.
  const defaults = unitOf(new Map(Object.entries({ Id: 'placeholder.service', Description: description })));
  return defaults && { ...defaults, unit };
};

/** The time since the first unit started, ms; 0 if unknown. The uptime alone may be that of a container's host. */
const bootAgeMs = (uptimeUs: number, units: readonly Properties[]): number => {
  const startsUs = units.map((properties) => timeUs(properties, 'InactiveExit')).filter((us) => us > 0);
  const firstUs = startsUs.reduce((first, us) => Math.min(first, us), Infinity);
  return Math.max(0, (uptimeUs - firstUs) / 1000) || 0;
};

/** Adds a unit for each quadlet from which podman has made none. systemd lists only the units that are in use. */
const withRejectedQuadlets = (
  units: readonly FoundUnit[],
  files: readonly string[],
): readonly FoundUnit[] => {
  const missing = files.flatMap((file): FoundUnit | [] => {
    const source = `${QUADLET_FOLDER}/${file}`;
    const name = /^([\w.-]{1,200})\.container$/u.exec(file)?.[1]?.concat('.service');
    const isListed = units.some((one) => one.source === source || (one.unit === name && !isMissing(one)));
    const unit = name === undefined || isListed ? undefined : placeholderUnit(name, file);
    return unit ? { ...unit, source, load: 'not-found', active: 'inactive', unitFile: 'enabled' } : [];
  });
  return [...units.filter(({ unit }) => !missing.some((one) => one.unit === unit)), ...missing];
};

/** The services of one node; undefined when the output was truncated. */
export const parseUnits = (text: string): readonly FoundUnit[] | undefined => {
  // The output for user units has no other part, so only `units` must be complete.
  const { status, parts } = parseParts(text, { units: UNITS_PARTS.units });
  if (status !== 'complete') return undefined;
  const uptimeUs = Number.parseFloat(parseParts(text, UNITS_PARTS).parts.uptime[0] ?? '') * 1e6;
  const { owners: ownerLines, quadlets } = parseParts(
    text,
    pick(UNITS_PARTS, 'owners', 'quadlets', 'units'),
  ).parts;
  const owners = ownersIn(ownerLines);
  const accounts = accountsIn(ownerLines);
  const blocks = blocksIn(parts.units).map((block) => new Map(pairsIn(block)));
  const ageMs = bootAgeMs(uptimeUs, blocks);
  // Without an age, the uptime is unknown or is not on the clock of the units.
  const readAt = { isBootRecent: ageMs < BOOT_MAX_MS, listedUs: ageMs > 0 ? uptimeUs : Infinity };
  const units = blocks.flatMap((block) => unitOf(block, owners, accounts, readAt) ?? []);
  // Every systemd has units: without any, it did not answer.
  if (units.length === 0) return undefined;
  const journal = units.find(({ unit }) => unit === 'systemd-journald.service');
  const areAllInEtc = journal?.file.startsWith('/etc/') === true;
  const allUnits = withRejectedQuadlets(units, quadlets);
  return servicesAmong(areAllInEtc ? allUnits.map((unit) => ({ ...unit, areAllInEtc })) : allUnits);
};

/** Where an account keeps its unit files, and where systemd puts those that it makes of descriptions of containers. */
const USER_UNIT_FOLDER = /\/\.config\/systemd\/user\/|^\/run\/user\/\d+\/systemd\/generator\//u;

/** The units that the account itself has installed; none when it has no systemd. */
export const parseUserUnits = (text: string): readonly FoundUnit[] =>
  (parseUnits(text) ?? [])
    .filter(({ file, unitFile }) => USER_UNIT_FOLDER.test(file) && /^(?:enabled|generated)/u.test(unitFile))
    .map((unit) => ({
      ...unit,
      unit: userUnit(unit.unit),
      requires: unit.requires.map(userUnit),
      wants: unit.wants.map(userUnit),
      after: unit.after.map(userUnit),
    }));

/** Returns the system service, user service or container's scope in whose control group the socket was opened. */
const ownerOf = ({ detail }: SocketRow): string | undefined => {
  const group = detail('cgroup');
  if (!group?.startsWith('/')) return undefined;
  const [systemPath = '', userPath] = group.split(/\/user@\d+\.service\//u);
  // A process in user.slice that no user manager runs belongs to a login session, and not to a service.
  const unitPath = userPath ?? (systemPath.startsWith('/user.slice/') ? '' : systemPath);
  const unit = unitPath.split('/').findLast((name) => name.endsWith('.service') && isUnitName(name));
  if (unit === undefined) return /^\/system\.slice\/(docker-[0-9a-f]{64}\.scope)/u.exec(group)?.[1];
  return userPath === undefined ? unit : userUnit(unit);
};

const connectionsIn = (lines: readonly string[]): readonly Connection[] =>
  parseSocketTable(lines).flatMap((row) => {
    const unit = ownerOf(row);
    return row.peer === undefined || unit === undefined ? [] : [{ unit, local: row.local, peer: row.peer }];
  });

const portsIn = (lines: readonly string[]): readonly number[] =>
  parseSocketTable(lines).map(({ local }) => local.port);

export const unitStateEntry = ({ unit, active }: Pick<FoundUnit, 'unit' | 'active'>): string =>
  // A poll lists only the names of containers.
  isContainer(unit) ? unit : `${unit} ${active}`;
export const openPortEntry = (port: number): string => `port ${port}`;

/** Parses the output of `runningLine` into `UNIT STATE` and `port N` entries; undefined if it was cut off. */
export const parseRunning = (text: string): ReadonlySet<string> | undefined => {
  const { status, parts } = parseParts(text, RUNNING_PARTS);
  if (status !== 'complete') return undefined;
  const running = parts.units.flatMap((line) => {
    const [unit = '', , active = ''] = line.trim().split(/\s+/u);
    return isUnitName(unit) ? [unitStateEntry({ unit, active })] : [];
  });
  return new Set([...running, ...portsIn(parts.open).map(openPortEntry)]);
};

/** Captures the address in `2: eth0    inet 10.0.0.5/24 …`. */
const ADDRESS = /^\d+:\s+\S+\s+inet6?\s+([0-9a-fA-F.:]+)/u;
/** A floating address is either marked `secondary`, or is a /32 that is neither on `lo` nor from DHCP. */
const SECONDARY_ADDRESS = / secondary |\/32 scope global (?!lo|dynamic)/u;

export type FoundSockets = {
  readonly addresses: readonly string[];
  /** The addresses that were added to an interface beside its own, as a floating address is. */
  readonly addedAddresses?: readonly string[];
  /** The addresses in earlier readings. Another node may have them now. */
  readonly formerAddresses?: readonly string[];
  /** The TCP ports on which anything listens. */
  readonly open: ReadonlySet<number>;
  /** Undefined when the node's `ss` cannot tell which unit a socket belongs to. */
  readonly listeners?: readonly Listener[];
  readonly connections: readonly Connection[];
  /** The connections that this node closed within the last minute. */
  readonly closed: readonly ConnectionEnds[];
};

/** The sockets of one node; undefined when the output was truncated. */
export const parseSockets = (text: string): FoundSockets | undefined => {
  const { status, parts } = parseParts(text, SOCKETS_PARTS);
  if (status !== 'complete') return undefined;
  const listeners = parseSocketTable(parts.listeners).flatMap((row): Listener[] => {
    const unit = ownerOf(row);
    return unit === undefined ? [] : [{ ...row.local, unit, protocol: row.protocol }];
  });
  return {
    addresses: parts.addresses.flatMap((line) => ADDRESS.exec(line)?.[1] ?? []),
    addedAddresses: parts.addresses.flatMap(
      (line) => (SECONDARY_ADDRESS.test(line) && ADDRESS.exec(line)?.[1]) || [],
    ),
    open: new Set(portsIn(parts.open)),
    // Where the kernel mixes both kinds of control groups, each owner is `unreachable`.
    listeners: parts.listeners.some((line) => line.includes('cgroup:/')) ? listeners : undefined,
    connections: connectionsIn(parts.connections),
    closed: parseSocketTable(parts.closed).flatMap(({ local, peer }) => (peer ? [{ local, peer }] : [])),
  };
};

/** Parses the output of `connectionsLine`; undefined when it was cut off. */
export const parseConnections = (text: string): readonly Connection[] | undefined => {
  const { status, parts } = parseParts(text, { connections: [] });
  return status === 'complete' ? connectionsIn(parts.connections) : undefined;
};
