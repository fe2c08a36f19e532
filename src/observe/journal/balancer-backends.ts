/**
 * Collects the state of the backends of a node's load balancers from the journal. The first query searches the whole
 * run of the unit, because a server that is down was logged only once. Later queries read only the new entries.
 */

import { NOTHING_PUSHED } from '../../facts/pushed-events.ts';
import {
  addBalancerEntry,
  type BalancerLog,
  backendsAt,
  drainsIn,
  newBalancerLog,
  STATE_PRIORITIES,
} from '../../logs/backend-events.ts';
import type { LoggedDrain, Pool } from '../../model/backends.ts';
import { isBackendTable } from '../../model/checks/kinds.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { readConfiguredPools } from '../servers/pools.ts';
import { type JournalPosition, takeNewRecords, unreadSpanMs } from './journal-position.ts';
import { runJournalctl } from './journal-query.ts';
import { explainSearch, SEARCH_LIMITS, SEARCH_TIMED_OUT, searchCommand } from './journal-search.ts';

const MAX_ENTRIES = 3000;
const WHOLE_RUN_MS = 10 * 365 * 86_400_000;
/**
 * Matches a line that begins with a word, which may be in brackets, and so leaves requests on the node. The pattern has
 * no character that the filter for read-only keys refuses.
 */
const STARTS_WITH_WORD = String.raw`\A\x5b*\w+\x5d* `;

const INCOMPLETE_HISTORY = {
  why: 'the journal was not read back to its last start or reload',
  remedy: 'reload HAProxy, or give it a stats page',
};

/** The parsed log and the read position for one run of a balancer. */
type Reader = JournalPosition & {
  readonly log: BalancerLog;
  feed?: FeedPosition;
  /** The configured pools, as they were read for this worker at this monotonic time, ms. */
  configuration?: { readonly worker?: string; readonly readMs: number; readonly pools?: readonly Pool[] };
};

/** The time of the unit's newest line in the journal feed, and how many lines the feed had dropped until then. */
type FeedPosition = { readonly atMs: number; readonly dropped: number };

/** The journal is queried at least this often, whatever the feed shows, ms. */
const MAX_PAUSE_MS = 30_000;

/** The counterpart of `STARTS_WITH_WORD` for the feed. A request begins with the address of its client instead. */
const mayReportState = ({ text }: { readonly text: string }): boolean => /^\[?\w+\]? /u.test(text);

/**
 * True if the journal feed has delivered every line of the unit since the last call, and all of them are requests.
 * Advances `reader.feed`, so it must be called in every run of the collector.
 */
const hasOnlyNewRequests = ({ cluster, node }: CollectorRun, unit: UnitName, reader: Reader): boolean => {
  const { feeds, logs, logsDropped: dropped } = cluster?.facts.pushed.get(node.name) ?? NOTHING_PUSHED;
  const lines = logs.get(unit) ?? [];
  const previous = reader.feed;
  reader.feed = feeds.journal?.state === 'live' ? { atMs: lines.at(-1)?.atMs ?? 0, dropped } : undefined;
  if (previous === undefined || previous.dropped !== reader.feed?.dropped) return false;
  const newLines = lines.filter(({ atMs }) => atMs > previous.atMs);
  // Only the last lines of the feed are kept. If an old one is still among them, no new one was displaced.
  const hasAllNewLines = newLines.length < lines.length;
  return hasAllNewLines && !newLines.some(mayReportState);
};

/**
 * The command for the entries of one run. journald has an index for these fields, so requests in syslog cost nothing.
 */
export const backendsCommand = (invocation: string, withinMs: number): readonly string[] => {
  const invocationMatch = `_SYSTEMD_INVOCATION_ID=${invocation}`;
  const priorities = STATE_PRIORITIES.map((priority) => `PRIORITY=${priority}`);
  const matches = [
    invocationMatch,
    '_TRANSPORT=stdout',
    '+',
    invocationMatch,
    '_TRANSPORT=syslog',
    ...priorities,
  ];
  return searchCommand({ pattern: STARTS_WITH_WORD, withinMs, lines: MAX_ENTRIES, boot: 0, matches }, []);
};

