/**
 * Passes the lines of a node's journal feed to the analysis of repeating errors. When an error begins to repeat, the
 * collector reads the service's older log once, which shows whether it is new. observe/files/ reads log files.
 */

import PQueue from 'p-queue';
import { NEW_NORMAL_MS } from '../../analyse/baseline.ts';
import type { Span } from '../../analyse/episodes.ts';
import { journalsWithoutPast, unwatchedWithErrors } from '../../analyse/log-errors.ts';
import { skewMsOf, wallReading } from '../../logs/align-clocks.ts';
import type { LogLine, LogObservation, NodeUnits, WallReading } from '../../model/observation.ts';
import { osDaemonsAmong } from '../../model/os-units.ts';
import { otherAccountUnits, serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { resolveUnitAliases } from '../../model/unit-state.ts';
import type { BlindSpotReason } from '../collect/blind-spots.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { logLinesOf } from './journal-line.ts';
import { type JournalQuery, newestOfEach, queryJournal } from './journal-query.ts';
import { readJournalSummary } from './journal-summary.ts';
import { withUserManagers } from './journalctl.ts';

/** The first run has no lines from the feed yet. It must reach the usual lines of work that has stopped minutes ago. */
const RECENT_QUERY = { withinMs: 900_000, lines: 300, isShared: true };
const SAMPLE_LINES = 1000;
/** The past of a unit that logs much is read in samples, which end this long ago, ms. */
const SAMPLE_AGES_MS = [0, 15_000, 120_000, 900_000, 4 * 3_600_000, NEW_NORMAL_MS.error];
/** A unit counts as quiet for this long before its first line, if the journal goes back that far. */
const QUIET_MS = 600_000;
const RETRY_MS = 60_000;
/** In an incident, many services begin to log errors at once, and their node may already be overloaded. */
const CONCURRENT_HISTORIES = 2;
/** Smaller changes of the node's clock offset are ignored, because they would make every result a new one. */
const SKEW_TOLERANCE_MS = 1000;
/** A query for any line of systemd, which shows that the journal reaches back to a certain time. */
const ANY_SYSTEM_LINE = { withinMs: 30 * NEW_NORMAL_MS.error, lines: 1, matches: ['_PID=1'] };
const NO_RESPONSE = { why: 'journalctl did not answer', remedy: 'plasmatop retries automatically' };
const NO_SUMMARY = { why: 'the search for new kinds of lines has failed', remedy: NO_RESPONSE.remedy };
const FLOOD = { why: 'lines come too fast to read all', remedy: 'find the unit that floods the journal' };

/** How often the whole journal is summarised, ms. The lines of watched units arrive at once, through the feed. */
const SUMMARY_EVERY_MS = 10_000;

type Query = (query: JournalQuery) => ReturnType<typeof queryJournal>;

/** Reads samples of these units' logs, oldest first, and the time that they cover. `nowMs` is the node's wall clock. */
const readHistory = async (query: Query, units: readonly UnitName[], nowMs: number) => {
  const lines: LogLine[] = [];
  const unread: Span[] = [];
  for (const ageMs of SAMPLE_AGES_MS) {
    const oldestMs = lines[0]?.atMs;
    const untilMs = oldestMs && Math.min(oldestMs - 1, nowMs - ageMs);
    const records = await query({ units, withinMs: 7 * NEW_NORMAL_MS.error, untilMs, lines: SAMPLE_LINES });
    if (records === undefined) return undefined;
    if (oldestMs && untilMs) unread.push({ fromMs: untilMs, toMs: oldestMs });
    const sample = logLinesOf(records, units);
    lines.unshift(...sample);
    // A sample may also be cut by its size in bytes, so only a much shorter one shows that no older lines exist.
    const hasReachedStart = sample.length < SAMPLE_LINES / 2;
    if (hasReachedStart) break;
  }
  const { atMs: firstLineMs = nowMs, from: firstAuthor } = lines[0] ?? {};
  // A run begins with a line of systemd. If the log begins with the unit's own line, the unit was running before.
  const ranBeforeFirstLine = firstAuthor === 'unit' && unread.length === 0;
  // The unit was then either quiet, or its lines were deleted. An older line in the journal rules out the latter.
  const quietFromMs = firstLineMs - QUIET_MS;
  const wasQuiet = ranBeforeFirstLine && (await query({ ...ANY_SYSTEM_LINE, untilMs: quietFromMs }))?.length;
  return { lines, past: { fromMs: wasQuiet ? quietFromMs : firstLineMs, unread } };
};

type State = {
  hasStarted?: boolean;
  hasReadRecent?: boolean;
  wallClock?: WallReading;
  /** How far the node's wall clock is ahead of ours. */
  skewMs: number;
  /** The last failed query, and when the feed last dropped lines; monotonic ms. */
  failure?: BlindSpotReason & { readonly atMs: number; readonly withSudo: boolean };
  lastFloodAtMs: number;
  /** When the journal was last summarised, monotonic ms. Absent until the first errors have been reported. */
  summarisedAtMs?: number;
  hasSummaryFailed?: boolean;
};

const journalFeedState = ({ cluster, node }: CollectorRun) =>
  cluster?.facts.pushed.get(node.name)?.feeds.journal;

/** The units of one service, such as its workers, are counted together under its main unit. */
const tallyKeyOf = ({ topology }: CollectorRun, unit: UnitName): UnitName =>
  serviceByUnit(topology, unit)?.unit ?? unit;

/** The units whose errors are counted from the start. A daemon of the operating system is added once it logs errors. */
const unitsToCount = ({ topology, node }: CollectorRun, snapshot: NodeUnits): readonly UnitName[] => {
  const units = snapshot.units.flatMap(({ unit }) => (serviceByUnit(topology, unit)?.system ? [] : unit));
  return [...resolveUnitAliases(snapshot, units), ...otherAccountUnits(topology, node.name)];
};

/** Returns the query of one run. After a failure, it sends nothing for `RETRY_MS`, or until sudo's use changes. */
const prepareQuery = (run: CollectorRun, state: State): Query => {
  const { shell, node, topology, sudo, clock } = run;
  const unitsOfOtherAccounts = otherAccountUnits(topology, node.name);
  // sudo logs each try, and may send a mail about each refusal. A live feed shows that it is allowed, or not needed.
  const withSudo = sudo && journalFeedState(run)?.state === 'live';
  if (state.failure?.withSudo !== withSudo || clock.monotonic() - state.failure.atMs > RETRY_MS)
    state.failure = undefined;
  const onProblem: JournalQuery['onProblem'] = ({ detail, remedy }, hasResponded) => {
    const reason = hasResponded ? { why: detail, remedy } : NO_RESPONSE;
    state.failure = { ...reason, atMs: clock.monotonic(), withSudo };
  };
  return async ({ units = [], ...selection }) => {
    if (state.failure) return undefined;
    return queryJournal(shell, {
      ...selection,
      units: withUserManagers(units, unitsOfOtherAccounts),
      sudo: withSudo,
      onProblem,
    });
  };
};

/** Reads the last few minutes of the journal. */
const readRecentLines = async (
  run: CollectorRun,
  state: State,
  query: Query,
  units: readonly UnitName[],
): Promise<void> => {
  const entries = await newestOfEach(
    (subset) => query({ ...RECENT_QUERY, units: subset }),
    units,
    RECENT_QUERY.lines,
  );
  state.hasReadRecent = entries !== undefined && state.failure === undefined;
  state.wallClock = wallReading(entries ?? []) ?? state.wallClock;
  const lines = (entries ?? []).map(({ line }) => line);
  if (run.shell.signal.aborted) return;
  for (const [log, group] of Map.groupBy(lines, ({ unit }) => tallyKeyOf(run, unit)))
    run.analyse({ kind: 'journal-history', log, lines: group });
};

const reportFeedBatch = (
  run: CollectorRun,
  state: State,
  { lines, wall, dropped }: LogObservation,
  units: readonly UnitName[],
): void => {
  state.wallClock = wall ?? state.wallClock;
  if (dropped > 0) state.lastFloodAtMs = run.clock.monotonic();
  const logs = new Map<UnitName, UnitName>();
  for (const name of new Set(lines.map(({ unit }) => unit))) {
    const [unit = name] = resolveUnitAliases(run.snapshot, [name]);
    if (units.includes(unit)) logs.set(name, tallyKeyOf(run, unit));
  }
  run.analyse({ kind: 'journal-lines', lines, logs });
};

/** Reads the older logs that the analysis asks for. */
const readMissingHistories = async (
  run: CollectorRun,
  query: Query,
  units: readonly UnitName[],
  nodeNowMs: number,
): Promise<void> => {
  const { topology, snapshot, analysis } = run;
  const daemons = resolveUnitAliases(snapshot, osDaemonsAmong(topology, run.units));
  const logs = new Set([
    ...journalsWithoutPast(analysis.logs, nodeNowMs),
    ...unwatchedWithErrors(analysis.logs, daemons, nodeNowMs).map((unit) => tallyKeyOf(run, unit)),
  ]);
  const readings = [...logs].map((log) => async () => {
    const serviceUnits = [...units, ...daemons].filter((unit) => tallyKeyOf(run, unit) === log);
    const history = serviceUnits.length > 0 && (await readHistory(query, serviceUnits, nodeNowMs));
    if (history && !run.shell.signal.aborted) run.analyse({ kind: 'journal-history', log, ...history });
  });
  await new PQueue({ concurrency: CONCURRENT_HISTORIES }).addAll(readings);
};

const isFlooded = ({ clock }: CollectorRun, { lastFloodAtMs }: State): boolean =>
  clock.monotonic() - lastFloodAtMs < RETRY_MS;

/** Summarises the journal if that is due. A console's first result does not wait for it, because the verdict needs that. */
const summariseIfDue = async (run: CollectorRun, state: State, units: readonly UnitName[]): Promise<void> => {
  const { clock, isOnce, focus } = run;
  const { summarisedAtMs = isOnce ? -Infinity : Infinity, hasSummaryFailed = false } = state;
  state.summarisedAtMs ??= -Infinity;
  // A flooded journal is costly to read.
  const everyMs = isFlooded(run, state) || hasSummaryFailed ? RETRY_MS : SUMMARY_EVERY_MS;
  const isDue = clock.monotonic() - summarisedAtMs >= everyMs;
  if (!isDue || state.failure || !(run.isSmallCluster || focus?.isDiagnosed())) return;
  const streamedUnits = journalFeedState(run)?.state === 'live' ? units : [];
  const isRead = await readJournalSummary(run, clock.now() + state.skewMs, streamedUnits, hasSummaryFailed);
  state.hasSummaryFailed = !isRead;
  state.summarisedAtMs = clock.monotonic();
};

/** Why errors may be missed at present, if they may. */
const currentBlindSpot = (run: CollectorRun, state: State): BlindSpotReason | undefined => {
  const feed = journalFeedState(run);
  if (feed?.state === 'failed') return { why: feed.detail, remedy: feed.remedy };
  if (state.failure) return state.failure;
  if (isFlooded(run, state)) return FLOOD;
  return state.hasSummaryFailed ? NO_SUMMARY : undefined;
};

export const logErrorsCollector = defineCollector({
  name: 'logErrors',
  blindSpot: { subject: 'errors in the logs', hides: 'faults' },
  // Most runs only count what the feed has delivered, and send no command.
  everyMs: 2000,
  isDue: (_, previous) => previous === undefined,
  needsLogs: true,
  priority: 0,
  newState: (): State => ({ skewMs: 0, lastFloodAtMs: -Infinity }),
  read: async (run, state) => {
    const { shell, topology, snapshot, clock, takeLogs, analyse } = run;
    // The analysis outlasts a change of the configuration, so a cancelled run must not add to that of its successor.
    if (snapshot === undefined || topology.services.length === 0 || shell.signal.aborted) return undefined;
    if (!state.hasStarted) analyse({ kind: 'journal-start' });
    state.hasStarted = true;
    const batches = takeLogs?.() ?? [];
    const units = unitsToCount(run, snapshot);
    const query = prepareQuery(run, state);
    // A one-shot command waits for its first summary, which reaches so far back that the node's clock does not matter.
    const firstSummary =
      run.isOnce && state.summarisedAtMs === undefined && summariseIfDue(run, state, units);
    if (!state.hasReadRecent && units.length > 0) await readRecentLines(run, state, query, units);
    if (shell.signal.aborted) return undefined;
    for (const batch of batches) reportFeedBatch(run, state, batch, units);

    const skewMs = skewMsOf(state.wallClock, snapshot);
    if (Math.abs(skewMs - state.skewMs) > SKEW_TOLERANCE_MS) state.skewMs = skewMs;
    await (firstSummary || summariseIfDue(run, state, units));
    const atMs = clock.now();
    await readMissingHistories(run, query, units, atMs + state.skewMs);
    if (shell.signal.aborted) return undefined;
    shell.reportBlindSpot(currentBlindSpot(run, state));
    return analyse({ kind: 'logs-read', atMs, skewMs: state.skewMs }).logErrors;
  },
});
