/** Puts the queries of a node's log history together into one fact, which is dated by our clock and changes rarely. */

import { pick } from '../model/collections.ts';
import { isContainer } from '../model/containers.ts';
import type { ErrorPattern, NewLine } from '../model/log.ts';
import type { MeasurementOf } from '../model/measurement-schema.ts';
import type { LogLine, NodeResults } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { withWatchedAlias } from '../model/unit-state.ts';
import type { AnalysisContext } from './context.ts';
import { type Echoes, findEchoes } from './echoes.ts';
import { countOf, SILENCE } from './episodes.ts';
import { ENDED_MS, errorPatternOf } from './log-history/error-patterns.ts';
import type { LogHistory } from './log-history/history.ts';
import { episodesIn } from './log-history/kinds.ts';
import { newKindsOf } from './log-history/new-kinds.ts';
import { lineBeforeSilence, mayRepeat, repeatingErrors } from './log-history/repeating-errors.ts';
import {
  errorSeriesOf,
  lastErrorMs,
  type Series,
  type WatchedLog,
  watchedLogsOf,
} from './log-history/watched-logs.ts';
import { lostSuccessOf, mayHaveLostSuccess } from './lost-success.ts';

/** The results that are reused for a while. The functions below change them in place. */
export type LogReports = {
  /** The patterns, when they were counted, and the last error of each log by then, ms. */
  patterns?: {
    readonly patterns: readonly ErrorPattern[];
    readonly atMs: number;
    readonly lastErrorsMs: ReadonlyMap<string, number>;
  };
  /** When a new kind of error was last reported ahead of that schedule, ms. */
  earlyReportMs?: number;
  /** The new kinds of lines, their time on the node's wall clock, and the revision of the history by then. */
  newKinds?: { readonly lines: readonly NewLine[]; readonly atMs: number; readonly revision: number };
};

/** The services whose lines have begun to repeat, and whose older log must show whether that is new. */
export const journalsWithoutPast = (history: LogHistory, nodeNowMs: number): readonly UnitName[] =>
  watchedLogsOf(history)
    .filter(({ past }) => past === undefined)
    .filter((log) => mayRepeat(log, nodeNowMs) || mayHaveLostSuccess(log.series, nodeNowMs))
    .map(({ name }) => name);

/**
 * Those of the `units` whose journals are not watched, but have had several errors lately. The feed and the summary of
 * the journal show that without a query.
 */
export const unwatchedWithErrors = (
  { logs }: LogHistory,
  units: readonly UnitName[],
  nodeNowMs: number,
): readonly UnitName[] =>
  units.filter((unit) => {
    const log = logs.get(unit);
    if (log === undefined || log.watchedAs !== undefined) return false;
    const episodes = [...log.kinds.values()].flatMap((kind) => (kind.isError ? episodesIn([kind]) : []));
    return countOf(episodes.filter(({ toMs }) => nodeNowMs - toMs < SILENCE.maxMs)) > 2;
  });

const MAX_ERRORS_PER_UNIT = 8;

/** Every change of a count is evaluated and recorded, so the patterns are limited in number and in frequency. */
const PATTERN_LIMITS = { latest: 6, frequent: 6, everyMs: 10_000, earlyEveryMs: 60_000 };

const SKEW_NOISE_MS = 1000;

/** The latest errors of one log, and the most frequent of the others. */
const notableSeries = (series: readonly Series[]): readonly Series[] => [
  ...series
    .slice(0, -PATTERN_LIMITS.latest)
    .toSorted((a, b) => countOf(b.bins) - countOf(a.bins))
    .slice(0, PATTERN_LIMITS.frequent),
  ...series.slice(-PATTERN_LIMITS.latest),
];

const byOurClock = ({ resumed, ...pattern }: ErrorPattern, skewMs: number): ErrorPattern => ({
  ...pattern,
  firstMs: pattern.firstMs - skewMs,
  lastMs: pattern.lastMs - skewMs,
  ...(resumed && { resumed: { ...resumed, atMs: resumed.atMs - skewMs } }),
});

/** For `forMs` after its first line, an error is a first sign, which expires unless its return is reported in time. */
const YOUNG_ERROR = { forMs: 60_000, pauseMs: 5000 };

/** Whether an error that is still young has come back after a pause, and later than `reportedMs`. */
const hasRecurred = ({ bins }: Series, reportedMs: number): boolean =>
  bins.some(
    ({ fromMs }, index) =>
      fromMs > reportedMs &&
      fromMs - (bins[index - 1]?.toMs ?? fromMs) >= YOUNG_ERROR.pauseMs &&
      fromMs - (bins[0]?.fromMs ?? 0) < YOUNG_ERROR.forMs,
  );

/** Whether a log has an error again after a pause. That is rare by definition, and may be the result of an action. */
const haveErrorsResumed = (logs: readonly WatchedLog[], { patterns }: LogReports): boolean =>
  logs.some((log) => {
    const reportedMs = patterns?.lastErrorsMs.get(log.name) ?? Infinity;
    return (
      lastErrorMs(log) - reportedMs > ENDED_MS ||
      errorSeriesOf(log).some((one) => hasRecurred(one, reportedMs))
    );
  });

