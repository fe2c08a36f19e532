/** Counts the log lines of a node in one tally for each log, and lists the errors that repeat. */

import { createEchoFilter } from '../logs/console-requests.ts';
import { pick } from '../model/collections.ts';
import { isContainer } from '../model/containers.ts';
import type { ErrorPattern } from '../model/log.ts';
import type { MeasurementOf } from '../model/measurement-schema.ts';
import type { LogLine, NodeResults } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { withWatchedAlias } from '../model/unit-state.ts';
import type { AnalysisContext } from './context.ts';
import { type Echoes, findEchoes } from './echoes.ts';
import {
  countLines,
  ENDED_MS,
  type ErrorTally,
  errorPatterns,
  lastErrorMs,
  lineBeforeSilence,
  loggedKinds,
  mayRepeat,
  newestKindMs,
  repeatingErrors,
} from './error-tally.ts';
import type { LineKinds } from './line-kinds.ts';
import { lostSuccessOf, mayHaveLostSuccess } from './lost-success.ts';
import { newLinesOf } from './new-lines.ts';

export type LogHistory = {
  /** By the path of a log file. */
  readonly files: Map<string, ErrorTally>;
  /** By the main unit of a service. Feed lines up to `queriedUntilMs` are skipped, because a query has counted them. */
  readonly journals: Map<UnitName, ErrorTally & { readonly queriedUntilMs: number }>;
  /** Removes the lines that plasmatop's own checks cause. */
  readonly withoutEchoes: ReturnType<typeof createEchoFilter>;
  /** The patterns that were last reported, when they were counted, and the last error of each log by then, ms. */
  reported?: {
    readonly patterns: readonly ErrorPattern[];
    readonly atMs: number;
    readonly lastErrorsMs: ReadonlyMap<string, number>;
  };
  /** When a new kind of error was last reported ahead of that schedule, ms. */
  earlyReportMs?: number;
};

/** Creates a history without journal lines. The functions below change it in place. */
export const newLogHistory = (files: LogHistory['files'] = new Map()): LogHistory => ({
  files,
  journals: new Map(),
  withoutEchoes: createEchoFilter(),
});

const newTally = (): ErrorTally => ({ errorGroups: new Map(), ordinaryGroups: new Map() });

export const addFileLines = (
  { files }: LogHistory,
  { log, lines, coverage }: MeasurementOf<'file-lines'>,
): void => {
  const tally = files.get(log) ?? newTally();
  const past = tally.past ? { ...tally.past, unread: [...tally.past.unread, ...coverage.unread] } : coverage;
  files.set(log, { ...tally, past });
  countLines(tally, createEchoFilter()(lines));
};

/** Replaces the tally of a service with a new one that counts these lines. */
export const replaceJournal = (
  history: LogHistory,
  { log, lines, past }: MeasurementOf<'journal-history'>,
): void => {
  const tally = { ...newTally(), past, queriedUntilMs: lines.at(-1)?.atMs ?? 0 };
  countLines(tally, history.withoutEchoes(lines));
  history.journals.set(log, tally);
};

export const addJournalLines = (
  { journals, withoutEchoes }: LogHistory,
  { lines, logs }: MeasurementOf<'journal-lines'>,
): void => {
  for (const [unit, unitLines] of Map.groupBy(withoutEchoes(lines), (line) => line.unit)) {
    const log = logs.get(unit);
    if (log === undefined) continue;
    const tally = journals.getOrInsertComputed(log, () => ({ ...newTally(), queriedUntilMs: 0 }));
    countLines(
      tally,
      unitLines.filter(({ atMs }) => atMs > tally.queriedUntilMs),
    );
  }
};

/** The services whose lines have begun to repeat, and whose older log must show whether that is new. */
export const journalsWithoutPast = ({ journals }: LogHistory, nodeNowMs: number): readonly UnitName[] =>
  [...journals].flatMap(([log, tally]) =>
    tally.past === undefined &&
    (mayRepeat(tally, nodeNowMs) || mayHaveLostSuccess(loggedKinds(tally), nodeNowMs))
      ? log
      : [],
  );

const talliesOf = ({ journals, files }: LogHistory): readonly ErrorTally[] => [
  ...journals.values(),
  ...files.values(),
];

const MAX_ERRORS_PER_UNIT = 8;

/** Every change of a count is evaluated and recorded, so the patterns are limited in number and in frequency. */
const PATTERN_LIMITS = { latest: 6, frequent: 6, everyMs: 10_000, earlyEveryMs: 60_000 };

const SKEW_NOISE_MS = 1000;

/** The latest patterns of one log, and the most frequent of the others. */
const notablePatterns = (patterns: readonly ErrorPattern[]): readonly ErrorPattern[] => [
  ...patterns
    .slice(0, -PATTERN_LIMITS.latest)
    .toSorted((a, b) => b.count - a.count)
    .slice(0, PATTERN_LIMITS.frequent),
  ...patterns.slice(-PATTERN_LIMITS.latest),
];

