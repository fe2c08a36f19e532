/**
 * The history of a node's logs: which kinds of lines each log has had and when, and when its unit ran. Every reading of
 * a log feeds it, and a line counts once however often it is read. The queries are repeating-errors.ts,
 * error-patterns.ts, new-kinds.ts and usual-kinds.ts. Times are on the node's wall clock, ms. No I/O.
 */

import { createEchoFilter } from '../../logs/console-requests.ts';
import { unrotatedPath } from '../../logs/file-lines.ts';
import { SUDO_SOURCE } from '../../logs/log-types.ts';
import { recordsOf } from '../../logs/records.ts';
import type { LineEpisode, MeasurementOf } from '../../model/measurement-schema.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { addEvents, type Bin, type Coverage, type Span } from '../episodes.ts';
import { addOutline, countLine, type Kinds, reduceToOutlines, touchKind } from './kinds.ts';
import { type RunEvent, startTimesMs, withRunEvent, withRunsOf } from './runs.ts';

/** The journal of one unit, or one log file. */
export type Log = {
  unit: UnitName;
  readonly isFile: boolean;
  readonly kinds: Kinds;
  /** When errors began that were like no earlier one. Such errors may be a stream of which no two are alike. */
  firstErrors: Bin[];
  /** What systemd has done with the unit, oldest first. Empty for a file. */
  runEvents: readonly RunEvent[];
  /** Since when the kinds of this log are known, unless the whole journal is known for longer. */
  knownSinceMs: number;
  /** Set if the errors of this log are watched: the path of the file, or the main unit of the service. */
  watchedAs?: string | undefined;
  /** The time that the bins cover. Absent until the log's past has been read line by line. */
  past?: Coverage | undefined;
  /** The time of the lines that have been counted, and of those among them that a query has returned. */
  counted?: Span | undefined;
  queried?: Span | undefined;
  lastLine?: LogLine | undefined;
};

export type LogHistory = {
  /** By the name of a unit or the path of a file, the least recently written first. */
  readonly logs: Map<string, Log>;
  /** Removes the lines that plasmatop's own checks cause from the journal's feed and queries. */
  readonly withoutEchoes: ReturnType<typeof createEchoFilter>;
  journalKnownSinceMs: number;
  /** Absent until the journal has been summarised. */
  summarisedUntilMs?: number;
  /** When sudo was last called, or systemd last logged something about a service. */
  lastCommandMs: number;
  /** Rises whenever an episode begins, or more of the past is known. */
  revision: number;
};

/** Creates an empty history. The functions below change it in place. */
export const newLogHistory = (): LogHistory => ({
  logs: new Map(),
  withoutEchoes: createEchoFilter(),
  journalKnownSinceMs: Infinity,
  lastCommandMs: 0,
  revision: 0,
});

/** Beyond this many logs, the least recently written one is forgotten, unless it is watched. */
const MAX_LOGS = 400;
/** A unit with this many starts within this time is a routine job, whose starts announce no change. */
const FREQUENT_JOB = { starts: 8, withinMs: 3_600_000 };

/**
 * Every ssh login, including our own, makes these units log. systemd's lines about itself only repeat the changes. The
 * faults of sshd have a source of their own (logs/sshd-faults.ts).
 */
