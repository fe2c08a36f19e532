/**
 * Reads the journals for the log view, with one command per node while the view is open. When a connection is replaced,
 * the reading continues over the new one.
 */

import type { Clock } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import { parseSearch } from '../../logs/filter-rows.ts';
import type { LogBatch, LogBatches, LogPart, LogRequest, LogSource } from '../../logs/model.ts';
import { SEARCH_HOURS } from '../../logs/model.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LinkState, Observation } from '../../model/observation.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { LogOwners } from '../files/finder.ts';
import { readFiles } from '../files/read-lines.ts';
import type { Link } from '../ssh/types.ts';
import type { Feed } from './feed.ts';
import { followJournal, type JournalAsk } from './journal.ts';
import { createJournalIntake, createSeenLines } from './journal-intake.ts';
import { VIEW_CHARS } from './journal-line.ts';
import { readJournal } from './journal-query.ts';
import { literalPattern, searchJournals } from './journal-search.ts';
import { shellOn } from './shell.ts';

/** How many old lines are read from each node, and how many new lines of a unit one delivery may have. */
const LINES = 500;
/** The matches of a search are divided among its nodes, but each node may send at least `MATCHES_MIN`. */
const MATCHES = 8000;
const MATCHES_MIN = 20;
/** New lines are delivered soon, but at most ten times a second. */
const SOON_MS = 20;
const PACE_MS = 100;
const FILES_EVERY_MS = 2000;

