/**
 * Collects the errors that the units of a node log again and again. The collector counts the lines of the journal feed
 * in one tally for each service. When an error begins to repeat, it reads the service's older log once, to learn
 * whether the error is new. observe/files/ counts the lines of log files.
 */

import { needsOrdinaryLogLines } from '../../diagnose/clues/clues.ts';
import { skewMsOf, wallReading } from '../../logs/align-clocks.ts';
import { createEchoFilter } from '../../logs/console-requests.ts';
import { MAX_EPISODE_MS, type Span } from '../../logs/episodes.ts';
import {
  countLines,
  type ErrorTally,
  errorPatterns,
  mayRepeat,
  repeatingErrors,
} from '../../logs/error-tally.ts';
import type { ErrorPattern } from '../../model/log.ts';
import type { LogLine, LogObservation, NodeUnits, WallReading } from '../../model/observation.ts';
import { otherAccountUnits, serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { resolveUnitAliases, withWatchedAlias } from '../../model/unit-state.ts';
import type { BlindSpotReason } from '../collect/blind-spots.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { defineCollector } from '../collect/collector.ts';
import { entriesOf } from './journal-line.ts';
import { type JournalQuery, newestOfEach, queryJournal } from './journal-query.ts';
import { withUserManagers } from './journalctl.ts';

/** The first run reads this much, because it has no lines from the feed yet. */
const RECENT_QUERY = { withinMs: 180_000, lines: 300 };
const SAMPLE_LINES = 1000;
/** The past of a unit that logs much is read in samples, which end this long ago, ms. */
const SAMPLE_AGES_MS = [0, 15_000, 120_000, 900_000, 4 * 3_600_000, MAX_EPISODE_MS];
/** A unit counts as quiet for this long before its first line, if the journal goes back that far. */
const QUIET_MS = 600_000;
const RETRY_MS = 60_000;
/** Smaller changes of the node's clock offset are ignored, because they would make every result a new one. */
const SKEW_TOLERANCE_MS = 1000;
const MAX_ERRORS_PER_UNIT = 8;
/** A query for any line of systemd, which shows that the journal reaches back to a certain time. */
const ANY_SYSTEM_LINE = { withinMs: 30 * MAX_EPISODE_MS, lines: 1, matches: ['_PID=1'] };
const NO_RESPONSE = { why: 'journalctl did not answer', remedy: 'plasmatop retries automatically' };
const FLOOD = { why: 'lines come too fast to read all', remedy: 'find the unit that floods the journal' };

type Query = (query: JournalQuery) => ReturnType<typeof queryJournal>;

/** Reads samples of these units' logs, oldest first, and the time that they cover. `nowMs` is the node's wall clock. */
const readHistory = async (query: Query, units: readonly UnitName[], nowMs: number) => {
  const lines: LogLine[] = [];
  const unread: Span[] = [];
  for (const ageMs of SAMPLE_AGES_MS) {
    const oldestMs = lines[0]?.atMs;
    const untilMs = oldestMs && Math.min(oldestMs - 1, nowMs - ageMs);
    const records = await query({ units, withinMs: 7 * MAX_EPISODE_MS, untilMs, lines: SAMPLE_LINES });
    if (records === undefined) return undefined;
    if (oldestMs && untilMs) unread.push({ fromMs: untilMs, toMs: oldestMs });
    const sample = entriesOf(records, new Set(units)).map(({ line }) => line);
    lines.unshift(...sample.toReversed());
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
  /** By the main unit of a service. Feed lines up to `queriedUntilMs` are skipped, because a query has counted them. */
  readonly tallies: Map<UnitName, ErrorTally & { readonly queriedUntilMs: number }>;
  /** Removes the lines that plasmatop's own checks cause. */
  readonly withoutEchoes: ReturnType<typeof createEchoFilter>;
  hasReadRecent?: boolean;
  wallClock?: WallReading;
  /** How far the node's wall clock is ahead of ours. */
  skewMs: number;
  /** The last failed query, and when the feed last dropped lines; monotonic ms. */
  failure?: BlindSpotReason & { readonly atMs: number; readonly withSudo: boolean };
  lastFloodAtMs: number;
  /** The patterns that were last reported, and when they were counted, monotonic ms. */
  reported?: { readonly patterns: readonly ErrorPattern[]; readonly atMs: number };
};

/** Replaces the tally of a service with a new one that counts these lines. */
const startTally = (state: State, key: UnitName, lines: readonly LogLine[], past?: ErrorTally['past']) => {
  const tally = {
    errorGroups: new Map(),
    ordinaryGroups: new Map(),
    past,
    queriedUntilMs: lines.at(-1)?.atMs ?? 0,
  };
  countLines(tally, state.withoutEchoes(lines));
  state.tallies.set(key, tally);
  return tally;
};

/** Every change of a count is evaluated and recorded, so the patterns are limited in number and in frequency. */
const PATTERN_LIMITS = { latest: 6, frequent: 6, everyMs: 10_000 };

/** The latest patterns of one log, and the most frequent of the others. */
const notablePatterns = (patterns: readonly ErrorPattern[]): readonly ErrorPattern[] => [
  ...patterns
    .slice(0, -PATTERN_LIMITS.latest)
    .toSorted((a, b) => b.count - a.count)
    .slice(0, PATTERN_LIMITS.frequent),
  ...patterns.slice(-PATTERN_LIMITS.latest),
];

/** Returns the notable error patterns of all logs, dated by our clock. A recent non-empty result is reused. */
const currentPatterns = (
  { snapshot, clock, fileTallies }: CollectorRun,
  state: State,
): readonly ErrorPattern[] => {
  const { reported, skewMs } = state;
  if (reported?.patterns.length && clock.monotonic() - reported.atMs < PATTERN_LIMITS.everyMs)
    return reported.patterns;
  const patterns = [...state.tallies.values(), ...fileTallies.values()]
    .flatMap((tally) => notablePatterns(errorPatterns(tally)))
    .map((pattern) =>
      withWatchedAlias(snapshot, {
        ...pattern,
        firstMs: pattern.firstMs - skewMs,
        lastMs: pattern.lastMs - skewMs,
      }),
    );
  state.reported = { patterns, atMs: clock.monotonic() };
  return patterns;
};

const journalFeedState = ({ cluster, node }: CollectorRun) =>
  cluster?.facts.pushed.get(node.name)?.feeds.journal;

/** The units of one service, such as its workers, are counted together under its main unit. */
const tallyKeyOf = ({ topology }: CollectorRun, unit: UnitName): UnitName =>
  serviceByUnit(topology, unit)?.unit ?? unit;

/**
 * The units whose errors are counted. Leaves out sshd and similar system services, because scanners on the internet
 * fill their logs with errors.
 */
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

/** Starts the tallies with the last few minutes of the journal. */
const countRecentLines = async (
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
  for (const [key, group] of Map.groupBy(lines, ({ unit }) => tallyKeyOf(run, unit)))
    startTally(state, key, group);
};

const countFeedBatch = (
  run: CollectorRun,
  state: State,
  batch: LogObservation,
  units: readonly UnitName[],
): void => {
  state.wallClock = batch.wall ?? state.wallClock;
  if (batch.dropped > 0) state.lastFloodAtMs = run.clock.monotonic();
  for (const [name, lines] of Map.groupBy(state.withoutEchoes(batch.lines), ({ unit }) => unit)) {
    const [unit = name] = resolveUnitAliases(run.snapshot, [name]);
    if (!units.includes(unit)) continue;
    const key = tallyKeyOf(run, unit);
    const tally = state.tallies.get(key) ?? startTally(state, key, []);
    const newLines = lines.filter(({ atMs }) => atMs > tally.queriedUntilMs);
    countLines(tally, newLines);
  }
};

/** Why errors may be missed at present, if they may. */
const currentBlindSpot = (
  run: CollectorRun,
  { failure, lastFloodAtMs }: State,
): BlindSpotReason | undefined => {
  const feed = journalFeedState(run);
  if (feed?.state === 'failed') return { why: feed.detail, remedy: feed.remedy };
  const isFlooded = run.clock.monotonic() - lastFloodAtMs < RETRY_MS;
  return failure ?? (isFlooded ? FLOOD : undefined);
};

export const logErrorsCollector = defineCollector({
  name: 'logErrors',
  blindSpot: { subject: 'errors in the logs', hides: 'faults' },
  // Most runs only count what the feed has delivered, and send no command.
  everyMs: 2000,
  isDue: (_, previous) => previous === undefined,
  priority: 0,
  newState: (): State => ({
    tallies: new Map(),
    withoutEchoes: createEchoFilter(),
    skewMs: 0,
    lastFloodAtMs: -Infinity,
  }),
  read: async (run, state) => {
    const { shell, node, topology, snapshot, cluster, clock, takeLogs, fileTallies } = run;
    if (snapshot === undefined || topology.services.length === 0) return undefined;
    const batches = takeLogs?.() ?? [];
    const units = unitsToCount(run, snapshot);
    const query = prepareQuery(run, state);
    if (!state.hasReadRecent && units.length > 0) await countRecentLines(run, state, query, units);
    for (const batch of batches) countFeedBatch(run, state, batch, units);

    const skewMs = skewMsOf(state.wallClock, snapshot);
    if (Math.abs(skewMs - state.skewMs) > SKEW_TOLERANCE_MS) state.skewMs = skewMs;
    const nodeNowMs = clock.now() + state.skewMs;
    // While a fault has no explanation, repeated lines count even if they do not look like errors.
    const includesOrdinary = cluster !== undefined && needsOrdinaryLogLines(cluster, node.name);
    for (const [key, tally] of state.tallies) {
      const serviceUnits = units.filter((unit) => tallyKeyOf(run, unit) === key);
      const needsHistory =
        tally.past === undefined && serviceUnits.length > 0 && mayRepeat(tally, nodeNowMs, includesOrdinary);
      if (!needsHistory) continue;
      const history = await readHistory(query, serviceUnits, nodeNowMs);
      if (history !== undefined) startTally(state, key, history.lines, history.past);
    }

    shell.reportBlindSpot(currentBlindSpot(run, state));
    const errors = [...state.tallies.values(), ...fileTallies.values()]
      .flatMap((tally) => repeatingErrors(tally, nodeNowMs, includesOrdinary).slice(-MAX_ERRORS_PER_UNIT))
      .map((error) => withWatchedAlias(snapshot, { ...error, sinceMs: error.sinceMs - state.skewMs }));
    const patterns = currentPatterns(run, state);
    return { errors, ...(patterns.length > 0 && { patterns }) };
  },
});
