/**
 * Collects the errors that the units of a node log again and again. The collector counts the lines of the journal feed, and reads
 * the past of a unit once, when one of its errors begins to repeat. observe/files/ counts the lines of log files.
 */

import { needsAnyClue } from '../../diagnose/clues/clues.ts';
import { skewMsOf, wallReading } from '../../logs/align-clocks.ts';
import { PAST_MS, type Span } from '../../logs/episodes.ts';
import { countLines, errorPatterns, mayRepeat, repeatingErrors, type Tally } from '../../logs/error-tally.ts';
import { createEchoFilter } from '../../logs/own-requests.ts';
import type { ErrorPattern } from '../../model/log.ts';
import type { LogLine, WallReading } from '../../model/observation.ts';
import { foreignUnits, serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { asWatched, realNames } from '../../model/unit.ts';
import type { Blindness } from './blind-spots.ts';
import type { CollectorRun } from './collector.ts';
import { defineCollector } from './collector.ts';
import { withForeign } from './journal.ts';
import { entriesOf } from './journal-line.ts';
import { type JournalQuery, newestOfEach, queryJournal } from './journal-query.ts';

/** The first run reads this much, because it has no lines from the feed yet. */
const RECENT = { withinMs: 180_000, lines: 300 };
const SAMPLE_LINES = 1000;
/** The past of a unit that logs much is read in samples, which end this long ago, ms. */
const SAMPLE_AGES_MS = [0, 15_000, 120_000, 900_000, 4 * 3_600_000, PAST_MS];
/** A unit counts as quiet for this long before its first line, if the journal goes back that far. */
const QUIET_MS = 600_000;
const RETRY_MS = 60_000;
const MAX_ERRORS_PER_UNIT = 8;
const ANY_SYSTEM_LINE = { withinMs: 30 * PAST_MS, lines: 1, matches: ['_PID=1'] };
const NO_ANSWER = { why: 'journalctl did not answer', remedy: 'plasmatop retries automatically' };
const FLOOD = { why: 'lines come too fast to read all', remedy: 'find the unit that floods the journal' };

type Query = (query: JournalQuery) => ReturnType<typeof queryJournal>;

/** Reads samples of these units' logs, oldest first, and the time that they cover. `nowMs` is the node's wall clock. */
const readPast = async (query: Query, units: readonly UnitName[], nowMs: number) => {
  const lines: LogLine[] = [];
  const unread: Span[] = [];
  for (const ageMs of SAMPLE_AGES_MS) {
    const oldestMs = lines[0]?.atMs;
    const untilMs = oldestMs && Math.min(oldestMs - 1, nowMs - ageMs);
    const records = await query({ units, withinMs: 7 * PAST_MS, untilMs, lines: SAMPLE_LINES });
    if (records === undefined) return undefined;
    if (oldestMs && untilMs) unread.push({ fromMs: untilMs, toMs: oldestMs });
    const sample = entriesOf(records, new Set(units)).map(({ line }) => line);
    lines.unshift(...sample.toReversed());
    // A sample may also be cut by its size, before it has all its lines.
    if (sample.length < SAMPLE_LINES / 2) break;
  }
  const { atMs = nowMs, from } = lines[0] ?? {};
  // Without systemd's line about its start, the unit is older than its first line.
  const isOlder = from === 'unit' && unread.length === 0;
  const wasQuiet = isOlder && (await query({ ...ANY_SYSTEM_LINE, untilMs: atMs - QUIET_MS }))?.length;
  return { lines, past: { fromMs: wasQuiet ? atMs - QUIET_MS : atMs, unread } };
};

type State = {
  /** By the main unit of a service. Feed lines up to `queriedUntilMs` are skipped, because a query has counted them. */
  readonly tallies: Map<UnitName, Tally & { readonly queriedUntilMs: number }>;
  readonly withoutEchoes: ReturnType<typeof createEchoFilter>;
  hasReadRecent?: boolean;
  wall?: WallReading;
  /** How far the node's wall clock is ahead of ours. */
  skewMs: number;
  /** The last failed query, and when the feed last dropped lines; monotonic ms. */
  failure?: Blindness & { readonly atMs: number; readonly withSudo: boolean };
  floodMs: number;
  /** The patterns that were last reported, and when they were counted, monotonic ms. */
  reported?: { readonly patterns: readonly ErrorPattern[]; readonly atMs: number };
};

/** Replaces the tally of a service with a new one that counts these lines. */
const startTally = (state: State, key: UnitName, lines: readonly LogLine[], past?: Tally['past']) => {
  const tally = { series: new Map(), ordinary: new Map(), past, queriedUntilMs: lines.at(-1)?.atMs ?? 0 };
  countLines(tally, state.withoutEchoes(lines));
  state.tallies.set(key, tally);
  return tally;
};

/** Every change of a count is evaluated and recorded, so the patterns are limited in number and in frequency. */
const PATTERNS = { latest: 6, frequent: 6, everyMs: 10_000 };

/** The latest patterns of one log, and the most frequent of the others. */
const notablePatterns = (all: readonly ErrorPattern[]): readonly ErrorPattern[] => [
  ...all
    .slice(0, -PATTERNS.latest)
    .toSorted((one, other) => other.count - one.count)
    .slice(0, PATTERNS.frequent),
  ...all.slice(-PATTERNS.latest),
];

const currentPatterns = (
  { snapshot, clock, fileTallies }: CollectorRun,
  state: State,
): readonly ErrorPattern[] => {
  const { reported, skewMs } = state;
  if (reported?.patterns.length && clock.monotonic() - reported.atMs < PATTERNS.everyMs)
    return reported.patterns;
  const patterns = [...state.tallies.values(), ...fileTallies.values()]
    .flatMap((tally) => notablePatterns(errorPatterns(tally)))
    .map((one) =>
      asWatched(snapshot, { ...one, firstMs: one.firstMs - skewMs, lastMs: one.lastMs - skewMs }),
    );
  state.reported = { patterns, atMs: clock.monotonic() };
  return patterns;
};

export const logErrorsCollector = defineCollector({
  name: 'logErrors',
  sees: { subject: 'errors in the logs', hides: 'faults' },
  // Most runs only count what the feed has delivered, and send no command.
  everyMs: 2000,
  isDue: (_, before) => before === undefined,
  priority: 0,
  newState: (): State => ({
    tallies: new Map(),
    withoutEchoes: createEchoFilter(),
    skewMs: 0,
    floodMs: -Infinity,
  }),
  read: async (run, state) => {
    const { shell, node, topology, snapshot, cluster, sudo, clock, takeLogs, fileTallies } = run;
    if (snapshot === undefined || topology.services.length === 0) return undefined;
    const batches = takeLogs?.() ?? [];
    const feed = cluster?.facts.pushed.get(node.name)?.feeds.journal;
    const foreign = foreignUnits(topology, node.name);
    // Scanners on the internet fill the logs of sshd and similar system services with errors.
    const watched = snapshot.units.flatMap(({ unit }) => (serviceByUnit(topology, unit)?.system ? [] : unit));
    const units = [...realNames(snapshot, watched), ...foreign];
    // The units of one service, such as its workers, are counted together.
    const keyOf = (unit: UnitName): UnitName => serviceByUnit(topology, unit)?.unit ?? unit;

    // sudo logs each try, and may send a mail about each refusal. A live feed shows that it is allowed, or not needed.
    const withSudo = sudo && feed?.state === 'live';
    if (state.failure?.withSudo !== withSudo || clock.monotonic() - state.failure.atMs > RETRY_MS)
      state.failure = undefined;
    const onTrouble: JournalQuery['onTrouble'] = ({ detail, remedy }, hasAnswered) => {
      state.failure = {
        ...(hasAnswered ? { why: detail, remedy } : NO_ANSWER),
        atMs: clock.monotonic(),
        withSudo,
      };
    };
    const query: Query = async ({ units = [], ...rest }) =>
      state.failure
        ? undefined
        : queryJournal(shell, { ...rest, units: withForeign(units, foreign), sudo: withSudo, onTrouble });

    if (!state.hasReadRecent && units.length > 0) {
      const recent = await newestOfEach((some) => query({ ...RECENT, units: some }), units, RECENT.lines);
      state.hasReadRecent = recent !== undefined && state.failure === undefined;
      state.wall = wallReading(recent ?? []) ?? state.wall;
      const lines = (recent ?? []).map(({ line }) => line);
      for (const [key, group] of Map.groupBy(lines, ({ unit }) => keyOf(unit))) startTally(state, key, group);
    }
    for (const batch of batches) {
      state.wall = batch.wall ?? state.wall;
      if (batch.dropped > 0) state.floodMs = clock.monotonic();
      for (const [name, lines] of Map.groupBy(state.withoutEchoes(batch.lines), ({ unit }) => unit)) {
        const [unit = name] = realNames(snapshot, [name]);
        if (!units.includes(unit)) continue;
        const tally = state.tallies.get(keyOf(unit)) ?? startTally(state, keyOf(unit), []);
        countLines(
          tally,
          lines.filter(({ atMs }) => atMs > tally.queriedUntilMs),
        );
      }
    }

    // Each reading of the clock differs a little, and would make every answer a new one.
    const skewMs = skewMsOf(state.wall, snapshot);
    if (Math.abs(skewMs - state.skewMs) > 1000) state.skewMs = skewMs;
    const nowMs = clock.now() + state.skewMs;
    const withOrdinary = cluster !== undefined && needsAnyClue(cluster, node.name);
    for (const [key, tally] of state.tallies) {
      const members = units.filter((unit) => keyOf(unit) === key);
      if (tally.past !== undefined || members.length === 0 || !mayRepeat(tally, nowMs, withOrdinary))
        continue;
      const found = await readPast(query, members, nowMs);
      if (found !== undefined) startTally(state, key, found.lines, found.past);
    }
    const flood = clock.monotonic() - state.floodMs < RETRY_MS ? FLOOD : undefined;
    shell.cannotSee(
      feed?.state === 'failed' ? { why: feed.detail, remedy: feed.remedy } : (state.failure ?? flood),
    );
    const errors = [...state.tallies.values(), ...fileTallies.values()]
      .flatMap((tally) => repeatingErrors(tally, nowMs, withOrdinary).slice(-MAX_ERRORS_PER_UNIT))
      .map((error) => asWatched(snapshot, { ...error, sinceMs: error.sinceMs - state.skewMs }));
    const patterns = currentPatterns(run, state);
    return { errors, ...(patterns.length > 0 && { patterns }) };
  },
});