type LogSessionsOptions = {
  readonly link: (node: NodeName) => Link | undefined;
  /** Returns whether `sudo -n` may be tried where the account may not read a journal. */
  readonly sudo: () => boolean;
  readonly clock: Clock;
  /** Builds the query for a node; by default it depends on the mode of the request. */
  readonly ask?: (request: LogRequest, part: LogPart) => JournalAsk;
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

const askOf = ({ mode, untilMs }: LogRequest, { units, runs = [] }: LogPart): JournalAsk => {
  if (mode === 'run') return { units, lines: LINES, follow: true, invocations: runs };
  if (mode === 'earlier') return { units, lines: LINES, follow: false, untilMs };
  return { units, lines: LINES, follow: mode !== 'previous', boot: mode === 'previous' ? -1 : 0 };
};

/** Creates the reader of one node. `onChange` is called when it has new lines, or with the new state of its source. */
const createReader = (
  node: NodeName,
  ask: JournalAsk,
  options: LogSessionsOptions,
  onChange: (source?: LogSource) => void,
) => {
  const { clock, use = 'view' } = options;
  const limit = Math.max(LINES, ask.lines);
  // The intake outlives connections, so that no line is delivered twice.
  const seen = createSeenLines(2 * limit);
  const intake = createJournalIntake(unitSet(ask.units), {
    linesPerUnit: () => limit,
    textChars: VIEW_CHARS,
    seen,
  });
  /** The lines of a journal that is not followed, until they are drained. */
  const unfollowed: LogBatch['entries'][number][] = [];
  let current: { readonly link?: Link; readonly sudo: boolean; readonly stream?: Feed } | undefined;
  let isRead = false;
  const closing = new AbortController();
  const fromFiles: LogBatch[] = [];

  const followFiles = async (owners: (node: NodeName) => LogOwners, { signal } = closing) => {
    for (const cursor = {}; !signal.aborted; await pause(FILES_EVERY_MS, signal)) {
      const link = options.link(node);
      const read =
        link &&
        (await readFiles(shellOn(link, { signal }), owners(node), { ...ask, showsFailures: true }, cursor));
      if (!read?.entries.length || signal.aborted) continue;
      fromFiles.push({ node, entries: read.entries, shed: read.shed });
      onChange();
    }
  };
  if (options.owners && ask.follow) void followFiles(options.owners);

  const follow = (link: Link, sudo: boolean): Feed => {
    const observe = (observation: Observation): void => {
      if (observation.kind !== 'feed') return;
      const { sinceMs: _, ...source } = observation.state;
      onChange(source);
    };
    return followJournal({ node, link, ask, sudo, use, clock, intake, report: () => onChange(), observe });
  };
  const readOnce = (link: Link, sudo: boolean): Feed => {
    const controller = new AbortController();
    let isStarted = false;
    const read = async (): Promise<void> => {
      isStarted = true;
      const { entries, trouble } = await readJournal(shellOn(link, { signal: controller.signal }), ask, sudo);
      if (controller.signal.aborted) return;
      unfollowed.push(...entries.filter(({ cursor }) => !seen.isRepeated(cursor)));
      isRead = trouble === undefined;
      onChange(trouble === undefined ? { state: 'read' } : { state: 'failed', ...trouble });
    };
    return {
      onLink: ({ state }) => {
        if (state === 'up' && !isStarted) void read();
      },
      close: () => controller.abort(),
    };
  };
  const onLink = (state: LinkState): void => {
    if (current?.stream === undefined) return;
    if (state.state === 'failed')
      onChange({ state: 'failed', detail: state.failure.detail, remedy: state.failure.remedy });
    current.stream.onLink(state);
  };

  return {
    node,
    onLink,
    close: (): void => {
      closing.abort();
      current?.stream?.close();
    },
    /** Returns the lines since the last call, if there are any. */
    drain: (): readonly LogBatch[] => {
      const { entries: followed, dropped: shed, gap } = intake.drain();
      const entries = [...unfollowed.splice(0), ...followed];
      return [...(entries.length + shed === 0 ? [] : [{ node, entries, shed, gap }]), ...fromFiles.splice(0)];
    },
    /** Starts reading over the current connection, unless the reader already uses it or has finished. */
    bind: (): void => {
      const [link, sudo] = [options.link(node), options.sudo()];
      if (isRead || (current?.link === link && current?.sudo === sudo)) return;
      current?.stream?.close();
      current = { link, sudo, stream: link && (ask.follow ? follow : readOnce)(link, sudo) };
      onChange(link ? { state: 'opening' } : NO_ROUTE);
      if (link) onLink(link.state());
    },
  };
};

/** Nothing is read until `open` is called. */
export const createLogSessions = (options: LogSessionsOptions) => {
  const { sudo, clock, ask = askOf, deliver } = options;
  let readers: readonly ReturnType<typeof createReader>[] = [];
  let session = 0;
  let searching: AbortController | undefined;
  let timer: NodeJS.Timeout | undefined;
  let deliveredMs = Number.NEGATIVE_INFINITY;
  let changedSources = new Map<NodeName, LogSource>();

  const flush = (): void => {
    timer = undefined;
    const [batches, sources] = [readers.flatMap(({ drain }) => drain()), changedSources];
    if (batches.length === 0 && sources.size === 0) return;
    changedSources = new Map();
    deliveredMs = clock.monotonic();
    deliver({ session, batches, sources });
  };
  const readerOf = (request: LogRequest, part: LogPart) =>
    createReader(part.node, ask(request, part), options, (source) => {
      if (source !== undefined && session === request.session) changedSources.set(part.node, source);
      timer ??= setTimeout(flush, Math.max(SOON_MS, deliveredMs + PACE_MS - clock.monotonic()));
    });
  const search = ({ parts, text = '' }: LogRequest): void => {
    searching = new AbortController();
    const lines = Math.min(LINES, Math.max(MATCHES_MIN, Math.floor(MATCHES / parts.length)));
    // The view applies the exclusions.
    const { pattern, isRegex } = parseSearch(text);
    const query = {
      pattern: isRegex ? pattern : literalPattern(pattern) || '.',
      withinMs: SEARCH_HOURS * 3_600_000,
      lines,
    };
    const found = (batch: LogBatch, source: LogSource): void =>
      deliver({ session, batches: [batch], sources: new Map([[batch.node, source]]) });
    void searchJournals(parts, query, { ...options, sudo: sudo(), signal: searching.signal, found });
  };

  /** Must be called when the connections or the sudo setting may have changed. Open journals then use the new ones. */
  const rebind = (): void => {
    for (const reader of readers) reader.bind();
  };
  const close = (): void => {
    searching?.abort();
    for (const reader of readers) reader.close();
    clearTimeout(timer);
    timer = undefined;
    readers = [];
    changedSources = new Map();
  };
  return {
    rebind,
    close,
    /** Opens the requested journals, and closes the previous ones. */
    open: (request: LogRequest): void => {
      close();
      session = request.session;
      if (request.mode === 'search') search(request);
      else readers = request.parts.map((part) => readerOf(request, part));
      rebind();
    },
    /** Must be called for each new state of a node's connection. */
    onLink: (node: NodeName, state: LinkState): void => {
      for (const reader of readers) if (reader.node === node) reader.onLink(state);
    },
  };
};
