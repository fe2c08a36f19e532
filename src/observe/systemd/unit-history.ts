/** Collects the history of a node from its journal: how its units have started and ended, and when it has booted. */

import type { JournalRecord } from '../../logs/journal-record.ts';
import type { UnitRecord } from '../../logs/log-types.ts';
import type { UnitSet } from '../../model/topology/service-units.ts';
import { isUnitName } from '../../model/topology/unit-name.ts';
import type { UnitName } from '../../model/topology.ts';
import { resolveUnitAliases, withWatchedAlias } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { entriesOf, JOURNAL_FIELDS } from '../journal/journal-line.ts';
import { type JournalQuery, queryJournal } from '../journal/journal-query.ts';
import { EXIT_HOW } from './unit-details.ts';

const UNIT_FAILED = 'd9b373ed55a64feb8242e02dbe79a49c';
/** The ids are from `journalctl --list-catalog`. Matching them keeps the answer short on a node with busy units. */
const MESSAGE_IDS = [
  ...['39f53479d3a045ac8e11786248231fbf', 'be02cf6855d2428ba40df7e9d022f03d'], // a start job has ended
  ...['9d1aaa27d60140bd96365438aad20286', '7ad2d189f7e94e70a38c781354912448'], // stopped, and ended without an error
  ...[UNIT_FAILED, '98e322203f7a4ed290d09fe03c09fe15'], // failed, and its process has exited
  'fe6faa94e7774663a0da52717891d8ef', // killed by the OOM killer
];
const JOURNAL_STARTED = 'f77379a8490b408bbe5f6940505a777b';
export const JOURNALD = 'systemd-journald.service';
export const BOOT_MATCHES = [`_SYSTEMD_UNIT=${JOURNALD}`, `MESSAGE_ID=${JOURNAL_STARTED}`];
/** A unit in a restart loop would fill any limit, so the query keeps the newest lines. */
const MAX_LINES = 2000;
/** journald is also restarted by hand and by updates, but only a boot starts it within this uptime. */
const BOOT_US = 300_000_000;
const BOOTED = /^Journal started$/u;

/** systemd does not translate these messages. */
const MESSAGES = [
  [/^Started /u, 'started'],
  [/^Finished /u, 'finished'],
  [/^Stopped /u, 'stopped'],
  [/^Dependency failed for /u, 'dependency'],
  [/: (?:Deactivated successfully|Succeeded)\.$/u, 'ended'],
  [/: A process of this unit has been killed by the OOM killer\.$/u, 'oom'],
] as const;
const FAILED = /: Failed with result '([a-z-]{1,40})'\.$/u;
const EXITED = /: [A-Z][a-z]+ process exited, code=(exited|killed|dumped), status=(\d{1,3})\//u;

const changeOf = (text: string): UnitRecord['change'] | undefined => {
  const result = FAILED.exec(text)?.[1];
  if (result !== undefined) return { kind: 'failed', result };
  const [, code = '', status] = EXITED.exec(text) ?? [];
  if (status !== undefined) return { kind: 'exited', how: EXIT_HOW[code] ?? 0, status: Number(status) };
  const kind = MESSAGES.find(([message]) => message.test(text))?.[1];
  return kind && { kind };
};

/** The changes of these units and the boots, oldest first. `records` are newest first. */
export const parseChanges = (records: readonly JournalRecord[], units: UnitSet): readonly UnitRecord[] => {
  const entries = entriesOf(records.toReversed(), { has: (unit) => unit === JOURNALD || units.has(unit) });
  return entries.flatMap(({ line, atUs, monotonicUs, boot }, index): readonly UnitRecord[] => {
    const previousBoot = entries[index - 1]?.boot;
    const time = { atUs, monotonicUs, boot };
    // The monotonic clock of a container is that of its host, which may have run for long.
    const isNewBoot = previousBoot === undefined ? (monotonicUs ?? BOOT_US) < BOOT_US : previousBoot !== boot;
    if (line.unit === JOURNALD) {
      return isNewBoot && BOOTED.test(line.text) ? [{ ...time, change: { kind: 'booted' } }] : [];
    }
    const change = line.from === 'systemd' ? changeOf(line.text) : undefined;
    return change === undefined ? [] : [{ ...time, unit: line.unit, change }];
  });
};

export const changesQuery = (units: readonly UnitName[], withinMs: number): JournalQuery => ({
  withinMs,
  lines: MAX_LINES,
  fields: JOURNAL_FIELDS.filter((name) => !/INVOCATION|JOB|COREDUMP|OBJECT/u.test(name)),
  matches: [
    ...['_PID=1', ...MESSAGE_IDS.map((id) => `MESSAGE_ID=${id}`), ...units.map((unit) => `UNIT=${unit}`)],
    ...['+', ...BOOT_MATCHES],
  ],
});

/** If the `records` have reached their query's limit, this prepends a `cut` marker for the unread older changes. */
const withTruncationMarker = (
  records: readonly JournalRecord[],
  changes: readonly UnitRecord[],
): readonly UnitRecord[] => {
  const [oldest] = changes;
  return records.length >= MAX_LINES && oldest !== undefined
    ? [{ ...oldest, unit: undefined, atUs: oldest.atUs - 1, change: { kind: 'cut' } }, ...changes]
    : changes;
};

/** Reads the changes of the watched units. In the console, it also reads the failures of all other units. */
export const unitHistoryCollector = defineCollector({
  name: 'journal',
  dueAt: ['past'],
  isOptIn: true,
  read: async ({ shell, snapshot, units: watchedUnits, withinMs, sudo, isOnce }) => {
    if (snapshot === undefined || withinMs === undefined) return undefined;
    const units = resolveUnitAliases(snapshot, watchedUnits);
    const query = { ...changesQuery(units, withinMs), sudo };
    const watchedRecords = await queryJournal(shell, query);
    // The failures have a query of their own, so that a watched unit in a restart loop does not displace them.
    const matches = ['_PID=1', `MESSAGE_ID=${UNIT_FAILED}`];
    const allFailures = watchedRecords && (isOnce ? [] : await queryJournal(shell, { ...query, matches }));
    if (watchedRecords === undefined || allFailures === undefined) return undefined;
    const failures = parseChanges(allFailures, { has: isUnitName }).filter(
      ({ change }) => change.kind === 'failed',
    );
    const otherFailures = withTruncationMarker(allFailures, failures).filter(
      ({ unit }) => unit === undefined || !units.includes(unit),
    );
    const changes = [
      ...withTruncationMarker(watchedRecords, parseChanges(watchedRecords, new Set(units))),
      ...otherFailures,
    ];
    if (otherFailures.length > 0) changes.sort((a, b) => a.atUs - b.atUs);
    const records = changes.map((record) => withWatchedAlias(snapshot, record));
    return { kind: 'view', data: { journal: { records, snapshot } } };
  },
});