/** Adds the entries since the last call. Resolves with the reason if the journal could not be read. */
const readNewEntries = async (run: CollectorRun, invocation: string, reader: Reader) => {
  const queriedMs = run.clock.monotonic();
  const withinMs = unreadSpanMs(reader, queriedMs) ?? WHOLE_RUN_MS;
  const options = { ...SEARCH_LIMITS, sudo: false, explain: explainSearch };
  const { records, problem } = await runJournalctl(run.shell, backendsCommand(invocation, withinMs), options);
  // A search that has run out of time is not repeated. Its records are the newest, so they are still true.
  if (problem !== undefined && problem.detail !== SEARCH_TIMED_OUT.detail) return problem;
  const newRecords = takeNewRecords(run, reader, records, queriedMs);
  const isTruncated = problem !== undefined || records.length > MAX_ENTRIES;
  const hasGap = isTruncated && newRecords.length === records.length;
  // After a gap, any server may have come back unnoticed, so everything known so far is forgotten.
  if (hasGap) Object.assign(reader.log, newBalancerLog(), { current: undefined, loading: undefined });
  for (const { fields, atMs } of newRecords) {
    if (typeof fields.MESSAGE !== 'string') continue;
    addBalancerEntry(reader.log, {
      text: fields.MESSAGE.trimEnd(),
      pid: `${fields._PID}`,
      isSyslog: fields._TRANSPORT === 'syslog',
      priority: Number(fields.PRIORITY),
      atMs,
    });
  }
  return undefined;
};

/** Resolves with the drained servers and their addresses. The configuration is read only while there are some. */
const locateDrains = async (
  { shell, clock }: CollectorRun,
  unit: UnitName,
  reader: Reader,
): Promise<readonly LoggedDrain[]> => {
  const drains = drainsIn(reader.log);
  const { configuration: last, log } = reader;
  const isCurrent =
    last !== undefined &&
    last.worker === log.current &&
    (last.pools !== undefined || clock.monotonic() - last.readMs < MAX_PAUSE_MS);
  if (drains.length > 0 && !isCurrent) {
    const { pools } = (await readConfiguredPools(shell, 'haproxy', unit)) ?? {};
    reader.configuration = { worker: log.current, readMs: clock.monotonic(), pools };
  }
  return drains.map((drain) => {
    const pool = reader.configuration?.pools?.find(({ name }) => name === drain.backend);
    const { hosts = [], ports = [] } = pool?.servers.find(({ name }) => name === drain.name) ?? {};
    return { ...drain, hosts, ports };
  });
};

export const backendsCollector = defineCollector({
  name: 'backends',
  blindSpot: { subject: 'the backends of HAProxy', hides: 'faults' },
  everyMs: 5000,
  dueAt: ['balanced-action'],
  maySlowDown: ({ readers }) => readers.size === 0,
  isDue: (_, previous) => previous === undefined,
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
      return { unit, invocation, reader, hasBackendCheck: service.checks.some(isBackendTable) };
    });
    // Clears the blind spots of the last run. The loop reports those that still apply.
    if (state.readers.size > 0) shell.reportBlindSpot(undefined);
    state.readers = new Map(balancers.map(({ invocation, reader }) => [invocation, reader]));
    // `hasBackendCheck`: a check reads the backends from the balancer itself, so an unread journal is no blind spot.
    const readings = [];
    for (const { unit, invocation, reader, hasBackendCheck } of balancers) {
      // Each query starts a journalctl on the node, so it is skipped while it could find nothing.
      const canSkipQuery =
        hasOnlyNewRequests(run, unit, reader) &&
        !run.plans?.length &&
        clock.monotonic() - (reader.queriedMs ?? -Infinity) < MAX_PAUSE_MS;
      const problem = canSkipQuery ? undefined : await readNewEntries(run, invocation, reader);
      if (problem !== undefined) {
        reader.feed = undefined;
        // The earlier state is not reported, because the line that ends it may have been missed.
        if (!hasBackendCheck) shell.reportBlindSpot({ why: problem.detail, remedy: problem.remedy });
        continue;
      }
      const knowsCurrentWorker = reader.log.current !== undefined;
      if (!knowsCurrentWorker && !hasBackendCheck) shell.reportBlindSpot(INCOMPLETE_HISTORY);
      const drained = await locateDrains(run, unit, reader);
      const backends = backendsAt(reader.log, clock.now());
      readings.push({
        unit,
        invocation,
        backends,
        ...(drained.length > 0 && { drained }),
        ...(!knowsCurrentWorker && { isIncomplete: true as const }),
      });
    }
    return readings;
  },
});
