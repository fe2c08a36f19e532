/** Asks a node's journal short questions: what was run with sudo, and when units were started. */

import { ourTimeAt } from '../../diagnose/facts/node-clock.ts';
import {
  type NodeTime,
  namesUnit,
  parseSudoActs,
  SUDO_FIELDS,
  type SudoAct,
  sudoWriterIds,
  withoutForgedSudo,
} from '../../diagnose/logs/sudo-acts.ts';
import type { ClockReading } from '../../model/cluster.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { refusalAtEnd } from './journal.ts';
import { JOURNAL_FIELDS, parseJournalLine } from './journal-line.ts';

const TIMEOUT_MS = 8000;
const MAX_BYTES = 2 * 1024 * 1024;

export const SUDO_MATCH = 'SYSLOG_IDENTIFIER=sudo';

export type JournalLink = Pick<Link, 'node' | 'run' | 'state'>;

export type JournalQuery = {
  /** How far back it goes, ms. */
  readonly withinMs: number;
  /** Leaves out what is from before the present boot. */
  readonly isThisBoot?: true;
  readonly fields: readonly string[];
  /** `FIELD=VALUE`, with `+` between alternatives. */
  readonly matches: readonly string[];
  /** At most so many, the newest. */
  readonly lines?: number;
  /** `sudo -n` may be tried where the user may not read the journal. */
  readonly sudo: boolean;
  readonly signal?: AbortSignal;
  /** Called if the node has answered, but not with its journal. `isRefused`: each way lacked the right. */
  readonly onUnreadable?: (isRefused: boolean) => void;
};

/** The entries as lines of JSON, newest first, so that a cut-off answer loses the oldest. */
export const queryCommand = ({
  withinMs,
  isThisBoot,
  lines,
  fields,
  matches,
}: Omit<JournalQuery, 'sudo'>): readonly string[] => [
  'journalctl',
  ...(isThisBoot ? ['--boot'] : []),
  `--since=-${Math.ceil(withinMs / 1000)}s`,
  ...(lines === undefined ? [] : [`--lines=${lines}`]),
  '--reverse',
  '--output=json',
  '--no-pager',
  `--output-fields=${fields.join(',')}`,
  ...matches,
];

const ACCOUNTS_MAX = 100;

export const accountsCommand = (uids: readonly string[]): readonly string[] =>
  killedAfter(2, 'getent', 'passwd', ...uids.slice(0, ACCOUNTS_MAX));

/** If the node does not name its accounts, only those calls of sudo stay that root wrote. */
const genuine = async (link: JournalLink, stdout: string, signal?: AbortSignal): Promise<string> => {
  const uids = sudoWriterIds(stdout);
  const ran =
    uids.length > 0 ? await link.run(accountsCommand(uids), { timeoutMs: TIMEOUT_MS, signal }) : undefined;
  return withoutForgedSudo(stdout, ran?.ok ? ran.stdout : '');
};

/**
 * The entries, without forged calls of sudo. Undefined where the node is not connected or its journal cannot be read.
 * Never rejects.
 */
export const queryJournal = async (link: JournalLink, query: JournalQuery): Promise<string | undefined> => {
  const { signal } = query;
  const words = queryCommand(query);
  for (const way of query.sudo ? [words, ['sudo', '-n', ...words]] : [words]) {
    if (signal?.aborted || link.state().state !== 'up') return undefined;
    const ran = await link.run(way, { timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, signal });
    if (!ran.ok) return undefined;
    const { exitCode, stderr, stdout } = ran;
    if (refusalAtEnd({ kind: 'exited', exitCode, stderr }) !== undefined) continue;
    if (exitCode === 0) return query.matches.includes(SUDO_MATCH) ? genuine(link, stdout, signal) : stdout;
    query.onUnreadable?.(false);
    return undefined;
  }
  query.onUnreadable?.(true);
  return undefined;
};

export type SudoActsAsk = Pick<JournalQuery, 'sudo' | 'signal'> & {
  readonly time: NodeTime | undefined;
  /** Ten minutes if it is absent. */
  readonly withinMs?: number;
};

const WITHIN_MS = 600_000;

/** What was run with sudo, newest first; empty where the node is not connected or its journal cannot be read. Never rejects. */
export const askSudoActs = async (
  link: JournalLink,
  { time, withinMs = WITHIN_MS, ...ask }: SudoActsAsk,
): Promise<readonly SudoAct[]> => {
  const matches = [SUDO_MATCH];
  const stdout = await queryJournal(link, { withinMs, fields: SUDO_FIELDS, matches, ...ask });
  return stdout === undefined ? [] : parseSudoActs(stdout, link.node, time);
};

/** "Starting iam.service…", and for a simple service only "Started iam.service". A refused start has neither. */
const START = /^Start(?:ing|ed) /u;

export type StartsAsk = Pick<JournalQuery, 'sudo'> & {
  readonly units: readonly UnitName[];
  readonly withinMs: number;
  /** Readings of the node's clock during its current boot, which correct for a wrong wall clock. */
  readonly readings: readonly ClockReading[];
};

/**
 * When each unit was started since the last `systemctl reset-failed` with sudo, by our clock. `stdout`: newest first.
 * Limit: systemd 252 also clears the count with `daemon-reload`, 257 does not.
 */
export const parseStarts = (
  stdout: string,
  { units, readings }: Pick<StartsAsk, 'units' | 'readings'>,
): ReadonlyMap<UnitName, readonly number[]> => {
  const open = new Set(units);
  const runs = new Map(units.map((unit) => [unit, new Map<string, number>()]));
  for (const text of stdout.split('\n')) {
    for (const act of parseSudoActs(text, '')) {
      if (act.verb !== 'reset-failed') continue;
      for (const unit of open) {
        if (act.units.length === 0 || act.units.some((name) => namesUnit(name, [unit]))) open.delete(unit);
      }
    }
    const entry = parseJournalLine(text, open);
    if (entry === undefined) continue;
    const { unit, from, invocation, atMs } = entry.line;
    if (from !== 'systemd' || invocation === undefined || !START.test(entry.line.text)) continue;
    const ourMs = entry.monotonicUs && ourTimeAt(readings, entry.monotonicUs / 1000);
    runs.get(unit)?.set(invocation, ourMs ?? atMs);
  }
  return new Map([...runs].map(([unit, starts]) => [unit, [...starts.values()]]));
};

/** The starts that count towards start limits; empty where the node is not connected or its journal cannot be read. Never rejects. */
export const askStarts = async (
  link: JournalLink,
  ask: StartsAsk,
): Promise<ReadonlyMap<UnitName, readonly number[]>> => {
  const stdout = await queryJournal(link, {
    withinMs: ask.withinMs,
    isThisBoot: true,
    fields: [...new Set([...JOURNAL_FIELDS, ...SUDO_FIELDS])],
    matches: ['_PID=1', ...ask.units.map((unit) => `UNIT=${unit}`), '+', SUDO_MATCH],
    sudo: ask.sudo,
  });
  return stdout === undefined ? new Map() : parseStarts(stdout, ask);
};
