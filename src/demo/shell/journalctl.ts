/** Simulates `journalctl` on a node: selects entries and prints them. */
import type { Manager } from '../sim/manager.ts';
import { fieldsOf, type Kept, sieveOf } from './journal-sieve.ts';
import { type OptionSpec, readOptions } from './options.ts';
import { done, failed, loadedUnits, monotonicMs, type Reply, type Shell, unitName } from './reply.ts';

const FORMATS = ['short', 'short-iso', 'json', 'cat'] as const;
export type JournalFormat = (typeof FORMATS)[number];

const SPEC: OptionSpec = {
  flags: ['follow|f', 'no-pager', 'quiet|q', 'x', 'e', 'reverse|r', 'all|a'],
  values: [
    'unit|u',
    'lines|n',
    'output|o',
    'output-fields',
    'priority|p',
    'since|S',
    'until',
    'identifier|t',
    'grep',
    'namespace',
    'case-sensitive',
  ],
  optional: ['boot|b'],
};

const shortDate = (wallMs: number): string => {
  const [, day, month, , time] = new Date(wallMs).toUTCString().split(' ');
  return `${month} ${day} ${time}`;
};

const micros = (ms: number): string => String(Math.round(ms * 1000));

/** The fields of one line of `-o json`. */
const jsonFields = (shell: Shell, { entry, manager }: Kept) => {
  const monotonic = micros(monotonicMs(manager, entry.atMs));
  const bootId = manager.bootId.replaceAll('-', '');
  const wall = micros(shell.wallMs(entry.atMs));
  return {
    __CURSOR: `s=${bootId};i=${entry.seq.toString(16)};b=${bootId};m=${Number(monotonic).toString(16)}`,
    __REALTIME_TIMESTAMP: wall,
    __MONOTONIC_TIMESTAMP: monotonic,
    _BOOT_ID: bootId,
    _HOSTNAME: shell.node,
    ...fieldsOf(entry),
  };
};

const isoDate = (wallMs: number): string => `${new Date(wallMs).toISOString().slice(0, 19)}+0000`;

/** One journal entry as a line, without the line feed. */
export const journalLine = (
  shell: Shell,
  kept: Kept,
  format: JournalFormat,
  fields?: readonly string[],
): string => {
  const { entry } = kept;
  if (format === 'cat') return entry.message;
  if (format !== 'json') {
    const date = format === 'short' ? shortDate : isoDate;
    return `${date(shell.wallMs(entry.atMs))} ${shell.node} ${entry.identifier}[${entry.pid}]: ${entry.message}`;
  }
  const all = jsonFields(shell, kept);
  if (fields === undefined) return JSON.stringify(all);
  // journalctl always prints the address fields.
  return JSON.stringify(
    Object.fromEntries(
      Object.entries(all).filter(
        ([name]) => fields.includes(name) || name.startsWith('__') || name === '_BOOT_ID',
      ),
    ),
  );
};

const FOLLOW_LINES = 10;

/** Unless it is told, journalctl minds case only if the pattern has a capital. */
const finderOf = (pattern: string, isSensitive = String(/[A-Z]/u.test(pattern))): RegExp | undefined => {
  try {
    return new RegExp(pattern.replaceAll(')*+', ')*'), isSensitive === 'true' ? '' : 'i');
  } catch {
    return undefined;
  }
};

/** Runs `journalctl` with these arguments. */
export const journalctl = (shell: Shell, args: readonly string[]): Reply => {
  const read = readOptions(args, SPEC);
  if (!read.ok) return failed(`journalctl: ${read.message}\n`, 1);
  const { options } = read;
  const wanted = options.get('output')?.at(-1) ?? 'short';
  const format = FORMATS.find((each) => each === wanted);
  if (format === undefined) return failed(`Unknown output format '${wanted}'.\n`, 1);
  const units = loadedUnits(shell, (options.get('unit') ?? []).map(unitName));
  const follow = options.has('follow');
  const asked = options.get('lines')?.at(-1);
  if (asked !== undefined && asked !== 'all' && !/^\d+$/u.test(asked)) {
    return failed(`Failed to parse lines '${asked}'\n`, 1);
  }
  const count =
    asked === undefined ? (follow ? FOLLOW_LINES : undefined) : asked === 'all' ? undefined : Number(asked);
  const fields = options.get('output-fields')?.flatMap((list) => list.split(','));
  const sieve = sieveOf(shell, {
    units,
    boot: options.get('boot')?.at(-1),
    priority: options.get('priority')?.at(-1),
    since: options.get('since')?.at(-1),
    matches: [...(options.get('identifier') ?? []).map((name) => `SYSLOG_IDENTIFIER=${name}`), ...read.rest],
  });
  if (!sieve.ok) return failed(sieve.message, 1);
  const boots: readonly Manager[] = sieve.boots;
  const pattern = options.get('grep')?.at(-1);
  const finder = finderOf(pattern ?? '', options.get('case-sensitive')?.at(-1));
  if (finder === undefined) return failed(`Bad pattern "${pattern}"\n`, 1);
  const untilMs = Number(options.get('until')?.at(-1)?.slice('@'.length) ?? Infinity) * 1000;
  const entries = boots
    .flatMap((manager) => sieve.of(manager, 0))
    .filter(({ entry }) => finder.test(entry.message) && shell.wallMs(entry.atMs) <= untilMs);
  if (pattern !== undefined && entries.length === 0) return failed('', 1);
  const chosen = count === undefined ? entries : count === 0 ? [] : entries.slice(-count);
  const ordered = options.has('reverse') ? chosen.toReversed() : chosen;
  const print = (list: readonly Kept[]): string =>
    list.map((kept) => `${journalLine(shell, kept, format, fields)}\n`).join('');
  if (!follow) {
    const nothing = ordered.length === 0 && !options.has('quiet') && format !== 'json';
    return done(nothing ? '-- No entries --\n' : print(ordered));
  }
  const { manager } = shell;
  const { journal } = manager;
  let seen = 0;
  let first = true;
  return {
    kind: 'pending',
    poll: () => {
      if (!first && journal.lastSeq === seen) return { out: '', err: '' };
      const fresh = first ? ordered : boots.includes(manager) ? sieve.of(manager, seen) : [];
      first = false;
      seen = journal.lastSeq;
      return { out: print(fresh), err: '' };
    },
  };
};