const byOurClock = ({ resumed, ...pattern }: ErrorPattern, skewMs: number): ErrorPattern => ({
  ...pattern,
  firstMs: pattern.firstMs - skewMs,
  lastMs: pattern.lastMs - skewMs,
  ...(resumed && { resumed: { ...resumed, atMs: resumed.atMs - skewMs } }),
});

const lastErrorsOf = ({ journals, files }: LogHistory): ReadonlyMap<string, number> =>
  new Map([...journals, ...files].map(([log, tally]) => [log, lastErrorMs(tally)]));

/** Whether a log has an error again after a pause. That is rare by definition, and may be the result of an action. */
const haveErrorsResumed = (history: LogHistory): boolean =>
  [...lastErrorsOf(history)].some(
    ([log, lastMs]) => lastMs - (history.reported?.lastErrorsMs.get(log) ?? lastMs) > ENDED_MS,
  );

/**
 * Returns the notable error patterns of all logs, dated by our clock. A recent result is reused, unless it is empty, or
 * lacks a new kind of error or the first error after a pause.
 */
const currentPatterns = (
  history: LogHistory,
  { atMs, skewMs }: MeasurementOf<'logs-read'>,
): readonly ErrorPattern[] => {
  const { reported } = history;
  const isRecent = reported?.patterns.length && Math.abs(atMs - reported.atMs) < PATTERN_LIMITS.everyMs;
  if (isRecent && !haveErrorsResumed(history)) {
    const mayReportEarly = Math.abs(atMs - (history.earlyReportMs ?? 0)) >= PATTERN_LIMITS.earlyEveryMs;
    const newestMs = Math.max(...reported.patterns.map(({ firstMs }) => firstMs)) + skewMs;
    // The reported times are by our clock, whose distance from the node's is measured anew each time.
    const hasNewKind = (tally: ErrorTally): boolean => newestKindMs(tally) > newestMs + SKEW_NOISE_MS;
    if (!mayReportEarly || !talliesOf(history).some(hasNewKind)) return reported.patterns;
    history.earlyReportMs = atMs;
  }
  const patterns = talliesOf(history)
    .flatMap((tally) => notablePatterns(errorPatterns(tally)))
    .map((pattern) => byOurClock(pattern, skewMs));
  history.reported = { patterns, atMs, lastErrorsMs: lastErrorsOf(history) };
  return patterns;
};

/** Returns the errors that repeat at the time of the measurement, dated by our clock. */
export const analyseLogErrors = (
  { logs: history, lineKinds, echoes }: Readonly<{ logs: LogHistory; lineKinds: LineKinds; echoes: Echoes }>,
  measurement: MeasurementOf<'logs-read'>,
  { snapshot }: AnalysisContext,
): NodeResults['logErrors'] => {
  const { atMs, skewMs } = measurement;
  const isEcho = findEchoes(echoes, skewMs);
  const withoutEchoes = <Line extends Pick<LogLine, 'unit' | 'text'>>(lines: readonly Line[]) =>
    lines.filter((line) => !isEcho(line));
  const errors = talliesOf(history)
    .flatMap((tally) => withoutEchoes(repeatingErrors(tally, atMs + skewMs)).slice(-MAX_ERRORS_PER_UNIT))
    .map((error) => withWatchedAlias(snapshot, { ...error, sinceMs: error.sinceMs - skewMs }));
  const patterns = withoutEchoes(currentPatterns(history, measurement)).map((pattern) =>
    withWatchedAlias(snapshot, pattern),
  );
  const lostSuccesses = talliesOf(history)
    .flatMap((tally) => {
      const kinds = loggedKinds(tally).filter(({ line }) => !isEcho(line));
      return lostSuccessOf(kinds, tally.past, atMs + skewMs) ?? [];
    })
    .map((loss) => withWatchedAlias(snapshot, { ...loss, sinceMs: loss.sinceMs - skewMs }));
  const silences = [...history.journals]
    // The logs of containers are read in turns, so their lines may only be late.
    .filter(([unit]) => !isContainer(unit))
    .flatMap(([, tally]) => lineBeforeSilence(tally, atMs + skewMs) ?? [])
    .map((line) =>
      withWatchedAlias(snapshot, {
        ...pick(line, 'unit', 'invocation', 'text'),
        sinceMs: line.atMs - skewMs,
        flowBeganMs: line.flowBeganMs - skewMs,
      }),
    );
  const newLines = withoutEchoes(newLinesOf(lineKinds, atMs + skewMs)).map((line) =>
    withWatchedAlias(snapshot, { ...line, atMs: line.atMs - skewMs }),
  );
  const { summarisedUntilMs, lastCommandMs } = lineKinds;
  return {
    errors,
    ...(patterns.length > 0 && { patterns }),
    ...(lostSuccesses.length > 0 && { lostSuccesses }),
    ...(silences.length > 0 && { silences }),
    ...(newLines.length > 0 && { newLines }),
    ...(summarisedUntilMs !== undefined && { lastCommandMs: lastCommandMs && lastCommandMs - skewMs }),
  };
};
