/**
 * Collects from a node's journal the commands that people ran with sudo, and the starts that count towards start
 * limits.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { JournalRecord } from '../../logs/journal-record.ts';
import {
  namesUnit,
  parseSudoUnitCommands,
  SUDO_FIELDS,
  sudoWriterIds,
  withoutForgedSudo,
} from '../../logs/sudo-commands.ts';
import { startLimits } from '../../model/actions/start-limits.ts';
import type { ClockReading } from '../../model/cluster.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { defineCollector } from '../collect/collector.ts';
import type { Command } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { entryOf, JOURNAL_FIELDS } from '../journal/journal-line.ts';
import { type JournalQuery, queryJournal } from '../journal/journal-query.ts';

const MAX_ACCOUNTS = 100;
/** systemd logs "Starting iam.service…", and for a simple service only "Started …". A refused start has neither. */
const START = /^Start(?:ing|ed) /u;

/** The command that prints the passwd entries of these user ids. */
export const accountsCommand = (uids: readonly string[]): Command =>
  withKillTimeout(2, 'getent', 'passwd', ...uids.slice(0, MAX_ACCOUNTS));

/**
 * Like `queryJournal`, but reads the entries of sudo and drops forged ones. `matches` narrow them down, or add others
 * after a `+`. If the node cannot resolve user ids, only the calls that root has logged remain.
 */
export const readSudoLog = async (shell: NodeShell, query: JournalQuery) => {
  const fields = [...new Set([...(query.fields ?? []), ...SUDO_FIELDS])];
  const matches = ['SYSLOG_IDENTIFIER=sudo', ...(query.matches ?? [])];
  const records = await queryJournal(shell, { ...query, fields, matches });
  if (records === undefined) return undefined;
  const uids = sudoWriterIds(records);
  const accounts = uids.length > 0 ? await shell.stdout(accountsCommand(uids)) : '';
  return withoutForgedSudo(records, accounts);
};

/**
 * Reads the commands that people ran on units with sudo. The result is newest first, and empty if the journal cannot be
 * read.
 */
export const sudoLogCollector = defineCollector({
  name: 'sudo-log',
  dueAt: ['manual-actions'],
  isOptIn: true,
  read: async ({ shell, node, sudo, cluster, snapshot, withinMs = 600_000 }) => {
    // The readings of the node's clock correct the times in its journal.
    const { bootId, atMs = 0, monotonicMs } = snapshot ?? {};
    const readings =
      cluster?.facts.clocks.get(node.name) ?? (monotonicMs === undefined ? [] : [{ atMs, monotonicMs }]);
    const time = bootId === undefined ? undefined : { boot: bootId.replaceAll('-', ''), readings };
    const records = await readSudoLog(shell, { withinMs, sudo });
    return { kind: 'view', data: { sudoActions: parseSudoUnitCommands(records ?? [], node.name, time) } };
  },
});

/**
 * When each unit was started since the last `systemctl reset-failed` with sudo, on our clock, ms. `records` are newest
 * first. Limitation: systemd 252 also clears its count at a daemon-reload, while 257 does not.
 */
export const parseStarts = (
  records: readonly JournalRecord[],
  units: readonly UnitName[],
  readings: readonly ClockReading[],
): ReadonlyMap<UnitName, readonly number[]> => {
  const countedUnits = new Set(units);
  const starts = new Map(units.map((unit) => [unit, new Map<string, number>()]));
  for (const record of records) {
    // Only the verb and the units are used, so the name of the node is left empty.
    const [sudoAction] = parseSudoUnitCommands([record], '');
    if (sudoAction?.verb === 'reset-failed') {
      // Without a name, the command resets all units.
      const isReset = (unit: UnitName): boolean =>
        sudoAction.units.length === 0 || sudoAction.units.some((name) => namesUnit(name, [unit]));
      for (const unit of units.filter(isReset)) countedUnits.delete(unit);
    }
    const { line } = entryOf(record, countedUnits) ?? {};
    if (line?.from !== 'systemd' || line.invocation === undefined || !START.test(line.text)) continue;
    const consoleTimeMs = record.monotonicUs && localTimeAt(readings, record.monotonicUs / 1000);
    starts.get(line.unit)?.set(line.invocation, consoleTimeMs ?? line.atMs);
  }
  return new Map([...starts].map(([unit, byInvocation]) => [unit, [...byInvocation.values()]]));
};

/** Reads the starts of those units of a plan whose start limits the account may not clear. */
export const startsCollector = defineCollector({
  name: 'starts',
  dueAt: ['plan'],
  isOptIn: true,
  read: async ({ shell, node, sudo, cluster, plans = [] }) => {
    const limits = new Map(plans.flatMap((plan) => (cluster ? [...startLimits(plan, cluster.facts)] : [])));
    if (limits.size === 0) return undefined;
    const units = [...limits.keys()];
    const records = await readSudoLog(shell, {
      withinMs: Math.max(...[...limits.values()].map(({ withinMs }) => withinMs)),
      boot: 0,
      fields: JOURNAL_FIELDS,
      matches: ['+', '_PID=1', ...units.map((unit) => `UNIT=${unit}`)],
      sudo,
    });
    return records ? parseStarts(records, units, cluster?.facts.clocks.get(node.name) ?? []) : new Map();
  },
});
