/**
 * Reads systemctl commands from a node's sudo log. Pure. All of it is untrusted text, so only messages that parse
 * completely count.
 */

import { localTimeAt } from '../facts/node-clock.ts';
import type { ClockReading } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { UnitName } from '../model/topology.ts';
import { type JournalRecord, numberOf } from './journal-record.ts';

/** The journal fields to request; journalctl always adds the times and the boot id. */
export const SUDO_FIELDS = ['MESSAGE', 'SYSLOG_IDENTIFIER', '_COMM', '_TRANSPORT', '_UID'] as const;

/** One command that sudo allowed somebody to run as root. The log does not say how it ended. */
export type LoggedSudoCommand = {
  readonly node: NodeName;
  /** On our clock, ms. */
  readonly atMs: number;
  /** The account on the node; several people may share it. */
  readonly user: string;
  /** The command line without the path: ['systemctl', 'restart', 'chainfire']. */
  readonly argv: readonly string[];
  /** The systemctl verb: "restart", "reboot", … */
  readonly verb: string;
  /** Full unit names, or patterns with one `*`; empty for the whole node. */
  readonly units: readonly string[];
};

/** Readings of the node's clock during its current boot, which correct for a wrong wall clock. */
export type NodeTime = {
  /** 32 hex digits. */
  readonly boot: string;
  readonly readings: readonly ClockReading[];
};

const MAX_LINE = 8192;
const MAX_ARGS = 40;
const MAX_COMMANDS = 100;

const USER = /^[A-Za-z0-9_][\w.@+\\-]{0,31}\$?$/u;
const KEYS: readonly string[] = ['HOST', 'TTY', 'CHROOT', 'PWD', 'TSID', 'USER', 'GROUP', 'ENV', 'COMMAND'];
const PROGRAM = /^\/(?:[\w.+-]+\/)*(systemctl|reboot|poweroff|halt)$/u;
const UNIT = /^[\w:.@\\*?[\]!-]{1,255}$/u;
const SUFFIX = /\.(?:service|target|socket|mount|automount|swap|timer|path|slice|scope|device)$/u;
/**
 * The `_COMM` values of a genuine sudo message: sudo, its NixOS wrapper, or the program that sudo has already executed
 * when journald looks the process up.
 */
const WRITERS: readonly string[] = [
  'sudo',
  'sudo-rs',
  '.sudo-wrapped',
  'systemctl',
  'reboot',
  'poweroff',
  'halt',
];

/** The verbs of systemctl that change units, each with its past tense. */
export const UNIT_VERBS: Readonly<Record<string, string>> = {
  start: 'started',
  stop: 'stopped',
  restart: 'restarted',
  'try-restart': 'restarted',
  reload: 'reloaded',
  'reload-or-restart': 'restarted',
  'try-reload-or-restart': 'restarted',
  kill: 'killed',
  'reset-failed': 'cleared the failed state of',
  freeze: 'froze',
  thaw: 'thawed',
};
/** The verbs that change the whole node, each with its past tense. */
export const NODE_VERBS: Readonly<Record<string, string>> = {
  isolate: 'isolated a target on',
  default: 'isolated the default target on',
  rescue: 'put into rescue mode',
  emergency: 'put into emergency mode',
  reboot: 'rebooted',
  'soft-reboot': 'rebooted',
  kexec: 'rebooted',
  poweroff: 'powered off',
  halt: 'halted',
  suspend: 'suspended',
  hibernate: 'suspended',
};

/** These options take the next word as their value. */
const TAKES_VALUE =
  /^(?:-[stpon]|--(?:signal|kill-whom?|job-mode|type|state|property|output|lines|message|what))$/u;

/** With these options the command concerns another system, or changes nothing. */
const NO_LOCAL_EFFECT =
  /^(?:-[HM]|--(?:host|machine|user|global|root|image|dry-run|help|version)(?:=|$)|-h$|--show-transaction)/u;

const unitOf = (arg: string): string => (SUFFIX.test(arg) || arg.endsWith('*') ? arg : `${arg}.service`);

type ParsedCommand = Pick<LoggedSudoCommand, 'argv' | 'verb' | 'units'>;

/** Parses a command into its verb and units; undefined if it changes nothing, or if its effect is unknown. */
const parseCommand = (command: string): ParsedCommand | undefined => {
  const [path = '', ...args] = command.trim().split(/\s+/u);
  const program = PROGRAM.exec(path)?.[1];
  if (program === undefined || args.length > MAX_ARGS || args.some((arg) => NO_LOCAL_EFFECT.test(arg)))
    return;
  const argv = [program, ...args];
  if (program !== 'systemctl') return { argv, verb: program, units: [] };
  const operands: string[] = [];
  for (let index = 0; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    if (TAKES_VALUE.test(arg)) index += 1;
    else if (!arg.startsWith('-')) operands.push(arg);
  }
  const [verb = '', ...unitArgs] = operands;
  if (Object.hasOwn(NODE_VERBS, verb)) return { argv, verb, units: [] };
  if (!Object.hasOwn(UNIT_VERBS, verb) || unitArgs.some((arg) => !UNIT.test(arg))) return;
  // Of these verbs only `reset-failed` works without a unit: it then resets all.
  if (unitArgs.length === 0 && verb !== 'reset-failed') return;
  const hasComplexPattern = unitArgs.some((arg) => /[?[\]!]|\*[^*]*\*/u.test(arg));
  const resumes = verb === 'kill' && args.some((arg) => /^(?:-s|--signal=)?(?:SIG)?CONT$/u.test(arg));
  return { argv, verb: resumes ? 'thaw' : verb, units: hasComplexPattern ? [] : unitArgs.map(unitOf) };
};

