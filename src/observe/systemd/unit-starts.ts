/** Reads from a node's journal when units were started, as far as it counts towards their start limits. */

import { ourTimeAt } from '../../diagnose/facts/node-clock.ts';
import { namesUnit, parseSudoActs, SUDO_FIELDS } from '../../diagnose/logs/sudo-acts.ts';
import type { ClockReading } from '../../model/cluster.ts';
import type { UnitName } from '../../model/topology.ts';
import { JOURNAL_FIELDS, parseJournalLine } from './journal-line.ts';
import { type JournalLink, type JournalQuery, queryJournal } from './journal-query.ts';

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

/** Empty where the node is not connected or its journal cannot be read. Never rejects. */
export const askStarts = async (
  link: JournalLink,
  ask: StartsAsk,
): Promise<ReadonlyMap<UnitName, readonly number[]>> => {
  const stdout = await queryJournal(link, {
    since: `-${Math.ceil(ask.withinMs / 1000)}s`,
    isThisBoot: true,
    fields: [...new Set([...JOURNAL_FIELDS, ...SUDO_FIELDS])],
    matches: ['_PID=1', ...ask.units.map((unit) => `UNIT=${unit}`), '+', 'SYSLOG_IDENTIFIER=sudo'],
    sudo: ask.sudo,
  });
  return stdout === undefined ? new Map() : parseStarts(stdout, ask);
};
