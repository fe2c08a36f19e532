/**
 * Reads the journals and log files for the log view, with one reader per node while the view is open. When a connection
 * is replaced, the reading continues over the new one. A session is one request of the view, whose number each delivery
 * carries.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import { parseSearch } from '../../logs/filter-rows.ts';
import type { LogBatch, LogBatches, LogPart, LogRequest, LogSource } from '../../logs/log-types.ts';
import { SEARCH_HOURS, VIEW_LINES } from '../../logs/log-types.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Observation, SshState } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { Feed } from '../collect/feed.ts';
import { shellOn } from '../collect/shell.ts';
import { createLogCursor } from '../containers/container-logs.ts';
import type { LogOwners } from '../files/finder.ts';
import { readFiles } from '../files/read-lines.ts';
import type { SshConnection } from '../ssh/types.ts';
import { createJournalIntake, createSeenLines } from './journal-intake.ts';
import { VIEW_CHARS } from './journal-line.ts';
import { containerEntriesFor, dockerSince, logSourcesOf, readJournal } from './journal-query.ts';
import { literalPattern, searchJournals } from './journal-search.ts';
import { followJournal, type JournalRequest } from './journalctl.ts';

/** How many new lines of a unit one delivery may have, and how many matches a node may send. */
const MAX_LINES = 500;
/** The matches of a search are divided among its nodes, but each node may send at least `MATCHES_MIN`. */
const TOTAL_MATCHES = 8000;
const MATCHES_MIN = 20;
/** New lines are delivered soon, but at most ten times a second. */
const MIN_DELAY_MS = 20;
const DELIVERY_INTERVAL_MS = 100;
const FILES_EVERY_MS = 2000;

type LogSessionsOptions = {
  readonly connection: (node: NodeName) => SshConnection | undefined;
  /** Returns whether `sudo -n` may be tried where the account may not read a journal. */
  readonly sudo: () => boolean;
  readonly clock: Clock;
  /** Builds the query for a node; by default it depends on the mode of the request. */
  readonly buildQuery?: (request: LogRequest, part: LogPart) => JournalRequest;
  readonly use?: 'view' | 'preview';
  /** Without it, no log file is read. */
  readonly owners?: (node: NodeName) => LogOwners;
  readonly deliver: (batches: LogBatches) => void;
};

export type LogSessions = ReturnType<typeof createLogSessions>;

const NO_ROUTE: LogSource = {
  state: 'failed',
  detail: 'the configuration has no ssh to it',
  remedy: 'the log continues when ssh is back',
};

const defaultQuery = ({ mode, untilMs }: LogRequest, { units, runs = [] }: LogPart): JournalRequest => {
  if (mode === 'run') return { units, lines: VIEW_LINES, follow: true, invocations: runs };
  if (mode === 'earlier') return { units, lines: VIEW_LINES, follow: false, untilMs };
  if (mode === 'previous') return { units, lines: VIEW_LINES, follow: false, boot: -1 };
  return { units, lines: VIEW_LINES, follow: true };
};

