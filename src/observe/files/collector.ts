/** Collects what the services of a node write to their log files, and the requests that a proxy logs to the journal. */

import { countLines, lastErrorMs, type Tally } from '../../logs/error-tally.ts';
import { fileEntries } from '../../logs/file-lines.ts';
import { createEchoFilter } from '../../logs/own-requests.ts';
import {
  addRequests,
  INTERVAL_MS,
  newRequestHistory,
  type RequestHistory,
  trafficOf,
} from '../../logs/request-history.ts';
import type { UnitName } from '../../model/topology.ts';
import { unitIn } from '../../model/unit.ts';
import type { Blindness } from '../systemd/blind-spots.ts';
import { type CollectorRun, defineCollector } from '../systemd/collector.ts';
import { type HintCache, listFiles, logOwners } from './finder.ts';
import {
  type FileRange,
  familyOf,
  isAccessLog,
  type LogFile,
  type Offsets,
  offsetsAfter,
  RANGE_BYTES,
  rangesToRead,
  readContents,
} from './follow.ts';
import { loggedMsOf, type Range, type RangeContent } from './read-ranges.ts';

/**
 * Logs without a request or an error for this long count as idle, ms. It is also the polling interval for a journal
 * without requests, and for a node without log files.
 */
const IDLE_MS = 60_000;
const JOURNAL_PAST_S = 900;
const TOO_MANY = {
  subject: 'some log files',
  why: 'only the most recently written ones are read',
  remedy: '',
};

const NO_OWNER = { why: 'it belongs to no known service', remedy: 'name it under logs: in the topology' };

type State = HintCache & {
  offsets?: Offsets;
  /** By unit: until when its journal has been read, in seconds on the node's wall clock. */
  readonly journalTimes: Map<UnitName, number>;
  readonly histories: Map<UnitName, RequestHistory>;
  /** The log families (see `familyOf`) in which a request has been counted. */
  readonly counted: Set<string>;
  /** Whether any log has had a request or an error within the last `IDLE_MS`. */
  needsFullSpeed?: boolean;
  /** When the logs were last read, monotonic ms. */
  readAtMs?: number;
  /** By path: why the requests of an access log were not all counted at its last reading. */
  readonly limits: Map<string, Blindness>;
  /** Set while the node has no logs to read: its units at the time of that result, and the time in monotonic ms. */
  idle?: { readonly units: string; readonly atMs: number };
};

type UnitRange = Range &
  Pick<FileRange, 'age' | 'skipped'> & { readonly unit: UnitName; readonly file?: LogFile };

type Timing = { readonly aheadMs: number; readonly isBacklog: boolean };

/** A web server or load balancer without log files may log its requests to the journal, as HAProxy does on Debian. */
const journalRanges = (units: readonly UnitName[], state: State, until: number): readonly UnitRange[] =>
  units.flatMap((unit): UnitRange | [] => {
    const last = state.journalTimes.get(unit);
    const hasRequests = state.histories.has(unit);
    if (!/^\w[\w.@-]*$/u.test(unit) || (!hasRequests && until - (last ?? 0) < IDLE_MS / 1000)) return [];
    const range = { unit, source: unit, from: last ?? until - JOURNAL_PAST_S, until, bytes: RANGE_BYTES };
    return { ...range, age: hasRequests ? 'new' : 'latest', isDated: true, hidesText: true, skipped: 0 };
  });

/**
 * The requests of a range with their times on our clock. `aheadMs`: how far the node's wall clock is ahead of ours.
 * `isBacklog`: the last reading was long ago, so even the new lines are dated by their own times.
 */
const datedRequests = (
  range: UnitRange,
  { requests }: RangeContent,
  nowMs: number,
  { aheadMs, isBacklog }: Timing,
) => {
  const { age, file, bytes, skipped, unit } = range;
  // The end of a file that grows too fast is a sample of all that was written.
  const weight = isBacklog ? 1 : 1 + skipped / bytes;
  return requests.map(({ time, count, ...request }) => {
    const loggedMs = age === 'latest' || isBacklog ? loggedMsOf(time, file?.zone ?? 'Z') : 0;
    const thenMs = loggedMs ? Math.min(nowMs, Math.round(loggedMs - aheadMs)) : 0;
    return { ...request, unit, count: count * weight, atMs: thenMs || (age === 'new' ? nowMs : 0) };
  });
};

