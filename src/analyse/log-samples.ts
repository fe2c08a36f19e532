/** Separates what a faulty unit has logged since its fault from the kinds that its history shows to be usual. */

import { LOG_LINES_KEPT } from '../facts/pushed-events.ts';
import { createEchoFilter } from '../logs/console-requests.ts';
import { mayExplain } from '../logs/error-line.ts';
import { filterRecords, withShortTraces } from '../logs/records.ts';
import { isFailureOfRun } from '../logs/runs.ts';
import { withoutUsual } from '../logs/unusual-lines.ts';
import type { LogSample } from '../model/log.ts';
import type { LogExcerpt, MeasurementOf } from '../model/measurement-schema.ts';
import type { LogLine } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { resolveUnitAliases } from '../model/unit-state.ts';
import type { AnalysisContext } from './context.ts';
import { addExcerpt, type LogHistory } from './log-history/history.ts';
import { LEAD_UP_MS, lastStartMs, ONSET_MARGIN_MS } from './log-history/runs.ts';
import { usualKindsOf } from './log-history/usual-kinds.ts';

/** A line with its age, which is infinite for a line of an earlier boot. */
export type AgedLine = { readonly line: LogLine; readonly agoMs: number };

/** The lines with their ages at `nowUptimeMs`, which is on the node's monotonic clock. */
export const agedLinesOf = (journal: LogExcerpt['journal'], nowUptimeMs: number): readonly AgedLine[] =>
  journal.map(({ line, uptimeMs = -Infinity }) => ({ line, agoMs: nowUptimeMs - uptimeMs }));

/** Merges lines of files into a unit's journal, each with the run of its time. `nowMs` is on the node's wall clock. */
export const withFileLines = (log: readonly AgedLine[], lines: readonly LogLine[], nowMs: number) => {
  const fileLines = lines.map((line): AgedLine => {
    // A time without a fraction has been rounded down to a second.
    const latestMs = line.atMs + (line.atMs % 1000 === 0 ? 1000 : 1);
    const precedingEntry = log.findLast((one) => one.line.invocation && one.line.atMs < latestMs);
    return { line: { ...line, invocation: precedingEntry?.line.invocation }, agoMs: nowMs - line.atMs };
  });
  return lines.length === 0 ? log : [...log, ...fileLines].toSorted((a, b) => a.line.atMs - b.line.atMs);
};

/** `agoMs`: how long ago the fault began; undefined if that is not known. `run`: the newest InvocationID. */
export type FaultOnset = { readonly agoMs?: number; readonly run?: string };

/** From when on the lines may belong to the fault, by the node's wall clock. */
const faultBeganMs = (
  log: readonly AgedLine[],
  { agoMs, run }: FaultOnset,
  runStartMs = Infinity,
): number => {
  if (agoMs !== undefined) {
    // The wall clock may have been set, so the time is counted from the nearest line.
    const marginAgoMs = agoMs + ONSET_MARGIN_MS;
    const nearest = log.find((one) => one.agoMs <= marginAgoMs) ?? log.at(-1);
    return nearest ? nearest.line.atMs + nearest.agoMs - marginAgoMs : -Infinity;
  }
  const hasEarlierRun = log.some(({ line }) => line.invocation !== undefined && line.invocation !== run);
  if (hasEarlierRun) return log.find(({ line }) => run && line.invocation === run)?.line.atMs ?? Infinity;
  return Math.min(log[0]?.line.atMs ?? -Infinity, runStartMs - ONSET_MARGIN_MS);
};

/**
 * Adds the end of a unit's log, oldest first, to the history, and returns the usual kinds and the new lines. `onset` is
 * undefined for a healthy peer. `id` is the unit's own name, if its lines have an alias.
 */
export const sampleOf = (
  history: LogHistory,
  log: readonly AgedLine[],
  onset?: FaultOnset,
  id?: UnitName,
): Pick<LogSample, 'usual' | 'ofGoodStarts' | 'lines'> => {
  const { unit: alias = '', atMs: fromMs = 0 } = log[0]?.line ?? {};
  const unit = id ?? alias;
  addExcerpt(
    history,
    unit,
    log.map(({ line }) => (line.file ? line : { ...line, unit })),
  );
  const runStartMs = lastStartMs(history.logs.get(unit)?.runEvents ?? []);
  const toMs = onset ? faultBeganMs(log, onset, runStartMs) : Infinity;
  const usualKinds = usualKindsOf(history, [unit, alias], { fromMs, toMs });
  if (onset === undefined) return { usual: [], ...usualKinds, lines: [] };
  const recentEntries = log.filter(({ agoMs }) => agoMs <= (onset.agoMs ?? LEAD_UP_MS) + ONSET_MARGIN_MS);
  const withoutOurRequests = createEchoFilter()(recentEntries.map(({ line }) => line));
  const notableLines = filterRecords(
    withShortTraces(withoutOurRequests),
    (record) => record.from === 'systemd' || mayExplain(record),
  );
  return { ...usualKinds, lines: withoutUsual(notableLines, [usualKinds]).slice(-LOG_LINES_KEPT) };
};

/** A run that fails sooner has not got through its start. */
const MIN_WORKING_RUN_MS = 10_000;

/**
 * The age of the oldest line of a run that did not fail at once, ms; undefined if there is none. A line of an earlier
 * boot can be dated only by the node's wall clock, which shows `nowMs`.
 */
const workedAgoMs = (log: readonly AgedLine[], nowMs: number): number | undefined => {
  for (const [invocation, run] of Map.groupBy(log, ({ line }) => line.invocation)) {
    const [first] = run;
    if (invocation === undefined || first === undefined) continue;
    const failure = run.find(({ line }) => isFailureOfRun(line));
    if ((failure?.line.atMs ?? Infinity) - first.line.atMs >= MIN_WORKING_RUN_MS)
      return Number.isFinite(first.agoMs) ? first.agoMs : nowMs - first.line.atMs;
  }
  return undefined;
};

export const analyseExcerpts = (
  history: LogHistory,
  { atMs, snapshot, excerpts }: MeasurementOf<'log-excerpts'>,
  context: Pick<AnalysisContext, 'snapshot'>,
): readonly LogSample[] =>
  excerpts.map(({ unit, journal, fileLines, onset }) => {
    const journalLines = agedLinesOf(journal, snapshot.uptimeMs);
    const agoMs = workedAgoMs(journalLines, snapshot.wallMs);
    const workedAtMs = agoMs && snapshot.atMs - agoMs;
    const lines = withFileLines(journalLines, fileLines, snapshot.wallMs);
    const [id] = resolveUnitAliases(context.snapshot, [unit]);
    return { unit, atMs, workedAtMs, ...sampleOf(history, lines, onset, id) };
  });