/** Creates the reader of one node. `onChange` is called when it has new lines, or with the new state of its source. */
const createReader = (
  node: NodeName,
  query: JournalRequest,
  options: LogSessionsOptions,
  onChange: (source?: LogSource) => void,
) => {
  const { clock, use = 'view' } = options;
  const limit = Math.max(MAX_LINES, query.lines);
  // The intake outlives connections, so that no line is delivered twice.
  const seenLines = createSeenLines(2 * limit);
  const intake = createJournalIntake(unitSet(query.units), {
    linesPerUnit: () => limit,
    textChars: VIEW_CHARS,
    seenLines,
  });
  /** The lines of a journal that is not followed, until they are drained. */
  const pendingEntries: LogBatch['entries'][number][] = [];
  /** The connection and the sudo setting with which the journal is being read. */
  let binding:
    | { readonly connection?: SshConnection; readonly sudo: boolean; readonly stream?: Feed }
    | undefined;
  let isFinished = false;
  const abortController = new AbortController();
  const { signal } = abortController;
  const { containers, journalUnits, needsJournal } = logSourcesOf(query.units);
  const fileBatches: LogBatch[] = [];

  const readLogFiles = async (owners: (node: NodeName) => LogOwners) => {
    const cursor = {};
    let reported: LogBatch['unreadable'] = [];
    while (!signal.aborted) {
      const connection = options.connection(node);
      const shell = connection && shellOn(connection, { signal });
      const result = shell && (await readFiles(shell, owners(node), { ...query, isForViewer: true }, cursor));
      if (result?.nowMs && !signal.aborted) {
        const { entries, droppedCount: shed, cuts, unreadable } = result;
        if (entries.length + cuts.length > 0 || !isDeepStrictEqual(unreadable, reported))
          fileBatches.push({ node, entries, shed, cuts, unreadable });
        reported = unreadable;
        onChange();
        if (!query.follow) return;
      }
      await pause(FILES_EVERY_MS, signal);
    }
  };
  if (options.owners && needsJournal) void readLogFiles(options.owners);

  const followContainers = async () => {
    const readNewLines = createLogCursor(limit, dockerSince(query));
    let wantedLines = query.lines;
    while (!signal.aborted) {
      const connection = options.connection(node);
      const result = connection && (await readNewLines(shellOn(connection, { signal }), containers));
      if (result && !signal.aborted) {
        const { records, problem } = result;
        pendingEntries.push(...containerEntriesFor(records.slice(0, wantedLines), query));
        if (problem === undefined) wantedLines = Infinity;
        const failure = problem && { detail: sanitiseLine(problem.detail, 200), remedy: problem.remedy };
        const source: LogSource = failure ? { state: 'failed', ...failure } : { state: 'live' };
        onChange(needsJournal ? undefined : source);
      }
      await pause(FILES_EVERY_MS, signal);
    }
  };
  if (containers.length > 0 && query.follow) void followContainers();

  const follow = (connection: SshConnection, sudo: boolean): Feed | undefined => {
    if (!needsJournal) return undefined;
    const observe = (observation: Observation): void => {
      if (observation.kind !== 'feed') return;
      const { sinceMs: _, ...source } = observation.state;
      onChange(source);
    };
    return followJournal({
      node,
      connection,
      request: { ...query, units: journalUnits },
      sudo,
      use,
      clock,
      intake,
      report: () => onChange(),
      observe,
    });
  };
  const readOnce = (connection: SshConnection, sudo: boolean): Feed => {
    const controller = new AbortController();
    let isStarted = false;
    const read = async (): Promise<void> => {
      isStarted = true;
      const { entries, problem } = await readJournal(
        shellOn(connection, { signal: controller.signal }),
        query,
        sudo,
      );
      if (controller.signal.aborted) return;
      pendingEntries.push(...entries.filter(({ cursor }) => !seenLines.isRepeated(cursor)));
      isFinished = problem === undefined;
      onChange(problem === undefined ? { state: 'read' } : { state: 'failed', ...problem });
    };
    return {
      onConnectionState: ({ state }) => {
        if (state === 'up' && !isStarted) void read();
      },
      close: () => controller.abort(),
    };
  };
  const onConnectionState = (state: SshState): void => {
    if (binding?.stream === undefined) return;
    if (state.state === 'failed')
      onChange({ state: 'failed', detail: state.failure.detail, remedy: state.failure.remedy });
    binding.stream.onConnectionState(state);
  };

  return {
    node,
    onConnectionState,
    close: (): void => {
      abortController.abort();
      binding?.stream?.close();
    },
    /** Returns the lines since the last call, if there are any. */
    drain: (): readonly LogBatch[] => {
      const { entries: followedEntries, dropped: shed, gap } = intake.drain();
      const entries = [...pendingEntries.splice(0), ...followedEntries];
      return [
        ...(entries.length + shed === 0 ? [] : [{ node, entries, shed, gap }]),
        ...fileBatches.splice(0),
      ];
    },
    /** Starts reading over the current connection, unless the reader already uses it or has finished. */
    bind: (): void => {
      const connection = options.connection(node);
      const sudo = options.sudo();
      if (isFinished || (binding?.connection === connection && binding?.sudo === sudo)) return;
      binding?.stream?.close();
      const openStream = query.follow ? follow : readOnce;
      binding = { connection, sudo, stream: connection && openStream(connection, sudo) };
      onChange(connection ? { state: 'opening' } : NO_ROUTE);
      if (connection) onConnectionState(connection.state());
    },
  };
};