/** Returns the reason why a range was not counted in full; undefined if it was. */
const limitOf = (
  { source, file, age, skipped }: UnitRange,
  content: RangeContent,
  isCounted: boolean,
): Blindness | undefined => {
  if (age === 'new' && content.text.length > 0 && content.textCount > content.text.length)
    return { subject: `some lines in ${source}`, why: 'only a sample of a busy log is read', remedy: '' };
  if (content.requests.length > 0 && (skipped > 0 || (!file && content.bytes > 0.99 * RANGE_BYTES)))
    return { subject: `some requests in ${source}`, why: 'only a sample of a busy log is read', remedy: '' };
  // In a log whose requests are counted, a line of another form is a malformed request.
  if (!isAccessLog(source) || isCounted || content.textCount === 0) return undefined;
  const remedy = 'log in the combined format, or as JSON with the fields status and uri';
  return { subject: `the requests in ${source}`, why: 'its format is not known', remedy };
};

/** Combines all unreadable files into one blind spot, so that it fits the header. */
const unreadable = (files: readonly LogFile[]): Blindness | undefined => {
  const logs = new Set(files.flatMap(({ path, isReadable }) => (isReadable ? [] : familyOf(path))));
  const [first, ...others] = [...logs].map((path) => path.replace('/var/log/', '')).toSorted();
  // Without a count, the header can merge the subjects of several nodes.
  const subject = others.length === 0 ? first : `${first} and other logs`;
  const remedy =
    'add the ssh account to the group adm; if the file is still not readable, see docs/rights.md';
  return first === undefined ? undefined : { subject, why: 'the account may not read it', remedy };
};

/** Reads the ranges and counts their requests. Resolves with undefined if the node does not answer. */
const readRanges = async (run: CollectorRun, state: State, ranges: readonly UnitRange[], timing: Timing) => {
  const results = await readContents(run.shell, ranges);
  if (results === undefined) return undefined;
  const nowMs = run.clock.now();
  const requests = results.flatMap(({ range, content }) => datedRequests(range, content, nowMs, timing));
  for (const [unit, unitRequests] of Map.groupBy(requests, (request) => request.unit)) {
    const known = state.histories.get(unit);
    // If our clock was set back, the history would stay in the future.
    const history = known && (known.recent.at(-1)?.atMs ?? 0) <= nowMs ? known : newRequestHistory();
    state.histories.set(unit, history);
    const lastMs = history.recent.at(-1)?.atMs ?? 0;
    const intervals = Map.groupBy(unitRequests, ({ atMs }) => Math.max(atMs, lastMs));
    for (const [atMs, counts] of [...intervals].toSorted(([a], [b]) => a - b))
      addRequests(history, atMs, counts);
  }
  return results;
};

/** Adds the lines that are not requests to the tally of their log. The first reading supplies the tally's `past`. */
const countText = (
  { fileTallies, snapshot }: CollectorRun,
  { files, nowMs }: { readonly files: readonly LogFile[]; readonly nowMs: number },
  results: readonly { readonly range: UnitRange; readonly content: RangeContent }[],
): void => {
  for (const file of files.toReversed()) {
    const [log, fileResults] = [familyOf(file.path), results.filter(({ range }) => range.file === file)];
    const lines = fileResults.map(({ content }) => fileEntries(file, content.text).map(({ line }) => line));
    const [head = [], tail = []] = lines;
    // Before its first line, a log was quiet since its last rotation, or else since the start of its unit.
    const upMs = (snapshot?.monotonicMs ?? 0) - (unitIn(snapshot, file.unit)?.activeEnterMs ?? 0);
    const fromMs = Math.min(file.path === log ? nowMs - upMs : file.writtenMs, head[0]?.atMs ?? nowMs);
    const unread = tail[0] ? [{ fromMs: head.at(-1)?.atMs ?? fromMs, toMs: tail[0].atMs }] : [];
    const tally: Tally = fileTallies.get(log) ?? { series: new Map(), ordinary: new Map() };
    const past = { fromMs: tally.past?.fromMs ?? fromMs, unread: [...(tally.past?.unread ?? []), ...unread] };
    fileTallies.set(log, { ...tally, past });
    countLines(tally, createEchoFilter()([...head, ...tail]));
  }
};

