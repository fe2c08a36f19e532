/**
 * Applies new log lines and keys to the logs view, which merges the journals of several nodes. The view either follows
 * new lines, or is paused on a frozen copy of its buffer. Its scroll position is the row at its lower edge. Pure.
 *
 * The modes `latest` and `run` follow the newest lines or the units' current runs. The others read once: `previous` the
 * boot before, `earlier` up to `subject.aroundMs`, and `search` the lines in which the nodes find `subject.text`. In
 * contrast, `logs.search` searches the open log: the lines that were received, and older ones on the nodes.
 */

import { appendBatches, EMPTY_LOG } from '../../logs/buffer.ts';
import { findRow, parseSearch } from '../../logs/filter-rows.ts';
import {
  EVERY_PRIORITY,
  type LogBatches,
  type LogMode,
  type LogPart,
  type LogRow,
  SEARCH_HOURS,
} from '../../logs/log-types.ts';
import { lastTimeOfDay, parseClock } from '../../model/text/clock-time.ts';
import { type Outcome, outcomeOf, pushView, type StateChange, withoutTop, withUi } from '../outcome.ts';
import { type AppState, frameOf, topFrame } from '../state.ts';
import {
  bottomRowIndex,
  isSearchingOlder,
  type LogSubject,
  type LogsState,
  logRows,
  olderMatchesOf,
  selectedRowIndex,
  unfilteredRows,
} from './state.ts';
import { runsOf, searchSubject } from './subject.ts';

/** Rows kept over all nodes. Each node gets an equal share, but at least ROWS_PER_NODE. */
const MAX_ROWS = 8000;
const ROWS_PER_NODE = 500;
/** The older matches are numbered apart from the rows of the log, whose numbers are positive. */
const FIRST_MATCH_SEQ = -1_000_000;
/** A jump to a time reads the journal this far beyond that time, so that the whole minute is shown. */
const AFTER_TIME_MS = 60_000;

export const withLogs = (state: AppState, change: Partial<LogsState>): AppState =>
  state.logs === undefined ? state : { ...state, logs: { ...state.logs, ...change } };

/** The parts to read, limited to the current run of each unit where it is known. The runs of an action are fixed. */
export const runParts = (state: AppState, { parts, isOfRun }: LogSubject): readonly LogPart[] =>
  isOfRun
    ? parts
    : parts
        .map((part) => ({ ...part, runs: runsOf(state, part.node, part.units) }))
        .filter(({ runs }) => runs.length > 0);

/** Starts a new log session with an empty buffer. Settings such as the level and the search are kept. */
export const startReading = (state: AppState, subject: LogSubject, mode: LogMode): Outcome => {
  const session = state.logSessions + 1;
  const parts = mode === 'run' ? runParts(state, subject) : subject.parts;
  const previous = state.logs;
  const untilMs = mode === 'earlier' ? (subject.aroundMs ?? 0) + AFTER_TIME_MS : undefined;
  const logs: LogsState = {
    session,
    subject,
    mode,
    sources: new Map(parts.map(({ node }) => [node, { state: 'opening' }])),
    buffer: EMPTY_LOG,
    pausedBuffer: undefined,
    bottomSeq: undefined,
    selectedSeq: undefined,
    priority: previous?.priority ?? EVERY_PRIORITY,
    search: previous?.search ?? { text: '', typing: false },
    onlyMatches: previous?.onlyMatches ?? false,
    isRaw: previous?.isRaw ?? false,
  };
  return {
    state: { ...state, logSessions: session, logs },
    effects: [{ kind: 'open-logs', request: { session, mode, parts, text: subject.text, untilMs } }],
  };
};

/** Opens the log of the selected row on top of the current view. */
export const openLogs = (state: AppState, subject: LogSubject): StateChange =>
  topFrame(state.ui).view === 'logs'
    ? state
    : startReading(
        pushView(state, frameOf('logs', `logs:${subject.title}`)),
        subject,
        subject.isOfRun ? 'run' : 'latest',
      );

/** Opens the log of an event at its line. */
export const openEventLog = (state: AppState, subject: LogSubject): StateChange =>
  subject.text === undefined
    ? startReading(pushView(state, frameOf('logs', `logs:${subject.title}`)), subject, 'earlier')
    : searchNodes(state, subject.text);

