/**
 * Collects the state of the backends of a node's load balancers from the journal. The first query searches the whole
 * run of the unit, because a server that is down was logged only once. Later queries read only the new entries.
 */

import { NOTHING_PUSHED } from '../../facts/pushed-events.ts';
import {
  addBalancerEntry,
  type BalancerLog,
  backendsAt,
  newBalancerLog,
  STATE_PRIORITIES,
} from '../../logs/backend-events.ts';
import type { JournalRecord } from '../../logs/journal-record.ts';
import { isBackendTable } from '../../model/checks/kinds.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import { type CollectorRun, defineCollector } from './collector.ts';
import { runJournalctl } from './journal-query.ts';
import { explainSearch, SEARCH_LIMITS, searchCommand, TOO_SLOW } from './journal-search.ts';

const MAX_ENTRIES = 3000;
/** Each query overlaps the one before by this much, ms. */
const OVERLAP_MS = 5000;
const WHOLE_RUN_MS = 10 * 365 * 86_400_000;
/**
 * Matches a line that begins with a word, which may be in brackets, and so leaves requests on the node. The pattern has
 * no character that the filter for read-only keys refuses.
 */
const STARTS_WITH_WORD = String.raw`\A\x5b*\w+\x5d* `;

const INCOMPLETE = {
  why: 'the journal was not read back to its last start or reload',
  remedy: 'reload HAProxy, or give it a stats page',
};

/** `askedMs` is when the last query began, monotonic ms. `cursor` identifies the newest entry that was added. */
type Reader = { readonly log: BalancerLog; askedMs?: number; cursor?: unknown; feed?: FeedPosition };

/** The time of the unit's newest line in the journal feed, and how many lines the feed had dropped until then. */
type FeedPosition = { readonly atMs: number; readonly dropped: number };

/** The journal is queried at least this often, whatever the feed shows, ms. */
const MAX_PAUSE_MS = 30_000;

/** True if the journal feed has delivered every line of the unit since the last call, and all of them are requests. */
const hasOnlyNewRequests = ({ cluster, node }: CollectorRun, unit: UnitName, reader: Reader): boolean => {
  const { feeds, logs, logsDropped: dropped } = cluster?.facts.pushed.get(node.name) ?? NOTHING_PUSHED;
  const lines = logs.get(unit) ?? [];
  const before = reader.feed;
  reader.feed = feeds.journal?.state === 'live' ? { atMs: lines.at(-1)?.atMs ?? 0, dropped } : undefined;
  if (before === undefined || before.dropped !== reader.feed?.dropped) return false;
  const added = lines.filter(({ atMs }) => atMs > before.atMs);
  return added.length < lines.length && !added.some(({ text }) => /^\[?\w+\]? /u.test(text));
};

/** The command for the entries of one run. journald has an index for these fields, so requests in syslog cost nothing. */
export const backendsCommand = (invocation: string, withinMs: number): readonly string[] => {
  const run = `_SYSTEMD_INVOCATION_ID=${invocation}`;
  const priorities = STATE_PRIORITIES.map((priority) => `PRIORITY=${priority}`);
  const matches = [run, '_TRANSPORT=stdout', '+', run, '_TRANSPORT=syslog', ...priorities];
  return searchCommand({ pattern: STARTS_WITH_WORD, withinMs, lines: MAX_ENTRIES, boot: 0, matches }, []);
};

const addRecord = ({ snapshot, clock }: CollectorRun, log: BalancerLog, record: JournalRecord): void => {
  const { fields, atMs, monotonicUs } = record;
  if (typeof fields.MESSAGE !== 'string') return;
  // The node's wall clock may be wrong, so it is used only where the node has not reported its uptime.
  const bootMs = snapshot?.monotonicMs && snapshot.atMs - snapshot.monotonicMs;
  const ourMs = bootMs && monotonicUs ? Math.round(bootMs + monotonicUs / 1000) : atMs;
  addBalancerEntry(log, {
    text: fields.MESSAGE.trimEnd(),
    pid: `${fields._PID}`,
    isSyslog: fields._TRANSPORT === 'syslog',
    priority: Number(fields.PRIORITY),
    atMs: Math.min(ourMs, clock.now()),
  });
};

/** Adds the entries since the last call. Resolves with the reason if the journal could not be read. */
const readNewEntries = async (run: CollectorRun, invocation: string, reader: Reader) => {
  const askedMs = run.clock.monotonic();
  const withinMs = reader.askedMs === undefined ? WHOLE_RUN_MS : askedMs - reader.askedMs + OVERLAP_MS;
  const options = { ...SEARCH_LIMITS, sudo: false, explain: explainSearch };
  const { records, trouble } = await runJournalctl(run.shell, backendsCommand(invocation, withinMs), options);
  // A search that has run out of time is not repeated. Its records are the newest, so they are still true.
  if (trouble !== undefined && trouble.detail !== TOO_SLOW.detail) return trouble;
  const known = records.findIndex(({ fields }) => fields.__CURSOR === reader.cursor);
  // After a gap, any server may have come back unnoticed.
  if (known < 0 && (trouble !== undefined || records.length > MAX_ENTRIES))
    Object.assign(reader.log, newBalancerLog(), { current: undefined, loading: undefined });
  for (const record of records.slice(0, known < 0 ? undefined : known).toReversed())
    addRecord(run, reader.log, record);
  Object.assign(reader, { askedMs, cursor: records[0]?.fields.__CURSOR ?? reader.cursor });
  return undefined;
};

export const backendsCollector = defineCollector({
  name: 'backends',
  sees: { subject: 'the backends of HAProxy', hides: 'faults' },
  everyMs: 5000,
  maySlowDown: ({ readers }) => readers.size === 0,
  isDue: (_, before) => before === undefined,
  keepsState: true,
  /** The readers are keyed by the invocation id of their unit. */
  newState: () => ({ readers: new Map<string, Reader>() }),
  read: async (run, state) => {
    const { snapshot, topology, shell, clock } = run;
    if (snapshot === undefined) return undefined;
    const balancers = snapshot.units.filter(isUp).flatMap(({ unit, invocation = '' }) => {
      const service = serviceByUnit(topology, unit);
      if (!service?.logsBackends || !/^[0-9a-f]{32}$/u.test(invocation)) return [];
      const reader = state.readers.get(invocation) ?? { log: newBalancerLog() };
      return { unit, invocation, reader, hasTable: service.checks.some(isBackendTable) };
    });
    if (state.readers.size > 0) shell.cannotSee(undefined);
    state.readers = new Map(balancers.map(({ invocation, reader }) => [invocation, reader]));
    const readings = [];
    for (const { unit, invocation, reader, hasTable } of balancers) {
      // Each query starts a journalctl on the node, so it is skipped while it could find nothing.
      const isCurrent =
        hasOnlyNewRequests(run, unit, reader) &&
        clock.monotonic() - (reader.askedMs ?? -Infinity) < MAX_PAUSE_MS;
      const trouble = isCurrent ? undefined : await readNewEntries(run, invocation, reader);
      if (trouble !== undefined) {
        reader.feed = undefined;
        // The earlier state is not reported, because the line that ends it may have been missed.
        if (!hasTable) shell.cannotSee({ why: trouble.detail, remedy: trouble.remedy });
        continue;
      }
      if (reader.log.current === undefined && !hasTable) shell.cannotSee(INCOMPLETE);
      readings.push({ unit, invocation, backends: backendsAt(reader.log, clock.now()) });
    }
    return readings;
  },
});