export const logFilesCollector = defineCollector({
  name: 'traffic',
  sees: { subject: 'log files', hides: 'faults' },
  everyMs: INTERVAL_MS,
  // Real requests are the best evidence of health, and an error may be the first of many.
  maySlowDown: ({ needsFullSpeed }) => !needsFullSpeed,
  isDue: (_, before) => before === undefined,
  isRoutine: () => true,
  feeds: 'logErrors',
  keepsState: true,
  newState: (): State => ({
    journalTimes: new Map(),
    histories: new Map(),
    limits: new Map(),
    counted: new Set(),
  }),
  read: async (run, state) => {
    const { shell, snapshot, topology, clock } = run;
    if (snapshot === undefined || topology.services.length === 0) return undefined;
    const owners = logOwners(topology, run.units);
    const { units, proxies } = owners;
    const unitList = `${units} ${proxies}`;
    if (state.idle?.units === unitList && clock.monotonic() - state.idle.atMs < IDLE_MS) return [];

    const listing = await listFiles(shell, owners, state);
    if (!listing?.nowMs) return listing && [];
    const [files, nodeSeconds] = [listing.files, listing.nowMs / 1000];
    const withoutFiles = proxies.filter((unit) => !files.some((file) => file.unit === unit));
    const isBacklog = clock.monotonic() - (state.readAtMs ?? Infinity) > 4 * INTERVAL_MS;
    const ranges: readonly UnitRange[] = [
      ...rangesToRead(files, state.offsets).map((range) => ({
        ...range,
        unit: range.file.unit,
        isDated: range.isDated || (isBacklog && range.age === 'new'),
      })),
      ...journalRanges(withoutFiles, state, nodeSeconds),
    ];
    const results = await readRanges(run, state, ranges, {
      aheadMs: nodeSeconds * 1000 - clock.now(),
      isBacklog,
    });
    if (results === undefined) return undefined;
    state.readAtMs = clock.monotonic();

    countText(run, listing, results);
    state.offsets = offsetsAfter(files, ranges, results, state.offsets);
    for (const { range, content } of results) {
      if (!range.file) state.journalTimes.set(range.unit, nodeSeconds);
      if (content.requests.length > 0) state.counted.add(familyOf(range.source));
      const limit = limitOf(range, content, state.counted.has(familyOf(range.source)));
      if (limit) state.limits.set(range.source, limit);
      else state.limits.delete(range.source);
    }
    for (const source of state.limits.keys())
      if (!units.includes(source) && !files.some(({ path }) => path === source)) state.limits.delete(source);
    const isBusy = ({ recent }: RequestHistory) => clock.now() - (recent.at(-1)?.atMs ?? 0) < IDLE_MS;
    const hasError = (tally: Tally) => listing.nowMs - lastErrorMs(tally) < IDLE_MS;
    state.needsFullSpeed =
      [...state.histories.values()].some(isBusy) || [...run.fileTallies.values()].some(hasError);
    const isIdle = files.length + state.histories.size === 0 && !listing.ownerless;
    state.idle = isIdle ? { units: unitList, atMs: clock.monotonic() } : undefined;
    shell.cannotSee(unreadable(files));
    if (listing.ownerless) shell.cannotSee({ subject: listing.ownerless, ...NO_OWNER });
    shell.cannotSee(listing.isCut ? TOO_MANY : undefined);
    for (const limit of state.limits.values()) shell.cannotSee(limit);
    return [...state.histories].map(([unit, history]) => ({ unit, ...trafficOf(history, clock.now()) }));
  },
});