/** Searches all journals for `text`, or prompts for it if it is empty. This replaces any open log. */
export const searchNodes = (state: AppState, text: string): Outcome => {
  const [homeFrame, ...upperFrames] = state.ui.stack;
  const stack = [
    homeFrame,
    ...upperFrames.filter(({ view }) => view !== 'logs'),
    frameOf('logs', 'logs:search'),
  ] as const;
  const outcome = startReading(withUi(state, { stack, pageLines: 0 }), searchSubject(state, text), 'search');
  // A level that was chosen for another log would hide matches.
  const searchSettings = {
    search: { text, typing: text === '' },
    onlyMatches: false,
    priority: EVERY_PRIORITY,
  };
  return { ...outcome, state: withLogs(outcome.state, searchSettings) };
};

/** Stops reading once the logs view has left the stack. */
export const closeLogs = (outcome: Outcome): Outcome => {
  const { state, effects } = outcome;
  if (state.logs === undefined || state.ui.stack.some(({ view }) => view === 'logs')) return outcome;
  return { ...outcome, state: { ...state, logs: undefined }, effects: [...effects, { kind: 'close-logs' }] };
};

/** Restores a previous logs view: it continues, or is read anew if it was closed in the meantime. */
export const reopenLogs = (state: AppState, previous: LogsState): StateChange => {
  const { search, onlyMatches, selectedSeq } = previous;
  return state.logs === undefined
    ? startReading({ ...state, logs: previous }, previous.subject, previous.mode)
    : withLogs(state, { search, onlyMatches, selectedSeq });
};

/** Adds what a node has found in the open log, and goes there if no match is selected yet. */
const addOlderMatches = (state: AppState, logs: LogsState, update: LogBatches): StateChange => {
  const older = olderMatchesOf(logs);
  if (older === undefined || older.text !== update.matchesOf) return state;
  const clockOf = (node: string) => state.facts.units.get(node);
  const buffer = appendBatches(older.buffer, update.batches, clockOf, Infinity);
  const sources = new Map([...older.sources, ...update.sources]);
  const received = withLogs(state, { olderMatches: { ...older, buffer, sources } });
  // An operator who has scrolled in the meantime stays where they are.
  const isWaiting = logs.pausedBuffer === undefined && !logs.onlyMatches && !logs.search.typing;
  return isWaiting && older.awaitsMatch ? findMatch(withUi(received, { notice: undefined }), -1) : received;
};

/** Adds received lines. Lines for a log that is no longer open are dropped. */
export const addLogBatches = (state: AppState, update: LogBatches): StateChange => {
  const { session, batches, sources } = update;
  const { logs } = state;
  if (logs === undefined || logs.session !== session) return state;
  if (update.matchesOf !== undefined) return addOlderMatches(state, logs, update);
  const rowsPerNode = Math.floor(MAX_ROWS / Math.max(1, logs.sources.size));
  const buffer = appendBatches(
    logs.buffer,
    batches,
    (node) => state.facts.units.get(node),
    Math.max(ROWS_PER_NODE, rowsPerNode),
  );
  const received = withLogs(state, {
    buffer,
    // A search cannot be paused: the matches of a slow node must not stay hidden.
    ...(['search', 'earlier'].includes(logs.mode) && logs.pausedBuffer !== undefined
      ? { pausedBuffer: buffer }
      : {}),
    ...(sources.size === 0 ? {} : { sources: new Map([...logs.sources, ...sources]) }),
  });
  return logs.mode === 'earlier'
    ? scrollToTime(received, logs.subject.aroundMs ?? 0, logs.subject.phrase)
    : received;
};

/** The number of log rows on one page, as last measured. */
const pageRows = ({ ui }: AppState): number => Math.max(1, ui.pageLines > 0 ? ui.pageLines : ui.bodyRows - 1);

/** Stops following, and scrolls so that the row before `endIndex` is the last visible one. The page stays full. */
const pauseAt = (
  state: AppState,
  logs: LogsState,
  endIndex: number,
  selectedSeq = logs.selectedSeq,
): AppState => {
  const rows = logRows(logs);
  const index = Math.min(Math.max(endIndex, Math.min(rows.length, pageRows(state))), rows.length);
  return withLogs(state, {
    pausedBuffer: logs.pausedBuffer ?? logs.buffer,
    bottomSeq: rows[index - 1]?.seq,
    selectedSeq,
  });
};

const follow = (state: AppState): AppState =>
  withLogs(state, { pausedBuffer: undefined, bottomSeq: undefined, selectedSeq: undefined });

