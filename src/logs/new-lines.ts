/**
 * Separates new log lines from those that a unit also logged while healthy, here or on a peer. The latter are called
 * its usual lines. A run is one invocation of the unit by systemd. Pure.
 *
 * When a unit's log is read, `sampleOf` reduces it to a sample: the hashes of the usual lines, and the new lines. At
 * each evaluation, `newLinesOn` and `newRecordsAt` also remove the lines that are usual in any other node's sample.
 */

import { LOG_LINES_KEPT, withBacklog } from '../facts/pushed-events.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogSample } from '../model/log.ts';
import type { LogLine } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { unitIn } from '../model/unit-state.ts';
import { createEchoFilter } from './console-requests.ts';
import { withContainerRuns } from './container-runs.ts';
import { mayExplain, severityOf } from './error-line.ts';
import { knownRecord } from './known-errors.ts';
import { ERROR, WARNING } from './log-types.ts';
import { filterRecords, type LogRecord, recordsOf, withShortTraces } from './records.ts';

/** Matches the words that vary between lines: numbers, ids, addresses and the parts of dates. */
const VARIES =
  /\d|^[a-f]{4,}$|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Ma[ry]|Apr|Ju[nl]|Aug|Sep|Oct|Nov|Dec)$/u;

/** The words of a line that are the same each time it is logged. */
export const templateOf = (text: string): string =>
  text
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '' && !VARIES.test(word))
    .join(' ');

/** The FNV-1a hash of a line's template. Usual lines may hold private data, so only their hashes are kept. */
const hashOf = ({ text }: LogLine): string => {
  const hash = [...templateOf(text)].reduce(
    (sum, char) => Math.imul(sum ^ char.charCodeAt(0), 0x1000193),
    0x811c9dc5,
  );
  return (hash >>> 0).toString(16);
};

/**
 * Whether the record is not among the usual ones. A known error is never usual, because a unit that has survived it
 * before may fail from it this time.
 */
const isNew = (record: LogRecord, usual: ReadonlySet<string> | undefined): boolean =>
  !usual?.has(hashOf(record)) || knownRecord([record]) !== undefined;

/** A program may log errors for this long before it exits. A fault of unknown age is searched for this far back. */
const LEAD_UP_MS = 300_000;
/** A line may come a little before the check that fails, or the stop that systemd logs. */
const ONSET_MARGIN_MS = 5000;

/** systemd logs the failure of a run as a warning or worse, which is a lower syslog priority. */
const reportsFailure = ({ from, priority }: LogLine): boolean => from === 'systemd' && priority <= WARNING;

/** Until when a run was healthy, by the node's clock. */
const healthyUntilMs = (run: readonly LogLine[]): number => {
  const systemdLines = run.filter(({ from }) => from === 'systemd');
  const hasLogged = (opening: RegExp): boolean => systemdLines.some(({ text }) => opening.test(text));
  // A start that hangs was never healthy, although its fault is dated from the moment at which it became late.
  if (hasLogged(/^Starting /u) && !hasLogged(/^(?:Started|Finished) /u)) return -Infinity;
  const failure = systemdLines.find(reportsFailure);
  if (failure !== undefined) return failure.atMs - LEAD_UP_MS;
  return (systemdLines.find(({ text }) => text.startsWith('Stopping '))?.atMs ?? Infinity) - ONSET_MARGIN_MS;
};

/** A line with its age, which is infinite for a line of an earlier boot. */
export type AgedLine = { readonly line: LogLine; readonly agoMs: number };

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

/**
 * Splits a unit's log, oldest first, into the hashes of its usual lines and the new lines. `onset` is undefined for a
 * healthy peer.
 */
export const sampleOf = (
  log: readonly AgedLine[],
  onset?: FaultOnset,
): Pick<LogSample, 'usual' | 'lines'> => {
  const runs = Map.groupBy(
    log.map(({ line }) => line),
    ({ invocation }) => invocation,
  );
  const healthyUntilByRun = new Map([...runs].map(([run, lines]) => [run, healthyUntilMs(lines)]));
  const isBeforeFault = ({ line, agoMs }: AgedLine): boolean => {
    if (onset === undefined) return true;
    if (onset.agoMs !== undefined) return agoMs > onset.agoMs + ONSET_MARGIN_MS;
    return line.invocation !== undefined && line.invocation !== onset.run;
  };
  const healthyLines = log
    .filter((one) => isBeforeFault(one) && one.line.atMs < (healthyUntilByRun.get(one.line.invocation) ?? 0))
    .map(({ line }) => line);
  const usual = new Set(recordsOf(healthyLines.filter(({ from }) => from === 'unit')).map(hashOf));
  if (onset === undefined) return { usual: [...usual], lines: [] };
  const recentEntries = log.filter(({ agoMs }) => agoMs <= (onset.agoMs ?? LEAD_UP_MS) + ONSET_MARGIN_MS);
  const withoutOurRequests = createEchoFilter()(recentEntries.map(({ line }) => line));
  const lines = filterRecords(
    withShortTraces(withoutOurRequests),
    (record) => record.from === 'systemd' || (mayExplain(record) && isNew(record, usual)),
  );
  return { ...(healthyLines.length > 0 && { usual: [...usual] }), lines: lines.slice(-LOG_LINES_KEPT) };
};

