/**
 * The journal of a real HAProxy with the backends web (web1, web2 and the backup server spare), postgresql (db1 and db2,
 * of which only the primary passes its check) and mail (mx1, which never runs). Its servers fail and return, change
 * roles, and are drained. Then one reload fails, and another one succeeds.
 */
import { readFileSync } from 'node:fs';
import {
  addBalancerEntry,
  type BalancerEntry,
  backendsAt,
  newBalancerLog,
} from '../../src/logs/backend-events.ts';
import { parseRecords } from '../../src/logs/journal-record.ts';

/** The later version ran with `option log-health-checks`. */
export const HAPROXY_VERSIONS = ['2.6.12', '3.0.11'];

/** The lines as journalctl prints them, oldest first. */
export const journalLines = (version = '2.6.12'): readonly string[] =>
  readFileSync(new URL(`../fixtures/backends/haproxy-${version}.jsonl`, import.meta.url), 'utf8')
    .trim()
    .split('\n');

const STEP_MS = 60_000;

/** The entries up to and with the first one that contains `last`. Each is `STEP_MS` after the one before, from 0 on. */
export const entriesUntil = (last: string, version?: string): readonly BalancerEntry[] => {
  const all = parseRecords(journalLines(version).join('\n')).map(({ fields }, index) => ({
    text: `${fields.MESSAGE}`,
    pid: `${fields._PID}`,
    isSyslog: fields._TRANSPORT === 'syslog',
    priority: Number(fields.PRIORITY),
    atMs: index * STEP_MS,
  }));
  const end = last === '' ? all.length - 1 : all.findIndex(({ text }) => text.includes(last));
  if (end < 0) throw new Error(`HAProxy has not logged "${last}"`);
  // The first checks of a worker follow its start at once.
  const settled = all.findIndex(({ text }) => text.includes('web/web1 is DOWN'));
  return all.slice(0, end + 1).map((entry, index) => (index < settled ? { ...entry, atMs: 0 } : entry));
};

/** The state of the backends `afterMs` after the last entry. */
export const backendsAfter = (entries: readonly BalancerEntry[], afterMs = STEP_MS) => {
  const log = newBalancerLog();
  for (const entry of entries) addBalancerEntry(log, entry);
  return backendsAt(log, (entries.at(-1)?.atMs ?? 0) + afterMs);
};