/** Selects a visible row, and stops following so that it stays in place. */
export const selectLogRow = (state: AppState, seq: number): AppState =>
  state.logs === undefined ? state : pauseAt(state, state.logs, bottomRowIndex(state.logs), seq);

/**
 * Scrolls by a number of lines, and selects the last visible one; `Infinity` goes to the end and follows new lines. A
 * single step moves a selection that is higher up instead, as does a step at the start of the log.
 */
export const scrollLogs = (state: AppState, lineCount: number): AppState => {
  const { logs } = state;
  if (logs === undefined) return state;
  if (lineCount === Number.POSITIVE_INFINITY) return follow(state);
  const endIndex = bottomRowIndex(logs);
  const index = selectedRowIndex(logs);
  const topIndex = endIndex - pageRows(state);
  const movesSelection =
    Math.abs(lineCount) === 1 && (index < endIndex - 1 || (topIndex <= 0 && lineCount < 0));
  if (movesSelection) {
    const row = logRows(logs)[index + lineCount];
    const scroll = index + lineCount < topIndex || logs.isRaw ? lineCount : 0;
    return row === undefined ? state : pauseAt(state, logs, endIndex + scroll, row.seq);
  }
  if (lineCount > 0 && (logs.bottomSeq === undefined || endIndex >= logRows(logs).length)) return state;
  return withLogs(pauseAt(state, logs, endIndex + lineCount), { selectedSeq: undefined });
};

/** Says how much was searched without a match, and how to search more. */
const noMatchText = (logs: LogsState, side: string): string => {
  const { text } = logs.search;
  const hasMatch = (rows: readonly LogRow[]): boolean => findRow(rows, text, 0, 1) !== undefined;
  if (side === '' && hasMatch(logRows(logs))) return `Only lines in the other direction match ${text}`;
  if (side === '' && hasMatch(unfilteredRows(logs))) return `Only lines below the chosen level match ${text}`;
  const sources = [...(olderMatchesOf(logs)?.sources.values() ?? [])];
  if (sources.length === 0 || side === ' below') return `No line${side} matches ${text}`;
  if (isSearchingOlder(logs)) return `The nodes are searching older lines for ${text} …`;
  return sources.every((source) => source.state === 'read' && !source.isTruncated)
    ? `No line${side} matches ${text} in the last ${SEARCH_HOURS} h.`
    : `No line${side} matches ${text} among those that could be searched.`;
};

/** Goes to the next match, counted from the last match or from the lower edge of the view. */
export const findMatch = (state: AppState, direction: 1 | -1): StateChange => {
  const { logs } = state;
  if (logs === undefined || logs.search.text === '') return state;
  const rows = logRows(logs);
  const endIndex = bottomRowIndex(logs);
  const currentMatchIndex = rows.findIndex(({ seq }) => seq === logs.selectedSeq);
  const indexAtEdge = direction < 0 ? endIndex - 1 : endIndex;
  const index = findRow(
    rows,
    logs.search.text,
    currentMatchIndex >= 0 ? currentMatchIndex + direction : indexAtEdge,
    direction,
  );
  const row = index === undefined ? undefined : rows[index];
  if (index === undefined || row === undefined) {
    const side = direction < 0 ? ' above' : ' below';
    const location = currentMatchIndex < 0 ? '' : side;
    return { state, effects: [], notice: noMatchText(logs, location) };
  }
  const page = pageRows(state);
  // A wrapped line takes several rows, so a page has no fixed number of log rows. The last row is always visible.
  const isInView = !logs.isRaw && index < endIndex && index >= endIndex - page;
  if (isInView) return pauseAt(state, logs, endIndex, row.seq);
  // A match below the view, or among wrapped lines, goes to the last row. A match above the view is centred.
  const newEndIndex = logs.isRaw || index >= endIndex ? index + 1 : index + Math.ceil(page / 2);
  return pauseAt(state, logs, newEndIndex, row.seq);
};

/** The time of an event may differ by this much from that of its line, because the clock of its node is corrected, ms. */
const CLOCK_ERROR_MS = 3000;