/** A run that fails sooner has not got through its start. */
const MIN_WORKING_RUN_MS = 10_000;

/**
 * The age of the oldest line of a run that did not fail at once, ms; undefined if there is none. A line of an earlier
 * boot can be dated only by the node's wall clock, which shows `nowMs`.
 */
export const workedAgoMs = (log: readonly AgedLine[], nowMs: number): number | undefined => {
  for (const [invocation, run] of Map.groupBy(log, ({ line }) => line.invocation)) {
    const [first] = run;
    if (invocation === undefined || first === undefined) continue;
    const failure = run.find(({ line }) => reportsFailure(line));
    if ((failure?.line.atMs ?? Infinity) - first.line.atMs >= MIN_WORKING_RUN_MS)
      return Number.isFinite(first.agoMs) ? first.agoMs : nowMs - first.line.atMs;
  }
  return undefined;
};

export type LogFacts = Pick<ClusterFacts, 'pushed' | 'logSamples' | 'units'>;

export const sampleOn = (facts: LogFacts, node: NodeName, unit: UnitName): LogSample | undefined =>
  facts.logSamples.get(node)?.find((sample) => sample.unit === unit);

/** The hashes of the unit's usual lines, from all nodes; undefined if none has seen the unit healthy. */
const usualHashesOf = (facts: LogFacts, unit: UnitName): ReadonlySet<string> | undefined => {
  const hashesPerNode = [...facts.logSamples.keys()].map((node) => sampleOn(facts, node, unit)?.usual);
  return hashesPerNode.some(Boolean) ? new Set(hashesPerNode.flatMap((usual) => usual ?? [])) : undefined;
};

/** `isCompared` is true if the unit's usual lines are known, and have been removed. */
export type NewLines = { readonly lines: readonly LogLine[]; readonly isCompared: boolean };

const withoutUsual = (lines: readonly LogLine[], usual: ReadonlySet<string> | undefined): NewLines => ({
  lines: filterRecords(lines, (record) => record.from === 'systemd' || isNew(record, usual)),
  isCompared: usual !== undefined,
});

/** A run that has lasted this long after systemd's "Started" had a healthy start. */
const MIN_UPTIME_AFTER_START_MS = 2000;

/** Removes the lines that the unit has also logged during a healthy start, because they explain no failure. */
const withoutStartLines = (lines: readonly LogLine[]): readonly LogLine[] => {
  const startupLines = [...Map.groupBy(lines, ({ invocation }) => invocation).values()].flatMap((run) => {
    const startedIndex = run.findIndex(({ from, text }) => from === 'systemd' && text.startsWith('Started '));
    const failure = run.find(reportsFailure);
    const uptimeMs = (failure?.atMs ?? Infinity) - (run[startedIndex]?.atMs ?? 0);
    return startedIndex >= 0 && uptimeMs > MIN_UPTIME_AFTER_START_MS ? run.slice(0, startedIndex) : [];
  });
  return startupLines.length === 0
    ? lines
    : withoutUsual(lines, new Set(recordsOf(startupLines).map(hashOf))).lines;
};

/** The newest lines of a unit without the usual ones, from the feed and from the unit's sample. */
export const newLinesOn = (facts: LogFacts, node: NodeName, unit: UnitName): NewLines => {
  const streamedLines = facts.pushed.get(node)?.logs.get(unit) ?? [];
  const sampledLines = sampleOn(facts, node, unit)?.lines ?? [];
  const fileLines = sampledLines.filter(({ file }) => file);
  const mergedLines = [...new Set([...withBacklog(streamedLines, sampledLines), ...fileLines])];
  if (fileLines.length > 0) mergedLines.sort((one, other) => one.atMs - other.atMs);
  const lines = withContainerRuns(mergedLines, unitIn(facts.units.get(node), unit));
  return withoutUsual(createEchoFilter()(withoutStartLines(lines)), usualHashesOf(facts, unit));
};

/**
 * The new records of a unit that still runs, around the beginning of its fault at `sinceMs`. If its usual lines are
 * unknown, they count only if they all are one and the same error, because any of several might be usual.
 */
export const newRecordsAt = (
  facts: LogFacts,
  node: NodeName,
  unit: UnitName,
  sinceMs: number,
): readonly LogRecord[] => {
  const sample = sampleOn(facts, node, unit);
  if (sample === undefined || sample.atMs < sinceMs) return [];
  const { lines, isCompared } = withoutUsual(sample.lines, usualHashesOf(facts, unit));
  const unitRecords = recordsOf(lines).filter(({ from }) => from === 'unit');
  const isOneError =
    new Set(unitRecords.map(hashOf)).size === 1 && unitRecords.every((line) => severityOf(line) <= ERROR);
  return isCompared || isOneError ? unitRecords : [];
};