/**
 * Returns the notable error patterns of all logs, dated by our clock. A recent result is reused, unless it is empty, or
 * lacks a new kind of error or the first error after a pause.
 */
const currentPatterns = (
  logs: readonly WatchedLog[],
  reports: LogReports,
  { atMs, skewMs }: MeasurementOf<'logs-read'>,
): readonly ErrorPattern[] => {
  const { patterns: reported, earlyReportMs = 0 } = reports;
  const isRecent = reported?.patterns.length && Math.abs(atMs - reported.atMs) < PATTERN_LIMITS.everyMs;
  if (isRecent && !haveErrorsResumed(logs, reports)) {
    const mayReportEarly = Math.abs(atMs - earlyReportMs) >= PATTERN_LIMITS.earlyEveryMs;
    const newestMs = Math.max(...reported.patterns.map(({ firstMs }) => firstMs)) + skewMs;
    // The reported times are by our clock, whose distance from the node's is measured anew each time.
    const isNewKind = ({ bins }: Series): boolean => (bins[0]?.fromMs ?? 0) > newestMs + SKEW_NOISE_MS;
    if (!mayReportEarly || !logs.flatMap(errorSeriesOf).some(isNewKind)) return reported.patterns;
    reports.earlyReportMs = atMs;
  }
  const patterns = logs
    .flatMap((log) => notableSeries(errorSeriesOf(log)))
    .map((series) => byOurClock(errorPatternOf(series), skewMs));
  const lastErrorsMs = new Map(logs.map((log) => [log.name, lastErrorMs(log)]));
  reports.patterns = { patterns, atMs, lastErrorsMs };
  return patterns;
};

/** The counts of the new kinds of lines are brought up to date this often, ms. */
const RECOUNT_MS = 15_000;

/** The last result is reused, unless it is old or an episode has begun since. */
const currentNewKinds = (history: LogHistory, reports: LogReports, nowMs: number): readonly NewLine[] => {
  const { revision } = history;
  if (reports.newKinds?.revision !== revision || Math.abs(nowMs - reports.newKinds.atMs) >= RECOUNT_MS)
    reports.newKinds = { lines: newKindsOf(history, nowMs), atMs: nowMs, revision };
  return reports.newKinds.lines;
};

/** Returns the errors that repeat at the time of the measurement, dated by our clock. */
export const analyseLogErrors = (
  {
    logs: history,
    logReports,
    echoes,
  }: Readonly<{ logs: LogHistory; logReports: LogReports; echoes: Echoes }>,
  measurement: MeasurementOf<'logs-read'>,
  { snapshot }: AnalysisContext,
): NodeResults['logErrors'] => {
  const { atMs, skewMs } = measurement;
  const isEcho = findEchoes(echoes, skewMs);
  const withoutEchoes = <Line extends Pick<LogLine, 'unit' | 'text'>>(lines: readonly Line[]) =>
    lines.filter((line) => !isEcho(line));
  const logs = watchedLogsOf(history);
  const errors = logs
    .flatMap((log) => withoutEchoes(repeatingErrors(log, atMs + skewMs)).slice(-MAX_ERRORS_PER_UNIT))
    .map((error) => withWatchedAlias(snapshot, { ...error, sinceMs: error.sinceMs - skewMs }));
  const patterns = withoutEchoes(currentPatterns(logs, logReports, measurement)).map((pattern) =>
    withWatchedAlias(snapshot, pattern),
  );
  const lostSuccesses = logs
    .flatMap(({ series, past }) => {
      const kinds = series.filter(({ line }) => !isEcho(line));
      return lostSuccessOf(kinds, past, atMs + skewMs) ?? [];
    })
    .map((loss) => withWatchedAlias(snapshot, { ...loss, sinceMs: loss.sinceMs - skewMs }));
  const silences = logs
    // The logs of containers are read in turns, so their lines may only be late.
    .filter(({ name, isFile }) => !isFile && !isContainer(name))
    .flatMap((log) => lineBeforeSilence(log, atMs + skewMs) ?? [])
    .map((line) =>
      withWatchedAlias(snapshot, {
        ...pick(line, 'unit', 'invocation', 'text'),
        sinceMs: line.atMs - skewMs,
        flowBeganMs: line.flowBeganMs - skewMs,
      }),
    );
  const newLines = withoutEchoes(currentNewKinds(history, logReports, atMs + skewMs)).map((line) =>
    withWatchedAlias(snapshot, {
      ...line,
      atMs: line.atMs - skewMs,
      ...(line.unansweredMs !== undefined && { unansweredMs: line.unansweredMs - skewMs }),
    }),
  );
  const { summarisedUntilMs, lastCommandMs } = history;
  return {
    errors,
    ...(patterns.length > 0 && { patterns }),
    ...(lostSuccesses.length > 0 && { lostSuccesses }),
    ...(silences.length > 0 && { silences }),
    ...(newLines.length > 0 && { newLines }),
    ...(summarisedUntilMs !== undefined && { lastCommandMs: lastCommandMs && lastCommandMs - skewMs }),
  };
};