/** Marks the first row from this time on, or one with `phrase` at about that time, in the middle of the view. */
const scrollToTime = (state: AppState, atMs: number, phrase?: string): AppState => {
  const rows = state.logs === undefined ? [] : logRows(state.logs);
  const hasPhrase = (row: LogRow): boolean =>
    row.kind === 'line' &&
    row.keyUs >= (atMs - CLOCK_ERROR_MS) * 1000 &&
    row.line.text.includes(phrase ?? '');
  const phraseIndex = phrase === undefined ? -1 : rows.findIndex(hasPhrase);
  const index = phraseIndex >= 0 ? phraseIndex : rows.findIndex(({ keyUs }) => keyUs >= atMs * 1000);
  if (state.logs === undefined || index < 0) return state;
  return pauseAt(state, state.logs, index + Math.ceil(pageRows(state) / 2), rows[index]?.seq);
};

/** Goes to the last moment with this time of day. The journals are read again if the lines of a node begin later. */
const goToTime = (state: AppState, { mode, subject, buffer }: LogsState, ofDayMs: number): StateChange => {
  const { nowMs, timeZone } = state;
  const aroundMs = lastTimeOfDay(ofDayMs, { fromMs: 0, toMs: nowMs }, timeZone) ?? nowMs;
  const journalRows = buffer.rows.filter((row) => row.kind === 'line' && row.line.file === undefined);
  const isFileCut = buffer.rows.some(
    (row) => row.kind === 'mark' && row.mark.kind === 'cut' && row.keyUs > aroundMs * 1000,
  );
  const byNode = [...Map.groupBy(journalRows, ({ node }) => node).values()];
  const reachesBack = (rows: typeof journalRows): boolean => (rows[0]?.keyUs ?? Infinity) <= aroundMs * 1000;
  // A node with fewer lines than the buffer limit has sent its whole boot.
  const isComplete = byNode.every((rows) => reachesBack(rows) || rows.length < ROWS_PER_NODE);
  const isBuffered = mode !== 'earlier' && isComplete && !isFileCut && byNode.some(reachesBack);
  if (!isBuffered && mode !== 'search')
    return startReading(state, { ...subject, aroundMs, phrase: undefined }, 'earlier');
  const moved = scrollToTime(state, aroundMs);
  return moved === state ? { state, effects: [], notice: 'No line was logged since that time.' } : moved;
};

export const toggleFollow = (state: AppState, logs: LogsState): AppState =>
  logs.pausedBuffer === undefined ? pauseAt(state, logs, bottomRowIndex(logs)) : follow(state);

/** True for a search of all journals whose text was not entered yet. Other logs have no `text` at all. */
const awaitsSearchText = ({ text }: LogSubject): boolean => text === '';

/** Goes to the last match among the lines that were read, and asks the nodes for older ones. */
const searchWholeLog = (state: AppState, logs: LogsState): Outcome => {
  const { text } = logs.search;
  const { parts } = logs.subject;
  const rows = logRows(logs);
  const olderMatches = {
    text,
    buffer: { ...EMPTY_LOG, nextSeq: FIRST_MATCH_SEQ },
    sources: new Map(parts.map(({ node }) => [node, { state: 'opening' } as const])),
    awaitsMatch: findRow(rows, text, rows.length - 1, -1) === undefined,
  };
  const outcome = outcomeOf(findMatch(withLogs(state, { olderMatches }), -1));
  return { ...outcome, effects: [{ kind: 'search-open-log', parts, text }] };
};

/** Ends the input of the search, and goes to the last match. The text "@03:10" goes to that time instead. */
export const submitSearch = (state: AppState, logs: LogsState): StateChange => {
  const { text } = logs.search;
  const ofDayMs = text.startsWith('@') ? parseClock(text.slice(1)) : undefined;
  const submitted = withLogs(state, { search: { text: ofDayMs === undefined ? text : '', typing: false } });
  if (ofDayMs !== undefined && !awaitsSearchText(logs.subject)) return goToTime(submitted, logs, ofDayMs);
  if (logs.mode === 'search') return searchNodes(state, text);
  if (!parseSearch(text).finder) return withLogs(submitted, { onlyMatches: false });
  return logs.mode === 'latest' ? searchWholeLog(submitted, logs) : findMatch(submitted, -1);
};

/** Clears the search. A search of all journals that has no text yet is closed. */
export const clearLogSearch = (state: AppState, { subject }: LogsState): AppState =>
  awaitsSearchText(subject)
    ? withUi(state, { stack: withoutTop(state.ui) })
    : withLogs(state, { search: { text: '', typing: false }, onlyMatches: false, selectedSeq: undefined });