/**
 * Creates the source of the view's lines, which serves one session at a time. Nothing is read until `open` is called.
 */
export const createLogSessions = (options: LogSessionsOptions) => {
  const { sudo, clock, buildQuery = defaultQuery, deliver } = options;
  let readers: readonly ReturnType<typeof createReader>[] = [];
  let session = 0;
  let searchController: AbortController | undefined;
  let timer: NodeJS.Timeout | undefined;
  let deliveredMs = Number.NEGATIVE_INFINITY;
  let changedSources = new Map<NodeName, LogSource>();

  const flush = (): void => {
    timer = undefined;
    const batches = readers.flatMap(({ drain }) => drain());
    const sources = changedSources;
    if (batches.length === 0 && sources.size === 0) return;
    changedSources = new Map();
    deliveredMs = clock.monotonic();
    deliver({ session, batches, sources });
  };
  const readerOf = (request: LogRequest, part: LogPart) =>
    createReader(part.node, buildQuery(request, part), options, (source) => {
      if (source !== undefined && session === request.session) changedSources.set(part.node, source);
      timer ??= setTimeout(
        flush,
        Math.max(MIN_DELAY_MS, deliveredMs + DELIVERY_INTERVAL_MS - clock.monotonic()),
      );
    });
  const search = ({ parts, text = '' }: Pick<LogRequest, 'parts' | 'text'>, matchesOf?: string): void => {
    searchController?.abort();
    searchController = new AbortController();
    const lines = Math.min(MAX_LINES, Math.max(MATCHES_MIN, Math.floor(TOTAL_MATCHES / parts.length)));
    // The view applies the exclusions.
    const { pattern, isRegex } = parseSearch(text);
    const query = {
      pattern: isRegex ? pattern : literalPattern(pattern) || '.',
      withinMs: SEARCH_HOURS * 3_600_000,
      lines,
    };
    const onResult = (batch: LogBatch, source: LogSource): void =>
      deliver({ session, batches: [batch], sources: new Map([[batch.node, source]]), matchesOf });
    void searchJournals(parts, query, {
      ...options,
      sudo: sudo(),
      signal: searchController.signal,
      onResult,
    });
  };

  /** Must be called when the connections or the sudo setting may have changed. Open journals then use the new ones. */
  const rebind = (): void => {
    for (const reader of readers) reader.bind();
  };
  const close = (): void => {
    searchController?.abort();
    for (const reader of readers) reader.close();
    clearTimeout(timer);
    timer = undefined;
    readers = [];
    changedSources = new Map();
  };
  return {
    rebind,
    close,
    /** Lets the nodes search the open log, which goes further back than what was read. It is still followed. */
    searchOpenLog: (parts: readonly LogPart[], text: string): void => search({ parts, text }, text),
    /** Opens the requested journals, and closes the previous ones. */
    open: (request: LogRequest): void => {
      close();
      session = request.session;
      if (request.mode === 'search') search(request);
      else readers = request.parts.map((part) => readerOf(request, part));
      rebind();
    },
    /** Must be called for each new state of a node's connection. */
    onConnectionState: (node: NodeName, state: SshState): void => {
      for (const reader of readers) if (reader.node === node) reader.onConnectionState(state);
    },
  };
};