/** Whether this command, without its path, starts or stops something. */
export const startsOrStopsUnits = (command: string): boolean => parseCommand(`/${command}`) !== undefined;

/**
 * Parses `alice : TTY=pts/0 ; PWD=/home/alice ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire`; undefined
 * for anything else. Without a terminal, sudo-rs puts a second space after the colon. A refusal has a text instead of
 * the first field. A repeated field is rejected, because it may come from a crafted directory name.
 */
const sudoCallIn = (message: string) => {
  if (message.length > MAX_LINE) return;
  const [, user = '', fieldsText = ''] = /^\s*(\S+) : {1,2}([A-Z]+=.*)$/u.exec(message) ?? [];
  if (!USER.test(user)) return;
  const fields = new Map<string, string>();
  for (const part of fieldsText.split(' ; ')) {
    const equalsIndex = part.indexOf('=');
    const key = part.slice(0, Math.max(0, equalsIndex));
    if (!KEYS.includes(key) || fields.has(key) || fields.has('COMMAND')) return;
    fields.set(key, part.slice(equalsIndex + 1));
  }
  const command = fields.get('COMMAND');
  if (command === undefined || fields.has('CHROOT')) return;
  return { user, command, isAsRoot: fields.get('USER') === 'root' };
};

type Records = readonly JournalRecord[];

/** The call that a record claims to be, with the user id of its writer; undefined for any other record. */
const claimedCallIn = ({ fields: { SYSLOG_IDENTIFIER, MESSAGE, _UID } }: JournalRecord) => {
  const call = SYSLOG_IDENTIFIER === 'sudo' && typeof MESSAGE === 'string' ? sudoCallIn(MESSAGE) : undefined;
  return call && { ...call, uid: numberOf(_UID, 0xffff_ffff) };
};

/** The user ids, other than root's, that wrote calls of sudo. */
export const sudoWriterIds = (records: Records): readonly string[] =>
  [...new Set(records.flatMap((record) => claimedCallIn(record)?.uid || []))].map(String);

/**
 * Drops the calls of sudo that neither root nor the named account wrote: any account may write any line. Only `_UID`
 * proves the writer, because the kernel sends it with the line. journald looks up `_EXE` and `_COMM` afterwards, when
 * the process may have ended or become another program. `passwd`: the output of `getent passwd` for `sudoWriterIds`.
 */
export const withoutForgedSudo = (records: Records, passwd: string): Records => {
  const accounts = passwd.split('\n').map((line) => line.split(':'));
  return records.filter((record) => {
    const claim = claimedCallIn(record);
    if (claim === undefined || claim.uid === 0) return true;
    return accounts.some(([name, , uid]) => name === claim.user && uid === `${claim.uid}`);
  });
};

/**
 * Every command that sudo has allowed, in the order of the records. Without `time`, it is dated by the node's clock.
 */
export const parseSudoCalls = (records: Records, time?: NodeTime) =>
  records.flatMap((record) => {
    const { fields, atMs, monotonicUs, boot } = record;
    // sudo logs through syslog. This drops a script's `logger -t sudo`; `withoutForgedSudo` handles deliberate forgery.
    const isFromSudo = fields._COMM === undefined || WRITERS.some((name) => name === fields._COMM);
    const call = isFromSudo && fields._TRANSPORT !== 'stdout' && claimedCallIn(record);
    const isThisBoot = time !== undefined && monotonicUs !== undefined && boot === time.boot;
    const ourMs = isThisBoot ? localTimeAt(time.readings, Math.floor(monotonicUs / 1000)) : undefined;
    return call ? { ...call, atMs: ourMs ?? atMs } : [];
  });

/** The commands in the sudo log that start or stop something as root. */
export const parseSudoUnitCommands = (
  records: Records,
  node: NodeName,
  time?: NodeTime,
): readonly LoggedSudoCommand[] =>
  parseSudoCalls(records, time)
    .flatMap(({ atMs, user, command, isAsRoot }) => {
      const parsed = isAsRoot && parseCommand(command);
      return parsed ? { node, atMs, user, ...parsed } : [];
    })
    .slice(0, MAX_COMMANDS);

/** True when `name` matches one of the units; it may contain one `*`. */
export const namesUnit = (name: string, units: readonly UnitName[]): boolean => {
  const [prefix = '', suffix] = name.split('*');
  return units.some((unit) =>
    suffix === undefined
      ? unit === name
      : unit.length >= prefix.length + suffix.length && unit.startsWith(prefix) && unit.endsWith(suffix),
  );
};