export const LOGIN_UNITS =
  /^(?:session-\w+\.scope|user(?:-runtime-dir)?@|user-\d+\.slice|sshd?[.@]|systemd-logind\.|\(sshd|init\.scope)|^user\/.*\.(?:socket|target|slice|scope)$/u;
/** A unit that calls sudo gets sudo's lines into its own log. Their arguments may hold secrets. */
export const SUDO_LINE = /^\s{0,32}\S{1,64} : .{0,1000}(?:COMMAND=|\(command continued\))|^pam_unix\(sudo:/u;
/** An instance that is named after a connection, a date or an id, and so has no past of its own. */
const PASSING_INSTANCE = /@(?=.{0,255}(?:\d-\d|[\da-f]{8})).{0,255}\./u;

const logNameOf = (unit: UnitName): string => unit.replace(PASSING_INSTANCE, '@.');

/** Returns the log of a unit or a file, which becomes the most recently written one. */
const touchLog = ({ logs }: LogHistory, unit: UnitName, path?: string, isWatched = false): Log => {
  const name = path ?? (isWatched || logs.has(unit) ? unit : logNameOf(unit));
  const isFile = path !== undefined;
  const log = logs.get(name) ?? {
    unit,
    isFile,
    kinds: new Map(),
    firstErrors: [],
    runEvents: [],
    knownSinceMs: Infinity,
  };
  logs.delete(name);
  if (logs.size >= MAX_LOGS) logs.delete(logs.entries().find(([, one]) => !one.watchedAs)?.[0] ?? '');
  logs.set(name, log);
  return log;
};

const noteKnownSince = (history: LogHistory, log: Log, sinceMs: number): void => {
  if (sinceMs >= log.knownSinceMs) return;
  log.knownSinceMs = sinceMs;
  history.revision++;
};

/** Notes what a line says about the runs of its unit, and about commands on the node. */
const noteEvent = (history: LogHistory, log: Log, line: LogLine): void => {
  const isSudo = line.unit === SUDO_SOURCE || SUDO_LINE.test(line.text);
  if (!isSudo && line.from !== 'systemd') return;
  const oldestStartMs = startTimesMs(log.runEvents).at(-FREQUENT_JOB.starts) ?? -Infinity;
  const isChange = line.unit.endsWith('.service') && line.atMs - oldestStartMs >= FREQUENT_JOB.withinMs;
  if ((isSudo || isChange) && !LOGIN_UNITS.test(line.unit))
    history.lastCommandMs = Math.max(history.lastCommandMs, line.atMs);
  log.runEvents = withRunEvent(log.runEvents, line);
};

/** The records of the unit's processes, so that a stack trace counts once. `last` is the last line of each. */
const messagesOf = (lines: readonly LogLine[]) =>
  recordsOf(lines)
    .filter(({ from, unit }) => from === 'unit' && unit !== SUDO_SOURCE)
    .map(({ lines: parts, isTrace: _, source: __, ...line }) => ({ line, last: parts.at(-1) }));

const isWithin = (span: Span | undefined, { atMs }: LogLine): boolean =>
  span !== undefined && atMs >= span.fromMs && atMs <= span.toMs;

const extended = (span: Span | undefined, lines: readonly LogLine[]): Span | undefined =>
  lines.reduce<Span | undefined>(
    (hull, { atMs }) => ({
      fromMs: Math.min(hull?.fromMs ?? atMs, atMs),
      toMs: Math.max(hull?.toMs ?? atMs, atMs),
    }),
    span,
  );

/**
 * Adds lines of one log, oldest first. A feed delivers each line once, but a query may have been ahead of it. A query
 * returns lines that any earlier reading may have had.
 */
const addLines = (history: LogHistory, log: Log, lines: readonly LogLine[], by: 'feed' | 'query'): void => {
  const known = by === 'feed' ? log.queried : log.counted;
  noteKnownSince(history, log, lines[0]?.atMs ?? Infinity);
  for (const line of lines) noteEvent(history, log, line);
  for (const { line } of messagesOf(lines).filter((message) => !isWithin(known, message.line))) {
    const kind = touchKind(log.kinds, line);
    const isFirstError =
      kind.isError &&
      kind.bins.length === 0 &&
      !log.kinds.values().some(({ stemId, bins }) => stemId === kind.stemId && bins.length > 0);
    if (isFirstError) addEvents(log.firstErrors, line.atMs);
    if (countLine(kind, line)) history.revision++;
    if (line.atMs >= (log.lastLine?.atMs ?? -Infinity)) log.lastLine = line;
  }
  log.counted = extended(log.counted, lines);
  if (by === 'query') log.queried = extended(log.queried, lines);
};

/** Prepares a log for a reading that covers its past anew. */
const forgetBins = (log: Log): void => {
  for (const kind of log.kinds.values()) reduceToOutlines(kind);
  Object.assign(log, { firstErrors: [], counted: undefined, queried: undefined, lastLine: undefined });
};

const byUnit = (lines: readonly LogLine[]) => Map.groupBy(lines, ({ unit }) => unit);

export const addFileLines = (
  history: LogHistory,
  { log: path, lines, coverage }: MeasurementOf<'file-lines'>,
): void => {
  const log = touchLog(history, '', path);
  log.unit = lines[0]?.unit ?? log.unit;
  if (log.past === undefined) forgetBins(log);
  log.watchedAs = path;
  log.past = log.past ? { ...log.past, unread: [...log.past.unread, ...coverage.unread] } : coverage;
  noteKnownSince(history, log, coverage.fromMs);
  addLines(history, log, createEchoFilter()(lines), 'feed');
};

/** A new configuration may have other services, so no journal is watched until it has been read again. */
export const unwatchJournals = ({ logs }: LogHistory): void => {
  for (const log of logs.values().filter(({ isFile }) => !isFile))
    Object.assign(log, { watchedAs: undefined, past: undefined });
};

/** Counts the journals of a service anew, from the result of a query. */
export const addJournalHistory = (
  history: LogHistory,
  { log: mainUnit, lines, past }: MeasurementOf<'journal-history'>,
): void => {
  const linesByUnit = byUnit(history.withoutEchoes(lines));
  const watchedUnits = [...history.logs].flatMap(([unit, log]) => (log.watchedAs === mainUnit ? unit : []));
  for (const unit of new Set([mainUnit, ...watchedUnits, ...linesByUnit.keys()])) {
    const log = touchLog(history, unit, undefined, true);
    forgetBins(log);
    Object.assign(log, { watchedAs: mainUnit, past });
    if (linesByUnit.has(unit)) noteKnownSince(history, log, past?.fromMs ?? Infinity);
    addLines(history, log, linesByUnit.get(unit) ?? [], 'query');
  }
};

export const addJournalLines = (
  history: LogHistory,
  { lines, logs }: MeasurementOf<'journal-lines'>,
): void => {
  for (const [unit, unitLines] of byUnit(history.withoutEchoes(lines))) {
    const log = touchLog(history, unit, undefined, logs.has(unit));
    log.watchedAs = logs.get(unit) ?? log.watchedAs;
    addLines(history, log, unitLines, 'feed');
  }
};

/** Adds the last lines of a unit's journal and files, oldest first. */
export const addExcerpt = (history: LogHistory, unit: UnitName, lines: readonly LogLine[]): void => {
  const byPath = Map.groupBy(createEchoFilter()(lines), ({ file }) => file && unrotatedPath(file));
  for (const [path, logLines] of byPath) {
    const log = touchLog(history, unit, path, true);
    // The times in a file are guessed, and one in the future would hide the lines that its feed delivers until then.
    const untilMs = log.isFile && log.past ? (log.counted?.fromMs ?? -Infinity) : Infinity;
    const unreadLines = logLines.filter(({ atMs }) => atMs < untilMs);
    addLines(history, log, unreadLines, 'query');
    if (!log.isFile) log.runEvents = withRunsOf(log.runEvents, logLines);
  }
};

const addEpisodes = (history: LogHistory, log: Log, episodes: readonly LineEpisode[]): void => {
  for (const { line, lastMs } of episodes)
    for (const atMs of new Set([line.atMs, lastMs])) noteEvent(history, log, { ...line, atMs });
  const episodeOf = new Map(episodes.map((episode) => [episode.line, episode]));
  const ownLines = [...episodeOf.keys()].filter(({ from }) => from === 'unit');
  for (const { line, last = line } of messagesOf(createEchoFilter()(ownLines))) {
    const { count = 1, lastMs = line.atMs } = episodeOf.get(last) ?? {};
    if (addOutline(touchKind(log.kinds, line), { line, count, lastMs })) history.revision++;
  }
};

export const addSummary = (
  history: LogHistory,
  { episodes, untilMs, pastFromMs = Infinity, units }: MeasurementOf<'journal-summary'>,
): void => {
  history.summarisedUntilMs = untilMs;
  if (units === undefined && pastFromMs < history.journalKnownSinceMs) {
    history.journalKnownSinceMs = pastFromMs;
    history.revision++;
  }
  for (const unit of units ?? []) noteKnownSince(history, touchLog(history, unit), pastFromMs);
  // Each login has a unit of its own, and those would displace all others.
  const others = episodes.filter(({ line }) => !LOGIN_UNITS.test(line.unit));
  for (const [unit, ofUnit] of Map.groupBy(others, ({ line }) => line.unit))
    addEpisodes(history, touchLog(history, unit), ofUnit);
};

/** The history of a log of which only these lines are known, oldest first. */
export const historyOfLines = (lines: readonly LogLine[]): Log => {
  const history = newLogHistory();
  const log = touchLog(history, lines[0]?.unit ?? '');
  addLines(history, log, lines, 'query');
  return log;
};
